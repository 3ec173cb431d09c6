//! The rows of `events`. A row has consecutive records of one conversation, because PostgreSQL's
//! work depends on the number of rows far more than on their size. This is a stored format.

use super::column_values::seq_from_column;
use crate::journal::{DedupKey, Record};
use crate::packed_records::{PackedRecord, pack_segment_record, unpack_segment};
use crate::postgres::error::StatementError;
use frontdesk_core::ids::Seq;
use frontdesk_core::principal::Audience;
use sha2::{Digest as _, Sha256};
use tokio_postgres::Row;

/// Two such rows fill a page. Only a single record makes a larger row, which PostgreSQL compresses.
const MAX_ROW_BYTES: usize = 3_900;
const KEY_HASH_BYTES: usize = size_of::<KeyHash>();

/// The first 8 bytes of the SHA-256 of a key. A new key has the hash of one of `n` others with a
/// probability of n / 2⁶⁴. Its message is then rejected, not lost.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct KeyHash([u8; 8]);

impl KeyHash {
    /// Stands in the column `key_hashes` for a record without a key.
    const NO_KEY: Self = Self([0; 8]);

    pub fn of_key(key: &DedupKey) -> Self {
        let digest = Sha256::new_with_prefix(key.sender).chain_update(&*key.client_msg_id);
        let mut hash = Self::NO_KEY;
        hash.0.copy_from_slice(&digest.finalize()[..KEY_HASH_BYTES]);
        hash
    }

    pub fn as_bytes(&self) -> &[u8] {
        &self.0
    }
}

#[derive(Debug)]
pub struct EventRow {
    pub first_seq: Seq,
    pub last_seq: Seq,
    pub has_public_record: bool,
    /// One hash for each record.
    pub key_hashes: Vec<u8>,
    pub packed_records: Vec<u8>,
}

/// Packs consecutive records into as few rows as possible.
pub fn pack_event_rows<'a>(records: impl Iterator<Item = &'a Record>) -> Vec<EventRow> {
    let mut rows = Vec::<EventRow>::new();
    let mut packed = Vec::new();
    for record in records {
        packed.clear();
        pack_segment_record(&mut packed, record);
        let hash = record.dedup_key.as_ref().map_or(KeyHash::NO_KEY, KeyHash::of_key);
        let is_public = record.audience == Audience::Public;
        match rows.last_mut() {
            Some(row) if row.bytes() + packed.len() <= MAX_ROW_BYTES => {
                row.last_seq = record.seq;
                row.has_public_record |= is_public;
                row.key_hashes.extend_from_slice(hash.as_bytes());
                row.packed_records.extend_from_slice(&packed);
            }
            _ => rows.push(EventRow {
                first_seq: record.seq,
                last_seq: record.seq,
                has_public_record: is_public,
                key_hashes: hash.as_bytes().to_vec(),
                packed_records: std::mem::take(&mut packed),
            }),
        }
    }
    rows
}

impl EventRow {
    fn bytes(&self) -> usize {
        self.key_hashes.len() + self.packed_records.len()
    }
}

/// The keys in a value of `key_hashes`, each with the `seq` of its record.
pub(super) fn unpack_key_hashes(
    first_seq: Seq,
    key_hashes: &[u8],
) -> impl Iterator<Item = (KeyHash, Seq)> {
    let hashes = key_hashes.as_chunks::<KEY_HASH_BYTES>().0.iter().copied().map(KeyHash);
    hashes.zip(seqs_from(first_seq)).filter(|(hash, _)| *hash != KeyHash::NO_KEY)
}

/// The records of a row that begins with the columns `first_seq` and `records`.
pub(super) fn unpack_event_row(row: &Row) -> Result<Vec<(Seq, PackedRecord<'_>)>, StatementError> {
    let records = seqs_from(seq_from_column(row.get(0))).zip(unpack_segment(row.get(1)));
    records
        .map(|(seq, record)| Ok((seq, record.map_err(|e| StatementError::Damaged(e.to_string()))?)))
        .collect()
}

fn seqs_from(first: Seq) -> impl Iterator<Item = Seq> {
    (first.get()..=u32::MAX).map(Seq::new)
}
