//! The rules of uploads and downloads, and their HTTP routes: `POST
//! /v1/conversations/{id}/attachments` and `GET /v1/attachments/{id}`.

use crate::admission::file_transfers::{DownloadPlace, attachment_to_proto, open_attachment};
use crate::admission::http_error::{HttpError, json_response};
use crate::admission::peer_address::PeerAddress;
use crate::deps::FileChunks;
use crate::identity::audit;
use crate::identity::http_callers::{ConversationCaller, authenticate_participant};
use crate::identity::queue_limit::load_readable_summary;
use crate::pages::files::upload::{FileUpload, check_conversation_open};
use crate::pages::files::upload_body::{UploadBody, UploadSource, unfinished_upload_error};
use crate::pages::state::PagesState;
use axum::Extension;
use axum::body::Body;
use axum::extract::{Path, Query, State};
use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use frontdesk_conversation::content::files::draft_conversation_id;
use frontdesk_conversation::content::files::file_name::clean_file_name;
use frontdesk_conversation::{ConversationSummary, EventBody};
use frontdesk_conversation_proto::decode_event;
use frontdesk_conversation_rpc::api::sessions::EventPageQuery;
use frontdesk_core::ids::{AttachmentId, ConversationId, Seq, SiteId};
use frontdesk_core::limits::{Requester, Resource};
use frontdesk_core::principal::Principal;
use frontdesk_desk_core::access::audit::AuditAction;
use frontdesk_desk_core::access::identity::sign_in_settings::ApiKeyScope;
use frontdesk_desk_core::sites::configuration::{AttachmentRecord, AttachmentState};
use frontdesk_desk_rpc::checked_attachments::{CheckedAttachment, require_allowed_file};
use frontdesk_rpc::ApiError;
use futures::{StreamExt as _, TryStreamExt as _};
use percent_encoding::{NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};
use std::sync::Arc;

/// Prevents an opened file from running scripts, loading resources or being framed.
const DOWNLOAD_CSP: &str = "default-src 'none'; base-uri 'none'; frame-ancestors 'none'; sandbox";
const EVENTS_PER_PAGE: u32 = 100;

pub(crate) async fn serve_attachment_upload(
    State(shared): State<Arc<PagesState>>,
    Path(id): Path<String>,
    Extension(peer): Extension<PeerAddress>,
    headers: HeaderMap,
    body: Body,
) -> Result<Response, HttpError> {
    let caller = authenticate_participant(&shared, peer, &headers, ApiKeyScope::Send).await?;
    let length = headers.get(header::CONTENT_LENGTH);
    let source = UploadSource {
        file_name: parse_file_name(&headers)?,
        declared_bytes: length.and_then(|value| value.to_str().ok()?.parse().ok()),
        chunks: body.into_data_stream().map_err(|_| unfinished_upload_error()).boxed(),
    };
    let record = store_upload(shared, caller, &id, source).await?;
    Ok(json_response(StatusCode::CREATED, &attachment_to_proto(record)))
}

pub(super) async fn store_upload(
    shared: Arc<PagesState>,
    caller: ConversationCaller,
    conversation_id: &str,
    source: UploadSource,
) -> Result<AttachmentRecord, HttpError> {
    let ConversationCaller { principal, scope, peer } = caller;
    let conversation: ConversationId = if conversation_id == "new" {
        draft_conversation_id(&principal)
    } else {
        conversation_id.parse()?
    };
    scope.check_conversation(conversation)?;
    check_conversation_open(&shared, &principal, conversation).await?;

    let requester = peer.signed_in_requester(&principal).with_conversation(conversation);
    let place = shared.limiter.hold(Resource::Uploads, &requester, 1)?;
    let UploadSource { file_name, declared_bytes, chunks } = source;
    let body = UploadBody::new(shared.clone(), requester, declared_bytes, chunks);
    let upload = FileUpload { shared, uploader: principal, conversation, file_name };
    upload.run_upload(body, place).await
}

