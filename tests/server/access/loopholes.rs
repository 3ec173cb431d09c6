//! Tests that clients cannot get around a limit or a permission by an indirect request.

use frontdesk_client::Transport;
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_proto::v1::{
    AddNote, AgentStatus, Cursor, ErrorCode, ListConversations, ProvideContact, RefreshToken,
    ReopenConversation, StartConversation, Subscribe, Typing,
};
use frontdesk_tests::server::TestServer;
use frontdesk_tests::test_connection::{TestConnection, new_note};
use serde_json::json;

const TRANSPORT: Transport = Transport::WebSocketJson;
const QUEUES: &str = "calendars: [{ name: never, zone: UTC, holidays: { 2099-01-01: ['09:00-10:00'] } }]\n\
                      queues: [{ name: general }, { name: closed, hours: never }]\n";

/// Starts a chat that gets a request for contact details, and ends it.
async fn start_unserved_chat(visitor: &mut TestConnection) -> String {
    let start = StartConversation { queue: "closed".into(), ..Default::default() };
    let id = visitor.request_or_panic(start).await.conversation_id;
    visitor.wait_for_event_type("contact_requested").await;
    visitor.resolve_conversation(&id).await;
    id
}

fn contact_details(conversation: &str) -> ProvideContact {
    ProvideContact { conversation_id: conversation.into(), phone: "1".into(), ..Default::default() }
}

#[tokio::test(flavor = "multi_thread")]
async fn contact_details_do_not_open_a_sixth_chat() {
    let server = TestServer::start().await;
    server.replace_document(QUEUES);
    let mut visitor = server.connect_visitor(TRANSPORT).await;
    let resolved = start_unserved_chat(&mut visitor).await;
    let mut open = String::new();
    for _ in 0..5 {
        open = visitor.start_conversation("Hello").await.conversation_id;
    }
    let rejection = visitor.request_rejection(contact_details(&resolved)).await;
    assert_eq!(rejection, ErrorCode::FailedPrecondition);
    visitor.request_or_panic(contact_details(&open)).await;
    let resolve = json!({ "conversationId": open });
    server.supervisor().await.call_json("ResolveConversation", resolve).await;
    visitor.request_or_panic(contact_details(&resolved)).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn anonymous_visitor_cannot_reopen_or_refresh_on_a_site_for_customers() {
    let server = TestServer::start().await;
    server.replace_document(QUEUES);
    let mut visitor = server.connect_visitor(TRANSPORT).await;
    let id = start_unserved_chat(&mut visitor).await;
    server.replace_document(&format!("{QUEUES}identity: {{ allow_anonymous: false }}"));
    let body = json!({ "siteKey": server.ready_message().site_key });
    let response = server.http_client().post_json("/v1/auth:issueVisitorToken", &body).await;
    assert!(!response.status.is_success(), "the gateway accepts anonymous visitors");
    assert_eq!(visitor.request_rejection(contact_details(&id)).await, ErrorCode::PermissionDenied);
    let reopen = ReopenConversation { conversation_id: id };
    assert_eq!(visitor.request_rejection(reopen).await, ErrorCode::PermissionDenied);
    assert_eq!(
        visitor.request_rejection(RefreshToken::default()).await,
        ErrorCode::PermissionDenied
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn large_attributes_do_not_end_the_connection_that_lists_them() {
    const CHAT_COUNT: usize = 46;
    let server = TestServer::start().await;
    let account = server.agent_account(0);
    let agent =
        format!("{{ email: {}, name: Ann, capacity: 100, queues: [general] }}", account.email);
    server.replace_document(&format!("{QUEUES}agents: [{agent}]"));
    let mut agent = server.connect_staff(Transport::Grpc, &account).await;
    agent.set_status(AgentStatus::Online).await;

    for _ in 0..CHAT_COUNT {
        // JSON needs six bytes for each of these characters.
        let attributes = (0..8).map(|n| (format!("k{n}"), "\u{1}".repeat(1_020))).collect();
        let mut visitor = server.connect_visitor(TRANSPORT).await;
        let chat = visitor.start_conversation_with_attributes("Hello", attributes).await;
        agent.wait_for_offer_and_accept(&chat.conversation_id).await;
    }

    let mut console = server.connect_staff(TRANSPORT, &account).await;
    let listed = console.request_or_panic(ListConversations::default()).await.conversations;
    assert_eq!((listed.len(), listed[0].attributes.len()), (CHAT_COUNT, 8));
}

#[tokio::test(flavor = "multi_thread")]
async fn agent_mentions_nobody_before_accepting_the_offer() {
    let server = TestServer::start().await;
    let mut agent = server.connect_staff(TRANSPORT, &server.agent_account(0)).await;
    let own_id = agent.set_status(AgentStatus::Online).await.agent.expect("no agent").id;
    let (_visitor, id) = server.start_chat(TRANSPORT, "Hello").await;
    let offer = agent.wait_for_offer(&id).await;
    let note = AddNote { mention_agent_ids: vec![own_id], ..new_note(&id, "Mine") };
    assert_eq!(agent.request_rejection(note.clone()).await, ErrorCode::PermissionDenied);
    agent.accept_offer(&offer).await;
    agent.request_or_panic(note).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn rejected_subscriber_receives_no_hints() {
    let server = TestServer::start().await;
    let (mut visitor, id) = server.start_chat(TRANSPORT, "Hello").await;
    let mut stranger = server.connect_visitor(TRANSPORT).await;
    let cursor = Some(Cursor { conversation_id: id.clone(), ..Cursor::default() });
    for round in 0..20 {
        let mut requests = Vec::new();
        for _ in 0..30 {
            let subscribe = Request::Subscribe(Subscribe { cursor: cursor.clone() });
            requests.push(stranger.send_request(subscribe).await);
        }
        let typing =
            Typing { conversation_id: id.clone(), typing: round % 2 == 0, text: String::new() };
        visitor.send_request(Request::Typing(typing)).await;
        for request in requests {
            stranger.wait_for_reply(request).await.expect_err("a stranger has subscribed");
        }
    }
    assert!(!stranger.unread_frames().any(|frame| matches!(frame, Frame::Typing(_))));
}
