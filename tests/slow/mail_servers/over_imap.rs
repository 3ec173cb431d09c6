//! Mails that pass through Postfix and Dovecot.

use crate::server::channels::email::filtered::restore_newest_email;
use crate::server::channels::email::{ADA, SUPPORT, Supervisor, bracketed_value, compose_email};
use axum::Router;
use axum::routing::{get, post};
use frontdesk_client::Transport;
use frontdesk_proto::v1::{
    ConversationPhase, EmailTranscript, SenderCheck, SnoozeConversation, WakesOn,
};
use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::mail_server::MailServer;
use frontdesk_tests::server::{ServerOptions, TestServer};
use serde_json::json;
use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, UNIX_EPOCH};

pub(super) fn options_for_mailbox(mail_server: &MailServer) -> ServerOptions {
    ServerOptions::default()
        .with_setting("courier.imap_url", mail_server.imap_url("support"))
        .with_setting("courier.smtp_url", mail_server.smtp_url())
        .with_setting("courier.check_secs", 1)
}

async fn wait_for_metric_above_zero(server: &TestServer, name: &str) {
    wait_until(format!("{name} is above 0"), || async move {
        let metrics = server.operator_http_client().get("/metrics").await.body_text();
        let mut lines = metrics.lines().filter(|line| line.starts_with(name));
        let value: f64 = lines.next()?.rsplit(' ').next()?.parse().ok()?;
        (value > 0.0).then_some(())
    })
    .await;
}

/// Returns when the server has opened the mailbox. It skips the mails from before.
pub(super) async fn start_reading_server(options: ServerOptions) -> TestServer {
    let server = options.start_server().await;
    wait_for_metric_above_zero(&server, "frontdesk_courier_mailbox_checks_total").await;
    server
}