/// The file name in `X-File-Name` (percent-encoded UTF-8). Directories and disguising characters
/// are removed.
pub(crate) fn parse_file_name(headers: &HeaderMap) -> Result<String, ApiError> {
    let malformed = || ApiError::InvalidArgument("X-File-Name is not percent-encoded UTF-8".into());
    let raw = match headers.get("x-file-name") {
        Some(value) => value.to_str().map_err(|_| malformed())?,
        None => "",
    };
    let decoded = percent_decode_str(raw).decode_utf8().map_err(|_| malformed())?;
    Ok(clean_file_name(&decoded))
}

/// For a link whose signature the courier has checked.
pub(crate) async fn serve_linked_file(
    shared: &Arc<PagesState>,
    requester: Requester,
    site: &SiteId,
    id: AttachmentId,
) -> Result<Response, HttpError> {
    let not_found = || ApiError::NotFound("link".into());
    let file = shared.deps.desk.find_checked_attachment(site, id).await?.ok_or_else(not_found)?;
    require_allowed_file(file.verdict)?;
    let record = &file.record;
    let requester = requester.with_conversation(record.conversation);
    let place = DownloadPlace::reserve(shared, &requester)?;
    shared.limiter.spend(Resource::DownloadBytes, &requester, record.size_bytes.into())?;
    let chunks = open_attachment(shared, &file).await?.ok_or_else(not_found)?;
    Ok((Extension(place), download_headers(record)?, Body::from_stream(chunks)).into_response())
}

/// With `?verdict`, the same readers get the verdict of the virus scanner instead of the file.
pub(crate) async fn serve_attachment_download(
    State(shared): State<Arc<PagesState>>,
    Path(id): Path<String>,
    Query(query): Query<Vec<(String, String)>>,
    Extension(peer): Extension<PeerAddress>,
    headers: HeaderMap,
) -> Result<Response, HttpError> {
    let caller = authenticate_participant(&shared, peer, &headers, ApiKeyScope::Read).await?;
    let readable = find_readable_file(&shared, caller, &id).await?;
    if query.iter().any(|(name, _)| name == "verdict") {
        let verdict = serde_json::json!({ "verdict": readable.file.verdict });
        let answer = json_response(StatusCode::OK, &verdict);
        return Ok(([(header::CACHE_CONTROL, "private, no-store")], answer).into_response());
    }

    let (record, place, chunks) = readable.open_for_download(&shared).await?;
    Ok((Extension(place), download_headers(&record)?, Body::from_stream(chunks)).into_response())
}

/// A file that the caller may read, unless the virus scanner withholds it.
pub(super) struct ReadableFile {
    caller: ConversationCaller,
    requester: Requester,
    file: CheckedAttachment,
    summary: ConversationSummary,
    place: DownloadPlace,
}

pub(super) async fn find_readable_file(
    shared: &PagesState,
    caller: ConversationCaller,
    attachment_id: &str,
) -> Result<ReadableFile, HttpError> {
    let principal = &caller.principal;
    let id: AttachmentId = attachment_id.parse()?;
    let not_found = || missing_file_error(id);
    let file = shared.deps.desk.find_checked_attachment(&principal.site, id).await?;
    let file = file.ok_or_else(not_found)?;
    let conversation = file.record.conversation;
    caller.scope.check_conversation(conversation).map_err(|_| not_found())?;

    let summary = load_readable_summary(&shared.deps, principal, conversation).await;
    let summary = summary.map_err(|error| match error {
        // A file of somebody else is reported as missing.
        ApiError::NotFound(_) => not_found(),
        other => other,
    })?;
    let requester = caller.peer.signed_in_requester(principal).with_conversation(conversation);
    let place = DownloadPlace::reserve(shared, &requester)?;
    if !may_read_file(shared, principal, &requester, &file.record).await? {
        return Err(not_found().into());
    }
    Ok(ReadableFile { caller, requester, file, summary, place })
}

