//! Confirms, on the leader of a cluster, that agents can reach the service. Their grace periods run
//! only while it does so.

use crate::PresenceGroup;
use frontdesk_core::presence::{NodeRole, PresenceState};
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
    if group.read_latest_state(has_roles_for_clients).await.unwrap_or(false) {
        watch.confirm_service(clock.now());
    }
}

fn has_roles_for_clients(state: &PresenceState) -> bool {
    let has_node = |role| state.all_nodes().any(|node| node.roles.contains(role));
    NodeRole::NEEDED_BY_CLIENTS.iter().all(has_node)
}
