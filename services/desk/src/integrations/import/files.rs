//! Stores the files of imported messages. A file's id follows from its message, so a repetition finds
//! it. A file that cannot be read must never cost its conversation.

use super::derived_ids::{derive_uuid, imported_message_id};
use super::importer::Importer;
use crate::shared::error::DeskError;
use crate::shared::feature_deps::FeatureDeps;
use bytes::Bytes;
use frontdesk_conversation::content::files::file_name::clean_file_name;
use frontdesk_conversation::content::files::file_type::FileTypeDetector;
use frontdesk_conversation::content::payment_cards::mask_card_numbers;
use frontdesk_conversation::{Attachment, HistoricMessage, MAX_ATTACHMENTS, MAX_TEXT_BYTES};
use frontdesk_core::ids::{AttachmentId, ClientMsgId, ConversationId, SiteId};
use frontdesk_core::shortened::Shortened;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::sites::configuration::{AttachmentRecord, AttachmentState};
use frontdesk_desk_store::attachments::measure_file_operation;
use frontdesk_desk_store::desk::DeskStoreError;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use std::future::ready;

pub(crate) const MAX_FILE_BYTES: usize = 50 * 1024 * 1024;
/// The detector copies each chunk.
const DETECTION_CHUNK_BYTES: usize = 64 * 1024;

impl Importer<'_> {
    /// Returns several messages if one cannot hold all files.
    pub(super) async fn read_message_with_files(
        &self,
        conversation: ConversationId,
        given: &v1::ImportedMessage,
        warnings: &mut Vec<String>,
    ) -> Result<Vec<HistoricMessage>, ApiError> {
        let mut message = self.read_message(given)?;
        let mut text = given.text.clone();
        let mut attachments = Vec::new();
        for (index, file) in given.files.iter().enumerate() {
            let name = clean_file_name(&file.name);
            let content = self.files.read_file(file);
            match self.store_attachment(conversation, &message, index, &name, content).await {
                Ok(attachment) => {
                    if ![0, attachment.size].contains(&file.size_bytes) {
                        warnings.push("files: one has another size than in the old desk".into());
                    }
                    attachments.push(attachment);
                    text = replace_picture(&text, &file.url, &name);
                }
                Err(error) => {
                    warnings.push(describe_missing_file(error)?);
                    text =
                        format!("{text}\n\n{}", missing_file_line(&name)).trim_start().to_owned();
                }
            }
        }

        message.text = text.into();
        if message.text.len() > MAX_TEXT_BYTES {
            if !self.site.privacy.keep_card_numbers {
                mask_card_numbers(&mut message.text);
            }
            let whole = ready(Ok(Bytes::from(message.text.to_string())));
            match self
                .store_attachment(conversation, &message, given.files.len(), "message.txt", whole)
                .await
            {
                Ok(attachment) => attachments.push(attachment),
                Err(error) => warnings.push(describe_missing_file(error)?),
            }
            message.text = Shortened::to_bytes(&message.text, MAX_TEXT_BYTES).preview().into();
            warnings.push("text: shortened to 32 KiB, and attached as message.txt".into());
        }
        Ok(spread_attachments(message, &attachments))
    }

    pub(super) fn is_file_expired(&self, sent_at: Timestamp) -> bool {
        self.site.privacy.retention.attachment_retention_cutoff(self.context.clock.now())
            > Some(sent_at)
    }

    /// Does not await `content` if an earlier attempt has stored the file.
    async fn store_attachment(
        &self,
        conversation: ConversationId,
        message: &HistoricMessage,
        index: usize,
        name: &str,
        content: impl Future<Output = Result<Bytes, ApiError>>,
    ) -> Result<Attachment, DeskError> {
        if self.is_file_expired(message.at) {
            return Err(DeskError::Invalid("the site's retention period for it is over".into()));
        }

        let store = &self.context.desk.store;
        let site = &self.site.id;
        let id = imported_file_id(site, conversation, &message.id, index);
        let earlier = store.find_attachment_record(site, id).await?;
        if let Some(record) = earlier.filter(|record| record.state == AttachmentState::Sent) {
            return Ok(record_to_attachment(record));
        }

        let _turn = self.file_turns.acquire().await;
        let pending =
            store_pending_file(self.context, site, conversation, id, content.await?).await?;
        let record = AttachmentRecord {
            file_name: name.to_owned(),
            created_at: message.at,
            state: AttachmentState::Sent,
            ..pending
        };
        // The sweep may have taken the remains of an earlier attempt meanwhile.
        let sent = store.advance_attachment_record(record.clone(), AttachmentState::Pending).await;
        sent?;
        Ok(record_to_attachment(record))
    }
}

