//! Tests that an agent of one queue gains no customer by writing to their address, or in its name.

use super::impostors::{sign_in_agent_limited_to_sales, start_server_with_relay};
use super::over_http::EmailPoster;
use super::{ADA, compose_email};
use crate::outgoing_email::{ReadEmail, start_server_with_document};
use crate::staff_accounts::call;
use frontdesk_client::Transport;
use frontdesk_tests::mail_server::MailServer;
use frontdesk_tests::server::ServerOptions;
use frontdesk_tests::webhook_receiver::add_webhook;
use serde_json::json;

const DOCUMENT: &str = "email: { sender_address: support@shop.test }";

#[tokio::test(flavor = "multi_thread")]
async fn limited_agent_gains_a_customer_only_by_her_reply() {
    let mail_server = MailServer::start().await;
    let options = ServerOptions::default().with_setting("courier.smtp_url", mail_server.smtp_url());
    let server = start_server_with_document(options, DOCUMENT).await;
    add_webhook(&server, "orders", "url: 'http://127.0.0.1:1/', format: card");
    let token = sign_in_agent_limited_to_sales(&server).await;
    let alex = server.caller(&token);
    let poster = EmailPoster::new(&server);
    let ada = json!({ "customerId": format!("email={ADA}") });
    let card = json!({ "customerId": ada["customerId"], "name": "orders" });
    let first_message =
        |kind: &str| json!({ "kind": kind, "customer": ada, "text": "Hello", "queue": "sales" });

    let forged = poster.expect_outcome("started", &compose_email(ADA, "1@x", "", "Forged")).await;
    let to_sales = json!({ "conversationId": forged, "queue": "sales" });
    server.supervisor().await.call_json("UpdateConversation", to_sales).await;
    assert_eq!(alex.call_json("GetCard", card.clone()).await["unverified"], true);

    let email =
        alex.call_json("CreateConversation", first_message("FIRST_MESSAGE_KIND_EMAIL")).await;
    assert_eq!(alex.call_json("GetCard", card).await["unverified"], true);
    let form = first_message("FIRST_MESSAGE_KIND_FORM");
    assert_eq!(call(&server, &token, "CreateConversation", form).await.0, 403);

    let mut edit = ada.clone();
    edit["conversationId"] = email["conversationId"].clone();
    edit["removeAddresses"] = json!([{ "address": ADA }]);
    assert_eq!(call(&server, &token, "UpdateCustomer", edit.clone()).await.0, 403);
    edit["addAddresses"] = json!([{ "address": "alex@evil.test" }]);
    let supervisor = server.supervisor().await;
    assert_eq!(call(&server, &supervisor.token, "UpdateCustomer", edit).await.0, 403);

    poster.expect_outcome("started", &compose_email(ADA, "2@x", "", "For another queue")).await;
    assert_eq!(call(&server, &token, "GetCustomer", ada.clone()).await.0, 404);

    let change = json!({ "conversationId": forged, "email": ADA, "seqs": [2] });
    assert_eq!(call(&server, &token, "ChangeCustomer", change).await.0, 403);

    let received = ReadEmail::parse(&mail_server.wait_for_emails("ada", 1).await[0]);
    let link = json!({ "secret": received.word_after("/portal/#") });
    let opened = server.stranger().call_json("OpenConversationLink", link).await;
    let link_token = opened["token"]["token"].as_str().expect("the answer has no token");
    let id = email["conversationId"].as_str().expect("the answer has no id");
    let mut portal = server.connect_with_token(Transport::Grpc, link_token).await;
    portal.send_message(id, "Tell me more").await;
    assert_eq!(call(&server, &token, "GetCustomer", ada).await.0, 200);
}

#[tokio::test(flavor = "multi_thread")]
async fn robot_of_a_hidden_customer_gives_a_limited_agent_no_record_and_no_block() {
    let server = start_server_with_relay().await;
    let supervisor = server.supervisor().await;
    let token = sign_in_agent_limited_to_sales(&server).await;
    let poster = EmailPoster::new(&server);
    let passed = "Authentication-Results: mx; dmarc=pass\n";
    let own = poster.expect_outcome("started", &compose_email(ADA, "1@x", passed, "Mine")).await;
    supervisor.call_json("ResolveConversation", json!({ "conversationId": own })).await;

    let headers = format!("{passed}Auto-Submitted: auto-generated\n");
    let id = poster.expect_outcome("started", &compose_email(ADA, "2@x", &headers, "Noted")).await;
    let to_sales = json!({ "conversationId": id, "queue": "sales" });
    supervisor.call_json("UpdateConversation", to_sales).await;
    server.caller(&token).call_json("PickConversation", json!({ "conversationId": id })).await;

    let ada = json!({ "customerId": format!("email={ADA}") });
    assert_eq!(call(&server, &token, "GetCustomer", ada).await.0, 404);
    let block = json!({ "conversationId": id, "reason": "rude", "duration": "86400s" });
    assert_eq!(call(&server, &token, "BlockVisitor", block).await.0, 403);
}
