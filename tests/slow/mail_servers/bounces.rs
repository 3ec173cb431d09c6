//! Replies that Postfix returns or rejects. A connected mailbox has no plus-address, so only the
//! returned header can lead a bounce to its conversation.

use super::own_mailboxes::{local_options, send_question, send_reply, start_strict_mail_server};
use crate::server::channels::email::over_http::EmailPoster;
use crate::server::channels::email::{ADA, SUPPORT, Supervisor, compose_email, start_servers};
use crate::server::team::health::wait_for_health;
use frontdesk_proto::v1::ConversationPhase;
use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::mail_server::MailServer;
use frontdesk_tests::server::ServerOptions;
use serde_json::json;

const REPLACE_MESSAGE_ID: &str =
    r"header_checks = regexp:{ {/^Message-ID:\s*<fd\./ REPLACE Message-ID: <DB9@outlook.test>} }";

/// Resolves a conversation with a reply that bounces, and returns the bounce.
async fn expect_bounce_to_reopen(mail_server: &MailServer) -> String {
    let server = local_options().start_server().await;
    let supervisor = Supervisor::sign_in(&server).await;
    let caller = &supervisor.caller;
    caller.call_json("ConnectMailbox", mail_server.connection_request(SUPPORT)).await;
    send_question(mail_server, "bounces@customer.test", SUPPORT, "", "Is it paid?").await;
    let id = supervisor.wait_for_conversation("Is it paid?").await.conversation_id;

    // The bounce could otherwise arrive before the resolve.
    let reply = json!({ "conversationId": id, "text": "Yes", "delaySeconds": 1, "resolve": true });
    caller.call_json("ScheduleReply", reply).await;

    let lines = supervisor.wait_for_line(&id, "reopened").await;
    assert_eq!(lines, ["Is it paid?", "Yes", "bounced: rejected", "reopened"]);
    wait_until("the conversation is back in the inbox", || async {
        let state = supervisor.wait_for_conversation("Is it paid?").await;
        (state.phase() == ConversationPhase::Inbox).then_some(())
    })
    .await;
    mail_server.wait_for_emails("support", 2).await.remove(1)
}

#[tokio::test(flavor = "multi_thread")]
async fn bounce_of_a_signed_reply_brings_its_conversation_back() {
    let mut mail_server = start_strict_mail_server().await;
    let _signer = mail_server.sign_with_dkim("demo.example").await;

    let bounce = expect_bounce_to_reopen(&mail_server).await;

    let (_, signature) = bounce.split_once("DKIM-Signature:").expect("the reply is not signed");
    let (signed_fields, _) = signature.split_once("\tb=").expect("the signature has no value");
    assert!(signed_fields.contains("Message-ID:"), "{bounce}");
}

#[tokio::test(flavor = "multi_thread")]
async fn bounce_of_a_reply_whose_id_was_replaced_brings_its_conversation_back() {
    let mut mail_server = start_strict_mail_server().await;
    mail_server.add_smtp_settings(REPLACE_MESSAGE_ID).await;

    let bounce = expect_bounce_to_reopen(&mail_server).await;

    assert!(bounce.contains("Message-ID: <DB9@outlook.test>"), "{bounce}");
}

#[tokio::test(flavor = "multi_thread")]
async fn reply_waits_while_our_own_mailbox_is_full_or_at_its_limit() {
    for answer in [
        "554 5.2.0 STOREDRV.Submission.Exception:SubmissionQuotaExceededException",
        "554 5.2.2 mailbox full; STOREDRV.Submission.Exception:QuotaExceededException",
    ] {
        let (mut mail_server, server) = start_servers("").await;
        let rule = format!("check_recipient_access static:{{ {answer} }}");
        mail_server.add_smtp_settings(&format!("smtpd_end_of_data_restrictions = {rule}")).await;
        let supervisor = Supervisor::sign_in(&server).await;
        let question = compose_email(ADA, "1@x", "", "Is it paid?");
        let id = EmailPoster::new(&server).expect_outcome("started", &question).await;

        send_reply(&supervisor.caller, &id).await;

        supervisor.wait_for_line(&id, "delayed: server_away").await;
        let words = wait_for_health(&supervisor.caller, "mail_server", "broken").await.error;
        assert!(words.contains("the sending mailbox") && words.contains(&answer[10..]), "{words}");
        mail_server.add_smtp_settings("smtpd_end_of_data_restrictions =").await;
        mail_server.wait_for_emails("ada", 1).await;
        wait_for_health(&supervisor.caller, "mail_server", "working").await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn every_session_greets_with_the_public_host() {
    let mut mail_server = start_strict_mail_server().await;
    // Postfix then answers the greeting itself, so that a mere check of the login fails too.
    let only_ours = "smtpd_delay_reject = no\nsmtpd_helo_restrictions = \
        check_helo_access inline:{ help.shop.example=OK }, reject";
    mail_server.add_smtp_settings(only_ours).await;
    let server = local_options()
        .with_setting("courier.smtp_url", mail_server.smtp_url())
        .with_setting("courier.public_url", "https://help.shop.example")
        .start_server()
        .await;
    let caller = server.supervisor().await;

    let status = caller.call_json("GetMailServerStatus", json!({})).await;
    caller.call_json("SendTestEmail", json!({ "email": ADA })).await;
    caller.call_json("ConnectMailbox", mail_server.connection_request(SUPPORT)).await;
    caller.call_json("SendTestEmail", json!({ "email": ADA })).await;

    assert_eq!(status, json!({ "hasSmtpServer": true }));
    for email in mail_server.wait_for_emails("ada", 2).await {
        assert!(email.contains("Received: from help.shop.example "), "{email}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn test_email_fails_if_any_sender_of_real_replies_is_rejected() {
    let mut mail_server = MailServer::start().await;
    let options = ServerOptions::default().with_setting("courier.smtp_url", mail_server.smtp_url());
    let server = options.start_server().await;
    let caller = server.supervisor().await;
    let addresses = format!("addresses: [{{ address: {SUPPORT} }}]");
    server.apply_document(&format!("email: {{ sender_address: hi@demo.example, {addresses} }}"));

    for sender in ["hi", "support"] {
        let rule =
            format!("header_checks = regexp:{{ {{/^From:.*<{sender}@/ REJECT not yours}} }}");
        mail_server.add_smtp_settings(&rule).await;

        let answer = caller.call_over_http("SendTestEmail", json!({ "email": ADA })).await;

        assert!(answer.body_text().contains("not yours"), "{sender}: {}", answer.body_text());
    }
}
