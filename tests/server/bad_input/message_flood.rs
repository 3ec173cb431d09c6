//! Sends messages as fast as possible.

use crate::server::bad_input::{assert_retryable, repeat_until_accepted};
use frontdesk_client::Transport;
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_proto::v1::{ClientFrame, ErrorCode};
use frontdesk_tests::server::ServerOptions;
use frontdesk_tests::test_connection::{message_texts, new_message};

const MESSAGE_COUNT: u32 = 240;
/// Frames in each batch, and batches that are sent at the same time.
const BATCH_SIZE: u32 = 40;
const MAX_PENDING_BATCHES: u32 = 4;

#[tokio::test(flavor = "multi_thread")]
async fn flood_is_rate_limited_and_accepted_messages_are_stored() {
    let mut server = ServerOptions::default().with_default_limits().start_server().await;
    let (mut connection, id, token) =
        server.start_chat_with_token(Transport::WebSocketProtobuf, "first").await;

    let first_request_id = 1_000_000;
    let mut sent_count = 0;
    let mut answered_count = 0;
    let mut accepted_texts = vec!["first".to_owned()];
    let mut limited_count = 0;
    while answered_count < MESSAGE_COUNT {
        while sent_count < MESSAGE_COUNT
            && sent_count - answered_count <= (MAX_PENDING_BATCHES - 1) * BATCH_SIZE
        {
            let message_numbers = sent_count..MESSAGE_COUNT.min(sent_count + BATCH_SIZE);
            sent_count = message_numbers.end;
            let build_frame = |n| ClientFrame {
                id: first_request_id + n,
                request: Some(Request::Send(new_message(&id, &format!("message {n}")))),
            };
            connection.send_frames(message_numbers.map(build_frame).collect()).await;
        }
        match connection.wait_for_reply(first_request_id + answered_count).await {
            Ok(Frame::Sent(_)) => accepted_texts.push(format!("message {answered_count}")),
            Ok(other) => panic!("unexpected answer to a message: {other:?}"),
            Err(error) => {
                assert_retryable(&error, ErrorCode::RateLimited);
                limited_count += 1;
            }
        }
        answered_count += 1;
    }
    println!("{} messages accepted, {limited_count} refused", accepted_texts.len());
    assert!(limited_count >= BATCH_SIZE, "only {limited_count} messages were refused");
    assert!(accepted_texts.len() > 10, "too few messages were accepted");

    // The connection stays open and works again when the rate limit allows it.
    let message_after_flood = new_message(&id, "after the flood");
    repeat_until_accepted(&mut connection, message_after_flood, ErrorCode::RateLimited).await;
    accepted_texts.push("after the flood".to_owned());
    server.kill_and_restart().await;
    let mut connection = server.connect_with_token(Transport::WebSocketJson, &token).await;
    assert_eq!(message_texts(&connection.read_history(&id).await), accepted_texts);
}
