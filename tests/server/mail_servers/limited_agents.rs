//! Tests that an agent of one queue gains no customer by writing to their address, or in its name.

use super::impostors::{sign_in_agent_limited_to_sales, start_server_with_relay};
use crate::server::email::outgoing::{ReadEmail, start_server_with_document};
use crate::server::email::over_http::EmailPoster;
use crate::server::email::{ADA, compose_email};
use crate::server::features::staff_accounts::call;
use frontdesk_client::Transport;
use frontdesk_tests::caller::TestCaller;
use frontdesk_tests::mail_server::MailServer;
use frontdesk_tests::server::ServerOptions;
use frontdesk_tests::webhook_receiver::add_webhook;
use serde_json::json;

const DOCUMENT: &str = "email: { sender_address: support@shop.test }";

const PASSED: &str = "Authentication-Results: mx; dmarc=pass\n";

async fn add_note_to_ada(supervisor: &TestCaller) {
    let edit = json!({ "customerId": format!("email={ADA}"), "note": "Hidden" });
    supervisor.call_json("UpdateCustomer", edit).await;
}

async fn sees_note_of_ada(agent: &TestCaller) -> bool {
    let ada = json!({ "customerId": format!("email={ADA}") });
    agent.call_json("GetCustomer", ada).await["note"] == "Hidden"
}

#[tokio::test(flavor = "multi_thread")]
async fn limited_agent_gains_no_record_by_making_its_customer_reply() {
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
    assert_eq!(alex.call_json("GetCard", card.clone()).await["withheld"], true);

    let email =
        alex.call_json("CreateConversation", first_message("FIRST_MESSAGE_KIND_EMAIL")).await;
    assert_eq!(alex.call_json("GetCard", card).await["withheld"], true);
    let form = first_message("FIRST_MESSAGE_KIND_FORM");
    assert_eq!(call(&server, &token, "CreateConversation", form).await.0, 403);

    let mut edit = ada.clone();
    edit["conversationId"] = email["conversationId"].clone();
    edit["removeAddresses"] = json!([{ "address": ADA }]);
    assert_eq!(call(&server, &token, "UpdateCustomer", edit.clone()).await.0, 403);
    edit["addAddresses"] = json!([{ "address": "alex@evil.test" }]);
    let supervisor = server.supervisor().await;
    assert_eq!(call(&server, &supervisor.token, "UpdateCustomer", edit).await.0, 403);

    add_note_to_ada(&supervisor).await;
    let received = ReadEmail::parse(&mail_server.wait_for_emails("ada", 1).await[0]);
    let link = json!({ "secret": received.word_after("/portal/#") });
    let opened = server.stranger().call_json("OpenConversationLink", link).await;
    let link_token = opened["token"]["token"].as_str().expect("the answer has no token");
    let id = email["conversationId"].as_str().expect("the answer has no id");
    let mut portal = server.connect_with_token(Transport::Grpc, link_token).await;
    portal.send_message(id, "Tell me more").await;
    assert!(!sees_note_of_ada(&alex).await);

    let mut confirmation = ada.clone();
    confirmation["conversationId"] = id.into();
    confirmation["addAddresses"] = json!([{ "address": ADA, "verified": true }]);
    assert_eq!(call(&server, &token, "UpdateCustomer", confirmation.clone()).await.0, 403);
    supervisor.call_json("UpdateCustomer", confirmation).await;
    assert!(sees_note_of_ada(&alex).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn cited_forgery_gets_no_email_and_an_answer_opens_no_record() {
    let server = start_server_with_relay().await;
    let supervisor = server.supervisor().await;
    let token = sign_in_agent_limited_to_sales(&server).await;
    let alex = server.caller(&token);
    let poster = EmailPoster::new(&server);
    let start_in_sales = async |message_id: &str, headers: &str| {
        let id =
            poster.expect_outcome("started", &compose_email(ADA, message_id, headers, "Hi")).await;
        supervisor
            .call_json("UpdateConversation", json!({ "conversationId": id, "queue": "sales" }))
            .await;
        id
    };

    start_in_sales("bait@x", "").await;
    add_note_to_ada(&supervisor).await;
    start_in_sales("1@x", "In-Reply-To: <bait@x>\n").await;
    let answer = start_in_sales("2@x", &format!("{PASSED}In-Reply-To: <bait@x>\n")).await;
    alex.call_json("SplitConversation", json!({ "conversationId": answer, "seqs": [2] })).await;
    assert!(!sees_note_of_ada(&alex).await);

    start_in_sales("3@x", PASSED).await;
    assert!(sees_note_of_ada(&alex).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn robot_of_a_hidden_customer_gives_a_limited_agent_no_record_and_no_block() {
    let server = start_server_with_relay().await;
    let supervisor = server.supervisor().await;
    let token = sign_in_agent_limited_to_sales(&server).await;
    let poster = EmailPoster::new(&server);
    let own = poster.expect_outcome("started", &compose_email(ADA, "1@x", PASSED, "Mine")).await;
    supervisor.call_json("ResolveConversation", json!({ "conversationId": own })).await;

    let headers = format!("{PASSED}Auto-Submitted: auto-generated\n");
    let id = poster.expect_outcome("started", &compose_email(ADA, "2@x", &headers, "Noted")).await;
    let to_sales = json!({ "conversationId": id, "queue": "sales" });
    supervisor.call_json("UpdateConversation", to_sales).await;
    server.caller(&token).call_json("PickConversation", json!({ "conversationId": id })).await;

    add_note_to_ada(&supervisor).await;
    assert!(!sees_note_of_ada(&server.caller(&token)).await);
    let block = json!({ "conversationId": id, "reason": "rude", "duration": "86400s" });
    assert_eq!(call(&server, &token, "BlockVisitor", block).await.0, 403);
}
