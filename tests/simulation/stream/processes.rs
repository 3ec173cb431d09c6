//! `sessions`, the couriers and the network between them. Each process has a runtime of its own, so
//! that dropping it is a crash. The runtimes take turns on one thread, each for one tick.

use crate::memory_journal::MemoryJournal;
use crate::simulated_time_and_randomness::{elapsed_ms, set_elapsed_ms};
use crate::stream::receiver::WEBHOOK_NAMES;
use crate::stream::traffic::SITE_NAMES;
use async_trait::async_trait;
use frontdesk_bus::LocalBus;
use frontdesk_conversation::CommandEnvelope;
use frontdesk_conversation_rpc::api::courier::{Courier, PushedCommit};
use frontdesk_conversation_rpc::api::sessions::ConversationOwner as _;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::{ConversationId, Epoch};
use frontdesk_core::time::Timestamp;
use frontdesk_courier::{CourierDeps, CourierSettings, RunningCourier, start_courier};
use frontdesk_desk_core::conversations::search::IndexQuery;
use frontdesk_desk_core::integrations::webhooks::{EncryptedWebhookKey, WebhookConfig};
use frontdesk_desk_fakes::FakeRoles;
use frontdesk_desk_rpc::assistant::AbsentAssistant;
use frontdesk_desk_rpc::desk::Desk;
use frontdesk_desk_rpc::visitor_data::VisitorData;
use frontdesk_desk_store::attachments::LocalAttachments;
use frontdesk_desk_store::conformance::desk::sample_site;
use frontdesk_desk_store::desk::DeskDatabase;
use frontdesk_rpc::{ApiError, ShardOwnership};
use frontdesk_runtime::clock::SystemClock;
use frontdesk_sessions::{SessionsDeps, SessionsService, SessionsSettings};
use frontdesk_store::sqlite::DataFolder;
use frontdesk_wiring::schemas_of_roles;
use parking_lot::Mutex;
use serde_json::json;
use std::collections::{BTreeMap, BTreeSet};
use std::error::Error;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::runtime::Runtime;
use tokio::task::JoinHandle;
use tokio::time::sleep;

pub(crate) const COURIER_COUNT: usize = 3;
pub(crate) const TICK_MS: u64 = 20;
/// The deadline of a real push.
pub(crate) const MAX_PUSH_DELAY_MS: u64 = 2_000;
/// Lists see plain messages after this time, so that it passes often within a run.
const CHECK_SECS: u64 = 5;

/// The commits that `sessions` has pushed during this tick.
#[derive(Default)]
struct SentPushes(Mutex<Vec<PushedCommit>>);

#[async_trait]
impl Courier for SentPushes {
    async fn observe_commits(&self, commits: Vec<PushedCommit>) -> Result<(), ApiError> {
        self.0.lock().extend(commits);
        Ok(())
    }
}

struct CourierProcess {
    courier: RunningCourier,
    runtime: Runtime,
}

pub(crate) struct StreamCluster {
    pub(crate) journal: Arc<MemoryJournal>,
    pub(crate) database: DeskDatabase,
    /// These couriers cannot reach `sessions`.
    pub(crate) cut_off: BTreeSet<usize>,
    couriers: BTreeMap<usize, CourierProcess>,
    /// The placement by which pushes are sent. A courier may believe in another one.
    owners: BTreeMap<ShardId, usize>,
    pushes: Arc<SentPushes>,
    files: Arc<LocalAttachments>,
    sessions: Arc<SessionsService>,
    pub(crate) sessions_runtime: Runtime,
}

