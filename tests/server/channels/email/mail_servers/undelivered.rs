//! Replies that cannot reach their customer show in Health.

use crate::server::channels::email::over_http::EmailPoster;
use crate::server::channels::email::sample_emails::{read_sample, start_shop};
use crate::server::channels::email::{ADA, SUPPORT, Supervisor, bracketed_value, compose_email};
use crate::server::team::health::wait_for_health;
use frontdesk_tests::mail_server::MailServer;
use frontdesk_tests::server::ServerOptions;
use serde_json::json;

#[tokio::test(flavor = "multi_thread")]
async fn reply_waits_for_a_sender_address() {
    let server = ServerOptions::default().start_server().await;
    server.apply_document("email: {}");
    let supervisor = Supervisor::sign_in(&server).await;
    let question = compose_email(ADA, "1@x", "", "Where is my order?");
    let id = EmailPoster::new(&server).expect_outcome("started", &question).await;

    supervisor
        .caller
        .call_json("CreateMessage", json!({ "conversationId": id, "text": "Monday" }))
        .await;

    supervisor.wait_for_line(&id, "delayed: no_sender").await;
    wait_for_health(&supervisor.caller, "mail_server", "broken").await;
    server.apply_document(&format!("email: {{ sender_address: {SUPPORT} }}"));
    wait_for_health(&supervisor.caller, "mail_server", "working").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn reply_waits_while_its_domain_is_not_granted() {
    let mail_server = MailServer::start().await;
    // The demo site begins with an address at demo.example, as if that grant had been withdrawn.
    let server = ServerOptions::default()
        .with_setting("courier.smtp_url", mail_server.smtp_url())
        .with_setting("desk.domain_grants", r#"[{site="demo",domain="other.example"}]"#)
        .start_server()
        .await;
    let supervisor = Supervisor::sign_in(&server).await;
    let question = compose_email(ADA, "1@x", "", "Where is my order?");
    let id = EmailPoster::new(&server).expect_outcome("started", &question).await;

    let reply = json!({ "conversationId": id, "text": "Monday" });
    supervisor.caller.call_json("CreateMessage", reply).await;

    supervisor.wait_for_line(&id, "delayed: deferred").await;
    wait_for_health(&supervisor.caller, "mail_server", "broken").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn policy_bounces_of_three_customers_show_in_health() {
    let mail_server = MailServer::start().await;
    let options = ServerOptions::default().with_setting("courier.smtp_url", mail_server.smtp_url());
    let server = start_shop(options, "").await;
    let poster = EmailPoster::new(&server);
    let caller = server.supervisor().await;
    let customers = [("ada", "failing"), ("bob", "failing"), ("kim", "broken")];
    for (name, _) in customers {
        let question = compose_email(&format!("{name}@example.com"), "1@x", "", "Where is it?");
        let id = poster.expect_outcome("started", &question).await;
        caller.call_json("CreateMessage", json!({ "conversationId": id, "text": "Monday" })).await;
    }

    for (name, state) in customers {
        let reply = mail_server.wait_for_emails(name, 1).await.remove(0);
        let reply_id = format!("<{}>", bracketed_value(&reply, "Message-ID"));
        let bounce = String::from_utf8_lossy(&read_sample("standard-bounce"))
            .replace("<OUR-MESSAGE-ID>", &reply_id)
            .replace("OUR-REPLY-ADDRESS", SUPPORT)
            .replace("552 The mailbox is full", "550 5.7.26 unauthenticated");
        for _repetition in 0..3 {
            poster.expect_outcome("bounce", &bounce).await;
        }

        assert!(wait_for_health(&caller, "bounce", state).await.error.contains("5.7.26"));
    }
}
