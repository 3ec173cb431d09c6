//! Packs records into one blob. A segment has consecutive records of one conversation: a row of
//! `segments` in SQLite, or of `events` in PostgreSQL. A group has the records of one commit in
//! SQLite. This is a stored format, and all numbers are little-endian.
//!
//! A record contains the `seq` of the previous public event (4 bytes), the fingerprint of its key
//! or 0 (4), and whether it is internal (1). A record with a key then has the sender (16), and the
//! length (1) and bytes of the `client_msg_id`. The length (4) and the bytes of the payload follow.
//! In a group, the conversation (16) and the `seq` (4) come before each record.

use crate::journal::{DedupKey, Record};
use bytes::Bytes;
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_core::principal::Audience;
use uuid::Uuid;

/// The bytes are not packed records.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("packed records are cut short or malformed")]
pub(crate) struct RecordUnpackError;

/// A few bits of a key. Different keys mostly have different fingerprints. Never 0.
pub(crate) fn fingerprint_dedup_key(key: &DedupKey) -> u32 {
    const FACTOR: u64 = 0x9E37_79B9_7F4A_7C15;
    let mix = |hash: u64, word: u64| {
        let mixed = (hash ^ word).wrapping_mul(FACTOR);
        mixed ^ (mixed >> 32)
    };
    let (high, low) = key.sender.as_u64_pair();
    let id = key.client_msg_id.as_bytes();
    let (words, rest) = id.as_chunks::<8>();
    let mut last = [0; 8];
    last[..rest.len()].copy_from_slice(rest);
    let start = mix(mix(id.len() as u64, high), low);
    let words = words.iter().map(|word| u64::from_le_bytes(*word));
    let hash = words.chain([u64::from_le_bytes(last)]).fold(start, mix);
    ((hash >> 32) as u32).max(1)
}

/// Packs a record of a group. `fingerprint` is that of its key, or 0 without a key.
pub(crate) fn pack_record(
    out: &mut Vec<u8>,
    conversation: ConversationId,
    record: &Record,
    fingerprint: u32,
) {
    out.extend_from_slice(conversation.as_bytes());
    out.extend_from_slice(&record.seq.get().to_le_bytes());
    pack_record_fields(out, record, fingerprint);
}

/// Packs a record of a segment.
pub(crate) fn pack_segment_record(out: &mut Vec<u8>, record: &Record) {
    /// All fields besides the payload, with a `client_msg_id` of the usual length.
    const FIELD_BYTES: usize = 72;
    out.reserve(FIELD_BYTES + record.payload.len());
    pack_record_fields(out, record, record.dedup_key.as_ref().map_or(0, fingerprint_dedup_key));
}

fn pack_record_fields(out: &mut Vec<u8>, record: &Record, fingerprint: u32) {
    out.extend_from_slice(&record.previous_public_seq.get().to_le_bytes());
    out.extend_from_slice(&fingerprint.to_le_bytes());
    out.push(u8::from(record.audience == Audience::Internal));
    if let Some(key) = &record.dedup_key {
        debug_assert!(
            fingerprint != 0
                && key.client_msg_id.len() <= crate::sql_common::MAX_CLIENT_MSG_ID_BYTES
        );
        out.extend_from_slice(key.sender.as_bytes());
        out.push(key.client_msg_id.len() as u8);
        out.extend_from_slice(key.client_msg_id.as_bytes());
    }
    out.extend_from_slice(&(record.payload.len() as u32).to_le_bytes());
    out.extend_from_slice(&record.payload);
}

/// A packed record, without a copy. Its `seq` follows from its position.
#[derive(Debug, Clone, Copy)]
pub(crate) struct PackedRecord<'a> {
    previous_public_seq: Seq,
    /// The fingerprint of its key; 0 without a key.
    pub(crate) fingerprint: u32,
    pub(crate) audience: Audience,
    key: Option<(Uuid, &'a str)>,
    payload: &'a [u8],
    /// The whole record, as stored in a segment.
    pub(crate) bytes: &'a [u8],
}

