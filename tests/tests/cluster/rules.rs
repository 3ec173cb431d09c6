//! Tests that a change of the rules reaches the running owners of conversations.

use crate::object_store::run_frontdesk;
use frontdesk_client::{GatewayAddress, TokenClient, Transport, TypedRequest};
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_proto::v1::{CloseConversation, StartConversation};
use frontdesk_tests::cluster::TestCluster;
use frontdesk_tests::test_connection::{TestConnection, new_message, new_uuid};
use std::time::Duration;

const RETRY_DELAY: Duration = Duration::from_millis(300);
const RULES: &str = "
rules:
  - { name: topic, on: started, do: [{ ask: topic }] }
questions:
  - name: topic
    kind: choice
    text: { en: 'What is it about?' }
    choices: [{ name: hours, label: { en: Hours }, do: [{ message: { en: '9 to 5' } }] }]
";

fn apply_rules(cluster: &TestCluster) {
    let folder = tempfile::tempdir().expect("cannot create a temporary folder");
    let file = folder.path().join("desk.yaml");
    std::fs::write(&file, RULES).expect("cannot write the file");
    let (ready, file) = (cluster.ready_message(), file.display().to_string());
    let supervisor = ready.agents.iter().find(|a| a.role == "supervisor").expect("no supervisor");
    let password = supervisor.password.clone().expect("the account has no password");
    let arguments =
        ["ctl", "--target", &ready.gateways[0], "--email", &supervisor.email, "apply", "-f", &file];
    let output = run_frontdesk(&arguments, &[("password".to_owned(), password)]);
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
}

/// Repeats the request as a client does, because a busy cluster may be unavailable for a moment.
pub(crate) async fn request_with_retries<R: TypedRequest + Clone>(
    connection: &mut TestConnection,
    request: R,
) -> R::Answer {
    for _ in 0..20 {
        match connection.request_reply(request.clone().into_request()).await {
            Ok(frame) => return R::parse_answer(frame).expect("unexpected answer"),
            Err(error) => assert!(error.retryable, "{error:?}"),
        }
        connection.read_frames_until(tokio::time::sleep(RETRY_DELAY)).await;
    }
    panic!("the cluster stays unavailable");
}

#[tokio::test(flavor = "multi_thread")]
async fn applied_rules_reach_the_owners() {
    // A busy machine makes calls between roles time out, which this test is not about.
    let cluster = TestCluster::start(&[]).await.allow_fault_warnings();
    let cluster = cluster.expect_log_event("desk.file_sweep_failed");
    apply_rules(&cluster);
    let gateway: GatewayAddress = cluster.gateway_urls()[1].parse().expect("invalid address");
    let tokens = TokenClient::new(&gateway).expect("cannot create the token client");
    let token = tokens.issue_visitor_token(&cluster.ready_message().site_key).await;
    let token = token.expect("no token was issued").token;
    let mut visitor =
        TestConnection::connect_to_gateway(&gateway, Transport::WebSocketJson, &token).await;
    let mut attempts = 0;
    let id = loop {
        let start = StartConversation { conversation_id: new_uuid(), ..Default::default() };
        let state = request_with_retries(&mut visitor, start).await;
        if state.in_quick_replies {
            break state.conversation_id;
        }
        attempts += 1;
        assert!(attempts < 100, "the rules have not arrived");
        let close = CloseConversation { conversation_id: state.conversation_id };
        request_with_retries(&mut visitor, close).await;
        visitor.read_frames_until(tokio::time::sleep(RETRY_DELAY)).await;
    };
    request_with_retries(&mut visitor, new_message(&id, "1")).await;
    visitor.wait_for_message("9 to 5").await;
    request_with_retries(&mut visitor, new_message(&id, "2")).await;
    let description = "a position in the queue";
    let is_position = |frame: &Frame| {
        matches!(frame, Frame::QueuePosition(position) if position.conversation_id == id)
            .then_some(())
    };
    visitor.wait_for_push(description, is_position).await;
    drop(visitor);
    cluster.stop();
}
