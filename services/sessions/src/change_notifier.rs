//! Pushes changed conversations to `queueing` and `routing`, after the commit and without delaying
//! the shards.
//!
//! Both roles act on these pushes alone, so they must learn when one is lost. The pushes need no
//! numbers for that, because each is a call with an answer, and so the sender knows of every loss.
//! It does not keep the lost summaries. It only remembers that there is a gap, and reports that
//! until the role has confirmed it. The role then reads the open conversations again
//! (`frontdesk_rpc::api::reconcile_schedule`).
//!
//! For example, Ada resolves her chat while `routing` cannot be reached. The push fails, and the
//! notice of the gap gets through when the network is back. `routing` finds a reservation for a
//! chat that is no longer open, and releases it.
//!
//! A process that crashes takes its waiting pushes and its gaps with it. So whichever process takes
//! over its shards reports a gap, once it has claimed them and the former owner can commit nothing
//! more. A shard also reports one after a panic, and when the journal has lost events.

use crate::metrics::SessionsMetrics;
use frontdesk_conversation::ConversationSummary;
use frontdesk_conversation_rpc::api::routing::ConversationObserver;
use frontdesk_core::cluster::trace_context::TraceContext;
use frontdesk_core::ids::ConversationId;
use frontdesk_rpc::{ApiError, FairReceiver, FairSender, fair_channel, with_deadline};
use frontdesk_runtime::{Backoff, Pacer, Supervisor};
use frontdesk_telemetry::traces::{TraceScope, TracedRole, run_in_trace_scope};
use futures::future::join_all;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Notify;
use tokio::time::sleep;
use tracing::{debug, warn};

/// The maximum number of waiting changes of one site: 8 MiB at about 1 KiB each.
const MAX_QUEUED_CHANGES: usize = 8_192;
/// The maximum number of changes per notification.
const MAX_CHANGES_PER_NOTIFICATION: usize = 256;
/// The time limit of one notification.
const NOTIFICATION_TIMEOUT: Duration = Duration::from_secs(5);
/// While changes keep coming, those of this time share a notification.
const NOTIFICATION_INTERVAL: Duration = Duration::from_millis(100);
/// The pause after each notice of a gap. It grows while the notices fail.
const GAP_BACKOFF: Backoff = Backoff::doubling(Duration::from_millis(250), Duration::from_secs(2));

struct QueuedChange {
    summary: Arc<ConversationSummary>,
    /// The span of its commit, if the trace is recorded.
    trace: Option<Box<TraceContext>>,
}

#[derive(Clone)]
pub(crate) struct ChangeNotifier {
    /// One for each observer, so that a slow one does not delay the other.
    queues: Vec<ObserverQueue>,
}

#[derive(Clone)]
struct ObserverQueue {
    changes: FairSender<QueuedChange>,
    gap: Arc<Notify>,
}

impl ChangeNotifier {
    /// Starts a task for each observer. They end when all notifiers are dropped.
    pub(crate) fn start_notifier(
        observers: Vec<Arc<dyn ConversationObserver>>,
    ) -> (Self, Supervisor) {
        let tasks = Supervisor::with_grace(NOTIFICATION_TIMEOUT);
        let mut queues = Vec::new();
        for observer in observers {
            let (changes, queued_changes) = fair_channel(MAX_QUEUED_CHANGES);
            let gap = Arc::new(Notify::new());
            queues.push(ObserverQueue { changes, gap: gap.clone() });

            tasks.spawn_vital("sessions.notifier", async move {
                tokio::select! {
                    biased;
                    () = push_changes(queued_changes, &gap, &*observer) => {}
                    () = report_gaps(&gap, &*observer) => {}
                }
            });
        }
        (Self { queues }, tasks)
    }

    pub(crate) fn queue_changed_summary(
        &self,
        summary: Arc<ConversationSummary>,
        trace: Option<Box<TraceContext>>,
        metrics: &SessionsMetrics,
    ) {
        let summary = if summary.attributes.is_empty() {
            summary
        } else {
            Arc::new(Arc::unwrap_or_clone(summary).without_attributes())
        };
        for queue in &self.queues {
            let change = QueuedChange { summary: summary.clone(), trace: trace.clone() };
            if queue.changes.try_send(Some(summary.site.clone()), change).is_err() {
                metrics.dropped_notifications.increment(1);
                queue.gap.notify_one();
            }
        }
    }

    /// The observers may have missed changes that are in the journal, or know some that are not.
    pub(crate) fn report_gap(&self) {
        self.queues.iter().for_each(|queue| queue.gap.notify_one());
    }
}

async fn push_changes(
    mut queued_changes: FairReceiver<QueuedChange>,
    gap: &Notify,
    observer: &dyn ConversationObserver,
) {
    let mut pacer = Pacer::new(NOTIFICATION_INTERVAL);
    let mut was_full = false;
    while let Some(first) = queued_changes.recv().await {
        if !was_full {
            pacer.wait_for_turn().await;
        }
        let waiting = std::iter::from_fn(|| queued_changes.try_recv());
        let batch: Vec<_> =
            std::iter::once(first).chain(waiting).take(MAX_CHANGES_PER_NOTIFICATION).collect();
        pacer.record_batch_size(batch.len());
        was_full = batch.len() == MAX_CHANGES_PER_NOTIFICATION;

        let call = push_batch(batch, observer);
        if let Err(error) = with_deadline(NOTIFICATION_TIMEOUT, "queueing or routing", call).await {
            warn!(
                event = "sessions.observer_failed",
                %error,
                "failed to report changes to queueing or routing, asking it to reconcile"
            );
            gap.notify_one();
        }
    }
}

/// A call belongs to one trace, so a conversation with a recorded change gets a call of its own. That
/// call has all changes of the conversation, because tracing must not alter their order.
async fn push_batch(
    batch: Vec<QueuedChange>,
    observer: &dyn ConversationObserver,
) -> Result<(), ApiError> {
    let mut traced = BTreeMap::<ConversationId, (TraceScope, Vec<_>)>::new();
    for change in &batch {
        if let Some(&context) = change.trace.as_deref() {
            let scope = TraceScope { role: TracedRole::Sessions, context };
            traced.entry(change.summary.id).or_insert_with(|| (scope, Vec::new()));
        }
    }

    let mut untraced = Vec::with_capacity(batch.len());
    for QueuedChange { summary, .. } in batch {
        match traced.get_mut(&summary.id) {
            Some((_, summaries)) => summaries.push(summary),
            None => untraced.push(summary),
        }
    }
    if traced.is_empty() {
        return observer.observe_changed_conversations(untraced).await;
    }

    let mut calls = Vec::new();
    if !untraced.is_empty() {
        calls.push(run_in_trace_scope(None, observer.observe_changed_conversations(untraced)));
    }
    for (scope, summaries) in traced.into_values() {
        let call = observer.observe_changed_conversations(summaries);
        calls.push(run_in_trace_scope(Some(scope), call));
    }
    join_all(calls).await.into_iter().collect()
}

/// Never returns. Any number of gaps that arise during one notice share the next one.
async fn report_gaps(gap: &Notify, observer: &dyn ConversationObserver) {
    let mut failures: u32 = 0;
    loop {
        gap.notified().await;
        let call = observer.observe_gap();
        match with_deadline(NOTIFICATION_TIMEOUT, "queueing or routing", call).await {
            Ok(()) => failures = 0,
            Err(error) => {
                debug!(%error, "failed to ask queueing or routing to reconcile, retrying");
                failures = failures.saturating_add(1);
                gap.notify_one();
            }
        }
        sleep(GAP_BACKOFF.pause(failures)).await;
    }
}