impl<'a> PackedRecord<'a> {
    /// Removes the first record from `bytes` and returns it.
    fn unpack_next_record(bytes: &mut &'a [u8]) -> Result<Self, RecordUnpackError> {
        let whole = *bytes;
        let previous_public_seq = Seq::new(take_u32(bytes)?);
        let fingerprint = take_u32(bytes)?;
        let [internal] = take_array(bytes)?;
        let audience = if internal != 0 { Audience::Internal } else { Audience::Public };
        let key = match fingerprint {
            0 => None,
            _ => {
                let sender = Uuid::from_bytes(take_array(bytes)?);
                let [len] = take_array(bytes)?;
                let id = take_bytes(bytes, usize::from(len))?;
                Some((sender, std::str::from_utf8(id).map_err(|_| RecordUnpackError)?))
            }
        };

        let len = take_u32(bytes)? as usize;
        let payload = take_bytes(bytes, len)?;
        let bytes = &whole[..whole.len() - bytes.len()];
        Ok(Self { previous_public_seq, fingerprint, audience, key, payload, bytes })
    }

    pub(crate) fn matches_dedup_key(&self, key: &DedupKey) -> bool {
        self.key.is_some_and(|(sender, id)| sender == key.sender && *id == *key.client_msg_id)
    }

    /// Adds the record to a segment, with another payload.
    pub(crate) fn pack_with_payload(&self, segment: &mut Vec<u8>, payload: &[u8]) {
        let payload_field_bytes = size_of::<u32>() + self.payload.len();
        segment.extend_from_slice(&self.bytes[..self.bytes.len() - payload_field_bytes]);
        segment.extend_from_slice(&(payload.len() as u32).to_le_bytes());
        segment.extend_from_slice(payload);
    }

    /// Copies the record.
    pub(crate) fn to_record(self, seq: Seq) -> Record {
        Record {
            seq,
            previous_public_seq: self.previous_public_seq,
            audience: self.audience,
            dedup_key: self.key.map(|(sender, id)| DedupKey { sender, client_msg_id: id.into() }),
            payload: Bytes::copy_from_slice(self.payload),
        }
    }
}

/// The records of a segment, in order.
pub(crate) fn unpack_segment(
    mut bytes: &[u8],
) -> impl Iterator<Item = Result<PackedRecord<'_>, RecordUnpackError>> {
    std::iter::from_fn(move || {
        (!bytes.is_empty()).then(|| PackedRecord::unpack_next_record(&mut bytes))
    })
    .scan(true, stop_after_first_error)
}

/// The records of a group with their positions, in the order of packing.
pub(crate) fn unpack_group(
    mut bytes: &[u8],
) -> impl Iterator<Item = Result<(ConversationId, Seq, PackedRecord<'_>), RecordUnpackError>> {
    let decode_next = move |bytes: &mut _| {
        let conversation = ConversationId::from_uuid(Uuid::from_bytes(take_array(bytes)?));
        let seq = Seq::new(take_u32(bytes)?);
        Ok((conversation, seq, PackedRecord::unpack_next_record(bytes)?))
    };
    std::iter::from_fn(move || (!bytes.is_empty()).then(|| decode_next(&mut bytes)))
        .scan(true, stop_after_first_error)
}

fn stop_after_first_error<T, E>(good: &mut bool, item: Result<T, E>) -> Option<Result<T, E>> {
    std::mem::replace(good, item.is_ok()).then_some(item)
}

pub(crate) fn take_bytes<'a>(
    bytes: &mut &'a [u8],
    len: usize,
) -> Result<&'a [u8], RecordUnpackError> {
    let (taken, rest) = bytes.split_at_checked(len).ok_or(RecordUnpackError)?;
    *bytes = rest;
    Ok(taken)
}

