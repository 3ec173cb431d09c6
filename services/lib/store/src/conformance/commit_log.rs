//! The commit log names every stored append and nothing else, or says that it cannot.

use super::sample_data::{
    append_first_records, append_with_summary, in_phase, new_conversation_id, read_all_seqs,
    resolved_phase, single_record_append, site_id, visitor_id, waiting_summary,
};
use super::{JournalShutdown, JournalSubject};
use crate::journal::{Append, AppendOutcome, Journal, ReadCursors};
use frontdesk_conversation::commit_log::{
    CommitKind, LogCoverage, LogEntry, LogMark, LogPage, LogPosition,
};
use frontdesk_core::ids::{ConversationId, Seq};
use futures::future::join_all;
use std::collections::BTreeSet;
use std::time::Duration;

async fn read_log(journal: &dyn Journal, after: &LogPosition) -> LogPage {
    journal.read_commit_log(after).await.expect("readable")
}

async fn read_log_end(journal: &dyn Journal) -> LogPosition {
    let mut page = read_log(journal, &LogPosition::default()).await;
    while page.coverage == LogCoverage::HasMore {
        page = read_log(journal, &page.end).await;
    }
    page.end
}

/// Each append has a commit of its own.
async fn append_one_by_one(journal: &dyn Journal, id: ConversationId, heads: std::ops::Range<u32>) {
    for head in heads {
        assert_eq!(journal.append(single_record_append(id, 0, head)).await, AppendOutcome::Ok);
    }
}

fn log_entry(conversation: ConversationId, after: u32, head: u32, kind: CommitKind) -> LogEntry {
    let site = site_id("one");
    LogEntry { site, conversation, after: Seq::new(after), head: Seq::new(head), kind }
}

pub async fn log_names_each_commit_with_its_kind(subject: &mut dyn JournalSubject) {
    let journal = subject.journal();
    let id = new_conversation_id();
    let waiting = waiting_summary(id, visitor_id(1), 1);
    let empty = read_log(&*journal, &LogPosition::default()).await;
    assert_eq!((&empty.end, empty.coverage), (&LogPosition::default(), LogCoverage::ReachesEnd));

    append_with_summary(&*journal, 0, waiting.clone()).await;
    let first = read_log(&*journal, &empty.end).await;
    assert_eq!(first.entries, [log_entry(id, 0, 1, CommitKind::LiveChange)]);

    append_one_by_one(&*journal, id, 1..3).await;
    let second = read_log(&*journal, &first.end).await;
    assert_eq!(second.entries, [log_entry(id, 1, 3, CommitKind::PlainMessages)]);

    append_with_summary(&*journal, 3, in_phase(resolved_phase(), waiting)).await;
    let third = read_log(&*journal, &second.end).await;
    assert_eq!(third.entries, [log_entry(id, 3, 4, CommitKind::Change)]);
    assert_eq!(third.coverage, LogCoverage::ReachesEnd);
    assert_eq!(third.end, read_log_end(&*journal).await);

    let idle = read_log(&*journal, &third.end).await;
    assert_eq!(idle, LogPage { entries: Vec::new(), ..third });
}

pub async fn log_leaves_out_rejected_appends_and_other_writes(subject: &mut dyn JournalSubject) {
    let journal = subject.journal();
    let rejected = single_record_append(new_conversation_id(), 0, 5);
    let id = new_conversation_id();
    let stored = Append { site: site_id("two"), ..single_record_append(id, 0, 0) };

    join_all([rejected.clone(), stored].map(|append| journal.append(append))).await;
    let page = read_log(&*journal, &LogPosition::default()).await;
    let entry = LogEntry { site: site_id("two"), ..log_entry(id, 0, 1, CommitKind::PlainMessages) };
    assert_eq!(page.entries, [entry]);

    assert_ne!(journal.append(rejected).await, AppendOutcome::Ok);
    journal.save_read_cursors(vec![(id, ReadCursors::default())]).await.expect("saved");
    assert_eq!(read_log_end(&*journal).await, page.end);
}

