//! Runs the conformance suite on a real server, and tests what only PostgreSQL does.

use super::PostgresJournal;
use super::append_queue::{AppendQueue, MAX_GROUP_APPENDS, MAX_QUEUED_APPENDS};
use super::key_index::LAST_EARLY_SEQ;
use super::queued_append::QueuedAppend;
use crate::conformance::sample_data::{
    all_records_query, dedup_key, new_conversation_id, single_record_append,
};
use crate::conformance::{JournalShutdown, JournalSubject};
use crate::journal::{
    Append, AppendOutcome, ConversationListQuery, Journal, PayloadReplacement, RecordPageQuery,
    Snapshot,
};
use crate::postgres::connection_pool::PostgresPool;
use crate::postgres::{PostgresSettings, test_database};
use async_trait::async_trait;
use bytes::Bytes;
use frontdesk_conversation::commit_log::{LogCoverage, LogPage, LogPosition};
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::{ConversationId, Epoch, Seq};
use frontdesk_core::time::Timestamp;
use futures::future::join_all;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

fn with_two_append_connections(database: PostgresSettings) -> PostgresSettings {
    PostgresSettings { url: database.url, append_connections: 2, ..Default::default() }
}

async fn create_empty_database() -> PostgresSettings {
    with_two_append_connections(test_database::create_empty_database().await)
}

struct PostgresJournalSubject {
    settings: PostgresSettings,
    journal: Option<Arc<PostgresJournal>>,
}

impl PostgresJournalSubject {
    async fn new() -> Self {
        let settings = create_empty_database().await;
        Self { journal: Some(open_journal(&settings).await), settings }
    }
}

async fn open_journal(settings: &PostgresSettings) -> Arc<PostgresJournal> {
    Arc::new(PostgresJournal::open(settings).await.expect("the journal opens"))
}

#[async_trait]
impl JournalSubject for PostgresJournalSubject {
    fn journal(&self) -> Arc<dyn Journal> {
        self.journal.clone().expect("the store is open between calls")
    }

    async fn shut_down_and_reopen_journal(&mut self, ending: JournalShutdown) {
        let journal = self.journal.take().expect("the store is open between calls");
        if ending == JournalShutdown::Orderly {
            journal.close().await;
        }
        drop(Arc::into_inner(journal).expect("the test dropped its clones"));
        self.journal = Some(open_journal(&self.settings).await);
    }
}

crate::journal_conformance!(PostgresJournalSubject::new().await);

/// The appends are queued before the worker runs, so they form one group.
#[tokio::test]
async fn rejected_value_fails_only_its_own_append() {
    let settings = create_empty_database().await;
    let journal = open_journal(&PostgresSettings { append_connections: 1, ..settings }).await;
    let reject = "ALTER TABLE events ADD CHECK (position('rejected' IN records) = 0)";
    journal.pool.query_rows(reject, &[]).await.unwrap();
    for has_bystander in [true, false] {
        let id = new_conversation_id();
        let mut rejected = single_record_append(id, 1, 1);
        rejected.records[0].payload = Bytes::from_static(b"rejected");
        let mut appends = vec![single_record_append(id, 1, 0), rejected];
        appends.extend(has_bystander.then(|| single_record_append(new_conversation_id(), 1, 0)));
        let mut outcomes = join_all(appends.into_iter().map(|append| journal.append(append))).await;
        assert!(matches!(outcomes.remove(1), AppendOutcome::Unavailable(_)));
        assert!(outcomes.iter().all(|outcome| *outcome == AppendOutcome::Ok), "{outcomes:?}");
    }
}

#[tokio::test]
async fn snapshot_of_lost_events_never_becomes_valid() {
    let journal = open_journal(&create_empty_database().await).await;
    let id = new_conversation_id();
    assert_eq!(journal.append(single_record_append(id, 1, 0)).await, AppendOutcome::Ok);
    let lost_state = Snapshot { seq: Seq::new(2), payload: Bytes::from_static(b"lost") };
    journal.save_snapshot(id, lost_state).await.unwrap();
    assert_eq!(journal.append(single_record_append(id, 1, 1)).await, AppendOutcome::Ok);
    assert_eq!(journal.load_conversation(id).await.unwrap().unwrap().snapshot, None);
}

