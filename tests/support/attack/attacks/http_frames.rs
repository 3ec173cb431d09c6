//! Attacks on the chat protocol over plain HTTP, where each request is a connection of its own.

use crate::attack::clients::Rejection;
use crate::attack::suite::{Attacker, AttackerChat, Pace};
use futures::future::try_join_all;
use serde_json::json;

/// Opens long polls and event streams that ask for a long chat, and reads none of them.
pub(super) async fn hold_polls_and_streams(attacker: &Attacker) -> Result<(), Rejection> {
    let chats = try_join_all((0..3).map(|_| attacker.start_long_chat())).await?;
    let client = attacker.client.with_closed_window();
    let open = async |number: usize| {
        let accepted_type = ["text/event-stream", "application/x-ndjson"][number % 2];
        let request =
            client.build_json_request("/v1/frames?wait=30").header("accept", accepted_type);
        let hello = hello_from_first_event(&chats[number % chats.len()]);
        let response = client.send_request(request, hello).await?.await?;
        let status = response.status();
        attacker.hold_open(response);
        status.is_success().then_some(()).ok_or_else(|| Rejection::other(status))
    };
    attacker.repeat(Pace { at_once: 100, per_second: 500 }, open).await
}

/// Each request makes the gateway check a token, attach to a conversation and read the journal.
pub(super) async fn flood_with_short_connections(attacker: &Attacker) -> Result<(), Rejection> {
    let chats = try_join_all((0..20).map(|_| attacker.start_chat())).await?;
    let client = &attacker.client;
    let connect = async |number: usize| {
        let hello = hello_from_first_event(&chats[number % chats.len()]);
        client.call(client.build_json_request("/v1/frames"), hello).await.map(drop)
    };
    attacker.repeat(Pace { at_once: 100, per_second: 2_000 }, connect).await
}

fn hello_from_first_event(chat: &AttackerChat) -> String {
    let hello = json!({ "token": chat.token, "resumeCursors": [chat.first_cursor()] });
    json!({ "frames": [{ "id": 1, "hello": hello }] }).to_string()
}
