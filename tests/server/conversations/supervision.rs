//! Tests what a supervisor can do with other people's conversations.

use crate::server::conversations::{
    wait_for_agent_load, wait_for_offer_end, wait_for_queue_position, wait_until_queued,
};
use frontdesk_client::Transport;
use frontdesk_proto::v1::event::Body;
use frontdesk_proto::v1::{
    AgentStatus, ConversationPhase, ErrorCode, Event, ForceRelease, JoinConversation, OfferOutcome,
    QueuedReason, ReleasedReason, SendWhisper, SetPriority, TakeOver,
};
use frontdesk_tests::server::TestServer;
use frontdesk_tests::test_connection::{TestConnection, new_message, new_uuid};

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
        seen_seq: 0,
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
    let code = supervisor.request_rejection(new_set_priority(&second_id, 1_441)).await;
    assert_eq!(code, ErrorCode::InvalidArgument, "a priority of more than a day was accepted");
    agent.set_status(AgentStatus::Online).await;
    agent.wait_for_offer_and_accept(&first_id).await;
    agent.wait_for_offer_and_accept(&second_id).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_whisper_reaches_the_agent_and_not_the_visitor() {
    let server = TestServer::start().await;
    let (mut visitor, mut agent, mut supervisor, id) = start_watched_chat(&server).await;
    let whisper = SendWhisper {
        conversation_id: id.clone(),
        client_msg_id: new_uuid(),
        text: "Offer a refund.".into(),
    };
    let first = supervisor.request_or_panic(whisper.clone()).await;
    let again = supervisor.request_or_panic(whisper.clone()).await;
    assert!(!first.duplicate && again.duplicate && first.seq == again.seq);

    let is_whisper =
        |e: &Event| matches!(&e.body, Some(Body::Whisper(w)) if w.text == "Offer a refund.");
    agent.wait_for_event("the whisper", is_whisper).await;
    // If the visitor had received the whisper, the visitor's `EventChecker` would panic here.
    agent.send_message(&id, "You get your money back.").await;
    visitor.wait_for_message("You get your money back.").await;
    let history = visitor.read_history(&id).await;
    assert!(!history.iter().flat_map(|p| &p.event).any(is_whisper));
    let code = agent.request_rejection(whisper).await;
    assert_eq!(code, ErrorCode::PermissionDenied, "an agent could send a whisper");
}

#[tokio::test(flavor = "multi_thread")]
async fn supervisor_must_join_before_speaking() {
    let server = TestServer::start().await;
    let (mut visitor, mut agent, mut supervisor, id) = start_watched_chat(&server).await;
    let code = supervisor.request_rejection(new_message(&id, "Hello!")).await;
    assert_eq!(
        code,
        ErrorCode::PermissionDenied,
        "a supervisor could send a message without joining"
    );

    let join = JoinConversation { conversation_id: id.clone() };
    let state = supervisor.request_or_panic(join).await;
    assert_eq!(state.guests.len(), 1);
    visitor.wait_for_event_type("guest_joined").await;
    supervisor.send_message(&id, "May I help?").await;
    visitor.wait_for_message("May I help?").await;
    agent.wait_for_message("May I help?").await;
    agent.send_message(&id, "Please do.").await;
    supervisor.wait_for_message("Please do.").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn supervisor_takes_over_an_assigned_conversation() {
    let server = TestServer::start().await;
    let (mut visitor, mut agent, mut supervisor, id) = start_watched_chat(&server).await;
    let take_over = TakeOver { conversation_id: id.clone() };
    // She is still offline.
    assert_eq!(
        supervisor.request_rejection(take_over.clone()).await,
        ErrorCode::FailedPrecondition
    );
    supervisor.set_status(AgentStatus::Online).await;
    let state = supervisor.request_or_panic(take_over.clone()).await;
    assert_eq!(state.phase(), ConversationPhase::Assigned);

    supervisor.request_or_panic(take_over.clone()).await;
    wait_for_release(&mut agent, ReleasedReason::TakenOver).await;
    wait_for_release(&mut visitor, ReleasedReason::TakenOver).await;
    wait_for_agent_load(&mut supervisor, 1).await;
    // After his wrap-up time he has no load.
    wait_for_agent_load(&mut agent, 0).await;
    let code = agent.request_rejection(new_message(&id, "But I")).await;
    assert_eq!(code, ErrorCode::NotFound, "the former agent could send a message");
    supervisor.send_message(&id, "I have it now.").await;
    visitor.wait_for_message("I have it now.").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn supervisor_takes_offered_conversation_unless_busy() {
    let server = TestServer::start().await;
    let (_visitor, mut agent, mut supervisor, _id) = start_watched_chat(&server).await;
    let (mut second_visitor, offered_id) =
        server.start_chat(Transport::Grpc, "I came second").await;
    agent.wait_for_offer(&offered_id).await;
    supervisor.set_status(AgentStatus::Online).await;
    supervisor.request_or_panic(TakeOver { conversation_id: offered_id.clone() }).await;
    assert_eq!(wait_for_offer_end(&mut agent, &offered_id).await, OfferOutcome::Withdrawn);
    wait_for_agent_load(&mut agent, 1).await;
    supervisor.send_message(&offered_id, "Here I am.").await;
    second_visitor.wait_for_message("Here I am.").await;

    supervisor.set_status(AgentStatus::Busy).await;
    agent.set_status(AgentStatus::Busy).await;
    let (mut third_visitor, waiting_id) =
        server.start_chat(Transport::WebSocketJson, "I wait").await;
    wait_for_queue_position(&mut third_visitor, &waiting_id, 1).await;
    let take_over = TakeOver { conversation_id: waiting_id.clone() };
    let code = supervisor.request_rejection(take_over).await;
    assert_eq!(code, ErrorCode::FailedPrecondition, "a busy supervisor could take over");
    assert_eq!(
        third_visitor.subscribe_to_conversation(&waiting_id).await.phase(),
        ConversationPhase::Waiting,
        "the conversation must keep waiting"
    );
}

async fn wait_for_release(connection: &mut TestConnection, reason: ReleasedReason) {
    let is_released =
        |e: &Event| matches!(&e.body, Some(Body::Released(r)) if r.reason() == reason);
    connection.wait_for_event(&format!("the release as {reason:?}"), is_released).await;
}
