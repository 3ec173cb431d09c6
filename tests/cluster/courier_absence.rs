//! Tests that chats go on without a courier, and that couriers continue each other's work.

use frontdesk_client::{Client, Login};
use frontdesk_tests::cluster::TestCluster;
use frontdesk_tests::webhook_receiver::{WebhookReceiver, add_webhook};
use std::collections::BTreeSet;
use std::time::Duration;

const CLUSTER_ARGUMENTS: &str = "--presence 1 --sessions 1 --gateways 1 --queueing 1 --routing 1 \
                                 --couriers 2 --restart-delay-ms 1000";
const COURIERS: [&str; 2] = ["courier-1", "courier-2"];

#[tokio::test(flavor = "multi_thread")]
async fn chats_go_on_without_couriers_which_catch_up_afterwards() {
    let settings = [
        ("courier.private_endpoints", r#"[{host="127.0.0.1",port=0,purposes=["webhooks"]}]"#),
        ("courier.check_secs", "5"),
    ];
    let settings = settings.map(|(name, value)| (name.to_owned(), value.to_owned()));
    let arguments: Vec<&str> = CLUSTER_ARGUMENTS.split(' ').collect();
    let cluster = TestCluster::start_with_settings(&arguments, &settings).await;
    let cluster = cluster.allow_fault_warnings().expect_log_event("desk.file_sweep_failed");
    let ready = cluster.ready_message();
    let supervisor = cluster.gateway(0).supervisor().await;
    let receiver = WebhookReceiver::start(Duration::ZERO).await;
    add_webhook(
        &cluster.gateway(0),
        "crm",
        &format!("url: '{}', audience: internal", receiver.url()),
    );
    let wait_for_whole_journal = async |id: &str| {
        let head = supervisor.read_journal(id).await.len() as u32;
        let received = receiver.wait_for_event(id, head).await;
        let seqs: BTreeSet<u32> = received.iter().map(|event| event.seq).collect();
        assert!((1..=head).all(|seq| seqs.contains(&seq)), "{seqs:?}");
    };
    let login = Login::visitor(&ready.site_key);
    let client = Client::open(cluster.gateway_urls()[0], login).await.expect("cannot connect");
    let chat = client.start().send("Hello").await.expect("cannot start a chat");
    wait_for_whole_journal(chat.id()).await;

    // One of the two owns the site, so its shard moves at least once.
    for name in COURIERS {
        let courier = cluster.find_process(name);
        cluster.send_signal("term", &[name]);
        chat.send(format!("While {name} leaves")).await.expect("cannot send");
        wait_for_whole_journal(chat.id()).await;
        cluster.wait_for_restart(&courier).await;
    }

    let couriers = COURIERS.map(|name| cluster.find_process(name));
    cluster.send_signal("stop", &COURIERS);
    for text in ["The first message", "The second message"] {
        chat.send(text).await.expect("cannot send without a courier");
    }
    let unseen_chat = client.start().send("Anybody there?").await.expect("cannot start a chat");
    unseen_chat.resolve().await.expect("cannot resolve the chat");
    cluster.send_signal("kill", &COURIERS);
    assert_eq!(receiver.accepted_events(unseen_chat.id()), []);
    for courier in &couriers {
        cluster.wait_for_restart(courier).await;
    }
    wait_for_whole_journal(chat.id()).await;
    wait_for_whole_journal(unseen_chat.id()).await;
    cluster.stop();
}