impl ReadableFile {
    pub(super) async fn open_for_download(
        self,
        shared: &PagesState,
    ) -> Result<(AttachmentRecord, DownloadPlace, FileChunks<'static>), HttpError> {
        let Self { caller, requester, file, summary, place } = self;
        // A file that is withheld must neither use up the budget nor appear in the audit log.
        require_allowed_file(file.verdict)?;
        shared.limiter.spend(Resource::DownloadBytes, &requester, file.record.size_bytes.into())?;

        let action = AuditAction::DOWNLOAD_FILE;
        audit::record_conversation_read(shared, &caller.principal, caller.peer, action, &summary)
            .await?;
        let chunks = open_attachment(shared, &file).await?;
        let chunks = chunks.ok_or_else(|| missing_file_error(file.record.id))?;
        Ok((file.record, place, chunks))
    }
}

fn missing_file_error(id: AttachmentId) -> ApiError {
    ApiError::NotFound(format!("attachment {id}"))
}

/// The reader must have access to the conversation. A visitor gets a file only while a message shows
/// it, and so no email's source, and none of a note, a draft or a scheduled reply.
async fn may_read_file(
    shared: &PagesState,
    reader: &Principal,
    requester: &Requester,
    file: &AttachmentRecord,
) -> Result<bool, ApiError> {
    let is_own_upload = !file.is_from_staff && file.state != AttachmentState::Sent;
    if is_own_upload || reader.agent_id().is_some() {
        return Ok(true);
    }

    let mut page_end = Some(Seq::ZERO);
    while let Some(end) = page_end {
        let query = EventPageQuery::forwards(file.conversation, reader, end, EVENTS_PER_PAGE);
        let page = shared
            .deps
            .sessions
            .read_event_page(EventPageQuery { backwards: true, ..query })
            .await?;
        let bytes: usize = page.events.iter().map(|entry| entry.encoded_event.len()).sum();
        shared.limiter.spend(Resource::DownloadBytes, requester, bytes as u64)?;

        for event in page.events.iter().flat_map(|e| decode_event(&e.encoded_event, e.previous_seq))
        {
            if let EventBody::Message { attachments, .. } = &event.body
                && attachments.iter().any(|shown| shown.id == file.id)
            {
                return Ok(true);
            }
        }
        page_end = page.events.first().filter(|_| page.has_more).map(|oldest| oldest.seq);
    }
    Ok(false)
}

fn download_headers(record: &AttachmentRecord) -> Result<HeaderMap, ApiError> {
    let media_type = match record.media_type.as_str() {
        "text/plain" => "text/plain; charset=utf-8",
        other => other,
    };
    let mut headers = HeaderMap::new();
    for (name, value) in [
        (header::CONTENT_TYPE, media_type),
        (header::CONTENT_LENGTH, &record.size_bytes.to_string()),
        (header::CONTENT_DISPOSITION, &content_disposition(&record.file_name)),
        (header::CONTENT_SECURITY_POLICY, DOWNLOAD_CSP),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
        (header::CACHE_CONTROL, "private, no-store"),
    ] {
        let value = HeaderValue::from_str(value).map_err(|_| {
            ApiError::Internal(format!("the header {name} of attachment {} is invalid", record.id))
        })?;
        headers.insert(name, value);
    }
    Ok(headers)
}

/// Writes the header of RFC 6266: an ASCII name for old clients, and the real name (RFC 8187) for
/// others.
pub(crate) fn content_disposition(name: &str) -> String {
    let plain = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '-' | '_' | ' ');
    let ascii: String = name.chars().map(|c| if plain(c) { c } else { '_' }).collect();
    let encoded = utf8_percent_encode(name, NON_ALPHANUMERIC);
    format!("attachment; filename=\"{ascii}\"; filename*=UTF-8''{encoded}")
}

#[cfg(test)]
mod tests {
    use super::*;
    use frontdesk_conversation::content::files::file_name::MAX_FILE_NAME_BYTES;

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
