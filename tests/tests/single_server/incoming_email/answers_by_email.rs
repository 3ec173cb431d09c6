//! Answers to the sample mails, as Postfix delivers them.

use super::over_http::EmailPoster;
use super::over_imap::bracketed_value;
use super::sample_emails::{read_sample, start_shop};
use super::{Supervisor, compose_email};
use frontdesk_tests::mail_server::MailServer;
use frontdesk_tests::server::{ServerOptions, TestServer};
use mail_parser::MessageParser;
use serde_json::{Value, json};

async fn start_servers(rules: &str) -> (MailServer, TestServer) {
    let mail_server = MailServer::start().await;
    let options = ServerOptions::default().with_setting("courier.smtp_url", mail_server.smtp_url());
    (mail_server, start_shop(options, rules).await)
}

#[tokio::test(flavor = "multi_thread")]
async fn reply_to_all_has_signature_and_file_and_gives_the_colleague_no_secret() {
    let (email, server) = start_servers("").await;
    let poster = EmailPoster::new(&server);
    let supervisor = Supervisor::sign_in(&server).await;
    let caller = &supervisor.caller;
    let ivo = "ivo.brandt@example.com";
    let id = poster.post_sample("started", "first-mail").await;
    caller.call_json("SetOwnEmailSignature", json!({ "text": "Sam, *Lamps*" })).await;
    caller.call_json("SetEmailCopies", json!({ "conversationId": id, "addresses": [ivo] })).await;
    let file: Value = caller.upload_file(&id, "label.pdf", b"%PDF-1\n\xff").await.parse_json_body();
    let answer =
        json!({ "conversationId": id, "text": "**Sorry**", "attachmentIds": [file["id"]] });
    caller.call_json("CreateMessage", answer).await;

    for (mailbox, has_secrets) in [("mara.quill", true), ("ivo.brandt", false)] {
        let raw = email.wait_for_emails(mailbox, 1).await.remove(0);
        let parsed = MessageParser::default().parse(raw.as_bytes()).expect("this is no mail");
        let html = parsed.body_html(0).expect("the mail has no HTML");
        assert!(html.contains("<strong>Sorry") && html.contains("Sam, <em>Lamps"), "{html}");
        assert_eq!(parsed.attachment(0).expect("the file is missing").contents(), b"%PDF-1\n\xff");
        assert!(
            raw.contains("\nTo: mara.quill@") && raw.contains(&format!("\nCc: {ivo}")),
            "{raw}"
        );
        let secrets = [html.contains("/portal/#"), raw.contains("support+"), raw.contains("<fd.")];
        assert_eq!(secrets, [has_secrets; 3], "{raw}");
    }

    let copy = email.read_mailbox("ivo.brandt").remove(0);
    let copy_id = bracketed_value(&copy, "Message-ID");
    let headers = format!("In-Reply-To: <{copy_id}>\nCc: mara.quill@example.com\n");
    poster.expect_outcome("continued", &compose_email(ivo, "1@x", &headers, "When?")).await;

    caller.call_json("SetEmailCopies", json!({ "conversationId": id, "addresses": [ivo] })).await;
    caller.call_json("CreateMessage", json!({ "conversationId": id, "text": "Monday" })).await;
    assert!(email.wait_for_emails("ivo.brandt", 2).await[1].contains("Monday"));
    poster.post_sample("continued", "reply-from-cc").await;
    caller.call_json("CreateMessage", json!({ "conversationId": id, "text": "Private" })).await;
    assert!(!email.wait_for_emails("mara.quill", 3).await[2].contains(ivo));
}

#[tokio::test(flavor = "multi_thread")]
async fn answer_takes_the_way_of_the_question_and_its_bounce_reopens() {
    let (email, server) = start_servers("").await;
    let poster = EmailPoster::new(&server);
    let supervisor = Supervisor::sign_in(&server).await;
    for (sample, mailbox, from, bounce) in [
        ("form-with-reply-to", "nils.okafor", "support@example.com", "bounce-in-plain-text"),
        ("mail-to-billing", "rhea.stone", "billing@example.com", "standard-bounce"),
    ] {
        let id = poster.post_sample("started", sample).await;
        supervisor.connect().await.send_message(&id, "Yes").await;
        supervisor.connect().await.resolve_conversation(&id).await;
        let answer = email.wait_for_emails(mailbox, 1).await.remove(0);
        assert_eq!(bracketed_value(&answer, "From"), from);
        let bounce = String::from_utf8_lossy(&read_sample(bounce))
            .replace("OUR-REPLY-ADDRESS", bracketed_value(&answer, "Reply-To"))
            .replace("OUR-MESSAGE-ID", bracketed_value(&answer, "Message-ID"));
        for _repetition in 0..2 {
            poster.expect_outcome("bounce", &bounce).await;
            supervisor.connect().await.resolve_conversation(&id).await;
        }
        assert_eq!(supervisor.read_lines(&id).await[1..], ["Yes", "bounced: rejected", "reopened"]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn reply_to_relays_no_subject_starts_no_loop_and_locks_nobody_out() {
    let rules = "rules: [{ name: thanks, on: started, do: [{ message: { en: Thanks } }] }]";
    let (email, server) = start_servers(rules).await;
    let poster = EmailPoster::new(&server);
    let supervisor = Supervisor::sign_in(&server).await;
    for number in 0..20 {
        let headers = "Reply-To: ada@example.com\nSubject: Cheap pills\n";
        let spam = compose_email("eve@evil.test", &format!("{number}@x"), headers, "Hi");
        poster.expect_outcome("started", &spam).await;
    }
    let answer = email.wait_for_emails("ada", 1).await.remove(0);
    assert!(!answer.contains("Cheap pills"), "{answer}");
    poster.expect_outcome("started", &compose_email("ada@example.com", "own@x", "", "Hi")).await;

    let ours = bracketed_value(&answer, "Message-ID");
    let headers = format!("Reply-To: next@example.com\nIn-Reply-To: <{ours}>\n");
    let robot = compose_email("desk@example.com", "loop@x", &headers, "Received");
    let id = poster.expect_outcome("started", &robot).await;
    assert_eq!(supervisor.read_messages(&id).await.len(), 1);
}