#[tokio::test]
async fn long_queries_have_their_own_connections() {
    let settings = create_empty_database().await;
    let mut journal = PostgresJournal::open(&settings).await.unwrap();
    let unreachable = PostgresSettings { url: "postgresql://x@127.0.0.1:1/x".into(), ..settings };
    journal.pool = PostgresPool::new("test", &unreachable, 1).unwrap();
    let site = "one".parse().unwrap();
    let list = ConversationListQuery::ChangedSince {
        site,
        changed_since: Timestamp::ZERO,
        after_id: None,
    };
    assert!(journal.list_conversation_summaries(list, 1).await.is_ok());
    let page = all_records_query(new_conversation_id());
    assert!(journal.scan_record_page(page.clone()).await.is_ok());
    assert!(journal.read_record_page(page).await.is_err());
    assert!(journal.read_commit_log(&LogPosition::default()).await.is_err());
}

#[tokio::test]
async fn quiet_site_is_in_the_next_group_although_another_fills_the_queue() {
    let queue = AppendQueue::new(Duration::ZERO);
    let push_append = |site: &str| {
        let append = single_record_append(new_conversation_id(), 1, 0);
        let append = Append { site: site.parse().unwrap(), ..append };
        queue.push_append(QueuedAppend::new(append, tokio::sync::oneshot::channel().0))
    };
    assert_eq!((0..).take_while(|_| push_append("busy").is_ok()).count(), MAX_QUEUED_APPENDS);
    assert_eq!(push_append("quiet"), Ok(()));
    let group = queue.wait_and_take_group().await.unwrap();
    assert!(group.into_appends().any(|queued| queued.append.site.as_str() == "quiet"));
}

#[tokio::test(start_paused = true)]
async fn group_waits_only_if_it_is_small_and_follows_another() {
    let interval = Duration::from_millis(5);
    let queue = AppendQueue::new(interval);
    let time_until_group_of = async |count: usize| {
        for _ in 0..count {
            let append = single_record_append(new_conversation_id(), 1, 0);
            let reply = tokio::sync::oneshot::channel().0;
            queue.push_append(QueuedAppend::new(append, reply)).unwrap();
        }
        let started_at = tokio::time::Instant::now();
        assert_eq!(queue.wait_and_take_group().await.unwrap().append_count(), count);
        started_at.elapsed()
    };
    assert_eq!(time_until_group_of(1).await, Duration::ZERO);
    assert_eq!(time_until_group_of(2).await, interval);
    assert_eq!(time_until_group_of(MAX_GROUP_APPENDS).await, Duration::ZERO);
    tokio::time::advance(interval).await;
    assert_eq!(time_until_group_of(1).await, Duration::ZERO);
}

fn message_append(conversation: ConversationId, epoch: u64, head: u32, id: &str) -> Append {
    let mut append = single_record_append(conversation, epoch, head);
    append.records[0].dedup_key = Some(dedup_key(1, id));
    append
}

/// The head is the same again, but a failover has replaced the last message with another one.
#[tokio::test]
async fn duplicates_are_found_by_stored_keys_after_a_loss() {
    let settings = create_empty_database().await;
    let first = open_journal(&settings).await;
    let second = open_journal(&settings).await;
    let id = new_conversation_id();
    assert_eq!(first.append(message_append(id, 1, 0, "kept")).await, AppendOutcome::Ok);
    assert_eq!(first.append(message_append(id, 1, 1, "lost")).await, AppendOutcome::Ok);
    first.pool.query_rows("DELETE FROM events WHERE seq > 1", &[]).await.unwrap();
    assert_eq!(second.append(message_append(id, 2, 1, "new")).await, AppendOutcome::Ok);
    let repeated = first.append(message_append(id, 3, 2, "new")).await;
    assert_eq!(repeated, AppendOutcome::Duplicate(Seq::new(2)));
    assert_eq!(first.append(message_append(id, 3, 2, "lost")).await, AppendOutcome::Ok);
}