impl StreamCluster {
    pub(crate) fn start(folder: &Path, journal: MemoryJournal) -> Result<Self, Box<dyn Error>> {
        let journal = Arc::new(journal);
        let pushes = Arc::new(SentPushes::default());
        let sessions_runtime = build_paused_runtime();
        let database = sessions_runtime.block_on(open_database_with_sites(folder))?;
        let sessions =
            sessions_runtime.block_on(start_sessions(journal.clone(), pushes.clone()))?;

        let owners = ShardId::all().map(|shard| (shard, usize::from(shard.get()) % COURIER_COUNT));
        let mut cluster = Self {
            journal,
            database,
            cut_off: BTreeSet::new(),
            couriers: BTreeMap::new(),
            owners: owners.collect(),
            pushes,
            files: Arc::new(LocalAttachments::open(folder.join("files"))?),
            sessions,
            sessions_runtime,
        };
        cluster.start_all_couriers();
        Ok(cluster)
    }

    /// Each gets the shards that the placement names.
    pub(crate) fn start_all_couriers(&mut self) {
        for number in 0..COURIER_COUNT {
            self.start_courier_without_shards(number);
            let shards = self.list_shards_of(number);
            self.assign_shards(number, &shards);
        }
    }

    pub(crate) fn start_courier_without_shards(&mut self, number: usize) {
        let runtime = build_paused_runtime();
        let settings = CourierSettings { check_secs: CHECK_SECS, ..CourierSettings::default() };
        let started = runtime.block_on(async { start_courier(self.connect_courier(), &settings) });

        let courier = started.expect("cannot start a courier");
        self.couriers.insert(number, CourierProcess { courier, runtime });
    }

    /// The subscribers read their sites from the database, so a fake desk is enough.
    fn connect_courier(&self) -> CourierDeps {
        let fakes = FakeRoles::new(Arc::new(SystemClock));
        CourierDeps {
            sessions: self.sessions.clone(),
            presence: fakes.presence.clone(),
            desk: <dyn Desk>::from_stand_in(fakes.desk.clone()),
            visitor_data: <dyn VisitorData>::from_stand_in(fakes.desk.clone()),
            assistant: Arc::new(AbsentAssistant),
            all_couriers: None,
            publish_to_gateways: Arc::new(|_| {}),
            store: self.database.clone(),
            files: self.files.clone(),
            clock: Arc::new(SystemClock),
            owned_shards: ShardOwnership::owning_no_shards(),
        }
    }

    pub(crate) fn kill_courier(&mut self, number: usize) {
        self.couriers.remove(&number);
    }

    /// A courier that has shards.
    pub(crate) fn draw_owner(&self) -> usize {
        let owners = Vec::from_iter(self.owners.values().copied());
        owners[rand::random_range(0..owners.len())]
    }

    pub(crate) fn list_shards_of(&self, number: usize) -> Vec<ShardId> {
        ShardId::all().filter(|shard| self.owners[shard] == number).collect()
    }

    /// Does not tell the former owner.
    pub(crate) fn assign_shards(&mut self, number: usize, shards: &[ShardId]) {
        self.owners.extend(shards.iter().map(|shard| (*shard, number)));

        let CourierProcess { courier, runtime } = &self.couriers[&number];
        let host = courier.shard_host();
        // A courier makes no use of epochs.
        let claims = Vec::from_iter(shards.iter().map(|shard| (*shard, Epoch::new(1))));
        assert!(runtime.block_on(host.acquire_shards(&claims)).is_ok(), "shards were rejected");
    }

    /// The task ends when the courier has released the shards.
    pub(crate) fn begin_release(&self, number: usize, shards: Vec<ShardId>) -> JoinHandle<()> {
        let CourierProcess { courier, runtime } = &self.couriers[&number];
        let host = courier.shard_host();
        runtime.spawn(async move { host.release_shards(&shards).await })
    }

    /// The checks take the events from the journal, so the answer is of no use.
    pub(crate) fn submit_command(&self, envelope: CommandEnvelope) {
        let sessions = self.sessions.clone();
        self.sessions_runtime.spawn(async move { sessions.submit_command(envelope).await });
    }

    /// Asks all couriers, as a search does.
    pub(crate) fn find_unsaved_matches(&self, query: &IndexQuery) -> Vec<ConversationId> {
        let mut found = Vec::new();
        for CourierProcess { courier, runtime } in self.couriers.values() {
            let search = courier.calls().search;
            let matches =
                runtime.block_on(search.find_unsaved_matches(vec![query.clone()], u32::MAX));
            found.extend(matches.expect("cannot search").iter().map(|one| one.conversation));
        }
        found
    }

