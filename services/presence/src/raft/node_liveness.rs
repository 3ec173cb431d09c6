//! Records when each node last sent a heartbeat. Only the leader does this, in memory. A new leader
//! therefore gives every node the full timeout first.

use frontdesk_core::ids::NodeId;
use parking_lot::Mutex;
use std::collections::HashMap;
use std::time::Duration;
use tokio::time::Instant;

/// A leader that runs normally looks for silent nodes more often than this.
const MAX_TIME_BETWEEN_CHECKS: Duration = Duration::from_millis(500);

/// The heartbeats that this voter received as the leader.
#[derive(Debug, Default)]
pub(crate) struct NodeLiveness {
    heartbeats: Mutex<HeartbeatTimes>,
}

#[derive(Debug, Default)]
struct HeartbeatTimes {
    leading_since: Option<Instant>,
    last_check: Option<Instant>,
    last_heartbeats: HashMap<NodeId, Instant>,
}

impl NodeLiveness {
    /// Resets the heartbeats when this voter becomes the leader or stops being it.
    pub(crate) fn reset_for_leadership(&self, is_leader: bool, now: Instant) {
        *self.heartbeats.lock() =
            HeartbeatTimes { leading_since: is_leader.then_some(now), ..HeartbeatTimes::default() };
    }

    pub(crate) fn record_heartbeat(&self, node: &NodeId, now: Instant) {
        self.heartbeats.lock().last_heartbeats.insert(node.clone(), now);
    }

    /// Call before each check. While the leader is held up, heartbeats wait unread, so that time
    /// does not count as silence.
    pub(crate) fn discount_own_pause(&self, now: Instant) {
        let times = &mut *self.heartbeats.lock();
        let gap = now.duration_since(times.last_check.replace(now).unwrap_or(now));
        for at in times.last_heartbeats.values_mut().chain(&mut times.leading_since) {
            *at = now.min(*at + gap.saturating_sub(MAX_TIME_BETWEEN_CHECKS));
        }
    }

    /// Returns the `members` without a heartbeat for longer than `ttl`. This voter must have been
    /// the leader all that time. Other nodes may be about to join, so their heartbeats are kept
    /// for `ttl`, too.
    pub(crate) fn silent_nodes(
        &self,
        members: &[NodeId],
        ttl: Duration,
        now: Instant,
    ) -> Vec<NodeId> {
        let mut heartbeats = self.heartbeats.lock();
        let Some(since) = heartbeats.leading_since else { return vec![] };
        heartbeats
            .last_heartbeats
            .retain(|node, at| members.contains(node) || now.duration_since(*at) <= ttl);
        let last_seen = |node: &NodeId| {
            heartbeats.last_heartbeats.get(node).copied().unwrap_or(since).max(since)
        };
        members.iter().filter(|node| now.duration_since(last_seen(node)) > ttl).cloned().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TTL: Duration = Duration::from_secs(3);

    fn node_id(name: &str) -> NodeId {
        name.parse().unwrap()
    }

    #[test]
    fn slow_leader_finds_a_silent_node_only_after_several_checks() {
        let liveness = NodeLiveness::default();
        let start = Instant::now();
        liveness.reset_for_leadership(true, start);
        let first_finding = (0..20).map(|n| start + TTL * 2 * n).position(|now| {
            liveness.discount_own_pause(now);
            !liveness.silent_nodes(&[node_id("a")], TTL, now).is_empty()
        });
        assert_eq!(first_finding, Some(7));
    }

    #[test]
    fn heartbeat_before_a_slow_join_counts() {
        let liveness = NodeLiveness::default();
        let start = Instant::now();
        let members = [node_id("a")];
        let now = start + TTL * 9;
        liveness.reset_for_leadership(true, start);
        liveness.record_heartbeat(&members[0], now);
        assert!(liveness.silent_nodes(&[], TTL, now + TTL / 3).is_empty());
        assert!(liveness.silent_nodes(&members, TTL, now + TTL / 2).is_empty());
        assert_eq!(liveness.silent_nodes(&members, TTL, now + TTL * 2), members);
    }

    #[test]
    fn new_leader_grants_nodes_full_ttl() {
        let liveness = NodeLiveness::default();
        let start = Instant::now();
        let members = [node_id("a"), node_id("b")];
        assert!(
            liveness.silent_nodes(&members, TTL, start + TTL * 9).is_empty(),
            "it is not the leader"
        );
        liveness.reset_for_leadership(true, start);
        assert!(liveness.silent_nodes(&members, TTL, start + TTL).is_empty());

        liveness.record_heartbeat(&members[0], start + TTL);
        let later = start + TTL + Duration::from_millis(1);
        assert_eq!(liveness.silent_nodes(&members, TTL, later), [node_id("b")]);
        liveness.reset_for_leadership(false, later);
        liveness.reset_for_leadership(true, later);
        assert!(liveness.silent_nodes(&members, TTL, later + TTL).is_empty());
    }
}
