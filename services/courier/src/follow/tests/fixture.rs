//! Followers on SQLite with fake conversations. Time moves only when a test waits.
//!
//! A command returns the commit that `sessions` would push. A test that does not push it has lost
//! the push. A follower is handed to a test just after a round, so its next one is a second away.

use super::recorder::Recorder;
use crate::CourierContext;
use crate::channels::email::incoming::link_tests::build_context;
use crate::cursors::records::SubscriberCursor;
use crate::follow::{CourierJob, Follower, Subscriber};
use crate::shared::store::CourierStore;
use async_trait::async_trait;
use frontdesk_conversation::commit_log::{CommitKind, LogEntry};
use frontdesk_conversation::{Command, Event, StartRequest};
use frontdesk_conversation_proto::encode_event;
use frontdesk_conversation_rpc::api::courier::{Courier as _, PushedCommit, PushedEvent};
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::format::DataFormat;
use frontdesk_core::ids::{ConversationId, Epoch, Seq, SiteId};
use frontdesk_core::principal::{Origin, UserRole};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_fakes::{FakeRoles, TestSite};
use frontdesk_desk_store::desk::Row;
use frontdesk_desk_store::sql;
use frontdesk_fakes::{
    Fault, TestClock, at_second, conversation_id, demo_site, new_message, start_request,
    test_principal,
};
use frontdesk_rpc::{ApiError, ShardHost as _, ShardOwnership};
use frontdesk_runtime::changes::ChangeTopic;
use parking_lot::Mutex;
use std::cell::Cell;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;
use tokio_util::sync::CancellationToken;
use uuid::Uuid;

/// The delay of plain messages for lists and email, and the shortest one for `Pace::WhenQuiet`.
pub(super) const DELAY_SECS: u64 = 3;
/// The first message of each chat.
pub(super) const FIRST_TEXT: &str = "Hello";
const TIME_STEP: Duration = Duration::from_millis(50);
const MAX_TIME_STEPS: u32 = 6_000;
/// More than a follower sends in a row, even at its start.
const QUERIES_UNTIL_SETTLED: u32 = 32;

pub(super) struct TestJob {
    store: CourierStore,
    subscribers: Mutex<Vec<Arc<Recorder>>>,
    pub(super) running_singletons: AtomicUsize,
    pub(super) live_entries: Mutex<Vec<LogEntry>>,
    /// The rows that removed subscribers had when they were finished.
    pub(super) left_rows: Mutex<Vec<SubscriberCursor>>,
}

impl TestJob {
    fn new(store: &CourierStore, subscribers: &[&Arc<Recorder>]) -> Arc<Self> {
        Arc::new(Self {
            store: store.clone(),
            subscribers: Mutex::new(subscribers.iter().copied().cloned().collect()),
            running_singletons: AtomicUsize::new(0),
            live_entries: Mutex::default(),
            left_rows: Mutex::default(),
        })
    }

    /// Leaves out stuck cursors.
    async fn list_rows(&self, site: &SiteId, name: &str) -> Vec<SubscriberCursor> {
        let end_of_time = Timestamp::from_millis(u64::MAX);
        self.store.list_due_cursors(site, name, end_of_time, u32::MAX).await.unwrap()
    }
}

#[async_trait]
impl CourierJob for TestJob {
    fn subscribers_of_site(&self, _: &Arc<SiteConfig>) -> Vec<Arc<dyn Subscriber>> {
        self.subscribers.lock().iter().map(|one| one.clone() as Arc<dyn Subscriber>).collect()
    }

    async fn finish_subscriber(&self, site: &SiteId, name: &str) -> Result<(), ApiError> {
        let rows = self.list_rows(site, name).await;
        self.left_rows.lock().extend(rows);
        Ok(())
    }

    fn observe_live_chats(&self, entries: &[LogEntry]) {
        self.live_entries.lock().extend_from_slice(entries);
    }

    async fn run_singleton(&self, stop: CancellationToken) {
        self.running_singletons.fetch_add(1, Ordering::Relaxed);
        stop.cancelled().await;
        self.running_singletons.fetch_sub(1, Ordering::Relaxed);
    }
}

pub(super) struct Fixture {
    pub(super) roles: FakeRoles,
    pub(super) context: CourierContext,
    pub(super) site: SiteId,
    pub(super) job: Arc<TestJob>,
    started_chats: Cell<u128>,
    /// Dropping it ends a blocking task. While that runs, the paused clock does not skip ahead
    /// during calls to the database's thread.
    _clock_brake: std::sync::mpsc::SyncSender<()>,
    _folder: tempfile::TempDir,
}

