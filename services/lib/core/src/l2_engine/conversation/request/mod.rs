//! A conversation is a series of requests. The current one knows whose turn it is, and is
//! responsible for promise P10 of the README.
//!
//! Automation and an outcome only cover a customer's question, and never remove it. When the hold
//! ends or the resolve is undone, it is the team's turn again.

mod close;
mod fold;
mod outcome;

pub(super) use close::Closer;
pub use outcome::Outcome;

use super::channels::SENDING_PATIENCE;
use super::state::{Conversation, ConversationPhase};
use super::summary::ConversationSummary;
use crate::ids::Seq;
use crate::tickets::{DueTime, Target};
use crate::time::{Millis, Timestamp};
use serde::{Deserialize, Serialize};

/// The side that must act next. `since` is the time of the oldest question that has no answer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Turn {
    /// The customer has at most greeted or clicked.
    NothingAsked,
    /// The assistant or the quick replies hold a question until this deadline.
    Assistant {
        since: Timestamp,
        until: Timestamp,
    },
    /// `seq` is the question, or the report that its reply has not arrived.
    Team {
        since: Timestamp,
        seq: Seq,
    },
    /// The reply has not yet left for the customer's channel.
    Sending {
        since: Timestamp,
        reply: Seq,
    },
    Customer,
    Closed {
        outcome: Outcome,
    },
}

/// How far the customer and the team have come. Messages of rules and the assistant do not count.
/// `since` and `seq` outlast the reply, because its delivery may still fail.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Exchange {
    #[default]
    Silent,
    Greeted {
        since: Timestamp,
    },
    Asked {
        since: Timestamp,
        seq: Seq,
    },
    Sending {
        since: Timestamp,
        seq: Seq,
        reply: Seq,
    },
    Replied {
        since: Timestamp,
        seq: Seq,
    },
}

/// Automation has the request. A live chat is not in its queue meanwhile.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AutomationHold {
    pub step: AutomationStep,
    /// Always set while a question is open.
    pub until: Option<Timestamp>,
    /// How often the assistant was asked.
    pub turns: u8,
    /// The customer went on to another question before the assistant had settled the last one.
    pub has_skipped_question: bool,
    /// The next reply tells whether the customer has gone on, or has only thanked.
    #[serde(default)]
    pub may_skip_question: bool,
    /// The customer may have asked something else instead, so silence no longer ends the request.
    #[serde(default)]
    pub has_asked_for_detail: bool,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum AutomationStep {
    #[default]
    QuickReplies,
    /// The event `turn` has asked the assistant for a reply.
    Thinking { turn: Seq },
    /// The assistant waits for the customer.
    Suggested,
    /// The customer has written instead of clicking: a confirmation, or another question.
    FollowedUp,
    /// The assistant has answered from an article that needs no action.
    Settled,
    /// The assistant has asked for the question, or for a detail of it.
    Inquired,
}

/// The SLA targets of a request.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RequestClocks {
    /// When the request reached the team.
    pub started_at: Timestamp,
    /// The running targets, the earliest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub due_times: Vec<DueTime>,
    /// The opening hours of the finished pauses since `started_at`.
    pub paused_for: Millis,
    /// Each target is missed only once, also if its due time moves. An answer begins a new `Reply`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub missed_targets: Vec<Target>,
}

impl RequestClocks {
    pub fn earliest_due_time(&self) -> Option<Timestamp> {
        self.due_times.first().map(|due| due.at)
    }

    /// Whether a running target was missed.
    pub fn is_overdue(&self) -> bool {
        self.count_overdue_targets() > 0
    }

    pub(crate) fn count_overdue_targets(&self) -> u32 {
        self.due_times.iter().map(|due| u32::from(self.missed_targets.contains(&due.target))).sum()
    }

    pub(super) fn unmissed_due_times(&self) -> impl Iterator<Item = &DueTime> {
        self.due_times.iter().filter(|due| !self.missed_targets.contains(&due.target))
    }
}

/// A request as it is stored, and sent to other processes.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RequestParts {
    pub first_seq: Seq,
    pub opened_at: Timestamp,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub first_reply_at: Option<Timestamp>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_reply_at: Option<Timestamp>,
    pub clocks: RequestClocks,
    pub exchange: Exchange,
    /// The question is open only because this reply has not left in time.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub overdue_reply: Option<Seq>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hold: Option<AutomationHold>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub outcome: Option<Outcome>,
}

