//! Notifies queueing and routing of changed conversations, after the commit and without delaying
//! the shards. Changes are dropped when too many wait. The reconcilers of those roles find them
//! later.

use crate::metrics::SessionsMetrics;
use frontdesk_core::conversation::ConversationSummary;
use frontdesk_rpc::api::routing::ConversationObserver;
use frontdesk_rpc::{FairReceiver, FairSender, fair_channel, with_deadline};
use frontdesk_runtime::{Pacer, Supervisor};
use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep_until};
use tracing::warn;

/// The maximum number of waiting changes of one site: 8 MiB at about 1 KiB each.
const MAX_QUEUED_CHANGES: usize = 8_192;
/// The maximum number of changes per notification.
const MAX_CHANGES_PER_NOTIFICATION: usize = 256;
/// The time limit of one notification.
const NOTIFICATION_TIMEOUT: Duration = Duration::from_secs(5);
/// While changes keep coming, those of this time share a notification.
const NOTIFICATION_INTERVAL: Duration = Duration::from_millis(100);
const ENDING_RETRY_DELAY: Duration = Duration::from_secs(3);

#[derive(Clone)]
pub(crate) struct ChangeNotifier {
    /// One for each observer, so that a slow one does not delay the other.
    queues: Vec<FairSender<Arc<ConversationSummary>>>,
}

impl ChangeNotifier {
    /// Starts a task for each observer. They end when all notifiers are dropped.
    pub(crate) fn start_notifier(
        observers: Vec<Arc<dyn ConversationObserver>>,
    ) -> (Self, Supervisor) {
        let connect = |observer| {
            let (queue, queued_changes) = fair_channel(MAX_QUEUED_CHANGES);
            (queue, notify_observer(queued_changes, observer))
        };
        let (queues, loops): (_, Vec<_>) = observers.into_iter().map(connect).unzip();

        let task = Supervisor::with_grace(NOTIFICATION_TIMEOUT);
        for notifying in loops {
            task.spawn_vital("sessions.notifier", notifying);
        }
        (Self { queues }, task)
    }

    pub(crate) fn queue_changed_summary(
        &self,
        summary: Arc<ConversationSummary>,
        metrics: &SessionsMetrics,
    ) {
        let summary = match summary.attributes.is_empty() {
            true => summary,
            false => Arc::new(Arc::unwrap_or_clone(summary).without_attributes()),
        };
        for queue in &self.queues {
            if queue.try_send(Some(summary.site.clone()), summary.clone()).is_err() {
                metrics.dropped_notifications.increment(1);
            }
        }
    }
}

async fn notify_observer(
    mut queued_changes: FairReceiver<Arc<ConversationSummary>>,
    observer: Arc<dyn ConversationObserver>,
) {
    let mut pacer = Pacer::new(NOTIFICATION_INTERVAL);
    let mut was_full = false;
    // A reconciler lists only live conversations, so it finds a lost ending late.
    let mut lost_endings = VecDeque::new();
    let mut retry_at = Instant::now();
    loop {
        let batch: Vec<_> = tokio::select! {
            biased;
            () = async { sleep_until(retry_at).await }, if !lost_endings.is_empty() => {
                lost_endings.drain(..lost_endings.len().min(MAX_CHANGES_PER_NOTIFICATION)).collect()
            }
            first = queued_changes.recv() => {
                let Some(first) = first else { return };
                if !was_full {
                    pacer.wait_for_turn().await;
                }
                let waiting = std::iter::from_fn(|| queued_changes.try_recv());
                std::iter::once(first).chain(waiting).take(MAX_CHANGES_PER_NOTIFICATION).collect()
            }
        };

        pacer.record_batch_size(batch.len());
        was_full = batch.len() == MAX_CHANGES_PER_NOTIFICATION;
        let call = observer.observe_changed_conversations(batch.clone());
        if let Err(error) = with_deadline(NOTIFICATION_TIMEOUT, "queueing or routing", call).await {
            warn!(
                event = "sessions.observer_failed",
                %error,
                "failed to report changes to queueing or routing, its next check finds them"
            );
            lost_endings.extend(batch.into_iter().filter(|summary| !summary.phase.is_live()));
            lost_endings.truncate(MAX_QUEUED_CHANGES);
            retry_at = Instant::now() + ENDING_RETRY_DELAY;
        }
    }
}
