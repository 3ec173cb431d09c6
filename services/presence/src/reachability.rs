//! Confirms, on the leader of a cluster, that agents can reach the service. Their grace periods run
//! only while it does so.

use crate::PresenceGroup;
use frontdesk_presence_core::{ClusterNode, NodeRole};
use frontdesk_runtime::clock::Clock;
use frontdesk_runtime::{CONFIRMATION_INTERVAL, Job, ReachabilityWatch};
use std::sync::Arc;

pub(crate) fn confirmation_job(
    group: PresenceGroup,
    watch: ReachabilityWatch,
    clock: Arc<dyn Clock>,
) -> Job {
    Job::every("presence.reachability", CONFIRMATION_INTERVAL, move || {
        confirm_if_reachable(group.clone(), watch.clone(), clock.clone())
    })
}

async fn confirm_if_reachable(
    group: PresenceGroup,
    watch: ReachabilityWatch,
    clock: Arc<dyn Clock>,
) {
    // A follower confirms nothing. When it takes over, it thus allows for the time without a leader.
    if !*group.subscribe_leadership().borrow() {
        return;
    }
    // The read fails without a quorum, as the connection of an agent would.
    let has_roles = group.read_latest_state(|state| has_roles_for_clients(state.all_nodes()));
    if has_roles.await.unwrap_or(false) {
        watch.confirm_service(clock.now());
    }
}

/// A draining gateway takes no clients, and its node may need long to hand over its shards.
pub fn has_roles_for_clients<'n>(nodes: impl Iterator<Item = &'n ClusterNode>) -> bool {
    let mut missing = NodeRole::NEEDED_BY_CLIENTS.to_vec();
    for node in nodes {
        let serves = |role: &NodeRole| {
            node.roles.contains(role) && !(node.draining && *role == NodeRole::Gateway)
        };
        missing.retain(|role| !serves(role));
    }
    missing.is_empty()
}
