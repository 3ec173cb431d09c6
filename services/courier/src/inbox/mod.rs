//! The subscriber that keeps the lists, the customers and the sums of reports current. They share one
//! cursor, and many conversations share one commit.

use crate::CourierContext;
use crate::context::store_error_to_api_error;
use crate::follow::{
    BatchOutcome, EventBatch, Pace, Subject, Subscriber, SubscriberProfile, SubscriberStart,
};
use async_trait::async_trait;
use frontdesk_core::ids::{ConversationId, SiteId};
use frontdesk_core::inbox::InboxRow;
use frontdesk_core::site::SiteConfig;
use frontdesk_core::time::Timestamp;
use frontdesk_rpc::ApiError;
use frontdesk_store::desk::{ReportShare, inbox_row_statements, report_share_statements};
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Semaphore, oneshot};

const SUBSCRIBER_NAME: &str = "inbox";
const CONVERSATIONS_AT_ONCE: usize = 32;
/// The first call of a group waits this long for the others.
const GROUP_DELAY: Duration = Duration::from_millis(10);

pub(crate) struct InboxSubject(pub(crate) CourierContext);

impl Subject for InboxSubject {
    fn subscribers_of_site(&self, _: &Arc<SiteConfig>) -> Vec<Arc<dyn Subscriber>> {
        let (waiting, turn) = (Mutex::default(), Semaphore::new(1));
        vec![Arc::new(InboxWriter { context: self.0.clone(), waiting, turn })]
    }
}

/// Existing rows stay until they are replaced, so lists keep working.
pub(crate) async fn begin_rebuild(context: &CourierContext, site: &SiteId) -> Result<(), ApiError> {
    context.store.mark_report_sums_stale(site).await.map_err(store_error_to_api_error)?;
    context.cursors.replay_from(site, SUBSCRIBER_NAME, Timestamp::ZERO).await
}

struct WaitingWrite {
    row: InboxRow,
    shares: Vec<ReportShare>,
    answer: oneshot::Sender<Result<(), ApiError>>,
}

/// Belongs to one site.
struct InboxWriter {
    context: CourierContext,
    waiting: Mutex<BTreeMap<ConversationId, WaitingWrite>>,
    /// The holder of its one permit writes for all calls that wait.
    turn: Semaphore,
}

impl InboxWriter {
    async fn write_batch(&self, batch: &EventBatch) -> Result<(), ApiError> {
        // A conversation must be listed even while these two fail.
        let linked = crate::customers::link_conversation(&self.context, batch).await;
        let counted = crate::reports::count_conversation(&self.context, batch).await;
        let mut row = InboxRow::of_summary(&batch.summary);
        // Plain messages of a live chat store no summary.
        if let Some(last) = batch.events.last().filter(|last| last.seq > row.head) {
            (row.head, row.active_at) = (last.seq, last.at);
        }
        self.write_in_group(&batch.site.id, row, counted.clone().unwrap_or_default()).await?;
        counted.and(linked)
    }

    async fn write_in_group(
        &self,
        site: &SiteId,
        row: InboxRow,
        shares: Vec<ReportShare>,
    ) -> Result<(), ApiError> {
        let (answer, mut answered) = oneshot::channel();
        self.waiting.lock().insert(row.conversation, WaitingWrite { row, shares, answer });
        let _turn = self.turn.acquire().await;
        if answered.is_empty() {
            tokio::time::sleep(GROUP_DELAY).await;
            let group = std::mem::take(&mut *self.waiting.lock());
            let rows: Vec<_> = group.values().map(|write| write.row.clone()).collect();
            let shares = group.values().flat_map(|write| write.shares.clone()).collect();
            let mut statements = inbox_row_statements(site, &rows, self.context.clock.now());
            statements.extend(report_share_statements(shares));
            let written = self.context.store.transaction(statements).await;
            let written = written.map(drop).map_err(store_error_to_api_error);
            group.into_values().for_each(|write| drop(write.answer.send(written.clone())));
        }
        answered.try_recv().map_err(|_| ApiError::unavailable("the write was cancelled"))?
    }
}

#[async_trait]
impl Subscriber for InboxWriter {
    fn profile(&self) -> SubscriberProfile {
        SubscriberProfile {
            name: SUBSCRIBER_NAME.to_owned(),
            kind: SUBSCRIBER_NAME,
            pace: Pace::Lazy,
            start: SubscriberStart::Beginning,
            max_concurrency: CONVERSATIONS_AT_ONCE,
        }
    }

    async fn handle_events(&self, batch: &EventBatch) -> BatchOutcome {
        BatchOutcome::done_or_retried(batch, self.write_batch(batch).await)
    }
}