    pub(crate) fn run_tick(&self) {
        set_elapsed_ms(elapsed_ms() + TICK_MS);
        run_for_one_tick(&self.sessions_runtime);
        self.send_pushes();

        // A courier's reads of the journal run in its own turn, so only they see this flag.
        for (number, process) in &self.couriers {
            self.journal.is_unreachable.store(self.cut_off.contains(number), Ordering::Relaxed);
            run_for_one_tick(&process.runtime);
        }
        self.journal.is_unreachable.store(false, Ordering::Relaxed);
    }

    /// As in a real cluster, a commit goes to the owners of its site and of its conversation.
    fn send_pushes(&self) {
        let commits = std::mem::take(&mut *self.pushes.0.lock());
        for (number, process) in &self.couriers {
            let is_concerned = |commit: &&PushedCommit| {
                self.owners[&ShardId::of_site(&commit.entry.site)] == *number
                    || self.owners[&ShardId::of_conversation(commit.entry.conversation)] == *number
            };
            let part = Vec::from_iter(commits.iter().filter(is_concerned).cloned());
            if part.is_empty() {
                continue;
            }

            for delay in draw_push_delays() {
                let notices = process.courier.calls().notices;
                let part = part.clone();
                process.runtime.spawn(async move {
                    sleep(delay).await;
                    notices.observe_commits(part).await
                });
            }
        }
    }
}

/// One delay for each copy of a push that arrives. Later pushes overtake a late copy.
fn draw_push_delays() -> Vec<Duration> {
    let late = Duration::from_millis(rand::random_range(0..MAX_PUSH_DELAY_MS));
    match rand::random_range(0..10) {
        0..3 => Vec::new(),
        3 => vec![late],
        4 => vec![Duration::ZERO, late],
        _ => vec![Duration::ZERO],
    }
}

fn build_paused_runtime() -> Runtime {
    let runtime =
        tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build();
    runtime.expect("cannot build a runtime")
}

fn run_for_one_tick(runtime: &Runtime) {
    // A timer belongs to the runtime within which it is created.
    runtime.block_on(async {
        sleep(Duration::from_millis(TICK_MS)).await;
    });
}

async fn open_database_with_sites(folder: &Path) -> Result<DeskDatabase, Box<dyn Error>> {
    let database = DeskDatabase::open_sqlite(&DataFolder::lock(folder)?, &schemas_of_roles())?
        .with_encryption_secret("simulation");
    database.load_encryption_keys("simulation", Timestamp::ZERO).await?;

    for site_name in SITE_NAMES {
        let mut site = sample_site(site_name, &format!("pk_{site_name}"));
        for name in WEBHOOK_NAMES {
            let url = format!("https://{site_name}.example/{name}");
            let fields = json!({ "name": name, "url": url, "audience": "internal" });
            let mut webhook: WebhookConfig = serde_json::from_value(fields)?;
            let key = database.encrypt_secret(&webhook.encryption_context(), b"key");
            webhook.secrets.rotate(EncryptedWebhookKey(key), Timestamp::ZERO, Timestamp::ZERO);
            site.webhooks.push(webhook);
        }
        database.put_site_if_unchanged(site, 0).await?;
    }
    Ok(database)
}

async fn start_sessions(
    journal: Arc<MemoryJournal>,
    pushes: Arc<SentPushes>,
) -> Result<Arc<SessionsService>, Box<dyn Error>> {
    let deps = SessionsDeps {
        journal,
        bus: Arc::new(LocalBus::new()),
        observers: Vec::new(),
        clock: Arc::new(SystemClock),
    };
    let shards = Vec::from_iter(ShardId::all().map(|shard| (shard, Epoch::new(1))));
    let sessions = SessionsService::start(SessionsSettings::default(), &shards, deps).await?;

    sessions.notify_courier(pushes);
    Ok(Arc::new(sessions))
}
