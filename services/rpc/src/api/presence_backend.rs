//! Implements `Presence` on top of the presence group: each request becomes one command to the
//! group.
//!
//! Commands are built only here. The backend must ensure that a command takes effect only once,
//! even if it is sent repeatedly.

use super::{
    NewAgentConnection, Presence, PresenceChange, PresenceProposal, ReserveRequest, Voter,
};
use crate::ApiError;
use async_trait::async_trait;
use frontdesk_core::ids::{AgentId, ConnectionId, ConversationId, NodeId, SiteId};
use frontdesk_core::presence::{
    AgentKey, AgentStatus, AgentView, PresenceAction, PresenceRefusal, PresenceReply, RequestId,
};
use frontdesk_core::time::Millis;
use frontdesk_telemetry::tasks::CallGatherer;
use frontdesk_telemetry::traces::current_trace_context;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::broadcast;
use uuid::Uuid;

/// A write to the log costs three voters about 3 ms of CPU, whatever its size.
const BUSY_PROPOSAL_INTERVAL: Duration = Duration::from_millis(100);

/// Gives each action its request id, and gathers the changes of reservations while there are many.
pub struct ProposalSender {
    voter: Arc<dyn Voter>,
    gatherer: CallGatherer<PresenceProposal, PresenceReply, ApiError>,
}

impl ProposalSender {
    pub fn start(voter: Arc<dyn Voter>) -> Self {
        let batch_voter = voter.clone();
        let propose = move |proposals| {
            let voter = batch_voter.clone();
            async move { voter.propose_actions(proposals).await }
        };
        let gatherer = CallGatherer::start("presence.proposals", BUSY_PROPOSAL_INTERVAL, propose);
        Self { voter, gatherer }
    }

    pub async fn propose_action(&self, action: PresenceAction) -> Result<PresenceReply, ApiError> {
        use PresenceAction::{Confirm, Release, Reserve};
        let request = RequestId::from_uuid(Uuid::now_v7());
        let is_frequent = matches!(action, Reserve { .. } | Confirm { .. } | Release { .. });
        if !is_frequent || current_trace_context().is_some() {
            return self.voter.propose_action(request, action).await;
        }
        let reply = self.gatherer.call((request, action)).await;
        reply.ok_or_else(|| ApiError::unavailable("presence left a proposal unanswered"))?
    }
}

/// Access to the presence group. Every implementation is also a `Presence`.
#[async_trait]
pub trait PresenceBackend: Send + Sync + 'static {
    /// Returns the group's reply to a command, which may be a refusal. After an error the command
    /// may still have been carried out.
    async fn propose_action(&self, action: PresenceAction) -> Result<PresenceReply, ApiError>;

    /// `None` if the agent has never connected.
    async fn find_agent_view(&self, key: AgentKey) -> Result<Option<AgentView>, ApiError>;

    /// All agents of a site that have ever connected; `None` selects all sites.
    async fn list_agent_views(
        &self,
        site: Option<&SiteId>,
    ) -> Result<Vec<Arc<AgentView>>, ApiError>;

    fn subscribe_agent_changes(&self) -> broadcast::Receiver<PresenceChange>;

    /// Converts a refusal into the error for the caller.
    fn refusal_to_error(&self, refusal: PresenceRefusal) -> ApiError {
        refusal_to_default_error(refusal)
    }

    /// Sends a command to the group. A refusal is returned as an error.
    async fn propose_action_or_fail(
        &self,
        action: PresenceAction,
    ) -> Result<PresenceReply, ApiError> {
        match self.propose_action(action).await? {
            PresenceReply::Refused(refusal) => Err(self.refusal_to_error(refusal)),
            reply => Ok(reply),
        }
    }
}

/// The default conversion of a refusal into an error.
pub fn refusal_to_default_error(refusal: PresenceRefusal) -> ApiError {
    let message = refusal.to_string();
    match refusal {
        PresenceRefusal::UnknownAgent => ApiError::NotFound(message),
        PresenceRefusal::BadCapacity | PresenceRefusal::BadWeight | PresenceRefusal::TooLong => {
            ApiError::InvalidArgument(message)
        }
        PresenceRefusal::LimitReached => ApiError::unavailable(message),
        PresenceRefusal::UnknownNode
        | PresenceRefusal::StaleNode
        | PresenceRefusal::Draining
        | PresenceRefusal::NotConnected
        | PresenceRefusal::NotOnline
        | PresenceRefusal::NoRoom
        | PresenceRefusal::QueueLimitReached
        | PresenceRefusal::NoReservation
        | PresenceRefusal::Expired => ApiError::InvalidState(message),
    }
}

