//! The latest records in memory: all records of the `recent` tables that are not yet in
//! `segments`.
//!
//! Only the writer changes the tail, and only after the commit of a change. A reader must read the
//! tail first and the file afterwards. It may then see a record twice that was moved in between,
//! but it never misses one.

use crate::journal::{DedupKey, Record, RecordPageQuery};
use crate::packed_records::{self, PackedRecord};
use frontdesk_core::ids::{ConversationId, Seq};
use parking_lot::RwLock;
use std::collections::{HashMap, VecDeque};
use std::sync::Arc;

/// Shared by the writer and the readers. A reader never holds the lock during I/O.
pub(super) type SharedTailCache = Arc<RwLock<TailCache>>;

/// The latest records of each conversation.
#[derive(Debug, Default)]
pub(super) struct TailCache {
    conversations: HashMap<ConversationId, ConversationTail>,
    /// The last row of the commit log whose records have arrived here.
    pub(super) last_log_number: i64,
}

/// Consecutive records of one conversation that follow those in `segments`. They are kept in
/// their stored form, so that many small records need few allocations.
#[derive(Debug)]
struct ConversationTail {
    /// The last record in `segments`.
    last_compacted: Seq,
    /// Never empty.
    entries: VecDeque<TailIndexEntry>,
    packed_records: Vec<u8>,
    /// Bytes removed from the front of `packed_records` after their move to `segments`.
    removed_bytes: usize,
}

#[derive(Debug, Clone, Copy)]
struct TailIndexEntry {
    /// End of the record, including removed bytes.
    end_offset: usize,
    fingerprint: u32,
}

/// The last records of a conversation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct TailBounds {
    /// The last record in `segments`.
    pub(super) last_compacted: Seq,
    /// The last record of the conversation.
    pub(super) head: Seq,
}

/// The part of a query's result that the tail contains.
#[derive(Debug, Default)]
pub(super) struct TailMatches {
    /// The last record in `segments`; `None` if the tail does not know the conversation.
    pub(super) last_compacted: Option<Seq>,
    /// Matching records in the order of reading, at most one more than the limit.
    pub(super) records: Vec<Record>,
}

/// Consecutive records that are moved to `segments` together.
#[derive(Debug)]
pub(super) struct NewSegment<'a> {
    pub(super) first_seq: Seq,
    pub(super) last_seq: Seq,
    /// Fingerprints of their keys, in order.
    pub(super) fingerprints: Vec<u32>,
    pub(super) packed_records: &'a [u8],
}

impl TailCache {
    /// `None` if the tail has no records of the conversation.
    pub(super) fn tail_bounds(&self, conversation: ConversationId) -> Option<TailBounds> {
        self.conversations.get(&conversation).map(ConversationTail::tail_bounds)
    }

    /// The number of records in the tail.
    pub(super) fn record_count(&self) -> u64 {
        self.conversations.values().map(|tail| tail.entries.len() as u64).sum()
    }

    /// The `seq` of a key in the tail.
    pub(super) fn find_seq_by_dedup_key(
        &self,
        conversation: ConversationId,
        key: &DedupKey,
    ) -> Option<Seq> {
        let tail = self.conversations.get(&conversation)?;
        let fingerprint = packed_records::fingerprint_dedup_key(key);
        let candidates =
            tail.entries.iter().enumerate().filter(|(_, entry)| entry.fingerprint == fingerprint);
        let mut matches =
            candidates.map(|(n, _)| n).filter(|n| tail.packed_record_at(*n).matches_dedup_key(key));
        matches.next().map(|n| tail.seq_at_index(n))
    }

    /// Fingerprints of all keys of a conversation in the tail.
    pub(super) fn key_fingerprints(
        &self,
        conversation: ConversationId,
    ) -> impl Iterator<Item = u32> {
        let entries =
            self.conversations.get(&conversation).into_iter().flat_map(|tail| &tail.entries);
        entries.map(|entry| entry.fingerprint).filter(|fingerprint| *fingerprint != 0)
    }

    /// Whether the tail has the record.
    pub(super) fn has_record(&self, conversation: ConversationId, seq: Seq) -> bool {
        let is_within = |bounds: TailBounds| bounds.last_compacted < seq && seq <= bounds.head;
        self.tail_bounds(conversation).is_some_and(is_within)
    }

    /// The last `seq` of every conversation in the tail. Sorted, so that conversations which began
    /// together are moved together.
    pub(super) fn conversation_heads(&self) -> Vec<(ConversationId, Seq)> {
        let mut heads: Vec<_> =
            self.conversations.iter().map(|(id, tail)| (*id, tail.tail_bounds().head)).collect();
        heads.sort_unstable();
        heads
    }

