//! The statements of an erasure: the table of pending erasures, and new payloads in `segments`.
//!
//! The `recent` tables are never rewritten. Their old payloads disappear when compaction empties
//! them.

use super::segments::{self, MAX_SEGMENT_BYTES, MAX_SEGMENT_RECORDS};
use super::tail_cache::{NewSegment, TailCache};
use crate::journal::PayloadReplacement;
use crate::sql_common::{erased_reason_from_name, erased_reason_name};
use crate::sqlite::error::invalid_column_error;
use frontdesk_conversation::erasure::PendingErasure;
use frontdesk_core::ids::{ConversationId, Seq};
use rusqlite::{Connection, Row, params};
use uuid::Uuid;

/// A row of `segments` with this many bytes of records and fingerprints has no overflow page.
const MAX_SINGLE_PAGE_SEGMENT_BYTES: usize = 4_000;

const INSERT_PENDING_ERASURE: &str =
    "INSERT INTO pending_erasures (conversation, site, reason, erased_up_to)
    VALUES (?1, ?2, ?3, ?4) ON CONFLICT (conversation) DO NOTHING";
const SELECT_PENDING_ERASURES: &str = "SELECT conversation, site, reason, erased_up_to
    FROM pending_erasures WHERE conversation > ?1 ORDER BY conversation LIMIT ?2";
const ADVANCE_PENDING_ERASURE: &str = "UPDATE pending_erasures
    SET erased_up_to = max(erased_up_to, ?2) WHERE conversation = ?1 AND erased_up_to >= ?3";
const DELETE_PENDING_ERASURE: &str = "DELETE FROM pending_erasures WHERE conversation = ?1";
/// The segments that contain records after `?2` and up to `?3`.
const SELECT_SEGMENTS_IN_RANGE: &str = "SELECT id, first, last, fingerprints, records FROM segments
    WHERE conversation = ?1 AND first <= ?3 AND last > ?2 AND first >=
        coalesce((SELECT max(first) FROM segments WHERE conversation = ?1 AND first <= ?2 + 1), 0)";
const UPDATE_SEGMENT: &str = "UPDATE segments SET records = ?2 WHERE id = ?1";
pub(super) const ABANDON_SEGMENT: &str = "UPDATE segments
    SET conversation = NULL, first = 1, last = 0, fingerprints = x'', records = x'' WHERE id = ?1";

pub(super) fn add_pending_erasures(
    connection: &Connection,
    erasures: &[PendingErasure],
) -> rusqlite::Result<()> {
    let mut insert = connection.prepare_cached(INSERT_PENDING_ERASURE)?;
    for erasure in erasures {
        insert.execute(params![
            erasure.conversation.as_bytes(),
            erasure.site.as_str(),
            erased_reason_name(erasure.reason),
            erasure.erased_up_to.get(),
        ])?;
    }
    Ok(())
}

pub(super) fn list_pending_erasures(
    connection: &Connection,
    after: Option<ConversationId>,
    limit: u32,
) -> rusqlite::Result<Vec<PendingErasure>> {
    let after = after.map_or(Uuid::nil(), ConversationId::as_uuid);
    let erasure_from_row = |row: &Row<'_>| {
        Ok(PendingErasure {
            conversation: ConversationId::from_uuid(Uuid::from_bytes(row.get(0)?)),
            site: row.get::<_, String>(1)?.parse().map_err(|e| invalid_column_error(1, e))?,
            reason: erased_reason_from_name(&row.get::<_, String>(2)?),
            erased_up_to: Seq::new(row.get(3)?),
        })
    };
    connection
        .prepare_cached(SELECT_PENDING_ERASURES)?
        .query_map(params![after.as_bytes(), limit], erasure_from_row)?
        .collect()
}

pub(super) fn remove_pending_erasures(
    connection: &Connection,
    conversations: &[ConversationId],
) -> rusqlite::Result<()> {
    let mut delete = connection.prepare_cached(DELETE_PENDING_ERASURE)?;
    conversations.iter().try_for_each(|id| delete.execute([id.as_bytes()]).map(drop))
}

