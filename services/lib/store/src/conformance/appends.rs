//! Appends: order, keys, heads, and refusals that leave nothing behind.

use super::JournalSubject;
use super::sample_data::{
    append_first_records, append_records, build_append, dedup_key, internal_record,
    new_conversation_id, public_record, read_all_records, read_all_seqs, record_with_key,
    single_record_append,
};
use crate::journal::{Append, AppendOutcome, MAX_PAYLOAD_BYTES, Record};
use bytes::Bytes;
use frontdesk_core::ids::Seq;
use futures::future::join_all;

/// Every field is read back.
pub async fn append_is_read_back_unchanged(subject: &mut dyn JournalSubject) {
    let journal = subject.journal();
    let id = new_conversation_id();
    let written = vec![
        Record { payload: Bytes::new(), ..public_record(1) },
        Record { previous_public_seq: Seq::new(1), ..internal_record(2) },
        Record {
            previous_public_seq: Seq::new(1), ..record_with_key(3, dedup_key(1, "ключ-✓"))
        },
    ];
    append_records(&*journal, id, written.clone()).await;
    assert_eq!(read_all_records(&*journal, id).await, written);
}

/// If a key is stored already, the answer is its position, however old it is.
pub async fn duplicate_of_stored_key_is_rejected(subject: &mut dyn JournalSubject) {
    let journal = subject.journal();
    let id = new_conversation_id();
    let k = dedup_key(1, "m1");
    append_first_records(&*journal, id, 3).await;
    append_records(&*journal, id, vec![record_with_key(4, k.clone())]).await;
    for head in 4..40 {
        append_records(&*journal, id, vec![public_record(head + 1)]).await;
    }
    let again = journal.append(build_append(id, vec![record_with_key(41, k.clone())])).await;
    assert_eq!(again, AppendOutcome::Duplicate(Seq::new(4)));
    assert_eq!(read_all_seqs(&*journal, id).await, (1..=40).collect::<Vec<_>>());
    assert_eq!(journal.find_seq_by_dedup_key(id, &k).await, Ok(Some(Seq::new(4))));
    assert_eq!(journal.find_seq_by_dedup_key(id, &dedup_key(1, "m2")).await, Ok(None));
}

/// The same id from another sender or in another conversation is another message.
pub async fn dedup_keys_are_per_sender_and_conversation(subject: &mut dyn JournalSubject) {
    let journal = subject.journal();
    let one = new_conversation_id();
    let two = new_conversation_id();
    let mine = dedup_key(1, "m1");
    let theirs = dedup_key(2, "m1");
    let outcomes = join_all([
        journal.append(build_append(one, vec![record_with_key(1, mine.clone())])),
        journal.append(build_append(one, vec![record_with_key(2, theirs)])),
        journal.append(build_append(two, vec![record_with_key(1, mine.clone())])),
    ]);
    assert_eq!(outcomes.await, [AppendOutcome::Ok, AppendOutcome::Ok, AppendOutcome::Ok]);
    assert_eq!(journal.find_seq_by_dedup_key(two, &mine).await, Ok(Some(Seq::new(1))));
}

/// The records of an append are stored together or not at all. The first append is still in flight.
pub async fn duplicate_key_rejects_whole_append(subject: &mut dyn JournalSubject) {
    let journal = subject.journal();
    let id = new_conversation_id();
    let k = dedup_key(1, "old");
    let new_key = dedup_key(1, "new");
    let outcomes = join_all([
        journal.append(build_append(id, vec![record_with_key(1, k.clone())])),
        journal.append(build_append(
            id,
            vec![record_with_key(2, new_key.clone()), record_with_key(3, k), public_record(4)],
        )),
        journal.append(single_record_append(id, 0, 1)),
    ]);
    assert_eq!(
        outcomes.await,
        [AppendOutcome::Ok, AppendOutcome::Duplicate(Seq::new(1)), AppendOutcome::Ok]
    );
    assert_eq!(read_all_records(&*journal, id).await[1], public_record(2));
    assert_eq!(journal.find_seq_by_dedup_key(id, &new_key).await, Ok(None));
}

