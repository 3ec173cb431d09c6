//! Kills the courier under load, and compares what the receivers of webhooks got with the journal.

use frontdesk_client::{Client, Login};
use frontdesk_proto::v1::{Audience, Event};
use frontdesk_tests::caller::TestCaller;
use frontdesk_tests::cluster::TestCluster;
use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::webhook_receiver::{WebhookReceiver, add_webhook};
use futures::future::join_all;
use serde_json::json;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

const KILL_COUNT: usize = 20;
const VISITOR_COUNT: usize = 6;
const MESSAGES_PER_CHAT: usize = 15;
const MESSAGE_INTERVAL: Duration = Duration::from_millis(50);
/// Each kill then finds requests that have arrived and are not answered yet.
const ANSWER_DELAY: Duration = Duration::from_millis(20);
/// Only the courier fails, so one process of each other role is enough.
const CLUSTER_ARGUMENTS: &str =
    "--presence 1 --sessions 1 --gateways 1 --queueing 1 --routing 1 --restart-delay-ms 0";

/// Returns the ids of its conversations.
async fn chat_until_done(
    cluster: &TestCluster,
    receiver: &WebhookReceiver,
    is_done: &AtomicBool,
) -> Vec<String> {
    let login = Login::visitor(&cluster.ready_message().site_key);
    let client = Client::open(cluster.gateway_urls()[0], login).await.expect("cannot connect");
    let mut ids = Vec::new();
    while !is_done.load(Ordering::Relaxed) {
        let chat = client.start().send("Hello").await.expect("cannot start a chat");
        for number in (0..MESSAGES_PER_CHAT).take_while(|_| !is_done.load(Ordering::Relaxed)) {
            chat.send(format!("Message {number}")).await.expect("cannot send");
            tokio::time::sleep(MESSAGE_INTERVAL).await;
        }
        chat.resolve().await.expect("cannot resolve the chat");
        ids.push(chat.id().to_owned());

        // Otherwise the backlog would grow without limit on a busy machine.
        let is_behind = || {
            let events = receiver.accepted_events(chat.id());
            events.iter().all(|event| (event.seq as usize) < MESSAGES_PER_CHAT)
        };
        while !is_done.load(Ordering::Relaxed) && is_behind() {
            tokio::time::sleep(MESSAGE_INTERVAL).await;
        }
    }
    ids
}

/// A busy machine is slow, so only a standstill fails the test.
async fn wait_for_requests(receiver: &WebhookReceiver, count: usize, description: String) {
    let mut arrived = receiver.request_count();
    while arrived < count {
        let more = || async move { Some(receiver.request_count()).filter(|now| *now > arrived) };
        arrived = wait_until(&description, more).await;
    }
}

async fn kill_courier_repeatedly(cluster: &TestCluster, receiver: &WebhookReceiver) {
    for kill in 0..KILL_COUNT {
        // Some kills come before the first cursor is stored, others after the backlog is gone.
        let count = receiver.request_count() + [5, 40, 15, 150][kill % 4];
        wait_for_requests(receiver, count, format!("deliveries before kill {kill}")).await;
        let courier = cluster.processes().into_iter().find(|process| process.kind == "courier");
        let courier = courier.expect("the cluster has no courier");
        cluster.send_signal("kill", &[&courier.name]);
        cluster.wait_for_restart(&courier).await;
    }
}

/// Checks that each request is the next event, or continues from an earlier one after a kill.
/// Returns the number of repeats.
async fn compare_with_journal(receiver: &WebhookReceiver, journal: &[Event]) -> usize {
    let last = journal.last().expect("the conversation has no events");
    let mut received = loop {
        let count = receiver.request_count();
        let received = receiver.accepted_events(&last.conversation_id);
        if received.iter().any(|event| event.seq == last.seq) {
            break received;
        }
        wait_for_requests(receiver, count + 1, format!("more requests, up to {last:?}")).await;
    };

    // An alarm may follow the end of a chat, after its journal was read.
    received.retain(|event| event.seq <= last.seq);
    let mut first_arrivals = 0;
    for event in &received {
        let index = journal.iter().position(|stored| stored == event);
        let index = index.unwrap_or_else(|| panic!("the journal does not have {event:?}"));
        assert!(index <= first_arrivals, "{event:?} came before an earlier event");
        first_arrivals = first_arrivals.max(index + 1);
    }
    assert_eq!(first_arrivals, journal.len());
    received.len() - journal.len()
}

async fn assert_each_is_counted_once(supervisor: &TestCaller, count: usize) {
    let resolved = json!({ "state": "LISTED_STATE_RESOLVED" });
    wait_until(format!("the list has {count} conversations"), || async {
        let list = supervisor.call_json("ListConversations", resolved.clone()).await;
        (list["totalSize"] == count).then_some(())
    })
    .await;
    let report =
        supervisor.call_json("GetStatistics", json!({ "from": "2020-01-01T00:00:00Z" })).await;
    assert_eq!(report["conversationCount"], count);
}

#[tokio::test(flavor = "multi_thread")]
async fn killed_courier_delivers_every_event_in_order() {
    let settings = [
        ("courier.private_endpoints", r#"[{host="127.0.0.1",port=0,purposes=["webhooks"]}]"#),
        ("courier.check_secs", "1"),
    ];
    let settings = settings.map(|(name, value)| (name.to_owned(), value.to_owned()));
    let arguments: Vec<&str> = CLUSTER_ARGUMENTS.split(' ').chain(["--couriers", "1"]).collect();
    let cluster = TestCluster::start_with_settings(&arguments, &settings).await;
    let cluster = cluster.allow_fault_warnings().expect_log_event("desk.file_sweep_failed");
    let supervisor = cluster.gateway(0).supervisor().await;
    let mut receivers = Vec::new();
    for audience in ["internal", "public"] {
        let receiver = WebhookReceiver::start(ANSWER_DELAY).await;
        let fields = format!("url: '{}', audience: {audience}", receiver.url());
        receivers.push((add_webhook(&cluster.gateway(0), audience, &fields), receiver));
    }

    let is_done = AtomicBool::new(false);
    let visitors =
        join_all((0..VISITOR_COUNT).map(|_| chat_until_done(&cluster, &receivers[0].1, &is_done)));
    let kills = async {
        kill_courier_repeatedly(&cluster, &receivers[0].1).await;
        is_done.store(true, Ordering::Relaxed);
    };
    let (ids, ()) = tokio::join!(visitors, kills);

    let mut events = 0;
    let mut repeats = 0;
    for id in ids.concat() {
        let mut journal = supervisor.read_journal(&id).await;
        events += journal.len();
        repeats += compare_with_journal(&receivers[0].1, &journal).await;
        journal.retain(|event| event.audience() == Audience::Public);
        repeats += compare_with_journal(&receivers[1].1, &journal).await;
    }
    println!("{KILL_COUNT} kills, {events} events, {repeats} repeated requests");
    assert!(repeats > 0, "no kill has interrupted a delivery");
    for (secret, receiver) in &receivers {
        for request in receiver.requests() {
            let event = request.payload.data.as_ref().expect("the request has no event");
            assert_eq!(request.id(), format!("{}_{}", event.conversation_id, event.seq));
        }
        assert!(receiver.requests().last().is_some_and(|request| request.is_signed_with(secret)));
    }
    assert_each_is_counted_once(&supervisor, ids.concat().len()).await;
    cluster.stop();
}
