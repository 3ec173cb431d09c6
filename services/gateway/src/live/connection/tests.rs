//! Tests of whole connections over real sockets, with fakes of the other roles.

use crate::testing::{GatewayFixture, TestClient, hello_request, text_message};
use frontdesk_core::ids::{ConversationId, OfferId};
use frontdesk_core::principal::UserRole;
use frontdesk_core::time::Millis;
use frontdesk_fakes::test_agent_id;
use frontdesk_proto::v1::event::Body;
use frontdesk_proto::v1::{self, ErrorCode, client_frame::Request, server_frame::Frame};
use tokio_websockets::Message;
use uuid::Uuid;

pub(super) fn send_message_request(id: &str, client_msg_id: &str, text: &str) -> Request {
    Request::Send(text_message(id, client_msg_id, text))
}

pub(super) fn expect_error(frame: Frame) -> (ErrorCode, v1::Error) {
    match frame {
        Frame::Error(e) => (e.code(), e),
        other => panic!("no error but {other:?}"),
    }
}

pub(super) fn cursor_at(id: &str, seq: u32) -> v1::Cursor {
    v1::Cursor { conversation_id: id.into(), seq, event_at: None }
}

/// Offers the conversation to the agent, who accepts it.
pub(super) async fn assign_to_agent(fixture: &GatewayFixture, agent: &mut TestClient, id: &str) {
    let conversation: ConversationId = id.parse().unwrap();
    let offer: OfferId = fixture.sessions.offer_to_agent(conversation, test_agent_id());
    let accept = v1::AcceptOffer { conversation_id: id.into(), offer_id: offer.to_string() };
    match agent.send_and_wait(Request::AcceptOffer(accept)).await {
        Frame::Conversation(state) => assert_eq!(state.phase(), v1::ConversationPhase::Assigned),
        other => panic!("not accepted: {other:?}"),
    }
}

#[tokio::test]
async fn visitor_and_agent_chat_over_both_formats() {
    let fixture = GatewayFixture::start().await;
    let (mut visitor, welcome) =
        fixture.send_hello(true, fixture.new_visitor_token(), vec![]).await;
    assert_eq!(welcome.max_batch_bytes, 65_536);
    let (mut agent, welcome) = fixture.send_hello(false, fixture.agent_token(), vec![]).await;
    assert_eq!(welcome.participant.unwrap().name, "Ana");
    assert_eq!(welcome.agent_state.unwrap().status(), v1::AgentStatus::Away);

    let id = visitor.start_conversation().await;
    assign_to_agent(&fixture, &mut agent, &id).await;
    for n in 0..20 {
        let text = format!("grüße 你好 {n}");
        let (from, to) =
            if n % 2 == 0 { (&mut visitor, &mut agent) } else { (&mut agent, &mut visitor) };
        let answer = from.send_and_wait(send_message_request(&id, &format!("m{n}"), &text)).await;
        let Frame::Sent(sent) = answer else { panic!("not sent") };

        let mut last_seq = 0;
        loop {
            let (seq, previous_seq, body) = to.next_event().await;
            assert!(last_seq == 0 || previous_seq == last_seq, "{previous_seq} {last_seq}");
            last_seq = seq;
            if let Body::Message(m) = body
                && m.text == text
            {
                assert_eq!(seq, sent.seq);
                break;
            }
        }
    }
    drop(visitor);
    drop(agent);
    fixture.gateway.stop().await;
}

