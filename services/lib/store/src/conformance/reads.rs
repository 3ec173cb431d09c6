//! Pages, loading, snapshots and read cursors.

use super::JournalSubject;
use super::sample_data::{
    all_records_query, append_first_records, append_records, append_with_summary, internal_record,
    new_conversation_id, page_seqs, public_record, read_page, waiting_summary,
};
use crate::journal::{Journal, ReadCursors, RecordPageQuery, Snapshot, StoredConversation};
use bytes::Bytes;
use frontdesk_core::ids::{ConversationId, Seq, VisitorId};
use frontdesk_core::principal::Audience;

async fn assert_page(journal: &dyn Journal, query: RecordPageQuery, seqs: &[u32], has_more: bool) {
    let page = read_page(journal, query.clone()).await;
    assert_eq!((&page_seqs(&page)[..], page.has_more), (seqs, has_more), "{query:?}");
}

async fn load_stored(journal: &dyn Journal, id: ConversationId) -> StoredConversation {
    journal.load_conversation(id).await.expect("readable").expect("a conversation")
}

/// Pages after a cursor. `has_more` is exact.
pub async fn forward_pages_begin_after_cursor(subject: &mut dyn JournalSubject) {
    let journal = subject.journal();
    let id = new_conversation_id();
    append_first_records(&*journal, id, 10).await;
    let query_after = |after, limit| RecordPageQuery {
        exclusive_start: Seq::new(after),
        limit,
        ..all_records_query(id)
    };
    assert_page(&*journal, query_after(0, 4), &[1, 2, 3, 4], true).await;
    assert_page(&*journal, query_after(4, 6), &[5, 6, 7, 8, 9, 10], false).await;
    assert_page(&*journal, query_after(9, 6), &[10], false).await;
    assert_page(&*journal, query_after(10, 6), &[], false).await;
    assert_page(&*journal, query_after(u32::MAX, 6), &[], false).await;
    assert_page(&*journal, all_records_query(new_conversation_id()), &[], false).await;
}

pub async fn heads_are_scanned_in_the_given_order(subject: &mut dyn JournalSubject) {
    let journal = subject.journal();
    let ids = [(); 3].map(|()| new_conversation_id());
    append_first_records(&*journal, ids[0], 7).await;
    append_first_records(&*journal, ids[2], 2).await;
    assert_eq!(journal.scan_heads(&ids).await, Ok([7, 0, 2].map(Seq::new).to_vec()));
}

pub async fn pages_scanned_together_equal_single_ones(subject: &mut dyn JournalSubject) {
    let journal = subject.journal();
    let id = new_conversation_id();
    let summary = waiting_summary(id, VisitorId::from_uuid(id.as_uuid()), 1);
    append_first_records(&*journal, id, 5).await;
    append_with_summary(&*journal, 5, summary.clone()).await;
    let queries = [(new_conversation_id(), 0), (id, 1), (id, 2), (id, 6)].map(|(id, after)| {
        RecordPageQuery { exclusive_start: Seq::new(after), limit: 4, ..all_records_query(id) }
    });
    let pages = journal.scan_pages_with_summaries(queries.to_vec()).await.expect("cannot scan");
    assert!(matches!(pages[..], [None, _, Some(_), Some(_)]));
    for (query, found) in queries.into_iter().zip(pages) {
        let single = (read_page(&*journal, query).await, summary.clone().into());
        assert!(found.is_none_or(|found| found == single));
    }
}

/// Pages towards the beginning, each in rising order.
pub async fn backward_pages_end_before_cursor(subject: &mut dyn JournalSubject) {
    let journal = subject.journal();
    let id = new_conversation_id();
    append_first_records(&*journal, id, 10).await;
    let query_before = |after, limit| RecordPageQuery {
        exclusive_start: Seq::new(after),
        limit,
        backwards: true,
        ..all_records_query(id)
    };
    assert_page(&*journal, query_before(0, 3), &[8, 9, 10], true).await;
    assert_page(&*journal, query_before(8, 3), &[5, 6, 7], true).await;
    assert_page(&*journal, query_before(5, 4), &[1, 2, 3, 4], false).await;
    assert_page(&*journal, query_before(1, 4), &[], false).await;
}

/// Public pages contain nothing internal, and limits count only visible records.
pub async fn public_pages_omit_internal_records(subject: &mut dyn JournalSubject) {
    let journal = subject.journal();
    let id = new_conversation_id();
    let records = vec![
        public_record(1),
        internal_record(2),
        internal_record(3),
        public_record(4),
        public_record(5),
        internal_record(6),
    ];

    append_records(&*journal, id, records).await;
    let public = RecordPageQuery { audience: Audience::Public, ..all_records_query(id) };
    assert_page(&*journal, public.clone(), &[1, 4, 5], false).await;
    let two = RecordPageQuery { limit: 2, ..public };
    assert_page(&*journal, two.clone(), &[1, 4], true).await;
    let last_two = RecordPageQuery { backwards: true, ..two };
    assert_page(&*journal, last_two.clone(), &[4, 5], true).await;
    let rest = RecordPageQuery { exclusive_start: Seq::new(4), ..last_two };
    assert_page(&*journal, rest, &[1], false).await;
}

