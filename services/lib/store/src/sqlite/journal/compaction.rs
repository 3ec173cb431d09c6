//! Moves records from the two `recent` tables into `segments`. Each group moves a batch, so that
//! this needs no commits of its own and delays nobody for long.
//!
//! One table is filled while the other one is moved and then emptied. When the first is full, the
//! two change their roles. An erasure makes them change early, because it must wait until the old
//! payloads have left both tables. After a crash both are read again, and records that are already
//! in `segments` are skipped.

use super::segments::{self, MAX_SEGMENT_BYTES, MAX_SEGMENT_RECORDS};
use super::tail_cache::TailCache;
use crate::packed_records;
use crate::sqlite::error::invalid_column_error;
use frontdesk_core::ids::{ConversationId, Seq};
use rusqlite::Connection;
use std::collections::{HashMap, VecDeque};

/// Records of a full `recent` table. With more records, more of them share a row of `segments`.
/// Both tables are also in memory, packed: 2 × 32,768 × about 400 bytes are 25 MiB.
pub(super) const MAX_RECENT_TABLE_RECORDS: usize = 32 * 1024;
/// Bytes of a full `recent` table.
const MAX_RECENT_TABLE_BYTES: usize = 16 * 1024 * 1024;
/// Records moved for each appended record. One table is thus empty when the other is half full.
const COMPACTED_PER_APPENDED_RECORD: usize = 2;
/// A group moves at least this fraction of a table: 1/512 are 64 records, which take 1 ms.
const BATCHES_PER_TABLE: usize = 512;
/// The fraction if the table that is being filled is already full. This happens only with payloads
/// of very different sizes.
const BATCHES_PER_TABLE_WHEN_FULL: usize = 8;
/// In the size of a batch, this many bytes count as one record. 64 records are then 256 KiB.
const BYTES_PER_COUNTED_RECORD: usize = 4 * 1024;
/// Bytes that a group deletes from a moved table: at least the minimum, and a multiple of what it
/// appends. SQLite overwrites deleted rows, so deleting a whole table would delay the group.
const MIN_DELETED_BYTES: usize = 128 * 1024;
const DELETED_PER_APPENDED_BYTE: usize = 4;

/// One of the two `recent` tables.
#[derive(Debug, Clone, Copy, PartialEq, Eq, strum::Display)]
enum RecentTable {
    #[strum(serialize = "recent_0")]
    Zero,
    #[strum(serialize = "recent_1")]
    One,
}

impl RecentTable {
    fn other_table(self) -> Self {
        match self {
            Self::Zero => Self::One,
            Self::One => Self::Zero,
        }
    }

    /// The statement that appends a group.
    fn insert_sql(self) -> &'static str {
        match self {
            Self::Zero => "INSERT INTO recent_0 (records) VALUES (?1)",
            Self::One => "INSERT INTO recent_1 (records) VALUES (?1)",
        }
    }

    fn read_packed_groups(self, connection: &Connection) -> rusqlite::Result<Vec<Vec<u8>>> {
        let select = format!("SELECT records FROM {self} ORDER BY id");
        connection.prepare(&select)?.query_map([], |row| row.get(0))?.collect()
    }

    /// Deletes the oldest groups until they have `bytes`. Returns whether the table is empty.
    fn delete_oldest_groups(self, connection: &Connection, bytes: usize) -> rusqlite::Result<bool> {
        let select_sizes = format!("SELECT id, length(records) FROM {self} ORDER BY id");
        let delete_before = format!("DELETE FROM {self} WHERE id < ?1");
        let mut first_kept_id = None::<i64>;
        let mut deleted_bytes = 0;
        let mut select_sizes = connection.prepare_cached(&select_sizes)?;
        for row in select_sizes.query_map([], |row| Ok((row.get(0)?, row.get::<_, u32>(1)?)))? {
            let (id, group_bytes) = row?;
            if deleted_bytes >= bytes {
                first_kept_id = Some(id);
                break;
            }
            deleted_bytes += group_bytes as usize;
        }

        match first_kept_id {
            Some(id) => connection.prepare_cached(&delete_before)?.execute([id])?,
            // This statement also overwrites the unused part of the table's first page.
            None => connection.execute(&format!("DELETE FROM {self}"), [])?,
        };
        Ok(first_kept_id.is_none())
    }
}

