//! The role `presence`: which agents are online and have free capacity. Its answers are
//! linearizable.

use crate::ApiError;
use async_trait::async_trait;
use frontdesk_core::ids::{AgentId, ConnectionId, ConversationId, NodeId, SiteId};
use frontdesk_core::presence::{AgentProfile, AgentQueueLimit, AgentStatus, AgentView};
use frontdesk_core::time::{Millis, Timestamp};
use std::sync::Arc;
use tokio::sync::broadcast;

#[derive(Debug, Clone)]
pub struct NewAgentConnection {
    pub site: SiteId,
    pub agent: AgentId,
    pub profile: AgentProfile,
    /// The gateway that has the connection, with its incarnation.
    pub gateway: NodeId,
    pub connection: ConnectionId,
}

/// A request to reserve capacity of an agent. It is granted only if the agent is online and has
/// enough free capacity.
#[derive(Debug, Clone)]
pub struct ReserveRequest {
    pub site: SiteId,
    pub agent: AgentId,
    /// Repeating the request for the same conversation renews the expiry.
    pub conversation: ConversationId,
    /// In capacity slots.
    pub slots: u32,
    /// The reservation expires at this time unless it is confirmed.
    pub expires_at: Timestamp,
    /// The queue whose limit this counts towards; `None` if no queue limit applies.
    pub queue_claim: Option<AgentQueueLimit>,
}

#[derive(Debug, Clone)]
pub struct PresenceChange {
    pub agent: Arc<AgentView>,
}

/// The role that knows which agents are online and have free capacity.
#[async_trait]
pub trait Presence: Send + Sync + 'static {
    /// Records an opened connection. An agent that was offline becomes `Away` until it sets a
    /// status. An agent within its grace period keeps its status.
    async fn add_agent_connection(
        &self,
        request: NewAgentConnection,
    ) -> Result<AgentView, ApiError>;

    /// Records a closed connection. Closing the last one starts the agent's grace period.
    async fn remove_agent_connection(
        &self,
        site: &SiteId,
        agent: AgentId,
        gateway: &NodeId,
        connection: ConnectionId,
    ) -> Result<(), ApiError>;

    /// Sets the status of a connected agent.
    async fn set_agent_status(
        &self,
        site: &SiteId,
        agent: AgentId,
        status: AgentStatus,
        reason: &str,
    ) -> Result<AgentView, ApiError>;

    /// Sets `AgentView::on_call` of a connected agent.
    async fn set_on_call(
        &self,
        site: &SiteId,
        agent: AgentId,
        on_call: bool,
    ) -> Result<AgentView, ApiError>;

    /// Reserves capacity. `InvalidState` when the agent has too little or is not online.
    async fn reserve_capacity(&self, request: ReserveRequest) -> Result<(), ApiError>;

    /// Makes a reservation permanent until it is released. `InvalidState` when it has expired and
    /// there is no capacity to reserve again.
    async fn confirm_reservation(
        &self,
        site: &SiteId,
        agent: AgentId,
        conversation: ConversationId,
    ) -> Result<(), ApiError>;

    /// Releases a reservation, after `wrap_up` if that is not zero. Repeating is harmless.
    async fn release_reservation(
        &self,
        site: &SiteId,
        agent: AgentId,
        conversation: ConversationId,
        wrap_up: Millis,
    ) -> Result<(), ApiError>;

    /// Releases the reservation of an offer that the agent did not answer, and counts the miss. An
    /// agent that misses `away_after` offers in a row is set to `Away`. Repeating is harmless.
    async fn record_missed_offer(
        &self,
        site: &SiteId,
        agent: AgentId,
        conversation: ConversationId,
        away_after: u32,
    ) -> Result<(), ApiError> {
        // Default for implementations that do not count misses.
        let _ = away_after;
        self.release_reservation(site, agent, conversation, Millis::ZERO).await
    }

    /// `None` if the agent has never connected.
    async fn find_agent(
        &self,
        site: &SiteId,
        agent: AgentId,
    ) -> Result<Option<AgentView>, ApiError>;

    /// All agents of a site that have ever connected; `None` selects all sites.
    /// The list of one site may be `AgentView::without_plain_chats`.
    async fn list_agents(&self, site: Option<&SiteId>) -> Result<Vec<Arc<AgentView>>, ApiError>;

    /// Changes from now on. A receiver that lags must list all agents again.
    fn subscribe_presence_changes(&self) -> broadcast::Receiver<PresenceChange>;
}
