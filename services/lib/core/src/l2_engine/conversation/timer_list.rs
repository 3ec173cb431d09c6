//! Defines the paged list of timers. Every journal must list them in this order.

use super::{ConversationPhase, ConversationSummary};
use crate::ids::{ConversationId, SiteId};
use crate::time::Timestamp;
use serde::{Deserialize, Serialize};

/// Sorts conversations without a timer last. It fits a signed column.
pub const NO_TIMER: Timestamp = Timestamp::from_millis(i64::MAX.unsigned_abs());

/// The open conversations of all sites that are not live, by their next timer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TicketFilter {
    pub timer_before: Timestamp,
    /// Lists this site's resolved conversations instead, by the start of their retention.
    pub retained_by: Option<SiteId>,
}

/// The place of a conversation in a list. A page begins after one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct TicketPosition {
    pub time: Timestamp,
    pub conversation: ConversationId,
}

impl ConversationSummary {
    /// `None` while the conversation is open, and after its erasure.
    pub fn retention_starts_at(&self) -> Option<Timestamp> {
        match self.phase {
            ConversationPhase::Resolved { at } if !self.erased => Some(at),
            _ => None,
        }
    }
}

impl TicketFilter {
    /// `None` if the list does not contain the conversation.
    pub fn position_of(&self, summary: &ConversationSummary) -> Option<TicketPosition> {
        let time = match &self.retained_by {
            Some(site) => summary.retention_starts_at().filter(|_| summary.site == *site)?,
            None => summary.next_timer_at().filter(|_| summary.phase.is_open_and_not_live())?,
        };
        (time < self.timer_before).then_some(TicketPosition { time, conversation: summary.id })
    }
}
