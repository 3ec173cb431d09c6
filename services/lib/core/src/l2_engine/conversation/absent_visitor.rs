//! Handles visitors who have left. A lost connection ends the live chat, and must never end a
//! question. Only the question of an unverified visitor may later end as missed.

use super::event::{Event, EventBody, QueuedReason};
use super::request::{Closer, Turn};
use super::snooze::WakesOn;
use super::state::{Conversation, ConversationPhase};
use super::summary::ConversationSummary;
use super::unserved::ContactStatus;
use crate::protocol_limits::ABSENT_VISITOR_SNOOZE_TIME;
use crate::time::{Millis, Timestamp};

/// How long Unassigned keeps a question whose visitor cannot be reached.
const QUESTION_KEEPING_TIME: Millis = Millis::from_mins(7 * 24 * 60);
/// An unserved visitor has this long to ask something.
const GREETING_KEEPING_TIME: Millis = Millis::from_mins(30);

impl ConversationSummary {
    /// Since when the conversation of an unverified visitor who has left stands in Unassigned.
    pub(crate) fn left_unassigned_since(&self) -> Option<Timestamp> {
        let is_unassigned = self.phase == ConversationPhase::Inbox && self.assignee.is_none();
        self.alarm_tracker.left_at.filter(|_| is_unassigned)
    }

    pub(crate) fn has_contact_details(&self) -> bool {
        self.email_address.is_some() || self.contact_status == ContactStatus::Provided
    }

    /// When the request ends, because its visitor has not returned and cannot be reached.
    pub(super) fn kept_until(&self) -> Option<Timestamp> {
        let is_kept = self.has_contact_details() || self.ticket.next_reply_at.is_some();
        self.alarm_tracker.left_at.filter(|_| !is_kept)?;
        // Otherwise every answered chat whose visitor closes the tab would return to its agent.
        if let (Some(snooze), Turn::Customer) = (self.phase.snooze(), self.request.turn()) {
            return snooze.until.filter(|_| snooze.wakes_on == WakesOn::Reply);
        }

        let since = self.left_unassigned_since()?;
        Some(match self.request.turn() {
            Turn::NothingAsked => since + GREETING_KEEPING_TIME,
            _ => since + QUESTION_KEEPING_TIME,
        })
    }
}

impl Conversation {
    /// Nothing happens if anybody has written after `quiet_since`, or before automation's deadline.
    pub(super) fn events_for_absent_visitor(
        &self,
        quiet_since: Timestamp,
        now: Timestamp,
    ) -> Vec<EventBody> {
        let request = &self.request;
        let last_action_at =
            request.last_reply_at().max(Some(self.alarm_tracker.last_visitor_action_at));
        if !self.phase.is_live()
            || last_action_at > Some(quiet_since)
            || request.automation_deadline().is_some()
        {
            return vec![];
        }

        // A visitor who has given an address and waited for a person wants something.
        let may_expire = request.is_with_automation() || self.visitor_address().is_none();
        match (request.turn(), &self.phase) {
            (Turn::NothingAsked, _) if may_expire => self.events_for_close(Closer::Silence),
            (Turn::Customer | Turn::Sending { .. }, ConversationPhase::Assigned { since, .. })
                if request.last_reply_at() >= Some(*since) =>
            {
                self.events_for_snooze(WakesOn::Reply, Some(now + ABSENT_VISITOR_SNOOZE_TIME), now)
            }
            _ => self.withdraw_offer_before(self.event_for_inbox(QueuedReason::VisitorLeft)),
        }
    }

    pub(super) fn is_kept_no_longer(&self, now: Timestamp) -> bool {
        self.alarm_tracker.left_at.is_some()
            && self.summary().kept_until().is_some_and(|at| at <= now)
    }

    /// Empty if the visitor has returned, or if somebody has taken the conversation.
    pub(super) fn events_for_missed_request(&self) -> Vec<EventBody> {
        match self.summary().left_unassigned_since() {
            Some(_) => self.events_for_close(Closer::Neglect),
            None => vec![],
        }
    }

    /// The value of `AlarmTracker::left_at` after an event that has not yet changed the phase.
    pub(super) fn left_at_after(&self, event: &Event) -> Option<Timestamp> {
        let is_by_staff = event.by.agent_id().is_some();
        match event.body {
            EventBody::MovedToInbox {
                reason: QueuedReason::VisitorLeft | QueuedReason::Unserved(_),
                ..
            }
            | EventBody::Snoozed { .. }
                if self.phase.is_live() && !is_by_staff =>
            {
                (!self.has_verified_customer()).then_some(event.at)
            }
            // A wish in the widget's survey is the visitor's last word.
            EventBody::Message { question: Some(_), origin: None, intent, .. }
                if event.by.id == self.visitor.id
                    && self.phase == ConversationPhase::Inbox
                    && !intent.is_aside() =>
            {
                (!self.has_verified_customer()).then_some(event.at)
            }
            EventBody::Reopened { .. } if !self.is_undo(event) => None,
            EventBody::MovedToInbox { reason: QueuedReason::Reopened, .. } => {
                self.alarm_tracker.left_at
            }
            // The team gets the whole time again after a snooze, a move, or an assignee who has given up.
            EventBody::MovedToInbox { .. } | EventBody::AssigneeChanged { .. } => {
                self.alarm_tracker.left_at.map(|_| event.at)
            }
            EventBody::Message { .. } | EventBody::Snoozed { .. } if is_by_staff => None,
            EventBody::Queued { .. } | EventBody::CustomerIdentified(_) => None,
            _ => self.alarm_tracker.left_at,
        }
    }

    fn has_verified_customer(&self) -> bool {
        self.correspondents.customer().is_some()
            || self.is_in_messenger()
            || self.list_addresses().iter().any(|address| address.verified().is_some())
    }
}
