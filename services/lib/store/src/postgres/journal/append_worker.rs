//! An append worker. It takes waiting appends, commits them as a group, answers them, and repeats.

use super::append_batch::ConversationBatch;
use super::append_group::AppendGroup;
use super::append_queue::AppendQueue;
use super::append_statement::BatchAppender;
use crate::journal::AppendOutcome;
use frontdesk_telemetry::metric_catalog;
use std::sync::Arc;
use tokio::time::Instant;

impl BatchAppender {
    /// Runs until the queue is closed and everything is answered.
    pub(super) async fn run_append_loop(mut self, queue: Arc<AppendQueue>) {
        while let Some(group) = queue.wait_and_take_group().await {
            self.commit_group(group).await;
        }
    }

    /// Appends a group without its rejected batches. Then it tries each of their appends alone,
    /// because its result depends on the appends before it.
    async fn commit_group(&mut self, mut group: AppendGroup) {
        let started_at = Instant::now();
        let spans = group.start_commit_spans();
        let mut outcome = Ok(());
        let appends = group.append_count();
        let mut appends_to_retry = Vec::new();
        while !group.is_empty() {
            match self.append_batches(group.as_batches()).await {
                Ok(rejected) if rejected.is_empty() => {
                    metric_catalog::JOURNAL_RECORDS.increment(group.record_count());
                    metric_catalog::JOURNAL_GROUP_RECORDS.record(group.record_count() as f64);
                    metric_catalog::JOURNAL_COMMIT_SECONDS.record(started_at.elapsed());
                    group.send_outcome_to_all(&AppendOutcome::Ok);
                    break;
                }
                Ok(rejected) => {
                    group = group.remove_rejected_batches(rejected, &mut appends_to_retry)
                }
                Err(group_outcome) => {
                    metric_catalog::JOURNAL_GROUP_FAILURES.increment(1);
                    outcome = Err(<&str>::from(&group_outcome));
                    group.send_outcome_to_all(&group_outcome);
                    break;
                }
            }
        }

        spans.finish_commit_spans(appends, outcome);
        for queued_append in appends_to_retry {
            let outcome =
                self.append_single_batch(ConversationBatch::from_append(&queued_append)).await;
            queued_append.send_outcome(outcome);
        }
    }
}

impl AppendGroup {
    fn send_outcome_to_all(self, outcome: &AppendOutcome) {
        for queued_append in self.into_appends() {
            queued_append.send_outcome(outcome.clone());
        }
    }
}
