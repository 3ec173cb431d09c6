//! A waiting conversation, and its place in the order.

use crate::{ContactStatus, ConversationSummary, QueueArrival, QueuedReason};
use frontdesk_core::ids::{AgentId, ConversationId, Seq};
use frontdesk_core::language::Language;
use frontdesk_core::protocol_limits::TRANSFER_RESERVATION_TIME;
use frontdesk_core::silence::{Reachability, SilenceTimer};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_presence_core::skills::Skills;
use serde::{Deserialize, Serialize};

/// The priority and weight that a queue's configuration gives to waiting conversations.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PriorityAndWeight {
    /// Priority, in minutes of waiting time.
    pub priority_minutes: u32,
    /// Slots of an agent that one chat takes.
    pub weight: u32,
}

impl PriorityAndWeight {
    pub const ORDINARY: Self = Self { priority_minutes: 0, weight: 1 };
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct WaitingConversation {
    pub conversation: ConversationId,
    /// `seq` of the conversation's last event. An older entry never replaces a newer one.
    pub version: Seq,
    pub waiting_since: Timestamp,
    pub arrival: QueueArrival,
    /// Whether the visitor can be reached after leaving.
    pub contact_status: ContactStatus,
    /// Priority of its queue, in minutes of waiting time.
    pub priority_minutes: u32,
    pub extra_priority_minutes: i32,
    /// Slots that it will take.
    pub weight: u32,
    /// Agents who are asked only after the others, the earliest to decline first.
    pub excluded_agents: Vec<AgentId>,
    /// The target agent of a transfer, and the time until which no other agent may take it.
    pub reserved_for: Option<(AgentId, Timestamp)>,
    /// The agent who had it before. For a conversation that has turned live: its assignee.
    pub previous_agent: Option<AgentId>,
    /// Skills that a transfer requires, besides those that the queue requires.
    pub transfer_skills: Skills,
    /// The visitor's language, if known.
    pub language: Option<Language>,
}

impl WaitingConversation {
    /// Combines a conversation with the settings of its queue.
    pub fn from_summary(
        summary: &ConversationSummary,
        priority_and_weight: PriorityAndWeight,
    ) -> Self {
        let reserved_for = summary.reserved_for.as_ref();
        Self {
            conversation: summary.id,
            version: summary.head_seq,
            waiting_since: summary.waiting_since,
            arrival: summary.arrival,
            contact_status: summary.contact_status,
            priority_minutes: priority_and_weight.priority_minutes,
            extra_priority_minutes: summary.extra_priority_minutes,
            weight: priority_and_weight.weight,
            excluded_agents: summary.excluded_agents.clone(),
            reserved_for: reserved_for.and_then(|(agent, until)| Some((agent.agent_id()?, *until))),
            previous_agent: match summary.arrival.has_turned_live() {
                true => summary.assignee_id(),
                false => summary.last_agent.as_ref().and_then(|agent| agent.agent_id()),
            },
            transfer_skills: summary.transfer_skills.clone(),
            language: Language::from_tag(&summary.language),
        }
    }

    /// The only agent who may get the conversation at first, and until when: the target of a
    /// transfer, or the assignee of a conversation that has turned live.
    pub fn exclusive_agent(&self, wait_for_assignee: Millis) -> Option<(AgentId, Timestamp)> {
        if !self.arrival.has_turned_live() {
            return self.reserved_for;
        }
        let assignee = self.previous_agent.filter(|id| !self.excluded_agents.contains(id))?;
        Some((assignee, self.arrival.at + wait_for_assignee))
    }

    /// Gives the target of a transfer the time to answer that an outage has taken.
    pub fn extend_transfer_after_outage(&mut self, reachability: Reachability) {
        if let Some((_, until)) = &mut self.reserved_for {
            let silence = SilenceTimer::TransferTarget.ending_at(*until, TRANSFER_RESERVATION_TIME);
            *until = silence.earliest_end(reachability);
        }
    }

    /// Since when the conversation waits for its previous agent. If that agent was lost, this is
    /// later than the beginning of the wait.
    pub fn waiting_for_previous_agent_since(&self) -> Timestamp {
        match self.arrival {
            QueueArrival { at, reason: QueuedReason::AgentLost } => at,
            _ => self.waiting_since,
        }
    }

    /// Restarts the wait at `now` if it began before the clock was set back.
    pub fn set_time_back(&mut self, now: Timestamp) {
        if self.arrival.at > now {
            let step = std::mem::replace(&mut self.arrival.at, now).since(now);
            self.waiting_since = self.waiting_since.min(now);
            self.reserved_for = self.reserved_for.map(|(agent, until)| (agent, until - step));
        }
    }

    /// The key for the order. Conversations of different queues can be compared.
    pub fn order_key(&self) -> OrderKey {
        let minutes = i128::from(self.priority_minutes) + i128::from(self.extra_priority_minutes);
        let head_start = minutes * 60_000;
        OrderKey {
            effective_since: i128::from(self.waiting_since.as_millis()) - head_start,
            conversation: self.conversation,
        }
    }
}

/// The conversation with the smallest key is served first. Ids decide between equal times.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct OrderKey {
    /// The time of arrival minus the priority, in milliseconds since the Unix epoch. May be
    /// negative.
    effective_since: i128,
    conversation: ConversationId,
}

impl OrderKey {
    /// The key of a conversation that arrives now. It comes after all that arrived at the same
    /// moment.
    pub fn key_for_new_arrival(now: Timestamp, priority_minutes: u32) -> Self {
        let head_start = i128::from(priority_minutes) * 60_000;
        Self {
            effective_since: i128::from(now.as_millis()) - head_start,
            conversation: ConversationId::from_uuid(uuid::Uuid::max()),
        }
    }
}
