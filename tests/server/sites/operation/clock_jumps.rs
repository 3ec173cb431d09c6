//! Tests a server whose machine's clock is wrong for a while.

use frontdesk_client::Transport;
use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::fake_clock::FakeClock;
use frontdesk_tests::server::{ServerOptions, TestServer};
use frontdesk_tests::test_connection::TestConnection;
use std::time::{SystemTime, UNIX_EPOCH};

/// Waits until the server has found its machine's clock this many hours ahead of its own time.
async fn wait_for_clock_offset(server: &TestServer, hours: i32) {
    wait_until(format!("the server measures a clock offset of {hours} h"), || async {
        let metrics = server.operator_http_client().get("/metrics").await.expect_ok().body_text();
        let seconds = metrics.lines().find_map(|line| {
            line.strip_prefix("frontdesk_clock_offset_seconds")?.trim().parse::<f64>().ok()
        })?;
        ((seconds - f64::from(hours * 3_600)).abs() < 60.0).then_some(())
    })
    .await;
}

/// Sends a message, which must get the right time.
async fn check_message_time(sender: &mut TestConnection, conversation: &str) {
    let stored_at = sender
        .send_message(conversation, "What time is it?")
        .await
        .at
        .expect("the message has no time");
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_secs();
    let error = now.abs_diff(stored_at.seconds.unsigned_abs());
    assert!(error < 600, "the message's time is wrong by {error} s");
}

#[tokio::test(flavor = "multi_thread")]
async fn server_recovers_from_a_run_with_a_clock_that_was_ahead() {
    let clock = FakeClock::with_error(2);
    let mut server = ServerOptions::default().with_clock(&clock).start_server().await;
    let mut agent = server.connect_online_agent(Transport::WebSocketJson, 0).await;
    let (_visitor, offered_id) = server.start_chat(Transport::WebSocketProtobuf, "Hello").await;
    agent.wait_for_offer(&offered_id).await;
    server.kill();
    clock.set_error(0);
    server.start_again().await;

    let mut agent = server.connect_online_agent(Transport::WebSocketJson, 0).await;
    let (_visitor, new_id) = server.start_chat(Transport::WebSocketProtobuf, "Hello").await;
    agent.wait_for_offer_and_accept(&new_id).await;
    agent.wait_for_offer_and_accept(&offered_id).await;
    check_message_time(&mut agent, &offered_id).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn short_jump_of_the_clock_changes_nothing() {
    let clock = FakeClock::with_error(0);
    let options = ServerOptions::default().with_clock(&clock);
    let server = options.expect_log_event("clock.system_time_ignored").start_server().await;
    clock.set_error(2);
    wait_for_clock_offset(&server, 2).await;
    let mut agent = server.connect_online_agent(Transport::WebSocketJson, 0).await;
    clock.set_error(0);
    wait_for_clock_offset(&server, 0).await;
    let (_visitor, id) = server.start_chat(Transport::WebSocketProtobuf, "Hello").await;
    agent.wait_for_offer_and_accept(&id).await;
    check_message_time(&mut agent, &id).await;
}