/// Afterwards all records up to the last replaced one are in `segments`. The caller must remove
/// them from the tail after the commit.
pub(super) fn replace_payloads(
    connection: &Connection,
    tail: &TailCache,
    replacement: &PayloadReplacement,
) -> rusqlite::Result<()> {
    let conversation = replacement.conversation;
    let last_seq = replacement.last_seq();
    let stored_segments: Vec<StoredSegment> = connection
        .prepare_cached(SELECT_SEGMENTS_IN_RANGE)?
        .query_map(
            params![conversation.as_bytes(), replacement.after.get(), last_seq.get()],
            StoredSegment::from_row,
        )?
        .collect::<Result<_, _>>()?;
    for segment in stored_segments {
        segment.overwrite_payloads(connection, replacement)?;
    }

    let mut moved_up_to = Seq::ZERO;
    while let Some(segment) = tail.build_segment_for_compaction(
        conversation,
        (moved_up_to, last_seq),
        MAX_SEGMENT_RECORDS,
        MAX_SEGMENT_BYTES,
    ) {
        moved_up_to = segment.last_seq;
        let records = repack_records(segment.first_seq, segment.packed_records, replacement)?;
        let segment = NewSegment { packed_records: &records, ..segment };
        segments::insert_segment(connection, conversation, &segment)?;
    }
    let progress = params![conversation.as_bytes(), last_seq.get(), replacement.after.get()];
    connection.prepare_cached(ADVANCE_PENDING_ERASURE)?.execute(progress).map(drop)
}

pub(super) struct StoredSegment {
    row_id: i64,
    first_seq: Seq,
    last_seq: Seq,
    fingerprints: Vec<u8>,
    packed_records: Vec<u8>,
}

impl StoredSegment {
    pub(super) fn from_row(row: &Row<'_>) -> rusqlite::Result<Self> {
        Ok(Self {
            row_id: row.get(0)?,
            first_seq: Seq::new(row.get(1)?),
            last_seq: Seq::new(row.get(2)?),
            fingerprints: row.get(3)?,
            packed_records: row.get(4)?,
        })
    }

    /// The row must not take more space on its page than before. Otherwise SQLite would move the
    /// rows of other conversations and leave copies of them. A row with overflow pages may take
    /// more space there even when it shrinks, so it is abandoned and added again.
    fn overwrite_payloads(
        self,
        connection: &Connection,
        replacement: &PayloadReplacement,
    ) -> rusqlite::Result<()> {
        let records = repack_records(self.first_seq, &self.packed_records, replacement)?;
        if records == self.packed_records {
            return Ok(());
        }
        let old_bytes = self.packed_records.len() + self.fingerprints.len();
        if old_bytes <= MAX_SINGLE_PAGE_SEGMENT_BYTES && records.len() <= self.packed_records.len()
        {
            let mut update = connection.prepare_cached(UPDATE_SEGMENT)?;
            return update.execute(params![self.row_id, records]).map(drop);
        }

        Self { packed_records: records, ..self }.move_to_end(connection, replacement.conversation)
    }

    pub(super) fn move_to_end(
        self,
        connection: &Connection,
        conversation: ConversationId,
    ) -> rusqlite::Result<()> {
        connection.prepare_cached(ABANDON_SEGMENT)?.execute([self.row_id])?;
        let segment = NewSegment {
            first_seq: self.first_seq,
            last_seq: self.last_seq,
            fingerprints: segments::unpack_fingerprints(&self.fingerprints).collect(),
            packed_records: &self.packed_records,
        };
        segments::insert_segment(connection, conversation, &segment)
    }
}

/// The packed records of a segment, with those new payloads that belong to them.
fn repack_records(
    first_seq: Seq,
    packed_records: &[u8],
    replacement: &PayloadReplacement,
) -> rusqlite::Result<Vec<u8>> {
    let mut repacked = Vec::new();
    for record in segments::unpack_segment_with_seqs(first_seq.get(), packed_records) {
        let (seq, record) = record.map_err(|e| invalid_column_error(4, e))?;
        let index = (seq.get() - 1).checked_sub(replacement.after.get());
        match index.and_then(|index| replacement.payloads.get(index as usize)) {
            Some(payload) => record.pack_with_payload(&mut repacked, payload),
            None => repacked.extend_from_slice(record.bytes),
        }
    }
    Ok(repacked)
}
