//! Tests that colleagues at different gateways learn of each other before they answer.

use crate::cluster::rules::request_with_retries;
use frontdesk_client::Transport;
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_proto::v1::{SendMessage, Viewing};
use frontdesk_tests::cluster::TestCluster;
use frontdesk_tests::test_connection::new_message;
use serde_json::json;

#[tokio::test(flavor = "multi_thread")]
async fn colleague_is_seen_looking_and_the_second_reply_is_held_back() {
    let cluster = TestCluster::start(&[]).await.allow_fault_warnings();
    let cluster = cluster.expect_log_event("desk.file_sweep_failed");
    let kind = "FIRST_MESSAGE_KIND_WIDGET";
    let customer = json!({ "externalId": "4711" });
    let first = json!({ "kind": kind, "customer": customer, "text": "Hello" });
    let created =
        cluster.gateway(0).supervisor().await.call_json("CreateConversation", first).await;
    let id = created["conversationId"].as_str().expect("no id");
    let mut sam = cluster.gateway(0).connect_supervisor(Transport::WebSocketJson).await;
    let mut alex = cluster.gateway(1).connect_online_agent(Transport::Grpc, 0).await;
    let seen_seq = sam.subscribe_to_conversation(id).await.head_seq;

    let viewing = Viewing { conversation_id: id.into(), viewing: true };
    alex.send_request(Request::Viewing(viewing)).await;
    let is_viewing = |frame: &Frame| matches!(frame, Frame::Viewing(_)).then_some(());
    sam.wait_for_push("Alex is looking", is_viewing).await;

    let reply = SendMessage { seen_seq, ..new_message(id, "It ships today") };
    request_with_retries(&mut alex, reply.clone()).await;
    let rejection = sam.request_reply(Request::Send(reply)).await.expect_err("both have answered");
    assert_eq!(rejection.reason, "unseen_messages");
    drop((sam, alex));
    cluster.stop();
}