/// The progress of moving records.
#[derive(Debug)]
pub(super) struct JournalCompaction {
    /// Records of a full table.
    max_table_records: usize,
    active_table: RecentTable,
    active_records: usize,
    active_bytes: usize,
    /// Conversations of the other table, each with its last `seq` there.
    pending_conversations: VecDeque<(ConversationId, Seq)>,
    is_other_table_empty: bool,
    /// The tables must change their roles although the active one is not full.
    is_flush_requested: bool,
}

/// The records that were moved in the open transaction.
#[derive(Debug, Default)]
pub(super) struct CompactedBatch {
    /// Conversations, each with the last `seq` that is now in `segments`.
    pub(super) conversations: Vec<(ConversationId, Seq)>,
    has_emptied_table: bool,
}

impl JournalCompaction {
    /// Reads the `recent` tables of a newly opened file into `tail`. A full table has
    /// `max_table_records`.
    pub(super) fn load_tail_from_recent_tables(
        connection: &mut Connection,
        tail: &mut TailCache,
        max_table_records: usize,
    ) -> rusqlite::Result<Self> {
        let zero = RecentTable::Zero.read_packed_groups(connection)?;
        let one = RecentTable::One.read_packed_groups(connection)?;
        let active_table = if one.is_empty() { RecentTable::Zero } else { RecentTable::One };
        let are_both_filled = !zero.is_empty() && !one.is_empty();
        let active_groups = if active_table == RecentTable::Zero { &zero } else { &one };
        let active_bytes = active_groups.iter().map(Vec::len).sum();
        let active_records =
            active_groups.iter().map(|group| packed_records::unpack_group(group).count()).sum();
        add_uncompacted_to_tail_cache(connection, tail, &zero, &one)?;

        let mut compaction = Self {
            max_table_records,
            active_table,
            active_records,
            active_bytes,
            pending_conversations: VecDeque::new(),
            is_other_table_empty: true,
            is_flush_requested: false,
        };

        if are_both_filled {
            compaction.compact_all_records(connection, tail)?;
        }
        Ok(compaction)
    }

    /// Appends a group of packed records to the table that is being filled.
    pub(super) fn append_to_active_table(
        &self,
        connection: &Connection,
        group: &[u8],
    ) -> rusqlite::Result<()> {
        if !group.is_empty() {
            connection.prepare_cached(self.active_table.insert_sql())?.execute([group])?;
        }
        Ok(())
    }

    /// Asks to remove all groups that are in the two tables now. Each later commit does a part.
    pub(super) fn request_flush(&mut self) {
        self.is_flush_requested = true;
    }

    /// Whether all groups from before the last `request_flush` are removed.
    pub(super) fn is_flushed(&self) -> bool {
        !self.is_flush_requested && self.is_other_table_empty
    }

    /// Moves or deletes the next batch in the open transaction. The batch grows with the group that
    /// is appended. This object does not change before `update_after_commit`.
    pub(super) fn compact_next_batch(
        &self,
        connection: &Connection,
        tail: &TailCache,
        appended_records: usize,
        appended_bytes: usize,
    ) -> rusqlite::Result<CompactedBatch> {
        let mut batch = CompactedBatch::default();
        if self.is_other_table_empty {
            return Ok(batch);
        }
        if self.pending_conversations.is_empty() {
            let bytes = MIN_DELETED_BYTES.max(appended_bytes * DELETED_PER_APPENDED_BYTE);
            batch.has_emptied_table =
                self.active_table.other_table().delete_oldest_groups(connection, bytes)?;
            return Ok(batch);
        }

        let batches_per_table = if self.is_active_table_full() {
            BATCHES_PER_TABLE_WHEN_FULL
        } else {
            BATCHES_PER_TABLE
        };
        let max_records = (self.max_table_records / batches_per_table)
            .max(count_in_batch(appended_records, appended_bytes) * COMPACTED_PER_APPENDED_RECORD)
            .max(1);
        let mut remaining = max_records;
        for &(conversation, up_to) in &self.pending_conversations {
            let last = compact_conversation(connection, tail, conversation, up_to, &mut remaining)?;
            batch.conversations.push((conversation, last));
            if remaining == 0 {
                break;
            }
        }
        Ok(batch)
    }