#[tokio::test]
async fn early_and_late_keys_of_a_long_conversation_are_found() {
    let settings = create_empty_database().await;
    let writer = open_journal(&settings).await;
    let successor = open_journal(&settings).await;
    let id = new_conversation_id();
    let last_early = LAST_EARLY_SEQ.get();
    let head = last_early + 200;
    let message = |head, seq: u32| message_append(id, 1, head, &seq.to_string());
    let outcomes = join_all((0..head).map(|head| writer.append(message(head, head + 1)))).await;
    assert!(outcomes.iter().all(|outcome| *outcome == AppendOutcome::Ok));

    for journal in [&writer, &successor] {
        for seq in [1, last_early, last_early + 1, head] {
            let repeated = message(head, seq);
            let key = repeated.records[0].dedup_key.clone().unwrap();
            assert_eq!(journal.append(repeated).await, AppendOutcome::Duplicate(Seq::new(seq)));
            assert_eq!(journal.find_seq_by_dedup_key(id, &key).await, Ok(Some(Seq::new(seq))));
        }
    }
    assert_eq!(successor.append(message(head, head + 1)).await, AppendOutcome::Ok);
}

#[tokio::test]
async fn concurrent_erasure_steps_in_one_row_keep_each_other() {
    let journal = open_journal(&create_empty_database().await).await;
    let conversation = new_conversation_id();
    join_all((0..2).map(|head| journal.append(single_record_append(conversation, 1, head)))).await;
    assert_eq!(journal.pool.query_rows("SELECT 1 FROM events", &[]).await.unwrap().len(), 1);

    for round in 0..10 {
        let payload = Bytes::from(format!("erased {round}"));
        let steps = (0..2).map(|after| {
            let after = Seq::new(after);
            let payloads = vec![payload.clone()];
            journal.replace_payloads(PayloadReplacement { conversation, after, payloads })
        });
        assert!(join_all(steps).await.iter().all(Result::is_ok));
        let query = all_records_query(conversation);
        let page = journal.read_record_page(query).await.unwrap();
        assert!(page.records.iter().all(|record| record.payload == payload), "{page:?}");
    }
}

/// Each commit lingers after it has written its row, so that the writers need several tracks.
#[tokio::test]
async fn concurrent_writers_hide_no_commit_from_a_reader_of_the_log() {
    const APPENDS: u32 = 20;
    let settings = create_empty_database().await;
    let journal =
        open_journal(&PostgresSettings { append_connections: 4, ..settings.clone() }).await;
    let linger = "CREATE FUNCTION linger() RETURNS trigger LANGUAGE plpgsql AS
            'BEGIN PERFORM pg_sleep(random() / 25); RETURN NULL; END';
        CREATE TRIGGER linger AFTER INSERT ON commit_log EXECUTE FUNCTION linger()";
    test_database::execute_sql(&settings, linger).await.unwrap();
    let ids: Vec<_> = (0..32).map(|_| new_conversation_id()).collect();

    let journal = &*journal;
    let writing = join_all(ids.iter().map(|id| async move {
        for head in 0..APPENDS {
            assert_eq!(journal.append(single_record_append(*id, 0, head)).await, AppendOutcome::Ok);
        }
    }));
    let reading = async {
        let mut position = LogPosition::default();
        let mut heads = BTreeMap::new();
        while heads.values().sum::<u32>() < APPENDS * ids.len() as u32 {
            let page = journal.read_commit_log(&position).await.unwrap();
            assert_eq!(page.coverage, LogCoverage::ReachesEnd);
            for entry in page.entries {
                let known_head = heads.insert(entry.conversation, entry.head.get());
                assert_eq!(known_head.unwrap_or(0), entry.after.get());
            }
            position = page.end;
        }
        position
    };
    let both = async { tokio::join!(writing, reading) };
    let (_, end) = tokio::time::timeout(Duration::from_secs(120), both).await.unwrap();

    assert!(end.0.len() > 1, "{end:?}");
}

