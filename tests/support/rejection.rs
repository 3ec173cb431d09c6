//! Checks the form that every rejection of a live request must have.

use crate::test_connection::TestConnection;
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::{Error, ErrorCode};

/// Sends a request that must be rejected with this code. The connection must stay open.
pub async fn expect_rejection(
    connection: &mut TestConnection,
    request: Request,
    code: ErrorCode,
) -> Error {
    let request_text = format!("{request:?}").chars().take(160).collect::<String>();
    match connection.request_reply(request).await {
        Err(error) => {
            assert_eq!(error.code(), code, "{request_text}: {error:?}");
            assert!(!error.message.is_empty(), "{request_text}: the error has no message");
            assert_eq!(error.retryable, error.retry_after.is_some(), "{request_text}: {error:?}");
            error
        }
        Ok(frame) => panic!("{request_text} was not rejected: {frame:?}"),
    }
}
