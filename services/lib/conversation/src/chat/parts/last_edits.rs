//! Remembers which event has last changed each detail that the staff can overwrite.
//!
//! A command may name the last event that its sender has seen. If Ann and Ben both saw event 7, and
//! Ann's new subject became event 8, then Ben's subject is rejected, because he has not seen hers.
//! His new priority is still accepted. A repeated command causes no event, so it is not checked.

use crate::chat::command::Command;
use crate::chat::event::{Event, EventBody};
use crate::chat::values::QueuedReason;
use frontdesk_core::command_error::CommandError;
use frontdesk_core::ids::Seq;
use frontdesk_core::rejection;
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
enum EditedDetail {
    Tags,
    Priority,
    Subject,
    Queue,
    Recipients,
    Field(String),
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct LastEdits(Vec<(EditedDetail, Seq)>);

impl LastEdits {
    /// `bodies` are the events that the command would cause.
    pub(crate) fn check_overwrites_nothing_unseen(
        &self,
        command: &Command,
        bodies: &[EventBody],
    ) -> Result<(), CommandError> {
        let (Some(seen_seq), Some(first)) = (command.seen_seq(), bodies.first()) else {
            return Ok(());
        };
        let details = match command {
            Command::MoveToQueue { .. } => vec![EditedDetail::Queue],
            Command::SetTags { .. }
            | Command::SetPriority { .. }
            | Command::SetSubject { .. }
            | Command::SetFields { .. }
            | Command::SetEmailCopies { .. } => details_changed_by(first),
            _ => return Ok(()),
        };

        if self.0.iter().any(|(detail, seq)| seq > seen_seq && details.contains(detail)) {
            return Err(CommandError::InvalidState(rejection::STALE_VERSION));
        }
        Ok(())
    }

    /// Many kinds of events can change the queue, so the caller says whether this one has.
    pub(crate) fn apply_event(&mut self, event: &Event, has_changed_queue: bool) {
        // An erasure empties the earlier events, and their replay must lead to the same state.
        if matches!(event.body, EventBody::Erased { .. }) {
            self.0.clear();
        }

        let mut details = details_changed_by(&event.body);
        // The first queue is no edit. A start knows it before this event, and a replay does not.
        let is_first_queue = matches!(
            event.body,
            EventBody::Queued { reason: QueuedReason::Started, .. }
                | EventBody::MovedToInbox { reason: QueuedReason::Started, .. }
        );
        if has_changed_queue && !is_first_queue {
            details.push(EditedDetail::Queue);
        }

        self.0.retain(|(detail, _)| !details.contains(detail));
        self.0.extend(details.into_iter().map(|detail| (detail, event.seq)));
    }
}

fn details_changed_by(body: &EventBody) -> Vec<EditedDetail> {
    match body {
        EventBody::TagsChanged { .. } => vec![EditedDetail::Tags],
        EventBody::PriorityChanged { .. } => vec![EditedDetail::Priority],
        EventBody::SubjectChanged { .. } => vec![EditedDetail::Subject],
        EventBody::RecipientsChanged(_) => vec![EditedDetail::Recipients],
        EventBody::FieldsChanged { values } => {
            values.keys().map(|name| EditedDetail::Field(name.to_string())).collect()
        }
        _ => Vec::new(),
    }
}