/// Two processes, one of which does not know that it has lost the shard.
#[tokio::test]
async fn queued_appends_of_former_owner_are_fenced() {
    let settings = create_empty_database().await;
    let old = open_journal(&settings).await;
    let new = open_journal(&settings).await;
    let id = new_conversation_id();
    old.claim_shards(&[(ShardId::of_conversation(id), Epoch::new(1))]).await.unwrap();

    let old_owner_appends: Vec<_> =
        (0..500).map(|head| old.append(single_record_append(id, 1, head))).collect();
    new.claim_shards(&[(ShardId::of_conversation(id), Epoch::new(2))]).await.unwrap();
    let head = new.load_conversation(id).await.unwrap().map_or(0, |loaded| {
        loaded.page_after_snapshot.records.last().map_or(0, |record| record.seq.get())
    });
    assert_eq!(new.append(single_record_append(id, 2, head)).await, AppendOutcome::Ok);

    let outcomes = join_all(old_owner_appends).await;
    let stored_count = outcomes.iter().filter(|o| **o == AppendOutcome::Ok).count();
    assert_eq!(stored_count as u32, head, "the old owner stored something after the claim");
    let fenced = AppendOutcome::Fenced { epoch: Epoch::new(2) };
    assert!(outcomes[stored_count..].iter().all(|outcome| *outcome == fenced));
}

/// The server dies repeatedly under load. Acknowledged appends are kept, and refused ones are not
/// stored.
#[tokio::test]
async fn server_crash_keeps_acknowledged_appends() {
    let mut server = test_database::start_server();
    let database = test_database::create_empty_database_on(&server).await;
    let journal = open_journal(&with_two_append_connections(database)).await;
    let ids: Vec<_> = (0..8).map(|_| new_conversation_id()).collect();
    let mut heads = vec![0_u32; ids.len()];
    for _ in 0..3 {
        let log_before = read_log_until_available(&journal, &LogPosition::default()).await;
        let pending_appends: Vec<_> = ids
            .iter()
            .zip(&heads)
            .flat_map(|(id, head)| {
                (*head..head + 400).map(|head| single_record_append(*id, 1, head))
            })
            .map(|append| journal.append(append))
            .collect();

        // Lets the appends begin, so that the server dies in the middle.
        tokio::task::yield_now().await;
        let outcomes = tokio::spawn(join_all(pending_appends));
        tokio::time::sleep(Duration::from_millis(15)).await;
        server.kill_server();
        let outcomes = outcomes.await.unwrap();
        server.restart_server().unwrap();

        for (n, conversation_outcomes) in outcomes.chunks(400).enumerate() {
            let head = read_head_until_available(&journal, ids[n]).await;
            let stored_count = (head - heads[n]) as usize;
            let is_ok = |o: &AppendOutcome| *o == AppendOutcome::Ok;
            let acknowledged = conversation_outcomes.iter().filter(|o| is_ok(o)).count();
            assert!(
                stored_count >= acknowledged,
                "{acknowledged} acknowledged, but only {stored_count} stored"
            );

            let is_rejected =
                |o: &AppendOutcome| !is_ok(o) && !matches!(o, AppendOutcome::Unknown(_));
            assert!(
                !conversation_outcomes[..stored_count].iter().any(is_rejected),
                "a refused append was stored"
            );
            heads[n] = head;
        }

        let log_after = read_log_until_available(&journal, &log_before.end).await;
        assert_ne!(log_after.coverage, LogCoverage::Outside);
        assert_ne!(log_after.database_run, log_before.database_run);
    }
}

async fn read_head_until_available(journal: &PostgresJournal, id: ConversationId) -> u32 {
    let query = RecordPageQuery { limit: 1, backwards: true, ..all_records_query(id) };
    loop {
        match journal.read_record_page(query.clone()).await {
            Ok(page) => return page.records.last().map_or(0, |record| record.seq.get()),
            Err(_) => tokio::time::sleep(Duration::from_millis(50)).await,
        }
    }
}

async fn read_log_until_available(journal: &PostgresJournal, after: &LogPosition) -> LogPage {
    loop {
        match journal.read_commit_log(after).await {
            Ok(page) => return page,
            Err(_) => tokio::time::sleep(Duration::from_millis(50)).await,
        }
    }
}
