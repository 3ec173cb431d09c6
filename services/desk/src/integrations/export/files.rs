//! Reads the attachments and pictures of an export in parts.

use crate::conversations::attachments::find_checked_attachment;
use crate::integrations::import::audit_once_an_hour;
use crate::shared::api::ApiCall;
use crate::shared::error::DeskError;
use frontdesk_core::ids::AttachmentId;
use frontdesk_desk_core::sites::images::ImageKey;
use frontdesk_desk_rpc::checked_attachments::require_allowed_file;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use futures::TryStreamExt as _;

const PART_BYTES: usize = 2 * 1024 * 1024;
const NO_FILE: DeskError = DeskError::NotFound("file");

pub(super) async fn export_file(
    call: ApiCall,
    request: v1::ExportFileRequest,
) -> Result<v1::ExportFileResponse, DeskError> {
    audit_once_an_hour(&call, "files").await?;
    if let Ok(picture) = request.file_id.parse() {
        let content =
            call.desk.store.find_image(ImageKey::Uploaded(picture)).await?.ok_or(NO_FILE)?;
        return Ok(v1::ExportFileResponse { content, next_offset: 0 });
    }

    let id: AttachmentId = request.file_id.parse()?;
    let file = find_checked_attachment(&call.desk, call.site(), id).await?.ok_or(NO_FILE)?;
    require_allowed_file(file.verdict)?;
    let away = || ApiError::unavailable("the attachment store is unavailable");
    let mut body =
        call.files.open_file(call.site(), id).await.map_err(|_| away())?.ok_or(NO_FILE)?;

    // A store reads only from the start.
    let mut bytes_to_skip = request.offset as usize;
    let mut content = Vec::new();
    while content.len() < PART_BYTES
        && let Some(chunk) = body.chunks.try_next().await.map_err(|_| away())?
    {
        content.extend_from_slice(chunk.get(bytes_to_skip..).unwrap_or_default());
        bytes_to_skip = bytes_to_skip.saturating_sub(chunk.len());
    }
    content.truncate(PART_BYTES);

    let end = request.offset + content.len() as u32;
    let next_offset = if u64::from(end) < body.size_bytes { end } else { 0 };
    Ok(v1::ExportFileResponse { content, next_offset })
}
