//! Receives updates from the presence group through a stream from one voter, and switches to
//! another voter when the stream ends.

use super::voters::VoterPool;
use crate::api::cluster_view::ClusterView;
use crate::api::presence::PresenceChange;
use crate::api::voter::ClusterUpdate;
use crate::calls::{ProcessChannel, receive_updates};
use frontdesk_core::ids::{AgentId, SiteId};
use frontdesk_presence_core::{AgentDelta, AgentView};
use frontdesk_proto::ApiError;
use frontdesk_proto::internal::WatchClusterRequest;
use frontdesk_proto::internal::presence_service_client::PresenceServiceClient;
use frontdesk_runtime::Backoff;
use parking_lot::Mutex;
use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{broadcast, watch};

/// A stream that is silent for this long counts as dead. A live one sends something at least every
/// second.
const SILENCE_TIMEOUT: Duration = Duration::from_secs(4);
/// Pause before switching to another voter.
const SWITCH_BACKOFF: Backoff = Backoff::constant(Duration::from_millis(100)).with_jitter(0.5..1.5);
/// Pause before unusable settings are reported again. Only a restart helps.
const BAD_SETTINGS_PAUSE: Duration = Duration::from_secs(60);

/// The agents as the current stream has described them.
#[derive(Default)]
pub(super) struct StreamedAgents {
    by_site: HashMap<SiteId, BTreeMap<AgentId, Arc<AgentView>>>,
    /// The first update of a stream may have several messages.
    is_complete: bool,
}

impl StreamedAgents {
    pub(super) fn list_of_site(&self, site: &SiteId) -> Option<Vec<Arc<AgentView>>> {
        let agents = self.by_site.get(site).into_iter().flat_map(BTreeMap::values);
        self.is_complete.then(|| agents.cloned().collect())
    }

    fn apply_delta(&mut self, delta: AgentDelta) -> Arc<AgentView> {
        let known = self.by_site.entry(delta.partial_view.site.clone()).or_default();
        let id = delta.partial_view.id;
        let agent = Arc::new(delta.apply_to_view(known.get(&id).map(Arc::as_ref)));
        known.insert(id, agent.clone());
        agent
    }
}

/// Runs until the task is aborted.
pub(super) async fn follow_presence_group(
    voters: Arc<VoterPool>,
    view_sender: watch::Sender<Arc<ClusterView>>,
    agent_changes: broadcast::Sender<PresenceChange>,
    agents: Arc<Mutex<StreamedAgents>>,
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

        let end = tokio::select! {
            biased;
            end = follow_voter(channel, request, &view_sender, &agent_changes, &agents) => Some(end),
            () = voters.return_to_own_voter(voter_index) => None,
        };
        *agents.lock() = StreamedAgents::default();
        let Some(end) = end else { continue };

        tracing::debug!(error = ?end.err(), "lost the updates of a voter, asking another one");
        voters.prefer_next_voter(voter_index);
        let pause = SWITCH_BACKOFF.pause(0);
        tokio::time::sleep(pause).await;
    }
}

async fn follow_voter(
    channel: ProcessChannel,
    request: WatchClusterRequest,
    view_sender: &watch::Sender<Arc<ClusterView>>,
    agent_changes: &broadcast::Sender<PresenceChange>,
    agents: &Mutex<StreamedAgents>,
) -> Result<(), ApiError> {
    let mut client = PresenceServiceClient::new(channel).max_decoding_message_size(usize::MAX);

    receive_updates(client.watch_cluster(request), SILENCE_TIMEOUT, |update: ClusterUpdate| {
        crate::learn_active_format(update.active_format);
        for delta in update.agents {
            let agent = agents.lock().apply_delta(delta);
            // Fails if there are no listeners, which is fine.
            let _ = agent_changes.send(PresenceChange { agent });
        }
        agents.lock().is_complete |= request.with_agents && update.nodes.is_some();

        let has_new_identity = update.identity != view_sender.borrow().identity;
        if update.nodes.is_some() || !update.placements.is_empty() || has_new_identity {
            view_sender.send_modify(|view| {
                let view = Arc::make_mut(view);
                view.identity = update.identity;
                view.apply_update(update.nodes, update.placements);
            });
        }
    })
    .await
}
