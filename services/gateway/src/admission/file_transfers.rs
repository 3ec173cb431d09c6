//! The rules that uploads and downloads have in common.

use super::state::AdmissionState;
use crate::admission::limiter::LimitPermit;
use crate::deps::{FileChunks, with_deadline};
use frontdesk_core::limits::{Requester, Resource};
use frontdesk_desk_core::sites::configuration::AttachmentRecord;
use frontdesk_desk_rpc::checked_attachments::{CheckedAttachment, require_allowed_file};
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use std::sync::Arc;
use std::time::Duration;

/// A transfer ends unless it moves `PROGRESS_BYTES` within `PROGRESS_DEADLINE`. This is 550 bytes a
/// second, so the slowest mobile network is fast enough, and a trickle does not keep its place.
pub(crate) const PROGRESS_BYTES: usize = 16 * 1024;
pub(crate) const PROGRESS_DEADLINE: Duration = Duration::from_secs(30);
/// Longer than the file store's own limit, so that its error reaches the log.
const OPEN_FILE_DEADLINE: Duration = Duration::from_secs(25);

/// Counts one download. Put it into the extensions of the response. The listener then keeps it
/// until the last byte has left, and ends a download that makes no progress.
#[derive(Clone)]
pub(crate) struct DownloadPlace {
    _permit: Arc<LimitPermit>,
}

impl DownloadPlace {
    pub(crate) fn reserve(
        shared: &AdmissionState,
        requester: &Requester,
    ) -> Result<Self, ApiError> {
        Ok(Self { _permit: Arc::new(shared.limiter.hold(Resource::Downloads, requester, 1)?) })
    }
}

/// `None` when the file has been deleted. Fails unless the virus scanner allows the file.
pub(crate) async fn open_attachment(
    shared: &AdmissionState,
    file: &CheckedAttachment,
) -> Result<Option<FileChunks<'static>>, ApiError> {
    require_allowed_file(file.verdict)?;
    let opening = shared.deps.blobs.open_file(&file.record.site, file.record.id);
    with_deadline(OPEN_FILE_DEADLINE, "attachment storage", opening).await
}

pub(crate) fn attachment_to_proto(file: AttachmentRecord) -> v1::Attachment {
    v1::Attachment {
        id: file.id.to_string(),
        name: file.file_name,
        media_type: file.media_type,
        size: file.size_bytes,
    }
}
