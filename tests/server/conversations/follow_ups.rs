//! Tests rules that fire after the end of a chat, and the actions mail, transcript, webhook and
//! snooze.

use crate::server::channels::email::outgoing::mark_as_verified;
use frontdesk_client::Transport;
use frontdesk_proto::v1::event::Body;
use frontdesk_proto::v1::{ConversationPhase, Event, RateThroughLinkRequest, RuleFired, RunMacro};
use frontdesk_tests::caller::TestCaller;
use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::fake_clock::FakeClock;
use frontdesk_tests::server::{ServerOptions, TestServer};
use frontdesk_tests::test_connection::{TestConnection, message_text, new_uuid};
use frontdesk_tests::webhook_receiver::{WebhookReceiver, add_webhook};
use std::time::Duration;

const RATE_US_TOMORROW: &str = "
email:
  sender_address: support@demo.example
  templates: { rate-us: { subject: { en: 'How did we do?' }, text: { en: 'Please rate us.' } } }
questions: [{ name: csat, kind: stars, text: { en: 'How was it?' } }]
rules:
  - { name: outdated, on: resolved, after: 2h, do: [{ tag: outdated }] }
  - name: rate us tomorrow
    on: resolved
    after: 1d
    when: { rated: false }
    do: [{ ask: csat }, { email: rate-us }]
";

const RETURNING_CUSTOMERS: &str = "
rules:
  - { name: returning, on: resolved, after: 1s, when: { chats: 2.. }, do: [{ webhook: crm }] }
  - { name: every chat, on: resolved, after: 1s, do: [{ message: { en: 'Come again.' } }] }
  - { name: your turn, on: hand, do: [transcript, { snooze: reply }] }
";

async fn start_chat_with_address(visitor: &mut TestConnection, address: &str) -> String {
    let attributes = [("email".to_owned(), address.to_owned())].into();
    visitor.start_conversation_with_attributes("Hello", attributes).await.conversation_id
}

fn fired_rules(events: &[Event]) -> Vec<&RuleFired> {
    let fired = events.iter().filter_map(|event| match &event.body {
        Some(Body::RuleFired(fired)) => Some(fired),
        _ => None,
    });
    fired.collect()
}

async fn read_fired_rule_names(supervisor: &TestCaller, conversation: &str) -> Vec<String> {
    let events = supervisor.read_journal(conversation).await;
    fired_rules(&events).iter().map(|fired| fired.rule.clone()).collect()
}

/// Returns the page of the built-in mailbox as soon as it contains this text.
async fn wait_for_mailbox_text(server: &TestServer, text: &str) -> String {
    let ready: serde_json::Value = serde_json::from_str(server.ready_json()).expect("invalid JSON");
    let url = ready["mailbox"].as_str().expect("the server has no mailbox");
    let path = &url[url.find("/mailbox/").expect("the URL has another path")..];
    wait_until(format!("the mailbox shows {text}"), || async move {
        Some(server.http_client().get(path).await.body_text()).filter(|page| page.contains(text))
    })
    .await
}

async fn rate_through_link_of_email(server: &TestServer, email: &str, score: u32) {
    let (_, link_end) = email.split_once("/portal/?survey=stars#").expect("the mail has no link");
    let secret = link_end.split(['&', '"']).next().unwrap_or_default().to_owned();
    server.stranger().call(RateThroughLinkRequest { secret, score }).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn email_of_the_next_day_leads_to_a_rating_for_the_agent() {
    let clock = FakeClock::with_error(0);
    let mut server = ServerOptions::default().with_clock(&clock).start_server().await;
    let mut visitor = server.connect_visitor(Transport::WebSocketJson).await;
    let before_rule = start_chat_with_address(&mut visitor, "early@customer.example").await;
    visitor.resolve_conversation(&before_rule).await;
    server.apply_document(RATE_US_TOMORROW);
    let id = start_chat_with_address(&mut visitor, "ada@customer.example").await;
    let mut agent = server.connect_online_agent(Transport::WebSocketProtobuf, 0).await;
    agent.wait_for_offer_and_accept(&id).await;
    agent.resolve_conversation(&id).await;
    server.kill();
    clock.set_error(25);
    server.start_again().await;

    let email = wait_for_mailbox_text(&server, "Please rate us.").await;
    assert!(email.contains("ada@customer.example") && !email.contains("early@"), "{email}");
    rate_through_link_of_email(&server, &email, 4).await;

    let statistics =
        crate::server::reports::statistics::wait_for_rated_report(&server, "agent").await;
    let rows = statistics["rows"].as_array().expect("the statistics have no rows");
    let rated = rows.iter().find(|row| row["rating"] == 4.0).expect("no agent has the rating");
    let agent_id = rated["key"][0].as_str().expect("the id is missing");
    assert_eq!(statistics["agentNames"][agent_id], "Alex");
    assert_eq!(rated["counts"]["replied"], 0, "Alex has written nothing");
    let supervisor = server.supervisor().await;
    assert_eq!(read_fired_rule_names(&supervisor, &id).await, ["rate us tomorrow"]);
    assert!(read_fired_rule_names(&supervisor, &before_rule).await.is_empty());
    assert!(server.run_ctl(&["config", "get"]).contains("after: 1day"));
}

#[tokio::test(flavor = "multi_thread")]
async fn rules_call_a_webhook_for_returning_customers_and_a_macro_snoozes() {
    let server = TestServer::start().await;
    let supervisor = server.supervisor().await;
    let receiver = WebhookReceiver::start(Duration::ZERO).await;
    let fields = format!("url: '{}', only_from_rules: true", receiver.url());
    add_webhook(&server, "crm", &fields);
    server.apply_document(RETURNING_CUSTOMERS);
    let mut visitor = server.connect_visitor(Transport::WebSocketJson).await;
    let mut ids = Vec::new();
    for _ in 0..2 {
        let id = visitor.start_conversation("Hello").await.conversation_id;
        visitor.resolve_conversation(&id).await;
        let is_follow_up = |event: &Event| {
            event.conversation_id == id && message_text(event) == Some("Come again.")
        };
        visitor.wait_for_event("the follow-up", is_follow_up).await;
        ids.push(id);
    }
    assert_eq!(read_fired_rule_names(&supervisor, &ids[0]).await, ["every chat"]);
    let delivered = wait_until("the webhook gets an event", || async {
        Some(receiver.accepted_events(&ids[1])).filter(|events| !events.is_empty())
    })
    .await;
    let fired = fired_rules(&delivered)[0];
    assert_eq!((&*fired.rule, &*fired.webhook), ("returning", "crm"));
    assert!(fired.resolved_at.is_some() && receiver.accepted_events(&ids[0]).is_empty());

    let id = start_chat_with_address(&mut visitor, "ada@customer.example").await;
    let mut agent = server.connect_online_agent(Transport::WebSocketProtobuf, 0).await;
    agent.wait_for_offer_and_accept(&id).await;
    visitor.send_message(&id, "My lamp flickers").await;
    mark_as_verified(&server, &id, "ada@customer.example").await;
    let conversation_id = id.clone();
    let name = "your turn".to_owned();
    agent
        .request_or_panic(RunMacro {
            conversation_id,
            client_msg_id: new_uuid(),
            name,
            ..Default::default()
        })
        .await;
    assert_eq!(visitor.subscribe_to_conversation(&id).await.phase(), ConversationPhase::Snoozed);
    wait_for_mailbox_text(&server, "My lamp flickers").await;
    visitor.send_message(&id, "It still does").await;
    agent.wait_for_offer(&id).await;
}
