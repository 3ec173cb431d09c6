//! Files, over HTTP.

use crate::gateway_address::GatewayAddress;
use crate::tls::AlpnProtocol;
use bytes::Bytes;
use frontdesk_schema::v1::Attachment;
use http::{Method, Request, StatusCode, header};
use http_body_util::{BodyExt as _, Full, Limited};
use hyper_util::rt::TokioIo;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use std::time::Duration;

/// The longest one upload may take.
const UPLOAD_TIMEOUT: Duration = Duration::from_secs(30);
/// The longest time that one upload waits because of limits.
const MAX_TOTAL_RETRY_WAIT: Duration = Duration::from_secs(10);
/// The longest answer that is read.
const MAX_ANSWER_BYTES: usize = 64 * 1_024;
const FILE_NAME_HEADER: &str = "x-file-name";

/// Why a file was not taken.
#[derive(Debug, thiserror::Error)]
pub enum UploadError {
    /// The network is broken.
    #[error("cannot connect: {0}")]
    Connect(#[from] std::io::Error),
    /// What was said was not HTTP, or was cut off.
    #[error(transparent)]
    Http(#[from] hyper::Error),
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
    let io = TokioIo::new(address.open_tcp_or_tls_stream(AlpnProtocol::Http1).await?);
    let (mut sender, connection) = hyper::client::conn::http1::handshake(io).await?;
    let request = Request::builder()
        .method(Method::POST)
        .uri(format!("/v1/conversations/{conversation_id}/attachments"))
        .header(header::HOST, address.requested_authority())
        .header(header::AUTHORIZATION, format!("Bearer {token}"))
        .header(FILE_NAME_HEADER, utf8_percent_encode(file_name, NON_ALPHANUMERIC).to_string())
        .body(Full::new(Bytes::copy_from_slice(content)))
        .map_err(|e| UploadError::Unexpected(e.to_string()))?;
    let answering = async {
        let response = sender.send_request(request).await?;
        let status = response.status();
        if !status.is_success() {
            let retry_after = response.headers().get(header::RETRY_AFTER);
            let seconds = retry_after.and_then(|value| value.to_str().ok()?.parse::<u32>().ok());
            return Err(seconds.map_or(UploadError::Refused(status), |seconds| {
                UploadError::TryLater(status, Duration::from_secs(seconds.max(1).into()))
            }));
        }
        let answer = Limited::new(response.into_body(), MAX_ANSWER_BYTES).collect().await;
        let answer = answer.map_err(|e| UploadError::Unexpected(e.to_string()))?.to_bytes();
        serde_json::from_slice(&answer).map_err(|e| UploadError::Unexpected(e.to_string()))
    };
    tokio::pin!(answering);
    // The connection is driven here: no task of its own.
    tokio::select! {
        answered = &mut answering => answered,
        ended = connection => {
            ended?;
            answering.await
        }
    }
}
