//! Tests what a supervisor can do with other people's conversations.

use crate::{wait_for_agent_load, wait_for_queue_position, wait_until_queued};
use frontdesk_client::Transport;
use frontdesk_proto::v1::event::Body;
use frontdesk_proto::v1::{
    AgentStatus, ConversationPhase, ErrorCode, ForceRelease, QueuedReason, ReleasedReason,
    SetPriority,
};
use frontdesk_tests::server::TestServer;
use frontdesk_tests::test_connection::TestConnection;

/// Alex has the visitor's conversation, and Sue watches it. Returns the connections of the visitor,
/// Alex and Sue, and the conversation's id.
async fn start_watched_chat(
    server: &TestServer,
) -> (TestConnection, TestConnection, TestConnection, String) {
    let mut supervisor = server.connect_supervisor(Transport::WebSocketJson).await;
    let mut agent = server.connect_online_agent(Transport::WebSocketJson, 0).await;
    let (visitor, id) = server.start_chat(Transport::WebSocketJson, "Hello").await;
    agent.wait_for_offer_and_accept(&id).await;
    let state = supervisor.subscribe_to_conversation(&id).await;
    assert_eq!(state.phase(), ConversationPhase::Assigned);
    supervisor.wait_for_message("Hello").await;
    (visitor, agent, supervisor, id)
}

#[tokio::test(flavor = "multi_thread")]
async fn released_conversation_returns_to_its_old_position() {
    let server = TestServer::start().await;
    let (mut visitor, mut agent, mut supervisor, id) = start_watched_chat(&server).await;
    let reason = "you are needed elsewhere".into();
    let release = ForceRelease { conversation_id: id.clone(), reason, agent_id: String::new() };
    agent.set_status(AgentStatus::Busy).await;
    let (mut second_visitor, second_id) = server.start_chat(Transport::Grpc, "I came second").await;
    wait_for_queue_position(&mut second_visitor, &second_id, 1).await;
    supervisor.request_or_panic(release.clone()).await;
    supervisor.request_or_panic(release.clone()).await;
    let released = visitor.wait_for_event_type("released").await;
    assert!(matches!(released, Body::Released(end) if end.reason() == ReleasedReason::Forced));
    wait_until_queued(&mut visitor, QueuedReason::Released).await;
    wait_for_queue_position(&mut visitor, &id, 1).await;
    wait_for_queue_position(&mut second_visitor, &second_id, 2).await;
    wait_for_agent_load(&mut agent, 0).await;
    supervisor.set_status(AgentStatus::Online).await;
    supervisor.wait_for_offer_and_accept(&id).await;
    supervisor.send_message(&id, "Sorry for that.").await;
    visitor.wait_for_message("Sorry for that.").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn priority_change_reorders_the_queue_at_once() {
    let server = TestServer::start().await;
    let (_visitor, mut agent, mut supervisor, _id) = start_watched_chat(&server).await;
    agent.set_status(AgentStatus::Busy).await;
    let (mut first_visitor, first_id) =
        server.start_chat(Transport::WebSocketProtobuf, "I came first").await;
    wait_for_queue_position(&mut first_visitor, &first_id, 1).await;
    let (mut second_visitor, second_id) = server.start_chat(Transport::Grpc, "I came second").await;
    wait_for_queue_position(&mut second_visitor, &second_id, 2).await;

    let new_set_priority = |id: &str, extra_minutes| SetPriority {
        conversation_id: id.into(),
        extra_priority_minutes: extra_minutes,
    };
    supervisor.request_or_panic(new_set_priority(&second_id, 30)).await;
    wait_for_queue_position(&mut second_visitor, &second_id, 1).await;
    wait_for_queue_position(&mut first_visitor, &first_id, 2).await;
    let conversation_state = supervisor.subscribe_to_conversation(&second_id).await;
    assert_eq!(conversation_state.extra_priority_minutes, 30);
    assert_eq!(
        second_visitor.subscribe_to_conversation(&second_id).await.extra_priority_minutes,
        0,
        "a visitor must not see the priority"
    );
    supervisor.request_or_panic(new_set_priority(&second_id, -30)).await;
    wait_for_queue_position(&mut first_visitor, &first_id, 1).await;
    let code = supervisor.request_refusal(new_set_priority(&second_id, 1_441)).await;
    assert_eq!(code, ErrorCode::InvalidArgument, "a priority of more than a day was accepted");
    agent.set_status(AgentStatus::Online).await;
    agent.wait_for_offer_and_accept(&first_id).await;
    agent.wait_for_offer_and_accept(&second_id).await;
}
