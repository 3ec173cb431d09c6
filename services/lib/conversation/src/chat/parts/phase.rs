//! The phases of a conversation: live and waiting for an agent, in the inbox, put aside, or resolved.

use crate::chat::values::{AssignRequest, QueuedReason, WakesOn};
use frontdesk_core::command_error::CommandError;
use frontdesk_core::ids::OfferId;
use frontdesk_core::principal::Participant;
use frontdesk_core::rejection;
use frontdesk_core::silence::{MAX_UNCONFIRMED_TIME, Reachability, SilenceTimer};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_presence_core::limits::MAX_RESERVATION_TIME;
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Offer {
    pub id: OfferId,
    pub agent: Participant,
    pub expires_at: Timestamp,
}

impl Offer {
    /// Whether routing must end the offer. One that would last longer than any queue allows was
    /// made before the clock was set back.
    pub fn has_expired(&self, now: Timestamp) -> bool {
        now >= self.expires_at || self.expires_at.is_far_ahead_of(now + MAX_RESERVATION_TIME)
    }

    /// Whether an expired offer counts against its agent, who had `timeout` to answer. If we get to
    /// it only long after its end, we could not have taken an answer either.
    pub fn is_missed(&self, timeout: Millis, reachability: Reachability, now: Timestamp) -> bool {
        let silence = SilenceTimer::Offer.ending_at(self.expires_at, timeout);
        !silence.is_interrupted(reachability) && now.since(self.expires_at) <= MAX_UNCONFIRMED_TIME
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Snooze {
    pub since: Timestamp,
    /// Always set with `WakesOn::Time`.
    pub until: Option<Timestamp>,
    pub wakes_on: WakesOn,
}

/// The current phase of a conversation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ConversationPhase {
    /// In its queue, without an open offer.
    Waiting,
    /// An agent has an open offer.
    Offered(Offer),
    /// An agent has had it since this time.
    Assigned {
        agent: Participant,
        since: Timestamp,
    },
    /// Open, but the customer is not waiting in the widget. It takes no capacity and never rings.
    Inbox,
    /// Open, but put aside. Lists of open conversations leave it out.
    Snoozed(Box<Snooze>),
    Resolved {
        at: Timestamp,
    },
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

    /// Whether a plain message may be stored without a summary. The courier checks the heads of
    /// live conversations regularly, and finds all other events by their summaries.
    pub fn is_live(&self) -> bool {
        matches!(self, Self::Waiting | Self::Offered(_) | Self::Assigned { .. })
    }

    /// Routing and queueing keep nothing about such a conversation, but its timers run.
    pub fn is_open_and_not_live(&self) -> bool {
        matches!(self, Self::Inbox | Self::Snoozed(_))
    }

    /// The agent who has the conversation or an open offer for it.
    pub fn assigned_or_offered_agent(&self) -> Option<&Participant> {
        match self {
            Self::Offered(offer) => Some(&offer.agent),
            Self::Assigned { agent, .. } => Some(agent),
            Self::Waiting | Self::Inbox | Self::Snoozed(_) | Self::Resolved { .. } => None,
        }
    }
}

/// The state of a conversation in the customer's words.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CustomerState {
    /// "We are on it."
    InProgress,
    YourTurn,
    Resolved,
}

/// When and why a conversation came to its queue.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct QueueArrival {
    pub at: Timestamp,
    pub reason: QueuedReason,
}

impl QueueArrival {
    /// Whether a waiting conversation was resolved, snoozed or in the inbox just before.
    pub fn has_turned_live(self) -> bool {
        matches!(
            self.reason,
            QueuedReason::Woken(_) | QueuedReason::Reopened | QueuedReason::ContactProvided
        )
    }
}

/// Whether the visitor can be reached after leaving.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ContactStatus {
    /// The visitor was not asked for contact details.
    #[default]
    NotRequested,
    /// The visitor was asked for contact details.
    Requested,
    Provided,
}

impl AssignRequest {
    /// Checks the request, and returns whether it changes anything.
    pub fn check_against(
        &self,
        phase: &ConversationPhase,
        assignee: Option<&Participant>,
    ) -> Result<bool, CommandError> {
        if !self.by.role.may_reply() {
            return Err(CommandError::Forbidden("only an agent may do this"));
        }
        if self.assignee.agent_id().is_none() {
            return Err(CommandError::Invalid("the assignee is not an agent"));
        }

        let is_served_live = matches!(phase, ConversationPhase::Assigned { .. });
        let is_protected = (is_served_live || self.by.is_bot || !self.by.role.may_pick())
            && !self.by.role.may_supervise();
        match assignee.map(|assignee| assignee.id) {
            Some(id) if id == self.assignee.id => Ok(phase.is_live() && !is_served_live),
            Some(_) if self.only_if_unassigned => {
                Err(CommandError::InvalidState(rejection::ALREADY_ASSIGNED))
            }
            id if is_protected && id != Some(self.by.id) => {
                Err(CommandError::Forbidden(rejection::ASSIGNEE_OR_SUPERVISOR_ONLY))
            }
            _ => Ok(true),
        }
    }
}
