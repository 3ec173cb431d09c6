//! Runs the conformance suite, and tests what only SQLite does.

use super::{SqliteJournal, checkpoint, schema};
use crate::conformance::sample_data::{new_conversation_id, single_record_append};
use crate::conformance::{JournalShutdown, JournalSubject, all_records_query};
use crate::journal::{Append, AppendOutcome, ConversationListQuery, Journal};
use crate::sqlite::{DataFolder, SqliteOpenError};
use async_trait::async_trait;
use bytes::Bytes;
use frontdesk_core::time::Timestamp;
use futures::future::join_all;
use rusqlite::Connection;
use std::sync::Arc;
use tempfile::TempDir;

struct SqliteJournalSubject {
    journal: Option<Arc<SqliteJournal>>,
    temp: TempDir,
    max_table_records: usize,
}

impl SqliteJournalSubject {
    fn new(max_table_records: usize) -> Self {
        let temp = tempfile::tempdir().unwrap();
        let journal = Some(Arc::new(open_journal(&temp, max_table_records).unwrap()));
        Self { journal, temp, max_table_records }
    }
}

pub(super) fn open_journal(
    temp: &TempDir,
    max_table_records: usize,
) -> Result<SqliteJournal, SqliteOpenError> {
    SqliteJournal::open_with_limits(
        &DataFolder::lock(temp.path())?,
        max_table_records,
        checkpoint::CHECKPOINT_LIMITS,
    )
}

#[async_trait]
impl JournalSubject for SqliteJournalSubject {
    fn journal(&self) -> Arc<dyn Journal> {
        self.journal.clone().expect("the store is open between calls")
    }

    async fn shut_down_and_reopen_journal(&mut self, ending: JournalShutdown) {
        let journal = self.journal.take().expect("the store is open between calls");
        if ending == JournalShutdown::Orderly {
            journal.close();
        }
        drop(Arc::into_inner(journal).expect("the test dropped its clones"));
        self.journal = Some(Arc::new(open_journal(&self.temp, self.max_table_records).unwrap()));
    }
}

/// With the normal sizes, so that these tests keep everything in the tail.
mod with_normal_tables {
    use super::super::compaction::MAX_RECENT_TABLE_RECORDS;
    use super::SqliteJournalSubject;

    crate::journal_conformance!(SqliteJournalSubject::new(MAX_RECENT_TABLE_RECORDS));
}

/// With tables so small that records are moved all the time.
mod with_tiny_tables {
    use super::SqliteJournalSubject;

    crate::journal_conformance!(SqliteJournalSubject::new(6));
}

/// The first append of a new conversation.
pub(super) fn first_append(payload: Bytes) -> Append {
    let mut append = single_record_append(new_conversation_id(), 0, 0);
    append.records[0].payload = payload;
    append
}

#[tokio::test]
async fn full_queue_rejects_appends_and_commits_waiting_ones() {
    let temp = tempfile::tempdir().unwrap();
    let journal = open_journal(&temp, 1_000).unwrap();
    let blocker = Connection::open(temp.path().join(schema::JOURNAL_FILE_NAME)).unwrap();
    blocker.execute_batch("BEGIN IMMEDIATE").unwrap();
    let payload = Bytes::from(vec![b'x'; 64 * 1024]);
    // 64 MiB may wait, and 8 MiB may be in the blocked group: at most 1,152 of these records.
    let pending_appends: Vec<_> =
        (0..1_500).map(|_| journal.append(first_append(payload.clone()))).collect();
    blocker.execute_batch("ROLLBACK").unwrap();

    let outcomes = join_all(pending_appends).await;
    let committed = outcomes.iter().filter(|outcome| **outcome == AppendOutcome::Ok).count();
    assert!((1_000..=1_152).contains(&committed), "{committed}");
    let rejected = outcomes.iter().filter(|o| matches!(o, AppendOutcome::Unavailable(_))).count();
    assert_eq!(committed + rejected, outcomes.len());
    assert_eq!(journal.append(first_append(payload)).await, AppendOutcome::Ok);
}

#[tokio::test]
async fn closed_journal_rejects_appends_and_empties_wal() {
    let temp = tempfile::tempdir().unwrap();
    let journal = open_journal(&temp, 1_000).unwrap();
    let last = journal.append(first_append(Bytes::new()));
    journal.close();
    journal.close();
    assert_eq!(last.await, AppendOutcome::Ok);
    let late = journal.append(first_append(Bytes::new())).await;
    assert!(matches!(late, AppendOutcome::Unavailable(_)));
    assert!(journal.save_read_cursors(vec![]).await.is_ok());
    assert!(journal.load_conversation_summary(new_conversation_id()).await.is_err());
    let log = temp.path().join(format!("{}-wal", schema::JOURNAL_FILE_NAME));
    assert_eq!(std::fs::metadata(log).map_or(0, |log| log.len()), 0);
}

#[tokio::test]
async fn folder_stays_locked_until_journal_is_dropped() {
    let temp = tempfile::tempdir().unwrap();
    let journal = open_journal(&temp, 1_000).unwrap();
    assert!(matches!(open_journal(&temp, 1_000), Err(SqliteOpenError::InUse { .. })));
    drop(journal);
    open_journal(&temp, 1_000).unwrap();
}

#[tokio::test]
async fn long_queries_do_not_delay_loading() {
    let temp = tempfile::tempdir().unwrap();
    let journal = open_journal(&temp, 1_000).unwrap();
    let id = new_conversation_id();
    let (release, released) = std::sync::mpsc::channel::<()>();
    let slow_query = journal.long_query_thread.run_task(move |_| Ok(released.recv()));
    let site = "one".parse().unwrap();
    let list = ConversationListQuery::ChangedSince {
        site,
        changed_since: Timestamp::ZERO,
        after_id: None,
    };
    let mut list = journal.list_conversation_summaries(list, 1);
    let mut page = journal.scan_record_page(all_records_query(id));
    for _ in 0..2 {
        assert!(futures::poll!(&mut list).is_pending() && futures::poll!(&mut page).is_pending());
        assert!(journal.load_conversation(id).await.is_ok());
    }
    drop(release);
    assert!(slow_query.await.is_ok() && list.await.is_ok() && page.await.is_ok());
}