pub(super) fn imported_file_id(
    site: &SiteId,
    conversation: ConversationId,
    message: &ClientMsgId,
    index: usize,
) -> AttachmentId {
    let key = format!("{conversation} {} {index}", message.as_str());
    AttachmentId::from_uuid(derive_uuid(site, "file", &key))
}

pub(super) fn missing_file_line(name: &str) -> String {
    format!("[{name}: not imported]")
}

/// The record comes first, so the sweep finds the bytes of an interrupted attempt.
pub(super) async fn store_pending_file(
    context: &FeatureDeps,
    site: &SiteId,
    conversation: ConversationId,
    id: AttachmentId,
    content: Bytes,
) -> Result<AttachmentRecord, DeskError> {
    let mut detector = FileTypeDetector::default();
    content.chunks(DETECTION_CHUNK_BYTES).for_each(|chunk| detector.examine_chunk(chunk));
    let record = AttachmentRecord {
        id,
        site: site.clone(),
        conversation,
        file_name: String::new(),
        media_type: detector.media_type().into(),
        size_bytes: content.len() as u32,
        created_at: context.clock.now(),
        state: AttachmentState::Pending,
        // A customer then gets the file only while a message shows it.
        is_from_staff: true,
    };
    let is_repetition = match context.desk.store.add_attachment_record(record.clone()).await {
        Err(DeskStoreError::Taken(_)) => true,
        added => added.map(|()| false)?,
    };

    let write = async {
        if is_repetition {
            if context.files.open_file(site, id).await?.is_some() {
                return Ok(());
            }
            context.files.remove_file(site, id).await?;
        }
        context.files.store_file(site, id, content.into()).await
    };
    let written = measure_file_operation("put", id, write).await;
    written?;
    Ok(record)
}

fn record_to_attachment(record: AttachmentRecord) -> Attachment {
    let AttachmentRecord { id, file_name, media_type, size_bytes: size, .. } = record;
    Attachment { id, name: file_name.into(), media_type: media_type.into(), size }
}

fn describe_missing_file(error: DeskError) -> Result<String, ApiError> {
    match ApiError::from(error) {
        error if error.is_retryable() => Err(error),
        error => Ok(format!("files: one was left out: {error}")),
    }
}

/// The picture shows below the text, and its old address will stop working. Its name marks its place.
fn replace_picture(markdown: &str, url: &str, name: &str) -> String {
    let mut pieces = markdown.split("![");
    let mut text = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        let target = piece.split_once("](").map(|(_, target)| target.trim_start_matches('<'));
        let end = target.and_then(|target| target.strip_prefix(url));
        match end.filter(|end| end.starts_with([')', ' ', '>'])).and_then(|end| end.split_once(')'))
        {
            Some((_, rest)) => text.extend(["[", name, "]", rest]),
            None => text.extend(["![", piece]),
        }
    }
    text
}

fn spread_attachments(first: HistoricMessage, attachments: &[Attachment]) -> Vec<HistoricMessage> {
    let mut groups = attachments.chunks(MAX_ATTACHMENTS).map(<[Attachment]>::to_vec);
    let mut messages =
        vec![HistoricMessage { attachments: groups.next().unwrap_or_default(), ..first.clone() }];
    for (index, attachments) in groups.enumerate() {
        messages.push(HistoricMessage {
            id: imported_message_id(&format!("{index} {}", first.id.as_str())),
            text: "".into(),
            attachments,
            email_message_id: String::new(),
            ..first.clone()
        });
    }
    messages
}
