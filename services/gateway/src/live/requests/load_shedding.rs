//! Takes work off the other roles while messages are late: it drops hints, gathers read marks, and
//! asks for slower offers. It must never drop a read mark, because a client repeats one only after
//! it has reconnected.

use super::request_names::request_conversation_id;
use crate::live::client::ConnectedClient;
use crate::live::state::LiveState;
use frontdesk_core::conversation::{Command, CommandEnvelope};
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_core::principal::Origin;
use frontdesk_proto::v1::{self, client_frame::Request};
use frontdesk_telemetry::LogLimit;
use futures::future::join_all;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::timeout;

/// The marks of this time reach `sessions` together, which costs much less than one after another.
const READ_MARK_DELAY: Duration = Duration::from_secs(2);

/// Returns true if the request was dropped or put off, and needs only the answer `Done`.
pub(super) fn shed_request(client: &ConnectedClient, request: &Request) -> bool {
    // The end of typing or viewing always goes through, or the others would go on seeing it.
    let read_seq = match request {
        Request::Typing(v1::Typing { typing: true, .. })
        | Request::Viewing(v1::Viewing { viewing: true, .. }) => None,
        Request::MarkRead(mark) => Some(Seq::new(mark.seq)),
        _ => return false,
    };
    if !client.shared.overload.must_shed_hints() {
        return false;
    }

    // A reader has passed the check of access, and the limit on readers bounds the waiting marks.
    let id = request_conversation_id(request).and_then(|id| id.parse::<ConversationId>().ok());
    let Some(id) = id.filter(|id| client.shared.registry.is_following(*id, &client.reader)) else {
        return false;
    };

    match read_seq {
        Some(seq) => delay_read_mark(client, id, seq),
        None => client.shared.metrics.dropped_hints.increment(1),
    }
    true
}

/// The mark does not belong to the connection, so it is also sent if the reader leaves meanwhile.
fn delay_read_mark(client: &ConnectedClient, conversation: ConversationId, seq: Seq) {
    let reader = client.principal();
    let mut marks = client.shared.delayed_read_marks.lock();
    let is_first = marks.is_empty();
    let (_, latest_seq) =
        marks.entry((conversation, reader.id)).or_insert_with(|| (reader.clone(), seq));
    *latest_seq = seq.max(*latest_seq);
    drop(marks);

    if is_first {
        let send = send_read_marks_after_delay(client.shared.clone());
        client.shared.tasks.spawn("gateway.read_marks", send);
    }
}

async fn send_read_marks_after_delay(shared: Arc<LiveState>) {
    let _ = timeout(READ_MARK_DELAY, shared.stopping.cancelled()).await;
    let marks = std::mem::take(&mut *shared.delayed_read_marks.lock());

    let mut calls = Vec::new();
    for ((conversation, _), (reader, seq)) in marks {
        let origin = Origin::Client(reader);
        let envelope = CommandEnvelope { conversation, origin, command: Command::MarkRead { seq } };
        calls.push(shared.deps.sessions.submit_command(envelope));
    }
    if let Some(error) = join_all(calls).await.into_iter().find_map(Result::err) {
        tracing::debug!(%error, "failed to store a delayed read mark, the next one replaces it");
    }
}

/// Call it at each start of a chat. The start does not wait for `routing`.
pub(super) fn slow_down_offers_if_late(client: &ConnectedClient) {
    static LOG_LIMIT: LogLimit = LogLimit::new();
    let site = &client.principal().site;
    if !client.shared.overload.take_turn_to_slow_offers(site) {
        return;
    }

    if let Some(skipped_lines) = LOG_LIMIT.admit_line() {
        tracing::info!(
            event = "gateway.offers_slowed",
            %site,
            skipped_lines,
            "answers take too long, letting new visitors wait longer in their queue"
        );
    }
    let routing = client.shared.deps.routing.clone();
    let site = site.clone();
    client.shared.tasks.spawn("gateway.slow_down_offers", async move {
        if let Err(error) = routing.slow_down_offers(&site).await {
            tracing::debug!(%site, %error, "failed to slow down offers, a later start asks again");
        }
    });
}
