//! The rows of `segments`. Each contains consecutive records of one conversation in packed form,
//! and the fingerprints of their keys.

use super::tail_cache::NewSegment;
use crate::journal::DedupKey;
use crate::packed_records::{self, PackedRecord, RecordUnpackError};
use crate::sqlite::error::invalid_column_error;
use frontdesk_core::ids::{ConversationId, Seq};
use rusqlite::{Connection, OptionalExtension, params};

/// Records of one row. A page of history needs only a few rows, and unneeded records in them cost
/// little.
pub(super) const MAX_SEGMENT_RECORDS: usize = 128;
/// Bytes of one row, unless a single record has more.
pub(super) const MAX_SEGMENT_BYTES: usize = 64 * 1024;

const INSERT_SEGMENT: &str =
    "INSERT INTO segments (conversation, first, last, fingerprints, records)
    VALUES (?1, ?2, ?3, ?4, ?5)";
const SELECT_LAST_SEQ: &str =
    "SELECT last FROM segments WHERE conversation = ?1 ORDER BY first DESC LIMIT 1";
const SELECT_FINGERPRINTS: &str =
    "SELECT id, first, fingerprints FROM segments WHERE conversation = ?1 ORDER BY first DESC";
const SELECT_SEGMENT_RECORDS: &str = "SELECT records FROM segments WHERE id = ?1";

pub(super) fn insert_segment(
    connection: &Connection,
    conversation: ConversationId,
    segment: &NewSegment<'_>,
) -> rusqlite::Result<()> {
    let fingerprints: Vec<u8> =
        segment.fingerprints.iter().flat_map(|print| print.to_le_bytes()).collect();
    connection.prepare_cached(INSERT_SEGMENT)?.execute(params![
        conversation.as_bytes(),
        segment.first_seq.get(),
        segment.last_seq.get(),
        fingerprints,
        segment.packed_records,
    ])?;
    Ok(())
}

/// The last record of a conversation in `segments`.
pub(super) fn load_last_compacted_seq(
    connection: &Connection,
    conversation: ConversationId,
) -> rusqlite::Result<Seq> {
    let head = connection
        .prepare_cached(SELECT_LAST_SEQ)?
        .query_row([conversation.as_bytes()], |row| row.get(0))
        .optional()?;
    Ok(head.map_or(Seq::ZERO, Seq::new))
}

/// The fingerprints of all keys of a conversation in `segments`.
pub(super) fn collect_fingerprints<C: Extend<u32>>(
    connection: &Connection,
    conversation: ConversationId,
    found: &mut C,
) -> rusqlite::Result<()> {
    let mut statement = connection.prepare_cached(SELECT_FINGERPRINTS)?;
    let mut rows = statement.query([conversation.as_bytes()])?;
    while let Some(row) = rows.next()? {
        let packed_fingerprints =
            row.get_ref(2)?.as_blob().map_err(|e| invalid_column_error(2, e))?;
        found.extend(unpack_fingerprints(packed_fingerprints).filter(|print| *print != 0));
    }
    Ok(())
}

/// The `seq` of a key in `segments`.
pub(super) fn find_seq_of_compacted_key(
    connection: &Connection,
    conversation: ConversationId,
    key: &DedupKey,
) -> rusqlite::Result<Option<Seq>> {
    let wanted = packed_records::fingerprint_dedup_key(key);
    let mut statement = connection.prepare_cached(SELECT_FINGERPRINTS)?;
    let mut rows = statement.query([conversation.as_bytes()])?;
    while let Some(row) = rows.next()? {
        let packed_fingerprints =
            row.get_ref(2)?.as_blob().map_err(|e| invalid_column_error(2, e))?;
        if !unpack_fingerprints(packed_fingerprints).any(|print| print == wanted) {
            continue;
        }
        if let Some(n) = find_key_index_in_segment(connection, row.get(0)?, key)? {
            return Ok(Some(Seq::new(row.get::<_, u32>(1)? + n)));
        }
    }
    Ok(None)
}

/// The position of a key within a segment.
fn find_key_index_in_segment(
    connection: &Connection,
    segment_id: i64,
    key: &DedupKey,
) -> rusqlite::Result<Option<u32>> {
    connection.prepare_cached(SELECT_SEGMENT_RECORDS)?.query_row([segment_id], |row| {
        let bytes = row.get_ref(0)?.as_blob().map_err(|e| invalid_column_error(0, e))?;
        for (n, packed) in (0..).zip(packed_records::unpack_segment(bytes)) {
            if packed.map_err(|e| invalid_column_error(0, e))?.matches_dedup_key(key) {
                return Ok(Some(n));
            }
        }
        Ok(None)
    })
}

/// The records of a row with their positions.
pub(super) fn unpack_segment_with_seqs(
    first_seq: u32,
    bytes: &[u8],
) -> impl Iterator<Item = Result<(Seq, PackedRecord<'_>), RecordUnpackError>> {
    let numbered = (first_seq..).zip(packed_records::unpack_segment(bytes));
    numbered.map(|(seq, packed)| Ok((Seq::new(seq), packed?)))
}

pub(super) fn unpack_fingerprints(fingerprints: &[u8]) -> impl Iterator<Item = u32> {
    let (prints, _) = fingerprints.as_chunks::<4>();
    prints.iter().map(|print| u32::from_le_bytes(*print))
}