    /// Records of a conversation after `after` and up to `up_to`, oldest first. At most
    /// `max_records`, and at most `max_bytes` unless the first record alone has more.
    pub(super) fn build_segment_for_compaction(
        &self,
        conversation: ConversationId,
        (after, up_to): (Seq, Seq),
        max_records: usize,
        max_bytes: usize,
    ) -> Option<NewSegment<'_>> {
        let tail = self.conversations.get(&conversation)?;
        let start = tail.count_records_up_to(after.get());
        let end = tail.count_records_up_to(up_to.get()).min(start + max_records);
        let start_offset = tail.record_start_offset(start);
        let end_within_bytes =
            tail.entries.partition_point(|entry| entry.end_offset <= start_offset + max_bytes);
        let end = end_within_bytes.max(start + 1).min(end);
        let last = end.checked_sub(1).filter(|last| *last >= start)?;
        Some(NewSegment {
            first_seq: tail.seq_at_index(start),
            last_seq: tail.seq_at_index(last),
            fingerprints: tail.entries.range(start..end).map(|entry| entry.fingerprint).collect(),
            packed_records: &tail.packed_records[start_offset - tail.removed_bytes
                ..tail.record_start_offset(end) - tail.removed_bytes],
        })
    }

    /// Adds a committed record after the last one. `last_compacted` matters only if the tail
    /// has no records of the conversation yet.
    pub(super) fn push_record(
        &mut self,
        conversation: ConversationId,
        last_compacted: Seq,
        record: PackedRecord<'_>,
    ) {
        let tail = self.conversations.entry(conversation).or_insert_with(|| ConversationTail {
            last_compacted,
            entries: VecDeque::new(),
            packed_records: Vec::new(),
            removed_bytes: 0,
        });
        tail.packed_records.extend_from_slice(record.bytes);
        let end_offset = tail.removed_bytes + tail.packed_records.len();
        tail.entries.push_back(TailIndexEntry { end_offset, fingerprint: record.fingerprint });
    }

    /// Forgets records that are now in `segments`.
    pub(super) fn remove_compacted_records(&mut self, conversation: ConversationId, up_to: Seq) {
        let Some(tail) = self.conversations.get_mut(&conversation) else {
            return;
        };
        let count = tail.count_records_up_to(up_to.get());
        let Some(last) = tail.entries.drain(..count).next_back() else {
            return;
        };

        tail.last_compacted = Seq::new(tail.last_compacted.get() + count as u32);
        tail.packed_records.drain(..last.end_offset - tail.removed_bytes);
        tail.removed_bytes = last.end_offset;
        if tail.entries.is_empty() {
            self.conversations.remove(&conversation);
        } else if tail.packed_records.len() < tail.packed_records.capacity() / 4 {
            tail.packed_records.shrink_to(2 * tail.packed_records.len());
        }
    }

    /// The records in the tail that match a query.
    pub(super) fn matching_records(&self, query: &RecordPageQuery) -> TailMatches {
        let Some(tail) = self.conversations.get(&query.conversation) else {
            return TailMatches::default();
        };

        let max_records = query.limit as usize + 1;
        let visible_record = |n| {
            let packed = tail.packed_record_at(n);
            query
                .audience
                .may_see_event(packed.audience)
                .then(|| packed.to_record(tail.seq_at_index(n)))
        };
        let records = if query.backwards {
            let end = match query.exclusive_start {
                Seq::ZERO => tail.entries.len(),
                before => tail.count_records_up_to(before.get() - 1),
            };
            (0..end).rev().filter_map(visible_record).take(max_records).collect()
        } else {
            let start = tail.count_records_up_to(query.exclusive_start.get());
            (start..tail.entries.len()).filter_map(visible_record).take(max_records).collect()
        };
        TailMatches { last_compacted: Some(tail.last_compacted), records }
    }
}

impl ConversationTail {
    fn tail_bounds(&self) -> TailBounds {
        let head = Seq::new(self.last_compacted.get() + self.entries.len() as u32);
        TailBounds { last_compacted: self.last_compacted, head }
    }

    /// The number of records here with a `seq` of at most `seq`.
    fn count_records_up_to(&self, seq: u32) -> usize {
        (seq.saturating_sub(self.last_compacted.get()) as usize).min(self.entries.len())
    }

    fn seq_at_index(&self, n: usize) -> Seq {
        Seq::new(self.last_compacted.get() + 1 + n as u32)
    }

    /// Start of a record, including removed bytes.
    fn record_start_offset(&self, n: usize) -> usize {
        n.checked_sub(1).map_or(self.removed_bytes, |previous| self.entries[previous].end_offset)
    }

    fn packed_record_at(&self, n: usize) -> PackedRecord<'_> {
        let bytes = &self.packed_records[self.record_start_offset(n) - self.removed_bytes
            ..self.record_start_offset(n + 1) - self.removed_bytes];
        let record = packed_records::unpack_segment(bytes).next().and_then(Result::ok);
        record.expect("the tail contains only valid records")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use bytes::Bytes;
    use frontdesk_core::principal::Audience;
    use uuid::Uuid;

    fn id(n: u128) -> ConversationId {
        ConversationId::from_uuid(Uuid::from_u128(n))
    }