#[tokio::test]
async fn internal_note_is_hidden_from_visitor() {
    let fixture = GatewayFixture::start().await;
    let mut visitor = fixture.connect(fixture.new_visitor_token()).await;
    let mut agent = fixture.connect(fixture.agent_token()).await;
    let id = visitor.start_conversation().await;
    assign_to_agent(&fixture, &mut agent, &id).await;

    let note = v1::AddNote {
        conversation_id: id.clone(),
        client_msg_id: "n".into(),
        text: "secret".into(),
        ..Default::default()
    };
    assert!(matches!(agent.send_and_wait(Request::AddNote(note.clone())).await, Frame::Sent(_)));
    let answer = agent.send_and_wait(send_message_request(&id, "a", "hello")).await;
    assert!(matches!(answer, Frame::Sent(_)), "{answer:?}");

    let mut seqs = Vec::new();
    loop {
        let (seq, previous_seq, body) = visitor.next_event().await;
        assert!(!matches!(body, Body::Note(_) | Body::Offered(_)));
        assert_eq!(previous_seq, seqs.last().copied().unwrap_or(0));
        seqs.push(seq);
        if matches!(body, Body::Message(_)) {
            break;
        }
    }
    assert_eq!(visitor.rejection_of(Request::AddNote(note)).await, ErrorCode::PermissionDenied);
}

#[tokio::test]
async fn reconnect_resumes_without_loss_or_duplicates() {
    let fixture = GatewayFixture::start().await;
    let token = fixture.new_visitor_token();
    let mut visitor = fixture.connect_with_json(token.clone()).await;
    let id = visitor.start_conversation().await;
    let (mut last_seq, _, _) = visitor.next_event().await;
    drop(visitor);

    let mut other = fixture.connect(token.clone()).await;
    for n in 0..30 {
        other.send_and_wait(send_message_request(&id, &format!("m{n}"), "x")).await;
    }

    let (mut resumed, welcome) =
        fixture.send_hello(true, token, vec![cursor_at(&id, last_seq)]).await;
    let head = welcome.resumed_conversations[0].head_seq;
    while last_seq < head {
        let (seq, previous_seq, _) = resumed.next_event().await;
        assert_eq!(previous_seq, last_seq);
        last_seq = seq;
    }

    other.send_and_wait(send_message_request(&id, "live", "x")).await;
    let (seq, previous_seq, _) = resumed.next_event().await;
    assert_eq!((seq, previous_seq), (head + 1, head));
}

#[tokio::test]
async fn invalid_cursor_error_names_the_conversation() {
    let fixture = GatewayFixture::start().await;
    let mut visitor = fixture.connect_with_json(fixture.new_visitor_token()).await;
    let id = visitor.start_conversation().await;
    let subscribe = |seq| Request::Subscribe(v1::Subscribe { cursor: Some(cursor_at(&id, seq)) });
    let (code, e) = expect_error(visitor.send_and_wait(subscribe(99)).await);
    assert_eq!((code, e.conversation_id.as_str()), (ErrorCode::InvalidArgument, id.as_str()));

    let resume = vec![cursor_at(&id, 0)];
    let (mut stranger, welcome) =
        fixture.send_hello(true, fixture.new_visitor_token(), resume).await;
    assert!(welcome.resumed_conversations.is_empty());
    let (code, e) = expect_error(stranger.wait_for_answer(0).await);
    assert_eq!((code, e.conversation_id.as_str()), (ErrorCode::NotFound, id.as_str()));
    assert_eq!(stranger.rejection_of(subscribe(0)).await, ErrorCode::NotFound);
    assert_eq!(
        stranger.rejection_of(send_message_request(&id, "m", "x")).await,
        ErrorCode::NotFound
    );
}

#[tokio::test]
async fn invalid_hello_closes_with_matching_code() {
    let fixture = GatewayFixture::start().await;
    let expired = fixture.token_with_lifetime(UserRole::Visitor, Uuid::now_v7(), Millis::ZERO);
    for (token, code) in [
        ("garbage".to_owned(), 4200),
        (String::new(), 4200),
        (expired, 4201),
        (fixture.token_for(UserRole::Agent, Uuid::now_v7()), 4200),
        (fixture.token_for(UserRole::Supervisor, test_agent_id().as_uuid()), 4200),
    ] {
        let mut client = TestClient::connect(&fixture, true).await;
        assert_eq!(client.rejection_of(hello_request(token)).await, ErrorCode::Unauthenticated);
        assert_eq!(client.wait_for_close_code().await, Some(code));
    }

    let mut client = TestClient::connect(&fixture, false).await;
    client.send_request(1, Request::ListTeam(v1::ListTeam::default())).await;
    assert_eq!(client.wait_for_close_code().await, Some(4202));
}

