//! Uploads attachments over HTTP.

use crate::gateway_address::GatewayAddress;
use crate::http_post;
use bytes::Bytes;
use frontdesk_schema::v1::Attachment;
use http::StatusCode;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use std::time::Duration;

/// The timeout of one upload attempt.
const UPLOAD_TIMEOUT: Duration = Duration::from_secs(30);
/// The longest time that one upload waits because of limits.
const MAX_TOTAL_RETRY_WAIT: Duration = Duration::from_secs(10);
const FILE_NAME_HEADER: &str = "x-file-name";

/// The reason why an upload failed.
#[derive(Debug, thiserror::Error)]
pub enum UploadError {
    /// The connection could not be opened, or the HTTP exchange failed.
    #[error("cannot connect: {0}")]
    Connect(#[from] std::io::Error),
    /// The server rejected the file with this HTTP status and no `Retry-After` header.
    #[error("rejected with {0}")]
    Rejected(StatusCode),
    /// A limit is reached, or the server is busy. Holds the HTTP status and the `Retry-After`
    /// delay.
    #[error("rejected with {0}, try again in {1:?}")]
    TryLater(StatusCode, Duration),
    /// The response body is not an `Attachment` in JSON. Holds the parser's message.
    #[error("unexpected answer: {0}")]
    Unexpected(String),
    /// An attempt took longer than 30 s.
    #[error("no answer within {UPLOAD_TIMEOUT:?}")]
    Timeout,
}

/// Uploads a file to an open conversation. Each attempt times out after 30 s. Retries when the
/// server sends `Retry-After`, as long as the delays add up to at most 10 s.
pub async fn upload_attachment(
    address: &GatewayAddress,
    token: &str,
    conversation_id: &str,
    file_name: &str,
    content: &[u8],
) -> Result<Attachment, UploadError> {
    let mut waited = Duration::ZERO;
    loop {
        let sending = post_attachment(address, token, conversation_id, file_name, content);
        let answer = tokio::time::timeout(UPLOAD_TIMEOUT, sending).await;
        match answer.unwrap_or(Err(UploadError::Timeout)) {
            Err(UploadError::TryLater(_, wait)) if waited + wait <= MAX_TOTAL_RETRY_WAIT => {
                waited += wait;
                tokio::time::sleep(wait).await;
            }
            answer => return answer,
        }
    }
}

async fn post_attachment(
    address: &GatewayAddress,
    token: &str,
    conversation_id: &str,
    file_name: &str,
    content: &[u8],
) -> Result<Attachment, UploadError> {
    let path = format!("/v1/conversations/{conversation_id}/attachments");
    let bearer = format!("Bearer {token}");
    let file_name = utf8_percent_encode(file_name, NON_ALPHANUMERIC).to_string();
    let headers = [("authorization", bearer.as_str()), (FILE_NAME_HEADER, file_name.as_str())];
    let response =
        http_post::post(address, &path, &headers, Bytes::copy_from_slice(content)).await?;
    let status = response.status();
    if !status.is_success() {
        return Err(http_post::retry_after(&response)
            .map_or(UploadError::Rejected(status), |wait| UploadError::TryLater(status, wait)));
    }
    serde_json::from_slice(response.body()).map_err(|e| UploadError::Unexpected(e.to_string()))
}
