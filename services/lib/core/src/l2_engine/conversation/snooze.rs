//! Snoozes a conversation and wakes it. A snoozed conversation is open, has no slot and no place in
//! a queue, and must never keep a visitor's message from the staff.

use super::command::CommandError;
use super::event::{EventBody, QueuedReason};
use super::state::{Conversation, ConversationPhase};
use crate::ids::Seq;
use crate::protocol_limits::MAX_SNOOZE_TIME;
use crate::time::Timestamp;
use serde::{Deserialize, Serialize};

/// A message of the visitor wakes both kinds.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum WakesOn {
    /// It is still the staff's turn.
    Time,
    /// It is the customer's turn.
    Reply,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum WakeReason {
    Time,
    VisitorReplied,
    Staff,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Snooze {
    pub since: Timestamp,
    /// Always set with `WakesOn::Time`.
    pub until: Option<Timestamp>,
    pub wakes_on: WakesOn,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct SnoozeRequest {
    pub wakes_on: WakesOn,
    pub until: Option<Timestamp>,
    /// The last event that the sender has seen, if known.
    pub seen_seq: Option<Seq>,
}

/// The state of a conversation in the customer's words.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CustomerState {
    /// "We are on it."
    InProgress,
    YourTurn,
    Resolved,
}

impl ConversationPhase {
    pub fn snooze(&self) -> Option<&Snooze> {
        match self {
            Self::Snoozed(snooze) => Some(snooze),
            _ => None,
        }
    }

    pub fn customer_state(&self) -> CustomerState {
        match self {
            Self::Resolved { .. } => CustomerState::Resolved,
            Self::Snoozed(snooze) if snooze.wakes_on == WakesOn::Reply => CustomerState::YourTurn,
            _ => CustomerState::InProgress,
        }
    }
}

impl Conversation {
    pub(super) fn events_for_snooze_request(
        &self,
        request: &SnoozeRequest,
        now: Timestamp,
    ) -> Result<Vec<EventBody>, CommandError> {
        if self.is_in_quick_replies() {
            return Err(CommandError::InvalidState("the visitor is in the quick replies"));
        }

        let mut bodies = self.events_for_snooze(request.wakes_on, request.until, now);
        if self.is_resolved() {
            bodies = self.events_for_reopen_in_inbox();
            bodies.extend(self.event_for_snooze(request.wakes_on, request.until, now));
        }

        match request.until {
            _ if bodies.is_empty() => Ok(bodies),
            None if request.wakes_on == WakesOn::Time => {
                Err(CommandError::Invalid("until is missing"))
            }
            Some(until) if until <= now || until > now + MAX_SNOOZE_TIME => {
                Err(CommandError::Invalid("until is not within the next 365 days"))
            }
            _ => Ok(bodies),
        }
    }

    pub(super) fn event_for_waking(&self, reason: WakeReason) -> Option<EventBody> {
        self.phase.snooze().map(|_| self.event_for_inbox(QueuedReason::Woken(reason)))
    }
}
