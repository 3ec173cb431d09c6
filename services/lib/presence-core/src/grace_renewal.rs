//! Keeps an outage from using up the grace periods of agents. It runs on the leader, before each
//! write to the log, and is no part of the replicated state.
//!
//! Every command applies the deadlines that are due by its time, so the first one after a long stop
//! would set all disconnected agents offline. All voters must apply a log in the same way, whatever
//! their version, so the leader prevents that only by its choice of commands and of their times.
//!
//! To renew a grace period, it opens a stand-in connection for the agent, dated just before the end
//! of the period, and closes it at the present time. It does so whenever an interrupted period
//! would end, and once more when all clients have had the time to reconnect. A connection needs a
//! gateway, so while the cluster has none, all commands are dated before that end instead.
//!
//! If a leader dies between the two steps, the stand-in stays open, and the last renewal of the next
//! leader closes it.

use super::agent_presence::AgentPresence;
use super::cluster_nodes::NodeRole;
use super::command::{AgentKey, PresenceAction};
use super::limits::DISCONNECT_GRACE;
use super::state::PresenceState;
use frontdesk_core::ids::ConnectionId;
use frontdesk_core::silence::Reachability;
use frontdesk_core::time::{Millis, Timestamp};
use std::collections::BTreeSet;
use uuid::Uuid;

/// No gateway gives this id to a connection.
const STAND_IN: ConnectionId = ConnectionId::from_uuid(Uuid::max());

/// The leader follows this plan before it writes the commands of its callers.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum GracePlan {
    Nothing,
    /// These actions come first, each with its time.
    Renew(Vec<(Timestamp, PresenceAction)>),
    /// The commands get this time instead of the present one.
    HoldTime(Timestamp),
}

/// A leader's record of the renewals since the last outage.
#[derive(Debug, Default)]
pub struct GraceRenewal {
    /// After a renewal, the state no longer shows that the grace period was interrupted.
    renewed_agents: BTreeSet<AgentKey>,
    /// The last renewal after this return is in the log.
    finished_for: Reachability,
}

impl GraceRenewal {
    /// Whether a command that is in the log, but not yet in `state`, may have begun a grace period
    /// that needs a renewal already.
    pub fn needs_whole_log(
        &self,
        state: &PresenceState,
        reachability: Reachability,
        now: Timestamp,
    ) -> bool {
        self.finished_for != reachability && now.since(state.latest_time()) >= DISCONNECT_GRACE
    }

    pub fn plan_renewals(
        &mut self,
        state: &PresenceState,
        reachability: Reachability,
        now: Timestamp,
    ) -> GracePlan {
        if self.finished_for == reachability {
            return GracePlan::Nothing;
        }

        let is_last_renewal = now >= reachability.clients_back_at();
        let agents: Vec<&AgentPresence> = if is_last_renewal {
            state.agent_presences().collect()
        } else {
            state.due_agents(now).collect()
        };

        let mut interrupted = Vec::new();
        let mut closings = Vec::new();
        let mut before_first_end = now;
        for agent in agents {
            let key = agent.agent_key();
            if let Some(gateway) = agent.gateway_of_connection(STAND_IN).cloned() {
                closings.push(PresenceAction::Disconnect { key, gateway, connection: STAND_IN });
                continue;
            }
            let Some((silence, end)) = agent.grace_period() else { continue };
            let is_interrupted =
                silence.is_interrupted(reachability) || self.renewed_agents.contains(&key);
            if is_interrupted && (is_last_renewal || end <= now) {
                before_first_end = before_first_end.min(end - Millis::new(1));
                interrupted.push(agent);
            }
        }
        if interrupted.is_empty() && closings.is_empty() {
            self.record_written_plan(reachability, now);
            return GracePlan::Nothing;
        }

        let gateway = state.all_nodes().find(|node| node.roles.contains(&NodeRole::Gateway));
        let Some(gateway) = gateway else { return GracePlan::HoldTime(before_first_end) };

        // All stand-ins open before the first one closes, because that advances the time.
        let mut actions = Vec::new();
        for agent in interrupted {
            let key = agent.agent_key();
            let opening = PresenceAction::Connect {
                key: key.clone(),
                profile: agent.agent_view().profile.clone(),
                gateway: gateway.id.clone(),
                connection: STAND_IN,
            };
            actions.push((before_first_end, opening));
            self.renewed_agents.insert(key.clone());

            let gateway = gateway.id.clone();
            closings.push(PresenceAction::Disconnect { key, gateway, connection: STAND_IN });
        }
        actions.extend(closings.into_iter().map(|closing| (now, closing)));
        GracePlan::Renew(actions)
    }

    /// Call it when the renewals that were planned with these arguments have been applied.
    pub fn record_written_plan(&mut self, reachability: Reachability, now: Timestamp) {
        if now >= reachability.clients_back_at() {
            *self = Self { finished_for: reachability, renewed_agents: BTreeSet::new() };
        }
    }
}
