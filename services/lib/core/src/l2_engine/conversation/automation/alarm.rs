//! Alarms: the moments at which rules on `late` and `unanswered` may fire. Each is raised at most
//! once in a wait, in one append with the effects of its rules.
//!
//! `queueing` computes these moments for live chats, so a plain message stores nothing more. It does
//! not know the conversations in the inbox, which therefore store their next alarm as a timer.

use super::alarm_tracker::AlarmInputs;
use crate::conversation::event::{Event, EventBody, QueuedReason};
use crate::conversation::state::{Conversation, ConversationPhase};
use crate::ids::QueueId;
use crate::opening_hours::OpeningHours;
use crate::principal::Participant;
use crate::rules::{AlarmKind, AlarmTime, RuleEngine};
use crate::time::{Millis, Timestamp};
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RaisedAlarm {
    pub kind: AlarmKind,
    pub queue: QueueId,
    /// The configured time.
    pub after: Millis,
    /// When the wait began.
    pub since: Timestamp,
}

impl AlarmTime {
    /// Counts only opening hours. `None` if the queue does not open any more.
    pub(crate) fn due_at(
        self,
        since: Timestamp,
        hours: Option<&OpeningHours>,
    ) -> Option<Timestamp> {
        match hours {
            Some(hours) => hours.time_after_open_time(since, self.after),
            None => Some(since + self.after),
        }
    }
}

impl AlarmInputs {
    /// The earliest alarm that was not raised yet, and when it is due.
    pub(crate) fn earliest_pending_alarm(
        &self,
        times: &[AlarmTime],
        hours: Option<&OpeningHours>,
    ) -> Option<(Timestamp, RaisedAlarm)> {
        let alarms = times.iter().filter_map(|time| {
            let since = self.pending_alarm_since(*time)?;
            let queue = self.queue.clone();
            let alarm = RaisedAlarm { kind: time.kind, queue, after: time.after, since };
            Some((time.due_at(since, hours)?, alarm))
        });
        alarms.min_by_key(|(due_at, _)| *due_at)
    }
}

impl Conversation {
    fn next_alarm(&self, engine: Option<&RuleEngine>) -> Option<(Timestamp, RaisedAlarm)> {
        let engine = engine?;
        let priority_minutes = self.labels.extra_priority_minutes();
        let targets = engine.ticket_policy().find_targets(&self.queue, priority_minutes);
        let answer_within = targets.and_then(|targets| targets.answer_within);
        let times = engine.site_rules().alarm_times(&self.queue, answer_within);
        if times.is_empty() {
            return None;
        }

        let inputs = AlarmInputs::inputs_from_summary(&self.summary());
        inputs.earliest_pending_alarm(&times, engine.hours_of_queue(&self.queue))
    }

    /// One at a time, because its rules may end the wait.
    pub(in crate::l2_engine::conversation) fn event_for_due_alarm(
        &self,
        engine: Option<&RuleEngine>,
        now: Timestamp,
    ) -> Option<EventBody> {
        let (due_at, alarm) = self.next_alarm(engine)?;
        (due_at <= now).then_some(EventBody::AlarmRaised(alarm))
    }

    /// Appends `AlarmScheduled` if the next alarm of a conversation in the inbox has moved.
    pub(in crate::l2_engine::conversation) fn update_scheduled_alarm(
        &mut self,
        engine: Option<&RuleEngine>,
        now: Timestamp,
    ) -> Option<Event> {
        if self.phase != ConversationPhase::Inbox {
            return None;
        }

        let due_at = self.next_alarm(engine).map(|(due_at, _)| due_at);
        (due_at != self.alarm_tracker.next_alarm_at).then(|| {
            let body = EventBody::AlarmScheduled { due_at };
            self.create_and_apply_event(Participant::system_participant(), body, now)
        })
    }

    /// Returns a transfer that no agent took in time. The conversation waits in its old queue for
    /// the agent who transferred it.
    pub(in crate::l2_engine::conversation) fn events_for_returned_transfer(
        &self,
        transferred_at: Timestamp,
    ) -> Vec<EventBody> {
        let pending_transfer = self.alarm_tracker.pending_transfer.as_ref();
        match (
            &self.phase,
            pending_transfer.filter(|pending_transfer| pending_transfer.at == transferred_at),
        ) {
            (ConversationPhase::Waiting, Some(pending_transfer)) => vec![
                EventBody::TransferReturned { to_agent: pending_transfer.from_agent.clone() },
                EventBody::Queued {
                    queue: pending_transfer.from_queue.clone(),
                    reason: QueuedReason::TransferReturned,
                },
            ],
            _ => vec![],
        }
    }
}
