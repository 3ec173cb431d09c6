//! Where a conversation is: its phase, its queue, its assignee and its current request.
//!
//! Nearly every decision depends on these, so the other parts get this one as an argument. It also
//! builds the events by which they resolve, snooze, reopen or unassign a conversation. A caller says
//! who acts, and never chooses the outcome, so no path can hide an open question by mistake.

use super::assignment::AssignmentState;
use super::phase::{ContactStatus, ConversationPhase, Offer, QueueArrival, Snooze};
use super::request::{Closer, Exchange, Request, Turn, judge_due_time};
use crate::chat::event::{Event, EventBody};
use crate::chat::values::{
    OfferOutcome, Outcome, QueuedReason, UnassignedReason, WakeReason, WakesOn,
};
use frontdesk_core::command_error::CommandError;
use frontdesk_core::ids::QueueId;
use frontdesk_core::principal::{Participant, ParticipantKind};
use frontdesk_core::rejection;
use frontdesk_core::time::{Millis, Timestamp};
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use uuid::Uuid;

/// The length of a snooze that names no time although a question is open.
const OPEN_QUESTION_SNOOZE_TIME: Millis = Millis::from_mins(24 * 60);

/// How long the assistant waits in a messenger if silence would end the request.
const MESSENGER_SILENCE: Millis = Millis::from_mins(24 * 60);

/// A customer who writes within this time after a resolve continues the request.
pub(crate) const CONTINUATION_TIME: Millis = Millis::from_mins(24 * 60);

/// A resolve that is undone within this time has never paused a clock.
pub(crate) const UNDO_TOLERANCE: Millis = Millis::from_mins(1);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Lifecycle {
    phase: ConversationPhase,
    queue: QueueId,
    /// Kept through transfers and the loss of an agent.
    waiting_since: Timestamp,
    arrival: QueueArrival,
    contact_status: ContactStatus,
    request: Box<Request>,
    assignment: Box<AssignmentState>,
    /// `None` until an SLA target is met or missed, and `false` for ever once one is missed.
    #[serde(skip_serializing_if = "Option::is_none")]
    has_met_targets: Option<bool>,
}

impl Lifecycle {
    pub(crate) fn begin_at(started: &Event) -> Self {
        Self {
            phase: ConversationPhase::Waiting,
            // The `Queued` or `MovedToInbox` that always follows in the same append replaces this.
            queue: "none".parse().expect("the constant is a valid name"),
            waiting_since: started.at,
            arrival: QueueArrival { at: started.at, reason: QueuedReason::Started },
            contact_status: ContactStatus::default(),
            request: Box::new(Request::begin_at(started)),
            assignment: Box::default(),
            has_met_targets: None,
        }
    }

    /// The routes and rules of a start need the requested queue before any event has named one.
    pub(crate) fn set_first_queue(&mut self, queue: QueueId) {
        self.queue = queue;
    }

    pub(crate) fn apply_event(&mut self, event: &Event) {
        for is_met in
            self.request.clocks().due_times.iter().filter_map(|due| judge_due_time(*due, event))
        {
            *self.has_met_targets.get_or_insert(true) &= is_met;
        }
        self.request.apply_event(event);
        self.assignment.apply_event(event);
        self.update_contact_status(event);
        self.update_phase(event);
    }

