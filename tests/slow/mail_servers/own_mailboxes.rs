//! Mailboxes that a site connects through the API, with Postfix and Dovecot.

use super::over_imap::{options_for_mailbox, start_reading_server};
use crate::server::channels::email::{ADA, SUPPORT, Supervisor, bracketed_value, compose_email};
use axum::Router;
use axum::routing::{get, post};
use frontdesk_proto::v1::ListMailboxesRequest;
use frontdesk_proto::v1::event::Body;
use frontdesk_tests::caller::TestCaller;
use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::mail_server::MailServer;
use frontdesk_tests::server::ServerOptions;
use serde_json::{Value, json};
use std::fs::File;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, SystemTime, UNIX_EPOCH};
use tokio::net::TcpListener;

const BILLING: &str = "billing@demo.example";

fn allowing_mailboxes_at(host: &str) -> ServerOptions {
    let endpoints = format!(r#"[{{host="{host}",port=0,purposes=["mailboxes"]}}]"#);
    ServerOptions::default().with_setting("courier.private_endpoints", endpoints)
}

pub(super) fn local_options() -> ServerOptions {
    allowing_mailboxes_at("127.0.0.0/8")
}

pub(super) async fn start_strict_mail_server() -> MailServer {
    let mut mail_server = MailServer::start().await;
    mail_server.offer_login_and_reject_plus_senders().await;
    mail_server
}

pub(super) async fn send_question(
    mail_server: &MailServer,
    from: &str,
    to: &str,
    headers: &str,
    text: &str,
) {
    let id = format!("{}@customer.test", uuid::Uuid::now_v7());
    let email = compose_email(from, &id, headers, text).replace(SUPPORT, to);
    mail_server.send_email(from, to, email.as_bytes()).await;
}

pub(super) async fn send_reply(caller: &TestCaller, conversation: &str) {
    caller
        .call_json("CreateMessage", json!({ "conversationId": conversation, "text": "Yes" }))
        .await;
}

async fn assert_round_trip(caller: &TestCaller, address: &str) {
    assert_eq!(caller.call_json("TestMailbox", json!({ "address": address })).await, json!({}));

    let listed = caller.call(ListMailboxesRequest {}).await.mailboxes;
    assert!(listed.iter().any(|one| one.address == address && one.has_test_arrived == Some(true)));
}

async fn assert_rejected(caller: &TestCaller, request: Value, field: &str, words: &str) {
    let answer = caller.call_over_http("ConnectMailbox", request).await.body_text();
    assert!(answer.contains(&format!("\"{field}\"")) && answer.contains(words), "{answer}");
}

#[tokio::test(flavor = "multi_thread")]
async fn reply_leaves_from_its_mailbox_and_threads_without_plus_addresses() {
    let mail_server = start_strict_mail_server().await;
    let server = local_options().start_server().await;
    let supervisor = Supervisor::sign_in(&server).await;
    let caller = &supervisor.caller;
    let billing = format!("{{ address: {BILLING}, sender_name: Accounts, signature: Mill Lane }}");
    server.apply_document(&format!("email: {{ addresses: [{billing}] }}"));
    for address in [SUPPORT, BILLING] {
        caller.call_json("ConnectMailbox", mail_server.connection_request(address)).await;
        assert_round_trip(caller, address).await;
    }

    send_question(&mail_server, ADA, BILLING, "", "Is it paid?").await;
    let id = supervisor.wait_for_conversation("Is it paid?").await.conversation_id;
    send_reply(caller, &id).await;

    let reply = mail_server.wait_for_emails("ada", 1).await.remove(0);
    assert_eq!(["From", "Reply-To"].map(|field| bracketed_value(&reply, field)), [BILLING; 2]);
    assert!(reply.contains("From: Accounts") && reply.contains("Mill Lane"), "{reply}");

    let in_reply_to = format!("In-Reply-To: <{}>\n", bracketed_value(&reply, "Message-ID"));
    send_question(&mail_server, ADA, BILLING, &in_reply_to, "Since when?").await;
    supervisor.wait_for_line(&id, "Since when?").await;
    assert_eq!(supervisor.list_conversations().await.len(), 1);
    assert!(supervisor.list_kept_out().await.is_empty());

    let events = supervisor.read_events(&id).await;
    let question = events.iter().find(|event| matches!(event.body, Some(Body::Message(_))));
    let seq = question.expect("the question is missing").seq;
    let forward =
        json!({ "conversationId": id, "seqs": [seq], "to": "bank@x.test", "subject": "Paid?" });
    caller.call_json("ForwardConversation", forward).await;
    assert_eq!(bracketed_value(&mail_server.wait_for_emails("bank", 1).await[0], "From"), BILLING);
}

#[tokio::test(flavor = "multi_thread")]
async fn rejected_connection_names_its_field_and_saves_nothing() {
    let mail_server = start_strict_mail_server().await;
    let server = allowing_mailboxes_at(&mail_server.ip_address().to_string()).start_server().await;
    let caller = server.supervisor().await;
    let before = caller.call_json("ListMailboxes", json!({})).await;

    for (field, value, words) in [
        ("imap.host", "localhost", "public"),
        ("smtp.host", "127.0.0.1", "public"),
        ("folder", "Missing", "Mailbox doesn't exist"),
        ("password", "wrong", "Authentication failed"),
    ] {
        let mut request = mail_server.connection_request(BILLING);
        *field.split('.').fold(&mut request, |part, name| &mut part[name]) = value.into();
        assert_rejected(&caller, request, field, words).await;
    }

    assert_eq!(caller.call_json("ListMailboxes", json!({})).await, before);
}

#[tokio::test(flavor = "multi_thread")]
async fn both_servers_are_reached_over_tls() {
    let mut mail_server = MailServer::start().await;
    let folder = tempfile::tempdir().expect("cannot create a temporary folder");
    crate::server::sites::operation::tls::create_certificate_for_name(
        folder.path(),
        &mail_server.ip_address().to_string(),
    )
    .expect("cannot create a certificate");
    mail_server.require_smtp_tls_and_login(folder.path()).await;
    let authority = folder.path().join("ca.pem");
    let server = local_options()
        .with_env_variable("SSL_CERT_FILE", authority.display())
        .start_server()
        .await;
    let caller = server.supervisor().await;

    let mut request = mail_server.connection_request(SUPPORT);
    request["imap"]["encryption"] = "starttls".into();
    request["smtp"]["encryption"] = "starttls".into();
    caller.call_json("ConnectMailbox", request).await;

    assert_round_trip(&caller, SUPPORT).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn old_emails_are_read_from_the_chosen_date_and_get_no_automatic_reply() {
    let mail_server = start_strict_mail_server().await;
    let server = local_options().start_server().await;
    let supervisor = Supervisor::sign_in(&server).await;
    server.apply_document("rules: [{ name: hi, on: started, do: [{ message: { en: Got it } }] }]");
    let long_ago = UNIX_EPOCH + Duration::from_secs(1_000_000_000);
    let recently = SystemTime::now() - Duration::from_secs(3_600);
    for (index, (text, arrival)) in [("Ancient", long_ago), ("Old", recently)].iter().enumerate() {
        send_question(&mail_server, ADA, SUPPORT, "", text).await;
        mail_server.wait_for_emails("support", index + 1).await;
        let file = File::open(&mail_server.list_email_files("support")[index]);
        file.and_then(|file| file.set_modified(*arrival)).expect("cannot date an email");
    }
    mail_server.change_uid_validity("support");

    let mut request = mail_server.connection_request(SUPPORT);
    request["readSince"] = "2020-01-01T00:00:00Z".into();
    supervisor.caller.call_json("ConnectMailbox", request).await;
    send_question(&mail_server, "bob@customer.test", SUPPORT, "", "New").await;

    let new = supervisor.wait_for_conversation("New").await.conversation_id;
    supervisor.wait_for_line(&new, "Got it").await;
    let old = supervisor.wait_for_conversation("Old").await.conversation_id;
    assert_eq!(supervisor.read_lines(&old).await, ["Old"]);
    assert_eq!(supervisor.list_conversations().await.len(), 2);
}

#[tokio::test(flavor = "multi_thread")]
async fn fifty_mailboxes_work_while_one_hangs() {
    let (healthy, mut hanging) =
        tokio::join!(start_strict_mail_server(), start_strict_mail_server());
    let server = local_options().expect_log_event("email.not_sent").start_server().await;
    let supervisor = Supervisor::sign_in(&server).await;
    let caller = &supervisor.caller;
    let addresses = Vec::from_iter((0..50).map(|number| format!("box{number}@demo.example")));
    let stuck = [SUPPORT, BILLING, "sales@demo.example"];
    for address in stuck {
        caller.call_json("ConnectMailbox", hanging.connection_request(address)).await;
    }
    for address in &addresses {
        caller.call_json("ConnectMailbox", healthy.connection_request(address)).await;
    }

    // The replies take all connections of the three mailboxes on the hanging server.
    for (number, address) in (0..10).zip(stuck.into_iter().cycle()) {
        send_question(&hanging, &format!("early{number}@customer.test"), address, "", "Size?")
            .await;
    }
    let waiting = supervisor.wait_for_list(10).await;
    let _silent_ports = hanging.stop_answering().await;
    for conversation in &waiting {
        send_reply(caller, &conversation.conversation_id).await;
    }

    for (number, address) in addresses.iter().enumerate() {
        send_question(&healthy, &format!("ada+{number}@c{number}.test"), address, "", "Size?")
            .await;
    }
    let all = caller.wait_for_list(json!({ "pageSize": 100 }), 60).await.conversations;
    let is_new = |id: &&String| waiting.iter().all(|early| early.conversation_id != **id);
    for id in all.iter().map(|state| &state.conversation_id).filter(is_new) {
        send_reply(caller, id).await;
    }

    let replies = healthy.wait_for_emails("ada", 50).await;
    let senders = Vec::from_iter(replies.iter().map(|reply| bracketed_value(reply, "From")));
    assert!(addresses.iter().all(|address| senders.contains(&address.as_str())), "{senders:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn broken_mailbox_shows_in_health_until_it_leaves_the_document() {
    let mut mail_server = start_strict_mail_server().await;
    let server = local_options().start_server().await;
    let supervisor = Supervisor::sign_in(&server).await;
    supervisor.caller.call_json("ConnectMailbox", mail_server.connection_request(SUPPORT)).await;
    server.apply_document(&format!("email: {{ addresses: [{{ address: {SUPPORT} }}] }}"));

    mail_server.stop_imap().await;

    let is_broken = || async { (supervisor.list_broken_names().await == [SUPPORT]).then_some(()) };
    wait_until("Health names the mailbox", is_broken).await;
    server.run_ctl_with_document(&["apply", "--yes"], "email: { addresses: [] }");
    assert!(supervisor.list_broken_names().await.is_empty());
}

#[tokio::test(flavor = "multi_thread")]
async fn oauth_sign_in_opens_both_servers_and_keeps_the_renewed_token() {
    static USES_OF_FIRST_TOKEN: AtomicU32 = AtomicU32::new(0);
    let issue_token = async |form: String| {
        let is_first = form.ends_with("refresh_token=first");
        if form.ends_with("client_secret=hush&code=granted") {
            r#"{"refresh_token": "first"}"#
        } else if is_first && USES_OF_FIRST_TOKEN.fetch_add(1, Ordering::SeqCst) == 0
            || form.ends_with("refresh_token=next")
        {
            r#"{"access_token": "good", "refresh_token": "next"}"#
        } else {
            r#"{"error": "invalid_grant", "error_description": "Expired."}"#
        }
    };
    let owner =
        async || ([("content-type", "application/json")], json!({ "email": SUPPORT }).to_string());
    let routes = Router::new().route("/token", post(issue_token)).route("/info/good", get(owner));
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("cannot listen");
    let provider = format!("http://{}", listener.local_addr().expect("the socket has no address"));
    tokio::spawn(axum::serve(listener, routes).into_future());

    let mut mail_server = MailServer::start().await;
    mail_server.require_oauth(&format!("{provider}/info/")).await;
    let server = local_options().start_server().await;
    let caller = server.supervisor().await;
    let with_code = |code: &str| {
        let mut request = mail_server.connection_request(SUPPORT);
        let url = format!("{provider}/token");
        request["oauth"] = json!({ "tokenUrl": url, "clientSecret": "hush", "code": code });
        request
    };

    assert_rejected(&caller, with_code("stale"), "oauth", "Expired.").await;
    caller.call_json("ConnectMailbox", with_code("granted")).await;

    assert_round_trip(&caller, SUPPORT).await;
    for method in ["ListMailboxes", "GetConfiguration", "ListAuditEntries"] {
        assert!(
            !caller.call_json(method, json!({})).await.to_string().contains("hush"),
            "{method}"
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn operators_server_need_not_accept_a_plus_address_as_sender() {
    let mail_server = start_strict_mail_server().await;
    let options = options_for_mailbox(&mail_server);
    let server = start_reading_server(options).await;
    let supervisor = Supervisor::sign_in(&server).await;
    assert_round_trip(&supervisor.caller, SUPPORT).await;
    send_question(&mail_server, ADA, SUPPORT, "", "Is it paid?").await;
    let id = supervisor.wait_for_conversation("Is it paid?").await.conversation_id;

    send_reply(&supervisor.caller, &id).await;

    let reply = mail_server.wait_for_emails("ada", 1).await.remove(0);
    assert!(reply.contains(&format!("Return-Path: <{SUPPORT}>")), "{reply}");
}

#[tokio::test(flavor = "multi_thread")]
async fn scheduled_reply_of_a_removed_mailbox_comes_back() {
    let mail_server = start_strict_mail_server().await;
    let server = local_options().start_server().await;
    let supervisor = Supervisor::sign_in(&server).await;
    let caller = &supervisor.caller;
    for address in [SUPPORT, BILLING] {
        caller.call_json("ConnectMailbox", mail_server.connection_request(address)).await;
    }
    send_question(&mail_server, ADA, BILLING, "", "Is it paid?").await;
    let id = supervisor.wait_for_conversation("Is it paid?").await.conversation_id;
    let later = json!({ "conversationId": id, "text": "Tomorrow", "delaySeconds": 3600 });
    let seq = caller.call_json("ScheduleReply", later).await["seq"].to_string();

    server.run_ctl_with_document(
        &["apply", "--yes"],
        &format!("email: {{ sender_address: {SUPPORT}, addresses: [{{ address: {SUPPORT} }}] }}"),
    );
    caller.call_json("SendScheduledReply", json!({ "conversationId": id, "seq": seq })).await;

    supervisor.wait_for_line(&id, "failed: mailbox_removed").await;
    send_reply(caller, &id).await;
    let reply = mail_server.wait_for_emails("ada", 1).await.remove(0);
    assert!(bracketed_value(&reply, "From") == SUPPORT && !reply.contains("Tomorrow"), "{reply}");
}

#[tokio::test(flavor = "multi_thread")]
async fn key_connects_no_mailbox_that_could_get_password_links() {
    let mail_server = start_strict_mail_server().await;
    let server = local_options().start_server().await;
    let key = server.run_ctl(&["bots", "create", "Setup", "--scope", "mailboxes"]);
    let key = server.caller(key.trim());
    let [sender, further] = [SUPPORT, BILLING].map(|it| mail_server.connection_request(it));

    assert_rejected(&key, further.clone(), "address", "administrator").await;
    server.supervisor().await.call_json("ConnectMailbox", sender.clone()).await;
    assert_rejected(&key, sender, "address", "administrator").await;
    key.call_json("ConnectMailbox", further.clone()).await;
    assert_rejected(&key, further, "address", "only adds new addresses").await;

    assert_round_trip(&key, BILLING).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn password_link_leaves_through_the_operators_server_and_not_the_teams_mailbox() {
    let (provider, operator) = tokio::join!(start_strict_mail_server(), MailServer::start());
    let options = local_options().with_setting("courier.smtp_url", operator.smtp_url());
    let server = options.start_server().await;
    server
        .supervisor()
        .await
        .call_json("ConnectMailbox", provider.connection_request(SUPPORT))
        .await;

    let email = server.supervisor_account().email;
    server.stranger().call_json("RequestPasswordReset", json!({ "email": email })).await;

    operator.wait_for_emails("supervisor", 1).await;
    assert!(provider.read_mailbox("supervisor").is_empty());
}
