//! Tests what reaches an address that was only typed, and the audit entries for further readers.

use crate::server::access::staff_accounts::call;
use crate::server::channels::email::outgoing::{
    ReadEmail, mark_as_verified, start_chat, start_server_with_document,
};
use frontdesk_client::Transport;
use frontdesk_proto::v1::{EmailTranscript, ListAuditEntriesRequest, ProvideContact, RefreshToken};
use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::mail_server::MailServer;
use frontdesk_tests::server::{ServerOptions, TestServer};
use frontdesk_tests::test_connection::TestConnection;
use frontdesk_tests::webhook_receiver::{WebhookReceiver, add_webhook};
use serde_json::{Value, json};

const ADA: &str = "ada@customer.test";
const DOCUMENT: &str = "
origins: ['https://shop.test']
email:
  sender_address: support@shop.test
  unread_after: 1s
  addresses: [{ address: support@shop.test }]
  templates: { rate-us: { subject: { en: 'How did we do?' }, text: { en: 'Please rate us.' } } }
questions: [{ name: csat, kind: stars, text: { en: 'How was it?' } }]
rules:
  - { name: copy, on: resolved, when: { by: visitor }, do: [transcript] }
  - { name: rate us, on: resolved, after: 1s, when: { language: [fr] }, do: [{ ask: csat }, { email: rate-us }] }
";

async fn start_desk() -> (MailServer, TestServer, TestConnection) {
    let mail_server = MailServer::start().await;
    let options = ServerOptions::default().with_setting("courier.smtp_url", mail_server.smtp_url());
    let server = start_server_with_document(options, DOCUMENT).await;
    let agent = server.connect_online_agent(Transport::WebSocketProtobuf, 0).await;
    (mail_server, server, agent)
}

#[tokio::test(flavor = "multi_thread")]
async fn typed_address_gets_the_replies_and_no_way_into_the_chat() {
    let (mail_server, server, mut agent) = start_desk().await;
    let staff = server.caller(&server.sign_in(&server.agent_account(0)).await.token);
    let (mut visitor, id) = start_chat(&server, &mut agent, ADA, "en").await;
    let readers = staff.call_json("GetReplyReaders", json!({ "conversationId": id })).await;
    let claim = json!({ "address": ADA, "channel": "email" });
    assert_eq!(readers, json!({ "inWidget": true, "addresses": [claim] }));
    let large = vec![b'x'; 7_000_001];
    let file: Value = staff.upload_file(&id, "manual.txt", &large).await.parse_json_body();

    let reply = json!({ "conversationId": id, "text": "Read this", "attachmentIds": [file["id"]] });
    staff.call_json("CreateMessage", reply).await;

    let received = ReadEmail::parse(&mail_server.wait_for_emails("ada", 1).await[0]);
    assert!(
        received.text.contains("Read this") && received.header("Reply-To").contains("support+")
    );
    for part in [&received.text, &received.html] {
        assert!(!part.contains("/portal/") && !part.contains("parcel"), "{part}");
    }
    let path = format!("/v1/hooks/{}", received.word_after("/v1/hooks/"));
    assert_eq!(server.http_client().get(&path).await.body_text().len(), large.len());

    // Emails leave in order, so the rule's transcript would arrive before the later reply.
    visitor.resolve_conversation(&id).await;
    staff.call_json("ReopenConversation", json!({ "conversationId": id })).await;
    staff.call_json("CreateMessage", json!({ "conversationId": id, "text": "Goodbye" })).await;
    let second = ReadEmail::parse(&mail_server.wait_for_emails("ada", 2).await[1]).text;
    assert!(second.contains("Goodbye") && !second.contains("parcel"), "{second}");
}

#[tokio::test(flavor = "multi_thread")]
async fn first_reply_quotes_the_question_for_the_address_that_its_visitor_has_left() {
    let (mail_server, server, mut agent) = start_desk().await;
    let mut visitor = server.connect_visitor(Transport::WebSocketJson).await;
    let id = visitor.start_conversation("Where is my parcel?").await.conversation_id;
    let contact =
        ProvideContact { conversation_id: id.clone(), email: ADA.into(), ..Default::default() };
    visitor.request_or_panic(contact).await;
    agent.wait_for_offer_and_accept(&id).await;
    visitor.resolve_conversation(&id).await;

    agent.send_message(&id, "It comes on Monday").await;
    let first = ReadEmail::parse(&mail_server.wait_for_emails("ada", 1).await[0]);
    assert!(first.text.contains("> Where is my parcel?"), "{}", first.text);
    assert!(first.html.contains("parcel") && !first.text.contains("/portal/"), "{}", first.html);

    visitor.send_message(&id, "And my refund?").await;
    agent.wait_for_offer_and_accept(&id).await;
    agent.send_message(&id, "On Friday").await;
    let second = ReadEmail::parse(&mail_server.wait_for_emails("ada", 2).await[1]).text;
    assert!(second.contains("> And my refund?") && !second.contains("parcel"), "{second}");
}

