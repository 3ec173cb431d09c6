//! Updates the metrics of agents after changes, at most once a second.

use super::metrics;
use crate::PresenceGroup;
use frontdesk_presence_core::{AgentStatus, PresenceState};
use std::time::Duration;
use tokio::sync::broadcast::error::RecvError;

/// Counting reads all agents: 100,000 take about a millisecond.
const UPDATE_INTERVAL: Duration = Duration::from_secs(1);

/// Runs until the group stops or the task is aborted.
pub(crate) async fn update_agent_metrics(group: PresenceGroup) {
    let mut changes = group.subscribe_agent_changes();
    loop {
        group.read_local_state(record_agent_counts);
        match changes.recv().await {
            // Changes during the pause are included in the next count.
            Ok(_) | Err(RecvError::Lagged(_)) => tokio::time::sleep(UPDATE_INTERVAL).await,
            Err(RecvError::Closed) => return,
        }
        changes = changes.resubscribe();
    }
}

fn record_agent_counts(state: &PresenceState) {
    let mut online = 0;
    let mut busy = 0;
    let mut away = 0;
    let mut offline = 0;
    let mut used_slots = 0u64;
    let mut capacity = 0u64;
    for agent in state.agents() {
        used_slots += u64::from(agent.used_slots);
        match agent.status {
            AgentStatus::Online => {
                online += 1;
                capacity += u64::from(agent.profile.capacity);
            }
            AgentStatus::Busy => busy += 1,
            AgentStatus::Away => away += 1,
            AgentStatus::Offline => offline += 1,
        }
    }

    metrics::set_agent_count("online", online);
    metrics::set_agent_count("busy", busy);
    metrics::set_agent_count("away", away);
    metrics::set_agent_count("offline", offline);
    metrics::set_slot_usage(used_slots, capacity);
}
