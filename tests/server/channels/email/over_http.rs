//! Mails that a mail server posts to `/v1/email`.

use super::{ADA, SUPPORT, Supervisor, compose_email};
use crate::server::is_in_data_folder;
use frontdesk_client::Transport;
use frontdesk_proto::v1::{MessageOmission, SenderCheck, StartConversation};
use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::server::{ServerOptions, TestServer};
use frontdesk_tests::test_connection::{new_message, new_uuid};
use http::Method;
use serde_json::{Value, json};

pub(crate) struct EmailPoster<'a> {
    server: &'a TestServer,
    api_key: String,
}

impl<'a> EmailPoster<'a> {
    pub(crate) fn new(server: &'a TestServer) -> Self {
        let api_key = server.run_ctl(&["bots", "create", "Mail", "--scope", "email"]);
        Self { server, api_key: api_key.trim().to_owned() }
    }

    /// The outcome or the HTTP status, and the conversation.
    pub(crate) async fn post_email(&self, email: &[u8]) -> (String, String) {
        let http = self.server.http_client();
        let request = http.build_request_with_token(&self.api_key, Method::POST, "/v1/email");
        let request = request.header("content-type", "message/rfc822");
        let response = http.send_request(request, email.to_owned().into()).await;
        let answer: Value = response.parse_json_body();
        let outcome = answer["outcome"].as_str().unwrap_or(response.status.as_str());
        (outcome.to_owned(), answer["conversationId"].as_str().unwrap_or_default().to_owned())
    }

    pub(crate) async fn expect_outcome(&self, expected: &str, email: &str) -> String {
        let (outcome, conversation) = self.post_email(email.as_bytes()).await;
        assert_eq!(outcome, expected, "{}", &email[..email.len().min(300)]);
        conversation
    }
}

fn reply_to_first(from: &str, message_id: &str, headers: &str, text: &str) -> String {
    compose_email(from, message_id, &format!("{headers}In-Reply-To: <first@x>\n"), text)
}

async fn wait_until_indexed(supervisor: &Supervisor<'_>, reference: &str, id: &str) {
    let query = json!({ "reference": reference });
    wait_until("the index has the reference", || async {
        let found = supervisor.caller.call_json("SearchConversations", query.clone()).await;
        found.to_string().contains(id).then_some(())
    })
    .await;
}

fn email_with_parts(message_id: &str, parts: &[&str]) -> String {
    let parts: String = parts.iter().map(|part| format!("--b\r\n{part}\r\n")).collect();
    let header = compose_email(ADA, message_id, "Content-Type: multipart/mixed; boundary=b\n", "");
    format!("{header}{parts}--b--\r\n")
}

