//! An append worker. It takes waiting appends, commits them as a group, answers them, and repeats.

use super::append_batch::ConversationBatch;
use super::append_group::{AppendGroup, AppendGroupSplit};
use super::append_queue::AppendQueue;
use super::append_statement::BatchAppender;
use crate::journal::{Append, AppendOutcome};
use crate::postgres::connection_pool::PostgresPool;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_telemetry::metric_catalog;
use std::sync::Arc;
use tokio::sync::oneshot;
use tokio::time::Instant;

/// An append with its waiting caller.
pub(super) struct QueuedAppend {
    pub(super) append: Append,
    /// The summary as JSON.
    pub(super) summary_json: Option<String>,
    reply: oneshot::Sender<AppendOutcome>,
}

impl QueuedAppend {
    pub(super) fn new(
        append: Append,
        reply: oneshot::Sender<AppendOutcome>,
    ) -> Result<Self, String> {
        let summary_json = append.summary.as_deref().map(serde_json::to_string).transpose();
        Ok(Self { summary_json: summary_json.map_err(|e| e.to_string())?, append, reply })
    }

    pub(super) fn shard(&self) -> ShardId {
        self.append.shard
    }

    pub(super) fn payload_bytes(&self) -> usize {
        self.append.records.iter().map(|record| record.payload.len()).sum()
    }

    /// The caller may have stopped waiting.
    fn send_outcome(self, outcome: AppendOutcome) {
        drop(self.reply.send(outcome));
    }
}

pub(super) struct AppendWorker {
    appender: BatchAppender,
}

impl AppendWorker {
    pub(super) fn new(pool: PostgresPool, connection_index: usize) -> Self {
        Self { appender: BatchAppender::new(pool, connection_index) }
    }

    /// Runs until the queue is closed and everything is answered.
    pub(super) async fn run_append_loop(mut self, queue: Arc<AppendQueue>) {
        while let Some(group) = queue.wait_and_take_group().await {
            self.commit_group(group).await;
        }
    }

    /// Appends a group without its refused batches. Then it tries each of their appends alone,
    /// because its result depends on the appends before it.
    async fn commit_group(&mut self, mut group: AppendGroup) {
        let started_at = Instant::now();
        let (spans, mut outcome) = (group.start_commit_spans(), Ok(()));
        let appends = group.append_count();
        let mut appends_to_retry = Vec::new();
        while !group.is_empty() {
            match self.appender.append_batches(group.as_batches()).await {
                Ok(refused) if refused.is_empty() => {
                    metric_catalog::JOURNAL_GROUPS.increment(1);
                    metric_catalog::JOURNAL_RECORDS.increment(group.record_count());
                    metric_catalog::JOURNAL_GROUP_RECORDS.record(group.record_count() as f64);
                    metric_catalog::JOURNAL_COMMIT_SECONDS.record(started_at.elapsed());
                    group.send_outcome_to_all(&AppendOutcome::Ok);
                    break;
                }
                Ok(refused) => {
                    let AppendGroupSplit {
                        remaining_group,
                        refused_appends,
                        appends_to_retry: retry_alone,
                    } = group.remove_refused_batches(refused);
                    for (queued_append, outcome) in refused_appends {
                        queued_append.send_outcome(outcome);
                    }
                    appends_to_retry.extend(retry_alone);
                    group = remaining_group;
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
            let outcome = self
                .appender
                .append_single_batch(ConversationBatch::from_append(&queued_append))
                .await;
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
