//! Streams the group's state and its changes to other processes.

use super::{PlacementChange, PresenceGroup};
use frontdesk_core::ids::AgentId;
use frontdesk_presence_core::{AgentDelta, AgentView, PresenceState};
use frontdesk_rpc::ApiError;
use frontdesk_rpc::api::presence::PresenceChange;
use frontdesk_rpc::api::voter::ClusterUpdate;
use frontdesk_runtime::{Pacer, tasks};
use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::broadcast::error::RecvError;
use tokio::sync::{broadcast, mpsc, watch};
use tokio::time::{Instant, sleep};

/// Messages that may wait for one receiver. Each may contain many changes.
const MAX_QUEUED_UPDATES: usize = 16;
/// Only changes of reservations wait so long.
const BUSY_UPDATE_INTERVAL: Duration = Duration::from_millis(100);
/// A message is sent at least this often, so silence means that the stream is dead.
const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(1);
/// A voter without a leader for longer than this is outdated.
const MAX_LEADERLESS_TIME: Duration = Duration::from_secs(3);

/// Starts a stream of updates. Its task ends when the receiver disconnects.
pub(super) fn stream_cluster_updates(
    group: PresenceGroup,
    with_agents: bool,
) -> mpsc::Receiver<Result<ClusterUpdate, ApiError>> {
    let (updates, stream) = mpsc::channel(MAX_QUEUED_UPDATES);
    tasks::spawn("presence.update_stream", async move {
        if let Err(error) = send_cluster_updates(&group, with_agents, &updates).await {
            // Fails if the receiver has already disconnected.
            let _ = updates.send(Err(error)).await;
        }
    });
    stream
}

struct ClusterChangeReceivers {
    placement_changes: broadcast::Receiver<PlacementChange>,
    agent_changes: Option<broadcast::Receiver<PresenceChange>>,
    node_changes: watch::Receiver<u64>,
    sent_agents: HashMap<AgentId, Arc<AgentView>>,
    pacer: Pacer,
}

impl ClusterChangeReceivers {
    fn subscribe_to_changes(group: &PresenceGroup, with_agents: bool) -> Self {
        Self {
            placement_changes: group.subscribe_placement_changes(),
            agent_changes: with_agents.then(|| group.subscribe_agent_changes()),
            node_changes: group.subscribe_node_changes(),
            sent_agents: HashMap::new(),
            pacer: Pacer::with_free_turns(BUSY_UPDATE_INTERVAL, 32),
        }
    }

    /// Waits for changes and collects them.
    async fn next_update(&mut self, group: &PresenceGroup) -> Result<ClusterUpdate, RecvError> {
        let mut update = ClusterUpdate::default();
        let mut agents = BTreeMap::new();
        let mut is_urgent = false;
        loop {
            tokio::select! {
                biased;
                change = self.placement_changes.recv() => {
                    let PlacementChange { role_shard, placement } = change?;
                    update.placements.push((role_shard, placement));
                    is_urgent = true;
                }
                changed = self.node_changes.changed() => {
                    changed.map_err(|_| RecvError::Closed)?;
                    update.nodes = Some(group.read_local_state(|s| s.all_nodes().cloned().collect()));
                    is_urgent = true;
                }
                Some(change) = async { Some(self.agent_changes.as_mut()?.recv().await) } => {
                    let agent = change?.agent;
                    // Routing would send notices to the wrong gateways meanwhile.
                    is_urgent |= self.sent_agents.get(&agent.id).is_none_or(|sent| {
                        sent.gateways != agent.gateways || sent.status != agent.status
                    });
                    agents.insert((agent.id, agent.site.clone()), agent);
                }
                () = std::future::ready(()), if is_urgent => break,
                () = self.pacer.wait_for_turn(), if !agents.is_empty() => break,
                () = sleep(KEEPALIVE_INTERVAL) => break,
            }
        }

        update.agents = agents.values().map(|agent| self.build_agent_delta(agent)).collect();
        update.active_format = group.read_local_state(PresenceState::active_format);
        update.identity = group.read_local_state(PresenceState::identity);
        Ok(update)
    }

    fn build_agent_delta(&mut self, agent: &Arc<AgentView>) -> AgentDelta {
        let sent = self.sent_agents.insert(agent.id, agent.clone());
        AgentDelta::between_views(sent.as_deref(), AgentView::clone(agent))
    }

    fn build_full_update(&mut self, state: &PresenceState) -> ClusterUpdate {
        let agents = self.agent_changes.is_some().then(|| state.agents()).into_iter().flatten();
        ClusterUpdate {
            nodes: Some(state.all_nodes().cloned().collect()),
            placements: state.all_placements().map(|(shard, p)| (shard, p.clone())).collect(),
            agents: agents.map(|agent| self.build_agent_delta(agent)).collect(),
            active_format: state.active_format(),
            identity: state.identity(),
        }
    }
}

async fn send_cluster_updates(
    group: &PresenceGroup,
    with_agents: bool,
    updates: &mpsc::Sender<Result<ClusterUpdate, ApiError>>,
) -> Result<(), ApiError> {
    // Subscribes before reading the full state, so that no change in between is lost. Such a change
    // is sent twice.
    let mut changes = ClusterChangeReceivers::subscribe_to_changes(group, with_agents);
    let mut update = group.read_local_state(|state| changes.build_full_update(state));
    let mut leader_seen_at = Instant::now();
    loop {
        group.check_disk_works()?;
        if updates.send(Ok(update)).await.is_err() {
            return Ok(());
        }
        // A removed voter remembers its last leader, but hears nothing more from it.
        let status = group.read_group_status();
        if status.leader.is_some() && status.voters.iter().any(|voter| voter.id == group.id()) {
            leader_seen_at = Instant::now();
        } else if leader_seen_at.elapsed() > MAX_LEADERLESS_TIME {
            return Err(ApiError::unavailable("this voter knows no leader"));
        }
        update = match changes.next_update(group).await {
            Ok(update) => update,
            Err(RecvError::Lagged(_)) => group.read_local_state(|s| changes.build_full_update(s)),
            Err(RecvError::Closed) => return Err(super::GroupError::Stopped.into()),
        };
    }
}
