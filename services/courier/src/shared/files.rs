//! Stores the files of every channel as an upload does: the record exists before the first byte, and
//! the desk's sweep removes whatever no message names.

use crate::CourierContext;
use bytes::Bytes;
use frontdesk_conversation::content::files::file_name::clean_file_name;
use frontdesk_conversation::content::files::file_type::FileTypeDetector;
use frontdesk_conversation::{Attachment, MAX_ATTACHMENTS, MAX_RECEIVED_ATTACHMENTS};
use frontdesk_core::format::DataFormat;
use frontdesk_core::ids::{AttachmentId, ConversationId, SiteId};
use frontdesk_desk_core::sites::configuration::{AttachmentRecord, AttachmentState, SiteConfig};
use frontdesk_desk_rpc::checked_attachments::require_allowed_file;
use frontdesk_desk_rpc::desk::find_attachment_patiently;
use frontdesk_desk_store::attachments::measure_file_operation;
use frontdesk_rpc::{ApiError, is_format_active, with_deadline};
use futures::TryStreamExt as _;
use futures::future::{join_all, try_join_all};
use std::time::Duration;
use uuid::Uuid;

const STORE_FILE_DEADLINE: Duration = Duration::from_secs(60);
/// Each file needs several round trips, and a message may have hundreds.
const FILES_AT_ONCE: usize = 4;

/// Version 0.1 rejects a received message with more than ten files.
pub(crate) fn max_files_of_message() -> usize {
    if is_format_active(DataFormat::SECOND) { MAX_RECEIVED_ATTACHMENTS } else { MAX_ATTACHMENTS }
}

pub(crate) struct NewFile {
    pub(crate) name: String,
    pub(crate) media_type: &'static str,
    pub(crate) content: Bytes,
}

impl NewFile {
    /// The bytes decide the type.
    pub(crate) fn examine(claimed_name: &str, content: Bytes) -> Self {
        let mut detector = FileTypeDetector::default();
        content.chunks(64 * 1024).for_each(|chunk| detector.examine_chunk(chunk));
        Self { name: clean_file_name(claimed_name), media_type: detector.media_type(), content }
    }
}

/// The handling of a message whose files cannot be stored at the moment.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum FileNeed {
    /// The message waits.
    Required,
    /// The message has waited long enough, and is appended without them.
    Optional,
}

#[derive(Default)]
pub(crate) struct StoredFiles {
    pub(crate) records: Vec<AttachmentRecord>,
    pub(crate) has_rejected_files: bool,
}

impl StoredFiles {
    pub(crate) fn to_attachments(&self) -> Vec<Attachment> {
        let to_attachment = |record: &AttachmentRecord| Attachment {
            id: record.id,
            name: record.file_name.as_str().into(),
            media_type: record.media_type.as_str().into(),
            size: record.size_bytes,
        };
        self.records.iter().map(to_attachment).collect()
    }

    pub(crate) async fn change_state(
        &self,
        context: &CourierContext,
        from: AttachmentState,
        to: AttachmentState,
    ) -> Result<(), ApiError> {
        for records in self.records.chunks(FILES_AT_ONCE) {
            let mut changes = Vec::new();
            for record in records {
                let changed = AttachmentRecord { state: to, ..record.clone() };
                changes.push(context.desk.advance_attachment_record(changed, from));
            }
            try_join_all(changes).await?;
        }
        Ok(())
    }
}

/// The destination of files. The caller checks the sender's budget first, so that files can wait
/// for it instead of being left out.
pub(crate) struct FileIntake<'a> {
    pub(crate) site: &'a SiteConfig,
    pub(crate) conversation: ConversationId,
    pub(crate) need: FileNeed,
}

impl FileIntake<'_> {
    pub(crate) async fn store_files(
        &self,
        context: &CourierContext,
        files: &[NewFile],
    ) -> Result<StoredFiles, ApiError> {
        let Self { site, conversation, need } = *self;
        let mut stored = StoredFiles::default();
        let mut accepted = Vec::new();
        for file in files {
            if accepted.len() < max_files_of_message() && site.privacy.accepts_file_name(&file.name)
            {
                accepted.push(file);
            } else {
                stored.has_rejected_files = true;
            }
        }

        for files in accepted.chunks(FILES_AT_ONCE) {
            let mut storing = Vec::new();
            for file in files {
                storing.push(store_file(context, &site.id, conversation, file));
            }
            for result in join_all(storing).await {
                match result {
                    Ok(record) => stored.records.push(record),
                    Err(error) if error.is_retryable() && need == FileNeed::Required => {
                        return Err(error);
                    }
                    Err(_) => stored.has_rejected_files = true,
                }
            }
        }
        Ok(stored)
    }
}

pub(crate) async fn store_file(
    context: &CourierContext,
    site: &SiteId,
    conversation: ConversationId,
    file: &NewFile,
) -> Result<AttachmentRecord, ApiError> {
    let desk = &context.desk;
    let id = AttachmentId::from_uuid(Uuid::now_v7());
    let pending = AttachmentRecord {
        id,
        site: site.clone(),
        conversation,
        file_name: String::new(),
        media_type: String::new(),
        size_bytes: 0,
        created_at: context.clock.now(),
        state: AttachmentState::Pending,
        is_from_staff: false,
    };

    desk.add_attachment_record(pending.clone()).await?;
    let storing = async {
        let storing = context.files.store_file(site, id, file.content.clone().into());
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
    desk.advance_attachment_record(uploaded.clone(), AttachmentState::Pending)
        .await
        .map(|()| uploaded)
}

/// Fails unless the virus scanner allows the file. `is_file_withheld` recognises these errors.
pub(crate) async fn read_file(
    context: &CourierContext,
    site: &SiteId,
    id: AttachmentId,
) -> Result<Bytes, ApiError> {
    let checked = find_attachment_patiently(&*context.desk, site, id).await?;
    require_allowed_file(checked.ok_or_else(|| ApiError::NotFound("file".into()))?.verdict)?;

    let away = || ApiError::unavailable("the attachment store is unavailable");
    let reading = async {
        let body = context.files.open_file(site, id).await.map_err(|_| away())?;
        let chunks = body.ok_or_else(|| ApiError::NotFound("file".into()))?.chunks;
        Ok(chunks.try_collect::<Vec<_>>().await.map_err(|_| away())?.concat().into())
    };
    with_deadline(STORE_FILE_DEADLINE, "attachment storage", reading).await
}
