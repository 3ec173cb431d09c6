//! The single statement that appends.

use super::append_worker::QueuedAppend;
use super::{epoch_from_column, epoch_to_column, seq_from_column, shard_column_of_conversation};
use crate::journal::{Append, AppendOutcome, Record};
use crate::postgres::connection_pool::PostgresPool;
use crate::postgres::error::StatementError;
use crate::sql_common::{phase_code, ticket_columns};
use frontdesk_core::conversation::ConversationSummary;
use frontdesk_core::ids::ConversationId;
use frontdesk_core::principal::{Audience, Participant};
use frontdesk_telemetry::LogLimit;
use uuid::Uuid;

const APPEND_GROUP: &str = "SELECT batch, kind, detail FROM append_group(
    $1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14, $15, $16, $17, $18, $19, $20,
    $21, $22, $23)";
const SELECT_HEAD: &str = "SELECT coalesce((SELECT seq FROM events
    WHERE shard = $1 AND conversation = $2 ORDER BY seq DESC LIMIT 1), 0)";

/// Codes by which the statement reports why a batch was refused.
const FENCED_CODE: i16 = 1;
const SEQ_CONFLICT_CODE: i16 = 2;
const DUPLICATE_CODE: i16 = 3;

/// Shared by all workers, because they usually fail together.
static FAILURE_LOG_LIMIT: LogLimit = LogLimit::new();

/// Appends of one conversation, one after the other.
pub(super) struct ConversationBatch<'a> {
    first_append: &'a Append,
    append_count: usize,
    records: Vec<&'a Record>,
    latest_summary: Option<(&'a ConversationSummary, &'a str)>,
}

impl<'a> ConversationBatch<'a> {
    pub(super) fn from_append(queued_append: &'a QueuedAppend) -> Self {
        Self::from_appends(std::slice::from_ref(queued_append))
    }

    /// `queued_appends` must not be empty.
    pub(super) fn from_appends(queued_appends: &'a [QueuedAppend]) -> Self {
        let summary_with_json = |queued: &'a QueuedAppend| {
            queued.append.summary.as_deref().zip(queued.summary_json.as_deref())
        };
        Self {
            first_append: &queued_appends[0].append,
            append_count: queued_appends.len(),
            records: queued_appends
                .iter()
                .flat_map(|queued_append| &queued_append.append.records)
                .collect(),
            latest_summary: queued_appends.iter().rev().find_map(summary_with_json),
        }
    }
}

/// A batch that prevented the commit of its group.
pub(super) struct RefusedBatch {
    /// Its index in the group.
    pub(super) batch_index: usize,
    /// `None` if the batch must be tried again alone.
    pub(super) outcome: Option<AppendOutcome>,
}

/// Logs failures of the database itself. A refused row concerns only its own append.
fn log_database_failure(error: &StatementError) {
    if matches!(error, StatementError::NotApplied(_) | StatementError::OutcomeUnknown(_))
        && let Some(skipped_lines) = FAILURE_LOG_LIMIT.admit_line()
    {
        tracing::error!(
            event = "journal.commit_failed",
            %error,
            skipped_lines,
            "cannot write to journal, refusing messages until it can: check PostgreSQL"
        );
    }
}

/// Runs the statement on a connection of its own.
pub(super) struct BatchAppender {
    pool: PostgresPool,
    connection_index: usize,
}

impl BatchAppender {
    pub(super) fn new(pool: PostgresPool, connection_index: usize) -> Self {
        Self { pool, connection_index }
    }

    /// Appends all batches, or none and returns those that were refused. An error applies to all
    /// batches.
    pub(super) async fn append_batches(
        &self,
        batches: Vec<ConversationBatch<'_>>,
    ) -> Result<Vec<RefusedBatch>, AppendOutcome> {
        let is_single = matches!(&batches[..], [batch] if batch.append_count == 1);
        let ids: Vec<ConversationId> =
            batches.iter().map(|batch| batch.first_append.conversation).collect();
        match self.execute_append(batches).await.inspect_err(log_database_failure) {
            Ok(refused) => Ok(refused),
            // Another process appends at the same time. Only reading shows the present head.
            Err(StatementError::AlreadyExists(_)) if is_single => {
                let head = self.read_head(ids[0]).await?;
                Ok(vec![RefusedBatch {
                    batch_index: 0,
                    outcome: Some(AppendOutcome::SeqConflict { head }),
                }])
            }
            Err(
                StatementError::AlreadyExists(_)
                | StatementError::MissingReference(_)
                | StatementError::ValueRefused(_),
            ) if !is_single => {
                // Each append is tried alone, so that only the one with the refused row fails.
                Ok((0..ids.len())
                    .map(|batch_index| RefusedBatch { batch_index, outcome: None })
                    .collect())
            }
            Err(StatementError::OutcomeUnknown(reason)) => Err(AppendOutcome::Unknown(reason)),
            Err(other) => Err(AppendOutcome::Unavailable(other.to_string())),
        }
    }

    pub(super) async fn append_single_batch(&self, batch: ConversationBatch<'_>) -> AppendOutcome {
        match self.append_batches(vec![batch]).await {
            Ok(refused) => {
                let refused = refused.into_iter().next();
                refused.and_then(|r| r.outcome).unwrap_or(AppendOutcome::Ok)
            }
            Err(outcome) => outcome,
        }
    }

    async fn read_head(
        &self,
        conversation: ConversationId,
    ) -> Result<frontdesk_core::ids::Seq, AppendOutcome> {
        let shard = shard_column_of_conversation(conversation);
        let head = self.pool.query_row(SELECT_HEAD, &[&shard, &conversation.as_uuid()]).await;
        match head {
            Ok(row) => Ok(seq_from_column(row.map_or(0, |row| row.get(0)))),
            Err(failure) => Err(AppendOutcome::Unavailable(failure.to_string())),
        }
    }

