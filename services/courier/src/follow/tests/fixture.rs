//! A follower on SQLite with subscribers that record their calls. Time moves only when a test waits.

use crate::CourierContext;
use crate::email::incoming::link_tests::build_context;
use crate::follow::{
    BatchOutcome, CourierJob, EventBatch, Follower, NextCall, Pace, Subscriber, SubscriberProfile,
    SubscriberStart,
};
use async_trait::async_trait;
use frontdesk_core::conversation::Command;
use frontdesk_core::ids::ConversationId;
use frontdesk_core::principal::{Origin, UserRole};
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::site::SiteConfig;
use frontdesk_desk_fakes::{FakeRoles, TestSite};
use frontdesk_fakes::*;
use frontdesk_rpc::ShardOwnership;
use frontdesk_rpc::api::courier::{Courier as _, HeadNotice};
use frontdesk_runtime::changes::ChangeTopic;
use parking_lot::Mutex;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use uuid::Uuid;

pub(super) const MAX_CONCURRENCY: usize = 8;
/// Far more than any test waits, so that only a notice or a start explains a call.
pub(super) const RARE_CHECK_SECS: u64 = 3_600;
const TIME_STEP: Duration = Duration::from_millis(50);
const MAX_TIME_STEPS: u32 = 6_000;

type BatchAnswer = Box<dyn Fn(&EventBatch) -> BatchOutcome + Send>;

pub(super) struct Recorder {
    profile: SubscriberProfile,
    answer: Mutex<BatchAnswer>,
    /// The seqs before each new cursor.
    handled: Mutex<BTreeMap<ConversationId, Vec<u32>>>,
    pub(super) batches: Mutex<Vec<EventBatch>>,
    running: Mutex<BTreeSet<ConversationId>>,
    pub(super) most_running: AtomicUsize,
    /// Calls do not end while this is true.
    pub(super) is_held: watch::Sender<bool>,
}

impl Recorder {
    pub(super) fn new(name: &str, pace: Pace, start: SubscriberStart) -> Arc<Self> {
        let name = name.to_owned();
        let max_concurrency = MAX_CONCURRENCY;
        Arc::new(Self {
            profile: SubscriberProfile { name, kind: "webhook", pace, start, max_concurrency },
            answer: Mutex::new(Box::new(BatchOutcome::done)),
            handled: Mutex::default(),
            batches: Mutex::default(),
            running: Mutex::default(),
            most_running: AtomicUsize::new(0),
            is_held: watch::Sender::new(false),
        })
    }

    pub(super) fn answer_with(
        &self,
        answer: impl Fn(&EventBatch) -> BatchOutcome + Send + 'static,
    ) {
        *self.answer.lock() = Box::new(answer);
    }

    /// Fails in one conversation, without moving its cursor.
    pub(super) fn fail_in(&self, id: ConversationId, next: fn(&EventBatch) -> NextCall) {
        self.answer_with(move |batch| match batch.summary.id == id {
            true => BatchOutcome { cursor: batch.cursor, next: next(batch) },
            false => BatchOutcome::done(batch),
        });
    }

    pub(super) fn handled_seqs(&self, id: ConversationId) -> Vec<u32> {
        self.handled.lock().get(&id).cloned().unwrap_or_default()
    }

    pub(super) fn is_running(&self) -> bool {
        !self.running.lock().is_empty()
    }

    pub(super) fn has_reached(&self, notice: HeadNotice) -> bool {
        self.handled_seqs(notice.conversation).last() == Some(&notice.head.get())
    }
}

#[async_trait]
impl Subscriber for Recorder {
    fn profile(&self) -> SubscriberProfile {
        self.profile.clone()
    }

    async fn handle_events(&self, batch: &EventBatch) -> BatchOutcome {
        let id = batch.summary.id;
        assert!(self.running.lock().insert(id), "two calls for one conversation");
        self.most_running.fetch_max(self.running.lock().len(), Ordering::Relaxed);
        tokio::time::sleep(TIME_STEP).await;
        self.is_held.subscribe().wait_for(|is_held| !is_held).await.unwrap();
        self.running.lock().remove(&id);
        let outcome = self.answer.lock()(batch);
        let handled = batch.cursor.get() + 1..=outcome.cursor.get();
        self.handled.lock().entry(id).or_default().extend(handled);
        self.batches.lock().push(batch.clone());
        outcome
    }
}

#[derive(Default)]
pub(super) struct TestJob {
    subscribers: Mutex<Vec<Arc<Recorder>>>,
    pub(super) running_singletons: AtomicUsize,
}