async fn send_to_support(mail_server: &MailServer, from: &str, headers: &str, text: &str) {
    let message_id = format!("{}@customer.test", uuid::Uuid::now_v7());
    mail_server
        .send_email(from, SUPPORT, compose_email(from, &message_id, headers, text).as_bytes())
        .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn reply_by_email_wakes_its_conversation_and_robots_and_strangers_do_not() {
    let mail_server = MailServer::start().await;
    let server = start_reading_server(options_for_mailbox(&mail_server)).await;
    let supervisor = Supervisor::sign_in(&server).await;
    let mut agent = server.connect_online_agent(Transport::Grpc, 0).await;
    send_to_support(&mail_server, ADA, "Subject: Shoes\n", "Do you have them?").await;
    let id = supervisor.wait_for_conversation("Do you have them?").await.conversation_id;
    let seen_seq = agent.send_message(&id, "Which size?").await.seq;
    let conversation_id = id.clone();
    let wakes_on = WakesOn::Reply.into();
    agent
        .request_or_panic(SnoozeConversation {
            conversation_id,
            wakes_on,
            until: None,
            seen_seq,
            ..Default::default()
        })
        .await;
    drop(agent);
    let answer = mail_server.wait_for_emails("ada", 1).await.remove(0);
    let in_reply_to = format!("In-Reply-To: <{}>\n", bracketed_value(&answer, "Message-ID"));

    send_to_support(
        &mail_server,
        ADA,
        &format!("{in_reply_to}Precedence: auto_reply\n"),
        "I am away",
    )
    .await;
    supervisor.wait_for_line(&id, "rejected: automatic_reply").await;
    send_to_support(&mail_server, "eve@evil.test", &in_reply_to, "Let me in").await;
    assert_ne!(supervisor.wait_for_conversation("Let me in").await.conversation_id, id);
    let phase = || async { supervisor.wait_for_conversation("Do you have them?").await.phase() };
    assert_eq!(phase().await, ConversationPhase::Snoozed);

    let quoting = "42\n\nOn 5 Jan 2026, Shop wrote:\n> ##- Above -##\n> Which size?";
    send_to_support(&mail_server, ADA, &in_reply_to, quoting).await;
    supervisor.wait_for_line(&id, "42").await;
    let woken = supervisor.wait_for_conversation("Do you have them?").await;
    assert_eq!((woken.phase(), &*woken.last_customer_message), (ConversationPhase::Inbox, "42"));
    assert!(woken.unread && woken.assignee.is_some(), "{woken:?}");
    let by_address = compose_email(ADA, "plus@x", "", "Blue");
    mail_server.send_email(ADA, bracketed_value(&answer, "Reply-To"), by_address.as_bytes()).await;
    let lines = supervisor.wait_for_line(&id, "Blue").await;
    let rejections = ["rejected: automatic_reply", "rejected: other_sender"];
    assert_eq!(lines, [["Do you have them?", "Which size?"], rejections, ["42", "Blue"]].concat());
    let origin = supervisor.read_messages(&id).await.pop().and_then(|message| message.origin);
    assert_eq!(origin.expect("it came by mail").sender_check(), SenderCheck::Verified);
    for file in mail_server.list_email_files("support") {
        assert!(
            file.parent().is_some_and(|folder| folder.ends_with("new")),
            "{file:?} was touched"
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn transcript_for_another_address_can_bounce_but_not_be_answered() {
    let mail_server = MailServer::start().await;
    let server = start_reading_server(options_for_mailbox(&mail_server)).await;
    let supervisor = Supervisor::sign_in(&server).await;
    let mut agent = server.connect_online_agent(Transport::WebSocketProtobuf, 0).await;
    send_to_support(&mail_server, ADA, "", "My order").await;
    let id = supervisor.wait_for_conversation("My order").await.conversation_id;
    for email in ["eve@customer.test", "bounces@customer.test"] {
        let conversation_id = id.clone();
        let email = email.to_owned();
        agent.request_or_panic(EmailTranscript { conversation_id, email }).await;
    }
    drop(agent);
    supervisor.wait_for_line(&id, "bounced: rejected").await;

    let transcript = mail_server.wait_for_emails("eve", 1).await.remove(0);
    assert!(!transcript.contains("support+"), "the mail reveals the plus-address");
    let in_reply_to = format!("In-Reply-To: <{}>\n", bracketed_value(&transcript, "Message-ID"));
    send_to_support(&mail_server, ADA, &in_reply_to, "Send it to Eve").await;
    let forged = supervisor.wait_for_conversation("Send it to Eve").await.conversation_id;
    let origin = supervisor.read_messages(&forged).await.remove(0).origin.expect("it came by mail");
    assert_eq!(origin.sender_check(), SenderCheck::Unverified);
    assert_eq!(supervisor.read_lines(&id).await, ["My order", "bounced: rejected"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn automatic_answer_ends_at_a_bounce_and_at_a_robot_without_headers() {
    let mail_server = MailServer::start().await;
    let mut server = start_reading_server(options_for_mailbox(&mail_server)).await;
    let rules = "rules: [{ name: thanks, on: message, do: [{ message: { en: Thanks } }] }]";
    server.apply_document(rules);
    // The rule applies from the first mail on.
    server.terminate();
    server.start_again().await;
    let supervisor = Supervisor::sign_in(&server).await;
    send_to_support(&mail_server, "bounces@customer.test", "", "Typo").await;
    send_to_support(&mail_server, "robot@customer.test", "", "Hello").await;

    let id = supervisor.wait_for_conversation("Hello").await.conversation_id;
    let answer = mail_server.wait_for_emails("robot", 1).await.remove(0);
    let in_reply_to = format!("In-Reply-To: <{}>\n", bracketed_value(&answer, "Message-ID"));
    send_to_support(&mail_server, "robot@customer.test", &in_reply_to, "We got your mail").await;
    supervisor.wait_for_line(&id, "failed: too_many_emails").await;
    assert_eq!(mail_server.read_mailbox("robot").len(), 1);

    let id = supervisor.wait_for_conversation("Typo").await.conversation_id;
    let lines = supervisor.wait_for_line(&id, "bounced: rejected").await;
    assert_eq!(lines, ["Typo", "Thanks", "bounced: rejected"]);
    assert_eq!(supervisor.list_conversations().await.len(), 2);
}

#[tokio::test(flavor = "multi_thread")]
async fn each_new_email_arrives_once_through_outage_renumbering_and_crash() {
    let mut mail_server = MailServer::start().await;
    send_to_support(&mail_server, ADA, "", "Years ago").await;
    mail_server.wait_for_emails("support", 1).await;
    let old_file = fs::File::open(&mail_server.list_email_files("support")[0]).expect("no mail");
    let long_ago = UNIX_EPOCH + Duration::from_secs(1_000_000_000);
    old_file.set_modified(long_ago).expect("cannot set the file's time");
    let options = options_for_mailbox(&mail_server)
        .expect_log_event("email.mailbox_away")
        .expect_log_event("email.incoming_rejected");
    let mut server = start_reading_server(options).await;
    mail_server.send_email(ADA, SUPPORT, b"Subject: no sender\0\r\n\r\n\0\xff").await;
    send_to_support(&mail_server, ADA, "", "Before").await;
    Supervisor::sign_in(&server).await.wait_for_conversation("Before").await;

    mail_server.stop_imap().await;
    send_to_support(&mail_server, ADA, "", "During the outage").await;
    mail_server.wait_for_emails("support", 4).await;
    wait_for_metric_above_zero(&server, "frontdesk_courier_mailbox_away_seconds").await;
    mail_server.change_uid_validity("support");
    mail_server.start_imap().await;
    Supervisor::sign_in(&server).await.wait_for_conversation("During the outage").await;

    server.kill();
    let film =
        format!("Film\n--b\nContent-Type: video/mp4\n\n{}", format!("{:998}\n", 0).repeat(27_000));
    let multipart = "Content-Type: multipart/mixed; boundary=b\n";
    send_to_support(&mail_server, ADA, multipart, &format!("--b\n\n{film}")).await;
    server.start_again().await;
    let supervisor = Supervisor::sign_in(&server).await;
    supervisor.wait_for_conversation("Film").await;
    let conversations = supervisor.wait_for_list(3).await;
    for state in conversations {
        assert_eq!(supervisor.read_lines(&state.conversation_id).await.len(), 1);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn email_beyond_the_limit_of_its_site_waits_and_holds_up_no_reply() {
    let mail_server = MailServer::start().await;
    let options = options_for_mailbox(&mail_server)
        .with_setting("gateway.limits.site_email_starts_per_day", 1)
        .expect_log_event("email.incoming_postponed");
    let mut server = start_reading_server(options).await;
    let emails = [
        compose_email(ADA, "first@x", "", "First"),
        compose_email("eve@evil.test", "spam@x", "", "Spam"),
        compose_email("bob@customer.test", "second@x", "", "Second"),
        compose_email("cem@customer.test", "third@x", "", "Third"),
        compose_email(ADA, "reply@x", "In-Reply-To: <first@x>\n", "Reply"),
    ];
    for (index, raw) in emails.iter().enumerate() {
        mail_server.send_email(ADA, SUPPORT, raw.as_bytes()).await;
        mail_server.wait_for_emails("support", index + 1).await;
    }
    let supervisor = Supervisor::sign_in(&server).await;
    let id = supervisor.wait_for_conversation("First").await.conversation_id;
    supervisor.wait_for_line(&id, "Reply").await;
    assert_eq!(supervisor.list_conversations().await.len(), 1);
    for file in mail_server.list_email_files("support") {
        if fs::read_to_string(&file).is_ok_and(|raw| raw.contains("<spam@x>")) {
            fs::remove_file(file).expect("cannot delete the mail");
        }
    }

    // The budget is in memory, so each start allows one more conversation.
    for (text, count) in [("Second", 2), ("Third", 3)] {
        server.terminate();
        server.start_again().await;
        let supervisor = Supervisor::sign_in(&server).await;
        supervisor.wait_for_conversation(text).await;
        assert_eq!(supervisor.list_conversations().await.len(), count);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn unreadable_unaddressed_and_surplus_emails_all_arrive() {
    let mail_server = MailServer::start().await;
    let options = options_for_mailbox(&mail_server)
        .with_setting("gateway.limits.person_email_starts_per_day", 1)
        .expect_log_event("email.mailbox_away")
        .expect_log_event("email.incoming_postponed");
    let mut server = start_reading_server(options).await;
    server.terminate();
    send_to_support(&mail_server, "bob@customer.test", "", "Locked").await;
    mail_server.wait_for_emails("support", 1).await;
    let locked = mail_server.list_email_files("support").remove(0);
    let set_mode = |mode| {
        fs::set_permissions(&locked, fs::Permissions::from_mode(mode))
            .expect("cannot set the mode");
    };
    set_mode(0o000);

    // Written to the folder, because Postfix would name the address in Delivered-To.
    for (name, text) in [("9999999998.a", "In Bcc"), ("9999999999.b", "One too many")] {
        let email = compose_email(ADA, &format!("{name}@x"), "", text).replace(SUPPORT, "a@b.test");
        fs::write(locked.with_file_name(name), email).expect("cannot write the email");
    }
    server.start_again().await;

    let supervisor = Supervisor::sign_in(&server).await;
    supervisor.wait_for_conversation("In Bcc").await;
    wait_until("the surplus email waits", || async {
        let status = supervisor.caller.call_json("GetMailboxStatus", json!({})).await;
        (status["postponedCount"] == 1).then_some(())
    })
    .await;
    assert!(supervisor.list_broken_names().await.contains(&"stuck_emails".to_owned()));
    restore_newest_email(&supervisor.caller).await;
    supervisor.wait_for_conversation("One too many").await;

    // A start retries at once.
    server.terminate();
    set_mode(0o600);
    server.start_again().await;

    let supervisor = Supervisor::sign_in(&server).await;
    supervisor.wait_for_conversation("Locked").await;
    wait_until("only the flood is left in Health", || async {
        (supervisor.list_broken_names().await == ["person_email_starts_per_day"]).then_some(())
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn mailbox_without_idle_is_polled_over_tls_of_a_trusted_authority() {
    let mut mail_server = MailServer::start().await;
    let folder = tempfile::tempdir().expect("cannot create a temporary folder");
    crate::server::sites::operation::tls::create_certificate_for_name(
        folder.path(),
        &mail_server.ip_address().to_string(),
    )
    .expect("cannot create a certificate");
    let path = folder.path().display();
    mail_server.stop_imap().await;
    mail_server
        .start_imap_with(&format!(
            "ssl = required\nssl_cert = <{path}/cert.pem\nssl_key = <{path}/key.pem\n\
         imap_capability = IMAP4rev1"
        ))
        .await;

    let options = |url: String| ServerOptions::default().with_setting("courier.imap_url", url);
    let distrusting =
        options(mail_server.imaps_url("support")).expect_log_event("email.mailbox_away");
    let distrusting = distrusting.start_server().await;
    for url in [
        mail_server.imaps_url("support"),
        format!("{}?tls=required", mail_server.imap_url("support")),
    ] {
        let trusting = options(url.clone())
            .with_setting("courier.imap_ca_file", format!("{path}/ca.pem"))
            .with_setting("courier.imap_poll_secs", 1);
        let server = start_reading_server(trusting).await;
        send_to_support(&mail_server, ADA, "", &url).await;
        Supervisor::sign_in(&server).await.wait_for_conversation(&url).await;
    }
    wait_for_metric_above_zero(&distrusting, "frontdesk_courier_mailbox_away_seconds").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn oauth_opens_both_servers_and_the_status_shows_a_rejection() {
    static IS_GRANTED: AtomicBool = AtomicBool::new(false);
    let issue_token = async |form: String| {
        assert_eq!(form, "grant_type=refresh_token&client_id=desk&refresh_token=1%2F%2Fr");
        match IS_GRANTED.load(Ordering::SeqCst) {
            true => r#"{"access_token": "good", "expires_in": 3599}"#,
            false => r#"{"error": "invalid_grant", "error_description": "Revoked."}"#,
        }
    };
    let token_info = async || ([("content-type", "application/json")], r#"{"email": "support"}"#);
    let routes =
        Router::new().route("/token", post(issue_token)).route("/info/good", get(token_info));
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.expect("cannot listen");
    let provider = format!("http://{}", listener.local_addr().expect("the socket has no address"));
    tokio::spawn(axum::serve(listener, routes).into_future());
    let mut mail_server = MailServer::start().await;
    mail_server.require_oauth(&format!("{provider}/info/")).await;
    let options = ServerOptions::default()
        .with_setting("courier.imap_url", mail_server.imap_url("support").replace(":secret", ""))
        .with_setting("courier.smtp_url", mail_server.smtp_url().replace("//", "//support@"))
        .with_setting("courier.email_oauth.token_endpoint", format!("{provider}/token"))
        .with_setting("courier.email_oauth.client_id", "desk")
        .with_setting("courier.email_oauth.refresh_token", "1//r")
        .expect_log_event("email.mailbox_away");
    let server = options.start_server().await;
    let supervisor = Supervisor::sign_in(&server).await;
    let caller = &supervisor.caller;
    let status = async |field: &str| {
        caller.call_json("GetMailboxStatus", json!({})).await.get(field).cloned()
    };
    let error = wait_until("the mailbox has an error", || status("error")).await;
    assert_eq!(error, "cannot sign in: OAuth: invalid_grant: Revoked.");

    IS_GRANTED.store(true, Ordering::SeqCst);
    wait_until("the mailbox is read", || status("readAt")).await;
    assert_eq!(status("error").await, None);
    send_to_support(&mail_server, ADA, "", "Hello").await;
    let id = supervisor.wait_for_conversation("Hello").await.conversation_id;
    caller.call_json("CreateMessage", json!({ "conversationId": id, "text": "Hi" })).await;
    // Postfix adds the A for a client that has signed in.
    assert!(mail_server.wait_for_emails("ada", 1).await[0].contains("with ESMTPA"));
}
