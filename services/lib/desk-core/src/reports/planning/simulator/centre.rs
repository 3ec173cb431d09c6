//! The parts of a simulated support centre, and the arriving conversations.

use frontdesk_conversation::agent_matching;
use frontdesk_conversation::agent_matching::{AgentCandidate, MatchRequest, MatchingRules};
use frontdesk_conversation::opening_hours::OpeningHours;
use frontdesk_conversation::queue::QueueLimits;
use frontdesk_core::ids::{AgentId, ConversationId, QueueId};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_presence_core::AgentProfile;
use std::collections::HashMap;
use std::sync::Arc;

/// One arriving conversation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SimulatedArrival {
    /// Arrivals may be in any order.
    pub at: Timestamp,
    pub queue: QueueId,
    /// How long the chat takes an agent without other chats who has the skills of the queue's first
    /// step.
    pub handling_time: Millis,
    /// The visitor gives up after this wait; `None`: never.
    pub patience: Option<Millis>,
    /// The later parts of the conversation, each after a transfer.
    pub transfers: Vec<SimulatedTransfer>,
}

/// The part of a conversation after a transfer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SimulatedTransfer {
    pub queue: QueueId,
    pub handling_time: Millis,
}

#[derive(Debug, Clone)]
pub struct SimulatedQueue {
    /// Priority, in minutes of waiting time.
    pub priority_minutes: u32,
    /// Slots that one conversation takes.
    pub weight: u32,
    /// How long the slots stay taken after a chat.
    pub wrap_up: Millis,
    pub rules: Arc<MatchingRules>,
    /// `None`: always open.
    pub hours: Option<Arc<OpeningHours>>,
    pub limits: QueueLimits,
}

impl SimulatedQueue {
    /// A queue that is always open and serves every conversation.
    pub fn queue_without_limits(rules: MatchingRules) -> Self {
        Self {
            priority_minutes: 0,
            weight: 1,
            wrap_up: Millis::ZERO,
            rules: Arc::new(rules),
            hours: None,
            limits: QueueLimits::NONE,
        }
    }

    pub(super) fn may_reject_conversations(&self) -> bool {
        self.hours.is_some() || !self.limits.is_unlimited()
    }
}

#[derive(Debug, Clone)]
pub struct SimulatedAgent {
    pub profile: AgentProfile,
    /// When the agent is present. Outside these times the agent gets no new conversations.
    pub shifts: Vec<(Timestamp, Timestamp)>,
}

/// How long a chat takes if the agent has several at once, in per cent of the time without other
/// chats. The first value is for one chat, the next one for two. The last value also applies to
/// more.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct ConcurrencySlowdown(Vec<u32>);

impl ConcurrencySlowdown {
    /// If `percents` is empty, several chats do not slow an agent down. A value that is lower than
    /// the one before it is raised to that value.
    pub fn new(percents: &[u32]) -> Self {
        let mut longest = 100;
        let rising = percents.iter().map(|percent| {
            longest = longest.max(*percent);
            longest
        });
        Self(rising.collect())
    }

    /// How much work on each chat is done per unit of time. It is 1 for a single chat.
    pub fn work_speed(&self, chats_at_once: usize) -> f64 {
        let last = self.0.len().checked_sub(1);
        let percent = last.map_or(100, |last| self.0[chats_at_once.saturating_sub(1).min(last)]);
        100.0 / f64::from(percent)
    }
}

/// Assigns agents to waiting conversations.
pub trait AssignmentStrategy {
    /// Returns the assignments, and when the result may change although nothing else happens. It
    /// must never give an agent more conversations than fit into the free slots.
    fn assign_agents(
        &mut self,
        waiting: &[MatchRequest],
        candidates: &[AgentCandidate],
        now: Timestamp,
    ) -> (Vec<(ConversationId, AgentId)>, Option<Timestamp>);

    /// A conversation has ended after an agent had it for this time.
    fn on_chat_ended(&mut self, _queue: &QueueId, _at: Timestamp, _handled: Millis) {}
}

/// Assigns agents like the role `routing`.
pub struct RoutingStrategy;

impl AssignmentStrategy for RoutingStrategy {
    fn assign_agents(
        &mut self,
        waiting: &[MatchRequest],
        candidates: &[AgentCandidate],
        now: Timestamp,
    ) -> (Vec<(ConversationId, AgentId)>, Option<Timestamp>) {
        let outcome = agent_matching::run_matching_round(waiting, candidates, now);
        let pairs = outcome.assignments.iter().map(|a| (a.conversation, a.agent));
        (pairs.collect(), outcome.recheck_at)
    }
}

#[derive(Debug, Clone)]
pub struct SimulatedCentre {
    pub queues: HashMap<QueueId, SimulatedQueue>,
    /// The order does not matter.
    pub agents: Vec<SimulatedAgent>,
    /// How long a chat takes an agent who lacks a skill of the queue's first step, in per cent of
    /// the usual time.
    pub unskilled_time_percent: u32,
    /// Such an agent transfers the conversation after this time, unless it was transferred for this
    /// reason before.
    pub unskilled_transfer_after: Option<Millis>,
    /// How much several chats at once slow an agent down.
    pub slowdown: ConcurrencySlowdown,
}

impl SimulatedCentre {
    /// Neither a missing skill nor other chats slow its agents down.
    pub fn new(queues: HashMap<QueueId, SimulatedQueue>, agents: Vec<SimulatedAgent>) -> Self {
        let (slowdown, unskilled_transfer_after) = Default::default();
        Self { queues, agents, unskilled_time_percent: 100, unskilled_transfer_after, slowdown }
    }
}
