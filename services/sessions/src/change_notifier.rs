//! Notifies queueing and routing of changed conversations, after the commit and without delaying
//! the shards. Changes are dropped when too many wait. The reconcilers of those roles find them
//! later.

use crate::metrics::SessionsMetrics;
use frontdesk_core::conversation::ConversationSummary;
use frontdesk_rpc::{ConversationObserver, FairReceiver, FairSender, fair_channel};
use frontdesk_telemetry::tasks::{self, Pacer};
use std::sync::Arc;
use std::time::Duration;
use tokio::task::JoinHandle;
use tracing::warn;

/// The maximum number of waiting changes of one site: 8 MiB at about 1 KiB each.
const MAX_QUEUED_CHANGES: usize = 8_192;
/// The maximum number of changes per notification.
const MAX_CHANGES_PER_NOTIFICATION: usize = 256;
/// The time limit of one notification.
const NOTIFICATION_TIMEOUT: Duration = Duration::from_secs(5);
/// While changes keep coming, those of this time share a notification.
const NOTIFICATION_INTERVAL: Duration = Duration::from_millis(50);

#[derive(Clone)]
pub(crate) struct ChangeNotifier {
    changes: FairSender<Arc<ConversationSummary>>,
}

impl ChangeNotifier {
    /// Starts the notifying task. It ends when all notifiers are dropped.
    pub(crate) fn start_notifier(
        observers: Vec<Arc<dyn ConversationObserver>>,
    ) -> (Self, JoinHandle<()>) {
        let (changes, queued_changes) = fair_channel(MAX_QUEUED_CHANGES);
        (
            Self { changes },
            tasks::spawn("sessions.notifier", notify_observers(queued_changes, observers)),
        )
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
        if self.changes.try_send(Some(summary.site.clone()), summary).is_err() {
            metrics.dropped_notifications.increment(1);
        }
    }
}

async fn notify_observers(
    mut queued_changes: FairReceiver<Arc<ConversationSummary>>,
    observers: Vec<Arc<dyn ConversationObserver>>,
) {
    let mut batch = Vec::with_capacity(MAX_CHANGES_PER_NOTIFICATION);
    let mut pacer = Pacer::new(NOTIFICATION_INTERVAL);
    while let Some(first) = queued_changes.recv().await {
        // After a full batch, more changes wait already.
        if batch.len() < MAX_CHANGES_PER_NOTIFICATION {
            pacer.wait_for_turn().await;
        }
        batch.clear();
        let waiting = std::iter::from_fn(|| queued_changes.try_recv());
        batch.extend(std::iter::once(first).chain(waiting).take(MAX_CHANGES_PER_NOTIFICATION));
        let notifications = observers.iter().map(|observer| {
            let notification = observer.observe_changed_conversations(batch.clone());
            tokio::time::timeout(NOTIFICATION_TIMEOUT, notification)
        });
        for result in futures::future::join_all(notifications).await {
            match result {
                Ok(Ok(())) => {}
                Ok(Err(error)) => warn!(
                    event = "sessions.observer_failed",
                    %error,
                    "failed to report changes to queueing or routing, its next check finds them"
                ),
                Err(_) => warn!(
                    event = "sessions.observer_timed_out",
                    "queueing or routing did not accept changes in time, its next check finds them"
                ),
            }
        }
    }
}
