//! Remembers which events an import has written, and whether anybody has touched the conversation.

use super::ConversationHistory;
use crate::conversation::{
    Activity, Command, Conversation, ConversationSummary, ErasedReason, Event, EventBody,
    TicketState,
};
use crate::ids::Seq;
use crate::principal::{Origin, ParticipantKind};
use crate::time::Timestamp;
use serde::{Deserialize, Serialize};

/// Ends each run. Its data has `external_id`, `number`, and Message-IDs by the ids of their messages.
pub const IMPORT_ACTIVITY: &str = "imported";
pub const IMPORTED_MESSAGE_PREFIX: &str = "import-";
/// The last `seq` before the run follows. It is in the id because an erasure removes the data.
const MARK_ID_PREFIX: &str = "imported-after:";
/// The limit applies to each run. Replies cite the newest.
const MAX_MESSAGE_IDS: usize = 100;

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

    fn apply_other_event(&mut self, event: &Event) {
        match event.body {
            EventBody::Erased { reason: ErasedReason::ImportUndone } => self.is_undone = true,
            EventBody::AssigneeChanged { .. }
            | EventBody::QueueChanged { .. }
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

impl TicketState {
    /// The team may still be working on such a conversation in the other system.
    pub fn is_untouched_import(&self) -> bool {
        self.import.as_ref().is_some_and(|mark| mark.first_touch.is_none())
    }
}

impl Activity {
    /// For the mark of an import.
    pub fn imported_email_ids(&self) -> impl Iterator<Item = &str> {
        let ids = self.data.iter().filter(|(key, _)| key.starts_with(IMPORTED_MESSAGE_PREFIX));
        ids.map(|(_, id)| &**id)
    }
}

impl ConversationHistory {
    pub(super) fn event_for_mark(&self, after: Seq, reply_channel: Option<&str>) -> EventBody {
        let mut data = vec![
            ("external_id", self.external_id.as_str()),
            ("number", self.number.as_str()),
            ("reply_channel", reply_channel.unwrap_or_default()),
        ];
        let emails = self.messages.iter().rev().filter(|one| !one.email_message_id.is_empty());
        data.extend(
            emails.take(MAX_MESSAGE_IDS).map(|one| (one.id.as_str(), &*one.email_message_id)),
        );

        let id = format!("{MARK_ID_PREFIX}{}", after.get()).parse().expect("a message id");
        let mark = Activity::for_staff(id, IMPORT_ACTIVITY, &data, "Imported from another system");
        EventBody::Activity(mark.into())
    }
}

impl Conversation {
    /// Must be called before the event changes the head.
    pub(in crate::l2_engine::conversation) fn update_import_mark(&mut self, event: &Event) {
        match &event.body {
            EventBody::Activity(end) if &*end.kind == IMPORT_ACTIVITY => {
                self.end_import_run(end, event.seq)
            }
            _ => self.ticket.import.iter_mut().for_each(|mark| mark.apply_other_event(event)),
        }
    }

    fn end_import_run(&mut self, end: &Activity, seq: Seq) {
        if let Some(channel) = end.data.get("reply_channel") {
            if self.ticket.import.is_none() {
                self.remember_address_from_staff();
            }
            self.channel_state.get_or_insert_default().reply_channel = Some(channel.clone());
        }

        self.alarm_tracker.is_wait_inherited = true;
        let after = end.id.as_str().trim_start_matches(MARK_ID_PREFIX);
        let after = after.parse().map_or(Seq::ZERO, Seq::new);
        let mark = self.ticket.import.get_or_insert_default();
        mark.seq = seq;
        mark.history_ended_at = self.last_event_at;
        // Until now, the run's own events have looked like touches.
        mark.first_touch.take_if(|touch| *touch > after);
        if mark.first_touch.is_some() {
            mark.later_runs.extend([after, seq]);
            return;
        }

        self.visitor_read_seq = self.public_head_seq;
        if self.request.unanswered_since().is_none() {
            self.agent_read_seq = seq;
        }
        // No delayed rule follows an end in the other system.
        self.rule_state = None;
    }

    /// No rule may react to such a command.
    pub(in crate::l2_engine::conversation) fn is_upkeep_of_import(
        &self,
        origin: &Origin,
        command: &Command,
    ) -> bool {
        self.ticket.is_untouched_import()
            && matches!(origin, Origin::System)
            && matches!(
                command,
                Command::CheckTimers | Command::UnassignAbsent { .. } | Command::MoveToQueue { .. }
            )
    }

    pub(in crate::l2_engine::conversation) fn has_first_touch_in(&self, events: &[Event]) -> bool {
        let touch = self.ticket.import.as_ref().and_then(|mark| mark.first_touch);
        touch.is_some_and(|touch| events.iter().any(|event| event.seq == touch))
    }
}

impl ConversationSummary {
    /// The time of the last event, apart from the import itself.
    pub fn last_activity_at(&self) -> Timestamp {
        let mark = self.ticket.import.as_ref().filter(|_| self.ticket.is_untouched_import());
        mark.filter(|mark| mark.seq == self.head_seq)
            .map_or(self.last_event_at, |mark| mark.history_ended_at)
    }
}
