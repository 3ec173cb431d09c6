//! The subscriber that keeps the lists and the customers current. Many conversations share one
//! commit.

mod linked_rows;
mod publishing;
mod split_addresses;
#[cfg(test)]
mod tests;

use crate::CourierContext;
use crate::follow::{
    BatchOutcome, CallGroup, CourierJob, EventBatch, NextCall, Pace, Subscriber, SubscriberProfile,
    SubscriberStart, WorkPlace,
};
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation::commit_log::LogEntry;
use frontdesk_conversation::{ConversationSummary, Request};
use frontdesk_conversation_rpc::api::sessions::ConversationFilter;
use frontdesk_core::ids::{Seq, SiteId};
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::conversations::inbox::InboxRow;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_core::team::work_alerts::next_alert_at;
use frontdesk_macros::async_impl;
use frontdesk_rpc::ApiError;
use linked_rows::{bring_linked_in_step, share_labels_of_rules, write_linked_rows};
use publishing::{commit_and_publish_rows, publish_chat_heads};
use split_addresses::correct_split_addresses;
use std::sync::Arc;
use std::time::Duration;

const SUBSCRIBER_NAME: &str = "inbox";
/// They share one commit, so a rebuild writes at most about 1,000 rows a second.
const CONVERSATIONS_AT_ONCE: usize = 256;
/// A busy site commits its lists only this often. A change that follows another one of its chat may
/// wait twice as long, then 80 ms for the bus and 400 ms for a gateway's round. The sum must stay
/// below a second.
const WRITE_INTERVAL: Duration = Duration::from_millis(250);
pub(crate) struct InboxJob(pub(crate) CourierContext);

impl CourierJob for InboxJob {
    fn subscribers_of_site(&self, _: &Arc<SiteConfig>) -> Vec<Arc<dyn Subscriber>> {
        let group = CallGroup::with_interval(WRITE_INTERVAL);
        vec![Arc::new(InboxWriter { context: self.0.clone(), group })]
    }

    fn observe_live_chats(&self, entries: &[LogEntry]) {
        publish_chat_heads(&self.0, entries);
    }
}

/// Existing rows stay until they are replaced, so lists keep working.
pub(crate) async fn begin_rebuild(context: &CourierContext, site: &SiteId) -> Result<(), ApiError> {
    context.cursors.replay_from(site, SUBSCRIBER_NAME, Timestamp::ZERO).await
}

struct ChangedRow {
    row: InboxRow,
    summary: Arc<ConversationSummary>,
    /// Plain messages have followed the stored summary, and some of them are unknown here.
    has_outdated_wait: bool,
}

/// The request after the plain messages that have followed the stored summary. `None` if there are no
/// such messages, or if neither the batch nor the previous call has some of them.
fn follow_plain_messages(batch: &EventBatch) -> Option<Request> {
    let summary = &batch.summary;
    if batch.has_more || batch.last_seq() <= summary.head_seq {
        return None;
    }

    let mut request = if batch.cursor <= summary.head_seq {
        summary.request.clone()
    } else {
        Request::clone(&*batch.kept_value()?)
    };
    for event in batch.events.iter().filter(|event| event.seq > summary.head_seq) {
        request.apply_event(event);
    }
    Some(request)
}

/// Belongs to one site.
struct InboxWriter {
    context: CourierContext,
    group: CallGroup<ChangedRow>,
}

impl InboxWriter {
    /// `request` includes the plain messages after the stored summary.
    async fn write_batch(
        &self,
        batch: &EventBatch,
        request: Option<&Request>,
    ) -> Result<(), ApiError> {
        // A conversation must be listed even while these two fail.
        let linked = crate::customers::records::link_conversation(&self.context, batch).await;
        let group = Box::pin(bring_linked_in_step(&self.context, &batch.summary)).await;

        let mut row = InboxRow::of_summary(&batch.summary, batch.now);
        if let Ok(group) = &group {
            row = row.among_linked(group);
        }
        // Plain messages of a live chat store no summary.
        if let Some(last) = batch.events.last().filter(|last| last.seq > row.head) {
            (row.head, row.active_at) = (last.seq, last.at);
        }

        let has_outdated_wait = row.head > batch.summary.head_seq && request.is_none();
        if let Some(request) = request {
            row.unanswered_since = request.unanswered_since();
            row.waiting_since = batch.summary.customer_waiting_since_in(request);
        }

        let summary = batch.summary.clone();
        let item = ChangedRow { row, summary, has_outdated_wait };
        let write_all = |items: Vec<ChangedRow>| self.write_rows(&batch.site.id, items);
        if batch.cursor == Seq::ZERO || !batch.has_more {
            self.group.join(batch.summary.id, item, write_all).await?;
        }

        let group = group?;
        Box::pin(share_labels_of_rules(&self.context, batch, &group)).await?;
        let corrected = Box::pin(correct_split_addresses(&self.context, batch, &group)).await;
        Box::pin(write_linked_rows(&self.context, &batch.summary, group)).await?;
        linked
            .and(corrected)
            .and(crate::channels::messengers::fail_new_answers(&self.context, batch).await)
    }

    /// A failure only leaves these chats at their old places in the order by waiting time.
    async fn update_waits(&self, site: &SiteId, items: &mut [ChangedRow]) {
        let outdated = items.iter().filter(|item| item.has_outdated_wait);
        let ids = Vec::from_iter(outdated.map(|item| item.row.conversation));
        if ids.is_empty() {
            return;
        }

        let limit = ids.len() as u32;
        let filter = ConversationFilter::WithIds(ids);
        let call = self.context.sessions.list_conversation_summaries(
            site.clone(),
            filter,
            limit,
            SystemRight::Indexing,
        );
        for current in call.await.unwrap_or_default() {
            if let Some(item) = items.iter_mut().find(|item| item.row.conversation == current.id) {
                item.row.unanswered_since = current.request.unanswered_since();
                item.row.waiting_since = current.customer_waiting_since();
            }
        }
    }

    async fn write_rows(&self, site: &SiteId, mut items: Vec<ChangedRow>) -> Result<(), ApiError> {
        self.update_waits(site, &mut items).await;
        let summaries = Vec::from_iter(items.iter().map(|item| item.summary.clone()));
        let rows = Vec::from_iter(items.into_iter().map(|item| item.row));

        commit_and_publish_rows(&self.context, site, &rows, &summaries).await
    }
}

#[async_impl]
impl Subscriber for InboxWriter {
    fn profile(&self) -> SubscriberProfile {
        SubscriberProfile {
            name: SUBSCRIBER_NAME.to_owned(),
            kind: SUBSCRIBER_NAME,
            pace: Pace::ForLists,
            runs_in: WorkPlace::ConversationOwner,
            start: SubscriberStart::Beginning,
            max_concurrency: CONVERSATIONS_AT_ONCE,
        }
    }

    async fn handle_events(&self, batch: &EventBatch) -> BatchOutcome {
        let request = follow_plain_messages(batch);
        match self.write_batch(batch, request.as_ref()).await {
            Ok(()) => {
                let next = next_alert_at(&batch.summary, batch.now)
                    .map_or(NextCall::OnNewEvents, NextCall::At);
                let outcome = BatchOutcome::new(batch.cursor_after_plain_messages(), next);
                match request {
                    Some(request) => {
                        outcome.keeping(batch, Arc::new(request), size_of::<Request>())
                    }
                    None => outcome,
                }
            }
            failed => BatchOutcome::done_or_retried(batch, failed),
        }
    }
}
