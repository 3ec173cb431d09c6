//! Erased text is gone for every reader, every event keeps its position, and the progress of an
//! erasure survives a crash.

use super::sample_data::{
    all_records_query, append_first_records, append_records, append_with_summary, dedup_key,
    erased_summary, new_conversation_id, public_record, read_all_records, record_with_key,
    single_record_append,
};
use super::{JournalShutdown, JournalSubject};
use crate::journal::{AppendOutcome, PayloadReplacement, Record};
use bytes::Bytes;
use frontdesk_conversation::erasure::PendingErasure;
use frontdesk_conversation::{ConversationSummary, ErasedReason};
use frontdesk_core::ids::{ConversationId, Seq};
use std::ops::RangeInclusive;

fn blank_payload(seq: u32) -> Bytes {
    Bytes::from(format!("blank {seq}"))
}

fn blank_records(conversation: ConversationId, seqs: RangeInclusive<u32>) -> PayloadReplacement {
    let after = Seq::new(seqs.start() - 1);
    PayloadReplacement { conversation, after, payloads: seqs.map(blank_payload).collect() }
}

/// This holds for old and new records, after each step, and for steps that are repeated.
pub async fn erasure_replaces_payloads_and_keeps_seqs(subject: &mut dyn JournalSubject) {
    let journal = subject.journal();
    let id = new_conversation_id();
    let other = new_conversation_id();
    append_first_records(&*journal, id, 1).await;
    append_first_records(&*journal, other, 200).await;
    let k = dedup_key(1, "m1");
    append_records(&*journal, id, vec![record_with_key(2, k.clone())]).await;

    for head in (2..302).step_by(20) {
        let records = (head + 1..=head + 20).map(public_record).collect();
        append_records(&*journal, id, records).await;
    }

    let mut expected = read_all_records(&*journal, id).await;
    drop(journal);
    let steps = [
        (295..=295, None),
        (1..=70, None),
        (50..=71, Some(JournalShutdown::Abrupt)),
        (72..=290, Some(JournalShutdown::Orderly)),
        (291..=302, None),
    ];

    for (seqs, ending) in steps {
        let replacement = blank_records(id, seqs.clone());
        subject.journal().replace_payloads(replacement).await.expect("replaced");
        for seq in seqs {
            expected[seq as usize - 1].payload = blank_payload(seq);
        }
        if let Some(ending) = ending {
            subject.shut_down_and_reopen_journal(ending).await;
        }
        assert_eq!(read_all_records(&*subject.journal(), id).await, expected);
    }

    subject.journal().finish_erasures(vec![id]).await.expect("finished");
    subject.shut_down_and_reopen_journal(JournalShutdown::Abrupt).await;
    let journal = subject.journal();
    let scanned = journal.scan_record_page(all_records_query(id)).await.expect("readable");
    assert_eq!(scanned.records, expected);
    assert_eq!(journal.find_seq_by_dedup_key(id, &k).await, Ok(Some(Seq::new(2))));
    let untouched: Vec<Record> = (1..=200).map(public_record).collect();
    assert_eq!(read_all_records(&*journal, other).await, untouched);
    let more = journal.append(single_record_append(id, 0, 302)).await;
    assert_eq!(more, AppendOutcome::Ok);
}

/// A repeated request or step never moves the progress back. A removed message skips nothing.
pub async fn pending_erasures_are_kept_until_finished(subject: &mut dyn JournalSubject) {
    let journal = subject.journal();
    let [first, second] = [ErasedReason::Request, ErasedReason::Retention].map(|reason| {
        let site = "one".parse().expect("a valid id");
        PendingErasure {
            conversation: new_conversation_id(),
            site,
            reason,
            erased_up_to: Seq::ZERO,
        }
    });
    let id = first.conversation;
    append_first_records(&*journal, id, 9).await;
    journal.add_pending_erasures(vec![second.clone(), first.clone()]).await.expect("added");
    for seqs in [1..=5, 1..=2, 8..=8] {
        journal.replace_payloads(blank_records(id, seqs)).await.expect("replaced");
    }
    journal.add_pending_erasures(vec![first.clone()]).await.expect("added");
    drop(journal);
    subject.shut_down_and_reopen_journal(JournalShutdown::Abrupt).await;

    let journal = subject.journal();
    let advanced = PendingErasure { erased_up_to: Seq::new(5), ..first };
    assert_eq!(journal.list_pending_erasures(None, 1).await, Ok(vec![advanced]));
    assert_eq!(journal.list_pending_erasures(Some(id), 9).await, Ok(vec![second.clone()]));
    journal.finish_erasures(vec![id]).await.expect("finished");
    assert_eq!(journal.list_pending_erasures(None, 9).await, Ok(vec![second]));
}

pub async fn only_finished_erasures_are_deleted(subject: &mut dyn JournalSubject) {
    let journal = subject.journal();
    let ids = [(); 4].map(|()| new_conversation_id());
    let [resolved, pending, erased, _unknown] = ids;
    for id in [resolved, pending, erased] {
        let summary = ConversationSummary { erased: id != resolved, ..erased_summary(id) };
        append_with_summary(&*journal, 0, summary).await;
    }
    let erasure = PendingErasure::of_conversation(&erased_summary(pending), ErasedReason::Request);
    journal.add_pending_erasures(vec![erasure]).await.expect("added");
    journal.finish_erasures(vec![erased]).await.expect("finished");

    let kept = journal.delete_erased_conversations(ids.to_vec()).await.expect("deleted");
    drop(journal);
    subject.shut_down_and_reopen_journal(JournalShutdown::Abrupt).await;

    let journal = subject.journal();
    for id in ids {
        let stays = [resolved, pending].contains(&id);
        assert_eq!(kept.contains(&id), stays);
        assert_eq!(journal.load_conversation(id).await.expect("readable").is_some(), stays);
        assert_eq!(journal.load_conversation_summary(id).await.expect("readable").is_some(), stays);
    }
}
