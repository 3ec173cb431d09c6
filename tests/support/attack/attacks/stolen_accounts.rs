//! Attacks with a stolen account on the disk, and on the workspaces and telephones of colleagues.

use super::every_request::read_token_subject;
use crate::attack::clients::{Rejection, grpc_message};
use crate::attack::suite::{Attacker, Pace};
use crate::push_counter::PushCounter;
use bytes::Bytes;
use frontdesk_conversation::MAX_TEXT_BYTES;
use frontdesk_proto::v1::CreateNoteRequest;
use prost::Message as _;
use serde_json::json;
use std::time::Duration;
use tokio::time::Instant;
use tonic::Code;

/// The default of `person_pushes_per_minute`, and one push a minute for the waiting chats.
const MAX_PUSHES_AT_ONCE: u64 = 22;
const SECONDS_PER_PUSH: u64 = 12;
/// A 429 does not name its limit. The rates of requests ask for a pause of 1/30 s at most, and the
/// budget of rooms for up to 1 s.
const MAX_REQUEST_RATE_PAUSE: Duration = Duration::from_millis(100);

/// Alternates the longest note with the largest request. Only a budget's refusal counts as one.
pub(super) async fn flood_with_writes(attacker: &Attacker) -> Result<(), Rejection> {
    let client = &attacker.client;
    let chat = attacker.start_chat().await?;
    let token = client.sign_in(&attacker.site.stolen_writer).await?;
    let notes = [MAX_TEXT_BYTES, 4_000_000].map(|bytes| {
        let conversation_id = chat.id.clone();
        let text = "4 ".repeat(bytes / 2);
        let note = CreateNoteRequest { conversation_id, text, ..Default::default() };
        Bytes::from(grpc_message(&note.encode_to_vec()))
    });
    let write = async |number: usize| {
        let request = client.build_grpc_request("ConversationService/CreateNote", &token);
        match client.call(request, notes[number % 2].clone()).await {
            Err(Rejection::Grpc(Code::InvalidArgument)) => Ok(()),
            result => result.map(drop),
        }
    };
    attacker.repeat(Pace { at_once: 1, per_second: 200 }, write).await
}

/// Only rejections by the budget of rooms count, so that no other limit can stand in for it.
pub(super) async fn flood_team_room(attacker: &Attacker) -> Result<(), Rejection> {
    let client = &attacker.client;
    let token = client.sign_in(&attacker.site.stolen_agent).await?;
    let room = client.post_json("/v1/rooms", &token, json!({ "name": "Team" })).await?;
    let path = format!("/v1/rooms/{}/messages", room["roomId"].as_str().unwrap_or_default());
    let message = json!({ "text": "a".repeat(4_096) });
    client.post_json(&path, &token, message.clone()).await?;

    let post = async |_| match client.post_json(&path, &token, message.clone()).await {
        Err(rejection) if rejection.rate_limit_pause() > Some(MAX_REQUEST_RATE_PAUSE) => {
            Err(rejection)
        }
        _ => Ok(()),
    };
    attacker.repeat(Pace { at_once: 10, per_second: 200 }, post).await
}

/// Mentions a colleague again and again. A note counts once the colleague's device has rung.
pub(super) async fn flood_with_pushes(attacker: &Attacker) -> Result<(), Rejection> {
    let client = &attacker.client;
    let author = client.sign_in(&attacker.site.stolen_supervisor).await?;
    let colleague = client.sign_in(&attacker.site.stolen_agent).await?;
    let push_service = PushCounter::start().await?;
    let device = push_service.subscription_request();
    client.post_json("/v1/pushKey:ensure", &colleague, json!({})).await?;
    client.post_json("/v1/profile/pushSubscription", &colleague, device).await?;

    let path = format!("/v1/conversations/{}/notes", attacker.start_chat().await?.id);
    let mentioned = [read_token_subject(&colleague)];
    let started_at = Instant::now();
    let mention = async |number: usize| {
        let note = json!({ "text": number.to_string(), "mentionAgentIds": mentioned });
        client.post_json(&path, &author, note).await?;
        let pushes = push_service.push_count();
        if pushes > MAX_PUSHES_AT_ONCE + started_at.elapsed().as_secs() / SECONDS_PER_PUSH {
            attacker.report_breach(format!("a device got {pushes} pushes"));
        }
        (pushes > 0).then_some(()).ok_or(Rejection::other("no push yet"))
    };
    attacker.repeat(Pace { at_once: 4, per_second: 200 }, mention).await
}
