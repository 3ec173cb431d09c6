//! Tests that users can only do what they are allowed to, over every transport, and that a refused
//! request changes nothing. Also checks the error messages.

use crate::expect_refusal;
use crate::invalid_tokens::TokenForge;
use crate::permissions::{AccessResult, CallerRole, ConversationScope, requests_with_access};
use frontdesk_client::Transport;
use frontdesk_proto::v1::ErrorCode;
use frontdesk_tests::server::{ServerOptions, TestServer};
use frontdesk_tests::test_connection::{TestConnection, message_texts};
use serde_json::json;

#[tokio::test(flavor = "multi_thread")]
async fn visitor_cannot_access_another_visitors_conversation() {
    let server = TestServer::start().await;
    let mut owner = TestConnection::connect_visitor(&server, Transport::WebSocketJson).await;
    let id = owner.start_conversation("private").await.conversation_id;
    for transport in Transport::ALL {
        let mut stranger = TestConnection::connect_visitor(&server, transport).await;
        for request in requests_with_access(
            AccessResult::NotFound,
            CallerRole::Visitor,
            ConversationScope::SameSite,
            &id,
        ) {
            expect_refusal(&mut stranger, request, ErrorCode::NotFound).await;
        }
    }
    assert_eq!(message_texts(&owner.read_history(&id).await), ["private"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn conversation_is_hidden_from_other_sites_visitors() {
    let server = TestServer::start().await;
    let token_forge = TokenForge::from_server(&server).await;
    // The same person, but with a token for another site.
    let own_site_token = token_forge.token_with_claims(json!({}));
    let (mut owner, _) =
        TestConnection::connect_with_token(&server, Transport::WebSocketJson, &own_site_token)
            .await;
    let id = owner.start_conversation("private").await.conversation_id;
    let other_site_token = token_forge.token_with_claims(json!({ "site": "another" }));
    let (mut stranger, _) = TestConnection::connect_with_token(
        &server,
        Transport::WebSocketProtobuf,
        &other_site_token,
    )
    .await;
    for request in requests_with_access(
        AccessResult::NotFound,
        CallerRole::Visitor,
        ConversationScope::OtherSite,
        &id,
    ) {
        expect_refusal(&mut stranger, request, ErrorCode::NotFound).await;
    }
    let path = format!("/v1/conversations/{id}/transcript?format=json");
    assert_eq!(server.http_client().get_with_token(&other_site_token, &path).await.status, 404);
    assert_eq!(server.http_client().get_with_token(&own_site_token, &path).await.status, 200);
    assert_eq!(message_texts(&owner.read_history(&id).await), ["private"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn visitor_cannot_make_staff_requests() {
    let server = TestServer::start().await;
    for transport in Transport::ALL {
        let mut visitor = TestConnection::connect_visitor(&server, transport).await;
        let id = visitor.start_conversation("mine").await.conversation_id;
        for request in requests_with_access(
            AccessResult::Denied,
            CallerRole::Visitor,
            ConversationScope::Own,
            &id,
        ) {
            expect_refusal(&mut visitor, request, ErrorCode::PermissionDenied).await;
        }
        visitor.send_message(&id, "I only talk").await;
        assert_eq!(message_texts(&visitor.read_history(&id).await), ["mine", "I only talk"]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn agent_cannot_make_visitors_or_other_agents_requests() {
    let server = ServerOptions::default().with_extra_agents(1).start_server().await;
    let mut visitor = TestConnection::connect_visitor(&server, Transport::WebSocketJson).await;
    let id = visitor.start_conversation("Hello").await.conversation_id;
    let mut assigned_agent =
        TestConnection::connect_online_agent(&server, Transport::Grpc, 0).await;
    assigned_agent.wait_for_offer_and_accept(&id).await;
    for request in
        requests_with_access(AccessResult::Denied, CallerRole::Agent, ConversationScope::Own, &id)
    {
        expect_refusal(&mut assigned_agent, request, ErrorCode::PermissionDenied).await;
    }

    let mut other_agent =
        TestConnection::connect_online_agent(&server, Transport::WebSocketProtobuf, 1).await;
    for request in requests_with_access(
        AccessResult::NotFound,
        CallerRole::Agent,
        ConversationScope::SameSite,
        &id,
    ) {
        expect_refusal(&mut other_agent, request, ErrorCode::NotFound).await;
    }
    assert_eq!(message_texts(&assigned_agent.read_history(&id).await), ["Hello"]);
}
