//! The steps of an upload: add a pending record, store the bytes, complete the record, and check
//! the conversation again. Stored bytes must always have a record.
//!
//! An erasure first marks the conversation as erased and then lists its complete records. So either
//! it finds the file, or the last check finds the conversation erased.

use crate::admission::http_error::HttpError;
use crate::admission::limiter::LimitPermit;
use crate::deps::with_deadline;
use crate::identity::queue_limit::load_readable_summary;
use crate::pages::files::upload_body::{UploadBody, unfinished_upload_error};
use crate::pages::state::PagesState;
use axum::http::StatusCode;
use frontdesk_conversation::ConversationPhase;
use frontdesk_conversation::content::files::draft_conversation_id;
use frontdesk_core::ids::{AttachmentId, ConversationId};
use frontdesk_core::principal::{Principal, UserRole};
use frontdesk_core::rejection;
use frontdesk_desk_core::sites::configuration::{
    AttachmentRecord, AttachmentState, UNSENT_ATTACHMENT_LIFETIME,
};
use frontdesk_rpc::ApiError;
use frontdesk_telemetry::traces;
use futures::{StreamExt as _, stream};
use std::io;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::timeout;
use uuid::Uuid;

/// Even an upload that makes progress must end before the sweep removes its pending record.
const UPLOAD_DEADLINE: Duration =
    UNSENT_ATTACHMENT_LIFETIME.to_duration().saturating_sub(Duration::from_secs(10 * 60));
/// The storage of files is no role, so its calls have no deadline of their own.
const DELETE_FILE_DEADLINE: Duration = Duration::from_secs(5);

pub(crate) struct FileUpload {
    pub(crate) shared: Arc<PagesState>,
    pub(crate) uploader: Principal,
    pub(crate) conversation: ConversationId,
    pub(crate) file_name: String,
}

impl FileUpload {
    /// Runs in a task of its own, so that it also cleans up after the client has left.
    pub(crate) async fn run_upload(
        self,
        mut body: UploadBody,
        place: LimitPermit,
    ) -> Result<AttachmentRecord, HttpError> {
        let tracker = self.shared.tasks.clone();
        let trace = traces::current_trace_scope();
        let uploading = async move {
            let result = self.store_or_clean_up(&mut body).await;
            body.skip_remaining_chunks().await;
            drop(place);
            result
        };
        let task = tracker.spawn("gateway.upload", traces::run_in_trace_scope(trace, uploading));
        task.await.map_err(|error| ApiError::Internal(format!("the upload failed: {error}")))?
    }

    async fn store_or_clean_up(
        &self,
        body: &mut UploadBody,
    ) -> Result<AttachmentRecord, HttpError> {
        self.check_file_extension().await?;
        body.admit_declared_size()?;
        let pending = self.add_pending_record().await?;
        let uploaded = match self.store_bytes(&pending, body).await {
            Ok(uploaded) => uploaded,
            Err(error) => {
                // The record stays for the sweep, because a write that timed out may still happen.
                warn_if_not_removed(&pending, self.delete_bytes(&pending).await);
                return Err(error);
            }
        };

        if let Err(error) = self.complete_record(&uploaded).await {
            warn_if_not_removed(&uploaded, self.delete_bytes_and_record(&uploaded).await);
            return Err(error.into());
        }
        Ok(uploaded)
    }

    /// The name decides which program opens a download, so the site restricts names.
    async fn check_file_extension(&self) -> Result<(), HttpError> {
        let site = self.shared.deps.find_site(&self.uploader.site).await?;
        let Some(site) = site.filter(|site| !site.privacy.accepts_file_name(&self.file_name))
        else {
            return Ok(());
        };
        let accepted = site.privacy.file_extensions.join(", ");
        let error =
            ApiError::InvalidArgument(format!("the site accepts only these files: {accepted}"));
        Err(HttpError::with_status(StatusCode::UNSUPPORTED_MEDIA_TYPE, error))
    }