    fn record(seq: u32) -> Record {
        Record {
            seq: Seq::new(seq),
            previous_public_seq: Seq::ZERO,
            audience: if seq.is_multiple_of(2) { Audience::Public } else { Audience::Internal },
            dedup_key: Some(key(seq)),
            payload: Bytes::new(),
        }
    }

    fn key(seq: u32) -> DedupKey {
        DedupKey { sender: Uuid::nil(), client_msg_id: seq.to_string().into() }
    }

    fn push_records(
        tail: &mut TailCache,
        last_compacted: u32,
        seqs: impl IntoIterator<Item = u32>,
    ) {
        let mut bytes = Vec::new();
        for seq in seqs {
            packed_records::pack_record(
                &mut bytes,
                id(1),
                &record(seq),
                packed_records::fingerprint_dedup_key(&key(seq)),
            );
        }
        for item in packed_records::unpack_group(&bytes) {
            let (id, _, packed) = item.unwrap();
            tail.push_record(id, Seq::new(last_compacted), packed);
        }
    }

    fn matching_seqs(
        tail: &TailCache,
        after: u32,
        limit: u32,
        backwards: bool,
        audience: Audience,
    ) -> Vec<u32> {
        let query = RecordPageQuery::forwards(id(1), Seq::new(after), limit, usize::MAX);
        let query = RecordPageQuery { audience, backwards, ..query };
        tail.matching_records(&query).records.iter().map(|r| r.seq.get()).collect()
    }

    #[test]
    fn compacted_records_leave_the_tail() {
        let mut tail = TailCache::default();
        push_records(&mut tail, 4, 5..=9);
        push_records(&mut tail, 0, [10]);
        let bounds = |n| Some(TailBounds { last_compacted: Seq::new(n), head: Seq::new(10) });
        assert_eq!(tail.tail_bounds(id(1)), bounds(4));

        tail.remove_compacted_records(id(1), Seq::new(6));
        assert_eq!(tail.tail_bounds(id(1)), bounds(6));
        assert_eq!(tail.find_seq_by_dedup_key(id(1), &key(6)), None);
        assert_eq!(tail.find_seq_by_dedup_key(id(1), &key(7)), Some(Seq::new(7)));
        assert_eq!(tail.key_fingerprints(id(1)).count(), 4);
        assert!(!tail.has_record(id(1), Seq::new(6)) && tail.has_record(id(1), Seq::new(10)));

        push_records(&mut tail, 0, [11]);
        assert_eq!(matching_seqs(&tail, 8, 9, false, Audience::Internal), [9, 10, 11]);
        tail.remove_compacted_records(id(1), Seq::new(11));
        assert_eq!(tail.tail_bounds(id(1)), None);
    }

    #[test]
    fn segments_are_bounded_but_never_empty() {
        let mut tail = TailCache::default();
        push_records(&mut tail, 2, 3..=9);
        tail.remove_compacted_records(id(1), Seq::new(4));
        let segment_seqs = |after, up_to, records, bytes| {
            let seqs = (Seq::new(after), Seq::new(up_to));
            let segment = tail.build_segment_for_compaction(id(1), seqs, records, bytes)?;
            assert_eq!(
                segment.fingerprints.len(),
                packed_records::unpack_segment(segment.packed_records).count()
            );
            Some((segment.first_seq.get(), segment.last_seq.get()))
        };
        assert_eq!(segment_seqs(0, 8, 99, usize::MAX / 2), Some((5, 8)));
        assert_eq!(segment_seqs(0, 8, 2, usize::MAX / 2), Some((5, 6)));
        assert_eq!(segment_seqs(6, 8, 9, usize::MAX / 2), Some((7, 8)));
        assert_eq!(segment_seqs(6, 8, 9, 1), Some((7, 7)));
        assert_eq!(segment_seqs(8, 8, 9, 99), None);
        assert_eq!(segment_seqs(0, 4, 9, 99), None);
        assert_eq!(segment_seqs(9, 12, 9, 99), None);
    }

    #[test]
    fn tail_query_returns_one_record_beyond_limit() {
        let mut tail = TailCache::default();
        push_records(&mut tail, 4, 5..=10);
        let all = Audience::Internal;
        assert_eq!(matching_seqs(&tail, 0, 2, false, all), [5, 6, 7]);
        assert_eq!(matching_seqs(&tail, 8, 9, false, all), [9, 10]);
        assert_eq!(matching_seqs(&tail, 99, 9, false, all), [0; 0]);
        assert_eq!(matching_seqs(&tail, 0, 2, true, all), [10, 9, 8]);
        assert_eq!(matching_seqs(&tail, 7, 9, true, all), [6, 5]);
        assert_eq!(matching_seqs(&tail, 3, 9, true, all), [0; 0]);
        assert_eq!(matching_seqs(&tail, 0, 9, true, Audience::Public), [10, 8, 6]);
    }
}