    fn update_phase(&mut self, event: &Event) {
        match &event.body {
            EventBody::Queued { queue, reason } => {
                self.enter_queue(queue, QueueArrival { at: event.at, reason: *reason });
                self.phase = ConversationPhase::Waiting;
            }
            EventBody::MovedToInbox { queue, reason } => {
                self.enter_queue(queue, QueueArrival { at: event.at, reason: *reason });
                self.phase = ConversationPhase::Inbox;
            }
            EventBody::QueueChanged { queue } | EventBody::Transferred { to_queue: queue, .. } => {
                self.change_queue(queue)
            }
            EventBody::Offered { offer_id, agent, expires_at } => {
                let offer = Offer { id: *offer_id, agent: agent.clone(), expires_at: *expires_at };
                self.phase = ConversationPhase::Offered(offer);
            }
            EventBody::OfferEnded { .. } | EventBody::Released { .. } => {
                self.phase = ConversationPhase::Waiting
            }
            EventBody::Assigned { agent } => {
                self.phase = ConversationPhase::Assigned { agent: agent.clone(), since: event.at };
            }
            EventBody::Resolved { .. } => self.phase = ConversationPhase::Resolved { at: event.at },
            EventBody::Snoozed { until, wakes_on, .. } => {
                let snooze = Snooze { since: event.at, until: *until, wakes_on: *wakes_on };
                self.phase = ConversationPhase::Snoozed(Box::new(snooze));
            }
            EventBody::Reopened { continues } => {
                self.phase = ConversationPhase::Waiting;
                if !continues || event.by.kind == ParticipantKind::Visitor {
                    self.waiting_since = event.at;
                }
            }
            _ => {}
        }
    }

    fn change_queue(&mut self, queue: &QueueId) {
        if self.queue != *queue {
            self.queue = queue.clone();
            self.assignment.leave_queue();
        }
    }

    pub(crate) fn enter_queue(&mut self, queue: &QueueId, arrival: QueueArrival) {
        self.change_queue(queue);
        self.arrival = arrival;
        if arrival.reason.restarts_wait() {
            self.waiting_since = arrival.at;
        }
    }

    pub(crate) fn update_contact_status(&mut self, event: &Event) {
        match &event.body {
            EventBody::ContactRequested { .. } => self.contact_status = ContactStatus::Requested,
            EventBody::ContactProvided(_) => self.contact_status = ContactStatus::Provided,
            EventBody::Assigned { .. } | EventBody::Reopened { .. }
                if self.contact_status == ContactStatus::Requested =>
            {
                self.contact_status = ContactStatus::NotRequested;
            }
            _ => {}
        }
    }

    /// Restarts at `now` every wait that seems to begin later, because the clock was set back. A time
    /// from the wrong clock must never make an offer or a wait last for hours.
    pub(crate) fn set_time_back(&mut self, now: Timestamp, last_event_at: Timestamp) {
        let limit = |past: &mut Timestamp| *past = now.min(*past);
        limit(&mut self.waiting_since);
        limit(&mut self.arrival.at);
        match &mut self.phase {
            ConversationPhase::Assigned { since, .. } => limit(since),
            ConversationPhase::Snoozed(snooze) => limit(&mut snooze.since),
            _ => {}
        }

        self.request.set_time_back(now);
        self.assignment.set_time_back(last_event_at.since(now));
    }

    pub(crate) fn forget_former_assignee(&mut self) {
        self.assignment.forget_former_assignee();
    }

    pub(crate) fn phase(&self) -> &ConversationPhase {
        &self.phase
    }

    pub(crate) fn queue(&self) -> &QueueId {
        &self.queue
    }

    pub(crate) fn waiting_since(&self) -> Timestamp {
        self.waiting_since
    }

    pub(crate) fn arrival(&self) -> QueueArrival {
        self.arrival
    }

    pub(crate) fn contact_status(&self) -> ContactStatus {
        self.contact_status
    }

    pub(crate) fn request(&self) -> &Request {
        &self.request
    }

    pub(crate) fn assignment(&self) -> &AssignmentState {
        &self.assignment
    }

    pub(crate) fn has_met_targets(&self) -> Option<bool> {
        self.has_met_targets
    }

    pub(crate) fn assignee(&self) -> Option<&Participant> {
        self.assignment.assignee()
    }

    pub(crate) fn is_assigned_to(&self, id: Uuid) -> bool {
        matches!(&self.phase, ConversationPhase::Assigned { agent, .. } if agent.id == id)
    }

    pub(crate) fn is_resolved(&self) -> bool {
        matches!(self.phase, ConversationPhase::Resolved { .. })
    }

