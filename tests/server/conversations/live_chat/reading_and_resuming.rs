//! Tests clients that page through the history, resume from cursors, and renew their tokens.

use frontdesk_client::Transport;
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::{
    AgentStatus, ClientFrame, Cursor, ErrorCode, EventPush, GetHistory, ListConversations,
    RefreshToken, Typing,
};
use frontdesk_tests::server::TestServer;
use frontdesk_tests::test_connection::{message_text, message_texts, new_uuid};

const MESSAGE_COUNT: u32 = 30;

#[tokio::test(flavor = "multi_thread")]
async fn clients_resume_from_any_cursor_on_every_transport() {
    let server = TestServer::start().await;
    let (mut visitor, id, token) = server.start_chat_with_token(Transport::Grpc, "message 0").await;
    for n in 1..MESSAGE_COUNT {
        visitor.send_message(&id, &format!("message {n}")).await;
    }

    drop(visitor);
    for transport in Transport::ALL {
        for last_seen_seq in [0, 1, MESSAGE_COUNT / 2] {
            let cursor = Cursor { conversation_id: id.clone(), seq: last_seen_seq, event_at: None };
            let (mut visitor, welcome) =
                server.connect_and_resume(transport, &token, vec![cursor]).await;
            assert_eq!(welcome.resumed_conversations.len(), 1);
            // `EventChecker` checks that no event is missing.
            visitor.wait_for_message(&format!("message {}", MESSAGE_COUNT - 1)).await;
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn every_connection_of_a_visitor_receives_all_events() {
    let server = TestServer::start().await;
    let (mut phone, id, token) =
        server.start_chat_with_token(Transport::WebSocketJson, "from my phone").await;
    let mut laptop = server.connect_with_token(Transport::WebSocketProtobuf, &token).await;
    let list = ListConversations { limit: 0, include_resolved: false };
    let list = laptop.request_or_panic(list).await;
    assert_eq!(list.conversations.len(), 1);
    assert_eq!(list.conversations[0].conversation_id, id);

    laptop.subscribe_to_conversation(&id).await;
    laptop.wait_for_message("from my phone").await;
    laptop.send_message(&id, "from my laptop").await;
    phone.wait_for_message("from my laptop").await;
    phone.send_message(&id, "and back").await;
    laptop.wait_for_message("and back").await;
    // The sender also receives its own message, so that its other devices stay up to date.
    phone.wait_for_event("the sender's own message", |e| message_text(e) == Some("and back")).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn conversations_survive_an_orderly_restart() {
    let mut server = TestServer::start().await;
    let agent_token = server.sign_in(&server.agent_account(0)).await.token;
    let mut agent = server.connect_with_token(Transport::Grpc, &agent_token).await;
    agent.set_status(AgentStatus::Online).await;
    let (mut visitor, id, token) =
        server.start_chat_with_token(Transport::WebSocketJson, "before").await;
    agent.wait_for_offer_and_accept(&id).await;
    visitor.wait_for_message("before").await;
    let cursor = visitor.cursor_after_last_event(&id);
    agent.send_message(&id, "an answer").await;

    assert!(server.terminate().success());
    assert_eq!(visitor.wait_for_close().await, 4000, "clients must be asked to reconnect");
    assert_eq!(agent.wait_for_close().await, 4000);
    server.start_again().await;

    let (mut visitor, _) =
        server.connect_and_resume(Transport::WebSocketJson, &token, vec![cursor]).await;
    visitor.wait_for_message("an answer").await;
    let mut agent = server.connect_with_token(Transport::Grpc, &agent_token).await;
    agent.subscribe_to_conversation(&id).await;
    visitor.send_message(&id, "after").await;
    agent.wait_for_message("after").await;
    agent.send_message(&id, "still assigned").await;
    visitor.wait_for_message("still assigned").await;
}

/// Clients take an error with the id 0 and a conversation for the end of that subscription.
#[tokio::test(flavor = "multi_thread")]
async fn rejected_hint_does_not_look_like_the_end_of_a_subscription() {
    let server = TestServer::start().await;
    let mut visitor = server.connect_visitor(Transport::WebSocketJson).await;
    let typing =
        Request::Typing(Typing { conversation_id: new_uuid(), typing: true, text: String::new() });
    visitor.send_frames(vec![ClientFrame { id: 0, request: Some(typing) }]).await;
    let error = visitor.wait_for_reply(0).await.expect_err("the conversation does not exist");
    assert_eq!((error.code(), error.conversation_id.as_str()), (ErrorCode::NotFound, ""));
}

#[tokio::test(flavor = "multi_thread")]
async fn history_can_be_paged_in_both_directions() {
    let server = TestServer::start().await;
    let (mut visitor, id) = server.start_chat(Transport::WebSocketJson, "message 0").await;
    for n in 1..MESSAGE_COUNT {
        visitor.send_message(&id, &format!("message {n}")).await;
    }
    let full_history = visitor.read_history(&id).await;
    assert_eq!(
        message_texts(&full_history),
        (0..MESSAGE_COUNT).map(|n| format!("message {n}")).collect::<Vec<_>>()
    );

    let mut forwards = Vec::new();
    let page_request = |after_seq, backwards| GetHistory {
        conversation_id: id.clone(),
        after_seq,
        limit: 7,
        backwards,
    };
    let mut page = visitor.request_or_panic(page_request(0, false)).await;
    loop {
        assert!(page.events.len() <= 7);
        forwards.extend(page.events);
        if !page.has_more {
            break;
        }
        page = visitor.request_or_panic(page_request(last_event_seq(&forwards), false)).await;
    }
    assert_eq!(forwards, full_history);

    let mut backwards = Vec::new();
    let mut first_seq = 0;
    loop {
        let page = visitor.request_or_panic(page_request(first_seq, true)).await;
        first_seq = page.events.first().and_then(|p| p.event.as_ref()).map_or(0, |e| e.seq);
        backwards.splice(0..0, page.events);
        if !page.has_more {
            break;
        }
    }
    assert_eq!(backwards, full_history);
}

fn last_event_seq(events: &[EventPush]) -> u32 {
    events.last().and_then(|p| p.event.as_ref()).map_or(0, |e| e.seq)
}

#[tokio::test(flavor = "multi_thread")]
async fn token_is_renewed_on_an_open_connection() {
    let server = TestServer::start().await;
    for transport in Transport::ALL {
        let old_token = server.request_visitor_token().await.token;
        let mut visitor = server.connect_with_token(transport, &old_token).await;
        let id = visitor.start_conversation("before").await.conversation_id;
        let refresh_request = |token: &str| RefreshToken { token: token.to_owned() };
        let renewed_token = visitor.request_or_panic(refresh_request("")).await;
        assert!(renewed_token.expires_at.is_some());
        let (mut second_connection, welcome) =
            server.connect_and_resume(transport, &renewed_token.token, Vec::new()).await;
        assert!(welcome.token_expires_at.is_some());
        second_connection.subscribe_to_conversation(&id).await;
        second_connection.wait_for_message("before").await;

        visitor.request_or_panic(refresh_request(&renewed_token.token)).await;
        let other_token = server.request_visitor_token().await.token;
        let code = visitor.request_rejection(refresh_request(&other_token)).await;
        assert_eq!(code, ErrorCode::Unauthenticated, "another person's token must be refused");
        visitor.send_message(&id, "after").await;
        second_connection.wait_for_message("after").await;
    }
}
