//! Uploads and downloads: `POST /v1/conversations/{id}/attachments`, `GET /v1/attachments/{id}`.

use super::error::{HttpError, json_response};
use super::{authenticate_request, file_type};
use crate::audit;
use crate::gateway_state::{CALL_DEADLINE, GatewayState, with_deadline};
use crate::peer_address::PeerAddress;
use axum::Extension;
use axum::body::Body;
use axum::extract::{Path, State};
use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use frontdesk_core::audit::AuditAction;
use frontdesk_core::conversation::ConversationPhase;
use frontdesk_core::ids::{AttachmentId, ConversationId};
use frontdesk_core::principal::Principal;
use frontdesk_proto::v1;
use frontdesk_rpc::{ApiError, AttachmentRecord};
use percent_encoding::{NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};
use std::sync::Arc;
use std::time::Duration;
use uuid::Uuid;

const UPLOAD_DEADLINE: Duration = Duration::from_secs(60);
/// Maximum length of a file name in bytes.
const MAX_FILE_NAME_BYTES: usize = 200;
/// Prevents an opened file from running scripts, loading resources or being framed.
const DOWNLOAD_CSP: &str = "default-src 'none'; sandbox";

pub(super) async fn serve_attachment_upload(
    State(shared): State<Arc<GatewayState>>,
    Path(id): Path<String>,
    Extension(peer): Extension<PeerAddress>,
    headers: HeaderMap,
    body: Body,
) -> Result<Response, HttpError> {
    let principal = authenticate_request(&shared, peer, &headers).await?;
    let conversation: ConversationId = id.parse()?;
    check_conversation_open(&shared, &principal, conversation).await?;
    let name = parse_file_name(&headers)?;
    let _permit = shared
        .upload_permits
        .try_acquire()
        .map_err(|_| ApiError::unavailable("too many uploads at the same time, try again later"))?;
    let bytes = read_upload(&shared, body).await?;
    let media_type = file_type::detect_media_type(&bytes).ok_or_else(|| {
        let error = ApiError::InvalidArgument("this kind of file is not allowed".into());
        HttpError::with_status(StatusCode::UNSUPPORTED_MEDIA_TYPE, error)
    })?;
    let record = AttachmentRecord {
        id: AttachmentId::from_uuid(Uuid::now_v7()),
        site: principal.site,
        conversation,
        file_name: name,
        media_type: media_type.to_owned(),
        size_bytes: u32::try_from(bytes.len()).unwrap_or(u32::MAX),
        created_at: shared.now(),
    };
    store_attachment(&shared, &record, bytes).await?;
    let attachment = v1::Attachment {
        id: record.id.to_string(),
        name: record.file_name,
        media_type: record.media_type,
        size: record.size_bytes,
    };
    Ok(json_response(StatusCode::CREATED, &attachment))
}

/// Only participants may add files, and only while the conversation is open.
async fn check_conversation_open(
    shared: &GatewayState,
    principal: &Principal,
    id: ConversationId,
) -> Result<(), ApiError> {
    let call = shared.deps.sessions.read_conversation_summary(id, Some(principal.clone()));
    let summary = with_deadline(CALL_DEADLINE, "sessions", call).await?;
    match summary.phase {
        ConversationPhase::Closed { .. } => {
            Err(ApiError::InvalidState("the conversation is closed".into()))
        }
        _ => Ok(()),
    }
}

async fn read_upload(shared: &GatewayState, body: Body) -> Result<Bytes, HttpError> {
    let limit = shared.settings.attachment_max_bytes;
    let reading = axum::body::to_bytes(body, limit);
    match tokio::time::timeout(UPLOAD_DEADLINE, reading).await {
        Ok(Ok(bytes)) => Ok(bytes),
        Ok(Err(_)) => {
            let error = ApiError::InvalidArgument(format!("a file is at most {limit} bytes"));
            Err(HttpError::with_status(StatusCode::PAYLOAD_TOO_LARGE, error))
        }
        Err(_) => {
            let error = ApiError::InvalidArgument("the upload took too long".into());
            Err(HttpError::with_status(StatusCode::REQUEST_TIMEOUT, error))
        }
    }
}

/// Stores the bytes first, so that a record never refers to a missing file.
async fn store_attachment(
    shared: &GatewayState,
    record: &AttachmentRecord,
    bytes: Bytes,
) -> Result<(), ApiError> {
    let blobs = &shared.deps.blobs;
    with_deadline(
        UPLOAD_DEADLINE,
        "attachment storage",
        blobs.store_file(&record.site, record.id, bytes),
    )
    .await?;
    let adding = shared.deps.desk.add_attachment_record(record.clone());
    let result = with_deadline(CALL_DEADLINE, "desk", adding).await;
    if result.is_err()
        && let Err(error) = blobs.delete_file(&record.site, record.id).await
    {
        tracing::warn!(
            event = "files.orphan_left",
            attachment = %record.id,
            %error,
            "failed to delete the file of a failed upload, it stays unused in the file store"
        );
    }
    result
}

/// Whether the character is in Unicode's Bidi_Control. Such characters are invisible but change the
/// reading direction, so they can disguise a file's extension (`invoice\u{202E}fdp.exe`).
const fn changes_text_direction(c: char) -> bool {
    matches!(c, '\u{061C}' | '\u{200E}' | '\u{200F}' | '\u{202A}'..='\u{202E}' | '\u{2066}'..='\u{2069}')
}

