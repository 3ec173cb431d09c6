//! The single statement that appends, and the check for duplicates before it.

use super::append_batch::ConversationBatch;
use super::append_columns::AppendColumns;
use super::column_values::{epoch_from_column, seq_from_column, shard_column_of_conversation};
use super::event_rows::unpack_key_hashes;
use super::key_index::{AppendPosition, KeyIndex, LAST_EARLY_SEQ};
use super::read_queries::read_heads;
use crate::journal::AppendOutcome;
use crate::postgres::connection_pool::{PostgresConnection, PostgresPool};
use crate::postgres::error::StatementError;
use frontdesk_core::ids::Seq;
use frontdesk_telemetry::LogLimit;
use uuid::Uuid;

const APPEND_GROUP: &str = "SELECT batch, owner_epoch, head, duplicate_of FROM append_group(
    $1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14, $15, $16, $17, $18, $19, $20,
    $21, $22, $23, $24, $25)";
/// Returns the `key_hashes` up to `$4` of each conversation, or NULL if it has another head.
const SELECT_EARLY_KEY_HASHES: &str = "SELECT CASE
        WHEN c.head = (SELECT e.seq FROM events e WHERE e.shard = c.shard AND e.conversation = c.id
            ORDER BY e.first_seq DESC LIMIT 1)
        THEN (SELECT string_agg(e.key_hashes, '' ORDER BY e.first_seq) FROM events e
            WHERE e.shard = c.shard AND e.conversation = c.id AND e.first_seq <= $4) END
    FROM unnest($1::smallint[], $2::uuid[], $3::bigint[]) WITH ORDINALITY AS c (shard, id, head, n)
    ORDER BY c.n";

/// Shared by all workers, because they usually fail together.
static FAILURE_LOG_LIMIT: LogLimit = LogLimit::new();

/// A batch that prevented the commit of its group.
pub(super) struct RejectedBatch {
    /// Its index in the group.
    pub(super) batch_index: usize,
    /// `None` if the batch must be tried again alone.
    pub(super) outcome: Option<AppendOutcome>,
}

/// Logs failures of the database itself. A rejected row concerns only its own append.
fn log_database_failure(error: &StatementError) {
    if matches!(error, StatementError::NotApplied(_) | StatementError::OutcomeUnknown(_))
        && let Some(skipped_lines) = FAILURE_LOG_LIMIT.admit_line()
    {
        tracing::error!(
            event = "journal.commit_failed",
            %error,
            skipped_lines,
            "cannot write to journal, rejecting messages until it can: check PostgreSQL"
        );
    }
}

/// Runs the statement on a connection of its own.
pub(super) struct BatchAppender {
    pool: PostgresPool,
    connection_index: usize,
    key_index: KeyIndex,
}

impl BatchAppender {
    pub(super) fn new(pool: PostgresPool, connection_index: usize) -> Self {
        Self { pool, connection_index, key_index: KeyIndex::default() }
    }

    /// Appends all batches, or none and returns those that were rejected. An error applies to all
    /// batches.
    pub(super) async fn append_batches(
        &mut self,
        mut batches: Vec<ConversationBatch<'_>>,
    ) -> Result<Vec<RejectedBatch>, AppendOutcome> {
        let is_single = matches!(&batches[..], [batch] if batch.append_count == 1);
        match self.check_keys_and_append(&mut batches).await.inspect_err(log_database_failure) {
            Ok(rejected) => Ok(rejected),
            // Another process appends at the same time. Only reading shows the present head.
            Err(StatementError::AlreadyExists(_)) if is_single => {
                let heads = read_heads(&self.pool, &[batches[0].position.conversation]).await;
                let heads = heads.map_err(|e| AppendOutcome::Unavailable(e.to_string()))?;
                let head = heads.first().copied().unwrap_or(Seq::ZERO);
                let outcome = Some(AppendOutcome::SeqConflict { head });
                Ok(vec![RejectedBatch { batch_index: 0, outcome }])
            }
            Err(
                StatementError::AlreadyExists(_)
                | StatementError::MissingReference(_)
                | StatementError::ValueRejected(_),
            ) if !is_single => {
                // Each append is tried alone, so that only the one with the rejected row fails.
                Ok((0..batches.len())
                    .map(|batch_index| RejectedBatch { batch_index, outcome: None })
                    .collect())
            }
            Err(StatementError::OutcomeUnknown(reason)) => Err(AppendOutcome::Unknown(reason)),
            Err(other) => Err(AppendOutcome::Unavailable(other.to_string())),
        }
    }

