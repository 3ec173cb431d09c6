//! Tests unread answers, transcripts and the mails of rules.

use crate::server::channels::email::outgoing::{
    DOCUMENT, ReadEmail, start_chat, start_server_with_document, wait_for_status,
};
use frontdesk_client::Transport;
use frontdesk_proto::v1::{EmailTranscript, MarkRead, ReopenConversation};
use frontdesk_tests::mail_server::MailServer;
use frontdesk_tests::server::ServerOptions;
use frontdesk_tests::test_connection::new_note;
use serde_json::json;

fn options_for_server(mail_server: &MailServer) -> ServerOptions {
    ServerOptions::default()
        .with_setting("courier.smtp_url", mail_server.smtp_url())
        .expect_log_event("email.not_sent")
}

#[tokio::test(flavor = "multi_thread")]
async fn unread_answer_outlasts_an_outage_and_a_crash_and_arrives_once() {
    let mut mail_server = MailServer::start().await;
    let mut server = start_server_with_document(options_for_server(&mail_server), DOCUMENT).await;
    let mut agent = server.connect_online_agent(Transport::WebSocketProtobuf, 0).await;
    let (mut visitor, id) = start_chat(&server, &mut agent, "ada@customer.test", "de-AT").await;
    mail_server.stop_smtp().await;
    let read_seq = agent.send_message(&id, "Einen Moment.").await.seq;
    visitor.request_or_panic(MarkRead { conversation_id: id.clone(), seq: read_seq }).await;
    agent.request_or_panic(new_note(&id, "secret note")).await;
    let removed = agent.send_message(&id, "secret of another customer").await.seq;
    let removal = json!({ "conversationId": id, "seq": removed });
    server.supervisor().await.call_json("RemoveMessage", removal).await;
    let seq = agent.send_message(&id, "Es **kommt** <i>übermorgen</i>.").await.seq;
    while wait_for_status(&mut agent, "answers", "delayed").await.seq != seq {}

    server.kill();
    mail_server.start_smtp().await;
    server.start_again().await;
    let first = ReadEmail::parse(&mail_server.wait_for_emails("ada", 1).await[0]);
    assert!(first.subject.starts_with("Ihr Gespräch mit Demo shop ["), "{}", first.subject);
    assert!(!first.text.contains("##-") && first.text.contains("<i>übermorgen</i>"));
    assert!(first.html.contains("&lt;i&gt;übermorgen") && !first.html.contains("<i>"));
    assert!(first.html.contains("<strong>kommt</strong>") && first.text.contains("Es kommt <i>"));
    assert!(!first.text.contains("Moment") && !first.text.contains("secret"), "{}", first.text);
    assert!(first.header("Reply-To").contains(&format!("<support+{}", id.replace('-', ""))));
    assert_eq!(first.header("Auto-Submitted") + &first.header("List-Unsubscribe"), "");
    assert!(!first.text.contains("/portal/"), "the address may be mistyped");

    // A later mail proves that the first one was not repeated.
    let mut agent = server.connect_online_agent(Transport::WebSocketProtobuf, 0).await;
    agent.subscribe_to_conversation(&id).await;
    agent.request_or_panic(EmailTranscript { conversation_id: id, email: String::new() }).await;
    wait_for_status(&mut agent, "transcript", "sent").await;
    let emails = mail_server.wait_for_emails("ada", 2).await;
    let transcript = ReadEmail::parse(&emails[1]).text;
    assert!(transcript.contains("parcel") && transcript.contains("Moment"), "{transcript}");
    assert!(!transcript.contains("secret") && emails.len() == 2, "{transcript}");
}

#[tokio::test(flavor = "multi_thread")]
async fn rejected_answer_fails_and_a_stranger_gets_few_transcripts() {
    let mail_server = MailServer::start().await;
    let server = start_server_with_document(options_for_server(&mail_server), DOCUMENT).await;
    let mut agent = server.connect_online_agent(Transport::WebSocketProtobuf, 0).await;
    let (mut visitor, id) = start_chat(&server, &mut agent, "unknown@customer.test", "").await;
    agent.send_message(&id, "Hello").await;
    let failed = wait_for_status(&mut agent, "answers", "failed").await;
    assert_eq!(failed.problem, "rejected");
    assert!(failed.reason.contains("no such user"), "{failed:?}");

    let request = |id: &str, tag: u32| EmailTranscript {
        conversation_id: id.to_owned(),
        email: format!("eve+{tag}@customer.test"),
    };
    for tag in 0..5 {
        visitor.request_or_panic(request(&id, tag)).await;
        wait_for_status(&mut agent, "transcript", "sent").await;
    }
    let (mut other_visitor, other_id) = start_chat(&server, &mut agent, "", "").await;
    other_visitor.request_or_panic(request(&other_id, 5)).await;
    let rejected = wait_for_status(&mut agent, "transcript", "failed").await;
    assert_eq!(rejected.problem, "too_many_emails");
    let transcript = ReadEmail::parse(&mail_server.wait_for_emails("eve", 5).await[0]);
    assert!(!transcript.text.contains("/portal/"), "a stranger must not open the conversation");
    assert_eq!(transcript.header("Reply-To"), "");
    assert_eq!(transcript.header("Auto-Submitted"), "auto-generated");
    let erase = ["customer", "erase", "email=eve+5@customer.test", "--dry-run"];
    let found = server.try_ctl(&server.supervisor_account(), &erase);
    found.expect_err("the recipient of a transcript is not the visitor");
}

#[tokio::test(flavor = "multi_thread")]
async fn email_of_a_rule_comes_once_a_week_and_can_be_unsubscribed() {
    let mail_server = MailServer::start().await;
    let server = start_server_with_document(options_for_server(&mail_server), DOCUMENT).await;
    let mut agent = server.connect_online_agent(Transport::WebSocketProtobuf, 0).await;
    let (mut visitor, id) = start_chat(&server, &mut agent, "ada@customer.test", "").await;
    visitor.resolve_conversation(&id).await;
    let offer = ReadEmail::parse(&mail_server.wait_for_emails("ada", 1).await[0]);
    assert!(offer.subject.starts_with("Come back") && offer.text.contains("new coats"));
    assert_eq!(offer.header("List-Unsubscribe-Post"), "List-Unsubscribe=One-Click");

    let mut resolve_again = async || {
        visitor.request_or_panic(ReopenConversation { conversation_id: id.clone() }).await;
        visitor.resolve_conversation(&id).await;
        wait_for_status(&mut agent, "rule", "failed").await.problem
    };
    let link = offer.header("List-Unsubscribe");
    let path = link.trim_matches(['<', '>']).strip_prefix(server.base_url()).expect("another host");
    let http = server.http_client();
    assert!(http.get(path).await.expect_ok().body_text().contains("<form"));
    assert_eq!(resolve_again().await, "too_many_emails", "opening the link changes nothing");

    let forged = path.replacen("/demo/", "/demo/0", 1);
    for (path, status) in [(forged.as_str(), 404), (path, 200)] {
        let request = http.build_request(http::Method::POST, path);
        let answer = http.send_request(request, "List-Unsubscribe=One-Click".into()).await;
        assert_eq!(answer.status.as_u16(), status);
    }
    assert_eq!(resolve_again().await, "unsubscribed");
    assert_eq!(mail_server.read_mailbox("ada").len(), 1);
}
