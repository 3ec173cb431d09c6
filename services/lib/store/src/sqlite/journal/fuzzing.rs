//! Fuzzing of the data in the journal's file. See `crate::sqlite::fuzzing`.

use crate::journal::{DedupKey, Record};
use crate::log_rows::{LogRowPacker, unpack_log_row};
use crate::packed_records::{fingerprint_dedup_key, pack_record, unpack_group, unpack_segment};
use crate::sql_common::MAX_CLIENT_MSG_ID_BYTES;
use bytes::Bytes;
use frontdesk_conversation::commit_log::CommitKind;
use frontdesk_conversation_proto::{decode_summary, encode_summary};
use frontdesk_core::ids::{ConversationId, Seq, SiteId};
use frontdesk_core::principal::Audience;
use uuid::Uuid;

/// Reads a committed group. After packing the records again, they must be the same.
pub fn fuzz_packed_group(bytes: &[u8]) -> bool {
    let Ok(all) = unpack_group(bytes).collect::<Result<Vec<_>, _>>() else { return false };
    let mut repacked = Vec::new();
    let mut segment = Vec::new();
    for (id, seq, packed) in &all {
        segment.extend_from_slice(packed.bytes);
        let record = packed.to_record(*seq);
        // Longer keys are never stored, but a reader accepts them.
        if record
            .dedup_key
            .as_ref()
            .is_some_and(|key| key.client_msg_id.len() > MAX_CLIENT_MSG_ID_BYTES)
        {
            return true;
        }
        pack_record(&mut repacked, *id, &record, packed.fingerprint);
    }

    let records = |bytes: &[u8]| {
        let read = unpack_group(bytes).map(|item| item.map(|(id, seq, p)| (id, p.to_record(seq))));
        read.collect::<Result<Vec<_>, _>>()
    };
    assert_eq!(
        records(&repacked).expect("packed records are valid"),
        records(bytes).expect("the input was valid")
    );
    assert_eq!(unpack_segment(&segment).count(), all.len());
    !all.is_empty()
}

/// Reads a row of `segments`.
pub fn fuzz_packed_segment(bytes: &[u8]) -> bool {
    let Ok(all) = unpack_segment(bytes).collect::<Result<Vec<_>, _>>() else { return false };
    assert_eq!(all.iter().map(|packed| packed.bytes.len()).sum::<usize>(), bytes.len());
    !all.is_empty()
}

/// Reads a row of the commit log. After packing the entries again, they must be the same.
pub fn fuzz_log_row(bytes: &[u8]) -> bool {
    let Some(entries) = unpack_log_row(bytes) else { return false };
    let mut repacked = LogRowPacker::default();
    for entry in &entries {
        repacked.add_entry(&entry.site, entry.conversation, entry.after, entry.head, entry.kind);
    }
    assert_eq!(unpack_log_row(repacked.as_bytes()).as_ref(), Some(&entries));
    !entries.is_empty()
}

/// A row of the commit log with two entries of one site.
pub fn sample_log_row() -> Vec<u8> {
    let site: SiteId = "demo".parse().expect("a valid id");
    let mut row = LogRowPacker::default();
    for (id, kind) in [(8, CommitKind::Change), (9, CommitKind::PlainMessages)] {
        let conversation = ConversationId::from_uuid(Uuid::from_u128(id));
        row.add_entry(&site, conversation, Seq::new(1), Seq::new(3), kind);
    }
    row.into_bytes()
}

/// Reads the summary of a conversation.
pub fn fuzz_summary(bytes: &[u8]) -> bool {
    let Ok(summary) = decode_summary(bytes) else { return false };
    assert_eq!(decode_summary(&encode_summary(&summary)), Ok(summary));
    true
}

/// A group of two records, and the segment that contains the first.
pub fn sample_group_and_segment() -> [Vec<u8>; 2] {
    let key = DedupKey { sender: Uuid::from_u128(5), client_msg_id: "m1".into() };
    let record = |seq, dedup: Option<DedupKey>| Record {
        seq: Seq::new(seq),
        previous_public_seq: Seq::new(seq - 1),
        audience: if dedup.is_some() { Audience::Public } else { Audience::Internal },
        dedup_key: dedup,
        payload: Bytes::from_static(b"an event"),
    };
    let mut all = Vec::new();
    let id = ConversationId::from_uuid(Uuid::from_u128(9));
    let print = fingerprint_dedup_key(&key);
    pack_record(&mut all, id, &record(1, Some(key)), print);

    // Removes the conversation and the `seq`, which come first in a group.
    let segment = all[16 + 4..].to_vec();
    pack_record(&mut all, id, &record(2, None), 0);
    [all, segment]
}
