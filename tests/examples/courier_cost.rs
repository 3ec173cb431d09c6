//! Compares the server's CPU time for a chat message on a site without and with a webhook.
//!
//! `courier_cost [SECONDS]` (10): in each case, 200 conversations send 1,000 messages a second for
//! this time. `FRONTDESK_TEST_BINARY` names another program than the one of the same build.

use frontdesk_client::Transport;
use frontdesk_loadtest::resource_usage::process_tree_cpu_time;
use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::server::TestServer;
use frontdesk_tests::test_connection::TestConnection;
use frontdesk_tests::webhook_receiver::{WebhookReceiver, add_webhook, connect_supervisor};
use futures::future::join_all;
use std::time::Duration;
use tokio::time::{Instant, interval_at, sleep};

const CONVERSATION_COUNT: u32 = 200;
const MESSAGES_PER_SECOND: u32 = 5;
const MESSAGE_INTERVAL: Duration = Duration::from_millis(1_000 / MESSAGES_PER_SECOND as u64);
/// Covers the delay of a new configuration, and the check that follows it.
const SETTLING_TIME: Duration = Duration::from_secs(6);

/// Microseconds of the server's CPU time for each message. `events` selects those of the webhook.
async fn measure_cost(events: Option<&str>, seconds: u32) -> f64 {
    let server = TestServer::start().await;
    let receiver = WebhookReceiver::start(Duration::ZERO).await;
    if let Some(events) = events {
        let fields = format!("url: '{}', events: [{events}]", receiver.url());
        add_webhook(&mut connect_supervisor(&server).await, "cost", &fields).await;
    }
    let mut chats = Vec::new();
    for _ in 0..CONVERSATION_COUNT {
        let mut connection =
            TestConnection::connect_visitor(&server, Transport::WebSocketJson).await;
        let id = connection.start_conversation("Hello").await.conversation_id;
        chats.push((connection, id));
    }
    sleep(SETTLING_TIME).await;

    let cpu_time = || process_tree_cpu_time(server.process().process_id()).expect("no CPU time");
    let (cpu_before, requests_before) = (cpu_time(), receiver.request_count());
    let (started_at, messages_per_chat) = (Instant::now(), seconds * MESSAGES_PER_SECOND);
    let senders = chats.iter_mut().zip(0..).map(|((connection, id), index)| async move {
        let first_at = started_at + MESSAGE_INTERVAL * index / CONVERSATION_COUNT;
        let mut ticks = interval_at(first_at, MESSAGE_INTERVAL);
        for number in 0..messages_per_chat {
            ticks.tick().await;
            connection.send_message(id, &format!("{number:0>128}")).await;
        }
    });
    join_all(senders).await;
    let messages = messages_per_chat * CONVERSATION_COUNT;
    if events == Some("message") {
        let (receiver, count) = (&receiver, requests_before + messages as usize);
        let has_arrived = || async move { (receiver.request_count() >= count).then_some(()) };
        wait_until("all messages are delivered", has_arrived).await;
    }
    (cpu_time() - cpu_before).as_secs_f64() * 1e6 / f64::from(messages)
}

#[tokio::main]
async fn main() {
    let seconds = std::env::args().nth(1).map_or(10, |text| text.parse().expect("not a number"));
    let without = measure_cost(None, seconds).await;
    println!("no webhook: {without:.0} µs of CPU per message");
    for events in ["closed", "message"] {
        let with = measure_cost(Some(events), seconds).await;
        println!("one webhook for `{events}`: {with:.0} µs ({:.2} times)", with / without);
    }
}
