//! Tests what the staff learns about visitors besides their messages.

use crate::server::is_in_data_folder;
use frontdesk_client::Transport;
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::event::Body;
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_proto::v1::{AgentStatus, GetWaitingCountRequest, StartConversation, Typing};
use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::server::TestServer;
use frontdesk_tests::test_connection::TestConnection;

async fn wait_until_visitor_has_left(agent: &mut TestConnection, has_left: bool) {
    let is_wanted = pick_frame!(Frame::VisitorPresence(p) if p.left_at.is_some() == has_left => ());
    agent.wait_for_push("a change of the visitor's connection", is_wanted).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn agent_sees_waiting_visitors_their_time_zone_and_their_absence() {
    let server = TestServer::start().await;
    let http = server.http_client();
    let transport = Transport::WebSocketJson;
    let token = server.sign_in(&server.agent_account(0)).await.token;
    let visitor_token = server.request_visitor_token().await.token;
    let mut visitor = server.connect_with_token(transport, &visitor_token).await;
    let start = StartConversation { time_zone: "Asia/Kolkata".into(), ..Default::default() };
    let id = visitor.request_or_panic(start).await.conversation_id;
    wait_until("one visitor waits", || async {
        (server.caller(&token).call(GetWaitingCountRequest {}).await.waiting == 1).then_some(())
    })
    .await;

    let mut agent = server.connect_with_token(transport, &token).await;
    agent.set_status(AgentStatus::Online).await;
    assert_eq!(agent.wait_for_offer_and_accept(&id).await.visitor_left_at, None);
    let started = agent.read_history(&id).await.remove(0).event.and_then(|event| event.body);
    assert!(
        matches!(started, Some(Body::Started(started)) if started.time_zone() == "Asia/Kolkata")
    );
    drop(visitor);
    wait_until_visitor_has_left(&mut agent, true).await;
    let mut other_device = server.connect_with_token(transport, &token).await;
    assert!(other_device.subscribe_to_conversation(&id).await.visitor_left_at.is_some());
    let mut visitor = server.connect_with_token(transport, &visitor_token).await;
    visitor.subscribe_to_conversation(&id).await;
    wait_until_visitor_has_left(&mut agent, false).await;

    let path = |zone| format!("/v1/conversations/{id}/transcript?format=text&time_zone={zone}");
    let transcript = http.get_with_token(&token, &path("Asia/Kolkata")).await.body_text();
    assert!(transcript.contains("\nTime zone: Asia/Kolkata\n["), "{transcript}");
    assert_eq!(http.get_with_token(&token, &path("Mars/Olympus")).await.status, 400);
}

/// Returns the text that the reader receives.
async fn type_text(
    writer: &mut TestConnection,
    reader: &mut TestConnection,
    id: &str,
    text: &str,
) -> String {
    let typing = Typing { conversation_id: id.into(), typing: true, text: text.into() };
    writer.request_reply(Request::Typing(typing)).await.expect("the hint was refused");
    let typed_text = pick_frame!(Frame::Typing(push) => push.text.clone());
    reader.wait_for_push("a typing hint", typed_text).await
}

#[tokio::test(flavor = "multi_thread")]
async fn staff_sees_unsent_text_only_if_the_site_allows_it() {
    let server = TestServer::start().await;
    let mut agent = server.connect_online_agent(Transport::Grpc, 0).await;
    let (mut visitor, id) = server.start_chat(Transport::WebSocketJson, "Hello").await;
    agent.wait_for_offer_and_accept(&id).await;
    assert_eq!(type_text(&mut visitor, &mut agent, &id, "my draft").await, "");

    server.apply_document("widget: { show_typing_text: true }");
    assert_eq!(type_text(&mut visitor, &mut agent, &id, "my draft").await, "my draft");
    assert_eq!(type_text(&mut visitor, &mut agent, &id, &"€".repeat(900)).await, "€".repeat(166));
    assert_eq!(type_text(&mut agent, &mut visitor, &id, "my draft").await, "");
    agent.resolve_conversation(&id).await;
    assert_eq!(type_text(&mut visitor, &mut agent, &id, "my draft").await, "");
    assert!(!is_in_data_folder(&server, "my draft"));
}
