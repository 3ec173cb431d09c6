//! Compares a record with its stored conversation. A removed message keeps its id and loses its text,
//! so neither it nor its files come back.

use super::derived_ids::{exported_message_id, imported_message_id};
use super::files::{imported_file_id, missing_file_line};
use super::importer::Importer;
use super::message_places::{StoredMessages, TimeIds, place_messages};
use super::private_messages::replacement_id;
use super::repair::{UNNAMED_AGENT, empty_import_note};
use crate::customers::records::resolve_customer_id;
use crate::shared::error::DeskError;
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation::content::files::file_name::clean_file_name;
use frontdesk_conversation::content::payment_cards::mask_card_numbers;
use frontdesk_conversation::{ConversationSummary, HistoricMessage};
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_core::principal::Audience;
use frontdesk_core::visitor_ids::customer_visitor_id;
use frontdesk_proto::convert::timestamp_from_proto;
use frontdesk_proto::v1::{self, event::Body};
use std::collections::HashMap;
use std::sync::Arc;

/// A long text is stored shortened, so only its beginning can be compared.
const COMPARED_CHARS: usize = 4_000;

/// By their ids.
type KnownMessages = HashMap<String, KnownMessage>;

#[derive(Default)]
struct KnownMessage {
    seq: Seq,
    text: String,
    attachments: Vec<v1::Attachment>,
    is_public: bool,
    is_from_customer: bool,
    /// As `simplify_text` leaves it.
    simple_text: String,
}

/// Removes what storing a text may have changed.
fn simplify_text(text: &str) -> String {
    let mut masked = Arc::<str>::from(text);
    mask_card_numbers(&mut masked);
    masked.chars().filter(|c| !c.is_whitespace() && !c.is_control()).take(COMPARED_CHARS).collect()
}

fn find_known<'a>(known: &'a KnownMessages, external_id: &str) -> Option<&'a KnownMessage> {
    known.get(imported_message_id(external_id).as_str())
}

impl StoredMessages for KnownMessages {
    fn contains(&self, id: &str) -> bool {
        find_known(self, id).is_some()
    }

    fn is_removed(&self, id: &str) -> bool {
        find_known(self, id).is_some_and(|one| one.text.is_empty() && one.attachments.is_empty())
    }

    fn find_same(&self, ids: &[String], given: &v1::ImportedMessage) -> Option<usize> {
        let text = simplify_text(&given.text);
        // A customer's message that has become private arrives as a note without an author.
        let has_unknown_author =
            given.note && given.agent.as_ref().is_some_and(|agent| agent.name == UNNAMED_AGENT);
        let is_same = |stored: &KnownMessage| {
            if stored.is_from_customer != given.agent.is_none() && !has_unknown_author {
                return false;
            }
            let Some(file) = given.files.first() else { return stored.simple_text == text };

            // A stored text names its pictures and its missing files in its own way. A file itself
            // may have been deleted since.
            let before_pictures = text.split("![").next().unwrap_or_default();
            let name = clean_file_name(&file.name);
            let has_file = stored.text.contains(&name)
                || stored.attachments.iter().any(|attachment| attachment.name == name);
            stored.simple_text.starts_with(before_pictures)
                && (has_file || stored.attachments.is_empty() && stored.simple_text == text)
        };
        ids.iter().position(|id| find_known(self, id).is_some_and(is_same))
    }
}

