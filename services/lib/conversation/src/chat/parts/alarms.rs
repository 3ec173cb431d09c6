//! The times on which alarms and other timers depend, and the alarms that were already raised.

use super::delivery::Delivery;
use super::lifecycle::Lifecycle;
use super::phase::ConversationPhase;
use super::readers::Readers;
use crate::automation::fired_rules::RaisedAlarm;
use crate::automation::rules::AlarmKind;
use crate::chat::event::{Event, EventBody};
use crate::chat::values::QueuedReason;
use frontdesk_core::ids::QueueId;
use frontdesk_core::principal::{Participant, ParticipantKind};
use frontdesk_core::protocol_limits::MAX_REMEMBERED_ALARMS;
use frontdesk_core::time::Timestamp;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// A transfer that no agent has taken yet.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PendingTransfer {
    pub from_agent: Participant,
    /// The queue in which `from_agent` had the conversation.
    pub from_queue: QueueId,
    pub at: Timestamp,
}

/// Whether the visitor has a connection to any gateway.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum VisitorConnection {
    /// At least one connection.
    Connected,
    /// No connection.
    Disconnected {
        /// As far as the owner of the conversation knows.
        since: Timestamp,
    },
}

/// The times and raised alarms on which timers depend.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AlarmTracker {
    /// When the live chat of an unverified visitor was set aside automatically. Unset by a reply.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub left_at: Option<Timestamp>,
    /// Set only in the inbox.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next_alarm_at: Option<Timestamp>,
    /// The customer's last message came before an import, or before its mailbox was connected.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_wait_inherited: bool,
    /// Set until an agent takes the transfer.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pending_transfer: Option<Box<PendingTransfer>>,
    /// The time of the visitor's last action.
    pub last_visitor_action_at: Timestamp,
    /// Whether an agent has had the conversation since it began to wait.
    pub was_served: bool,
    /// The alarms of the current request, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub raised_alarms: Vec<RaisedAlarm>,
    /// The rule that has marked the conversation on the board, until the staff writes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub flagged_by_rule: Option<Arc<str>>,
    /// Connections are not events. This is set only in the answer of the conversation's owner.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub visitor_connection: Option<VisitorConnection>,
}

