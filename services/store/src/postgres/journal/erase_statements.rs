//! The statements of an erasure. None of them locks a shard, so appends never wait for them.

use super::{seq_from_column, shard_column_of_conversation};
use crate::journal::PayloadReplacement;
use crate::postgres::connection_pool::PostgresPool;
use crate::postgres::error::StatementError;
use crate::sql_common::{erased_reason_from_name, erased_reason_name};
use frontdesk_core::ids::{ConversationId, InvalidId};
use frontdesk_core::privacy::PendingErasure;
use tokio_postgres::Row;
use uuid::Uuid;

const INSERT_PENDING_ERASURES: &str =
    "INSERT INTO pending_erasures (conversation, site, reason, erased_up_to)
    SELECT * FROM unnest($1::uuid[], $2::text[], $3::text[], $4::bigint[]) ORDER BY 1
    ON CONFLICT (conversation) DO NOTHING";
const SELECT_PENDING_ERASURES: &str = "SELECT conversation, site, reason, erased_up_to
    FROM pending_erasures WHERE conversation > $1 ORDER BY conversation LIMIT $2";
const DELETE_PENDING_ERASURES: &str = "DELETE FROM pending_erasures WHERE conversation = ANY($1)";
/// The range of `seq` keeps the planner from reading the whole conversation.
const REPLACE_PAYLOADS: &str = "WITH replaced AS (
        UPDATE events e SET payload = p.payload
        FROM unnest($5::bytea[]) WITH ORDINALITY AS p (payload, n)
        WHERE e.shard = $1 AND e.conversation = $2 AND e.seq > $3 AND e.seq <= $4
            AND e.seq = $3 + p.n AND e.payload <> p.payload)
    UPDATE pending_erasures SET erased_up_to = greatest(erased_up_to, $4) WHERE conversation = $2";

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
    let conversation = replacement.conversation;
    let (shard, id) = (shard_column_of_conversation(conversation), conversation.as_uuid());
    let (after, last) =
        (i64::from(replacement.after.get()), i64::from(replacement.last_seq().get()));
    let payloads: Vec<&[u8]> = replacement.payloads.iter().map(|payload| &payload[..]).collect();
    pool.query_rows(REPLACE_PAYLOADS, &[&shard, &id, &after, &last, &payloads]).await.map(drop)
}

pub(super) async fn remove_pending_erasures(
    pool: &PostgresPool,
    conversations: &[ConversationId],
) -> Result<(), StatementError> {
    let ids: Vec<Uuid> = conversations.iter().map(|id| id.as_uuid()).collect();
    pool.query_rows(DELETE_PENDING_ERASURES, &[&ids]).await.map(drop)
}
