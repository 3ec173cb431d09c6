//! Tests that a change of the rules reaches the running owners of conversations.

use frontdesk_client::{Transport, TypedRequest};
use frontdesk_proto::v1::StartConversation;
use frontdesk_proto::v1::server_frame::Frame;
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
    cluster.apply_document_everywhere(RULES);
    let mut visitor = cluster.gateway(1).connect_visitor(Transport::WebSocketJson).await;
    let start = StartConversation { conversation_id: new_uuid(), ..Default::default() };
    let state = request_with_retries(&mut visitor, start).await;
    assert!(state.in_quick_replies, "the rules have not arrived");

    let id = state.conversation_id;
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