impl AlarmTracker {
    fn remember_alarm(&mut self, alarm: &RaisedAlarm) {
        if self.raised_alarms.len() == MAX_REMEMBERED_ALARMS {
            self.raised_alarms.remove(0);
        }
        self.raised_alarms.push(alarm.clone());
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct Alarms {
    tracker: Box<AlarmTracker>,
}

impl Alarms {
    pub(crate) fn begin_at(started: &Event) -> Self {
        let tracker =
            AlarmTracker { last_visitor_action_at: started.at, ..AlarmTracker::default() };
        Self { tracker: Box::new(tracker) }
    }

    pub(crate) fn tracker(&self) -> &AlarmTracker {
        &self.tracker
    }

    pub(crate) fn set_visitor_connection(&mut self, connection: Option<VisitorConnection>) {
        self.tracker.visitor_connection = connection;
    }

    pub(crate) fn apply_event(
        &mut self,
        lifecycle: &Lifecycle,
        readers: &Readers,
        delivery: &Delivery,
        event: &Event,
    ) {
        self.tracker.left_at = self.left_at_after(lifecycle, readers, delivery, event);
        let tracker = &mut self.tracker;
        let is_by_visitor = event.by.kind == ParticipantKind::Visitor;
        if is_by_visitor {
            tracker.last_visitor_action_at = event.at;
        }

        match &event.body {
            EventBody::Message { .. } if is_by_visitor => {
                tracker.is_wait_inherited = event.body.is_old_email()
            }
            EventBody::Message { .. } if event.by.agent_id().is_some() => {
                tracker.was_served |= !lifecycle.phase().is_live();
                tracker.raised_alarms.retain(|raised| raised.kind != AlarmKind::Unanswered);
            }
            EventBody::Assigned { .. } | EventBody::AssigneeChanged { assignee: Some(_), .. } => {
                tracker.was_served = true;
                tracker.pending_transfer = None;
            }
            EventBody::Transferred { .. } => {
                let assigned_agent = lifecycle.phase().assigned_or_offered_agent().cloned();
                let queue = lifecycle.queue().clone();
                let at = event.at;
                tracker.pending_transfer = assigned_agent.map(|agent| {
                    Box::new(PendingTransfer { from_agent: agent, from_queue: queue, at })
                });
            }
            EventBody::TransferReturned { .. } | EventBody::MovedToInbox { .. } => {
                tracker.pending_transfer = None
            }
            EventBody::Resolved { .. } | EventBody::Snoozed { .. } => {
                tracker.pending_transfer = None;
                tracker.next_alarm_at = None;
            }
            EventBody::Queued { .. } => tracker.next_alarm_at = None,
            EventBody::AlarmScheduled { due_at } => tracker.next_alarm_at = *due_at,
            EventBody::Reopened { continues: false } => {
                **tracker = AlarmTracker {
                    last_visitor_action_at: tracker.last_visitor_action_at,
                    ..AlarmTracker::default()
                };
            }
            EventBody::Imported(_) => tracker.is_wait_inherited = true,
            EventBody::AlarmRaised(alarm) => tracker.remember_alarm(alarm),
            _ => {}
        }
    }

    /// The value of `AlarmTracker::left_at` after an event that has not yet changed the phase.
    pub(crate) fn left_at_after(
        &self,
        lifecycle: &Lifecycle,
        readers: &Readers,
        delivery: &Delivery,
        event: &Event,
    ) -> Option<Timestamp> {
        let is_by_staff = event.by.agent_id().is_some();
        match event.body {
            EventBody::MovedToInbox {
                reason: QueuedReason::VisitorLeft | QueuedReason::Unserved(_),
                ..
            }
            | EventBody::Snoozed { .. }
                if lifecycle.phase().is_live() && !is_by_staff =>
            {
                (!has_verified_customer(readers, delivery)).then_some(event.at)
            }
            // A wish in the widget's survey is the visitor's last word.
            EventBody::Message { question: Some(_), origin: None, intent, .. }
                if event.by.id == readers.visitor().id
                    && *lifecycle.phase() == ConversationPhase::Inbox
                    && !intent.is_aside() =>
            {
                (!has_verified_customer(readers, delivery)).then_some(event.at)
            }
            EventBody::Reopened { .. } if !lifecycle.is_undo(event) => None,
            EventBody::MovedToInbox { reason: QueuedReason::Reopened, .. } => self.tracker.left_at,
            // The team gets the whole time again after a snooze, a move, or an assignee who has given up.
            EventBody::MovedToInbox { .. } | EventBody::AssigneeChanged { .. } => {
                self.tracker.left_at.map(|_| event.at)
            }
            EventBody::Message { .. } | EventBody::Snoozed { .. } if is_by_staff => None,
            EventBody::Queued { .. } | EventBody::CustomerIdentified { .. } => None,
            _ => self.tracker.left_at,
        }
    }

    /// Restarts at `now` every wait that seems to begin later, because the clock was set back.
    pub(crate) fn set_time_back(&mut self, now: Timestamp) {
        let limit = |past: &mut Timestamp| *past = now.min(*past);
        let tracker = &mut *self.tracker;
        limit(&mut tracker.last_visitor_action_at);
        tracker.left_at.iter_mut().for_each(limit);
        if let Some(transfer) = &mut tracker.pending_transfer {
            limit(&mut transfer.at);
        }
        for raised in &mut tracker.raised_alarms {
            limit(&mut raised.since);
        }
    }
}

fn has_verified_customer(readers: &Readers, delivery: &Delivery) -> bool {
    readers.correspondents().customer().is_some()
        || delivery.is_in_messenger()
        || readers.list_addresses().iter().any(|address| address.verified().is_some())
}
