//! The due times and fields of a conversation. They are computed from its events.

mod commands;
mod due_times;

use super::erase::MessageRemovals;
use super::event::{Event, EventBody, QueuedReason};
use super::import::ImportMark;
use super::snooze::WakesOn;
use super::state::{Conversation, ConversationPhase};
use super::summary::ConversationSummary;
use crate::tickets::{DueTime, FieldValues, Target};
use crate::time::{Millis, Timestamp};
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct TicketState {
    /// When the conversation started, was reopened, or left the quick replies.
    pub opened_at: Timestamp,
    /// The running targets, the earliest first.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub due_times: Vec<DueTime>,
    /// The opening hours of the customer's finished turns since `opened_at`.
    pub paused_for: Millis,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub import: Option<Box<ImportMark>>,
    /// Each target is missed only once, also if its due time moves. An answer begins a new `Reply`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub missed_targets: Vec<Target>,
    /// `None` until a target is met or missed, and `false` for ever once one is missed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub has_met_targets: Option<bool>,
    /// No value is empty.
    #[serde(skip_serializing_if = "FieldValues::is_empty")]
    pub fields: FieldValues,
    pub removals: MessageRemovals,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub page_activities: Option<u8>,
}

impl TicketState {
    pub fn earliest_due_time(&self) -> Option<Timestamp> {
        self.due_times.first().map(|due| due.at)
    }

    pub(super) fn unmissed_due_times(&self) -> impl Iterator<Item = &DueTime> {
        self.due_times.iter().filter(|due| !self.missed_targets.contains(&due.target))
    }

    pub(super) fn next_timer_at(&self, phase: &ConversationPhase) -> Option<Timestamp> {
        let wake_time = phase.snooze().and_then(|snooze| snooze.until);
        self.unmissed_due_times().map(|due| due.at).chain(wake_time).min()
    }
}

impl ConversationSummary {
    /// When `Command::CheckTimers` next has an effect.
    pub fn next_timer_at(&self) -> Option<Timestamp> {
        self.ticket.next_timer_at(&self.phase).into_iter().chain(self.bot_done_at()).min()
    }
}

impl Conversation {
    pub(super) fn update_ticket_state(&mut self, event: &Event) {
        let ticket = &mut *self.ticket;
        for is_met in ticket.due_times.iter().filter_map(|due| due.judge_event(event)) {
            *ticket.has_met_targets.get_or_insert(true) &= is_met;
        }

        match &event.body {
            EventBody::Message { .. } if event.by.agent_id().is_some() => {
                ticket.missed_targets.retain(|target| *target != Target::Reply);
            }
            EventBody::Snoozed { wakes_on: WakesOn::Reply, .. } => {
                ticket.missed_targets.retain(|target| *target != Target::Reply);
            }
            EventBody::DueTimesChanged { due_times, paused_for } => {
                ticket.due_times.clone_from(due_times);
                ticket.paused_for = *paused_for;
            }
            EventBody::TargetMissed { target } => ticket.missed_targets.push(*target),
            EventBody::FieldsChanged { values } => {
                ticket.fields.extend(values.clone());
                ticket.fields.retain(|_, value| !value.is_empty());
            }
            EventBody::Resolved { .. } => {
                ticket.due_times.clear();
                ticket.missed_targets.clear();
                ticket.paused_for = Millis::ZERO;
            }
            EventBody::Reopened
            | EventBody::Queued {
                reason: QueuedReason::ContactProvided | QueuedReason::QuickReplies,
                ..
            } => ticket.opened_at = event.at,
            EventBody::Erased { .. } => ticket.fields.clear(),
            _ => {}
        }
    }
}
