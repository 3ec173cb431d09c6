//! The times and raised alarms on which timers depend. They are part of the conversation's
//! state and are computed from its events.

use super::alarm::RaisedAlarm;
use crate::conversation::event::{Event, EventBody, QueuedReason};
use crate::conversation::request::Request;
use crate::conversation::state::{Conversation, ConversationPhase};
use crate::conversation::summary::ConversationSummary;
use crate::conversation::unserved::QueueArrival;
use crate::ids::QueueId;
use crate::principal::Participant;
use crate::protocol_limits::MAX_REMEMBERED_ALARMS;
use crate::rules::{AlarmKind, AlarmTime};
use crate::time::Timestamp;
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
    Inbox {
        has_assignee: bool,
    },
    SnoozedOrResolved,
}

impl ConversationPhaseKind {
    pub fn is_live(self) -> bool {
        !matches!(self, Self::Inbox { .. } | Self::SnoozedOrResolved)
    }
}

/// Everything that alarms depend on.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AlarmInputs {
    pub phase: ConversationPhaseKind,
    pub queue: QueueId,
    pub priority_minutes: i32,
    /// When it began to wait.
    pub waiting_since: Timestamp,
    pub arrival: QueueArrival,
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
                ConversationPhase::Inbox => {
                    ConversationPhaseKind::Inbox { has_assignee: summary.assignee.is_some() }
                }
                ConversationPhase::Snoozed(_) | ConversationPhase::Resolved { .. } => {
                    ConversationPhaseKind::SnoozedOrResolved
                }
            },
            queue: summary.queue.clone(),
            priority_minutes: summary.extra_priority_minutes,
            waiting_since: summary.waiting_since,
            arrival: summary.arrival,
            next_timer_at: summary.next_timer_at(),
            request: summary.request.clone(),
            alarm_tracker: summary.alarm_tracker.clone(),
        }
    }

    /// When the cause of such an alarm began. `None` if there is no cause.
    pub fn alarm_cause_since(&self, kind: AlarmKind) -> Option<Timestamp> {
        use ConversationPhaseKind::{Assigned, Inbox, Offered, Waiting};
        match (kind, self.phase) {
            _ if self.request.is_with_automation() => None,
            (AlarmKind::AnswerOverdue, Waiting | Offered) => Some(self.waiting_since),
            (AlarmKind::LongWait, Waiting | Offered) => Some(self.arrival.at),
            // Time before the assignment does not count as a delay of the agent.
            (AlarmKind::Unanswered, Assigned { since }) => {
                self.request.unanswered_since().map(|written_at| written_at.max(since))
            }
            (_, Inbox { has_assignee }) => self.inbox_cause_since(kind, has_assignee),
            _ => None,
        }
    }

    /// The customer does not notice an assignment in the inbox, so the wait lasts until a reply.
    fn inbox_cause_since(&self, kind: AlarmKind, has_assignee: bool) -> Option<Timestamp> {
        let since = self.request.unanswered_since()?.max(self.request.clocks().started_at);
        let has_reply = self.request.has_first_answer();
        match kind {
            AlarmKind::AnswerOverdue if has_reply => None,
            AlarmKind::LongWait if has_reply && has_assignee => None,
            AlarmKind::LongWait if self.arrival.reason == QueuedReason::Rule => {
                Some(since.max(self.arrival.at))
            }
            _ => Some(since),
        }
    }

    /// When the wait began. `None` if there is none, or if this alarm was raised in it.
    pub(crate) fn pending_alarm_since(&self, time: AlarmTime) -> Option<Timestamp> {
        let since = self.alarm_cause_since(time.kind)?;
        // A wait may count from an earlier time after its chat has stopped being live.
        let is_same = |raised: &RaisedAlarm| {
            (raised.kind, raised.after) == (time.kind, time.after)
                && raised.since >= since
                && (raised.queue == self.queue || time.kind == AlarmKind::Unanswered)
        };
        (!self.alarm_tracker.raised_alarms.iter().any(is_same)).then_some(since)
    }

    /// Since when the visitor has had no connection, and nobody has written.
    pub(crate) fn absent_and_quiet_since(&self) -> Option<Timestamp> {
        let VisitorConnection::Disconnected { since } = self.alarm_tracker.visitor_connection?
        else {
            return None;
        };
        let absent_since = since.max(self.alarm_tracker.last_visitor_action_at);
        self.request.last_reply_at().max(Some(absent_since))
    }
}

impl Conversation {
    /// A change of this number must reach `queueing`.
    pub fn remembered_alarm_count(&self) -> usize {
        self.alarm_tracker.raised_alarms.len()
    }

    /// Updates the tracker. Must be called before the event changes the rest of the state.
    pub(in crate::l2_engine::conversation) fn update_alarm_tracker(&mut self, event: &Event) {
        self.alarm_tracker.left_at = self.left_at_after(event);
        let tracker = &mut self.alarm_tracker;
        let is_by_visitor = event.by.id == self.visitor.id;
        if is_by_visitor {
            tracker.last_visitor_action_at = event.at;
        }

        match &event.body {
            EventBody::Message { .. } if is_by_visitor => {
                tracker.is_wait_inherited = event.body.is_old_email()
            }
            EventBody::Message { .. } if event.by.agent_id().is_some() => {
                tracker.was_served |= !self.phase.is_live();
                tracker.raised_alarms.retain(|raised| raised.kind != AlarmKind::Unanswered);
            }
            EventBody::Assigned { .. } | EventBody::AssigneeChanged { assignee: Some(_), .. } => {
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
            EventBody::AlarmRaised(alarm) => tracker.remember_alarm(alarm),
            _ => {}
        }
    }
}
