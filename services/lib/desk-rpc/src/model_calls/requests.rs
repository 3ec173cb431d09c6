//! Sends requests to the providers of models, and reads why they reject one. The key must never
//! reach an error.

use frontdesk_core::shortened::Shortened;
use frontdesk_desk_core::knowledge::models::ModelAccess;
use frontdesk_runtime::outbound::{OutboundClient, OutboundError, read_limited_body};
use reqwest::{Method, RequestBuilder, Response};
use serde_json::Value;
use std::time::Duration;
use url::Url;

const MAX_ERROR_BYTES: usize = 64 << 10;
const MAX_REASON_BYTES: usize = 300;
const MAX_RETRIES: usize = 2;
/// A customer waits meanwhile.
const MAX_RETRY_AFTER_SECONDS: u64 = 5;

pub fn start_model_request(
    client: &OutboundClient,
    access: &ModelAccess,
    path: &str,
) -> Result<RequestBuilder, OutboundError> {
    start_request_with_key(client, access, Method::POST, build_model_url(access, path)?)
}

pub fn start_model_list_request(
    client: &OutboundClient,
    access: &ModelAccess,
) -> Result<RequestBuilder, OutboundError> {
    let mut url = build_model_url(access, "models")?;
    if url.host_str() != Some("api.anthropic.com") {
        return start_request_with_key(client, access, Method::GET, url);
    }

    // Anthropic's list belongs to its own API, which has pages and other headers.
    url.set_query(Some("limit=1000"));
    let request = client.start_request(Method::GET, url)?;
    Ok(request.header("x-api-key", &access.api_key).header("anthropic-version", "2023-06-01"))
}

fn build_model_url(access: &ModelAccess, path: &str) -> Result<Url, OutboundError> {
    let mut url = Url::parse(&access.url).or(Err(OutboundError::RejectedAddress))?;

    // Providers show their addresses with and without the last part.
    let given = url.path().trim_end_matches('/');
    let last_parts = ["/chat/completions", "/embeddings", "/audio/transcriptions"];
    let base = last_parts.into_iter().find_map(|part| given.strip_suffix(part)).unwrap_or(given);
    let full_path = format!("{base}/{path}");
    url.set_path(&full_path);
    Ok(url)
}

fn start_request_with_key(
    client: &OutboundClient,
    access: &ModelAccess,
    method: Method,
    url: Url,
) -> Result<RequestBuilder, OutboundError> {
    let is_azure = url.query_pairs().any(|(name, _)| name == "api-version");

    let request = client.start_request(method, url)?;
    Ok(match access.api_key.as_str() {
        "" => request,
        key if is_azure => request.bearer_auth(key).header("api-key", key),
        key => request.bearer_auth(key),
    })
}

/// Like `read_answer`, but waits for a busy provider, and keeps its words for a rejection.
pub async fn read_model_answer(
    client: &OutboundClient,
    access: &ModelAccess,
    request: RequestBuilder,
    max_bytes: usize,
) -> Result<Vec<u8>, OutboundError> {
    let retries: Vec<_> = (0..MAX_RETRIES).filter_map(|_| request.try_clone()).collect();
    let mut answer = client.fetch_response(request).await?;
    for retry in retries {
        let Some(pause) = pause_before_retry(&answer) else { break };
        tokio::time::sleep(pause).await;
        answer = client.fetch_response(retry).await?;
    }
    if answer.status().is_success() {
        return read_limited_body(answer, max_bytes).await;
    }

    let status = answer.status().as_u16();
    let body = read_limited_body(answer, MAX_ERROR_BYTES).await.unwrap_or_default();
    Err(match read_reason(&body, &access.api_key) {
        Some(reason) => OutboundError::StatusWithReason(status, reason),
        None => OutboundError::Status(status),
    })
}

fn pause_before_retry(answer: &Response) -> Option<Duration> {
    let is_busy = matches!(answer.status().as_u16(), 429 | 502 | 503 | 529);
    let header = answer.headers().get("retry-after").and_then(|value| value.to_str().ok());
    let seconds = header.and_then(|text| text.parse::<u64>().ok()).unwrap_or(1);
    (is_busy && seconds <= MAX_RETRY_AFTER_SECONDS)
        .then(|| Duration::from_millis(seconds * 1_000 + u64::from(rand::random::<u8>())))
}

fn read_reason(body: &[u8], key: &str) -> Option<String> {
    let body: Value = serde_json::from_slice(body).ok()?;
    let places = ["/error/message", "/0/error/message", "/message", "/error", "/detail"];
    let reason = places.iter().find_map(|place| body.pointer(place)?.as_str())?;

    let mut reason = reason.replace(char::is_control, " ");
    if !key.is_empty() {
        reason = reason.replace(key, "…");
    }
    Some(Shortened::to_bytes(&reason, MAX_REASON_BYTES).with_ellipsis().into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reason_has_the_words_of_the_provider_without_the_key() {
        for (body, reason) in [
            (r#"{"error": {"message": "Wrong key: sk-1"}}"#, Some("Wrong key: …")),
            (r#"[{"error": {"message": "No\ncredit"}}]"#, Some("No credit")),
            (r#"{"error": "Unknown model"}"#, Some("Unknown model")),
            ("<html>", None),
        ] {
            assert_eq!(read_reason(body.as_bytes(), "sk-1").as_deref(), reason);
        }
    }
}
