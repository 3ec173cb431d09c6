//! An open connection as its requests see it. When it is dropped, the connection is removed from
//! all other roles.

pub(crate) mod audit;
pub(super) mod detaching;
mod missing_chat;
mod recorded_accesses;
pub(super) mod stand_in;

use super::registry::ReaderConnection;
use super::state::LiveState;
use crate::admission::limiter::LimitPermit;
use crate::admission::peer_address::PeerAddress;
use crate::identity::queue_limit::load_readable_summary;
use crate::identity::session_basis::SessionBasis;
use crate::live::agents::agent_profiles::{register_agent, remove_closed_connection};
use detaching::detach_or_report_visitor_left;
use frontdesk_conversation::{ConversationPhase, ConversationSummary};
use frontdesk_conversation_proto::{build_offer_push, summary_to_conversation_state};
use frontdesk_core::ids::{AgentId, ConversationId};
use frontdesk_core::limits::Requester;
use frontdesk_core::principal::{Principal, UserRole};
use frontdesk_core::rejection;
use frontdesk_presence_core::{AgentProfile, AgentView};
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use missing_chat::MissingChat;
use recorded_accesses::RecordedAccesses;
use stand_in::AgentStandIn;
use std::sync::{Arc, OnceLock};

/// The caller of requests. Dropping the last reference signs the connection off everywhere.
pub(crate) struct ConnectedClient {
    pub(crate) shared: Arc<LiveState>,
    pub(crate) reader: Arc<ReaderConnection>,
    pub(crate) peer: PeerAddress,
    /// Names the budgets that this client draws on.
    pub(crate) requester: Requester,
    /// Conversations that this person has read, as recorded in the audit log.
    recorded_accesses: RecordedAccesses,
    pub(super) missing_chat: MissingChat,
    /// Set for the poll of an agent.
    pub(crate) stand_in: OnceLock<Arc<AgentStandIn>>,
    /// The agent's profile from `desk`; `None` if presence must not know this connection.
    agent_profile: Option<AgentProfile>,
    /// From the token of the Hello.
    pub(crate) basis: SessionBasis,
    _person: LimitPermit,
}

impl ConnectedClient {
    pub(crate) fn new(
        shared: Arc<LiveState>,
        reader: Arc<ReaderConnection>,
        peer: PeerAddress,
        agent_profile: Option<AgentProfile>,
        basis: SessionBasis,
        person: LimitPermit,
    ) -> Arc<Self> {
        if let Some(profile) = &agent_profile {
            shared.registry.agent_connections.add_agent_connection(&reader, profile);
        }

        let recorded_accesses = RecordedAccesses::default();
        Arc::new(Self {
            requester: peer.signed_in_requester(&reader.principal),
            shared,
            reader,
            peer,
            recorded_accesses,
            missing_chat: MissingChat::default(),
            stand_in: OnceLock::new(),
            agent_profile,
            basis,
            _person: person,
        })
    }

    pub(crate) fn principal(&self) -> &Principal {
        &self.reader.principal
    }

    pub(crate) fn recorded_accesses(&self) -> &RecordedAccesses {
        self.stand_in.get().map_or(&self.recorded_accesses, |stand_in| &stand_in.recorded_accesses)
    }

    /// Returns the caller if it is a visitor, otherwise an error.
    pub(crate) fn require_visitor(&self) -> Result<&Principal, ApiError> {
        match self.principal().role {
            UserRole::Visitor => Ok(self.principal()),
            _ => Err(ApiError::Forbidden("only a visitor may do this".into())),
        }
    }

    /// Returns the caller's id if it is an agent or supervisor, otherwise an error.
    pub(crate) fn require_agent_or_supervisor(&self) -> Result<AgentId, ApiError> {
        self.principal()
            .agent_id()
            .ok_or_else(|| ApiError::Forbidden("only an agent may do this".into()))
    }

    /// Returns the caller's id if it is a supervisor, otherwise an error.
    pub(crate) fn require_supervisor(&self) -> Result<AgentId, ApiError> {
        let supervisor =
            self.principal().agent_id().filter(|_| self.principal().role.may_supervise());
        supervisor.ok_or_else(|| ApiError::Forbidden(rejection::SUPERVISORS_ONLY.into()))
    }

    /// Registers the agent's connection with presence. Returns `None` for a visitor.
    pub(crate) async fn register_with_presence(&self) -> Result<Option<AgentView>, ApiError> {
        let (Some(agent), Some(profile)) = (self.principal().agent_id(), &self.agent_profile)
        else {
            return Ok(None);
        };
        register_agent(&self.shared, &self.reader, agent, profile).await.map(Some)
    }

    /// The state of a conversation as this client may see it, with its queue position or its offer.
    pub(crate) async fn visible_conversation_state(
        &self,
        summary: &ConversationSummary,
    ) -> v1::ConversationState {
        let mut state = summary_to_conversation_state(summary, self.reader.audience());
        if let ConversationPhase::Offered(offer) = &summary.phase
            && self.principal().agent_id().is_some_and(|a| a.as_uuid() == offer.agent.id)
        {
            state.offer = Some(build_offer_push(summary, offer));
        }
        if matches!(summary.phase, ConversationPhase::Waiting | ConversationPhase::Offered(_)) {
            state.queue_position = self.load_queue_position(summary).await;
        }
        state
    }

    /// Also `None` when `queueing` does not answer: the position is only a hint.
    async fn load_queue_position(
        &self,
        summary: &ConversationSummary,
    ) -> Option<v1::QueuePosition> {
        let call = self.shared.deps.queueing.find_queue_position(&summary.site, summary.id);
        let position = call.await.ok()??;
        Some(position.to_push(summary.id))
    }

    /// The current state from the conversation's owner.
    pub(crate) async fn load_conversation_summary(
        &self,
        id: ConversationId,
    ) -> Result<ConversationSummary, ApiError> {
        load_readable_summary(&self.shared.deps, self.principal(), id).await
    }
}

impl Drop for ConnectedClient {
    fn drop(&mut self) {
        for id in self.shared.registry.remove_reader(&self.reader) {
            detach_or_report_visitor_left(&self.shared, id);
        }

        self.shared.registry.agent_connections.remove_agent_connection(&self.reader);
        self.shared.inbox_watches.remove_watcher(&self.reader);
        self.shared.customer_inboxes.remove_watcher(&self.reader);
        self.shared.supervisor_boards.remove_watcher(&self.reader);
        self.shared.rooms.remove_watcher(&self.reader);
        let (Some(agent), Some(_)) = (self.reader.principal.agent_id(), &self.agent_profile) else {
            return;
        };

        let shared = self.shared.clone();
        let reader = self.reader.clone();
        // The task ends when presence has answered or the gateway stops.
        self.shared.tasks.spawn("gateway.agent_disconnect", async move {
            remove_closed_connection(&shared, &reader, agent).await;
        });
    }
}
