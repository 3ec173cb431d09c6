//! The role `routing`: it assigns waiting conversations to agents.

use async_trait::async_trait;
use frontdesk_conversation::ConversationSummary;
use frontdesk_conversation::agent_matching::MatchTrace;
use frontdesk_core::ids::{AgentId, ConversationId, OfferId, QueueId, SiteId};
use frontdesk_core::principal::{Participant, Principal};
use frontdesk_core::time::Timestamp;
use frontdesk_rpc::ApiError;
use std::sync::Arc;

/// Receives conversations whose phase, queue, agent or position has changed, after the commit.
/// The summaries have no attributes.
///
/// A summary may arrive late or twice, so ignore one whose `head_seq` is not higher than that of an
/// earlier one. If a summary may not have arrived, `sessions` reports a gap.
#[async_trait]
pub trait ConversationObserver: Send + Sync + 'static {
    /// `Unavailable` when the receiver is full.
    async fn observe_changed_conversations(
        &self,
        changed: Vec<Arc<ConversationSummary>>,
    ) -> Result<(), ApiError>;

    /// Changes of any site that were committed before this call may have been lost. The receiver
    /// must read the open conversations again, but need not do so before it answers.
    async fn observe_gap(&self) -> Result<(), ApiError>;
}

/// The last routing decision about a conversation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RoutingExplanation {
    pub decided_at: Timestamp,
    pub queue: QueueId,
    pub waiting_since: Timestamp,
    /// The requirements, and the result for each agent.
    pub match_trace: MatchTrace,
}

/// Assigns waiting conversations to agents.
#[async_trait]
pub trait Routing: Send + Sync + 'static {
    /// Accepts an offer for an agent: confirms the reservation, then assigns the conversation.
    /// Repeating it is harmless.
    async fn accept_offer(
        &self,
        principal: &Principal,
        conversation: ConversationId,
        offer: OfferId,
    ) -> Result<(), ApiError>;

    /// Declines an offer for an agent. The conversation returns to its old place in the queue.
    async fn decline_offer(
        &self,
        principal: &Principal,
        conversation: ConversationId,
        offer: OfferId,
        reason: &str,
    ) -> Result<(), ApiError>;

    /// Assigns a conversation in any phase. The caller has checked the assignee's account and
    /// `ConversationSummary::is_within_limits_of`. `InvalidState` if the precondition fails, or if the
    /// conversation is live and the assignee is not online or is full. Repeating it is harmless.
    async fn assign_conversation(
        &self,
        principal: &Principal,
        conversation: ConversationId,
        assignee: &Participant,
        only_if_unassigned: bool,
    ) -> Result<(), ApiError>;

    /// Sends an encoded `ServerFrame` push to all connections of an agent. It may be lost.
    async fn push_frame_to_agent(
        &self,
        site: &SiteId,
        agent: AgentId,
        frame: Vec<u8>,
    ) -> Result<(), ApiError>;

    /// Reports that messages are late, so that the site's waiting chats are offered more slowly.
    /// The rate recovers by itself, so a gateway repeats this every second during an overload.
    async fn slow_down_offers(&self, site: &SiteId) -> Result<(), ApiError>;

    /// Open conversations of a site in which an agent is a guest. The list may lag, and may be
    /// incomplete for some seconds after this role restarts.
    async fn list_guest_conversations(
        &self,
        site: &SiteId,
        agent: AgentId,
    ) -> Result<Vec<ConversationId>, ApiError>;

    /// Open conversations of a site to which an agent was invited, or in which the agent was
    /// mentioned (`ConversationSummary::attention_requests`). The list may lag and be
    /// incomplete like that of `list_guest_conversations`.
    async fn list_invitations_and_mentions(
        &self,
        site: &SiteId,
        agent: AgentId,
    ) -> Result<Vec<ConversationId>, ApiError>;

    /// The last routing decision about a conversation. `None` if there was none or it is no
    /// longer kept: only the newest decisions are kept, and only in memory.
    async fn explain_routing(
        &self,
        site: &SiteId,
        conversation: ConversationId,
    ) -> Result<Option<RoutingExplanation>, ApiError>;
}
