//! The input of a round: the waiting conversations, and the agents who could take them.

use super::matching_rules::MatchingRules;
use crate::queue::WaitingConversation;
use frontdesk_core::ids::QueueId;
use frontdesk_core::time::Timestamp;
use frontdesk_presence_core::AgentView;
use std::sync::Arc;

/// A conversation that waits for an agent.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MatchRequest {
    pub queue: QueueId,
    pub entry: WaitingConversation,
    /// Agents who declined or missed an offer are not asked again before this time.
    pub ask_again_at: Option<Timestamp>,
    pub rules: Arc<MatchingRules>,
}

/// An agent who may get offers in this round.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AgentCandidate {
    pub agent: Arc<AgentView>,
    /// Taken slots that `agent` does not include yet.
    pub pending_slots: u32,
    /// The queues of the conversations that take the `pending_slots`.
    pub pending_queues: Vec<QueueId>,
}

impl AgentCandidate {
    /// An agent without pending slots.
    pub fn new(agent: Arc<AgentView>) -> Self {
        Self { agent, pending_slots: 0, pending_queues: Vec::new() }
    }
}