impl Fixture {
    pub(super) async fn new(subscribers: &[&Arc<Recorder>]) -> Self {
        frontdesk_rpc::learn_active_format(DataFormat::SECOND);
        let (clock_brake, released) = std::sync::mpsc::sync_channel::<()>(1);
        tokio::task::spawn_blocking(move || released.recv());
        let clock = TestClock::running_from(at_second(1_800_000_000));
        let (mut context, roles, folder) = build_context(clock);
        *roles.sessions.lists_lag_behind_messages.lock() = true;
        *roles.sessions.page_length.lock() = 70;
        Arc::make_mut(&mut context.settings).check_secs = DELAY_SECS;

        let fixture = Self {
            job: TestJob::new(&context.store, &[]),
            roles,
            context,
            site: demo_site(),
            started_chats: Cell::new(0),
            _clock_brake: clock_brake,
            _folder: folder,
        };
        fixture.store_subscribers(subscribers).await;
        fixture
    }

    /// Stores a new version of the site, which has these subscribers. No follower hears of it.
    pub(super) async fn store_subscribers(&self, subscribers: &[&Arc<Recorder>]) {
        *self.job.subscribers.lock() = subscribers.iter().copied().cloned().collect();
        let store = &self.context.store;
        let version = store.find_site(&self.site).await.unwrap().map_or(0, |site| site.version);
        store.put_site_if_unchanged(TestSite::default().config, version).await.unwrap();
    }

    pub(super) async fn configure_subscribers(&self, subscribers: &[&Arc<Recorder>]) {
        self.store_subscribers(subscribers).await;
        self.context.desk.change_feed().mark_changed(&self.site, ChangeTopic::Settings);
        self.settle().await;
    }

    pub(super) fn now(&self) -> Timestamp {
        self.context.clock.now()
    }

    pub(super) fn start_chat(&self) -> PushedCommit {
        self.start_chat_at(start_request("sales"), self.now())
    }

    /// The commit includes a first message, because only later ones are plain.
    pub(super) fn start_chat_at(&self, request: StartRequest, at: Timestamp) -> PushedCommit {
        self.started_chats.set(self.started_chats.get() + 1);
        let id = conversation_id(self.started_chats.get());
        for command in [Command::Start(Box::new(request)), new_message(FIRST_TEXT)] {
            self.roles.sessions.apply_command_at(id, &visitor_origin(), &command, at).unwrap();
        }
        self.build_commit(&self.roles.sessions.events(id), true)
    }

    pub(super) fn send_message(&self, id: ConversationId) -> PushedCommit {
        self.apply_command(id, &new_message("Are you there?"))
    }

    pub(super) fn apply_command(&self, id: ConversationId, command: &Command) -> PushedCommit {
        self.apply_command_at(id, command, self.now())
    }

    pub(super) fn apply_command_at(
        &self,
        id: ConversationId,
        command: &Command,
        at: Timestamp,
    ) -> PushedCommit {
        let origin = match command {
            Command::Erase { .. } | Command::RemoveMessage { .. } => Origin::System,
            _ => visitor_origin(),
        };
        let sessions = &self.roles.sessions;
        let earlier_events = sessions.events(id).len();
        sessions.apply_command_at(id, &origin, command, at).unwrap();

        let stores_summary = !matches!(command, Command::Send { .. });
        self.build_commit(&sessions.events(id)[earlier_events..], stores_summary)
    }

    /// The push of a further message, which a failover then takes out of the journal and its log.
    pub(super) fn build_commit_that_gets_lost(&self, id: ConversationId) -> PushedCommit {
        let last = self.roles.sessions.events(id).pop().unwrap();
        let message = Event { seq: last.seq.next(), previous_public_seq: last.seq, ..last };
        self.build_commit(&[message], false)
    }

    fn build_commit(&self, events: &[Event], stores_summary: bool) -> PushedCommit {
        let conversation = events[0].conversation;
        let summary = stores_summary.then(|| self.roles.sessions.summary(conversation));
        let entry = LogEntry {
            site: self.site.clone(),
            conversation,
            after: Seq::new(events[0].seq.get() - 1),
            head: events[events.len() - 1].seq,
            kind: CommitKind::of_commit(summary.as_ref()),
        };
        let events = events.iter().map(|event| PushedEvent {
            previous_public_seq: event.previous_public_seq,
            encoded_event: encode_event(event),
        });
        PushedCommit { entry, events: events.collect(), summary: summary.map(Arc::new) }
    }

    /// Returns when the follower has done all that needs no time.
    pub(super) async fn push(&self, follower: &Follower, commit: PushedCommit) -> PushedCommit {
        self.push_all(follower, std::slice::from_ref(&commit)).await;
        commit
    }

