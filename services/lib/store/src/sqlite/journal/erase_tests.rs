//! Tests that an erasure leaves no byte in the data folder, and that its work is small.

use super::tests::{first_append, open_journal};
use super::{SqliteJournal, deletion, schema};
use crate::conformance::sample_data::{
    append_with_summary, erased_summary, new_conversation_id, read_all_records,
    single_record_append, visitor_id, waiting_summary,
};
use crate::journal::{AppendOutcome, Journal, PayloadReplacement, Snapshot};
use bytes::Bytes;
use frontdesk_conversation::erasure::ErasedDataRemnants;
use frontdesk_core::ids::{ConversationId, Seq};
use futures::future::join_all;
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use rusqlite::Connection;
use std::sync::Arc;
use std::time::Duration;
use tempfile::TempDir;
use uuid::Uuid;

const ERASED_MARKER: &str = "Mlog7Qx.";
const KEPT_MARKER: &str = "Kept7Qx.";

fn files_contain(temp: &TempDir, marker: &str) -> bool {
    let mut grep = std::process::Command::new("grep");
    grep.args(["--recursive", "--quiet", "--fixed-strings", marker]).arg(temp.path());
    grep.status().unwrap().success()
}

/// Appends one record, and puts the same text into the summary and the snapshot.
async fn append_text(
    journal: &SqliteJournal,
    conversation: ConversationId,
    head: u32,
    text: String,
) {
    let mut summary = waiting_summary(conversation, visitor_id(1), 1);
    summary.preview = text.as_str().into();
    let seq = Seq::new(head + 1);
    let payload = Bytes::from(text);
    let mut append = single_record_append(conversation, 0, head);
    (append.records[0].payload, append.summary) = (payload.clone(), Some(Arc::new(summary)));
    assert_eq!(journal.append(append).await, AppendOutcome::Ok);
    journal.save_snapshot(conversation, Snapshot { seq, payload }).await.unwrap();
}

async fn replace_first_payloads(journal: &SqliteJournal, id: ConversationId, payloads: Vec<Bytes>) {
    let replacement = PayloadReplacement { conversation: id, after: Seq::ZERO, payloads };
    journal.replace_payloads(replacement).await.unwrap();
}

/// Rows of many sizes grow and shrink, so that SQLite moves them between pages. The conversations
/// with the marker are erased last, after their neighbours have changed.
#[tokio::test]
async fn erased_bytes_are_in_no_file() {
    const ROUNDS: u32 = 5;
    let temp = tempfile::tempdir().unwrap();
    let journal = open_journal(&temp, 300).unwrap();
    let mut random = StdRng::seed_from_u64(1);
    let ids: Vec<_> =
        (0..300).map(|_| ConversationId::from_uuid(Uuid::from_u128(random.random()))).collect();
    let marker_of = |n: usize| if n.is_multiple_of(2) { ERASED_MARKER } else { KEPT_MARKER };
    for head in 0..ROUNDS {
        let appends = ids.iter().enumerate().map(|(n, id)| {
            let most = if random.random_bool(0.3) { 800 } else { 40 };
            append_text(&journal, *id, head, marker_of(n).repeat(random.random_range(1..most)))
        });
        join_all(appends).await;
    }

    for id in ids.iter().skip(1).step_by(2) {
        let mut shorter = |_| Bytes::from(KEPT_MARKER.repeat(random.random_range(0..400)));
        replace_first_payloads(&journal, *id, (0..ROUNDS).map(&mut shorter).collect()).await;
    }
    assert!(files_contain(&temp, ERASED_MARKER));

    for id in ids.iter().step_by(2) {
        append_text(&journal, *id, ROUNDS, String::new()).await;
        replace_first_payloads(&journal, *id, vec![Bytes::new(); ROUNDS as usize]).await;
    }
    assert_eq!(journal.finish_erasures(Vec::new()).await, Ok(ErasedDataRemnants::None));
    assert!(!files_contain(&temp, ERASED_MARKER) && files_contain(&temp, KEPT_MARKER));
}

