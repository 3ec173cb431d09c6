//! Small fakes of presence, queueing, routing and file storage.

use super::InMemorySessions;
use crate::deps::{AttachmentBlobs, FileChunks};
use async_trait::async_trait;
use bytes::Bytes;
use frontdesk_core::conversation::{Command, ConversationSummary, OfferOutcome};
use frontdesk_core::ids::{
    AgentId, AttachmentId, ConnectionId, ConversationId, NodeId, OfferId, SiteId,
};
use frontdesk_core::presence::{AgentProfile, AgentStatus, AgentView};
use frontdesk_core::principal::{Origin, Principal};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_rpc::{
    ApiError, ConversationObserver, NewAgentConnection, Presence, PresenceChange, QueueChange,
    QueueChangeSource, QueueKey, QueuePosition, QueueView, Queueing, ReserveRequest, Routing,
    RoutingExplanation, WaitingEntry,
};
use futures::{StreamExt as _, stream};
use std::collections::{HashMap, HashSet};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use tokio::sync::broadcast;

/// Every agent who connects is away until a status is set.
pub(crate) struct FakePresence {
    /// Whether connections can be neither added nor removed.
    pub(crate) is_unavailable: AtomicBool,
    /// Counts added and removed connections. Each of them costs a Raft command.
    pub(crate) connection_changes: AtomicUsize,
    connections: Mutex<HashSet<ConnectionId>>,
    profiles_and_statuses: Mutex<HashMap<AgentId, (AgentProfile, AgentStatus)>>,
    changes: broadcast::Sender<PresenceChange>,
}

impl Default for FakePresence {
    fn default() -> Self {
        let changes = broadcast::channel(16).0;
        Self {
            is_unavailable: AtomicBool::default(),
            connection_changes: AtomicUsize::default(),
            connections: Mutex::default(),
            profiles_and_statuses: Mutex::default(),
            changes,
        }
    }
}

impl FakePresence {
    pub(crate) fn connection_count(&self) -> usize {
        self.connections.lock().unwrap().len()
    }

    fn check_available(&self) -> Result<(), ApiError> {
        let is_unavailable = self.is_unavailable.load(Ordering::SeqCst);
        if is_unavailable { Err(ApiError::unavailable("no majority")) } else { Ok(()) }
    }

    fn agent_view(&self, site: &SiteId, id: AgentId) -> Option<AgentView> {
        let (profile, status) = self.profiles_and_statuses.lock().unwrap().get(&id).cloned()?;
        Some(AgentView {
            site: site.clone(),
            id,
            profile,
            status,
            status_reason: "".into(),
            status_since: Timestamp::ZERO,
            used_slots: 0,
            reservations: Vec::new(),
            idle_since: Timestamp::ZERO,
            last_assigned_at: Timestamp::ZERO,
            missed_offers: 0,
            gateways: Vec::new(),
            revision: 1,
        })
    }
}

#[async_trait]
impl Presence for FakePresence {
    async fn add_agent_connection(&self, r: NewAgentConnection) -> Result<AgentView, ApiError> {
        self.check_available()?;
        self.connection_changes.fetch_add(1, Ordering::SeqCst);
        self.connections.lock().unwrap().insert(r.connection);
        self.profiles_and_statuses.lock().unwrap().insert(r.agent, (r.profile, AgentStatus::Away));
        self.agent_view(&r.site, r.agent).ok_or_else(|| ApiError::NotFound("agent".into()))
    }

    async fn remove_agent_connection(
        &self,
        _: &SiteId,
        _: AgentId,
        _: &NodeId,
        connection: ConnectionId,
    ) -> Result<(), ApiError> {
        self.check_available()?;
        self.connection_changes.fetch_add(1, Ordering::SeqCst);
        self.connections.lock().unwrap().remove(&connection);
        Ok(())
    }

    async fn set_agent_status(
        &self,
        site: &SiteId,
        agent: AgentId,
        status: AgentStatus,
        _: &str,
    ) -> Result<AgentView, ApiError> {
        if let Some(entry) = self.profiles_and_statuses.lock().unwrap().get_mut(&agent) {
            entry.1 = status;
        }
        let view =
            self.agent_view(site, agent).ok_or_else(|| ApiError::NotFound("agent".into()))?;
        let _ = self.changes.send(PresenceChange { agent: Arc::new(view.clone()) });
        Ok(view)
    }

    async fn reserve_capacity(&self, _: ReserveRequest) -> Result<(), ApiError> {
        Ok(())
    }

    async fn confirm_reservation(
        &self,
        _: &SiteId,
        _: AgentId,
        _: ConversationId,
    ) -> Result<(), ApiError> {
        Ok(())
    }

    async fn release_reservation(
        &self,
        _: &SiteId,
        _: AgentId,
        _: ConversationId,
        _: Millis,
    ) -> Result<(), ApiError> {
        Ok(())
    }

    async fn find_agent(
        &self,
        site: &SiteId,
        agent: AgentId,
    ) -> Result<Option<AgentView>, ApiError> {
        Ok(self.agent_view(site, agent))
    }

    async fn list_agents(&self, _: Option<&SiteId>) -> Result<Vec<Arc<AgentView>>, ApiError> {
        let ids: Vec<AgentId> =
            self.profiles_and_statuses.lock().unwrap().keys().copied().collect();
        Ok(ids
            .into_iter()
            .filter_map(|id| self.agent_view(&super::demo_site(), id))
            .map(Arc::new)
            .collect())
    }

