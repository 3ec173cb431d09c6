//! Remembers which events an import has written, and whether anybody has touched the conversation.

use super::head::JournalHead;
use crate::chat::command::Command;
use crate::chat::event::{Event, EventBody};
use crate::chat::values::ErasedReason;
use frontdesk_core::ids::Seq;
use frontdesk_core::principal::{Origin, ParticipantKind};
use frontdesk_core::time::Timestamp;
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ImportMark {
    /// The end of the last run.
    pub seq: Seq,
    pub history_ended_at: Timestamp,
    /// The first event that neither an import nor a timer has caused.
    pub first_touch: Option<Seq>,
    /// Two for each run after `first_touch`: the event before it, and its last one.
    pub later_runs: Vec<Seq>,
    pub is_undone: bool,
}

impl ImportMark {
    /// Such an event must cause no email, no notification and no webhook.
    pub fn is_silent(&self, seq: Seq) -> bool {
        self.first_touch.is_none_or(|touch| seq < touch)
            || self.later_runs.partition_point(|bound| *bound < seq) % 2 == 1
    }

    /// The time of the last imported event, unless anything has happened since.
    pub(crate) fn end_of_history(&self, head_seq: Seq) -> Option<Timestamp> {
        if self.first_touch.is_some() || self.seq != head_seq {
            return None;
        }
        Some(self.history_ended_at)
    }

    fn apply_other_event(&mut self, event: &Event) {
        match event.body {
            EventBody::Erased { reason: ErasedReason::ImportUndone } => self.is_undone = true,
            EventBody::AssigneeChanged { .. }
            | EventBody::QueueChanged { .. }
            | EventBody::FieldsChanged { .. }
            | EventBody::MovedToInbox { .. }
            | EventBody::DueTimesChanged { .. }
            | EventBody::TargetMissed { .. }
            | EventBody::AlarmScheduled { .. }
            | EventBody::Resolved { .. }
                if event.by.kind == ParticipantKind::System => {}
            _ => self.first_touch = self.first_touch.or(Some(event.seq)),
        }
    }
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct ImportState {
    /// `None` unless the conversation was imported.
    mark: Option<Box<ImportMark>>,
}

impl ImportState {
    pub(crate) fn mark(&self) -> Option<&ImportMark> {
        self.mark.as_deref()
    }

    /// The team may still be working on such a conversation in the other system.
    pub(crate) fn is_untouched_import(&self) -> bool {
        self.mark.as_ref().is_some_and(|mark| mark.first_touch.is_none())
    }

    pub(crate) fn apply_event(&mut self, head: &JournalHead, event: &Event) {
        let EventBody::Imported(run) = &event.body else {
            return self.mark.iter_mut().for_each(|mark| mark.apply_other_event(event));
        };

        let mark = self.mark.get_or_insert_default();
        mark.seq = event.seq;
        mark.history_ended_at = head.last_event_at();
        // Until now, the run's own events have looked like touches.
        mark.first_touch.take_if(|touch| *touch > run.after_seq);
        if mark.first_touch.is_some() {
            mark.later_runs.extend([run.after_seq, event.seq]);
        }
    }

    /// No rule may react to such a command.
    pub(crate) fn is_upkeep_of_import(&self, origin: &Origin, command: &Command) -> bool {
        self.is_untouched_import()
            && matches!(origin, Origin::System)
            && matches!(
                command,
                Command::CheckTimers | Command::UnassignAbsent { .. } | Command::MoveToQueue { .. }
            )
    }

    pub(crate) fn has_first_touch_in(&self, events: &[Event]) -> bool {
        let touch = self.mark.as_ref().and_then(|mark| mark.first_touch);
        touch.is_some_and(|touch| events.iter().any(|event| event.seq == touch))
    }
}
