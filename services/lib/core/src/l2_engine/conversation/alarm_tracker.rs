//! The times and raised alarms on which alarm rules depend. They are part of the conversation's
//! state and are computed from its events.

use super::alarm::RaisedAlarm;
use super::event::{Event, EventBody, QueuedReason};
use super::request::{Outcome, Request};
use super::state::{Conversation, ConversationPhase};
use super::summary::ConversationSummary;
use super::unserved::ContactStatus;
use crate::ids::QueueId;
use crate::principal::Participant;
use crate::protocol_limits::MAX_REMEMBERED_ALARMS;
use crate::rules::{AlarmKind, RuleActionKind};
use crate::time::{Millis, Timestamp};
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

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RaisedAlarmWithTime {
    pub alarm: RaisedAlarm,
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

/// The times and raised alarms on which the alarm rules of the queue depend.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AlarmTracker {
    /// When the visitor left, or was lost, before an agent had the conversation.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub abandoned_at: Option<Timestamp>,
    /// Set until an agent takes the transfer.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pending_transfer: Option<Box<PendingTransfer>>,
    /// The time of the visitor's last action.
    pub last_visitor_action_at: Timestamp,
    /// Whether an agent has had the conversation since it began to wait.
    pub was_served: bool,
    /// Alarms whose cause still exists, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub raised_alarms: Vec<RaisedAlarmWithTime>,
    /// The rule that has marked the conversation on the board, until the staff writes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub flagged_by_rule: Option<Arc<str>>,
    /// Connections are not events. This is set only in the answer of the conversation's owner.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub visitor_connection: Option<VisitorConnection>,
}

impl AlarmTracker {
    fn remember_alarm(&mut self, alarm: &RaisedAlarm, at: Timestamp) {
        if self.raised_alarms.len() == MAX_REMEMBERED_ALARMS {
            self.raised_alarms.remove(0);
        }
        self.raised_alarms.push(RaisedAlarmWithTime { alarm: alarm.clone(), at });
    }

    fn end_live_phase(&mut self) {
        self.pending_transfer = None;
        self.raised_alarms.clear();
    }

    fn forget_alarms_of_kind(&mut self, kind: AlarmKind) {
        self.raised_alarms.retain(|raised| raised.alarm.kind != kind);
    }
}

/// The phase of a conversation, without its agent.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ConversationPhaseKind {
    /// Without an open offer.
    Waiting,
    Offered,
    /// An agent has it since `since`.
    Assigned {
        since: Timestamp,
    },
    InboxOrSnoozed,
    Resolved,
}

impl ConversationPhaseKind {
    fn is_in_queue(self) -> bool {
        matches!(self, Self::Waiting | Self::Offered)
    }

    pub fn is_live(self) -> bool {
        !matches!(self, Self::InboxOrSnoozed | Self::Resolved)
    }
}

/// Everything that alarms depend on.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AlarmInputs {
    pub phase: ConversationPhaseKind,
    pub queue: QueueId,
    /// When it began to wait.
    pub waiting_since: Timestamp,
    /// When it came to its current queue.
    pub arrived_at: Timestamp,
    pub contact_status: ContactStatus,
    pub has_email_address: bool,
    /// The next wake time or due time.
    pub next_timer_at: Option<Timestamp>,
    pub request: Request,
    pub alarm_tracker: AlarmTracker,
}

impl AlarmInputs {
    pub fn inputs_from_summary(summary: &ConversationSummary) -> Self {
        Self {
            phase: match &summary.phase {
                ConversationPhase::Waiting => ConversationPhaseKind::Waiting,
                ConversationPhase::Offered(_) => ConversationPhaseKind::Offered,
                ConversationPhase::Assigned { since, .. } => {
                    ConversationPhaseKind::Assigned { since: *since }
                }
                ConversationPhase::Inbox | ConversationPhase::Snoozed(_) => {
                    ConversationPhaseKind::InboxOrSnoozed
                }
                ConversationPhase::Resolved { .. } => ConversationPhaseKind::Resolved,
            },
            queue: summary.queue.clone(),
            waiting_since: summary.waiting_since,
            arrived_at: summary.arrival.at,
            contact_status: summary.contact_status,
            has_email_address: summary.email_address.is_some(),
            next_timer_at: summary.next_timer_at(),
            request: summary.request.clone(),
            alarm_tracker: summary.alarm_tracker.clone(),
        }
    }