/// Conversations that stay lie between the deleted ones, and are erased last.
#[tokio::test]
async fn deletion_frees_rows_and_leaves_no_copy_of_others() {
    let temp = tempfile::tempdir().unwrap();
    let journal = open_journal(&temp, 32_768).unwrap();
    let text = ERASED_MARKER.repeat(9);
    let kept = [(); 30].map(|()| new_conversation_id());

    for id in kept {
        let erased = Vec::from_iter((0..100).map(|_| new_conversation_id()));
        join_all(erased.iter().map(|id| append_with_summary(&journal, 0, erased_summary(*id))))
            .await;
        append_text(&journal, id, 0, text.clone()).await;
        journal.finish_erasures(Vec::new()).await.unwrap();
        assert_eq!(journal.delete_erased_conversations(erased).await, Ok(vec![]));
    }

    let count_rows = |connection: &mut Connection| {
        connection.query_row("SELECT count(*) FROM segments", [], |row| row.get::<_, u32>(0))
    };
    assert_eq!(
        journal.reader_threads.run_task(count_rows).await.unwrap(),
        deletion::GUARD_ROWS + 30
    );
    for id in kept {
        assert_eq!(read_all_records(&journal, id).await[0].payload, text);
        append_text(&journal, id, 1, String::new()).await;
        replace_first_payloads(&journal, id, vec![Bytes::new()]).await;
    }
    journal.finish_erasures(Vec::new()).await.unwrap();
    assert!(!files_contain(&temp, ERASED_MARKER));
}

/// A backup may read for minutes. Senders do not wait for it, but an erasure does.
#[tokio::test]
async fn appends_continue_while_reader_delays_erasure() {
    let temp = tempfile::tempdir().unwrap();
    let journal = Arc::new(open_journal(&temp, 1_000).unwrap());
    let id = ConversationId::from_uuid(Uuid::now_v7());
    append_text(&journal, id, 0, ERASED_MARKER.into()).await;
    let reader = Connection::open(temp.path().join(schema::JOURNAL_FILE_NAME)).unwrap();
    reader.execute_batch("BEGIN").unwrap();
    reader.query_row("SELECT id FROM recent_0", [], |_| Ok(())).unwrap();
    append_text(&journal, id, 1, String::new()).await;
    replace_first_payloads(&journal, id, vec![Bytes::new()]).await;

    let finishing = tokio::spawn({
        let journal = journal.clone();
        async move { journal.finish_erasures(vec![id]).await }
    });
    for _ in 0..20 {
        assert_eq!(journal.append(first_append(Bytes::new())).await, AppendOutcome::Ok);
        tokio::task::yield_now().await;
    }
    assert!(!finishing.is_finished(), "the reader still keeps the log");

    reader.execute_batch("COMMIT").unwrap();
    assert_eq!(finishing.await.unwrap(), Ok(ErasedDataRemnants::None));
    assert!(!files_contain(&temp, ERASED_MARKER));
}

/// The first erasure leaves the pages of other conversations as they are. The second frees 48 MiB,
/// and the file shrinks once nobody writes.
#[tokio::test]
async fn erasure_rewrites_only_its_own_pages_and_file_shrinks_later() {
    const MIB: usize = 1024 * 1024;
    let temp = tempfile::tempdir().unwrap();
    let path = temp.path().join(schema::JOURNAL_FILE_NAME);
    let journal = open_journal(&temp, 64).unwrap();
    let large_payload = Bytes::from(vec![b'x'; 64 * 1024]);
    let appends: Vec<_> = (0..768).map(|_| first_append(large_payload.clone())).collect();
    for chunk in appends.chunks(16) {
        join_all(chunk.iter().map(|append| journal.append(append.clone()))).await;
    }
    journal.finish_erasures(Vec::new()).await.unwrap();
    // Another process reads, because closing the file here would release SQLite's locks.
    let read_file = || std::process::Command::new("cat").arg(&path).output().unwrap().stdout;
    let before = read_file();
    replace_first_payloads(&journal, appends[0].conversation, vec![Bytes::new()]).await;
    journal.finish_erasures(Vec::new()).await.unwrap();
    let after = read_file();
    let changed_pages = before.chunks(4096).zip(after.chunks(4096)).filter(|(a, b)| a != b).count();
    assert!(before.len() > 48 * MIB && changed_pages < 50, "{changed_pages} pages changed");

    for append in &appends {
        replace_first_payloads(&journal, append.conversation, vec![Bytes::new()]).await;
    }
    let has_shrunk = async {
        while std::fs::metadata(&path).unwrap().len() > 40 * MIB as u64 {
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(60), has_shrunk).await.unwrap();
}