/// For heads that are too low or too high. A wrong head is reported before a duplicate key.
pub async fn wrong_expected_head_is_rejected(subject: &mut dyn JournalSubject) {
    let journal = subject.journal();
    let id = new_conversation_id();
    let k = dedup_key(1, "m1");
    let conflict = |head| AppendOutcome::SeqConflict { head: Seq::new(head) };
    let early = journal.append(single_record_append(id, 0, 2)).await;
    assert_eq!(early, conflict(0));
    append_records(&*journal, id, vec![record_with_key(1, k.clone())]).await;
    assert_eq!(journal.append(build_append(id, vec![record_with_key(1, k)])).await, conflict(1));
    assert_eq!(journal.append(single_record_append(id, 0, 7)).await, conflict(1));
    assert_eq!(read_all_seqs(&*journal, id).await, [1]);
}

/// Appends that were sent after a refused one expect its head, so they are refused, too.
pub async fn rejected_append_rejects_later_appends(subject: &mut dyn JournalSubject) {
    let journal = subject.journal();
    let id = new_conversation_id();
    let other = new_conversation_id();
    let k = dedup_key(1, "m1");
    append_records(&*journal, id, vec![record_with_key(1, k.clone())]).await;

    let outcomes = join_all([
        journal.append(build_append(id, vec![record_with_key(2, k)])),
        journal.append(single_record_append(id, 0, 2)),
        journal.append(build_append(id, vec![public_record(4), public_record(5)])),
        journal.append(single_record_append(other, 0, 0)),
    ])
    .await;
    let conflict = AppendOutcome::SeqConflict { head: Seq::new(1) };
    assert_eq!(
        outcomes,
        [AppendOutcome::Duplicate(Seq::new(1)), conflict.clone(), conflict, AppendOutcome::Ok]
    );
    assert_eq!(read_all_seqs(&*journal, id).await, [1]);
}

/// A defect of the caller does no harm.
pub async fn malformed_append_is_rejected(subject: &mut dyn JournalSubject) {
    let journal = subject.journal();
    let id = new_conversation_id();
    let k = dedup_key(1, "m1");
    let too_long = Bytes::from(vec![0; MAX_PAYLOAD_BYTES + 1]);
    for records in [
        vec![],
        vec![public_record(2)],
        vec![public_record(1), public_record(3)],
        vec![record_with_key(1, k.clone()), record_with_key(2, k)],
        vec![Record { payload: too_long, ..public_record(1) }],
    ] {
        let append = Append { expected_head: Seq::ZERO, ..build_append(id, records) };
        let outcome = journal.append(append).await;
        assert!(matches!(outcome, AppendOutcome::Unavailable(_)), "{outcome:?}");
    }
    assert_eq!(read_all_seqs(&*journal, id).await, [0; 0]);
}

/// An append is stored even if its caller stops waiting.
pub async fn dropped_future_does_not_cancel_append(subject: &mut dyn JournalSubject) {
    let journal = subject.journal();
    let id = new_conversation_id();
    drop(journal.append(single_record_append(id, 0, 0)));
    assert_eq!(journal.append(single_record_append(id, 0, 1)).await, AppendOutcome::Ok);
}

/// Hundreds of conversations, interleaved. No append is awaited before the last is sent.
pub async fn interleaved_appends_of_many_conversations_succeed(subject: &mut dyn JournalSubject) {
    let journal = subject.journal();
    let ids: Vec<_> = (0..300).map(|_| new_conversation_id()).collect();
    let rounds = (0..5u32).flat_map(|head| ids.iter().map(move |id| (*id, head)));
    let pending_appends: Vec<_> =
        rounds.map(|(id, head)| journal.append(single_record_append(id, 0, head))).collect();
    assert!(join_all(pending_appends).await.iter().all(|outcome| *outcome == AppendOutcome::Ok));
    for id in ids {
        assert_eq!(read_all_seqs(&*journal, id).await, [1, 2, 3, 4, 5]);
    }
}

/// The largest payload, several times.
pub async fn payloads_of_maximum_size_are_stored(subject: &mut dyn JournalSubject) {
    let journal = subject.journal();
    let id = new_conversation_id();
    let largest_record = |n: u32| Record {
        payload: Bytes::from(vec![n as u8; MAX_PAYLOAD_BYTES]),
        ..public_record(n)
    };
    let written: Vec<Record> = (1..=4).map(largest_record).collect();
    append_records(&*journal, id, written.clone()).await;
    assert_eq!(read_all_records(&*journal, id).await, written);
}
