//! Compares a record with its stored conversation. A removed message keeps its id and loses its text,
//! so neither it nor its files come back.

use super::files::{imported_file_id, missing_file_line};
use super::repair::empty_import_note;
use super::{Importer, imported_message_id};
use crate::error::DeskError;
use frontdesk_core::conversation::HistoricMessage;
use frontdesk_core::files::file_name::clean_file_name;
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_core::principal::Audience;
use frontdesk_proto::convert::timestamp_from_proto;
use frontdesk_proto::v1::{self, event::Body};
use std::collections::HashMap;

/// The text and the files of each message and note, by its id.
type KnownMessages = HashMap<String, (String, Vec<v1::Attachment>)>;

impl Importer<'_> {
    /// Returns a note for each file that an earlier run has left out, and that can be read now.
    pub(super) async fn drop_known_messages(
        &self,
        id: ConversationId,
        messages: &mut Vec<v1::ImportedMessage>,
    ) -> Result<Vec<HistoricMessage>, DeskError> {
        let known = self.read_known_messages(id).await?;
        let is_known = |message: &v1::ImportedMessage| {
            known.contains_key(imported_message_id(&message.external_id).as_str())
        };
        let (old, new): (Vec<_>, Vec<_>) = std::mem::take(messages).into_iter().partition(is_known);
        *messages = new;
        // Two systems may have used the id, and one customer must not get the messages of another.
        let Some(last) = old.last() else {
            return Err(DeskError::Invalid(
                "this external_id was already imported with other messages".into(),
            ));
        };

        let mut notes: Vec<HistoricMessage> = Vec::new();
        for message in &old {
            for (external_id, file) in self.list_missing_files(id, message, &known) {
                let note = v1::ImportedMessage {
                    external_id,
                    at: last.at,
                    files: vec![file],
                    ..empty_import_note()
                };
                if !is_known(&note) {
                    // The earlier run has reported the file.
                    notes.extend(self.read_message_with_files(id, &note, &mut Vec::new()).await?);
                }
            }
        }
        notes.retain(|note| !note.attachments.is_empty());
        Ok(notes)
    }

    async fn read_known_messages(&self, id: ConversationId) -> Result<KnownMessages, DeskError> {
        let mut known = KnownMessages::new();
        let mut next_page = Some(Seq::ZERO);
        while let Some(after) = next_page {
            let page = self.context.sessions.scan_event_page(id, Audience::Internal, after).await?;
            next_page = page.next_page;
            known.extend(page.events.into_iter().filter_map(|event| match event.body? {
                Body::Message(one) => Some((one.client_msg_id, (one.text, one.attachments))),
                Body::Note(one) => Some((one.client_msg_id, (one.text, one.attachments))),
                _ => None,
            }));
        }
        Ok(known)
    }

    /// Each with the id that it would have had.
    fn list_missing_files(
        &self,
        conversation: ConversationId,
        given: &v1::ImportedMessage,
        known: &KnownMessages,
    ) -> Vec<(String, v1::ImportedFile)> {
        let message = imported_message_id(&given.external_id);
        let Some((text, stored)) = known.get(message.as_str()) else { return Vec::new() };
        if given
            .at
            .as_ref()
            .and_then(timestamp_from_proto)
            .is_some_and(|at| self.is_file_expired(at))
        {
            return Vec::new();
        }

        let missing = given.files.iter().enumerate().filter_map(|(index, file)| {
            let id = imported_file_id(&self.site.id, conversation, &message, index).to_string();
            let is_named = text.contains(&missing_file_line(&clean_file_name(&file.name)));
            (is_named && stored.iter().all(|other| other.id != id)).then(|| (id, file.clone()))
        });
        missing.collect()
    }
}
