//! Tests email. Only `mail_servers` needs a real mail server, and it uses the same helpers.

mod dev_mailbox;
pub(crate) mod filtered;
mod imported;
mod mail_servers;
pub(crate) mod outgoing;
pub(crate) mod over_http;
pub(crate) mod sample_emails;
mod signatures;
mod teams;
pub(crate) mod whole_emails;

use frontdesk_client::Transport;
use frontdesk_proto::v1::event::Body;
use frontdesk_proto::v1::{
    ConversationState, Event, GetHealthRequest, ListConversationsRequest, ListKeptOutEmailsRequest,
    Message,
};
use frontdesk_tests::caller::TestCaller;
use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::mail_server::MailServer;
use frontdesk_tests::server::{ServerOptions, TestServer};
use frontdesk_tests::test_connection::TestConnection;
use sample_emails::start_shop;

pub(crate) const SUPPORT: &str = "support@demo.example";
pub(crate) const ADA: &str = "ada@customer.test";

/// Each line of `headers` ends with a line break.
pub(crate) fn compose_email(from: &str, message_id: &str, headers: &str, text: &str) -> String {
    format!("{headers}From: Ada <{from}>\nTo: {SUPPORT}\nMessage-ID: <{message_id}>\n\n{text}\n")
        .replace('\n', "\r\n")
}

pub(crate) struct Supervisor<'a> {
    pub(crate) server: &'a TestServer,
    pub(crate) caller: TestCaller,
}

impl<'a> Supervisor<'a> {
    pub(crate) async fn sign_in(server: &'a TestServer) -> Self {
        Self { server, caller: server.supervisor().await }
    }

    pub(crate) async fn connect(&self) -> TestConnection {
        self.server.connect_with_token(Transport::Grpc, &self.caller.token).await
    }

    pub(crate) async fn list_conversations(&self) -> Vec<ConversationState> {
        self.caller.call(ListConversationsRequest::default()).await.conversations
    }

    /// The reasons, newest first.
    pub(crate) async fn list_kept_out(&self) -> Vec<String> {
        let list = self.caller.call(ListKeptOutEmailsRequest::default()).await;
        list.emails.into_iter().map(|email| email.reason).collect()
    }

    pub(crate) async fn list_broken_names(&self) -> Vec<String> {
        let entries = self.caller.call(GetHealthRequest {}).await.entries;
        entries
            .into_iter()
            .filter(|entry| entry.state == "broken")
            .map(|entry| entry.name)
            .collect()
    }

    pub(crate) async fn wait_for_list(&self, length: usize) -> Vec<ConversationState> {
        self.caller.wait_for_list(serde_json::json!({}), length).await.conversations
    }

    pub(crate) async fn wait_for_conversation(&self, first_text: &str) -> ConversationState {
        let find = || async move {
            for state in self.list_conversations().await {
                if self.read_messages(&state.conversation_id).await[0].text == first_text {
                    return Some(state);
                }
            }
            None
        };
        wait_until(format!("a conversation that begins with {first_text:?}"), find).await
    }

    pub(crate) async fn read_events(&self, conversation: &str) -> Vec<Event> {
        let history = self.connect().await.read_history(conversation).await;
        history.into_iter().filter_map(|push| push.event).collect()
    }

    pub(crate) async fn read_messages(&self, conversation: &str) -> Vec<Message> {
        let to_message = |event: Event| match event.body {
            Some(Body::Message(message)) => Some(message),
            _ => None,
        };
        self.read_events(conversation).await.into_iter().filter_map(to_message).collect()
    }

    /// The messages, the problems with mails, and the links to other conversations.
    pub(crate) async fn read_lines(&self, conversation: &str) -> Vec<String> {
        let to_line = |event: Event| match event.body? {
            Body::Message(message) => Some(message.text),
            Body::Reopened(_) => Some("reopened".to_owned()),
            Body::DeliveryAttempted(attempt) if !attempt.problem.is_empty() => {
                Some(format!("{}: {}", short_name(attempt.state().as_str_name()), attempt.problem))
            }
            Body::Linked(link) => {
                Some(format!("{} {}", short_name(link.kind().as_str_name()), link.conversation_id))
            }
            Body::ForwardAnswered(answer) => {
                Some(format!("forward_answered {}", answer.conversation_id))
            }
            _ => None,
        };
        self.read_events(conversation).await.into_iter().filter_map(to_line).collect()
    }

    pub(crate) async fn wait_for_line(&self, conversation: &str, line: &str) -> Vec<String> {
        let read = || async move {
            Some(self.read_lines(conversation).await).filter(|all| all.iter().any(|l| l == line))
        };
        wait_until(format!("the line {line:?}"), read).await
    }
}

pub(crate) async fn start_servers(rules: &str) -> (MailServer, TestServer) {
    let mail_server = MailServer::start().await;
    let options = ServerOptions::default()
        .with_setting("courier.smtp_url", mail_server.smtp_url())
        .expect_log_event("email.not_sent");
    (mail_server, start_shop(options, rules).await)
}

/// The part of a header field between its angle brackets.
pub(crate) fn bracketed_value<'m>(raw_email: &'m str, field: &str) -> &'m str {
    let (_, rest) = raw_email.split_once(&format!("\n{field}:")).expect("the field is missing");
    rest.split(['<', '>']).nth(1).expect("the field has no brackets")
}

/// Such as `merged_with` for `LINK_KIND_MERGED_WITH`. It fits enums whose own name has two words.
fn short_name(value: &str) -> String {
    value.splitn(3, '_').last().unwrap_or_default().to_lowercase()
}