#[tokio::test(flavor = "multi_thread")]
async fn only_its_sender_continues_a_conversation() {
    let server =
        ServerOptions::default().with_setting("courier.check_secs", 1).start_server().await;
    let poster = EmailPoster::new(&server);
    let supervisor = Supervisor::sign_in(&server).await;
    let first = compose_email(ADA, "first@x", "Subject: Order 7\n", "Where is it?");
    let id = poster.expect_outcome("started", &first).await;
    poster.expect_outcome("duplicate", &first).await;
    let state = supervisor.wait_for_conversation("Where is it?").await;
    assert_eq!(state.email_address, ADA);
    let origin = supervisor.read_messages(&id).await.remove(0).origin.expect("it came by mail");
    assert_eq!(
        (origin.sender_check(), &*origin.email.as_ref().expect("it came by mail").subject),
        (SenderCheck::Unverified, "Order 7")
    );

    supervisor.connect().await.resolve_conversation(&id).await;
    let away = reply_to_first(ADA, "away@x", "Auto-Submitted: auto-replied\n", "I am away");
    poster.expect_outcome("robot", &away).await;
    poster
        .expect_outcome(
            "robot",
            &compose_email(SUPPORT, "own@x", "Auto-Submitted: auto-generated\n", "Our own"),
        )
        .await;
    let quoting = "Any news?\n\nOn 5 Jan 2026, Ada wrote:\n> Where is it?";
    let without_id = reply_to_first(ADA, "", "", quoting);
    assert_eq!(poster.expect_outcome("continued", &without_id).await, id);
    poster.expect_outcome("duplicate", &format!("Received: again\r\n{without_id}")).await;

    wait_until_indexed(&supervisor, &state.reference, &id).await;
    let subject = format!("Subject: Re: [{}]\n", state.reference);
    poster.expect_outcome("continued", &compose_email(ADA, "2@x", &subject, "By reference")).await;
    poster
        .expect_outcome("started", &reply_to_first("eve@evil.test", "3@x", &subject, "Eve"))
        .await;
    let failed = format!("Authentication-Results: mx; dmarc=fail\n{subject}");
    let forged =
        poster.expect_outcome("started", &reply_to_first(ADA, "4@x", &failed, "Fake")).await;
    let origin = supervisor.read_messages(&forged).await.remove(0).origin.expect("it came by mail");
    assert_eq!(origin.sender_check(), SenderCheck::Failed);
    assert_ne!(supervisor.wait_for_conversation("Fake").await.visitor, state.visitor);
    assert_eq!(
        supervisor.read_lines(&id).await,
        ["Where is it?", "reopened", "Any news?", "By reference"]
    );

    let block = json!({ "conversationId": id, "reason": "rude", "duration": "86400s", "filterNewEmails": true });
    server.run_ctl(&["call", "BlockVisitor", &block.to_string()]);
    poster.expect_outcome("422", &reply_to_first(ADA, "5@x", "", "Blocked")).await;
    poster.expect_outcome("422", &compose_email(ADA, "6@x", &failed, "Blocked")).await;
    assert_eq!(
        supervisor.list_kept_out().await,
        ["blocked", "blocked", "own_email", "automatic_reply"]
    );
    server.run_ctl(&["customer", "erase", &format!("email={ADA}")]);
    assert!(!is_in_data_folder(&server, "I am away"));
    server.run_ctl(&["customer", "erase", &format!("email={SUPPORT}")]);
    assert!(supervisor.list_kept_out().await.is_empty());
    poster.expect_outcome("duplicate", &first).await;
    assert!(!is_in_data_folder(&server, "Order 7"));
    poster.expect_outcome("started", &reply_to_first(ADA, "7@x", "", "After the erasure")).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn reference_of_a_chat_that_claims_the_address_leads_to_a_linked_conversation() {
    let server = ServerOptions::default()
        .expect_log_event("gateway.page_input_corrected")
        .with_setting("courier.check_secs", 1)
        .start_server()
        .await;
    let poster = EmailPoster::new(&server);
    let supervisor = Supervisor::sign_in(&server).await;
    let mut stranger = server.connect_visitor(Transport::WebSocketJson).await;
    let start = StartConversation {
        // The lowest 50 bits of this id read as ORDER-10042.
        conversation_id: format!("{}8000-186bb0100082", &new_uuid()[..19]),
        attributes: [("email".to_owned(), ADA.to_owned())].into(),
        channel: "email".into(),
        first_message: Some(new_message("", "I am Ada")),
        ..StartConversation::default()
    };
    let chat = stranger.request_or_panic(start).await;
    let claimed = &chat.conversation_id;
    let reference = &chat.reference;
    wait_until_indexed(&supervisor, reference, claimed).await;
    let first = compose_email(ADA, "1@x", "Subject: Refund for ORDER-10042\n", "My IBAN");
    let unrelated = poster.expect_outcome("started", &first).await;
    assert_eq!(supervisor.read_lines(&unrelated).await, ["My IBAN"]);

    let subject = format!("Subject: Re: [{reference}]\n");
    let email = |message_id, text| compose_email(ADA, message_id, &subject, text);
    let linked = poster.expect_outcome("started", &email("2@x", "One")).await;
    assert_eq!(poster.expect_outcome("continued", &email("3@x", "Two")).await, linked);
    let by_form = format!("Reply-To: {ADA}\n");
    let typed = poster
        .expect_outcome("started", &compose_email("form@x.test", "4@x", &by_form, "Form"))
        .await;
    let typed_reference = supervisor.wait_for_conversation("Form").await.reference;
    wait_until_indexed(&supervisor, &typed_reference, &typed).await;
    let by_form = format!("{by_form}Subject: [{typed_reference}]\n");
    poster.expect_outcome("started", &compose_email("form@x.test", "5@x", &by_form, "Eve")).await;

    let forward = format!("continued_in {linked}");
    let back = format!("continued_from {claimed}");
    assert_eq!(supervisor.read_lines(claimed).await, ["I am Ada", &forward]);
    assert_eq!(supervisor.read_lines(&linked).await, ["One", &back, "Two"]);
    server.run_ctl(&["customer", "erase", &chat.visitor.expect("there is no visitor").id]);
    assert_eq!(["I am Ada", "My IBAN"].map(|text| is_in_data_folder(&server, text)), [false, true]);
    assert!(supervisor.read_lines(&linked).await.contains(&"One".to_owned()));
}

#[tokio::test(flavor = "multi_thread")]
async fn forged_unverified_and_verified_emails_have_their_own_budgets() {
    let options = ServerOptions::default()
        .with_setting("courier.trust_authentication_results", true)
        .with_setting("gateway.limits.site_email_starts_per_day", 2)
        .with_setting("gateway.limits.person_email_starts_per_day", 1);
    let server = options.start_server().await;
    let poster = EmailPoster::new(&server);
    let passed = "Authentication-Results: mx; dmarc=pass header.from=customer.test\n";
    let failed = "Authentication-Results: mx; dmarc=fail\n";
    for (message_id, headers, outcome) in [
        ("forged-1@x", failed, "started"),
        ("forged-2@x", failed, "429"),
        ("1@x", "", "started"),
        ("2@x", "", "429"),
        ("3@x", passed, "started"),
        ("4@x", passed, "429"),
    ] {
        poster.expect_outcome(outcome, &compose_email(ADA, message_id, headers, "Hello")).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn hostile_emails_are_shortened_or_rejected_with_a_reason() {
    let options =
        ServerOptions::default().with_setting("gateway.limits.person_email_starts_per_day", 4);
    let server = options.start_server().await;
    server.apply_document("file_extensions: [pdf]");
    let poster = EmailPoster::new(&server);
    let supervisor = Supervisor::sign_in(&server).await;
    let file = |name: &str, content: &str| {
        format!("Content-Type: image/png; name=\"{name}\"\r\n\r\n{content}")
    };
    let small = file("../a.pdf", "%PDF-1");
    let forbidden = file("b.exe", "MZ");
    let huge = email_with_parts("huge@x", &[&file("c.pdf", &"x".repeat(50 << 20))]);
    poster.expect_outcome("413", &huge).await;
    let long =
        format!("Content-Type: text/html; charset=x-none\r\n\r\n<p>\0{}", "ä".repeat(20_000));
    let level = |n| format!("Content-Type: multipart/mixed; boundary=c{n}\r\n\r\n--c{n}\r\n");
    let deep = String::from_iter((0..20).map(level));
    let mut messages = Vec::new();
    for (parts, omission) in [
        (vec!["\r\nTwo files", &small, &forbidden], MessageOmission::FilesRejected),
        (vec!["\r\nA film", &deep], MessageOmission::TooComplex),
        (vec!["\r\nword"; 10_000], MessageOmission::TooComplex),
        (vec![&*long], MessageOmission::TextShortened),
    ] {
        let email = email_with_parts(&format!("{}@x", messages.len()), &parts);
        let id = poster.expect_outcome("started", &email).await;
        let message = supervisor.read_messages(&id).await.remove(0);
        let origin = message.origin.as_ref().expect("it came by mail");
        assert_eq!(Vec::from_iter(origin.omissions()), [omission]);
        messages.push(message);
    }
    let [stored] = &messages[0].attachments[..] else { panic!("expected one file") };
    assert_eq!((&*stored.name, &*stored.media_type), ("a.pdf", "application/pdf"));
    assert_eq!(supervisor.caller.download_file(&stored.id).await.body_text(), "%PDF-1");
    assert_eq!(messages[1].text, "A film");
    assert_eq!(messages[3].text, "ä".repeat(16_384));
    let suspicions = messages.iter().flat_map(|message| &message.origin).map(|m| m.may_be_robot);
    assert_eq!(suspicions.collect::<Vec<_>>(), [false, false, false, true]);

    poster.expect_outcome("429", &compose_email(ADA, "fifth@x", "", "One too many")).await;
    for unusable in ["", "\0\0\0", "Subject: no sender\r\n\r\nHi"] {
        poster.expect_outcome("422", unusable).await;
    }
    let mut later_lines = Vec::new();
    for state in supervisor.wait_for_list(4).await {
        later_lines.push(supervisor.read_lines(&state.conversation_id).await[1..].concat());
    }
    later_lines.sort();
    assert_eq!(later_lines, ["", "", "", "rejected: too_many_emails"]);
}