    fn subscribe_presence_changes(&self) -> broadcast::Receiver<PresenceChange> {
        self.changes.subscribe()
    }
}

/// Every conversation is first in its queue.
pub(crate) struct FakeQueueing;

#[async_trait]
impl ConversationObserver for FakeQueueing {
    async fn observe_changed_conversations(
        &self,
        _: Vec<Arc<ConversationSummary>>,
    ) -> Result<(), ApiError> {
        Ok(())
    }
}

#[async_trait]
impl Queueing for FakeQueueing {
    async fn list_waiting_conversations(
        &self,
        _: &QueueKey,
        _: u32,
    ) -> Result<Vec<WaitingEntry>, ApiError> {
        Ok(Vec::new())
    }

    async fn list_active_queues(&self) -> Result<Vec<QueueKey>, ApiError> {
        Ok(Vec::new())
    }

    async fn list_site_queues(&self, _: &SiteId) -> Result<Vec<QueueView>, ApiError> {
        Ok(Vec::new())
    }

    async fn find_queue_position(
        &self,
        _: &SiteId,
        _: ConversationId,
    ) -> Result<Option<QueuePosition>, ApiError> {
        Ok(Some(QueuePosition {
            position: 1,
            estimated_wait: None,
            has_agents_online: true,
            opens_at: None,
            estimated_wait_p90: None,
        }))
    }
}

impl QueueChangeSource for FakeQueueing {
    fn subscribe_queue_changes(&self) -> broadcast::Receiver<QueueChange> {
        broadcast::channel(1).1
    }
}

/// Assigns a conversation at once.
pub(crate) struct FakeRouting {
    pub(crate) sessions: Arc<InMemorySessions>,
}

#[async_trait]
impl ConversationObserver for FakeRouting {
    async fn observe_changed_conversations(
        &self,
        _: Vec<Arc<ConversationSummary>>,
    ) -> Result<(), ApiError> {
        Ok(())
    }
}

#[async_trait]
impl Routing for FakeRouting {
    async fn explain_routing(
        &self,
        _: &SiteId,
        _: ConversationId,
    ) -> Result<Option<RoutingExplanation>, ApiError> {
        Ok(None)
    }

    async fn accept_offer(
        &self,
        principal: &Principal,
        id: ConversationId,
        offer: OfferId,
    ) -> Result<(), ApiError> {
        let agent = principal.agent_id().ok_or_else(|| ApiError::Forbidden("no agent".into()))?;
        let accept = Command::Accept { offer, agent };
        self.sessions.apply_command(id, &Origin::System, &accept).map(|_| ())
    }

    async fn decline_offer(
        &self,
        _: &Principal,
        id: ConversationId,
        offer: OfferId,
        reason: &str,
    ) -> Result<(), ApiError> {
        let outcome = OfferOutcome::Declined;
        let end = Command::EndOffer { offer, outcome, reason: reason.into() };
        self.sessions.apply_command(id, &Origin::System, &end).map(|_| ())
    }

    async fn take_over_conversation(
        &self,
        principal: &Principal,
        id: ConversationId,
    ) -> Result<(), ApiError> {
        let take_over = Command::TakeOver { supervisor: principal.to_participant() };
        self.sessions.apply_command(id, &Origin::System, &take_over).map(|_| ())
    }

    async fn list_guest_conversations(
        &self,
        _: &SiteId,
        agent: AgentId,
    ) -> Result<Vec<ConversationId>, ApiError> {
        Ok(self.sessions.conversations_with_guest(agent))
    }

    async fn list_invitations_and_mentions(
        &self,
        _: &SiteId,
        agent: AgentId,
    ) -> Result<Vec<ConversationId>, ApiError> {
        Ok(self.sessions.conversations_with_open_request(agent))
    }

    async fn push_frame_to_agent(
        &self,
        _: &SiteId,
        agent: AgentId,
        frame: Vec<u8>,
    ) -> Result<(), ApiError> {
        self.sessions.notify_agent(agent, frame.into(), None);
        Ok(())
    }
}

#[derive(Default)]
pub(crate) struct FakeAttachmentBlobs(pub(crate) Mutex<HashMap<AttachmentId, Vec<Bytes>>>);

#[async_trait]
impl AttachmentBlobs for FakeAttachmentBlobs {
    /// Keeps the chunks of an interrupted upload.
    async fn store_file(
        &self,
        _: &SiteId,
        id: AttachmentId,
        mut chunks: FileChunks<'_>,
    ) -> Result<(), ApiError> {
        while let Some(chunk) = chunks.next().await {
            let chunk = chunk.map_err(|_| ApiError::unavailable("interrupted"))?;
            self.0.lock().unwrap().entry(id).or_default().push(chunk);
        }
        Ok(())
    }

    async fn open_file(
        &self,
        _: &SiteId,
        id: AttachmentId,
    ) -> Result<Option<FileChunks<'static>>, ApiError> {
        let chunks = self.0.lock().unwrap().get(&id).cloned();
        Ok(chunks.map(|chunks| stream::iter(chunks).map(Ok).boxed()))
    }

    async fn delete_file(&self, _: &SiteId, id: AttachmentId) -> Result<(), ApiError> {
        self.0.lock().unwrap().remove(&id);
        Ok(())
    }
}
