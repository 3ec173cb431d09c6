//! Attacks with texts that are costly to compare, to store or to pass between roles.

use crate::attack::clients::{Rejection, new_chat_request};
use crate::attack::suite::{ATTACKER_CHANNEL, Attacker, Pace};
use crate::test_connection::new_message;
use frontdesk_proto::v1::{ErrorCode, SendMessage, StartConversation};
use serde_json::json;
use tokio::sync::Mutex;

/// Makes all text rules of the site search a long text. The lower case of a sigma depends on its
/// neighbours, which makes it the slowest letter.
pub(super) async fn start_with_costly_text(attacker: &Attacker) -> Result<(), Rejection> {
    let text = "Σ".repeat(15_000);
    let start_chat = async |_| {
        let start =
            StartConversation { channel: ATTACKER_CHANNEL.into(), ..new_chat_request(&text) };
        start_as_new_visitor(attacker, start).await
    };
    attacker.repeat(Pace { at_once: 5, per_second: 50 }, start_chat).await
}

/// A stolen account previews articles on which a parser's time grows with the square of the size.
pub(super) async fn preview_costly_markdown(attacker: &Attacker) -> Result<(), Rejection> {
    let client = &attacker.client;
    let token = client.sign_in(&attacker.site.stolen_agent).await?;
    let starts = ["- ".repeat(10_000), ">".repeat(20_000), "[a](b \"".to_owned()];
    let bodies = starts.map(|start| format!("{start}{}", "a\n".repeat(20_000)));
    let preview = async |number: usize| {
        let request = json!({ "body": bodies[number % bodies.len()] });
        client.post_json("/v1/articles:preview", &token, request).await.map(drop)
    };
    attacker.repeat(Pace { at_once: 3, per_second: 10 }, preview).await
}

/// Starts chats whose attributes grow sixfold as JSON. Every other chat stays below 8 KiB.
pub(super) async fn start_with_large_attributes(attacker: &Attacker) -> Result<(), Rejection> {
    let start_chat = async |number: usize| {
        let value = "\u{1}".repeat([1_024, 240][number % 2]);
        let attributes = (0..32).map(|key| (format!("key{key}"), value.clone())).collect();
        start_as_new_visitor(attacker, StartConversation { attributes, ..attacker.chat_request() })
            .await
    };
    attacker.repeat(Pace { at_once: 16, per_second: 200 }, start_chat).await
}

async fn start_as_new_visitor(
    attacker: &Attacker,
    start: StartConversation,
) -> Result<(), Rejection> {
    let token = attacker.fetch_visitor_token().await?;
    attacker.connect(&token).await?.request(start).await.map(drop)
}

/// Sends messages with a NUL in their id. PostgreSQL would refuse them together with the messages
/// of others.
pub(super) async fn send_control_characters(attacker: &Attacker) -> Result<(), Rejection> {
    let mut chats = Vec::new();
    for _ in 0..10 {
        chats.push(Mutex::new(attacker.start_chat().await?));
    }

    let send_message = async |number: usize| {
        let mut chat = chats[number % chats.len()].lock().await;
        let client_msg_id = format!("a\0{number}");
        let message = SendMessage { client_msg_id, ..new_message(&chat.id, "a\0b") };
        let reply = chat.connection.request(message).await;
        match &reply {
            Err(Rejection::Request(error))
                if matches!(error.code(), ErrorCode::InvalidArgument | ErrorCode::RateLimited) => {}
            _ => attacker.report_breach(format!("an id with a NUL was answered with {reply:?}")),
        }
        reply.map(drop)
    };
    attacker.repeat(Pace { at_once: 10, per_second: 400 }, send_message).await
}