impl Importer<'_> {
    /// The other system may have given the conversation to somebody else.
    pub(super) async fn is_same_customer(
        &self,
        existing: &ConversationSummary,
        given: &v1::CustomerReference,
    ) -> Result<bool, DeskError> {
        let store = &self.context.desk.store;
        let site = &self.site.id;
        let is_signed_in = existing.customer.is_some();
        let named = if !given.customer_id.is_empty() {
            resolve_customer_id(store, site, &given.customer_id).await?
        } else if !given.external_id.is_empty() && (is_signed_in || given.email.is_empty()) {
            customer_visitor_id(site, &given.external_id)
        } else {
            let has_no_reader = !is_signed_in && existing.addresses.is_empty();
            return Ok(has_no_reader
                || existing.addresses.iter().any(|own| own.equals_email(&given.email)));
        };

        let record = store.find_customer(site, named).await?;
        let mut visitors = record.into_iter().flat_map(|record| record.visitors).chain([named]);
        Ok(visitors.any(|visitor| visitor.as_uuid() == existing.visitor.id))
    }

    /// Returns a note for each file that an earlier run has left out, and that can be read now,
    /// and for each public message that has become private. `now_private` gets those messages.
    pub(super) async fn drop_known_messages(
        &self,
        id: ConversationId,
        messages: &mut Vec<v1::ImportedMessage>,
        time_ids: &TimeIds,
        now_private: &mut Vec<Seq>,
    ) -> Result<Vec<HistoricMessage>, DeskError> {
        let known = self.read_known_messages(id).await?;
        let shares_a_time = place_messages(messages, time_ids, &known);
        let is_known = |message: &v1::ImportedMessage| {
            known.contains_key(imported_message_id(&message.external_id).as_str())
        };
        let (old, new): (Vec<_>, Vec<_>) = std::mem::take(messages).into_iter().partition(is_known);
        *messages = new;
        // Two systems may have used the id, and one customer must not get the messages of another.
        let Some(last) = old.last() else {
            if shares_a_time {
                return Ok(Vec::new());
            }
            return Err(DeskError::Invalid(
                "this external_id was already imported with other messages; to add to them, repeat one of them".into(),
            ));
        };

        let mut notes: Vec<HistoricMessage> = Vec::new();
        for message in &old {
            let stored = &known[imported_message_id(&message.external_id).as_str()];
            if message.note && stored.is_public && !known.is_removed(&message.external_id) {
                now_private.push(stored.seq);
                if find_known(&known, &replacement_id(&message.external_id)).is_none() {
                    notes.push(self.read_replacing_note(
                        message,
                        &stored.text,
                        &stored.attachments,
                        last,
                    )?);
                }
            }
            for (external_id, file) in self.list_missing_files(id, message, stored) {
                let note = v1::ImportedMessage {
                    external_id,
                    at: last.at,
                    files: vec![file],
                    ..empty_import_note()
                };
                if !is_known(&note) {
                    // The earlier run has reported the file.
                    let read = self.read_message_with_files(id, &note, &mut Vec::new()).await?;
                    notes.extend(read.into_iter().filter(|note| !note.attachments.is_empty()));
                }
            }
        }
        Ok(notes)
    }

    async fn read_known_messages(&self, id: ConversationId) -> Result<KnownMessages, DeskError> {
        let mut known = KnownMessages::new();
        let mut next_page = Some(Seq::ZERO);
        while let Some(after) = next_page {
            let page = self
                .context
                .sessions
                .scan_event_page(id, Audience::Internal, after, SystemRight::Creation)
                .await?;
            next_page = page.next_page;
            for event in page.events {
                let (key, text, attachments, is_public) = match event.body {
                    Some(Body::Message(one)) => {
                        (one.client_msg_id, one.text, one.attachments, true)
                    }
                    Some(Body::Note(one)) => (one.client_msg_id, one.text, one.attachments, false),
                    _ => Default::default(),
                };
                let is_from_customer =
                    event.by.is_some_and(|by| by.kind() == v1::ParticipantKind::Visitor);
                let simple_text = simplify_text(&text);
                known.insert(
                    key,
                    KnownMessage {
                        seq: Seq::new(event.seq),
                        text,
                        attachments,
                        is_public,
                        is_from_customer,
                        simple_text,
                    },
                );
                let at = event.at.as_ref().and_then(timestamp_from_proto).unwrap_or_default();
                // The site's own export must not double what was written here.
                known.insert(
                    exported_message_id(at, Seq::new(event.seq)).as_str().into(),
                    KnownMessage::default(),
                );
            }
        }
        Ok(known)
    }

    /// Each with the id that it would have had.
    fn list_missing_files(
        &self,
        conversation: ConversationId,
        given: &v1::ImportedMessage,
        stored: &KnownMessage,
    ) -> Vec<(String, v1::ImportedFile)> {
        let message = imported_message_id(&given.external_id);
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
            let is_named = stored.text.contains(&missing_file_line(&clean_file_name(&file.name)));
            (is_named && stored.attachments.iter().all(|other| other.id != id))
                .then(|| (id, file.clone()))
        });
        missing.collect()
    }
}
