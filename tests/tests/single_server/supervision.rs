//! Tests what a supervisor can do with other people's conversations.

use crate::{wait_for_agent_load, wait_for_offer_end, wait_for_queue_position};
use frontdesk_client::Transport;
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::event::Body;
use frontdesk_proto::v1::{
    AgentStatus, ConversationPhase, ErrorCode, Event, ForceRelease, JoinConversation, OfferOutcome,
    QueuedReason, ReleasedReason, SendWhisper, SetPriority, TakeOver,
};
use frontdesk_tests::server::TestServer;
use frontdesk_tests::test_connection::{TestConnection, new_message, new_uuid};

/// Alex has the visitor's conversation, and Sue watches it.
struct SupervisionFixture {
    server: TestServer,
    visitor: TestConnection,
    agent: TestConnection,
    supervisor: TestConnection,
    conversation_id: String,
}

impl SupervisionFixture {
    async fn start(transport: Transport) -> Self {
        let server = TestServer::start().await;
        let mut visitor = TestConnection::connect_visitor(&server, transport).await;
        let mut agent =
            TestConnection::connect_staff(&server, transport, &server.agent_account(0)).await;
        let mut supervisor =
            TestConnection::connect_supervisor(&server, Transport::WebSocketJson).await;
        agent.set_status(AgentStatus::Online).await;
        let conversation_id = visitor.start_conversation("Hello").await.conversation_id;
        agent.wait_for_offer_and_accept(&conversation_id).await;
        let state = supervisor.subscribe_to_conversation(&conversation_id).await;
        assert_eq!(state.phase(), ConversationPhase::Assigned);
        supervisor.wait_for_message("Hello").await;
        Self { server, visitor, agent, supervisor, conversation_id }
    }

    fn take_over_request(&self) -> TakeOver {
        TakeOver { conversation_id: self.conversation_id.clone() }
    }

    fn force_release_request(&self) -> ForceRelease {
        let (conversation_id, reason) =
            (self.conversation_id.clone(), "you are needed elsewhere".into());
        ForceRelease { conversation_id, reason, agent_id: String::new() }
    }
}