/// A page ends after the record that exceeds its byte limit. It has at least one record.
pub async fn pages_end_at_byte_limit(subject: &mut dyn JournalSubject) {
    let journal = subject.journal();
    let id = new_conversation_id();
    append_first_records(&*journal, id, 9).await;
    let record_bytes = public_record(1).payload.len();
    let query_with_max_bytes = |max_bytes| RecordPageQuery { max_bytes, ..all_records_query(id) };
    assert_page(&*journal, query_with_max_bytes(0), &[1], true).await;
    assert_page(&*journal, query_with_max_bytes(record_bytes), &[1, 2], true).await;
    assert_page(&*journal, query_with_max_bytes(record_bytes * 3 - 1), &[1, 2, 3], true).await;
    let backwards = RecordPageQuery { backwards: true, ..query_with_max_bytes(record_bytes - 1) };
    assert_page(&*journal, backwards, &[9], true).await;
    assert!(!read_page(&*journal, query_with_max_bytes(record_bytes * 8)).await.has_more);
}

/// A conversation without events cannot be loaded, whatever else was stored.
pub async fn conversation_without_events_is_not_loaded(subject: &mut dyn JournalSubject) {
    let journal = subject.journal();
    let id = new_conversation_id();
    assert!(journal.load_conversation(id).await.expect("readable").is_none());
    journal.save_read_cursors(vec![(id, new_read_cursors(1, 1))]).await.expect("saved");
    journal.save_snapshot(id, new_snapshot(1, "early")).await.expect("saved");
    assert!(journal.load_conversation(id).await.expect("readable").is_none());
    assert_eq!(journal.load_conversation_summary(id).await, Ok(None));
}

/// The snapshot, the cursors and the later records fit together.
pub async fn load_returns_snapshot_cursors_and_later_records(subject: &mut dyn JournalSubject) {
    let journal = subject.journal();
    let id = new_conversation_id();
    let records = vec![public_record(1), internal_record(2), public_record(3), internal_record(4)];
    append_records(&*journal, id, records).await;
    let without_snapshot = load_stored(&*journal, id).await;
    assert_eq!(
        (without_snapshot.snapshot, without_snapshot.cursors),
        (None, ReadCursors::default())
    );
    let page = without_snapshot.page_after_snapshot;
    assert_eq!((page_seqs(&page), page.has_more), (vec![1, 2, 3, 4], false));

    journal.save_snapshot(id, new_snapshot(2, "state")).await.expect("saved");
    journal.save_read_cursors(vec![(id, new_read_cursors(1, 2))]).await.expect("saved");
    let loaded = load_stored(&*journal, id).await;
    assert_eq!(loaded.snapshot, Some(new_snapshot(2, "state")));
    assert_eq!(loaded.cursors, new_read_cursors(1, 2));
    assert_eq!(page_seqs(&loaded.page_after_snapshot), [3, 4]);

    journal.save_snapshot(id, new_snapshot(4, "whole")).await.expect("saved");
    let loaded = load_stored(&*journal, id).await;
    assert_eq!(
        (loaded.snapshot, loaded.page_after_snapshot.records.len()),
        (Some(new_snapshot(4, "whole")), 0)
    );
}

/// The memory must never be ahead of the journal.
pub async fn load_ignores_snapshot_ahead_of_events(subject: &mut dyn JournalSubject) {
    let journal = subject.journal();
    let id = new_conversation_id();
    append_first_records(&*journal, id, 2).await;
    journal.save_snapshot(id, new_snapshot(5, "ahead")).await.expect("saved");
    let loaded = load_stored(&*journal, id).await;
    assert_eq!((loaded.snapshot, page_seqs(&loaded.page_after_snapshot)), (None, vec![1, 2]));
}

pub async fn older_snapshot_does_not_replace_newer(subject: &mut dyn JournalSubject) {
    let journal = subject.journal();
    let id = new_conversation_id();
    append_first_records(&*journal, id, 3).await;
    for (seq, payload) in [(2, "two"), (3, "three"), (1, "one")] {
        journal.save_snapshot(id, new_snapshot(seq, payload)).await.expect("saved");
    }
    let loaded = load_stored(&*journal, id).await;
    assert_eq!(loaded.snapshot, Some(new_snapshot(3, "three")));
}

/// Each side has a cursor of its own.
pub async fn read_cursors_never_move_back(subject: &mut dyn JournalSubject) {
    let journal = subject.journal();
    let id = new_conversation_id();
    let other = new_conversation_id();
    append_first_records(&*journal, id, 9).await;
    append_first_records(&*journal, other, 9).await;

    let cursor_updates = vec![
        (id, new_read_cursors(5, 0)),
        (other, new_read_cursors(1, 1)),
        (id, new_read_cursors(4, 2)),
    ];
    journal.save_read_cursors(cursor_updates).await.expect("saved");
    journal.save_read_cursors(vec![(id, new_read_cursors(6, 1))]).await.expect("saved");
    journal.save_read_cursors(vec![]).await.expect("saved");
    assert_eq!(load_stored(&*journal, id).await.cursors, new_read_cursors(6, 2));
    assert_eq!(load_stored(&*journal, other).await.cursors, new_read_cursors(1, 1));
}

fn new_snapshot(seq: u32, payload: &'static str) -> Snapshot {
    Snapshot { seq: Seq::new(seq), payload: Bytes::from_static(payload.as_bytes()) }
}

fn new_read_cursors(visitor: u32, agent: u32) -> ReadCursors {
    ReadCursors { visitor: Seq::new(visitor), agent: Seq::new(agent) }
}
