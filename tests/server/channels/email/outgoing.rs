//! Helpers for the tests of outgoing email.

use super::short_name;
use frontdesk_client::Transport;
use frontdesk_proto::v1::event::Body;
use frontdesk_proto::v1::{DeliveryAttempted, Event, StartConversation};
use frontdesk_tests::server::{ServerOptions, TestServer};
use frontdesk_tests::test_connection::{TestConnection, new_message, new_uuid};
use mail_parser::MessageParser;
use serde_json::{Value, json};

pub(crate) const DOCUMENT: &str = "
email:
  sender_address: support@shop.test
  sender_name: Shop Support
  unread_after: 1s
  addresses: [{ address: support@shop.test }]
  templates:
    come-back: { subject: { en: 'Come back, {name}' }, text: { en: 'We have new coats.' } }
rules:
  - { name: offer, on: resolved, when: { by: visitor }, do: [{ email: come-back }] }
";

pub(crate) async fn start_server_with_document(
    options: ServerOptions,
    document: &str,
) -> TestServer {
    crate::server::start_configured_server(options.with_setting("courier.check_secs", 1), document)
        .await
}

/// A chat that the agent has accepted. Its visitor has given the address in the pre-chat form.
pub(crate) async fn start_chat(
    server: &TestServer,
    agent: &mut TestConnection,
    address: &str,
    language: &str,
) -> (TestConnection, String) {
    let mut visitor = server.connect_visitor(Transport::WebSocketJson).await;
    let start = StartConversation {
        conversation_id: new_uuid(),
        attributes: [("email".to_owned(), address.to_owned())].into(),
        language: language.into(),
        first_message: Some(new_message("", "Where is my <b>parcel</b>?")),
        ..StartConversation::default()
    };
    let id = visitor.request_or_panic(start).await.conversation_id;
    agent.wait_for_offer_and_accept(&id).await;
    (visitor, id)
}

/// Gives the staff's word for a typed address, so that its emails get a link. Returns the id of the
/// conversation's visitor.
pub(crate) async fn mark_as_verified(server: &TestServer, id: &str, address: &str) -> Value {
    let supervisor = server.supervisor().await;
    let mut found = supervisor.call_json("GetConversation", json!({ "conversationId": id })).await;
    let visitor = found["conversation"]["visitor"]["id"].take();
    let verified = json!([{ "address": address, "verified": true }]);
    let edit = json!({ "customerId": visitor, "conversationId": id, "addAddresses": verified });
    supervisor.call_json("UpdateCustomer", edit).await;
    visitor
}

pub(crate) async fn wait_for_status(
    agent: &mut TestConnection,
    content: &str,
    state: &str,
) -> DeliveryAttempted {
    let status_of = |event: &Event| match &event.body {
        Some(Body::DeliveryAttempted(attempt)) => {
            let is_wanted = short_name(attempt.content().as_str_name())
                == content.replace('-', "_")
                && short_name(attempt.state().as_str_name()) == state;
            is_wanted.then(|| attempt.clone())
        }
        _ => None,
    };
    let description = format!("the mail `{content}` is {state}");
    let push = agent.wait_for_event(&description, |event| status_of(event).is_some()).await;
    push.event.as_ref().and_then(status_of).expect("the event has no status")
}

/// A mail as its reader sees it.
pub(crate) struct ReadEmail {
    pub(crate) raw: String,
    pub(crate) subject: String,
    pub(crate) text: String,
    pub(crate) html: String,
}

impl ReadEmail {
    pub(crate) fn parse(raw: &str) -> Self {
        let email = MessageParser::default().parse(raw.as_bytes()).expect("this is no mail");
        Self {
            raw: raw.to_owned(),
            subject: email.subject().unwrap_or_default().to_owned(),
            text: email.body_text(0).unwrap_or_default().into_owned(),
            html: email.body_html(0).unwrap_or_default().into_owned(),
        }
    }

    /// Empty if the mail has no such header.
    pub(crate) fn header(&self, name: &'static str) -> String {
        let email = MessageParser::default().parse(self.raw.as_bytes()).expect("this is no mail");
        let value = email.headers().get(name).map(|field| field.raw_value()).unwrap_or_default();
        String::from_utf8_lossy(value).trim().to_owned()
    }

    /// The word of the text that follows `start`.
    pub(crate) fn word_after(&self, start: &str) -> &str {
        let (_, rest) = self.text.split_once(start).expect("the mail lacks this text");
        rest.split_whitespace().next().unwrap_or_default()
    }
}
