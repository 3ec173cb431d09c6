//! Tests a search that passes through a gateway, a courier and PostgreSQL.

use crate::object_store::run_frontdesk;
use crate::rules::request_with_retries;
use frontdesk_client::{GatewayAddress, TokenClient, Transport};
use frontdesk_proto::v1::StartConversation;
use frontdesk_tests::cluster::TestCluster;
use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::test_connection::{TestConnection, new_message, new_uuid};
use serde_json::Value;

/// `None` if the command fails.
fn run_supervisor_command(cluster: &TestCluster, command: &[&str]) -> Option<Value> {
    let ready = cluster.ready_message();
    let supervisor = ready.agents.iter().find(|a| a.role == "supervisor").expect("no supervisor");
    let password = supervisor.password.clone().expect("the account has no password");
    let options =
        ["ctl", "-o", "json", "--target", &ready.gateways[0], "--email", &supervisor.email];
    let arguments = [&options[..], command].concat();
    let output = run_frontdesk(&arguments, &[("password".to_owned(), password)]);
    serde_json::from_slice(&output.stdout).ok()
}

#[tokio::test(flavor = "multi_thread")]
async fn chat_is_found_before_and_after_a_rebuild() {
    // A busy machine makes calls between roles time out, which this test is not about.
    let cluster = TestCluster::start(&["--couriers", "1"]).await.allow_fault_warnings();
    let cluster = cluster.expect_log_event("desk.file_sweep_failed");
    let gateway: GatewayAddress = cluster.gateway_urls()[1].parse().expect("invalid address");
    let tokens = TokenClient::new(&gateway).expect("cannot create the token client");
    let token = tokens.issue_visitor_token(&cluster.ready_message().site_key).await;
    let token = token.expect("no token was issued").token;
    let mut visitor =
        TestConnection::connect_to_gateway(&gateway, Transport::WebSocketJson, &token).await;
    let start = StartConversation {
        conversation_id: new_uuid(),
        first_message: Some(new_message("", "Mein Päckchen fehlt")),
        ..StartConversation::default()
    };
    let id = request_with_retries(&mut visitor, start).await.conversation_id;
    let find_chat = || async {
        let answer = run_supervisor_command(&cluster, &["conversations", "packchen"])?;
        (answer["incomplete"] != true && answer["hits"][0].is_object()).then_some(answer)
    };
    let answer = wait_until("the chat is found", find_chat).await;
    assert_eq!(answer["hits"][0]["conversation"]["conversationId"], id);
    assert_eq!(answer["hits"][0]["excerpt"][1]["text"], "Päckchen");
    let begin_rebuild = || async { run_supervisor_command(&cluster, &["rebuild", "search"]) };
    wait_until("the rebuild begins", begin_rebuild).await;
    wait_until("the rebuild ends", find_chat).await;
    drop(visitor);
    cluster.stop();
}
