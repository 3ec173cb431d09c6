//! Defines the paged lists of snoozed, waiting and due conversations. Every journal must list them
//! in this order.

use crate::conversation::{ConversationPhase, ConversationSummary};
use crate::ids::{AgentId, ConversationId, QueueId, SiteId};
use crate::principal::Participant;
use crate::time::Timestamp;
use serde::{Deserialize, Serialize};

/// Sorts conversations without a timer last. It fits a signed column.
pub const NO_TIMER: Timestamp = Timestamp::from_millis(i64::MAX.unsigned_abs());

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum TicketFilter {
    /// Snoozed conversations, by their next timer.
    Snoozed { site: SiteId, assignee: Option<AgentId> },
    /// Conversations with a running target, by their earliest due time. `agent` has them or has
    /// snoozed them.
    Due { site: SiteId, agent: Option<AgentId> },
    /// Conversations that wait or are offered in these queues, longest wait first.
    Waiting { site: SiteId, queues: Vec<QueueId> },
    /// Snoozed conversations of all sites whose next timer ends before this time, by that timer.
    TimerBefore(Timestamp),
}

/// The place of a conversation in a list. A page begins after one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct TicketPosition {
    pub time: Timestamp,
    pub conversation: ConversationId,
}

impl TicketFilter {
    /// `None` if the list does not contain the conversation.
    pub fn position_of(&self, summary: &ConversationSummary) -> Option<TicketPosition> {
        use ConversationPhase::{Assigned, Offered, Snoozed, Waiting};
        let is_snoozed = matches!(summary.phase, Snoozed(_));
        let holder = summary.last_agent.as_ref().and_then(Participant::agent_id);
        let holder = holder.filter(|_| matches!(summary.phase, Assigned { .. } | Snoozed(_)));
        let belongs_to = |site: &SiteId, agent: &Option<AgentId>| {
            summary.site == *site && (agent.is_none() || *agent == holder)
        };
        let timer = summary.next_timer_at().unwrap_or(NO_TIMER);
        let time = match self {
            Self::Snoozed { site, assignee } => {
                (is_snoozed && belongs_to(site, assignee)).then_some(timer)
            }
            Self::Due { site, agent } => {
                summary.ticket.earliest_due_time().filter(|_| belongs_to(site, agent))
            }
            Self::Waiting { site, queues } => {
                let waits = matches!(summary.phase, Waiting | Offered(_));
                let is_listed = waits && summary.site == *site && queues.contains(&summary.queue);
                is_listed.then_some(summary.waiting_since)
            }
            Self::TimerBefore(end) => {
                (summary.phase.is_open_and_not_live() && timer < *end).then_some(timer)
            }
        };
        Some(TicketPosition { time: time?, conversation: summary.id })
    }
}