    async fn add_pending_record(&self) -> Result<AttachmentRecord, ApiError> {
        let record = AttachmentRecord {
            id: AttachmentId::from_uuid(Uuid::now_v7()),
            site: self.uploader.site.clone(),
            conversation: self.conversation,
            file_name: String::new(),
            media_type: String::new(),
            size_bytes: 0,
            created_at: self.shared.now(),
            state: AttachmentState::Pending,
            is_from_staff: self.uploader.agent_id().is_some(),
        };
        self.shared.deps.desk.add_attachment_record(record.clone()).await?;
        Ok(record)
    }

    /// Returns the record that describes the stored file.
    async fn store_bytes(
        &self,
        pending: &AttachmentRecord,
        body: &mut UploadBody,
    ) -> Result<AttachmentRecord, HttpError> {
        let mut rejection = None;
        let chunks =
            stream::try_unfold((&mut *body, &mut rejection), |(body, rejection)| async move {
                match body.read_chunk().await {
                    Ok(chunk) => Ok(chunk.map(|chunk| (chunk, (body, rejection)))),
                    Err(error) => {
                        *rejection = Some(error);
                        Err(io::Error::other("the upload was rejected"))
                    }
                }
            });

        let storing = self.shared.deps.blobs.store_file(&pending.site, pending.id, chunks.boxed());
        let stored = timeout(UPLOAD_DEADLINE, storing).await;
        if let Some(rejection) = rejection {
            return Err(rejection);
        }

        stored.map_err(|_| unfinished_upload_error())??;
        // Keeps the file's name out of the database if the conversation was erased meanwhile.
        check_conversation_open(&self.shared, &self.uploader, self.conversation).await?;
        Ok(AttachmentRecord {
            file_name: self.file_name.clone(),
            media_type: body.media_type().to_owned(),
            size_bytes: u32::try_from(body.received_bytes()).unwrap_or(u32::MAX),
            created_at: self.shared.now(),
            state: AttachmentState::Uploaded,
            ..pending.clone()
        })
    }

    async fn complete_record(&self, uploaded: &AttachmentRecord) -> Result<(), ApiError> {
        let desk = &self.shared.deps.desk;
        desk.advance_attachment_record(uploaded.clone(), AttachmentState::Pending).await?;
        check_conversation_open(&self.shared, &self.uploader, self.conversation).await
    }

    async fn delete_bytes(&self, record: &AttachmentRecord) -> Result<(), ApiError> {
        let deleting = self.shared.deps.blobs.delete_file(&record.site, record.id);
        with_deadline(DELETE_FILE_DEADLINE, "attachment storage", deleting).await
    }

    async fn delete_bytes_and_record(&self, record: &AttachmentRecord) -> Result<(), ApiError> {
        self.delete_bytes(record).await?;
        self.shared.deps.desk.remove_attachment_records(&record.site, vec![record.id]).await
    }
}

fn warn_if_not_removed(record: &AttachmentRecord, removal: Result<(), ApiError>) {
    if let Err(error) = removal {
        tracing::warn!(
            event = "files.cleanup_postponed",
            attachment = %record.id,
            %error,
            "failed to remove a failed upload, the desk removes it in an hour"
        );
    }
}

/// Only participants may add files, and a visitor only while the conversation is open. The staff
/// may also upload files for a new one, and for a note or a reply in a resolved one.
pub(crate) async fn check_conversation_open(
    shared: &PagesState,
    principal: &Principal,
    id: ConversationId,
) -> Result<(), ApiError> {
    if principal.role != UserRole::Visitor && id == draft_conversation_id(principal) {
        return Ok(());
    }

    let summary = load_readable_summary(&shared.deps, principal, id).await?;
    let is_closed_to_uploader = principal.role == UserRole::Visitor || summary.erased;
    match summary.phase {
        ConversationPhase::Resolved { .. } if is_closed_to_uploader => {
            Err(ApiError::InvalidState(rejection::CONVERSATION_RESOLVED.into()))
        }
        _ => Ok(()),
    }
}