    /// When the cause of such an alarm began. `None` if there is no cause.
    pub fn alarm_cause_since(&self, kind: AlarmKind) -> Option<Timestamp> {
        let waits = self.phase.is_in_queue() && !self.request.is_with_automation();
        match (kind, self.phase) {
            (AlarmKind::AnswerOverdue, _) if waits => Some(self.waiting_since),
            (AlarmKind::LongWait, _) if waits => Some(self.arrived_at),
            // Time before the assignment does not count as a delay of the agent.
            (AlarmKind::Unanswered, ConversationPhaseKind::Assigned { since }) => {
                self.request.unanswered_since().map(|written_at| written_at.max(since))
            }
            (AlarmKind::Abandoned, ConversationPhaseKind::Resolved) => {
                self.alarm_tracker.abandoned_at
            }
            (AlarmKind::VisitorLost, phase) if !phase.is_live() => None,
            (AlarmKind::VisitorLost, _) => match self.alarm_tracker.visitor_connection {
                Some(VisitorConnection::Disconnected { since }) => {
                    Some(since.max(self.alarm_tracker.last_visitor_action_at))
                }
                Some(VisitorConnection::Connected) | None => None,
            },
            _ => None,
        }
    }

    /// Whether the conversation must outlast its visitor's absence, whatever the site's settings
    /// are. The visitor was promised an answer, or the staff has put the conversation aside.
    pub fn outlasts_visitor(&self) -> bool {
        self.contact_status == ContactStatus::Provided
    }

    /// Whether this rule of the current queue was applied already.
    pub fn was_alarm_raised(&self, kind: AlarmKind, after: Millis, since: Timestamp) -> bool {
        self.alarm_tracker.raised_alarms.iter().any(|RaisedAlarmWithTime { alarm, at }| {
            let is_same = match kind {
                // The alarm was raised for any absence that began before it. The queue may have
                // changed since, and a new owner may know another beginning.
                AlarmKind::VisitorLost => *at >= since,
                _ => alarm.since == since && alarm.queue == self.queue,
            };
            alarm.kind == kind && alarm.after == after && is_same
        })
    }

    /// The kinds of alarms that supervisors see, each once.
    pub fn alarm_kinds_for_supervisors(&self) -> Vec<AlarmKind> {
        let is_active = |alarm: &RaisedAlarm| match alarm.kind {
            AlarmKind::AnswerOverdue | AlarmKind::LongWait => self.phase.is_in_queue(),
            AlarmKind::Unanswered => matches!(self.phase, ConversationPhaseKind::Assigned { .. }),
            AlarmKind::Abandoned | AlarmKind::VisitorLost => true,
        };
        let alarms = self.alarm_tracker.raised_alarms.iter().map(|raised| &raised.alarm);
        let shown_alarms = alarms.filter(|alarm| alarm.actions.contains(&RuleActionKind::Notify));
        let mut kinds: Vec<AlarmKind> =
            shown_alarms.filter(|a| is_active(a)).map(|a| a.kind).collect();
        kinds.sort_unstable();
        kinds.dedup();
        kinds
    }
}

impl Conversation {
    /// The number of raised alarms whose cause still exists.
    pub fn remembered_alarm_count(&self) -> usize {
        self.alarm_tracker.raised_alarms.len()
    }

    /// Updates the tracker. Must be called before the event changes the rest of the state.
    pub(super) fn update_alarm_tracker(&mut self, event: &Event) {
        let tracker = &mut self.alarm_tracker;
        let is_by_visitor = event.by.id == self.visitor.id;
        if is_by_visitor {
            tracker.last_visitor_action_at = event.at;
            tracker.forget_alarms_of_kind(AlarmKind::VisitorLost);
        }

        match &event.body {
            EventBody::Message { .. } if event.by.agent_id().is_some() => {
                tracker.was_served |= !self.phase.is_live();
                tracker.forget_alarms_of_kind(AlarmKind::Unanswered);
            }
            EventBody::Snoozed { .. } | EventBody::MovedToInbox { .. } => tracker.end_live_phase(),
            EventBody::Assigned { .. } | EventBody::AssigneeChanged { assignee: Some(_) } => {
                tracker.was_served = true;
                tracker.pending_transfer = None;
            }
            EventBody::Transferred { .. } => {
                let assigned_agent = self.phase.assigned_or_offered_agent().cloned();
                let queue = self.queue.clone();
                let at = event.at;
                tracker.pending_transfer = assigned_agent.map(|agent| {
                    Box::new(PendingTransfer { from_agent: agent, from_queue: queue, at })
                });
            }
            EventBody::TransferReturned { .. } => tracker.pending_transfer = None,
            EventBody::Resolved { outcome } => {
                tracker.pending_transfer = None;
                let gave_up = matches!(outcome, Outcome::Withdrawn | Outcome::Expired);
                let was_waiting = self.phase.is_live()
                    && !tracker.was_served
                    && !self.request.is_with_automation();
                tracker.abandoned_at = (gave_up && was_waiting).then_some(event.at);
            }
            EventBody::Reopened { continues: false }
            | EventBody::Queued { reason: QueuedReason::ContactProvided, .. } => {
                **tracker = AlarmTracker {
                    last_visitor_action_at: tracker.last_visitor_action_at,
                    ..AlarmTracker::default()
                };
            }
            EventBody::AlarmRaised(alarm) => tracker.remember_alarm(alarm, event.at),
            _ => {}
        }
    }
}
