//! Reads all records of a journal that nobody writes to.

use super::compaction::load_uncompacted_records;
use super::segments::unpack_segment_with_seqs;
use crate::journal::{Record, RecordPageQuery};
use crate::sqlite::error::invalid_column_error;
use frontdesk_core::ids::{ConversationId, Seq};
use rusqlite::{Connection, Row, Statement};
use uuid::Uuid;

/// A `RecordScan` covers all rows of these tables.
pub const RECORD_TABLES: [&str; 3] = ["segments", "recent_0", "recent_1"];
/// An abandoned row ends at 0.
const SELECT_SEGMENTS: &str = "SELECT conversation, first, records FROM segments WHERE last > ?1";

/// Consecutive records of one conversation.
type RecordRun = (ConversationId, Vec<Record>);

pub struct RecordScan<'a> {
    connection: &'a Connection,
    select_segments: Statement<'a>,
}

impl<'a> RecordScan<'a> {
    pub fn new(connection: &'a Connection) -> rusqlite::Result<Self> {
        Ok(Self { connection, select_segments: connection.prepare(SELECT_SEGMENTS)? })
    }

    /// The same file always gives the same runs. A run may be empty.
    pub fn read_records_after(
        &mut self,
        after: Seq,
    ) -> rusqlite::Result<impl Iterator<Item = rusqlite::Result<RecordRun>>> {
        let tail = load_uncompacted_records(self.connection)?;
        let recent = tail.conversation_heads().into_iter().map(move |(conversation, head)| {
            let query = RecordPageQuery::forwards(conversation, after, head.get(), usize::MAX);
            Ok((conversation, tail.matching_records(&query).records))
        });

        let compacted =
            self.select_segments.query_map([after.get()], move |row| read_segment(row, after))?;
        Ok(compacted.chain(recent))
    }
}

fn read_segment(row: &Row<'_>, after: Seq) -> rusqlite::Result<RecordRun> {
    let packed: Vec<u8> = row.get(2)?;
    let mut records = Vec::new();
    for record in unpack_segment_with_seqs(row.get(1)?, &packed) {
        let (seq, record) = record.map_err(|error| invalid_column_error(2, error))?;
        if seq > after {
            records.push(record.to_record(seq));
        }
    }
    Ok((ConversationId::from_uuid(Uuid::from_bytes(row.get(0)?)), records))
}
