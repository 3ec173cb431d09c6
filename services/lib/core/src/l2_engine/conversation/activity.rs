//! Things that happened and change no state. The conversation stores an activity without looking at
//! its kind, so a new kind needs no code here.

use super::automation::assistant_reply::ASSISTANT_ACTIVITIES;
use super::company::COMPANY_ACTIVITY;
use super::event::EventBody;
use super::state::Conversation;
use crate::ids::{AttachmentId, ClientMsgId, Seq};
use crate::principal::Audience;
use crate::text::cut_to_bytes;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;
use uuid::Uuid;

pub const VISITED_PAGES_ACTIVITY: &str = "visited_pages";
/// For one conversation.
const MAX_PAGE_ACTIVITIES: u8 = 100;

pub const DELIVERY_ACTIVITY: &str = "delivery";
pub(crate) const TRANSCRIPT_ACTIVITY: &str = "transcript_requested";

const MARKED_UNREAD: &str = "marked_unread";
pub const NOTE_EDITED_ACTIVITY: &str = "note_edited";

const TRANSCRIPTION: &str = "transcription";
/// About eight minutes of speech.
const MAX_TRANSCRIPTION_BYTES: usize = 8_000;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Activity {
    /// The journal stores an activity once for each author and id. An erasure keeps the id.
    pub id: ClientMsgId,
    /// Such as `delivery`. An erasure keeps it.
    pub kind: Arc<str>,
    pub audience: Audience,
    pub data: BTreeMap<Arc<str>, Arc<str>>,
    /// One line in English, for readers that do not know the kind.
    pub text: Arc<str>,
}

impl Activity {
    pub fn lists_visited_pages(&self) -> bool {
        &*self.kind == VISITED_PAGES_ACTIVITY
    }

    /// An activity that only the staff sees. Empty values are left out of `data`.
    pub fn for_staff(id: ClientMsgId, kind: &str, data: &[(&str, &str)], text: &str) -> Self {
        let data = data.iter().filter(|(_, value)| !value.is_empty());
        let data = data.map(|&(key, value)| (key.into(), value.into())).collect();
        Self { id, kind: kind.into(), audience: Audience::Internal, data, text: text.into() }
    }

    /// The words in a recording of this message. They are empty if the speech model gave none.
    pub fn for_transcription(message: Seq, file: AttachmentId, words: &str) -> Self {
        let id = format!("of:{}:{file}", message.get()).parse().expect("it has at most 60 bytes");
        let file = file.to_string();
        let words = cut_to_bytes(words, MAX_TRANSCRIPTION_BYTES);
        let data = [("attachment_id", file.as_str()), ("words", words)];
        Self::for_staff(id, TRANSCRIPTION, &data, &format!("Voice message: {words}"))
    }

    pub fn spoken_words(&self) -> Option<&str> {
        (&*self.kind == TRANSCRIPTION).then(|| self.value("words"))
    }

    pub fn for_note_edit(note: Seq, edit: Uuid, text: &str) -> Self {
        let seq = note.get().to_string();
        let id = format!("of:{seq}:{edit}").parse().expect("it has at most 50 bytes");
        let data = [("seq", seq.as_str()), ("words", text)];
        Self::for_staff(id, NOTE_EDITED_ACTIVITY, &data, "A note was edited")
    }

    /// The words of a person: those in a recording, or the new text of a note.
    pub fn personal_words(&self) -> Option<&str> {
        matches!(&*self.kind, TRANSCRIPTION | NOTE_EDITED_ACTIVITY).then(|| self.value("words"))
    }

    pub(super) fn marks_unread(&self) -> bool {
        &*self.kind == MARKED_UNREAD
    }

    /// An activity with the id `of:SEQ:…` has content of that message, and is removed with it.
    pub fn source_message(&self) -> Option<Seq> {
        self.id.as_str().strip_prefix("of:")?.split_once(':')?.0.parse().ok().map(Seq::new)
    }

    /// Empty if the key is absent.
    pub fn value(&self, key: &str) -> &str {
        self.data.get(key).map_or("", |value| value)
    }
}

impl Conversation {
    /// A read cursor never moves back, so the mark is an event beyond it.
    pub(super) fn events_for_unread_mark(&self) -> Vec<EventBody> {
        if self.ticket.unread_mark > Some(self.agent_read_seq) {
            return vec![];
        }

        let id = self.next_rule_message_id();
        let mark = Activity::for_staff(id, MARKED_UNREAD, &[], "Marked as unread");
        vec![EventBody::Activity(Box::new(mark))]
    }

    /// A conversation in the inbox may stay open for weeks, and must not follow its visitor so long.
    pub(super) fn ignores_pages_in(&self, activity: &Activity) -> bool {
        activity.lists_visited_pages()
            && (!self.phase.is_live() || self.ticket.page_activities >= Some(MAX_PAGE_ACTIVITIES))
    }

    pub(super) fn count_activity(&mut self, activity: &Activity) {
        if activity.lists_visited_pages() {
            let count = self.ticket.page_activities.get_or_insert(0);
            *count = count.saturating_add(1);
        } else if !ASSISTANT_ACTIVITIES.contains(&&*activity.kind)
            && &*activity.kind != COMPANY_ACTIVITY
        {
            self.has_activities = true;
        }
    }
}