/// Executes a command that is harmless if the agent is unknown.
async fn propose_ignoring_unknown_agent(
    backend: &impl PresenceBackend,
    action: PresenceAction,
) -> Result<(), ApiError> {
    match backend.propose_action(action).await? {
        PresenceReply::Refused(PresenceRefusal::UnknownAgent) => Ok(()),
        PresenceReply::Refused(refusal) => Err(backend.refusal_to_error(refusal)),
        PresenceReply::Done | PresenceReply::Agent(_) | PresenceReply::Shards(_) => Ok(()),
    }
}

/// Executes a command whose reply is the agent's new state.
async fn propose_and_return_agent(
    backend: &impl PresenceBackend,
    action: PresenceAction,
) -> Result<AgentView, ApiError> {
    match backend.propose_action_or_fail(action).await? {
        PresenceReply::Agent(agent) => Ok(Arc::unwrap_or_clone(agent)),
        other => Err(ApiError::Internal(format!("unexpected answer of presence: {other}"))),
    }
}

fn agent_key(site: &SiteId, agent: AgentId) -> AgentKey {
    AgentKey { site: site.clone(), agent }
}

#[async_trait]
impl<P: PresenceBackend> Presence for P {
    async fn add_agent_connection(
        &self,
        request: NewAgentConnection,
    ) -> Result<AgentView, ApiError> {
        let NewAgentConnection { site, agent, profile, gateway, connection } = request;
        let key = AgentKey { site, agent };
        let action = PresenceAction::Connect { key, profile, gateway, connection };
        propose_and_return_agent(self, action).await
    }

    async fn remove_agent_connection(
        &self,
        site: &SiteId,
        agent: AgentId,
        gateway: &NodeId,
        connection: ConnectionId,
    ) -> Result<(), ApiError> {
        let (key, gateway) = (agent_key(site, agent), gateway.clone());
        let action = PresenceAction::Disconnect { key, gateway, connection };
        propose_ignoring_unknown_agent(self, action).await
    }

    async fn set_agent_status(
        &self,
        site: &SiteId,
        agent: AgentId,
        status: AgentStatus,
        reason: &str,
    ) -> Result<AgentView, ApiError> {
        let (key, reason) = (agent_key(site, agent), Arc::from(reason));
        propose_and_return_agent(self, PresenceAction::SetStatus { key, status, reason }).await
    }

    async fn set_on_call(
        &self,
        site: &SiteId,
        agent: AgentId,
        on_call: bool,
    ) -> Result<AgentView, ApiError> {
        let key = agent_key(site, agent);
        propose_and_return_agent(self, PresenceAction::SetOnCall { key, on_call }).await
    }

    async fn reserve_capacity(&self, request: ReserveRequest) -> Result<(), ApiError> {
        let action = PresenceAction::Reserve {
            key: AgentKey { site: request.site, agent: request.agent },
            conversation: request.conversation,
            weight: request.slots,
            expires_at: request.expires_at,
            queue_limit: request.queue_claim,
        };
        self.propose_action_or_fail(action).await.map(drop)
    }

    async fn confirm_reservation(
        &self,
        site: &SiteId,
        agent: AgentId,
        conversation: ConversationId,
    ) -> Result<(), ApiError> {
        let action = PresenceAction::Confirm { key: agent_key(site, agent), conversation };
        self.propose_action_or_fail(action).await.map(drop)
    }

    async fn release_reservation(
        &self,
        site: &SiteId,
        agent: AgentId,
        conversation: ConversationId,
        wrap_up: Millis,
    ) -> Result<(), ApiError> {
        let (key, missed) = (agent_key(site, agent), None);
        let action =
            PresenceAction::Release { key, conversation, wrap_up, away_after_missed: missed };
        propose_ignoring_unknown_agent(self, action).await
    }

    async fn record_missed_offer(
        &self,
        site: &SiteId,
        agent: AgentId,
        conversation: ConversationId,
        away_after: u32,
    ) -> Result<(), ApiError> {
        let (key, wrap_up, missed) = (agent_key(site, agent), Millis::ZERO, Some(away_after));
        let action =
            PresenceAction::Release { key, conversation, wrap_up, away_after_missed: missed };
        propose_ignoring_unknown_agent(self, action).await
    }

    async fn find_agent(
        &self,
        site: &SiteId,
        agent: AgentId,
    ) -> Result<Option<AgentView>, ApiError> {
        self.find_agent_view(agent_key(site, agent)).await
    }

    async fn list_agents(&self, site: Option<&SiteId>) -> Result<Vec<Arc<AgentView>>, ApiError> {
        self.list_agent_views(site).await
    }

    fn subscribe_presence_changes(&self) -> broadcast::Receiver<PresenceChange> {
        self.subscribe_agent_changes()
    }
}