#[async_trait]
impl CourierJob for TestJob {
    fn subscribers_of_site(&self, _: &Arc<SiteConfig>) -> Vec<Arc<dyn Subscriber>> {
        self.subscribers.lock().iter().map(|r| r.clone() as Arc<dyn Subscriber>).collect()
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
    pub(super) job: Arc<TestJob>,
    /// Dropping it ends a blocking task. While that runs, the paused clock does not skip ahead
    /// during calls to the database's thread.
    _clock_brake: std::sync::mpsc::SyncSender<()>,
    _folder: tempfile::TempDir,
}

impl Fixture {
    pub(super) async fn new(check_secs: u64, subscribers: &[&Arc<Recorder>]) -> Self {
        let (clock_brake, released) = std::sync::mpsc::sync_channel::<()>(1);
        tokio::task::spawn_blocking(move || released.recv());
        let clock = TestClock::running_from(at_second(1_800_000_000));
        let (mut context, roles, folder) = build_context(clock);
        *roles.sessions.lists_lag_behind_messages.lock() = true;
        Arc::make_mut(&mut context.settings).check_secs = check_secs;
        let job = Arc::default();
        let fixture = Self { roles, context, job, _clock_brake: clock_brake, _folder: folder };
        fixture.configure_subscribers(subscribers).await;
        fixture
    }

    /// Stores a new version of the site, which has these subscribers.
    pub(super) async fn configure_subscribers(&self, subscribers: &[&Arc<Recorder>]) {
        *self.job.subscribers.lock() = subscribers.iter().copied().cloned().collect();
        let store = &self.context.store;
        let version = store.find_site(&demo_site()).await.unwrap().map_or(0, |s| s.version);
        store.put_site_if_unchanged(TestSite::default().config, version).await.unwrap();
        self.context.desk.change_feed().mark_changed(&demo_site(), ChangeTopic::Settings);
    }

    pub(super) fn now(&self) -> Timestamp {
        self.context.clock.now()
    }

    pub(super) fn start_chat(&self, at: Timestamp) -> HeadNotice {
        let id = ConversationId::from_uuid(Uuid::now_v7());
        self.apply_command(id, &Command::Start(Box::new(start_request("sales"))), at)
    }

    pub(super) fn send_message(&self, id: ConversationId, at: Timestamp) -> HeadNotice {
        self.apply_command(id, &new_message("Hello"), at)
    }

    /// Returns the notice that the conversation's owner would send.
    pub(super) fn apply_command(
        &self,
        id: ConversationId,
        command: &Command,
        at: Timestamp,
    ) -> HeadNotice {
        let origin = match command {
            Command::Erase { .. } => Origin::System,
            _ => Origin::Client(test_principal(UserRole::Visitor, Uuid::max())),
        };
        self.roles.sessions.apply_command_at(id, &origin, command, at).unwrap();
        let changes_summary = !matches!(command, Command::Send { .. });
        let is_start = matches!(command, Command::Start(_));
        HeadNotice {
            changes_summary,
            is_start,
            ..HeadNotice::of_summary(&self.roles.sessions.summary(id))
        }
    }

    /// Returns when all subscribers have caught up.
    pub(super) async fn start_follower(&self) -> Arc<Follower> {
        let jobs = vec![self.job.clone() as Arc<dyn CourierJob>];
        let owned_shards = ShardOwnership::owning_all_shards();
        let follower = Follower::start_following(&self.context, jobs, owned_shards);
        self.wait_for_catch_up().await;
        follower
    }

    pub(super) async fn wait_for_catch_up(&self) {
        let site = demo_site();
        let subscribers = self.job.subscribers.lock().clone();
        for subscriber in subscribers {
            let has_caught_up =
                || self.context.cursors.has_caught_up(&site, &subscriber.profile.name);
            self.wait_until(async || has_caught_up().await == Ok(true)).await;
        }
    }

    /// Waits until the subscriber has no due cursor left, so its last results are stored.
    pub(super) async fn wait_for_stored_cursors(&self, name: &str) {
        let store = &self.context.store;
        let site = demo_site();
        let due = || store.list_due_cursors(&site, name, self.now(), 1);
        self.wait_until(async || due().await == Ok(vec![])).await;
    }

    pub(super) async fn wait_until(&self, is_reached: impl AsyncFn() -> bool) {
        for _ in 0..MAX_TIME_STEPS {
            if is_reached().await {
                return;
            }
            self.advance_one_step().await;
        }
        panic!("the condition was not reached");
    }

    pub(super) async fn let_time_pass(&self, duration: Duration) {
        let end = Instant::now() + duration;
        self.wait_until(async || Instant::now() >= end).await;
    }

    /// Runs a future that needs the clock to move.
    pub(super) async fn run_with_time(&self, work: impl Future<Output = ()>) {
        tokio::select! {
            () = work => {}
            () = self.wait_until(async || false) => {}
        }
    }

    async fn advance_one_step(&self) {
        tokio::time::advance(TIME_STEP).await;
        // The database's thread answers in order, so the clock cannot run away from it.
        self.context.store.list_site_versions().await.unwrap();
    }
}

pub(super) async fn send_notice(follower: &Follower, notice: HeadNotice) -> HeadNotice {
    follower.notice_new_heads(&demo_site(), vec![notice]).await.unwrap();
    notice
}
