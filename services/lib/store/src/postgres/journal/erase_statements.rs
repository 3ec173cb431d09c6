//! The statements of an erasure. None of them locks a shard, so appends never wait for them.

use super::column_values::{seq_from_column, shard_column_of_conversation};
use super::event_rows::unpack_event_row;
use crate::journal::PayloadReplacement;
use crate::postgres::connection_pool::PostgresPool;
use crate::postgres::error::StatementError;
use crate::sql_common::{TIMER_OF_ERASED, erased_reason_from_name, erased_reason_name};
use frontdesk_conversation::erasure::PendingErasure;
use frontdesk_core::ids::{ConversationId, InvalidId};
use tokio_postgres::Row;
use uuid::Uuid;

const INSERT_PENDING_ERASURES: &str =
    "INSERT INTO pending_erasures (conversation, site, reason, erased_up_to)
    SELECT * FROM unnest($1::uuid[], $2::text[], $3::text[], $4::bigint[]) ORDER BY 1
    ON CONFLICT (conversation) DO NOTHING";
const SELECT_PENDING_ERASURES: &str = "SELECT conversation, site, reason, erased_up_to
    FROM pending_erasures WHERE conversation > $1 ORDER BY conversation LIMIT $2";
const DELETE_PENDING_ERASURES: &str = "DELETE FROM pending_erasures WHERE conversation = ANY($1)";
/// The rows with the records after `$3` up to `$4`.
const SELECT_ROWS_IN_RANGE: &str = "SELECT first_seq, records FROM events
    WHERE shard = $1 AND conversation = $2 AND seq > $3 AND first_seq <= $4
        AND first_seq >= coalesce((SELECT first_seq FROM events
            WHERE shard = $1 AND conversation = $2 AND first_seq <= $3
            ORDER BY first_seq DESC LIMIT 1), 0)";
/// Changes a row only if it is still as it was read. Otherwise this step could bring back a payload
/// that a concurrent step has erased. Returns whether all rows were changed.
const REPLACE_ROWS: &str = "WITH replaced AS (
        UPDATE events e SET records = r.new_records
        FROM unnest($4::bigint[], $5::bytea[], $6::bytea[]) AS r (first_seq, old_records, new_records)
        WHERE e.shard = $1 AND e.conversation = $2 AND e.first_seq = ANY($4)
            AND e.first_seq = r.first_seq AND e.records = r.old_records
        RETURNING 1),
    result AS (SELECT count(*) = cardinality($4) AS is_complete FROM replaced),
    advanced AS (UPDATE pending_erasures SET erased_up_to = greatest(erased_up_to, $3)
        WHERE conversation = $2 AND erased_up_to >= $7 AND (SELECT is_complete FROM result))
    SELECT is_complete FROM result";
/// Returns the conversations that stay.
const DELETE_ERASED_CONVERSATIONS: &str = "WITH deleted AS (
        DELETE FROM resolved_conversations WHERE id = ANY($1) AND timer_at + 0 = $2
            AND NOT EXISTS (SELECT FROM pending_erasures WHERE conversation = id)
        RETURNING id),
    of_events AS (DELETE FROM events WHERE conversation = ANY(ARRAY(TABLE deleted))),
    of_keys AS (DELETE FROM late_keys WHERE conversation = ANY(ARRAY(TABLE deleted))),
    of_snapshots AS (DELETE FROM snapshots WHERE conversation = ANY(ARRAY(TABLE deleted))),
    of_cursors AS (DELETE FROM read_cursors WHERE conversation = ANY(ARRAY(TABLE deleted)))
    SELECT id FROM conversations WHERE id = ANY($1) EXCEPT TABLE deleted";
/// Attempts of one step while other steps change the same rows.
const MAX_REPLACE_ATTEMPTS: usize = 4;

pub(super) async fn add_pending_erasures(
    pool: &PostgresPool,
    erasures: &[PendingErasure],
) -> Result<(), StatementError> {
    let ids: Vec<Uuid> = erasures.iter().map(|e| e.conversation.as_uuid()).collect();
    let sites: Vec<&str> = erasures.iter().map(|e| e.site.as_str()).collect();
    let reasons: Vec<&str> = erasures.iter().map(|e| erased_reason_name(e.reason)).collect();
    let seqs: Vec<i64> = erasures.iter().map(|e| i64::from(e.erased_up_to.get())).collect();
    pool.query_rows(INSERT_PENDING_ERASURES, &[&ids, &sites, &reasons, &seqs]).await.map(drop)
}

