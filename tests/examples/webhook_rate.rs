//! Measures the webhooks per second that one server sends to a receiver that answers in 50 ms.
//!
//! `webhook_rate [SECONDS]` (15): 300 conversations send 1,200 messages a second for this time.
//! Then a replay sends all events again. `FRONTDESK_TEST_BINARY` names another program than the
//! one of the same build. `make webhook-bench` builds an optimised one.

use frontdesk_client::Transport;
use frontdesk_proto::protobuf_time::ProtoTimestamp;
use frontdesk_proto::v1::ReplayWebhookRequest;
use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::server::TestServer;
use frontdesk_tests::test_connection::TestConnection;
use frontdesk_tests::webhook_receiver::{WebhookReceiver, add_webhook, connect_supervisor};
use futures::future::join_all;
use std::time::Duration;
use tokio::time::{Instant, interval_at};

const CONVERSATION_COUNT: u32 = 300;
const MESSAGE_INTERVAL: Duration = Duration::from_millis(250);
const ANSWER_DELAY: Duration = Duration::from_millis(50);

/// Returns the number of messages that it has sent.
async fn send_messages(
    (connection, id): &mut (TestConnection, String),
    starts_at: Instant,
    ends_at: Instant,
) -> usize {
    let (mut ticks, mut sent) = (interval_at(starts_at, MESSAGE_INTERVAL), 0);
    while Instant::now() < ends_at && ticks.tick().await < ends_at {
        connection.send_message(id, &format!("{sent:0>128}")).await;
        sent += 1;
    }
    sent
}

async fn wait_for_requests(receiver: &WebhookReceiver, count: usize) {
    let has_arrived = || async move { (receiver.request_count() >= count).then_some(()) };
    wait_until(format!("{count} requests"), has_arrived).await;
}

fn print_rate(title: &str, count: usize, started_at: Instant) {
    let seconds = started_at.elapsed().as_secs_f64();
    println!("{title}: {:.0} a second ({count} in {seconds:.1} s)", count as f64 / seconds);
}

#[tokio::main]
async fn main() {
    let seconds = std::env::args().nth(1).map_or(15, |text| text.parse().expect("not a number"));
    let server = TestServer::start().await;
    let receiver = WebhookReceiver::start(ANSWER_DELAY).await;
    let mut admin = connect_supervisor(&server).await;
    let fields = format!("url: '{}', events: [message]", receiver.url());
    add_webhook(&mut admin, "bench", &fields).await;
    // The other roles learn of a new webhook within 2 s.
    tokio::time::sleep(Duration::from_secs(3)).await;
    let mut chats = Vec::new();
    for _ in 0..CONVERSATION_COUNT {
        let mut connection =
            TestConnection::connect_visitor(&server, Transport::WebSocketJson).await;
        let id = connection.start_conversation("Hello").await.conversation_id;
        chats.push((connection, id));
    }
    let greetings = chats.len();
    wait_for_requests(&receiver, greetings).await;

    let started_at = Instant::now();
    let ends_at = started_at + Duration::from_secs(seconds);
    let senders = chats.iter_mut().zip(0..).map(|(chat, index)| {
        send_messages(chat, started_at + MESSAGE_INTERVAL * index / CONVERSATION_COUNT, ends_at)
    });
    let sent: usize = join_all(senders).await.into_iter().sum();
    print_rate("messages", sent, started_at);
    print_rate("webhooks meanwhile", receiver.request_count() - greetings, started_at);
    let total = greetings + sent;
    wait_for_requests(&receiver, total).await;

    let from = Some(ProtoTimestamp { seconds: 0, nanos: 0 });
    let replay = ReplayWebhookRequest { name: "bench".into(), from };
    let started_at = Instant::now();
    admin.replay_webhook(replay).await.expect("cannot start the replay");
    wait_for_requests(&receiver, 2 * total).await;
    print_rate("webhooks of a replay", total, started_at);
}