/// The current request of a conversation. Only events change it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Request(RequestParts);

impl From<RequestParts> for Request {
    fn from(parts: RequestParts) -> Self {
        Self(parts)
    }
}

impl Request {
    pub fn as_parts(&self) -> &RequestParts {
        &self.0
    }

    pub fn turn(&self) -> Turn {
        if let Some(outcome) = self.0.outcome {
            return Turn::Closed { outcome };
        }
        match (self.0.exchange, self.automation_deadline()) {
            (Exchange::Silent | Exchange::Greeted { .. }, _) => Turn::NothingAsked,
            (Exchange::Asked { since, .. }, Some(until)) => Turn::Assistant { since, until },
            (Exchange::Asked { since, seq }, None) => Turn::Team { since, seq },
            (Exchange::Sending { since, reply, .. }, _) => Turn::Sending { since, reply },
            (Exchange::Replied { .. }, _) => Turn::Customer,
        }
    }

    pub fn outcome(&self) -> Option<Outcome> {
        self.0.outcome
    }

    /// The event `Started` or `Reopened` that has begun the request.
    pub fn first_seq(&self) -> Seq {
        self.0.first_seq
    }

    pub fn opened_at(&self) -> Timestamp {
        self.0.opened_at
    }

    /// When an agent or a bot first wrote to the customer.
    pub fn first_reply_at(&self) -> Option<Timestamp> {
        self.0.first_reply_at
    }

    /// Whether the team has replied. A first reply that has not arrived does not count.
    pub(super) fn has_first_answer(&self) -> bool {
        let waits_since = self.unanswered_since();
        self.0.first_reply_at.is_some_and(|at| waits_since.is_none_or(|since| since >= at))
    }

    pub fn last_reply_at(&self) -> Option<Timestamp> {
        self.0.last_reply_at
    }

    pub fn clocks(&self) -> &RequestClocks {
        &self.0.clocks
    }

    /// Whether nobody has written more than a greeting. An outcome does not change that.
    pub(super) fn is_before_first_question(&self) -> bool {
        matches!(self.0.exchange, Exchange::Silent | Exchange::Greeted { .. })
    }

    /// Whether a question has neither a reply of the team nor an outcome.
    pub fn has_open_question(&self) -> bool {
        matches!(self.turn(), Turn::Assistant { .. } | Turn::Team { .. })
    }

    /// Since when the customer waits for a reply, also to a greeting. `None` while the assistant
    /// waits for the customer.
    pub fn unanswered_since(&self) -> Option<Timestamp> {
        match self.0.exchange {
            _ if self.0.outcome.is_some() || self.has_assistant_replied() => None,
            Exchange::Greeted { since } | Exchange::Asked { since, .. } => Some(since),
            Exchange::Silent | Exchange::Sending { .. } | Exchange::Replied { .. } => None,
        }
    }

    /// Whether the quick replies or the assistant have the request.
    pub fn is_with_automation(&self) -> bool {
        self.0.hold.is_some()
    }

    pub fn automation_deadline(&self) -> Option<Timestamp> {
        self.0.hold?.until
    }

    /// When a reply that is still being sent gives the turn back to the team.
    pub(super) fn sending_deadline(&self) -> Option<Timestamp> {
        let Turn::Sending { .. } = self.turn() else { return None };
        Some(self.0.last_reply_at? + SENDING_PATIENCE)
    }

    pub fn is_with_assistant(&self) -> bool {
        self.0.hold.is_some_and(|hold| hold.step != AutomationStep::QuickReplies)
    }

    /// The event to which the assistant still has to reply.
    pub fn assistant_turn(&self) -> Option<Seq> {
        match self.0.hold?.step {
            AutomationStep::Thinking { turn } => Some(turn),
            _ => None,
        }
    }

    pub(super) fn assistant_turn_count(&self) -> u8 {
        self.0.hold.map_or(0, |hold| hold.turns)
    }

    fn has_assistant_replied(&self) -> bool {
        self.is_with_assistant() && self.assistant_turn().is_none()
    }
}

impl Conversation {
    /// Whether automation keeps a live chat from its queue.
    pub(super) fn is_in_quick_replies(&self) -> bool {
        self.phase == ConversationPhase::Waiting && self.request.is_with_automation()
    }
}

impl ConversationSummary {
    /// Whether automation keeps a live chat from its queue.
    pub fn is_in_quick_replies(&self) -> bool {
        self.phase == ConversationPhase::Waiting && self.request.is_with_automation()
    }
}