pub(super) async fn list_pending_erasures(
    pool: &PostgresPool,
    after: Option<ConversationId>,
    limit: u32,
) -> Result<Vec<PendingErasure>, StatementError> {
    let after = after.map_or(Uuid::nil(), ConversationId::as_uuid);
    let rows = pool.query_rows(SELECT_PENDING_ERASURES, &[&after, &i64::from(limit)]).await?;
    rows.iter().map(pending_erasure_from_row).collect()
}

fn pending_erasure_from_row(row: &Row) -> Result<PendingErasure, StatementError> {
    let damaged_error = |error: InvalidId| StatementError::Damaged(error.to_string());
    Ok(PendingErasure {
        conversation: ConversationId::from_uuid(row.get(0)),
        site: row.get::<_, &str>(1).parse().map_err(damaged_error)?,
        reason: erased_reason_from_name(row.get(2)),
        erased_up_to: seq_from_column(row.get(3)),
    })
}

pub(super) async fn replace_payloads(
    pool: &PostgresPool,
    replacement: &PayloadReplacement,
) -> Result<(), StatementError> {
    for _ in 0..MAX_REPLACE_ATTEMPTS {
        if try_replace_payloads(pool, replacement).await? {
            return Ok(());
        }
    }
    Err(StatementError::NotApplied("another erasure changes the same events".into()))
}

/// Returns `false` if a row has changed meanwhile.
async fn try_replace_payloads(
    pool: &PostgresPool,
    replacement: &PayloadReplacement,
) -> Result<bool, StatementError> {
    let conversation = replacement.conversation;
    let shard = shard_column_of_conversation(conversation);
    let id = conversation.as_uuid();
    let after = i64::from(replacement.after.get());
    let last = i64::from(replacement.last_seq().get());
    let rows = pool.query_rows(SELECT_ROWS_IN_RANGE, &[&shard, &id, &after, &last]).await?;
    let mut first_seqs = Vec::new();
    let mut old_rows = Vec::new();
    let mut new_rows = Vec::new();
    for row in &rows {
        let old_records: &[u8] = row.get(1);
        let new_records = repack_row(row, replacement)?;
        if new_records != old_records {
            first_seqs.push(row.get::<_, i64>(0));
            old_rows.push(old_records);
            new_rows.push(new_records);
        }
    }

    let result = pool
        .query_row(REPLACE_ROWS, &[&shard, &id, &last, &first_seqs, &old_rows, &new_rows, &after])
        .await?;
    Ok(result.is_some_and(|row| row.get(0)))
}

/// The records of a row with their new payloads.
fn repack_row(row: &Row, replacement: &PayloadReplacement) -> Result<Vec<u8>, StatementError> {
    let mut packed = Vec::new();
    for (seq, record) in unpack_event_row(row)? {
        let index = (seq.get() as usize).checked_sub(replacement.after.get() as usize + 1);
        match index.and_then(|index| replacement.payloads.get(index)) {
            Some(payload) => record.pack_with_payload(&mut packed, payload),
            None => packed.extend_from_slice(record.bytes),
        }
    }
    Ok(packed)
}

pub(super) async fn remove_pending_erasures(
    pool: &PostgresPool,
    conversations: &[ConversationId],
) -> Result<(), StatementError> {
    let ids: Vec<Uuid> = conversations.iter().map(|id| id.as_uuid()).collect();
    pool.query_rows(DELETE_PENDING_ERASURES, &[&ids]).await.map(drop)
}

pub(super) async fn delete_erased_conversations(
    pool: &PostgresPool,
    conversations: &[ConversationId],
) -> Result<Vec<ConversationId>, StatementError> {
    let ids: Vec<Uuid> = conversations.iter().map(|id| id.as_uuid()).collect();
    let kept = pool.query_rows(DELETE_ERASED_CONVERSATIONS, &[&ids, &TIMER_OF_ERASED]).await?;
    Ok(kept.iter().map(|row| ConversationId::from_uuid(row.get(0))).collect())
}
