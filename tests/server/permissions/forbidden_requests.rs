//! Tests that users can only do what they are allowed to, over every transport, and that a refused
//! request changes nothing. Also checks the error messages.

use crate::AccessResult::{Denied, NotFound};
use crate::CallerRole::{Agent, Visitor};
use crate::ConversationScope::{OtherSite, Own, SameSite};
use crate::expect_rejections;
use crate::invalid_tokens::TokenForge;
use frontdesk_client::Transport;
use frontdesk_tests::process::expect_success;
use frontdesk_tests::server::{ServerOptions, TestServer};
use frontdesk_tests::test_connection::message_texts;
use serde_json::json;

#[tokio::test(flavor = "multi_thread")]
async fn visitor_cannot_access_another_visitors_conversation() {
    let server = TestServer::start().await;
    let (mut owner, id) = server.start_chat(Transport::WebSocketJson, "private").await;
    for transport in Transport::ALL {
        let mut stranger = server.connect_visitor(transport).await;
        expect_rejections(&mut stranger, (Visitor, SameSite), NotFound, &id).await;
    }
    assert_eq!(message_texts(&owner.read_history(&id).await), ["private"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn merge_gives_no_visitor_the_conversation_of_another() {
    let server = TestServer::start().await;
    let mut owner = server.connect_visitor(Transport::Grpc).await;
    let mut stranger = server.connect_visitor(Transport::Grpc).await;
    let private = owner.start_conversation("private").await;
    let other = stranger.start_conversation("I am she").await;
    let [kept, merged] =
        [other.visitor, private.visitor].map(|visitor| visitor.expect("no visitor").id);

    let merge = json!({ "customerId": kept, "otherCustomerId": merged });
    server.supervisor().await.call_json("MergeCustomer", merge).await;

    expect_rejections(&mut stranger, (Visitor, SameSite), NotFound, &private.conversation_id).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn conversation_is_hidden_from_other_sites_visitors() {
    let server = TestServer::start().await;
    expect_success(server.run_on_data(&["sites", "create", "another", "--admin-email=a@b.test"]));
    let token_forge = TokenForge::from_server(&server).await;
    // The same person, but with a token for another site.
    let own_site_token = token_forge.token_with_claims(json!({}));
    let mut owner = server.connect_with_token(Transport::WebSocketJson, &own_site_token).await;
    let id = owner.start_conversation("private").await.conversation_id;
    let other_site_token = token_forge.token_with_claims(json!({ "site": "another" }));
    let mut stranger =
        server.connect_with_token(Transport::WebSocketProtobuf, &other_site_token).await;
    expect_rejections(&mut stranger, (Visitor, OtherSite), NotFound, &id).await;
    let path = format!("/v1/conversations/{id}/transcript?format=json");
    assert_eq!(server.http_client().get_with_token(&other_site_token, &path).await.status, 404);
    assert_eq!(server.http_client().get_with_token(&own_site_token, &path).await.status, 200);
    assert_eq!(message_texts(&owner.read_history(&id).await), ["private"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn visitor_cannot_make_staff_requests() {
    let server = TestServer::start().await;
    for transport in Transport::ALL {
        let (mut visitor, id) = server.start_chat(transport, "mine").await;
        expect_rejections(&mut visitor, (Visitor, Own), Denied, &id).await;
        visitor.send_message(&id, "I only talk").await;
        assert_eq!(message_texts(&visitor.read_history(&id).await), ["mine", "I only talk"]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn agent_cannot_make_visitors_or_other_agents_requests() {
    let server = ServerOptions::default().with_extra_agents(1).start_server().await;
    let (_visitor, id) = server.start_chat(Transport::WebSocketJson, "Hello").await;
    let mut assigned_agent = server.connect_online_agent(Transport::Grpc, 0).await;
    assigned_agent.wait_for_offer_and_accept(&id).await;
    expect_rejections(&mut assigned_agent, (Agent, Own), Denied, &id).await;

    let mut other_agent = server.connect_online_agent(Transport::WebSocketProtobuf, 1).await;
    expect_rejections(&mut other_agent, (Agent, SameSite), NotFound, &id).await;
    assert_eq!(message_texts(&assigned_agent.read_history(&id).await), ["Hello"]);
}
