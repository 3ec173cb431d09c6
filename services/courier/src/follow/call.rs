//! One call of a subscriber: finds the events after its cursor, and computes the new cursor.

use super::metrics::count_batch;
use super::pages::{ConversationPage, PageReader};
use super::pauses::with_jitter;
use super::planned_call::{CallResult, PlannedCall};
use super::subscriber::{BatchOutcome, EventBatch, NextCall, Subscriber, SubscriberStart};
use super::subscription::Subscription;
use crate::CourierContext;
use crate::cursors::records::SubscriberCursor;
use frontdesk_core::ids::Seq;
use frontdesk_core::problem::Problem;
use frontdesk_core::shortened::Shortened;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_rpc::ApiError;
use std::time::Duration;

const MAX_CALL_TIME: Duration = Duration::from_secs(5 * 60);
/// The pause after a failure that is not the subscriber's, while `sessions` or the database is away.
const PAUSE_WHILE_UNAVAILABLE: Duration = Duration::from_secs(3);
/// The pause after a failure that will probably happen again, such as a damaged conversation.
pub(super) const PAUSE_AFTER_DEFECT: Duration = Duration::from_secs(10 * 60);
/// The end of the suspension ends this pause too.
pub(super) const PAUSE_WHILE_SUSPENDED: Duration = Duration::from_secs(60 * 60);
const MAX_ERROR_CHARS: usize = 300;

pub(super) struct SubscriberCaller {
    pub(super) context: CourierContext,
    pub(super) pages: PageReader,
}

impl SubscriberCaller {
    /// `None` if the subscriber has been removed.
    pub(super) async fn call_subscriber(&self, call: PlannedCall) -> Option<CallResult> {
        let PlannedCall { subscription, cursor, pushed, kept, may_stay_unsaved, .. } = call;
        if let Some((subscriber, site)) = subscription.current_subscriber()
            && site.terms.is_suspended
            && subscriber.waits_during_suspension()
        {
            return Some(postpone_cursor(cursor, self.context.clock.now(), PAUSE_WHILE_SUSPENDED));
        }

        let is_usual = cursor.attempts == 0 && cursor.replay_from.is_none();
        let pushed = pushed.filter(|_| is_usual).and_then(ConversationPage::of_pushed_events);
        let is_read = pushed.is_none();
        let (cursor, page) = match pushed {
            Some(page) => (cursor, page),
            None => match self.read_from_cursor(&subscription, cursor.clone()).await {
                Ok(found) => found,
                Err(error) => {
                    return Some(self.handle_read_error(&subscription, cursor, error).await);
                }
            },
        };

        let (subscriber, config) = subscription.current_subscriber()?;
        let batch = EventBatch {
            site: config,
            summary: page.summary,
            cursor: cursor.seq,
            events: page.events,
            has_more: page.has_more,
            kept: kept.filter(|kept| is_usual && kept.seq == cursor.seq),
            may_stay_unsaved: may_stay_unsaved && !page.has_more,
            head: cursor.head,
            attempts: cursor.attempts,
            failing_since: cursor.failing_since,
            now: self.context.clock.now(),
        };
        // A replay may ask for the events from before the subscriber's start.
        let starts_at = if cursor.revision == 0 { subscription.starts_at } else { Timestamp::ZERO };
        let handling = handle_wanted_events(&*subscriber, &subscription, starts_at, &batch);
        let outcome = tokio::time::timeout(MAX_CALL_TIME, handling).await;
        let now = self.context.clock.now();
        let outcome = outcome.unwrap_or_else(|_| {
            let error = Problem::without_code("no result within 5 minutes");
            BatchOutcome::new(batch.cursor, NextCall::Retry { at: now, error })
        });

        count_batch(subscription.profile.kind, outcome_label(&outcome.next));
        let mut result = advance_cursor(cursor, &batch, outcome);
        if is_read && !batch.has_more {
            result.read_summary = Some((batch.summary.clone(), batch.last_seq()));
        }
        Some(self.erase_again_if_erased(&batch, result).await)
    }

    /// An earlier call may have noted an email after the desk erased the conversation. The search
    /// index has only one writer, which takes care of that itself.
    async fn erase_again_if_erased(&self, batch: &EventBatch, result: CallResult) -> CallResult {
        let summary = &batch.summary;
        // Those come in thousands, and would hold up lists and search. The desk erases them later.
        let is_undone_import = summary.ticket.import.as_ref().is_some_and(|mark| mark.is_undone);
        if summary.erased
            && !is_undone_import
            && let Err(error) = self.context.store.remove_sent_emails(&[summary.id]).await
        {
            tracing::debug!(%error, "failed to erase a conversation again, retrying");
            return postpone_cursor(
                result.cursor,
                self.context.clock.now(),
                PAUSE_WHILE_UNAVAILABLE,
            );
        }
        result
    }