    /// Whether automation keeps a live chat from its queue.
    pub(crate) fn is_in_quick_replies(&self) -> bool {
        self.phase == ConversationPhase::Waiting && self.request.is_with_automation()
    }

    pub(crate) fn is_with_assistant(&self) -> bool {
        self.request.is_with_assistant()
    }

    pub(crate) fn waits_for_assistant(&self, now: Timestamp) -> bool {
        self.request.assistant_turn().is_some() && self.request.automation_deadline() > Some(now)
    }

    pub(crate) fn has_no_agent_yet(&self) -> bool {
        matches!(self.phase, ConversationPhase::Waiting | ConversationPhase::Offered(_))
            || self.phase == ConversationPhase::Inbox && self.assignee().is_none()
    }

    /// Whether this event takes back a resolve of the staff. It must not be applied yet.
    pub(crate) fn is_undo(&self, event: &Event) -> bool {
        let ConversationPhase::Resolved { at } = self.phase else { return false };
        matches!(event.body, EventBody::Reopened { continues: true })
            && event.by.agent_id().is_some()
            && event.at.since(at) <= UNDO_TOLERANCE
            && self.request.outcome().is_some_and(Outcome::is_by_staff)
    }

    pub(crate) fn check_not_resolved(&self) -> Result<(), CommandError> {
        if self.is_resolved() {
            Err(CommandError::InvalidState(rejection::CONVERSATION_RESOLVED))
        } else {
            Ok(())
        }
    }

    pub(crate) fn check_live(&self) -> Result<(), CommandError> {
        self.check_not_resolved()?;
        if self.phase.is_live() {
            Ok(())
        } else {
            Err(CommandError::InvalidState(rejection::NOT_LIVE))
        }
    }
}

/// The events by which a conversation leaves the team's lists, and returns to them.
impl Lifecycle {
    /// Empty if the request has ended already, or if this closer must leave it open.
    pub(crate) fn events_for_close(&self, closer: Closer) -> Vec<EventBody> {
        match self.request.outcome_for(closer) {
            Some(outcome) => self.withdraw_offer_before(EventBody::Resolved { outcome }),
            None => vec![],
        }
    }

    /// Empty if the conversation cannot be snoozed, or is already snoozed like this.
    pub(crate) fn events_for_snooze(
        &self,
        wakes_on: WakesOn,
        until: Option<Timestamp>,
        now: Timestamp,
    ) -> Vec<EventBody> {
        if self.is_in_quick_replies() || self.is_resolved() {
            return vec![];
        }
        let snoozed = self.event_for_snooze(wakes_on, until, now);
        snoozed.map(|snoozed| self.withdraw_offer_before(snoozed)).unwrap_or_default()
    }

    /// A snooze never changes whose turn it is. With an unanswered question it therefore has a
    /// deadline, and the clocks run on. `None` if nothing changes.
    pub(crate) fn event_for_snooze(
        &self,
        mut wakes_on: WakesOn,
        mut until: Option<Timestamp>,
        now: Timestamp,
    ) -> Option<EventBody> {
        let current = self.phase.snooze();
        // The assistant hands over, which makes a question of a greeting.
        if matches!(self.request.as_parts().exchange, Exchange::Asked { .. })
            || self.is_with_assistant()
        {
            wakes_on = WakesOn::Time;
            until = until.or_else(|| current?.until).or(Some(now + OPEN_QUESTION_SNOOZE_TIME));
        }

        let is_new =
            current.is_none_or(|snooze| (snooze.wakes_on, snooze.until) != (wakes_on, until));
        is_new.then(|| EventBody::Snoozed { assignee: self.assignee().cloned(), until, wakes_on })
    }

    /// Keeps a messenger's conversation out of the inbox while the assistant waits for the customer.
    pub(crate) fn event_for_assistant_wait(&self, now: Timestamp) -> EventBody {
        let until = match self.request.outcome_for(Closer::Silence) {
            Some(_) => Some(now + MESSENGER_SILENCE),
            None => self.request.automation_deadline(),
        };
        EventBody::Snoozed { assignee: self.assignee().cloned(), until, wakes_on: WakesOn::Reply }
    }

