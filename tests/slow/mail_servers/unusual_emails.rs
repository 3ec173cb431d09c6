//! Senders and flags that the samples lack, with Postfix and Dovecot.

use super::over_imap::{options_for_mailbox, start_reading_server};
use super::own_mailboxes::{send_question, send_reply};
use crate::server::channels::email::over_http::EmailPoster;
use crate::server::channels::email::{ADA, SUPPORT, Supervisor, bracketed_value, start_servers};
use frontdesk_tests::mail_server::MailServer;
use serde_json::json;

#[tokio::test(flavor = "multi_thread")]
async fn sender_whose_name_needs_quotes_is_answered() {
    let (mail_server, server) = start_servers("").await;
    let poster = EmailPoster::new(&server);
    let supervisor = Supervisor::sign_in(&server).await;
    for (from, mailbox) in [
        (r#""ann lee"@customer.test"#, "ann lee"),
        (r#"Bo <"Bo Lee"@customer.test>"#, "bo lee"),
        (r#""cy lee"@customer.test (Cy)"#, "cy lee"),
        ("taro..y@customer.test", "taro..y"),
        ("Jiro <jiro.@customer.test>", "jiro."),
    ] {
        let question = format!("From: {from}\r\nTo: {SUPPORT}\r\n\r\nIs it paid?\r\n");
        let id = poster.expect_outcome("started", &question).await;

        send_reply(&supervisor.caller, &id).await;

        let reply = mail_server.wait_for_emails(mailbox, 1).await.remove(0);
        assert!(reply.contains(&format!("\nTo: \"{mailbox}\"@customer.test\n")), "{reply}");
        let in_reply_to = bracketed_value(&reply, "Message-ID");
        let next = format!("From: {from}\r\nIn-Reply-To: <{in_reply_to}>\r\n\r\nSince when?\r\n");
        assert_eq!(poster.expect_outcome("continued", &next).await, id);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn colleague_whose_name_needs_quotes_gets_a_copy() {
    let (mail_server, server) = start_servers("").await;
    let supervisor = Supervisor::sign_in(&server).await;
    let copies = [r#""ann lee"@customer.test"#, "bob@customer.test"];
    let question = format!("From: {ADA}\r\nCc: {}\r\n\r\nIs it paid?\r\n", copies.join(", "));
    let id = EmailPoster::new(&server).expect_outcome("started", &question).await;
    let origin = supervisor.read_messages(&id).await.remove(0).origin;
    assert_eq!(origin.and_then(|origin| origin.email).expect("it came by email").cc, copies);

    let request = json!({ "conversationId": id, "addresses": copies });
    supervisor.caller.call_json("SetEmailCopies", request).await;
    send_reply(&supervisor.caller, &id).await;

    let copy = mail_server.wait_for_emails("ann lee", 1).await.remove(0);
    assert!(copy.contains(&format!("\nCc: {}\n", copies.join(", "))), "{copy}");
}

#[tokio::test(flavor = "multi_thread")]
async fn deleted_email_and_draft_start_no_conversation() {
    let mut mail_server = MailServer::start().await;
    let options = options_for_mailbox(&mail_server).expect_log_event("email.mailbox_away");
    let server = start_reading_server(options).await;
    let supervisor = Supervisor::sign_in(&server).await;
    mail_server.stop_imap().await;

    // A Maildir has the flags in the name of the file.
    for (index, (text, flag)) in
        [("Deleted", 'T'), ("Draft", 'D'), ("Seen", 'S')].iter().enumerate()
    {
        send_question(&mail_server, ADA, SUPPORT, "", text).await;
        mail_server.wait_for_emails("support", index + 1).await;
        let file = mail_server.list_email_files("support").remove(index);
        let flagged = format!("{}:2,{flag}", file.display()).replace("/new/", "/cur/");
        std::fs::rename(file, flagged).expect("cannot set a flag");
    }
    mail_server.start_imap().await;

    supervisor.wait_for_conversation("Seen").await;
    assert_eq!(supervisor.list_conversations().await.len(), 1);
}