    async fn read_from_cursor(
        &self,
        subscription: &Subscription,
        mut cursor: SubscriberCursor,
    ) -> Result<(SubscriberCursor, ConversationPage), ApiError> {
        let conversation = cursor.conversation;
        if cursor.attempts > 0 {
            // A retry may wait long for its turn, and an operator may skip its event meanwhile.
            let rows =
                self.context.store.find_cursors(&[subscription.cursor_key(conversation)]).await?;
            if let Some(row) = rows.into_values().find(|row| row.revision != cursor.revision) {
                cursor = cursor.merged_with_row(row);
            }
        }

        let head = cursor.head;
        let read = |after| self.pages.read_page(subscription, (conversation, after), head);
        let Some(from) = cursor.replay_from else {
            let page = read(cursor.seq).await?;
            return Ok((cursor, page));
        };

        let wants_history = subscription.profile.start == SubscriberStart::Beginning;
        let mut seq = Seq::ZERO;
        loop {
            let mut page = read(seq).await?;
            let import = page.summary.ticket.import.as_ref().filter(|_| !wants_history);
            let first_wanted = page.events.iter().position(|event| {
                import.is_none_or(|mark| !mark.is_silent(event.seq))
                    && (event.at >= from || event.seq > cursor.seq)
            });
            let left_out = page.events.drain(..first_wanted.unwrap_or(page.events.len()));
            seq = left_out.map(|event| event.seq).max().unwrap_or(seq);
            if first_wanted.is_some() || !page.has_more {
                return Ok((
                    SubscriberCursor { seq, replay_from: None, ..without_failure(cursor) },
                    page,
                ));
            }
        }
    }

    async fn handle_read_error(
        &self,
        subscription: &Subscription,
        cursor: SubscriberCursor,
        error: ApiError,
    ) -> CallResult {
        let CourierContext { store, clock, .. } = &self.context;
        let conversation = cursor.conversation;
        if let ApiError::NotFound(_) = error {
            let Ok(is_deleted) = store.is_conversation_deleted(conversation).await else {
                return postpone_cursor(cursor, clock.now(), PAUSE_WHILE_UNAVAILABLE);
            };
            // A failover or a restore has taken all of its events back, so a retry would not help.
            if !is_deleted {
                tracing::warn!(
                    event = "courier.conversation_missing",
                    %conversation,
                    subscriber = %subscription.profile.name,
                    "the journal lacks a conversation that was not deleted, dropping its work"
                );
            }
            let cursor = SubscriberCursor { due_at: None, ..without_failure(cursor) };
            return CallResult::new(cursor, true);
        }

        count_batch(subscription.profile.kind, "unreadable");
        if !matches!(error, ApiError::Internal(_)) {
            tracing::debug!(%conversation, %error, "failed to read events, retrying");
            return postpone_cursor(cursor, clock.now(), PAUSE_WHILE_UNAVAILABLE);
        }

        tracing::warn!(
            event = "courier.conversation_unreadable",
            %conversation,
            %error,
            "cannot read a conversation, its email, webhooks and search wait; retrying in 10 minutes"
        );
        store.report_bug(&subscription.site, Some(conversation), clock.now()).await;
        postpone_cursor(cursor, clock.now(), PAUSE_AFTER_DEFECT)
    }
}

/// Leaves out the events from before `starts_at`, and imported ones. A later run of an import puts its
/// events between those that the subscriber must get.
async fn handle_wanted_events(
    subscriber: &dyn Subscriber,
    subscription: &Subscription,
    starts_at: Timestamp,
    batch: &EventBatch,
) -> BatchOutcome {
    let wants_history = subscription.profile.start == SubscriberStart::Beginning;
    let import = batch.summary.ticket.import.as_ref().filter(|_| !wants_history);
    let early_events = batch.events.iter().take_while(|event| event.at < starts_at).count();
    if import.is_none() && early_events == 0 {
        return subscriber.handle_events(batch).await;
    }

    let mut wanted = batch.clone();
    let early = wanted.events.drain(..early_events);
    wanted.cursor = early.map(|event| event.seq).max().unwrap_or(batch.cursor);
    wanted.events.retain(|event| import.is_none_or(|mark| !mark.is_silent(event.seq)));
    let mut outcome = subscriber.handle_events(&wanted).await;
    if outcome.cursor >= wanted.last_seq() {
        outcome.cursor = outcome.cursor.max(batch.last_seq());
    }
    outcome
}

fn without_failure(cursor: SubscriberCursor) -> SubscriberCursor {
    SubscriberCursor { attempts: 0, failing_since: None, last_error: None, ..cursor }
}

/// Tries again later, without counting a failure of the subscriber.
pub(super) fn postpone_cursor(
    cursor: SubscriberCursor,
    now: Timestamp,
    pause: Duration,
) -> CallResult {
    let cursor =
        SubscriberCursor { due_at: Some(now + Millis::from(with_jitter(pause))), ..cursor };
    CallResult::new(cursor, true)
}

fn advance_cursor(old: SubscriberCursor, batch: &EventBatch, outcome: BatchOutcome) -> CallResult {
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
        let printable = error.text.replace(char::is_control, "");
        let text = Shortened::to_chars(&printable, MAX_ERROR_CHARS).with_ellipsis().into_owned();
        cursor.last_error = serde_json::to_string(&Problem { text, ..error }).ok();
    }

    // The next page keeps the conversation's place in the queue, so a replay waits for it.
    if has_failed || !batch.has_more || seq < batch.last_seq() {
        cursor.due_at = timer;
    }
    cursor.seq = seq;
    cursor.head = cursor.head.max(batch.last_seq());
    CallResult { kept: outcome.kept, ..CallResult::new(cursor, has_failed) }
}

fn outcome_label(next: &NextCall) -> &'static str {
    match next {
        NextCall::OnNewEvents | NextCall::At(_) => "ok",
        NextCall::Retry { .. } => "failed",
        NextCall::Stuck { .. } => "stuck",
    }
}
