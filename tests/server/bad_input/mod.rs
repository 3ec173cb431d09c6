//! Tests client errors: each gets a clear answer, affects no other client and loses no data.

mod documented_limits;
mod extreme_settings;
mod floods;
mod foreign_pages;
mod http_frames;
mod http_requests;
mod invalid_settings;
mod malformed_frames;
mod message_flood;
mod misspelt_calls;
mod raw_websocket;
mod slow_clients;
mod websocket_conformance;
mod websocket_handshake;

use frontdesk_client::TypedRequest;
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_proto::v1::{Error, ErrorCode};
use frontdesk_tests::deadline::with_step_timeout;
use frontdesk_tests::rejection::expect_rejection;
use frontdesk_tests::test_connection::TestConnection;
use std::time::Duration;

/// Sends a request that must be refused as invalid.
async fn expect_invalid(connection: &mut TestConnection, request: Request) -> Error {
    expect_rejection(connection, request, ErrorCode::InvalidArgument).await
}

#[track_caller]
pub(crate) fn assert_retryable(error: &Error, code: ErrorCode) {
    assert!(error.code() == code && error.retryable && error.retry_after.is_some(), "{error:?}");
}

/// Repeats a request for as long as the server asks for it with this code.
pub(crate) async fn repeat_until_accepted(
    sender: &mut TestConnection,
    request: impl TypedRequest,
    code: ErrorCode,
) {
    let request = request.into_request();
    with_step_timeout("the server accepts the request", async {
        while let Err(error) = sender.request_reply(request.clone()).await {
            assert_retryable(&error, code);
            let delay = error.retry_after.as_ref().expect("the retryable error has no delay");
            tokio::time::sleep(Duration::new(delay.seconds as u64, delay.nanos as u32)).await;
        }
    })
    .await;
}

/// Waits for an error that does not answer a request.
async fn wait_for_error_push(connection: &mut TestConnection) -> Error {
    connection
        .wait_for_push("an error", |frame| match frame {
            Frame::Error(error) => Some(error.clone()),
            _ => None,
        })
        .await
}