#[tokio::test(flavor = "multi_thread")]
async fn link_of_a_typed_address_only_gives_a_score_to_the_staff() {
    let (mail_server, server, mut agent) = start_desk().await;
    let receiver = &WebhookReceiver::start(std::time::Duration::ZERO).await;
    add_webhook(&server, "crm", &format!("url: '{}', events: [rated]", receiver.url()));
    let (mut visitor, id) = start_chat(&server, &mut agent, ADA, "fr").await;
    agent.resolve_conversation(&id).await;
    let received = ReadEmail::parse(&mail_server.wait_for_emails("ada", 1).await[0]);
    let secret = received.word_after("/portal/?survey=stars#");
    let rating = |score: u32| json!({ "secret": secret, "score": score });
    let before = visitor.read_history(&id).await.len();

    assert_eq!(call(&server, "", "OpenConversationLink", json!({ "secret": secret })).await.0, 404);
    assert_eq!(call(&server, "", "RateThroughLink", rating(6)).await.0, 400);
    server.stranger().call_json("RateThroughLink", rating(2)).await;

    let supervisor = server.supervisor().await;
    let found = supervisor.call_json("GetConversation", json!({ "conversationId": id })).await;
    assert_eq!(found["conversation"]["rating"], 2);
    assert_eq!(visitor.read_history(&id).await.len(), before);
    wait_until("the webhook gets the rating", || async move { receiver.requests().pop() }).await;
    let claimant = &found["conversation"]["visitor"]["id"];
    let export = json!({ "customerId": claimant, "includeNotes": true });
    let export = server.run_ctl(&["call", "ExportCustomer", &export.to_string()]);
    assert!(export.contains("parcel") && !export.contains("rating"), "{export}");

    let removal = json!({ "customerId": claimant, "removeAddresses": [{ "address": ADA }] });
    supervisor.call_json("UpdateCustomer", removal).await;
    assert_eq!(call(&server, "", "RateThroughLink", rating(3)).await.0, 404);
}

#[tokio::test(flavor = "multi_thread")]
async fn every_way_out_of_the_desk_is_audited_without_personal_data() {
    let (mail_server, server, mut agent) = start_desk().await;
    let staff = server.caller(&server.sign_in(&server.agent_account(0)).await.token);
    let (mut visitor, id) = start_chat(&server, &mut agent, ADA, "en").await;
    let visitor_token = visitor.request_or_panic(RefreshToken::default()).await.token;
    let transcript_to =
        |to: &str| EmailTranscript { conversation_id: id.clone(), email: to.into() };
    let path = format!("/v1/conversations/{id}/transcript");

    agent.request_or_panic(transcript_to("private@customer.test")).await;
    visitor.request_or_panic(transcript_to("friend@customer.test")).await;
    for token in [&staff.token, &visitor_token, &visitor_token] {
        server.http_client().get_with_token(token, &path).await.expect_ok();
    }
    let copies = json!({ "conversationId": id, "addresses": ["private@customer.test"] });
    assert_eq!(call(&server, &staff.token, "SetEmailCopies", copies).await.0, 409);
    let customer = mark_as_verified(&server, &id, ADA).await;
    visitor.resolve_conversation(&id).await;
    let received = ReadEmail::parse(&mail_server.wait_for_emails("ada", 1).await[0]);
    for _ in 0..2 {
        let link = json!({ "secret": received.word_after("/portal/#") });
        server.stranger().call_json("OpenConversationLink", link).await;
    }
    let removal = json!({ "customerId": customer, "removeAddresses": [{ "address": ADA }] });
    staff.call_json("UpdateCustomer", removal).await;

    let key = server.run_ctl(&["bots", "create", "Auditor", "--scope", "audit"]);
    let request = ListAuditEntriesRequest { subject: id.clone(), ..Default::default() };
    let entries = server.caller(key.trim()).call(request).await.entries;
    let mut actions = Vec::from_iter(entries.iter().map(|entry| {
        format!("{} {}", entry.actor.as_ref().expect("the entry has no actor").name, entry.action)
    }));
    actions.sort();
    let expected = [
        "Alex change_recipient",
        "Alex download_transcript",
        "Alex email_transcript",
        "Alex set_email_copies",
        "Sam read_conversation",
        "rule email_transcript",
        "visitor download_transcript",
        "visitor email_transcript",
        "visitor open_link",
    ];
    assert_eq!(actions, expected);
    let logged = format!("{entries:?}");
    assert!(logged.contains("customer.test"), "the recipient's domain is kept");
    assert!(!logged.contains("@customer.test") && !logged.contains("private"), "{logged}");
    assert!(
        entries.iter().all(|one| one.actor_role != "visitor" || one.network_address.is_empty())
    );
}
