//! Parks a conversation and wakes it. A parked conversation is open, has no slot and no place in a
//! queue, and must never keep a visitor's message from the staff.

use super::alarm_tracker::AlarmInputs;
use super::command::CommandError;
use super::command_rules::offer_ended_event;
use super::event::{Event, EventBody, OfferOutcome, QueuedReason};
use super::limits::{ABSENT_VISITOR_PARKING_TIME, MAX_PARKING_TIME, OWNER_RESERVATION_TIME};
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
pub struct Parking {
    /// The last agent, if there was one.
    pub owner: Option<Participant>,
    pub since: Timestamp,
    /// Always set with `WakesOn::Time`.
    pub until: Option<Timestamp>,
    pub wakes_on: WakesOn,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ParkRequest {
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
    Solved,
}

impl ConversationPhase {
    pub fn parking(&self) -> Option<&Parking> {
        match self {
            Self::Parked(parking) => Some(parking),
            _ => None,
        }
    }

    pub fn customer_state(&self) -> CustomerState {
        match self {
            Self::Closed { .. } => CustomerState::Solved,
            Self::Parked(parking) if parking.wakes_on == WakesOn::Reply => CustomerState::YourTurn,
            _ => CustomerState::InProgress,
        }
    }
}

impl Conversation {
    /// Empty if the conversation cannot be parked, or is already parked like this.
    pub(super) fn events_for_parking(
        &self,
        wakes_on: WakesOn,
        until: Option<Timestamp>,
    ) -> Vec<EventBody> {
        let parked = EventBody::Parked { owner: self.last_agent.clone(), until, wakes_on };
        match &self.phase {
            _ if self.is_in_quick_replies() => vec![],
            ConversationPhase::Closed { .. } => vec![],
            ConversationPhase::Parked(now) if (now.wakes_on, now.until) == (wakes_on, until) => {
                vec![]
            }
            ConversationPhase::Offered(offer) => {
                vec![offer_ended_event(offer, OfferOutcome::Withdrawn, ""), parked]
            }
            ConversationPhase::Waiting
            | ConversationPhase::Assigned { .. }
            | ConversationPhase::Parked(_) => vec![parked],
        }
    }

    pub(super) fn events_for_park_request(
        &self,
        request: &ParkRequest,
        now: Timestamp,
    ) -> Result<Vec<EventBody>, CommandError> {
        self.check_not_closed()?;
        if self.is_in_quick_replies() {
            return Err(CommandError::InvalidState("the visitor is in the quick replies"));
        }
        let bodies = self.events_for_parking(request.wakes_on, request.until);
        let has_unseen_message = self.alarm_tracker.unanswered_since.is_some()
            && request.seen_seq.is_some_and(|seen| seen < self.public_head_seq);
        match request.until {
            _ if bodies.is_empty() => Ok(bodies),
            None if request.wakes_on == WakesOn::Time => {
                Err(CommandError::Invalid("until is missing"))
            }
            Some(until) if until <= now || until > now + MAX_PARKING_TIME => {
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
        self.events_for_parking(WakesOn::Reply, Some(now + ABSENT_VISITOR_PARKING_TIME))
    }

    pub(super) fn event_for_waking(&self, reason: WakeReason) -> Option<EventBody> {
        self.phase.parking()?;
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

    pub(super) fn check_not_parked(&self) -> Result<(), CommandError> {
        match self.phase.parking() {
            Some(_) => Err(CommandError::InvalidState("the conversation is parked")),
            None => Ok(()),
        }
    }

    /// Must be called before the event `Queued` changes the phase. Parked time is no waiting time.
    pub(super) fn end_parking(&mut self, event: &Event, reason: QueuedReason) {
        let Some(owner) = self.phase.parking().map(|parking| parking.owner.clone()) else { return };
        self.restart_wait(event.at);
        let owner = owner.filter(|_| matches!(reason, QueuedReason::Woken(_)));
        self.reserved_for = owner.map(|owner| Box::new((owner, event.at + OWNER_RESERVATION_TIME)));
    }
}
