//! Defines the paged list of timers. Every journal must list them in this order.

use super::ConversationSummary;
use crate::ids::ConversationId;
use crate::time::Timestamp;
use serde::{Deserialize, Serialize};

/// Sorts conversations without a timer last. It fits a signed column.
pub const NO_TIMER: Timestamp = Timestamp::from_millis(i64::MAX.unsigned_abs());

/// The open conversations of all sites that are not live, by their next timer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TicketFilter {
    pub timer_before: Timestamp,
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
        let time = summary.next_timer_at().filter(|timer| *timer < self.timer_before)?;
        summary
            .phase
            .is_open_and_not_live()
            .then_some(TicketPosition { time, conversation: summary.id })
    }
}