    pub(crate) fn event_for_waking(&self, reason: WakeReason) -> Option<EventBody> {
        self.phase.snooze().map(|_| self.event_for_inbox(QueuedReason::Woken(reason)))
    }

    /// Ends the wait for the customer when it has become the team's turn, by whatever event.
    pub(crate) fn event_for_question_in_snooze(&self) -> Option<EventBody> {
        match (self.phase.snooze()?.wakes_on, self.request.turn()) {
            (WakesOn::Reply, Turn::Team { .. }) => {
                self.event_for_waking(WakeReason::VisitorReplied)
            }
            _ => None,
        }
    }

    /// Opens a resolved or snoozed conversation without making it live.
    pub(crate) fn events_for_reopen_in_inbox(&self) -> Vec<EventBody> {
        if self.is_resolved() {
            vec![
                EventBody::Reopened { continues: true },
                self.event_for_inbox(QueuedReason::Reopened),
            ]
        } else {
            self.event_for_waking(WakeReason::Staff).into_iter().collect()
        }
    }

    /// Opens a resolved conversation for its customer. `arrival` is used if the request continues.
    /// Otherwise `begin_request` follows.
    pub(crate) fn events_for_return(&self, arrival: EventBody, now: Timestamp) -> Vec<EventBody> {
        let ConversationPhase::Resolved { at } = self.phase else { return vec![] };
        let continues = match self.request.outcome() {
            Some(Outcome::Missed) => true,
            // The real owner of a forged address gets a request of their own.
            Some(Outcome::Spam) => false,
            Some(Outcome::Expired) if self.request.is_before_first_question() => false,
            _ => now.since(at) < CONTINUATION_TIME,
        };

        let reopened = EventBody::Reopened { continues };
        if continues {
            vec![reopened, arrival]
        } else {
            [self.events_for_lost_assignee(UnassignedReason::NewRequest), vec![reopened]].concat()
        }
    }

    pub(crate) fn event_for_inbox(&self, reason: QueuedReason) -> EventBody {
        EventBody::MovedToInbox { queue: self.queue.clone(), reason }
    }

    pub(crate) fn event_for_joining_queue(&self) -> EventBody {
        EventBody::Queued { queue: self.queue.clone(), reason: QueuedReason::QuickReplies }
    }

    /// Empty if nothing changes.
    pub(crate) fn events_for_assignee(&self, assignee: Option<&Participant>) -> Vec<EventBody> {
        self.events_for_assignee_chosen_at(assignee, None)
    }

    pub(crate) fn events_for_assignee_chosen_at(
        &self,
        assignee: Option<&Participant>,
        chosen_at: Option<Timestamp>,
    ) -> Vec<EventBody> {
        if self.assignee().map(|agent| agent.id) == assignee.map(|agent| agent.id) {
            vec![]
        } else {
            vec![EventBody::AssigneeChanged {
                assignee: assignee.cloned(),
                reason: None,
                chosen_at,
            }]
        }
    }

    pub(crate) fn events_for_lost_assignee(&self, reason: UnassignedReason) -> Vec<EventBody> {
        let lost =
            EventBody::AssigneeChanged { assignee: None, reason: Some(reason), chosen_at: None };
        Vec::from_iter(self.assignee().is_some().then_some(lost))
    }

    /// `body`, after the end of the open offer if there is one.
    pub(crate) fn withdraw_offer_before(&self, body: EventBody) -> Vec<EventBody> {
        match &self.phase {
            ConversationPhase::Offered(offer) => {
                vec![offer_ended_event(offer, OfferOutcome::Withdrawn, ""), body]
            }
            _ => vec![body],
        }
    }
}

pub(crate) fn offer_ended_event(offer: &Offer, outcome: OfferOutcome, reason: &str) -> EventBody {
    EventBody::OfferEnded {
        offer_id: offer.id,
        agent: offer.agent.clone(),
        outcome,
        reason: Arc::from(reason),
    }
}
