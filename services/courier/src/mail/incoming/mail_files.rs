//! Stores the files of a mail as an upload does: the record exists before the first byte, and the
//! desk's sweep removes whatever no message names.

use super::parsed_mail::MailFile;
use super::receiver::{CALL_DEADLINE, MailReceiver, PersonalMail};
use frontdesk_core::conversation::Attachment;
use frontdesk_core::ids::{AttachmentId, ConversationId, SiteId};
use frontdesk_core::limits::{Requester, Resource};
use frontdesk_rpc::{ApiError, AttachmentRecord, AttachmentState, with_deadline};
use frontdesk_store::attachments::measure_file_operation;
use std::time::Duration;
use uuid::Uuid;

const STORE_FILE_DEADLINE: Duration = Duration::from_secs(60);

/// The handling of a mail whose files cannot be stored at the moment.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum FileNeed {
    /// The mail waits.
    Required,
    /// The mail has waited long enough, and is appended without them.
    Optional,
}

#[derive(Default)]
pub(super) struct StoredMailFiles {
    records: Vec<AttachmentRecord>,
    pub(super) has_refused_files: bool,
}

impl StoredMailFiles {
    pub(super) fn to_attachments(&self) -> Vec<Attachment> {
        let to_attachment = |record: &AttachmentRecord| Attachment {
            id: record.id,
            name: record.file_name.as_str().into(),
            media_type: record.media_type.as_str().into(),
            size: record.size_bytes,
        };
        self.records.iter().map(to_attachment).collect()
    }
}

impl MailReceiver {
    pub(super) async fn store_mail_files(
        &self,
        personal: &PersonalMail<'_>,
        conversation: ConversationId,
    ) -> Result<StoredMailFiles, ApiError> {
        let (site, budgets) = (personal.site, self.choose_budgets(personal.mail));
        let requester = Requester::of_mail(site.id.clone())
            .with_person(personal.sender.visitor.as_uuid())
            .with_conversation(conversation);
        let mut stored = StoredMailFiles::default();
        for file in &personal.mail.files {
            // The bytes are counted once they are stored, so a failing store uses up no budget.
            let is_accepted = file.content.len() <= self.context.settings.attachment_max_bytes
                && site.privacy.accepts_file_name(&file.name)
                && budgets.spend_budget(Resource::UploadBytes, &requester, 0).is_ok();
            if !is_accepted {
                stored.has_refused_files = true;
                continue;
            }
            match self.store_mail_file(&site.id, conversation, file).await {
                Ok(record) => {
                    let bytes = record.size_bytes.into();
                    budgets.spend_budget_afterwards(Resource::UploadBytes, &requester, bytes);
                    stored.records.push(record);
                }
                Err(error) if error.is_retryable() && personal.file_need == FileNeed::Required => {
                    return Err(error);
                }
                Err(_) => stored.has_refused_files = true,
            }
        }
        Ok(stored)
    }

    async fn store_mail_file(
        &self,
        site: &SiteId,
        conversation: ConversationId,
        file: &MailFile,
    ) -> Result<AttachmentRecord, ApiError> {
        let (desk, id) = (&self.context.desk, AttachmentId::from_uuid(Uuid::now_v7()));
        let pending = AttachmentRecord {
            id,
            site: site.clone(),
            conversation,
            file_name: String::new(),
            media_type: String::new(),
            size_bytes: 0,
            created_at: self.context.clock.now(),
            state: AttachmentState::Pending,
        };
        with_deadline(CALL_DEADLINE, "desk", desk.add_attachment_record(pending.clone())).await?;
        let storing = async {
            let storing = self.context.files.store_file(site, id, file.content.clone().into());
            let stored = measure_file_operation("put", id, storing).await;
            stored.map_err(|_| ApiError::unavailable("the attachment store is unavailable"))
        };
        with_deadline(STORE_FILE_DEADLINE, "attachment storage", storing).await?;
        let uploaded = AttachmentRecord {
            file_name: file.name.clone(),
            media_type: file.media_type.to_owned(),
            size_bytes: u32::try_from(file.content.len()).unwrap_or(u32::MAX),
            state: AttachmentState::Uploaded,
            ..pending
        };
        let advancing = desk.advance_attachment_record(uploaded.clone(), AttachmentState::Pending);
        with_deadline(CALL_DEADLINE, "desk", advancing).await.map(|()| uploaded)
    }

    pub(super) async fn mark_files(
        &self,
        files: &StoredMailFiles,
        from: AttachmentState,
        to: AttachmentState,
    ) -> Result<(), ApiError> {
        for record in &files.records {
            let changed = AttachmentRecord { state: to, ..record.clone() };
            let call = self.context.desk.advance_attachment_record(changed, from);
            with_deadline(CALL_DEADLINE, "desk", call).await?;
        }
        Ok(())
    }
}