pub async fn long_log_is_read_in_pages(subject: &mut dyn JournalSubject) {
    let journal = subject.journal();
    let site = site_id(&"s".repeat(64));
    let other_site = site_id(&"t".repeat(64));
    // Entries whose sites alternate take 90 bytes, so these do not fit a page even in two tracks.
    let ids: Vec<_> = (0..16_000).map(|_| new_conversation_id()).collect();
    for chunk in ids.chunks(1_000) {
        let appends = chunk.iter().zip([&site, &other_site].into_iter().cycle());
        let appends = appends.map(|(id, site)| {
            journal.append(Append { site: site.clone(), ..single_record_append(*id, 0, 0) })
        });
        assert!(join_all(appends).await.iter().all(|outcome| *outcome == AppendOutcome::Ok));
    }

    let mut page = read_log(&*journal, &LogPosition::default()).await;
    assert_eq!(page.coverage, LogCoverage::HasMore);
    let mut logged = Vec::new();
    while page.coverage == LogCoverage::HasMore {
        logged.extend(page.entries.iter().map(|entry| entry.conversation));
        page = read_log(&*journal, &page.end).await;
    }
    logged.extend(page.entries.iter().map(|entry| entry.conversation));

    assert_eq!(page.coverage, LogCoverage::ReachesEnd);
    assert_eq!(logged.len(), ids.len());
    assert_eq!(BTreeSet::from_iter(logged), BTreeSet::from_iter(ids));
}

pub async fn logged_events_can_be_read_at_once(subject: &mut dyn JournalSubject) {
    const LAST_HEAD: u32 = 100;
    let journal = subject.journal();
    let id = new_conversation_id();

    let following = async {
        let mut position = LogPosition::default();
        let mut head = 0;
        while head < LAST_HEAD {
            let page = read_log(&*journal, &position).await;
            assert_ne!(page.coverage, LogCoverage::Outside);
            head = page.entries.first().map_or(head, |entry| entry.head.get());
            assert!(read_all_seqs(&*journal, id).await.len() >= head as usize);
            position = page.end;
        }
    };
    tokio::join!(append_one_by_one(&*journal, id, 0..LAST_HEAD), following);
}

pub async fn position_of_another_history_is_outside_the_log(subject: &mut dyn JournalSubject) {
    let journal = subject.journal();
    append_first_records(&*journal, new_conversation_id(), 1).await;
    let end = read_log_end(&*journal).await;
    let (&track, &mark) = end.0.first_key_value().expect("a row");

    for marked in [
        (track, LogMark { token: mark.token + 1, ..mark }),
        (track, LogMark { number: mark.number + 1, ..mark }),
        (track + 1, mark),
    ] {
        let page = read_log(&*journal, &LogPosition([marked].into())).await;

        assert_eq!(page.coverage, LogCoverage::Outside, "{marked:?}");
        assert!(page.entries.is_empty());
        assert_eq!(page.end, end);
    }
}

pub async fn trimming_keeps_young_rows_and_the_last_old_one(subject: &mut dyn JournalSubject) {
    let id = new_conversation_id();
    let journal = subject.journal();
    append_one_by_one(&*journal, id, 0..1).await;
    let early = read_log_end(&*journal).await;
    // SQLite needs two steps for these.
    append_one_by_one(&*journal, id, 1..140).await;
    let late = read_log_end(&*journal).await;

    assert_eq!(journal.trim_commit_log(Duration::from_secs(3_600)).await, Ok(false));
    assert_eq!(read_log(&*journal, &early).await.coverage, LogCoverage::ReachesEnd);

    while journal.trim_commit_log(Duration::ZERO).await.expect("writable") {}
    drop(journal);
    subject.shut_down_and_reopen_journal(JournalShutdown::Abrupt).await;
    let journal = subject.journal();
    for trimmed in [LogPosition::default(), early] {
        assert_eq!(read_log(&*journal, &trimmed).await.coverage, LogCoverage::Outside);
    }

    append_one_by_one(&*journal, id, 140..142).await;
    let page = read_log(&*journal, &late).await;
    assert_eq!(page.entries, [log_entry(id, 140, 142, CommitKind::PlainMessages)]);
}
