//! Streams the group's state and its changes to other processes.

use super::{PlacementChange, PresenceGroup};
use frontdesk_core::presence::PresenceState;
use frontdesk_rpc::{ApiError, ClusterUpdate, PresenceChange};
use frontdesk_telemetry::tasks;
use std::time::Duration;
use tokio::sync::broadcast::error::RecvError;
use tokio::sync::{broadcast, mpsc, watch};
use tokio::time::{Instant, sleep_until};

/// Messages that may wait for one receiver. Each may contain many changes.
const MAX_QUEUED_UPDATES: usize = 16;
/// Changes in one message.
const MAX_CHANGES_PER_UPDATE: usize = 512;
/// A message is sent at least this often, so silence means that the stream is dead.
const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(1);
/// A voter without a leader for longer than this is outdated.
const MAX_LEADERLESS_TIME: Duration = Duration::from_secs(3);

/// Starts a stream of updates. Its task ends when the receiver disconnects.
pub(super) fn stream_cluster_updates(
    group: PresenceGroup,
) -> mpsc::Receiver<Result<ClusterUpdate, ApiError>> {
    let (updates, stream) = mpsc::channel(MAX_QUEUED_UPDATES);
    tasks::spawn("presence.update_stream", async move {
        if let Err(error) = send_cluster_updates(&group, &updates).await {
            // Fails if the receiver has already disconnected.
            let _ = updates.send(Err(error)).await;
        }
    });
    stream
}

struct ClusterChangeReceivers {
    placement_changes: broadcast::Receiver<PlacementChange>,
    agent_changes: broadcast::Receiver<PresenceChange>,
    node_changes: watch::Receiver<u64>,
}

impl ClusterChangeReceivers {
    fn subscribe_to_changes(group: &PresenceGroup) -> Self {
        Self {
            placement_changes: group.subscribe_placement_changes(),
            agent_changes: group.subscribe_agent_changes(),
            node_changes: group.subscribe_node_changes(),
        }
    }

    /// Waits for changes and collects them. `None` if some were missed, so that the full state must
    /// be sent again.
    async fn next_update(
        &mut self,
        group: &PresenceGroup,
    ) -> Result<Option<ClusterUpdate>, ApiError> {
        let mut update = ClusterUpdate::default();
        let keepalive = sleep_until(Instant::now() + KEEPALIVE_INTERVAL);
        tokio::select! {
            change = self.placement_changes.recv() => match change {
                Ok(PlacementChange { role_shard, placement }) => update.placements.push((role_shard, placement)),
                Err(RecvError::Lagged(_)) => return Ok(None),
                Err(RecvError::Closed) => return Err(voter_stopped_error()),
            },
            change = self.agent_changes.recv() => match change {
                Ok(PresenceChange { agent }) => update.agents.push(agent),
                Err(RecvError::Lagged(_)) => return Ok(None),
                Err(RecvError::Closed) => return Err(voter_stopped_error()),
            },
            changed = self.node_changes.changed() => {
                changed.map_err(|_| voter_stopped_error())?;
                update.nodes = Some(group.read_local_state(|s| s.all_nodes().cloned().collect()));
            }
            () = keepalive => {}
        }
        while update.placements.len() < MAX_CHANGES_PER_UPDATE
            && let Ok(PlacementChange { role_shard, placement }) = self.placement_changes.try_recv()
        {
            update.placements.push((role_shard, placement));
        }
        while update.agents.len() < MAX_CHANGES_PER_UPDATE
            && let Ok(PresenceChange { agent }) = self.agent_changes.try_recv()
        {
            update.agents.push(agent);
        }
        Ok(Some(update))
    }
}

async fn send_cluster_updates(
    group: &PresenceGroup,
    updates: &mpsc::Sender<Result<ClusterUpdate, ApiError>>,
) -> Result<(), ApiError> {
    // Subscribes before reading the full state, so that no change in between is lost. Such a change
    // is sent twice.
    let mut changes = ClusterChangeReceivers::subscribe_to_changes(group);
    let mut update = Some(group.read_local_state(build_full_update));
    let mut leader_seen_at = Instant::now();
    loop {
        group.check_disk_works()?;
        let message = update.unwrap_or_else(|| group.read_local_state(build_full_update));
        if updates.send(Ok(message)).await.is_err() {
            return Ok(());
        }
        if group.read_group_status().leader.is_some() {
            leader_seen_at = Instant::now();
        } else if leader_seen_at.elapsed() > MAX_LEADERLESS_TIME {
            return Err(ApiError::unavailable("this voter knows no leader"));
        }
        update = changes.next_update(group).await?;
    }
}

fn build_full_update(state: &PresenceState) -> ClusterUpdate {
    ClusterUpdate {
        nodes: Some(state.all_nodes().cloned().collect()),
        placements: state.all_placements().map(|(role_shard, p)| (role_shard, p.clone())).collect(),
        agents: state.agents().cloned().collect(),
    }
}

fn voter_stopped_error() -> ApiError {
    ApiError::unavailable("this voter is shutting down")
}
