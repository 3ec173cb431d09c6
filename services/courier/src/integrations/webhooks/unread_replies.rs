//! Decides when a webhook learns that a customer has not read replies in the chat. It must never
//! report a reply that an email or a messenger carries, because those notify by themselves.

use crate::CourierContext;
use crate::follow::EventBatch;
use crate::shared::event_pages::read_events_before;
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation::{ConversationSummary, Event, EventBody};
use frontdesk_core::ids::Seq;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_rpc::ApiError;

/// A badge shows no higher number.
const MAX_UNREAD_COUNT: usize = 99;
/// Bounds the search in a conversation with very many notes.
const MAX_PAGES: usize = 10;

/// A `cursor` stands before the first reply that the webhook has not heard of.
pub(super) enum UnreadStep<'e> {
    Nothing,
    Wait { cursor: Seq, until: Timestamp },
    Report { cursor: Seq, newest: &'e Event, count: u32 },
}

pub(super) async fn find_unread_step<'e>(
    context: &CourierContext,
    batch: &'e EventBatch,
    delay: Millis,
) -> Result<UnreadStep<'e>, ApiError> {
    let step = decide_unread_step(batch, &list_unread(&batch.summary, &batch.events), delay);
    if !matches!(step, UnreadStep::Report { .. }) {
        return Ok(step);
    }

    // Reading is no event, so only the conversation's owner knows the present position.
    let summary = context
        .sessions
        .read_conversation_summary(batch.summary.id, SystemRight::Delivery.into())
        .await?;
    if list_unread(&summary, &batch.events).is_empty() {
        return Ok(UnreadStep::Nothing);
    }

    let events = read_unseen_events(context, &summary).await?;
    Ok(decide_unread_step(batch, &list_unread(&summary, &events), delay))
}

/// The oldest new reply sets the time, and one request covers all that follow it.
fn decide_unread_step<'e>(batch: &'e EventBatch, unread: &[Seq], delay: Millis) -> UnreadStep<'e> {
    let mut replies = batch.events.iter().filter(|event| unread.contains(&event.seq));
    let Some(oldest) = replies.next() else { return UnreadStep::Nothing };

    let cursor = Seq::new(oldest.seq.get() - 1);
    let until = oldest.at + delay;
    if batch.now < until {
        return UnreadStep::Wait { cursor, until };
    }

    let count = unread.len().min(MAX_UNREAD_COUNT) as u32;
    UnreadStep::Report { cursor, newest: replies.next_back().unwrap_or(oldest), count }
}

/// A customer who writes in the chat has its earlier messages on the screen.
fn list_unread(summary: &ConversationSummary, events: &[Event]) -> Vec<Seq> {
    if summary.erased || summary.is_read_only_by_email {
        return Vec::new();
    }

    let is_in_chat = |event: &&Event| {
        matches!(event.body, EventBody::Message { origin: None, delivery: None, .. })
    };
    let is_unread =
        |event: &&Event| event.seq > summary.visitor_read_seq && event.by.id != summary.visitor.id;
    let unread = events.iter().rev().filter(is_in_chat).take_while(is_unread);
    unread.map(|event| event.seq).filter(|seq| !summary.is_message_removed(*seq)).collect()
}

/// The newest events, back to the customer's read position. The oldest comes first.
async fn read_unseen_events(
    context: &CourierContext,
    summary: &ConversationSummary,
) -> Result<Vec<Event>, ApiError> {
    let mut events = Vec::new();
    let mut end = Seq::ZERO;
    for _ in 0..MAX_PAGES {
        let (page, has_earlier) = read_events_before(context, summary.id, end).await?;
        end = page.iter().map(|event| event.seq).min().unwrap_or(Seq::ZERO);
        events.extend(page);
        if !has_earlier || end <= summary.visitor_read_seq {
            break;
        }
    }

    events.sort_by_key(|event: &Event| event.seq);
    Ok(events)
}
