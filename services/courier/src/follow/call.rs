//! One call of a subscriber: reads the events after its cursor, and computes the new cursor.

use super::followed_site::FollowedSite;
use super::lane_handle::LaneHandle;
use super::metrics::count_batch;
use super::pages::{ConversationPage, PageKey, SHORT_PAGE_EVENTS};
use super::pauses::with_jitter;
use super::{BatchOutcome, EventBatch, NextCall, Pace, Subscriber, SubscriberStart};
use crate::cursors::records::{CursorUpdate, SiteSubscription, SubscriberCursor};
use frontdesk_core::conversation::Event;
use frontdesk_core::ids::Seq;
use frontdesk_core::problem::Problem;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_rpc::ApiError;
use std::sync::Arc;
use std::time::Duration;

const MAX_CALL_TIME: Duration = Duration::from_secs(5 * 60);
/// The pause after a failure that is not the subscriber's, while `sessions` or the database is away.
const PAUSE_WHILE_UNAVAILABLE: Duration = Duration::from_secs(3);
/// The pause after a failure that will probably happen again, such as a damaged conversation.
pub(super) const PAUSE_AFTER_DEFECT: Duration = Duration::from_secs(10 * 60);
const MAX_ERROR_CHARS: usize = 300;

pub(super) async fn call_subscriber(
    site: &FollowedSite,
    lane: &LaneHandle,
    subscription: &SiteSubscription,
    cursor: SubscriberCursor,
) -> CursorUpdate {
    let clock = &site.context.clock;
    let kind = lane.profile.kind;
    let (cursor, page) = match read_from_cursor(site, lane, subscription, cursor.clone()).await {
        Ok(found) => found,
        Err(error) => {
            // A replay may have listed the conversation just before its deletion.
            if matches!(error, ApiError::NotFound(_))
                && site.context.store.is_conversation_deleted(cursor.conversation).await == Ok(true)
            {
                let cursor =
                    SubscriberCursor { due_at: None, is_live: false, ..without_failure(cursor) };
                return CursorUpdate { cursor, keeps_due_time: true };
            }

            count_batch(kind, "unreadable");
            if let ApiError::Internal(_) = error {
                site.context
                    .store
                    .report_bug(&site.id, Some(cursor.conversation), clock.now())
                    .await;
            }
            let pause = pause_after_read_error(&cursor, &error);
            return postpone_cursor(cursor, clock.now(), pause);
        }
    };

    let (subscriber, config) = lane.subscriber_and_config();
    let (earlier_events, events) = page.events.iter().cloned().partition(|e| e.seq <= cursor.seq);
    let batch = EventBatch {
        site: config,
        summary: page.summary.clone(),
        cursor: cursor.seq,
        earlier_events,
        events,
        has_more: page.has_more,
        head: cursor.head,
        attempts: cursor.attempts,
        failing_since: cursor.failing_since,
        now: clock.now(),
    };

    let handling = handle_wanted_events(&*subscriber, lane.profile.start, &batch);
    let outcome = tokio::time::timeout(MAX_CALL_TIME, handling).await;
    let outcome = outcome.unwrap_or_else(|_| BatchOutcome {
        cursor: batch.cursor,
        next: NextCall::Retry {
            at: clock.now(),
            error: Problem::without_code("no result within 5 minutes"),
        },
    });

    count_batch(kind, outcome_label(&outcome.next));
    let mut update = advance_cursor(cursor, &batch, outcome);
    // The checks need not look for plain messages, because none of them concerns the assistant.
    update.cursor.is_live &= lane.profile.pace != Pace::ForAssistant;

    // Those come in thousands, and would hold up lists and search. The desk erases them later.
    let is_undone_import = batch.summary.ticket.import.as_ref().is_some_and(|mark| mark.is_undone);
    // An earlier call may have stored something after the desk erased the conversation.
    if batch.summary.erased
        && !is_undone_import
        && let Err(error) = site.context.store.erase_courier_data(&site.id, batch.summary.id).await
    {
        tracing::debug!(%error, "failed to erase a conversation again, retrying");
        return postpone_cursor(update.cursor, clock.now(), PAUSE_WHILE_UNAVAILABLE);
    }
    update
}

/// A later run of an import puts its events between those that the subscriber must get.
async fn handle_wanted_events(
    subscriber: &dyn Subscriber,
    start: SubscriberStart,
    batch: &EventBatch,
) -> BatchOutcome {
    let import =
        batch.summary.ticket.import.as_ref().filter(|_| start != SubscriberStart::Beginning);
    let Some(mark) = import else { return subscriber.handle_events(batch).await };

    let mut wanted = batch.clone();
    wanted.events.retain(|event| !mark.is_silent(event.seq));
    let mut outcome = subscriber.handle_events(&wanted).await;
    if outcome.cursor >= wanted.last_seq() {
        outcome.cursor = outcome.cursor.max(batch.last_seq());
    }
    outcome
}

