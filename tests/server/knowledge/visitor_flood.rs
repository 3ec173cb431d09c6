//! Anonymous visitors ask and leave, as if each came from a network of its own.
//! `FLOOD_VISITORS=100000` sets their number, for a release build.

use crate::server::access::customer_sign_in::{connect_visitor, create_secret, customer_jwt};
use crate::server::start_configured_server;
use frontdesk_client::Transport::WebSocketProtobuf;
use frontdesk_proto::v1::{
    ConversationPhase, GetHealthRequest, ListConversationsRequest, ListedState, Outcome,
};
use frontdesk_tests::caller::TestCaller;
use frontdesk_tests::deadline::{wait_until, with_timeout};
use frontdesk_tests::push_counter::PushCounter;
use frontdesk_tests::server::{ServerOptions, TestServer};
use futures::StreamExt as _;
use serde_json::json;
use std::pin::pin;
use std::time::Duration;
use tokio::time::{Instant, interval, timeout};

const DOCUMENT: &str = "queues: [{ name: general, visitor_gone_after: 5s }]";
const VISITORS_AT_ONCE: usize = 16;
const CHECK_INTERVAL: Duration = Duration::from_millis(500);
const MAX_RESIDENT_MIB: u64 = 1_024;
/// One for waiting chats, and one for Unassigned.
const PUSHES_PER_MINUTE: u64 = 2;

/// Returns the conversation of the last visitor.
async fn ask_and_leave(server: &TestServer, visitors: u32) -> String {
    let ask = || async { server.start_chat(WebSocketProtobuf, "Where is my parcel?").await.1 };
    let chats = futures::stream::iter(1..visitors).map(|_| ask());
    chats.buffer_unordered(VISITORS_AT_ONCE).count().await;
    ask().await
}

async fn wait_for_open_count(supervisor: &TestCaller, expected: u32) {
    let state = ListedState::Open.into();
    let request = ListConversationsRequest { page_size: 1, state, ..Default::default() };
    let mut checks = interval(CHECK_INTERVAL);
    while supervisor.call(request.clone()).await.total_size != expected {
        checks.tick().await;
    }
}

/// Keeps a chat going until `flood` ends. Each of its messages must be stored.
async fn chat_during(server: &TestServer, flood: impl Future<Output = ()>) {
    let (mut bystander, id) = server.start_chat(WebSocketProtobuf, "Do you sell tea?").await;
    let mut flood = pin!(flood);
    let mut slowest = Duration::ZERO;
    let mut peak_mib = 0;

    while timeout(CHECK_INTERVAL, &mut flood).await.is_err() {
        let sent_at = Instant::now();
        bystander.send_message(&id, "And coffee?").await;
        slowest = slowest.max(sent_at.elapsed());
        peak_mib = peak_mib.max(server.process().resident_bytes() >> 20);
    }

    println!("the slowest message took {slowest:?}; the server used {peak_mib} MiB");
    assert!(peak_mib <= MAX_RESIDENT_MIB);
}

async fn wait_for_state(supervisor: &TestCaller, id: &str, field: &str, expected: &str) {
    wait_until(format!("{id} has the {field} {expected}"), || async {
        let answer = supervisor.call_json("GetConversation", json!({ "conversationId": id })).await;
        (answer["conversation"][field] == expected).then_some(())
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn flood_of_questions_is_bounded_and_displaces_nobody() {
    let visitors: u32 = std::env::var("FLOOD_VISITORS").map_or(100, |text| text.parse().unwrap());
    let cap = (visitors / 10).min(1_000);
    let options =
        ServerOptions::default().with_setting("gateway.limits.site_left_anonymous_chats", cap);
    let server = start_configured_server(options, DOCUMENT).await;
    let supervisor = server.supervisor().await;
    let secret = create_secret(&server, &[]);

    let pushes = PushCounter::start().await.unwrap();
    let agent = server.caller(&server.sign_in(&server.agent_account(0)).await.token);
    agent.call_json("EnsurePushKey", json!({})).await;
    agent.call_json("SetOwnPushSubscription", pushes.subscription_request()).await;
    let started_at = Instant::now();
    let earlier = ask_and_leave(&server, 1).await;

    let flood = async {
        let last = ask_and_leave(&server, visitors).await;
        let jwt = customer_jwt(&secret, "ada");
        let (mut customer, _) = connect_visitor(&server, &jwt, "").await;
        let verified = customer.start_conversation("The tea was mouldy").await.conversation_id;
        drop(customer);

        // The verified customer and the bystander do not count against the cap.
        let patience = Duration::from_secs(60) + Duration::from_millis(10) * visitors;
        with_timeout(patience, "the flood has ended", wait_for_open_count(&supervisor, cap + 2))
            .await;
        wait_for_state(&supervisor, &last, "outcome", Outcome::Missed.as_str_name()).await;
        for kept in [&earlier, &verified] {
            wait_for_state(&supervisor, kept, "phase", ConversationPhase::Inbox.as_str_name())
                .await;
        }
    };
    chat_during(&server, flood).await;

    let health = supervisor.call(GetHealthRequest {}).await.entries;
    assert!(health.iter().any(|entry| entry.kind == "flood"), "{health:?}");
    let minutes = started_at.elapsed().as_secs() / 60 + 1;
    assert!((1..=PUSHES_PER_MINUTE * minutes).contains(&pushes.push_count()), "{pushes:?}");
}