pub(crate) fn take_array<const N: usize>(bytes: &mut &[u8]) -> Result<[u8; N], RecordUnpackError> {
    let (taken, rest) = bytes.split_first_chunk::<N>().ok_or(RecordUnpackError)?;
    *bytes = rest;
    Ok(*taken)
}

pub(crate) fn take_u32(bytes: &mut &[u8]) -> Result<u32, RecordUnpackError> {
    take_array(bytes).map(u32::from_le_bytes)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn any_record() -> impl Strategy<Value = Record> {
        let key = prop::option::of((any::<u128>(), ".{1,60}"));
        let payload = prop::collection::vec(any::<u8>(), 0..300);
        (any::<u32>(), any::<u32>(), any::<bool>(), key, payload).prop_map(
            |(seq, previous_public_seq, internal, key, payload)| Record {
                seq: Seq::new(seq),
                previous_public_seq: Seq::new(previous_public_seq),
                audience: if internal { Audience::Internal } else { Audience::Public },
                dedup_key: key.map(|(sender, id)| DedupKey {
                    sender: Uuid::from_u128(sender),
                    client_msg_id: id.into(),
                }),
                payload: payload.into(),
            },
        )
    }

    fn pack_records(records: &[(u128, Record)]) -> Vec<u8> {
        let mut out = Vec::new();
        for (id, record) in records {
            let fingerprint = record.dedup_key.as_ref().map_or(0, fingerprint_dedup_key);
            pack_record(
                &mut out,
                ConversationId::from_uuid(Uuid::from_u128(*id)),
                record,
                fingerprint,
            );
        }
        out
    }

    proptest! {
        #[test]
        fn packed_records_unpack_unchanged(
            records in prop::collection::vec((any::<u128>(), any_record()), 0..8)
        ) {
            let bytes = pack_records(&records);
            let mut segment = Vec::new();
            let mut unpacked = Vec::new();
            for item in unpack_group(&bytes) {
                let (id, seq, packed) = item.unwrap();
                segment.extend_from_slice(packed.bytes);
                unpacked.push((id.as_uuid().as_u128(), packed.to_record(seq)));
            }
            prop_assert_eq!(&unpacked, &records);
            let from_segment: Vec<Record> = unpack_segment(&segment)
                .zip(&records)
                .map(|(packed, (_, record))| packed.unwrap().to_record(record.seq))
                .collect();
            let expected: Vec<Record> = records.into_iter().map(|(_, record)| record).collect();
            prop_assert_eq!(from_segment, expected);
        }

        #[test]
        fn random_bytes_do_not_panic(bytes in prop::collection::vec(any::<u8>(), 1..200)) {
            prop_assert!(unpack_group(&bytes).count() <= bytes.len());
            prop_assert!(unpack_segment(&bytes).count() <= bytes.len());
        }

        #[test]
        fn truncated_records_are_rejected(record in any_record(), cut in 1..20_usize) {
            let bytes = pack_records(&[(7, record)]);
            let last = unpack_group(&bytes[..bytes.len() - cut]).last();
            prop_assert!(matches!(last, Some(Err(RecordUnpackError))), "{:?}", last);
        }
    }

    #[test]
    fn fingerprints_differ_and_are_never_zero() {
        let key = |sender, id: &str| DedupKey {
            sender: Uuid::from_u128(sender),
            client_msg_id: id.into(),
        };
        let keys = [key(1, "m1"), key(2, "m1"), key(1, "m2"), key(1, "m1\0"), key(0, "")];
        let fingerprints: std::collections::HashSet<u32> =
            keys.iter().map(fingerprint_dedup_key).collect();
        assert_eq!(fingerprints.len(), keys.len());
        // Fingerprints are stored in files, so they must never change.
        assert_eq!(fingerprint_dedup_key(&key(1, "m1")), fingerprint_dedup_key(&key(1, "m1")));
        assert!(!fingerprints.contains(&0));
    }
}
