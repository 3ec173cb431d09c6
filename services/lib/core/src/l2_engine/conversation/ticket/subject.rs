//! The subject of a conversation: that of its first email or form, until the staff edits it.

use super::TicketState;
use crate::conversation::email_facts::SUBJECT;
use crate::conversation::state::truncate_preview;
use crate::conversation::{Activity, Event, EventBody, OPENING_MESSAGE_SEQ, SUBJECT_ATTRIBUTE};
use crate::ids::ClientMsgId;
use crate::protocol_limits::MAX_PREVIEW_BYTES;
use std::collections::BTreeMap;
use std::sync::Arc;

pub const SUBJECT_ACTIVITY: &str = "subject_changed";

/// For a subject that a caller of the API gives.
pub fn check_subject(subject: &str) -> Result<(), &'static str> {
    if subject.len() > MAX_PREVIEW_BYTES || subject.contains(char::is_control) {
        return Err("must be one line of at most 200 bytes");
    }
    Ok(())
}

impl Activity {
    pub fn for_new_subject(id: ClientMsgId, subject: &str) -> Self {
        Self::for_staff(id, SUBJECT_ACTIVITY, &[(SUBJECT, subject)], &format!("Subject: {subject}"))
    }

    pub fn new_subject(&self) -> Option<&str> {
        (&*self.kind == SUBJECT_ACTIVITY).then(|| self.value(SUBJECT))
    }
}

impl TicketState {
    pub(crate) fn from_attributes(attributes: &BTreeMap<Arc<str>, Arc<str>>) -> Self {
        Self { subject: attributes.get(SUBJECT_ATTRIBUTE).map(truncate_preview), ..Self::default() }
    }

    pub fn edited_subject(&self) -> Option<&str> {
        self.subject.as_deref().filter(|_| self.is_subject_edited)
    }

    pub(crate) fn has_subject_of(&self, activity: &Activity) -> bool {
        activity.new_subject() == Some(self.subject.as_deref().unwrap_or_default())
    }

    pub(super) fn update_subject(&mut self, event: &Event) {
        match &event.body {
            EventBody::Message { origin: Some(origin), .. } if event.seq == OPENING_MESSAGE_SEQ => {
                self.subject =
                    origin.data.get(SUBJECT).map(truncate_preview).or(self.subject.take());
            }
            EventBody::Activity(activity) if activity.new_subject().is_some() => {
                self.subject = activity.data.get(SUBJECT).cloned();
                self.is_subject_edited = true;
            }
            // An edited subject may still have its words.
            EventBody::MessageRemoved { seq, .. } if *seq == OPENING_MESSAGE_SEQ => {
                self.subject = None
            }
            EventBody::Erased { .. } => self.subject = None,
            _ => {}
        }
    }
}
