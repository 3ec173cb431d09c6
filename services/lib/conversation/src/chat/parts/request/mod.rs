//! A conversation is a series of requests, and the current one knows whose turn it is. This is
//! guarantee P10 in the handbook: a question stays in the team's lists until it has an answer.
//!
//! For example, Ada asks by email and Ben replies. The turn is `Sending` until the mail server has
//! taken his reply, and then `Customer`. If the email bounces, the turn is `Team` again, and Ada has
//! been waiting since her question and not since the bounce. Automation and an outcome only cover a
//! question and never remove it, so the turn also returns when the assistant hands over or a resolve
//! is undone.
//!
//! The request is computed from the events alone, so a crash loses nothing. It must never read the
//! text of a message, because an erasure removes that.
//!
//! Each of the request's deadlines is part of the summary's `next_timer_at`, at which `queueing`
//! sends `CheckTimers`. Every resolve and snooze is built by `lifecycle.rs`, so that no caller
//! chooses the outcome itself.

mod fold;

use crate::chat::event::{Event, EventBody};
use crate::chat::values::{Outcome, SENDING_PATIENCE};
use crate::tickets::{DueTime, Target};
use frontdesk_core::ids::Seq;
use frontdesk_core::time::{Millis, Timestamp};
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

    pub fn count_overdue_targets(&self) -> u32 {
        self.due_times.iter().map(|due| u32::from(self.missed_targets.contains(&due.target))).sum()
    }

    pub(crate) fn unmissed_due_times(&self) -> impl Iterator<Item = &DueTime> {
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
    /// The question is open only because this reply has not left in time, or is not seen.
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
    pub(crate) fn has_first_answer(&self) -> bool {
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
    pub(crate) fn is_before_first_question(&self) -> bool {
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
    pub(crate) fn sending_deadline(&self) -> Option<Timestamp> {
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

    pub(crate) fn assistant_turn_count(&self) -> u8 {
        self.0.hold.map_or(0, |hold| hold.turns)
    }

    fn has_assistant_replied(&self) -> bool {
        self.is_with_assistant() && self.assistant_turn().is_none()
    }
}

/// The person or the cause that wants to end a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Closer {
    /// An agent or a bot, also through a macro.
    Staff,
    Customer,
    /// The customer's click or thanks after an automatic answer.
    Confirmation,
    /// The action `resolve`.
    Rule,
    /// The action `discard`.
    Discard,
    /// The customer has left, or no longer writes.
    Silence,
    /// The question of an anonymous visitor can be kept no longer.
    Neglect,
    /// `Staff` or `Neglect`, while the last reply is not seen.
    UnseenReply,
    Spam,
    Block,
    Erasure,
    /// The staff has changed the customer.
    Move,
}

impl Request {
    /// `None` if the request has ended already, or if this closer must leave it open.
    pub(crate) fn outcome_for(&self, closer: Closer) -> Option<Outcome> {
        let has_reply =
            matches!(self.0.exchange, Exchange::Sending { .. } | Exchange::Replied { .. });
        let is_settled = self.0.hold.is_some_and(|hold| hold.step == AutomationStep::Settled);
        Some(match closer {
            _ if self.0.outcome.is_some() => return None,
            Closer::Staff if has_reply => Outcome::Answered,
            Closer::Staff => Outcome::ClosedWithoutReply,
            Closer::Customer => Outcome::Withdrawn,
            Closer::Confirmation if self.0.hold.is_some_and(|hold| hold.has_skipped_question) => {
                return None;
            }
            Closer::Confirmation => Outcome::Confirmed,
            Closer::Silence if is_settled => Outcome::Unconfirmed,
            Closer::Rule | Closer::Silence if self.has_open_question() => return None,
            Closer::Rule => Outcome::ByRule,
            Closer::Neglect if self.has_open_question() => Outcome::Missed,
            Closer::Silence | Closer::Neglect => Outcome::Expired,
            Closer::UnseenReply => Outcome::Unreachable,
            Closer::Discard => Outcome::Discarded,
            Closer::Spam => Outcome::Spam,
            Closer::Block => Outcome::Blocked,
            Closer::Erasure => Outcome::Erased,
            Closer::Move => Outcome::Moved,
        })
    }
}

/// Whether the event meets this running target or shows that it was missed. `None` if neither.
/// Lists and reports both judge by this.
pub fn judge_due_time(due: DueTime, event: &Event) -> Option<bool> {
    let is_for_resolving = due.target == Target::Resolve;
    match &event.body {
        // A changed setting may replace a due time that has just passed.
        EventBody::PriorityChanged { .. } | EventBody::DueTimesChanged { .. } => None,
        // The timer may come after a late answer.
        _ if event.at > due.at => Some(false),
        EventBody::TargetMissed { target } if *target == due.target => Some(false),
        EventBody::Message { .. } if !is_for_resolving => event.by.agent_id().map(|_| true),
        EventBody::Resolved {
            outcome:
                Outcome::Answered
                | Outcome::ClosedWithoutReply
                | Outcome::Confirmed
                | Outcome::ByRule
                | Outcome::Unreachable,
        } => is_for_resolving.then_some(true),
        _ => None,
    }
}
