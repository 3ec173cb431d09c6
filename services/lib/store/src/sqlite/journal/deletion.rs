//! Deletes erased conversations, and frees their pages. It must never make SQLite move a row of
//! `segments` that has records, because a later erasure would miss the copy that stays behind.
//!
//! So `segments` works as a ring. Rows are abandoned in place, and deleted only at its front. For
//! each abandoned row, the first used row is added again at the end. The front therefore passes old
//! conversations that stay, and about half of the rows are in use at least.

use super::erase::{ABANDON_SEGMENT, StoredSegment};
use super::tail_cache::TailCache;
use crate::sql_common::TIMER_OF_ERASED;
use frontdesk_core::ids::ConversationId;
use rusqlite::{Connection, Row, params};
use uuid::Uuid;

/// Abandoned rows that stay before the first used one. A deletion rearranges at most three pages,
/// and a page has at most 4,096 / 11 rows. Row ids have no gaps.
pub(super) const GUARD_ROWS: u32 = 1_200;
/// Appends wait for one step. These rows have 16 MiB at most, and usually 100 KiB.
const MAX_MOVED_ROWS: u32 = 256;
const MAX_DELETED_ROWS: u32 = 8 * MAX_MOVED_ROWS;

const DELETE_ERASED_SUMMARY: &str = "DELETE FROM conversations
    WHERE id = ?1 AND phase = 3 AND timer_at = ?2
        AND NOT EXISTS (SELECT 1 FROM pending_erasures WHERE conversation = ?1)";
const DELETE_SNAPSHOT: &str = "DELETE FROM snapshots WHERE conversation = ?1";
const DELETE_READ_CURSORS: &str = "DELETE FROM read_cursors WHERE conversation = ?1";
const SELECT_CONVERSATION: &str = "SELECT 1 FROM conversations WHERE id = ?1";
const SELECT_SEGMENT_IDS: &str = "SELECT id FROM segments WHERE conversation = ?1";
/// Looks only at the first `?2` rows.
const SELECT_FIRST_USED: &str = "SELECT id, first, last, fingerprints, records, conversation
    FROM segments NOT INDEXED
    WHERE id < (SELECT min(id) FROM segments) + ?2 AND conversation IS NOT NULL ORDER BY id LIMIT ?1";
/// Ends `?1` rows before the first used row, the last row, or row number `?2`.
const DELETE_FRONT: &str = "DELETE FROM segments WHERE id < (SELECT id FROM segments NOT INDEXED
    WHERE conversation IS NOT NULL
        OR id >= min((SELECT max(id) FROM segments), (SELECT min(id) FROM segments) + ?2)
    ORDER BY id LIMIT 1) - ?1";

pub(super) fn delete_erased_conversations(
    connection: &Connection,
    tail: &TailCache,
    conversations: &[ConversationId],
) -> rusqlite::Result<()> {
    let mut abandoned_rows = 0;
    // Compaction would bring back the records of the tail.
    for id in conversations.iter().filter(|id| tail.tail_bounds(**id).is_none()) {
        let mut delete_summary = connection.prepare_cached(DELETE_ERASED_SUMMARY)?;
        if delete_summary.execute(params![id.as_bytes(), TIMER_OF_ERASED])? == 0 {
            continue;
        }
        connection.prepare_cached(DELETE_SNAPSHOT)?.execute([id.as_bytes()])?;
        connection.prepare_cached(DELETE_READ_CURSORS)?.execute([id.as_bytes()])?;

        let row_ids: Vec<i64> = connection
            .prepare_cached(SELECT_SEGMENT_IDS)?
            .query_map([id.as_bytes()], |row| row.get(0))?
            .collect::<Result<_, _>>()?;
        for row_id in row_ids {
            connection.prepare_cached(ABANDON_SEGMENT)?.execute([row_id])?;
            abandoned_rows += 1;
        }
    }
    advance_front(connection, MAX_MOVED_ROWS.min(abandoned_rows))
}

fn advance_front(connection: &Connection, moved_rows: u32) -> rusqlite::Result<()> {
    let read_rows = GUARD_ROWS + MAX_DELETED_ROWS;
    let read_segment =
        |row: &Row<'_>| Ok((StoredSegment::from_row(row)?, Uuid::from_bytes(row.get(5)?)));
    let first_used: Vec<(StoredSegment, Uuid)> = connection
        .prepare_cached(SELECT_FIRST_USED)?
        .query_map([moved_rows, read_rows], read_segment)?
        .collect::<Result<_, _>>()?;

    for (segment, conversation) in first_used {
        segment.move_to_end(connection, ConversationId::from_uuid(conversation))?;
    }
    connection.prepare_cached(DELETE_FRONT)?.execute([GUARD_ROWS, read_rows]).map(drop)
}

pub(super) fn select_existing(
    connection: &Connection,
    conversations: Vec<ConversationId>,
) -> rusqlite::Result<Vec<ConversationId>> {
    let mut select = connection.prepare_cached(SELECT_CONVERSATION)?;
    let mut existing = Vec::new();
    for id in conversations {
        if select.exists([id.as_bytes()])? {
            existing.push(id);
        }
    }
    Ok(existing)
}
