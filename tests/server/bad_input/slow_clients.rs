//! Tests clients that send nothing, do not read, or disappear without closing the connection.

use crate::server::bad_input::raw_websocket::{RawWebSocket, TEXT_OPCODE};
use frontdesk_client::Transport;
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::{Cursor, Subscribe};
use frontdesk_tests::server::{ServerOptions, TestServer};
use std::time::Duration;
use tokio::time::{MissedTickBehavior, interval};

const NO_HELLO_CLOSE_CODE: u32 = 4003;
const NO_PONG_CLOSE_CODE: u16 = 4002;
const TOO_SLOW_CLOSE_CODE: u16 = 4001;

/// Clients that do not read, and the messages sent to them. If the server kept everything, it would
/// need 16 × 300 × 32 KiB = 150 MiB.
const NON_READING_CLIENT_COUNT: usize = 16;
const MESSAGE_COUNT: usize = 300;
const MESSAGE_BYTES: usize = 32 * 1024;
/// 16 × the hard limit of a connection's outbox (2 MiB), and the same again for everything else.
const MAX_MEMORY_GROWTH_BYTES: u64 = 64 * 1024 * 1024;

#[tokio::test(flavor = "multi_thread")]
async fn connection_without_hello_is_closed() {
    let server = ServerOptions::default()
        .with_setting("gateway.hello_timeout_seconds", 1)
        .start_server()
        .await;
    for transport in Transport::ALL {
        let mut connection = server.connect_without_hello(transport).await;
        assert_eq!(connection.wait_for_close().await, NO_HELLO_CLOSE_CODE, "{transport:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn half_open_connection_is_closed() {
    // With a shorter interval, a pause of a busy machine would make the idle visitor look silent.
    let options = ServerOptions::default().with_setting("gateway.ping_interval_seconds", 5);
    let server = options.start_server().await;
    let token = server.request_visitor_token().await.token;

    // A client that answers pings stays connected, even if it sends nothing else. The second
    // client gets the pings too, but does not answer them.
    let mut idle_visitor = server.connect_with_token(Transport::WebSocketJson, &token).await;
    let unresponsive_client = RawWebSocket::connect_and_send_hello(&server, &token).await;
    assert_eq!(
        idle_visitor.read_frames_until(unresponsive_client.wait_for_close_code()).await,
        Some(NO_PONG_CLOSE_CODE)
    );
    let id = idle_visitor.start_conversation("still here").await.conversation_id;
    idle_visitor.send_message(&id, "and alive").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn clients_that_never_read_do_not_affect_others() {
    // The server notices at a ping that a client does not read.
    let options = ServerOptions::default().with_setting("gateway.ping_interval_seconds", 3);
    let server = options.start_server().await;
    let (mut sending_client, id, token) =
        server.start_chat_with_token(Transport::WebSocketProtobuf, "first").await;
    let mut reading_client = server.connect_with_token(Transport::WebSocketJson, &token).await;
    reading_client.subscribe_to_conversation(&id).await;
    let memory_before = server.process().resident_bytes();

    let mut non_reading_clients = Vec::new();
    for _ in 0..NON_READING_CLIENT_COUNT {
        non_reading_clients.push(tokio::spawn(ping_without_reading_until_closed(
            subscribe_from_first_event(&server, &token, &id).await,
        )));
    }
    let padding = "x".repeat(MESSAGE_BYTES - 20);
    let mut peak_memory = memory_before;
    for n in 0..MESSAGE_COUNT {
        let text = format!("{n} {padding}");
        // A test connection answers pings only while it is read, so each is read while the other
        // one waits. Otherwise one slow commit would make the reader look silent.
        reading_client.read_frames_until(sending_client.send_message(&id, &text)).await;
        sending_client.read_frames_until(reading_client.wait_for_message(&text)).await;
        peak_memory = peak_memory.max(server.process().resident_bytes());
    }
    let memory_growth = peak_memory.saturating_sub(memory_before);
    println!("the server's memory grew by {} KiB", memory_growth / 1024);
    assert!(
        memory_growth < MAX_MEMORY_GROWTH_BYTES,
        "the server keeps {memory_growth} bytes for clients that do not read"
    );
    for client in non_reading_clients {
        let close_code = client.await.expect("a client's task panicked");
        // When the server had to cut the connection, the close frame is lost.
        assert!(matches!(close_code, None | Some(TOO_SLOW_CLOSE_CODE)), "{close_code:?}");
    }
}

/// A client that follows this conversation from its first event.
async fn subscribe_from_first_event(server: &TestServer, token: &str, id: &str) -> RawWebSocket {
    let mut client = RawWebSocket::connect_and_send_hello(server, token).await;
    let cursor = Some(Cursor { conversation_id: id.to_owned(), seq: 0, event_at: None });
    client.send_request(Request::Subscribe(Subscribe { cursor })).await;
    client
}

/// Sends pings and reads nothing until the server ends the connection. Then reads the remaining
/// data to find the close code.
async fn ping_without_reading_until_closed(mut client: RawWebSocket) -> Option<u16> {
    let mut ticks = interval(Duration::from_millis(250));
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        ticks.tick().await;
        if client.send_message(TEXT_OPCODE, b"").await.is_err() {
            return client.wait_for_close_code().await;
        }
    }
}