    /// Called after the commit. Records what was moved and what was appended. `tail` must already
    /// have the new records.
    pub(super) fn update_after_commit(
        &mut self,
        batch: &CompactedBatch,
        appended_records: usize,
        appended_bytes: usize,
        tail: &TailCache,
    ) {
        self.active_records += appended_records;
        self.active_bytes += appended_bytes;
        for compacted in &batch.conversations {
            if self.pending_conversations.front() == Some(compacted) {
                self.pending_conversations.pop_front();
            }
        }
        self.is_other_table_empty |= batch.has_emptied_table;
        if self.is_other_table_empty && (self.is_active_table_full() || self.is_flush_requested) {
            (self.is_other_table_empty, self.is_flush_requested) = (false, false);
            self.active_table = self.active_table.other_table();
            self.pending_conversations = tail.conversation_heads().into();
            (self.active_records, self.active_bytes) = (0, 0);
        }
    }

    fn is_active_table_full(&self) -> bool {
        self.active_records >= self.max_table_records || self.active_bytes >= MAX_RECENT_TABLE_BYTES
    }

    /// Moves all records and empties both tables. Needed after a crash that left both filled.
    fn compact_all_records(
        &mut self,
        connection: &mut Connection,
        tail: &mut TailCache,
    ) -> rusqlite::Result<()> {
        let transaction = connection.transaction()?;
        let heads = tail.conversation_heads();
        let mut unlimited = usize::MAX;
        for &(conversation, head) in &heads {
            compact_conversation(&transaction, tail, conversation, head, &mut unlimited)?;
        }
        transaction.execute_batch("DELETE FROM recent_0; DELETE FROM recent_1")?;
        transaction.commit()?;
        heads
            .into_iter()
            .for_each(|(conversation, head)| tail.remove_compacted_records(conversation, head));
        (self.active_records, self.active_bytes) = (0, 0);
        Ok(())
    }
}

/// Moves records of a conversation up to `up_to`, about as many as are `remaining` in the batch.
/// Returns the last one.
fn compact_conversation(
    connection: &Connection,
    tail: &TailCache,
    conversation: ConversationId,
    up_to: Seq,
    remaining: &mut usize,
) -> rusqlite::Result<Seq> {
    let mut last = Seq::ZERO;
    while *remaining > 0 {
        let Some(segment) = tail.build_segment_for_compaction(
            conversation,
            (last, up_to),
            MAX_SEGMENT_RECORDS,
            MAX_SEGMENT_BYTES,
        ) else {
            // An erasure may have moved the records already.
            return Ok(up_to);
        };
        segments::insert_segment(connection, conversation, &segment)?;
        let count = count_in_batch(segment.fingerprints.len(), segment.packed_records.len());
        *remaining = remaining.saturating_sub(count);
        last = segment.last_seq;
    }
    Ok(last)
}

/// Large records count several times, so that a batch is also bounded in bytes.
fn count_in_batch(records: usize, bytes: usize) -> usize {
    records.max(bytes / BYTES_PER_COUNTED_RECORD)
}

/// The number of records in a file.
pub fn count_events(connection: &Connection) -> rusqlite::Result<u64> {
    let compacted_records: i64 = connection.query_row(
        "SELECT coalesce(sum(last - first + 1), 0) FROM segments",
        [],
        |row| row.get(0),
    )?;
    Ok(compacted_records.unsigned_abs() + load_uncompacted_records(connection)?.record_count())
}

pub(super) fn load_uncompacted_records(connection: &Connection) -> rusqlite::Result<TailCache> {
    let mut tail = TailCache::default();
    let zero = RecentTable::Zero.read_packed_groups(connection)?;
    let one = RecentTable::One.read_packed_groups(connection)?;
    add_uncompacted_to_tail_cache(connection, &mut tail, &zero, &one)?;
    Ok(tail)
}

/// Adds the records that are not yet in `segments` to the tail. Either table may be the older
/// one.
fn add_uncompacted_to_tail_cache(
    connection: &Connection,
    tail: &mut TailCache,
    zero: &[Vec<u8>],
    one: &[Vec<u8>],
) -> rusqlite::Result<()> {
    let mut records = Vec::new();
    for group in zero.iter().chain(one) {
        for item in packed_records::unpack_group(group) {
            records.push(item.map_err(|e| invalid_column_error(0, e))?);
        }
    }

    records.sort_unstable_by_key(|(conversation, seq, _)| (*conversation, *seq));
    let mut compacted_seqs: HashMap<ConversationId, Seq> = HashMap::new();
    for (conversation, seq, record) in records {
        let last_compacted = match compacted_seqs.get(&conversation) {
            Some(seq) => *seq,
            None => {
                let seq = segments::load_last_compacted_seq(connection, conversation)?;
                compacted_seqs.insert(conversation, seq);
                seq
            }
        };
        if seq > last_compacted {
            tail.push_record(conversation, last_compacted, record);
        }
    }
    Ok(())
}
