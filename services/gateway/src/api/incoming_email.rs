//! `POST /v1/email`: a mail server hands over one email. It must get a success only after the email
//! is stored, and 413 or 422 only if another attempt cannot help.

use super::state::ApiState;
use crate::admission::http_error::{HttpError, json_response};
use crate::admission::peer_address::PeerAddress;
use crate::identity::http_callers::authenticate_request;
use crate::identity::postpone_if_suspended;
use crate::identity::tokens::VerifiedToken;
use crate::pages::files::upload_body::unfinished_upload_error;
use axum::Extension;
use axum::body::Body;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::Response;
use frontdesk_core::limits::{Requester, Resource};
use frontdesk_desk_core::access::identity::sign_in_settings::ApiKeyScope;
use frontdesk_desk_core::channels::email::incoming::MAX_INCOMING_EMAIL_BYTES;
use frontdesk_desk_rpc::incoming_email::{EmailReceipt, RawEmail};
use frontdesk_rpc::ApiError;
use frontdesk_runtime::tasks::spawn;
use futures::StreamExt as _;
use serde_json::json;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::timeout;

/// A client that is still sending may miss the rejection if the connection closes, and would try
/// again for days. So an email that is too large is read up to here, but not kept.
const MAX_DISCARDED_BYTES: usize = 4 * MAX_INCOMING_EMAIL_BYTES;
const MAX_SMALL_EMAIL_BYTES: usize = 1024 * 1024;
const BODY_DEADLINE: Duration = Duration::from_secs(300);

pub(crate) async fn serve_incoming_email(
    State(shared): State<Arc<ApiState>>,
    Extension(peer): Extension<PeerAddress>,
    headers: HeaderMap,
    body: Body,
) -> Result<Response, HttpError> {
    let VerifiedToken { principal: caller, basis, .. } =
        authenticate_request(&shared, peer, &headers).await.map_err(postpone_if_suspended)?;
    let log_denial = |error: &ApiError| {
        shared.security_log.log_rejection(peer.ip, Some(&caller), "email", error);
    };
    basis.check_scope(ApiKeyScope::Email).inspect_err(log_denial)?;

    // The caller can write in the name of any address, which no person may.
    if basis.api_key_id().is_none() {
        let reason = "only an API key with the scope `email` may do this";
        let error = ApiError::Forbidden(reason.into());
        log_denial(&error);
        return Err(error.into());
    }

    let media_type = headers.get(header::CONTENT_TYPE).and_then(|value| value.to_str().ok());
    if !media_type.is_some_and(|value| value.to_ascii_lowercase().starts_with("message/rfc822")) {
        let error = ApiError::InvalidArgument("the Content-Type must be message/rfc822".into());
        return Err(HttpError::with_status(StatusCode::UNSUPPORTED_MEDIA_TYPE, error));
    }

    let announced = headers.get(header::CONTENT_LENGTH).and_then(|value| value.to_str().ok());
    let announced_bytes = announced.and_then(|value| value.parse().ok()).unwrap_or(0);
    // With `Expect: 100-continue`, the client has not begun to send.
    if announced_bytes > MAX_INCOMING_EMAIL_BYTES && headers.contains_key(header::EXPECT) {
        return Err(too_large_error());
    }

    let requester = peer.signed_in_requester(&caller);
    let place = shared.limiter.hold(Resource::EmailUploads, &requester, 1)?;
    let reading =
        timeout(BODY_DEADLINE, read_email_body(&shared, &requester, body, announced_bytes));
    let email = reading.await.map_err(|_| unfinished_upload_error())??;
    let is_large = email.bytes.len() > MAX_SMALL_EMAIL_BYTES;
    let courier = shared.deps.courier.incoming_email.clone();
    let site = caller.site.clone();
    let receiving = async move {
        let _place = place;
        courier.receive_email(&site, email).await
    };
    // Encoding a large email for another process takes so long that the limit on a network's busy
    // time would close the socket. The budget for the emails' bytes bounds this work instead.
    let receipt = if is_large {
        let ended = spawn("gateway.large_email", receiving).await;
        ended.map_err(|_| ApiError::unavailable("the email was not handed over"))??
    } else {
        receiving.await?
    };

    let outcome: &str = (&receipt).into();
    let answer = match receipt {
        EmailReceipt::Started(id) | EmailReceipt::Continued(id) => {
            json!({ "outcome": outcome, "conversationId": id })
        }
        EmailReceipt::Duplicate
        | EmailReceipt::Bounce
        | EmailReceipt::Robot
        | EmailReceipt::Spam => {
            json!({ "outcome": outcome })
        }
        EmailReceipt::Rejected(reason) => {
            let error = ApiError::InvalidArgument(reason);
            return Err(HttpError::with_status(StatusCode::UNPROCESSABLE_ENTITY, error));
        }
    };
    Ok(json_response(StatusCode::OK, &answer))
}

fn too_large_error() -> HttpError {
    let reason = format!("the email is larger than {} MiB", MAX_INCOMING_EMAIL_BYTES >> 20);
    HttpError::with_status(StatusCode::PAYLOAD_TOO_LARGE, ApiError::InvalidArgument(reason))
}

async fn read_email_body(
    shared: &ApiState,
    requester: &Requester,
    body: Body,
    announced_bytes: usize,
) -> Result<RawEmail, HttpError> {
    let may_fit = announced_bytes <= MAX_INCOMING_EMAIL_BYTES;
    let mut chunks = body.into_data_stream();
    // A growing buffer would copy the email several times.
    let mut bytes = Vec::with_capacity(if may_fit { announced_bytes } else { 0 });
    let mut size = 0;
    while size <= MAX_DISCARDED_BYTES
        && let Some(chunk) = chunks.next().await
    {
        let chunk = chunk.map_err(|_| unfinished_upload_error())?;
        shared.limiter.spend(Resource::EmailUploadBytes, requester, chunk.len() as u64)?;
        size += chunk.len();
        if may_fit && size <= MAX_INCOMING_EMAIL_BYTES {
            bytes.extend_from_slice(&chunk);
        }
    }

    if size > MAX_INCOMING_EMAIL_BYTES {
        return Err(too_large_error());
    }
    Ok(RawEmail::from_bytes(bytes))
}