#[tokio::test]
async fn pages_of_unknown_origins_are_rejected() {
    let fixture = GatewayFixture::start().await;
    let own = format!("http://{}", fixture.gateway.local_addr());
    for (origin, is_allowed) in
        [("https://shop.example", true), (own.as_str(), true), ("https://evil.example", false)]
    {
        let mut client =
            TestClient::connect_with_headers(&fixture, true, &[("origin", origin)]).await;
        let frame = client.send_and_wait(hello_request(fixture.new_visitor_token())).await;
        assert_eq!(matches!(frame, Frame::Welcome(_)), is_allowed, "{origin}");
        if !is_allowed {
            assert_eq!(client.wait_for_close_code().await, Some(4200));
        }
    }
}

#[tokio::test]
async fn malformed_batches_disconnect_but_unknown_requests_do_not() {
    let fixture = GatewayFixture::start().await;
    for (json, raw, code) in [
        (true, Message::text("{\"frames\":["), 4202),
        (true, Message::binary(vec![1, 2]), 1003),
        (false, Message::binary(vec![0xFF; 8]), 4202),
        (false, Message::text("{}"), 1003),
        (true, Message::text(" ".repeat(65_537)), 1009),
    ] {
        let (mut client, _) = fixture.send_hello(json, fixture.new_visitor_token(), vec![]).await;
        client.send_websocket_message(raw).await;
        assert_eq!(client.wait_for_close_code().await, Some(code));
    }

    let mut client = fixture.connect_with_json(fixture.new_visitor_token()).await;
    client.send_websocket_message(Message::text("{\"frames\":[{\"id\":77,\"dance\":{}}]}")).await;
    assert_eq!(expect_error(client.wait_for_answer(77).await).0, ErrorCode::Unimplemented);
    client.send_websocket_message(Message::text("{}")).await;
    let list = Request::ListConversations(v1::ListConversations::default());
    assert!(matches!(client.send_and_wait(list).await, Frame::ConversationList(_)));
}

#[tokio::test]
async fn token_refresh_works_only_for_same_person() {
    let fixture = GatewayFixture::start().await;
    let visitor_id = Uuid::now_v7();
    let token = fixture.token_for(UserRole::Visitor, visitor_id);
    let mut client = fixture.connect_with_json(token).await;
    let refresh = |token: String| Request::RefreshToken(v1::RefreshToken { token });
    let Frame::TokenRefreshed(new) = client.send_and_wait(refresh(String::new())).await else {
        panic!("not refreshed")
    };
    let own = fixture.token_for(UserRole::Visitor, visitor_id);
    assert!(matches!(client.send_and_wait(refresh(own)).await, Frame::TokenRefreshed(_)));
    let (code, _) = expect_error(client.send_and_wait(refresh(fixture.new_visitor_token())).await);
    assert_eq!(code, ErrorCode::Unauthenticated);
    fixture.send_hello(true, new.token, vec![]).await;
}

#[tokio::test]
async fn disconnect_signs_off_agent_and_detaches_conversation() {
    let fixture = GatewayFixture::start().await;
    let mut visitor = fixture.connect(fixture.new_visitor_token()).await;
    let agent = fixture.connect(fixture.agent_token()).await;
    assert_eq!(fixture.presence.connection_count(), 1);
    let id: ConversationId = visitor.start_conversation().await.parse().unwrap();
    assert_eq!(fixture.sessions.attached_gateway_count(id), 1);
    drop(agent);
    drop(visitor);
    let sessions = fixture.sessions.clone();
    let presence = fixture.presence.clone();
    // Stopping waits for all tasks, including those that sign agents off.
    fixture.gateway.stop().await;
    assert_eq!(presence.connection_count(), 0);
    assert_eq!(sessions.attached_gateway_count(id), 0);
}

#[tokio::test]
async fn disabled_account_cannot_connect() {
    let fixture = GatewayFixture::start().await;
    fixture.desk.change_accounts(|account| account.disabled = true);
    assert_eq!(fixture.close_code_after_hello(fixture.agent_token()).await, Some(4200));
}