    pub(super) async fn push_all(&self, follower: &Follower, commits: &[PushedCommit]) {
        follower.observe_commits(commits.to_vec()).await.unwrap();
        self.settle().await;
    }

    /// It has all shards, and the subscribers of `job`.
    pub(super) async fn start_follower(&self) -> Arc<Follower> {
        self.start_follower_of_job(self.job.clone(), &all_shards()).await
    }

    /// Stands for another process, so it has subscribers of its own.
    pub(super) async fn start_other_follower(
        &self,
        subscribers: &[&Arc<Recorder>],
        shards: &[ShardId],
    ) -> Arc<Follower> {
        self.start_follower_of_job(TestJob::new(&self.context.store, subscribers), shards).await
    }

    async fn start_follower_of_job(&self, job: Arc<TestJob>, shards: &[ShardId]) -> Arc<Follower> {
        let jobs = vec![job as Arc<dyn CourierJob>];
        let follower =
            Follower::start_following(&self.context, jobs, ShardOwnership::owning_no_shards());
        self.acquire_shards(&follower, shards).await;
        follower
    }

    pub(super) async fn acquire_shards(&self, follower: &Follower, shards: &[ShardId]) {
        let shards = Vec::from_iter(shards.iter().map(|shard| (*shard, Epoch::new(1))));
        follower.acquire_shards(&shards).await.unwrap();
        self.settle().await;
        self.finish_next_round().await;
    }

    /// The only running follower never calls or stores anything again, because its next round hangs
    /// in its first step. Dropping it would not do, because its own tasks keep it alive.
    pub(super) async fn crash_follower(&self) {
        self.roles.calls.inject("read_commit_log", Fault::Hang);
        self.finish_next_round().await;
        self.roles.calls.heal();
    }

    /// The rows of the subscriber "prompt", except the stuck ones.
    pub(super) async fn list_rows(&self) -> Vec<SubscriberCursor> {
        self.job.list_rows(&self.site, "prompt").await
    }

    /// The rows of all subscribers.
    pub(super) async fn count_rows(&self) -> u64 {
        self.context.store.fetch_one(sql!("SELECT count(*) FROM cursors"), Row::read).await.unwrap()
    }

    pub(super) fn count_journal_reads(&self) -> usize {
        self.roles.calls.count("follow_event_page")
    }

    pub(super) async fn finish_next_round(&self) {
        let count_log_reads = || self.roles.calls.count("read_commit_log");
        let earlier_reads = count_log_reads();
        self.wait_until(async || count_log_reads() > earlier_reads).await;
        self.settle().await;
    }

    /// Fails if only the complete search for due rows, once a minute, could explain the call.
    pub(super) async fn wait_for_commit(&self, recorder: &Recorder, commit: &PushedCommit) {
        let deadline = self.now() + Millis::from_secs(20);
        self.wait_until(async || recorder.has_reached(commit) || self.now() > deadline).await;
        assert!(recorder.has_reached(commit), "not handled: {:?}", commit.entry);
    }

    pub(super) async fn wait_until(&self, is_reached: impl AsyncFn() -> bool) {
        for _ in 0..MAX_TIME_STEPS {
            if is_reached().await {
                return;
            }
            tokio::time::advance(TIME_STEP).await;
            self.wait_for_database().await;
        }
        panic!("the condition was not reached");
    }

    pub(super) async fn let_seconds_pass(&self, seconds: u64) {
        let end = self.now() + Millis::from_secs(seconds);
        self.wait_until(async || self.now() >= end).await;
    }

    /// Runs a future that needs the clock to move.
    pub(super) async fn run_with_time(&self, work: impl Future<Output = ()>) {
        tokio::select! {
            () = work => {}
            () = self.wait_until(async || false) => {}
        }
    }

    async fn settle(&self) {
        for _ in 0..QUERIES_UNTIL_SETTLED {
            tokio::task::yield_now().await;
            self.wait_for_database().await;
        }
    }

    /// The database's thread answers in order, so a follower has got its answer by then.
    async fn wait_for_database(&self) {
        self.context.store.list_site_versions().await.unwrap();
    }
}

fn visitor_origin() -> Origin {
    Origin::Client(test_principal(UserRole::Visitor, Uuid::max()))
}

pub(super) fn all_shards() -> Vec<ShardId> {
    ShardId::all().collect()
}

/// The events of both commits, and those between them.
pub(super) fn list_seqs(first: &PushedCommit, last: &PushedCommit) -> Vec<u32> {
    (first.entry.after.get() + 1..=last.entry.head.get()).collect()
}