fn pause_after_read_error(cursor: &SubscriberCursor, error: &ApiError) -> Duration {
    let conversation = cursor.conversation;
    if !matches!(error, ApiError::Internal(_) | ApiError::NotFound(_)) {
        tracing::debug!(%conversation, %error, "failed to read events, retrying");
        return PAUSE_WHILE_UNAVAILABLE;
    }
    tracing::warn!(
        event = "courier.conversation_unreadable",
        %conversation,
        %error,
        "cannot read a conversation, its email, webhooks and search wait; retrying in 10 minutes"
    );
    PAUSE_AFTER_DEFECT
}

/// A cursor of an earlier generation first goes back to the start of the subscription or replay.
async fn read_from_cursor(
    site: &FollowedSite,
    lane: &LaneHandle,
    subscription: &SiteSubscription,
    cursor: SubscriberCursor,
) -> Result<(SubscriberCursor, Arc<ConversationPage>), ApiError> {
    let conversation = cursor.conversation;
    let head = cursor.head;
    let read =
        |after| site.pages.read_page(&subscription.name, PageKey { conversation, after, head });
    if cursor.generation >= subscription.generation {
        if lane.profile.pace == Pace::ForLists && head.get() <= SHORT_PAGE_EVENTS {
            let whole = read(Seq::ZERO).await?;
            if !whole.has_more {
                return Ok((cursor, whole));
            }
        }
        let page = match lane.profile.pace {
            // A shared page may lack the lane's last reply. It would call the shop or the model again.
            Pace::ForAssistant => {
                site.pages.fetch_page(PageKey { conversation, after: cursor.seq, head }).await?
            }
            _ => read(cursor.seq).await?,
        };
        return Ok((cursor, page));
    }

    let (from, last_handled) = match cursor.generation {
        0 => (subscription.starts_at, Seq::new(u32::MAX)),
        _ => (subscription.replay_from, cursor.seq),
    };
    let mut seq = Seq::ZERO;
    loop {
        let page = read(seq).await?;
        let wants_history = lane.profile.start == SubscriberStart::Beginning;
        let import = page.summary.ticket.import.as_ref().filter(|_| !wants_history);
        let is_wanted = |event: &Event| {
            import.is_none_or(|mark| !mark.is_silent(event.seq))
                && (event.at >= from || event.seq > last_handled)
        };
        let left_out = page.events.iter().position(is_wanted).unwrap_or(page.events.len());
        seq = page.events[..left_out].last().map_or(seq, |event| event.seq);
        if left_out < page.events.len() || !page.has_more {
            let generation = subscription.generation;
            let rewound = SubscriberCursor { seq, generation, ..without_failure(cursor) };
            return Ok((rewound, page));
        }
    }
}

fn without_failure(cursor: SubscriberCursor) -> SubscriberCursor {
    SubscriberCursor { attempts: 0, failing_since: None, last_error: None, ..cursor }
}

/// Tries again later, without counting a failure of the subscriber.
pub(super) fn postpone_cursor(
    cursor: SubscriberCursor,
    now: Timestamp,
    pause: Duration,
) -> CursorUpdate {
    let due_at = Some(now + Millis::from(with_jitter(pause)));
    CursorUpdate { cursor: SubscriberCursor { due_at, ..cursor }, keeps_due_time: true }
}

fn advance_cursor(
    old: SubscriberCursor,
    batch: &EventBatch,
    outcome: BatchOutcome,
) -> CursorUpdate {
    let seq = outcome.cursor.clamp(batch.cursor, batch.cursor_after_plain_messages());
    let (timer, error) = match outcome.next {
        NextCall::OnNewEvents => (None, None),
        NextCall::At(at) => (Some(at), None),
        NextCall::Retry { at, error } => (Some(at), Some(error)),
        NextCall::Stuck { error } => (None, Some(error)),
    };
    let has_failed = error.is_some();
    let mut cursor = if has_failed && seq == old.seq { old } else { without_failure(old) };
    if let Some(error) = error {
        cursor.attempts = cursor.attempts.saturating_add(1);
        cursor.failing_since.get_or_insert(batch.now);
        let printable = error.text.chars().filter(|c| !c.is_control());
        let text = printable.take(MAX_ERROR_CHARS).collect();
        cursor.last_error = serde_json::to_string(&Problem { text, ..error }).ok();
    }

    // The next page keeps the conversation's place in the queue, so a catch-up waits for it.
    if has_failed || !batch.has_more || seq < batch.last_seq() {
        cursor.due_at = timer;
    }
    cursor.seq = seq;
    cursor.head = cursor.head.max(batch.last_seq());
    cursor.is_live = batch.summary.phase.is_live() && !batch.summary.erased;
    CursorUpdate { cursor, keeps_due_time: has_failed }
}

fn outcome_label(next: &NextCall) -> &'static str {
    match next {
        NextCall::OnNewEvents | NextCall::At(_) => "ok",
        NextCall::Retry { .. } => "failed",
        NextCall::Stuck { .. } => "stuck",
    }
}
