//! Receives updates from the presence group through a stream from one voter, and switches to
//! another voter when the stream ends.

use super::voters::VoterPool;
use crate::calls::receive_updates;
use crate::{ClusterUpdate, ClusterView, PresenceChange};
use frontdesk_proto::ApiError;
use frontdesk_proto::internal::WatchClusterRequest;
use frontdesk_proto::internal::presence_service_client::PresenceServiceClient;
use rand::RngExt as _;
use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{broadcast, watch};
use tonic::transport::Channel;

/// A stream that is silent for this long counts as dead. A live one sends something at least every
/// second.
const SILENCE_TIMEOUT: Duration = Duration::from_secs(4);
/// Pause before switching to another voter.
const SWITCH_PAUSE: Duration = Duration::from_millis(100);
/// Pause before unusable settings are reported again. Only a restart helps.
const BAD_SETTINGS_PAUSE: Duration = Duration::from_secs(60);

/// Runs until the task is aborted.
pub(super) async fn follow_presence_group(
    voters: Arc<VoterPool>,
    view_sender: watch::Sender<Arc<ClusterView>>,
    agent_changes: broadcast::Sender<PresenceChange>,
    needs_agents: bool,
) {
    let request = WatchClusterRequest { with_agents: needs_agents };
    loop {
        let (voter_index, channel) = match voters.preferred_voter() {
            Ok(preferred) => preferred,
            Err(error) => {
                tracing::error!(
                    event = "cluster.voter_unavailable",
                    %error,
                    "no usable voter address in the settings: correct cluster.voters and restart"
                );
                tokio::time::sleep(BAD_SETTINGS_PAUSE).await;
                continue;
            }
        };

        let end = follow_voter(channel, request, &view_sender, &agent_changes).await;
        tracing::debug!(error = ?end.err(), "lost the updates of a voter, asking another one");
        voters.prefer_next_voter(voter_index);
        let pause = SWITCH_PAUSE.mul_f64(rand::rng().random_range(0.5..1.5));
        tokio::time::sleep(pause).await;
    }
}

async fn follow_voter(
    channel: Channel,
    request: WatchClusterRequest,
    view_sender: &watch::Sender<Arc<ClusterView>>,
    agent_changes: &broadcast::Sender<PresenceChange>,
) -> Result<(), ApiError> {
    let mut client = PresenceServiceClient::new(channel).max_decoding_message_size(usize::MAX);
    let mut known_agents = HashMap::new();

    receive_updates(client.watch_cluster(request), SILENCE_TIMEOUT, |update: ClusterUpdate| {
        crate::learn_active_format(update.active_format);
        for delta in update.agents {
            let id = delta.partial_view.id;
            let agent = Arc::new(delta.apply_to_view(known_agents.get(&id).map(Arc::as_ref)));
            known_agents.insert(id, agent.clone());
            // Fails if there are no listeners, which is fine.
            let _ = agent_changes.send(PresenceChange { agent });
        }
        if update.nodes.is_some() || !update.placements.is_empty() {
            view_sender.send_modify(|view| {
                Arc::make_mut(view).apply_update(update.nodes, update.placements)
            });
        }
    })
    .await
}
