//! Tests that an agent of one queue sees a record only through a verified message, and that such a
//! limit changes no thread.

use super::impostors::{sign_in_agent_limited_to_sales, start_server_with_relay};
use crate::server::access::staff_accounts::call;
use crate::server::channels::email::outgoing::{ReadEmail, start_server_with_document};
use crate::server::channels::email::over_http::EmailPoster;
use crate::server::channels::email::{ADA, SUPPORT, bracketed_value, compose_email, start_servers};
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
async fn limited_agent_sees_no_record_without_a_verified_message() {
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
async fn verified_reply_opens_the_record_to_a_limited_agent() {
    let (mail_server, server) = start_servers("").await;
    let supervisor = server.supervisor().await;
    let token = sign_in_agent_limited_to_sales(&server).await;
    let alex = server.caller(&token);
    let poster = EmailPoster::new(&server);
    // Any other recipient than this shop's address would count as a person in Cc.
    let email_of_ada = |message_id: &str, headers: &str| {
        compose_email(ADA, message_id, headers, "Hi").replace(SUPPORT, "support@example.com")
    };
    let id = poster.expect_outcome("started", &email_of_ada("1@x", "")).await;
    let to_sales = json!({ "conversationId": id, "queue": "sales" });
    supervisor.call_json("UpdateConversation", to_sales).await;
    supervisor.call_json("CreateMessage", json!({ "conversationId": id, "text": "Yes?" })).await;
    add_note_to_ada(&supervisor).await;
    assert!(!sees_note_of_ada(&alex).await);

    let ours = mail_server.wait_for_emails("ada", 1).await.remove(0);
    let signed = format!("In-Reply-To: <{}>\n", bracketed_value(&ours, "Message-ID"));
    poster.expect_outcome("continued", &email_of_ada("2@x", &signed)).await;

    assert!(sees_note_of_ada(&alex).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn limited_agents_change_no_thread() {
    let server = start_server_with_relay().await;
    sign_in_agent_limited_to_sales(&server).await;
    let poster = EmailPoster::new(&server);
    let id = poster.expect_outcome("started", &compose_email(ADA, "1@x", "", "Where is it?")).await;

    let follow_up = compose_email(ADA, "2@x", "In-Reply-To: <1@x>\n", "Any news?");
    assert_eq!(poster.expect_outcome("continued", &follow_up).await, id);

    // For a sender who passes DMARC, the unchecked emails may be a forger's.
    let verified = compose_email(ADA, "3@x", &format!("{PASSED}In-Reply-To: <1@x>\n"), "Who?");
    poster.expect_outcome("started", &verified).await;
}
