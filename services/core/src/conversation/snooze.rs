//! Snoozes a conversation and wakes it. A snoozed conversation is open, has no slot and no place in
//! a queue, and must never keep a visitor's message from the staff.

use super::alarm_tracker::AlarmInputs;
use super::command::CommandError;
use super::command_rules::offer_ended_event;
use super::event::{Event, EventBody, OfferOutcome, QueuedReason};
use super::limits::{ABSENT_VISITOR_SNOOZE_TIME, ASSIGNEE_RESERVATION_TIME, MAX_SNOOZE_TIME};
use super::questions::QuestionPart;
use super::state::{Conversation, ConversationPhase};
use crate::ids::Seq;
use crate::principal::Participant;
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
    /// The last agent, if there was one.
    pub assignee: Option<Participant>,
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
    /// Empty if the conversation cannot be snoozed, or is already snoozed like this.
    pub(super) fn events_for_snooze(
        &self,
        wakes_on: WakesOn,
        until: Option<Timestamp>,
    ) -> Vec<EventBody> {
        let snoozed = EventBody::Snoozed { assignee: self.last_agent.clone(), until, wakes_on };
        match &self.phase {
            _ if self.is_in_quick_replies() => vec![],
            ConversationPhase::Resolved { .. } => vec![],
            ConversationPhase::Snoozed(now) if (now.wakes_on, now.until) == (wakes_on, until) => {
                vec![]
            }
            ConversationPhase::Offered(offer) => {
                vec![offer_ended_event(offer, OfferOutcome::Withdrawn, ""), snoozed]
            }
            ConversationPhase::Waiting
            | ConversationPhase::Assigned { .. }
            | ConversationPhase::Snoozed(_) => vec![snoozed],
        }
    }

    pub(super) fn events_for_snooze_request(
        &self,
        request: &SnoozeRequest,
        now: Timestamp,
    ) -> Result<Vec<EventBody>, CommandError> {
        self.check_not_resolved()?;
        if self.is_in_quick_replies() {
            return Err(CommandError::InvalidState("the visitor is in the quick replies"));
        }
        let bodies = self.events_for_snooze(request.wakes_on, request.until);
        let has_unseen_message = self.alarm_tracker.unanswered_since.is_some()
            && request.seen_seq.is_some_and(|seen| seen < self.public_head_seq);
        match request.until {
            _ if bodies.is_empty() => Ok(bodies),
            None if request.wakes_on == WakesOn::Time => {
                Err(CommandError::Invalid("until is missing"))
            }
            Some(until) if until <= now || until > now + MAX_SNOOZE_TIME => {
                Err(CommandError::Invalid("until is not within the next 365 days"))
            }
            _ if has_unseen_message => {
                Err(CommandError::InvalidState("the visitor has written in the meantime"))
            }
            _ => Ok(bodies),
        }
    }

    /// Frees the agent's slot. Nothing happens if anybody has written since `answered_at`.
    pub(super) fn events_for_absent_visitor(
        &self,
        answered_at: Timestamp,
        now: Timestamp,
    ) -> Vec<EventBody> {
        if AlarmInputs::inputs_from_summary(&self.summary()).final_answer_at() != Some(answered_at)
        {
            return vec![];
        }
        self.events_for_snooze(WakesOn::Reply, Some(now + ABSENT_VISITOR_SNOOZE_TIME))
    }

    pub(super) fn event_for_waking(&self, reason: WakeReason) -> Option<EventBody> {
        self.phase.snooze()?;
        Some(EventBody::Queued { queue: self.queue.clone(), reason: QueuedReason::Woken(reason) })
    }

    /// Wakes the conversation if `bodies` contain a message of its visitor. Stars and scores need no
    /// answer.
    pub(super) fn event_for_visitor_reply(
        &self,
        by: &Participant,
        bodies: &[EventBody],
    ) -> Option<EventBody> {
        let woken = self.event_for_waking(WakeReason::VisitorReplied)?;
        let needs_answer = |body: &EventBody| match body {
            EventBody::Message { question, .. } => !matches!(
                question.as_deref(),
                Some(QuestionPart::Answer(answer)) if answer.kind.is_survey()
            ),
            _ => false,
        };
        (by.id == self.visitor.id && bodies.iter().any(needs_answer)).then_some(woken)
    }

    pub(super) fn check_not_snoozed(&self) -> Result<(), CommandError> {
        match self.phase.snooze() {
            Some(_) => Err(CommandError::InvalidState("the conversation is snoozed")),
            None => Ok(()),
        }
    }

    /// Must be called before the event `Queued` changes the phase. Snoozed time is no waiting time.
    pub(super) fn end_snooze(&mut self, event: &Event, reason: QueuedReason) {
        let Some(assignee) = self.phase.snooze().map(|snooze| snooze.assignee.clone()) else {
            return;
        };
        self.restart_wait(event.at);
        let assignee = assignee.filter(|_| matches!(reason, QueuedReason::Woken(_)));
        self.reserved_for =
            assignee.map(|assignee| Box::new((assignee, event.at + ASSIGNEE_RESERVATION_TIME)));
    }
}