/// The file name in `X-File-Name` (percent-encoded UTF-8). Directories and disguising characters
/// are removed.
pub(super) fn parse_file_name(headers: &HeaderMap) -> Result<String, ApiError> {
    let raw = match headers.get("x-file-name") {
        Some(value) => value.to_str().map_err(|_| malformed_file_name_error())?,
        None => "",
    };
    let decoded = percent_decode_str(raw).decode_utf8().map_err(|_| malformed_file_name_error())?;
    let last = decoded.rsplit(['/', '\\']).next().unwrap_or_default();
    let is_visible = |c: &char| !c.is_control() && !changes_text_direction(*c);
    let mut name: String = last.chars().filter(is_visible).collect();
    let mut end = name.len().min(MAX_FILE_NAME_BYTES);
    while !name.is_char_boundary(end) {
        end -= 1;
    }
    name.truncate(end);
    let name = name.trim();
    Ok(if name.is_empty() || name.chars().all(|c| c == '.') { "file".into() } else { name.into() })
}

fn malformed_file_name_error() -> ApiError {
    ApiError::InvalidArgument("X-File-Name is not percent-encoded UTF-8".into())
}

pub(super) async fn serve_attachment_download(
    State(shared): State<Arc<GatewayState>>,
    Path(id): Path<String>,
    Extension(peer): Extension<PeerAddress>,
    headers: HeaderMap,
) -> Result<Response, HttpError> {
    let principal = authenticate_request(&shared, peer, &headers).await?;
    let id: AttachmentId = id.parse()?;
    let not_found = || ApiError::NotFound(format!("attachment {id}"));
    let call = shared.deps.desk.find_attachment_record(&principal.site, id);
    let record = with_deadline(CALL_DEADLINE, "desk", call).await?.ok_or_else(not_found)?;
    let call = shared
        .deps
        .sessions
        .read_conversation_summary(record.conversation, Some(principal.clone()));
    let summary =
        with_deadline(CALL_DEADLINE, "sessions", call).await.map_err(|error| match error {
            // A file of somebody else is reported as missing.
            ApiError::NotFound(_) => not_found(),
            other => other,
        })?;
    audit::record_every_access_unless_own(
        &shared,
        &principal,
        peer,
        AuditAction::READ_CONVERSATION,
        &summary,
    )
    .await?;
    let reading = shared.deps.blobs.read_file(&principal.site, id);
    let bytes = with_deadline(UPLOAD_DEADLINE, "attachment storage", reading)
        .await?
        .ok_or_else(not_found)?;
    let media_type = match record.media_type.as_str() {
        "text/plain" => "text/plain; charset=utf-8",
        other => other,
    };
    let mut response = bytes.into_response();
    let headers = response.headers_mut();
    for (name, value) in [
        (header::CONTENT_TYPE, media_type),
        (header::CONTENT_DISPOSITION, &content_disposition(&record.file_name)),
        (header::CONTENT_SECURITY_POLICY, DOWNLOAD_CSP),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
        (header::CACHE_CONTROL, "private, no-store"),
    ] {
        let value = HeaderValue::from_str(value).map_err(|_| {
            ApiError::Internal(format!("the header {name} of attachment {id} is invalid"))
        })?;
        headers.insert(name, value);
    }
    Ok(response)
}

/// Writes the header of RFC 6266: an ASCII name for old clients, and the real name (RFC 8187) for
/// others.
pub(super) fn content_disposition(name: &str) -> String {
    let plain = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '-' | '_' | ' ');
    let ascii: String = name.chars().map(|c| if plain(c) { c } else { '_' }).collect();
    let encoded = utf8_percent_encode(name, NON_ALPHANUMERIC);
    format!("attachment; filename=\"{ascii}\"; filename*=UTF-8''{encoded}")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse_raw_file_name(raw: &str) -> Result<String, ApiError> {
        let mut headers = HeaderMap::new();
        headers.insert("x-file-name", HeaderValue::from_str(raw).unwrap());
        parse_file_name(&headers)
    }

    #[test]
    fn file_names_lose_paths_and_invisible_characters() {
        for (raw, expected) in [
            ("a.png", "a.png"),
            ("..%2F..%2Fetc%2Fpasswd", "passwd"),
            ("C%3A%5Cx%5Cy.txt", "y.txt"),
            ("%E4%BD%A0%E5%A5%BD.txt", "你好.txt"),
            ("a%0D%0AX%3A%201.txt", "aX: 1.txt"),
            ("invoice%E2%80%AEfdp.exe", "invoicefdp.exe"),
            ("..", "file"),
            ("", "file"),
        ] {
            assert_eq!(parse_raw_file_name(raw).unwrap(), expected, "{raw}");
        }
        assert!(parse_raw_file_name("%FF").is_err());
        assert!(parse_raw_file_name(&"%C3%A4".repeat(150)).unwrap().len() <= MAX_FILE_NAME_BYTES);
    }

    #[test]
    fn content_disposition_cannot_be_escaped() {
        let value = content_disposition("a\"; filename=b.html; 你.png");
        assert!(value.starts_with("attachment; filename=\"a__ filename_b.html_ _.png\""));
        assert!(HeaderValue::from_str(&value).is_ok());
    }
}
