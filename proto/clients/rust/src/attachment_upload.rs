//! Files, over HTTP.

use crate::gateway_address::GatewayAddress;
use crate::http_post;
use bytes::Bytes;
use frontdesk_schema::v1::Attachment;
use http::StatusCode;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use std::time::Duration;

/// The longest one upload may take.
const UPLOAD_TIMEOUT: Duration = Duration::from_secs(30);
/// The longest time that one upload waits because of limits.
const MAX_TOTAL_RETRY_WAIT: Duration = Duration::from_secs(10);
const FILE_NAME_HEADER: &str = "x-file-name";

/// Why a file was not taken.
#[derive(Debug, thiserror::Error)]
pub enum UploadError {
    /// The network is broken.
    #[error("cannot connect: {0}")]
    Connect(#[from] std::io::Error),
    /// The server refuses.
    #[error("refused with {0}")]
    Refused(StatusCode),
    /// A limit is reached, or the server is busy.
    #[error("refused with {0}, try again in {1:?}")]
    TryLater(StatusCode, Duration),
    /// The answer is not what it should be.
    #[error("unexpected answer: {0}")]
    Unexpected(String),
    /// It took too long.
    #[error("no answer within {UPLOAD_TIMEOUT:?}")]
    Timeout,
}

/// Uploads a file to a conversation that is open. Tries again when a limit refuses it briefly.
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
            .map_or(UploadError::Refused(status), |wait| UploadError::TryLater(status, wait)));
    }
    serde_json::from_slice(response.body()).map_err(|e| UploadError::Unexpected(e.to_string()))
}