    pub(super) async fn append_single_batch(
        &mut self,
        batch: ConversationBatch<'_>,
    ) -> AppendOutcome {
        match self.append_batches(vec![batch]).await {
            Ok(rejected) => {
                let rejected = rejected.into_iter().next();
                rejected.and_then(|r| r.outcome).unwrap_or(AppendOutcome::Ok)
            }
            Err(outcome) => outcome,
        }
    }

    async fn check_keys_and_append(
        &mut self,
        batches: &mut [ConversationBatch<'_>],
    ) -> Result<Vec<RejectedBatch>, StatementError> {
        let opening = self.pool.get_or_open_slot_connection(self.connection_index);
        let (connection, _in_use) = self.pool.meter().measure_wait(opening).await?;
        // After a failure, only the batches that need these keys are rejected.
        if let Err(error) = self.load_missing_keys(&connection, batches).await {
            log_database_failure(&error);
        }
        for batch in &mut *batches {
            batch.key_conflict = self.key_index.find_conflict(batch.position, &batch.keys);
        }

        let connection = self.pool.get_or_open_slot_connection(self.connection_index).await?;
        let result = execute_append(&connection, batches).await;
        for batch in &*batches {
            match &result {
                Ok(rejected) if rejected.is_empty() => {
                    self.key_index.add_committed_keys(
                        batch.position,
                        batch.last_seq(),
                        &batch.keys,
                    );
                }
                Ok(_) => {}
                Err(_) => self.key_index.remove_entry(batch.position.conversation),
            }
        }
        self.key_index.forget_unused_conversations();
        result
    }

    async fn load_missing_keys(
        &mut self,
        connection: &PostgresConnection,
        batches: &[ConversationBatch<'_>],
    ) -> Result<(), StatementError> {
        let missing: Vec<AppendPosition> = batches
            .iter()
            .filter(|batch| {
                !batch.keys.is_empty() && !self.key_index.has_keys_before(batch.position)
            })
            .map(|batch| batch.position)
            .collect();
        if missing.is_empty() {
            return Ok(());
        }

        let conversations = missing.iter().map(|position| position.conversation);
        let (shards, ids): (Vec<i16>, Vec<Uuid>) =
            conversations.map(|id| (shard_column_of_conversation(id), id.as_uuid())).unzip();
        let heads: Vec<i64> = missing.iter().map(|position| position.head.get().into()).collect();
        let last_early_seq = i64::from(LAST_EARLY_SEQ.get());
        let rows = connection
            .query_rows(SELECT_EARLY_KEY_HASHES, &[&shards, &ids, &heads, &last_early_seq])
            .await?;
        for (position, row) in missing.into_iter().zip(&rows) {
            if let Some(key_hashes) = row.get(0) {
                let keys = unpack_key_hashes(Seq::ZERO.next(), key_hashes);
                self.key_index.insert_entry(position, keys.collect());
            }
        }
        Ok(())
    }
}

async fn execute_append(
    connection: &PostgresConnection,
    batches: &[ConversationBatch<'_>],
) -> Result<Vec<RejectedBatch>, StatementError> {
    let columns = AppendColumns::from_batches(batches);
    let rows = connection.query_rows(APPEND_GROUP, &columns.as_query_params()).await?;
    let rejected = rows.iter().map(|row| {
        let batch_index = usize::try_from(row.get::<_, i32>(0) - 1).unwrap_or(usize::MAX);
        let batch = batches.get(batch_index).ok_or_else(|| {
            StatementError::Damaged("append_group returned an unknown batch".into())
        })?;
        let epoch = epoch_from_column(row.get(1));
        let head = seq_from_column(row.get(2));
        let outcome = match row.get::<_, Option<i64>>(3) {
            Some(seq) => AppendOutcome::Duplicate(seq_from_column(seq)),
            None => batch.explain_rejection(epoch, head),
        };
        Ok(RejectedBatch { batch_index, outcome: Some(outcome) })
    });
    rejected.collect()
}