fn is_released_event(event: &Event, reason: ReleasedReason) -> bool {
    matches!(&event.body, Some(Body::Released(released)) if released.reason() == reason)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_whisper_reaches_the_agent_and_not_the_visitor() {
    let mut fixture = SupervisionFixture::start(Transport::WebSocketProtobuf).await;
    let whisper = SendWhisper {
        conversation_id: fixture.conversation_id.clone(),
        client_msg_id: new_uuid(),
        text: "Offer a refund.".into(),
    };
    let first = fixture.supervisor.request_or_panic(whisper.clone()).await;
    let again = fixture.supervisor.request_or_panic(whisper.clone()).await;
    assert!(!first.duplicate && again.duplicate && first.seq == again.seq);
    let is_whisper =
        |e: &Event| matches!(&e.body, Some(Body::Whisper(w)) if w.text == "Offer a refund.");
    fixture.agent.wait_for_event("the whisper", is_whisper).await;
    // If the visitor had received the whisper, the visitor's `EventChecker` would panic here.
    fixture.agent.send_message(&fixture.conversation_id, "You get your money back.").await;
    fixture.visitor.wait_for_message("You get your money back.").await;
    assert!(
        !fixture
            .visitor
            .read_history(&fixture.conversation_id)
            .await
            .iter()
            .flat_map(|p| &p.event)
            .any(is_whisper)
    );
    let agent_attempt = fixture.agent.request_reply(Request::Whisper(whisper)).await;
    assert_eq!(
        agent_attempt.expect_err("an agent could send a whisper").code(),
        ErrorCode::PermissionDenied
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn supervisor_must_join_before_speaking() {
    let mut fixture = SupervisionFixture::start(Transport::Grpc).await;
    let refused_message = fixture
        .supervisor
        .request_reply(Request::Send(new_message(&fixture.conversation_id, "Hello!")))
        .await;
    assert_eq!(
        refused_message.expect_err("a supervisor could send a message without joining").code(),
        ErrorCode::PermissionDenied
    );
    let join = JoinConversation { conversation_id: fixture.conversation_id.clone() };
    let state = fixture.supervisor.request_or_panic(join).await;
    assert_eq!(state.guests.len(), 1);
    fixture
        .visitor
        .wait_for_event("the supervisor joins", |e| matches!(e.body, Some(Body::GuestJoined(_))))
        .await;
    fixture.supervisor.send_message(&fixture.conversation_id, "May I help?").await;
    fixture.visitor.wait_for_message("May I help?").await;
    fixture.agent.wait_for_message("May I help?").await;
    fixture.agent.send_message(&fixture.conversation_id, "Please do.").await;
    fixture.supervisor.wait_for_message("Please do.").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn supervisor_takes_over_an_assigned_conversation() {
    let mut fixture = SupervisionFixture::start(Transport::WebSocketJson).await;
    let refused =
        fixture.supervisor.request_reply(Request::TakeOver(fixture.take_over_request())).await;
    let error = refused.expect_err("an offline supervisor could take over");
    assert_eq!(error.code(), ErrorCode::FailedPrecondition, "{error:?}");
    fixture.supervisor.set_status(AgentStatus::Online).await;
    let state = fixture.supervisor.request_or_panic(fixture.take_over_request()).await;
    assert_eq!(state.phase(), ConversationPhase::Assigned);
    fixture.supervisor.request_or_panic(fixture.take_over_request()).await;
    fixture
        .agent
        .wait_for_event("the supervisor takes the conversation over", |e| {
            is_released_event(e, ReleasedReason::TakenOver)
        })
        .await;
    fixture
        .visitor
        .wait_for_event("the supervisor takes the conversation over", |e| {
            is_released_event(e, ReleasedReason::TakenOver)
        })
        .await;
    wait_for_agent_load(&mut fixture.supervisor, 1).await;
    // After his wrap-up time he has no load.
    wait_for_agent_load(&mut fixture.agent, 0).await;
    let late_message = fixture
        .agent
        .request_reply(Request::Send(new_message(&fixture.conversation_id, "But I")))
        .await;
    assert_eq!(
        late_message.expect_err("the former agent could send a message").code(),
        ErrorCode::NotFound
    );
    fixture.supervisor.send_message(&fixture.conversation_id, "I have it now.").await;
    fixture.visitor.wait_for_message("I have it now.").await;
    fixture.supervisor.close_conversation(&fixture.conversation_id).await;
    let refused_after_close =
        fixture.supervisor.request_reply(Request::TakeOver(fixture.take_over_request())).await;
    assert_eq!(
        refused_after_close.expect_err("a closed conversation was taken over").code(),
        ErrorCode::FailedPrecondition
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn supervisor_takes_offered_conversation_unless_busy() {
    let mut fixture = SupervisionFixture::start(Transport::WebSocketProtobuf).await;
    let mut second_visitor =
        TestConnection::connect_visitor(&fixture.server, Transport::Grpc).await;
    let offered_id = second_visitor.start_conversation("I came second").await.conversation_id;
    fixture.agent.wait_for_offer(&offered_id).await;
    // She is the only agent with a free slot, and she is busy while the conversation is offered.
    fixture.supervisor.set_status(AgentStatus::Online).await;
    fixture.supervisor.request_or_panic(TakeOver { conversation_id: offered_id.clone() }).await;
    let closed = wait_for_offer_end(&mut fixture.agent, &offered_id).await;
    assert_eq!(closed.outcome(), OfferOutcome::Withdrawn);
    wait_for_agent_load(&mut fixture.agent, 1).await;
    fixture.supervisor.send_message(&offered_id, "Here I am.").await;
    second_visitor.wait_for_message("Here I am.").await;

    fixture.supervisor.set_status(AgentStatus::Busy).await;
    fixture.agent.set_status(AgentStatus::Busy).await;
    let mut third_visitor =
        TestConnection::connect_visitor(&fixture.server, Transport::WebSocketJson).await;
    let waiting_id = third_visitor.start_conversation("I wait").await.conversation_id;
    wait_for_queue_position(&mut third_visitor, &waiting_id, 1).await;
    let take_over = TakeOver { conversation_id: waiting_id.clone() };
    let refused = fixture.supervisor.request_reply(Request::TakeOver(take_over)).await;
    assert_eq!(
        refused.expect_err("a busy supervisor could take over").code(),
        ErrorCode::FailedPrecondition
    );
    assert_eq!(
        third_visitor.subscribe_to_conversation(&waiting_id).await.phase(),
        ConversationPhase::Waiting,
        "the conversation must keep waiting"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn released_conversation_returns_to_its_old_position() {
    let mut fixture = SupervisionFixture::start(Transport::WebSocketJson).await;
    let id = fixture.conversation_id.clone();
    fixture.agent.set_status(AgentStatus::Busy).await;
    let mut second_visitor =
        TestConnection::connect_visitor(&fixture.server, Transport::Grpc).await;
    let second_id = second_visitor.start_conversation("I came second").await.conversation_id;
    wait_for_queue_position(&mut second_visitor, &second_id, 1).await;
    fixture.supervisor.request_or_panic(fixture.force_release_request()).await;
    fixture.supervisor.request_or_panic(fixture.force_release_request()).await;
    fixture
        .visitor
        .wait_for_event("the conversation is released", |e| {
            is_released_event(e, ReleasedReason::Forced)
        })
        .await;
    let queued = fixture.visitor.wait_for_event("the conversation returns to its queue", |e| {
        match &e.body {
            Some(Body::Queued(queued)) => queued.reason() == QueuedReason::Released,
            _ => false,
        }
    });
    queued.await;
    wait_for_queue_position(&mut fixture.visitor, &id, 1).await;
    wait_for_queue_position(&mut second_visitor, &second_id, 2).await;
    wait_for_agent_load(&mut fixture.agent, 0).await;
    fixture.supervisor.set_status(AgentStatus::Online).await;
    fixture.supervisor.wait_for_offer_and_accept(&id).await;
    fixture.supervisor.send_message(&id, "Sorry for that.").await;
    fixture.visitor.wait_for_message("Sorry for that.").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn priority_change_reorders_the_queue_at_once() {
    let mut fixture = SupervisionFixture::start(Transport::WebSocketJson).await;
    fixture.agent.set_status(AgentStatus::Busy).await;
    let mut first_visitor =
        TestConnection::connect_visitor(&fixture.server, Transport::WebSocketProtobuf).await;
    let first_id = first_visitor.start_conversation("I came first").await.conversation_id;
    wait_for_queue_position(&mut first_visitor, &first_id, 1).await;
    let mut second_visitor =
        TestConnection::connect_visitor(&fixture.server, Transport::Grpc).await;
    let second_id = second_visitor.start_conversation("I came second").await.conversation_id;
    wait_for_queue_position(&mut second_visitor, &second_id, 2).await;

    let new_set_priority = |id: &str, extra_minutes| SetPriority {
        conversation_id: id.into(),
        extra_priority_minutes: extra_minutes,
    };
    fixture.supervisor.request_or_panic(new_set_priority(&second_id, 30)).await;
    wait_for_queue_position(&mut second_visitor, &second_id, 1).await;
    wait_for_queue_position(&mut first_visitor, &first_id, 2).await;
    let conversation_state = fixture.supervisor.subscribe_to_conversation(&second_id).await;
    assert_eq!(conversation_state.extra_priority_minutes, 30);
    assert_eq!(
        second_visitor.subscribe_to_conversation(&second_id).await.extra_priority_minutes,
        0,
        "a visitor must not see the priority"
    );
    fixture.supervisor.request_or_panic(new_set_priority(&second_id, -30)).await;
    wait_for_queue_position(&mut first_visitor, &first_id, 1).await;
    let refused = fixture
        .supervisor
        .request_reply(Request::SetPriority(new_set_priority(&second_id, 1_441)))
        .await;
    assert_eq!(
        refused.expect_err("a priority of more than a day was accepted").code(),
        ErrorCode::InvalidArgument
    );
    fixture.agent.set_status(AgentStatus::Online).await;
    fixture.agent.wait_for_offer_and_accept(&first_id).await;
    fixture.agent.wait_for_offer_and_accept(&second_id).await;
}
