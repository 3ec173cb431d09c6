//! Attacks with more visitors, chats and messages than one person needs.

use crate::attack::clients::Rejection;
use crate::attack::suite::{Attacker, Pace, TRUSTED_PROXY};
use crate::test_connection::new_message;
use frontdesk_client::TypedRequest as _;
use frontdesk_conversation::MAX_TEXT_BYTES;
use frontdesk_proto::v1::{ListConversations, ReopenConversation, ResolveConversation};
use futures::future::{join_all, try_join_all};
use serde_json::json;

const MAX_OPEN_CHATS: usize = 5;

/// Starts each chat as a new visitor.
pub(super) async fn flood_with_chats(attacker: &Attacker) -> Result<(), Rejection> {
    let start_chat = async |_| attacker.start_chat().await.map(drop);
    attacker.repeat(Pace { at_once: 32, per_second: 500 }, start_chat).await
}

/// Fetches visitor tokens, each from another network of one IPv6 /48.
pub(super) async fn rotate_ipv6_addresses(attacker: &Attacker) -> Result<(), Rejection> {
    let proxy = attacker.site.client_from(TRUSTED_PROXY);
    let fetch_token = async |number: usize| {
        let address = format!("2001:db8:0:{:x}::{:x}", number & 0xffff, number >> 16);
        let request = proxy.build_json_request("/v1/auth:issueVisitorToken");
        let body = json!({ "siteKey": attacker.site.key }).to_string();
        proxy.call(request.header("x-forwarded-for", address), body).await.map(drop)
    };
    attacker.repeat(Pace { at_once: 600, per_second: 2_000 }, fetch_token).await
}

/// Tries to get more open chats than a visitor may have: it resolves some, and then reopens them
/// and starts 30 others at the same moment.
pub(super) async fn race_for_open_chats(attacker: &Attacker) -> Result<(), Rejection> {
    attacker.repeat(Pace { at_once: 1, per_second: 5 }, async |_| race_once(attacker).await).await
}

async fn race_once(attacker: &Attacker) -> Result<(), Rejection> {
    let token = attacker.fetch_visitor_token().await?;
    let mut connections = try_join_all((0..3).map(|_| attacker.connect(&token))).await?;
    let mut batches = vec![Vec::new(); connections.len()];
    for _ in 0..3 {
        let conversation_id =
            connections[0].request(attacker.chat_request()).await?.conversation_id;
        batches[0]
            .push(ReopenConversation { conversation_id: conversation_id.clone() }.into_request());
        connections[0]
            .request(ResolveConversation { conversation_id, ..Default::default() })
            .await?;
    }

    for batch in &mut batches[1..] {
        batch.extend((0..15).map(|_| attacker.chat_request().into_request()));
    }

    let requests = connections.iter_mut().zip(batches).map(|(c, batch)| c.request_all(batch));
    let replies: Vec<_> = join_all(requests).await.into_iter().flatten().flatten().collect();
    let opened = replies.iter().filter(|reply| reply.is_ok()).count();
    let listed = connections[0].request(ListConversations::default()).await;
    let open_chats = listed.map_or(opened, |list| list.conversations.len().max(opened));
    if open_chats > MAX_OPEN_CHATS {
        attacker.report_breach(format!("a visitor has {open_chats} open chats"));
    }
    attacker.count_all(replies)
}

/// Ten visitors send the longest messages, each as fast as the server answers.
pub(super) async fn flood_with_messages(attacker: &Attacker) -> Result<(), Rejection> {
    let text = "a".repeat(MAX_TEXT_BYTES);
    let flood_one_chat = async || {
        let chat = tokio::sync::Mutex::new(attacker.start_chat().await?);
        let send_message = async |_| {
            let mut chat = chat.lock().await;
            let message = new_message(&chat.id, &text);
            chat.connection.request(message).await.map(drop)
        };
        attacker.repeat(Pace { at_once: 5, per_second: 100 }, send_message).await
    };
    try_join_all((0..10).map(|_| flood_one_chat())).await.map(drop)
}