    async fn execute_append(
        &self,
        batches: Vec<ConversationBatch<'_>>,
    ) -> Result<Vec<RefusedBatch>, StatementError> {
        let connection = self.pool.get_or_open_slot_connection(self.connection_index).await?;
        let columns = AppendColumns::from_batches(&batches);
        let rows = connection.query_rows(APPEND_GROUP, &columns.as_query_params()).await?;
        let refused = rows.iter().map(|row| {
            let (batch_number, refusal_code, detail): (i32, i16, i64) =
                (row.get(0), row.get(1), row.get(2));
            let outcome = match refusal_code {
                FENCED_CODE => AppendOutcome::Fenced { epoch: epoch_from_column(detail) },
                SEQ_CONFLICT_CODE => AppendOutcome::SeqConflict { head: seq_from_column(detail) },
                DUPLICATE_CODE => AppendOutcome::Duplicate(seq_from_column(detail)),
                refusal_code => {
                    return Err(StatementError::Damaged(format!(
                        "append_group returned the unknown code {refusal_code}"
                    )));
                }
            };
            let batch_index = usize::try_from(batch_number - 1).unwrap_or(usize::MAX);
            Ok(RefusedBatch { batch_index, outcome: Some(outcome) })
        });
        refused.collect()
    }
}

#[derive(Default)]
struct AppendColumns<'a> {
    shard: Vec<i16>,
    epoch: Vec<i64>,
    conversation: Vec<Uuid>,
    expected_head: Vec<i64>,
    batch_number: Vec<i32>,
    seq: Vec<i64>,
    previous_public_seq: Vec<i64>,
    internal: Vec<bool>,
    sender: Vec<Option<Uuid>>,
    client_msg_id: Vec<Option<&'a str>>,
    payload: Vec<&'a [u8]>,
    summaries: SummaryColumns<'a>,
}

/// Contains only batches that have a summary.
#[derive(Default)]
struct SummaryColumns<'a> {
    batch_number: Vec<i32>,
    site: Vec<&'a str>,
    visitor: Vec<Uuid>,
    queue: Vec<&'a str>,
    phase: Vec<i16>,
    agent: Vec<Option<Uuid>>,
    last_agent: Vec<Option<Uuid>>,
    waiting_since: Vec<i64>,
    updated_at: Vec<i64>,
    json: Vec<&'a str>,
    timer_at: Vec<i64>,
    due_at: Vec<Option<i64>>,
}

impl<'a> AppendColumns<'a> {
    fn from_batches(batches: &'a [ConversationBatch<'a>]) -> Self {
        let mut columns = Self::default();
        for (batch, batch_number) in batches.iter().zip(1..) {
            let first_append = batch.first_append;
            columns.shard.push(i16::try_from(first_append.shard.get()).unwrap_or(i16::MAX));
            columns.epoch.push(epoch_to_column(first_append.epoch));
            columns.conversation.push(first_append.conversation.as_uuid());
            columns.expected_head.push(i64::from(first_append.expected_head.get()));
            for record in &batch.records {
                columns.add_record(batch_number, record);
            }
            if let Some((summary, json)) = batch.latest_summary {
                columns.summaries.add_summary(batch_number, summary, json);
            }
        }
        columns
    }

    fn add_record(&mut self, batch_number: i32, record: &'a Record) {
        self.batch_number.push(batch_number);
        self.seq.push(i64::from(record.seq.get()));
        self.previous_public_seq.push(i64::from(record.previous_public_seq.get()));
        self.internal.push(record.audience == Audience::Internal);
        self.sender.push(record.dedup_key.as_ref().map(|key| key.sender));
        self.client_msg_id.push(record.dedup_key.as_ref().map(|key| &*key.client_msg_id));
        self.payload.push(&record.payload);
    }

    fn as_query_params(&self) -> [&(dyn tokio_postgres::types::ToSql + Sync); 23] {
        let s = &self.summaries;
        [
            &self.shard,
            &self.epoch,
            &self.conversation,
            &self.expected_head,
            &self.batch_number,
            &self.seq,
            &self.previous_public_seq,
            &self.internal,
            &self.sender,
            &self.client_msg_id,
            &self.payload,
            &s.batch_number,
            &s.site,
            &s.visitor,
            &s.queue,
            &s.phase,
            &s.agent,
            &s.last_agent,
            &s.waiting_since,
            &s.updated_at,
            &s.json,
            &s.timer_at,
            &s.due_at,
        ]
    }
}

impl<'a> SummaryColumns<'a> {
    fn add_summary(&mut self, batch_number: i32, summary: &'a ConversationSummary, json: &'a str) {
        let millis =
            |t: frontdesk_core::time::Timestamp| i64::try_from(t.as_millis()).unwrap_or(i64::MAX);
        let agent = |participant: &Participant| participant.agent_id().map(|id| id.as_uuid());
        self.batch_number.push(batch_number);
        self.site.push(summary.site.as_str());
        self.visitor.push(summary.visitor.id);
        self.queue.push(summary.queue.as_str());
        self.phase.push(i16::from(phase_code(&summary.phase)));
        self.agent.push(summary.phase.assigned_or_offered_agent().and_then(agent));
        self.last_agent.push(summary.last_agent.as_ref().and_then(agent));
        self.waiting_since.push(millis(summary.waiting_since));
        self.updated_at.push(millis(summary.last_event_at));
        self.json.push(json);
        let (timer_at, due_at) = ticket_columns(summary);
        self.timer_at.push(timer_at);
        self.due_at.push(due_at);
    }
}
