//! The public interface of the role. It puts requests into the mailbox of their shard.

use crate::bug_reports::BugReports;
use crate::change_notifier::ChangeNotifier;
use crate::courier_notifier::CourierNotifier;
use crate::error::SessionsStartError;
use crate::first_records::FirstRecords;
use crate::inbox_watchers::InboxWatchers;
use crate::journal_calls::ANSWER_TIMEOUT;
use crate::log_trimming::create_trimming_job;
use crate::mailboxes::{MailboxRequest as _, PostError, ShardMailboxes};
use crate::metrics::SessionsMetrics;
use crate::open_conversation_limit::OpenConversationLimit;
use crate::settings::SessionsSettings;
use crate::shard::{RemovedGateways, Shard, ShardDeps, publish_remaining_receipts};
use crate::shard_epochs::ShardEpochs;
use crate::shard_requests::ShardRequest;
use crate::shard_statistics::{ShardStatistics, ShardView, SlowCommit};
use crate::site_rules::SiteRuleEngines;
use async_trait::async_trait;
use frontdesk_bus::{Bus, GatheringBus};
use frontdesk_conversation::ConversationSummary;
use frontdesk_conversation::access::ReadAuthority;
use frontdesk_conversation_rpc::api::courier::Courier;
use frontdesk_conversation_rpc::api::routing::ConversationObserver;
use frontdesk_conversation_rpc::api::sites::SiteDirectory;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::{ConversationId, Epoch, NodeId};
use frontdesk_rpc::{AcquireError, ApiError, ShardHost};
use frontdesk_runtime::Supervisor;
use frontdesk_runtime::clock::Clock;
use frontdesk_store::journal::{Journal, JournalError};
use futures::FutureExt as _;
use futures::future::BoxFuture;
use parking_lot::Mutex;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::sync::{oneshot, watch};
use tokio::time::Instant;

/// A stopping shard empties its mailbox, and then waits for the journal a few times, 5 s each.
const SHARD_STOP_GRACE: Duration = Duration::from_secs(30);

/// The maximum size of a page of events, in bytes.
pub(crate) const MAX_PAGE_BYTES: usize = 256 * 1024;

pub struct SessionsDeps {
    pub journal: Arc<dyn Journal>,
    /// Delivers events to the gateways.
    pub bus: Arc<dyn Bus>,
    /// Notified of changed conversations.
    pub observers: Vec<Arc<dyn ConversationObserver>>,
    pub clock: Arc<dyn Clock>,
}

pub struct SessionsService {
    pub(crate) mailboxes: ShardMailboxes<ShardRequest>,
    pub(crate) epochs: ShardEpochs,
    pub(crate) open_conversation_limit: OpenConversationLimit,
    pub(crate) journal: Arc<dyn Journal>,
    pub(crate) first_records: Arc<FirstRecords>,
    pub(crate) inbox_watchers: Arc<InboxWatchers>,
    metrics: SessionsMetrics,
    shard_deps: Mutex<Option<ShardDeps>>,
    shard_tasks: Mutex<BTreeMap<ShardId, Supervisor>>,
    notifier_task: Supervisor,
    /// These tasks never end by themselves.
    endless_tasks: Supervisor,
    removed_gateways: watch::Sender<RemovedGateways>,
    site_rules: SiteRuleEngines,
    courier_notifier: Arc<CourierNotifier>,
    bug_reports: BugReports,
    /// The statistics of the owned shards.
    shard_statistics: Mutex<BTreeMap<ShardId, Arc<ShardStatistics>>>,
}

impl SessionsService {
    /// Starts the role with these shards. `ShardHost` adds and removes shards later.
    ///
    /// The future is boxed, so that callers do not compile the whole role again.
    pub fn start(
        settings: SessionsSettings,
        owned: &[(ShardId, Epoch)],
        deps: SessionsDeps,
    ) -> BoxFuture<'_, Result<Self, SessionsStartError>> {
        async move {
            let metrics = SessionsMetrics::new();
            let (removed_gateways, removed_receiver) = watch::channel(RemovedGateways::default());
            let (notifier, notifier_task) = ChangeNotifier::start_notifier(deps.observers);
            let site_rules = SiteRuleEngines::default();
            let courier_notifier = Arc::<CourierNotifier>::default();
            let shard_deps = ShardDeps {
                settings: Arc::new(settings),
                journal: deps.journal.clone(),
                bus: Arc::new(GatheringBus::new(deps.bus)),
                inbox_watchers: Arc::default(),
                clock: deps.clock,
                notifier,
                courier_notifier: courier_notifier.clone(),
                first_records: Arc::default(),
                bug_reports: BugReports::new(),
                load_turns: Arc::default(),
                metrics: metrics.clone(),
                removed_gateways: removed_receiver,
                site_rules: site_rules.clone(),
                sweep_origin: tokio::time::Instant::now(),
            };

            let endless_tasks = Supervisor::new();
            let publishing = publish_remaining_receipts(shard_deps.bus.clone());
            endless_tasks.spawn_vital("sessions.read_receipts", publishing);

            let service = Self {
                mailboxes: ShardMailboxes::default(),
                epochs: ShardEpochs::default(),
                open_conversation_limit: OpenConversationLimit::new(),
                journal: deps.journal,
                first_records: shard_deps.first_records.clone(),
                inbox_watchers: shard_deps.inbox_watchers.clone(),
                bug_reports: shard_deps.bug_reports.clone(),
                metrics,
                shard_deps: Mutex::new(Some(shard_deps)),
                shard_tasks: Mutex::default(),
                notifier_task,
                endless_tasks,
                removed_gateways,
                site_rules,
                courier_notifier,
                shard_statistics: Mutex::default(),
            };
            service.claim_and_start_shards(owned).await?;
            Ok(service)
        }
        .boxed()
    }

    /// Applies the sites' rules from now on. Call it once, before the first request.
    pub fn follow_site_rules(&self, sites: Arc<dyn SiteDirectory>) {
        self.endless_tasks.spawn_vital("sessions.rules", self.site_rules.follow_sites(sites));
    }

    /// Tells Health about conversations that reject their commands, from now on. Call it once.
    pub fn report_bugs(&self, sites: Arc<dyn SiteDirectory>) {
        let reports = self.bug_reports.clone();
        let sending = move || reports.clone().send_reports(sites.clone());
        self.endless_tasks.spawn_restarting("sessions.bug_reports", sending);
    }

    /// Pushes commits to the courier from now on. Call it once.
    pub fn notify_courier(&self, courier: Arc<dyn Courier>) {
        let notifier = self.courier_notifier.clone();
        let sending = move || notifier.clone().push_commits(courier.clone());
        self.endless_tasks.spawn_restarting("sessions.courier_pushes", sending);
    }

    /// Deletes old rows of the commit log from now on. Call it once.
    pub fn start_log_trimming(&self) {
        self.endless_tasks.spawn_job(create_trimming_job(self.journal.clone()));
    }

    /// Claims the shards, then starts one task for each.
    async fn claim_and_start_shards(&self, owned: &[(ShardId, Epoch)]) -> Result<(), JournalError> {
        if !owned.is_empty() {
            self.journal.claim_shards(owned).await?;
        }
        let shard_deps = self.shard_deps.lock().clone();
        let Some(shard_deps) = shard_deps else {
            return Err(JournalError::Unavailable("this node is shutting down".into()));
        };

        let mut shard_tasks = self.shard_tasks.lock();
        for (id, epoch) in owned {
            self.epochs.set_epoch(*id, *epoch);
            let mailbox =
                self.mailboxes.open_mailbox(*id, shard_deps.settings.mailbox_commands.get());
            let shard_statistics = Arc::<ShardStatistics>::default();
            let shard =
                Shard::new(*id, *epoch, shard_deps.clone(), (mailbox, shard_statistics.clone()));
            self.shard_statistics.lock().insert(*id, shard_statistics);

            let task = Supervisor::with_grace(SHARD_STOP_GRACE);
            task.spawn_restarting("sessions.shard", shard);
            shard_tasks.insert(*id, task);
        }
        Ok(())
    }

    /// The owned shards, for the debug page of mailboxes.
    pub fn shard_views(&self) -> Vec<ShardView> {
        let shard_statistics = self.shard_statistics.lock().clone();
        let view = |(shard, mailbox_depth, mailbox_limit): (ShardId, usize, usize)| {
            let statistics = shard_statistics.get(&shard)?;
            Some(ShardView {
                shard: shard.get(),
                epoch: self.epochs.owned_epoch(shard).unwrap_or_default().get(),
                mailbox_depth,
                mailbox_limit,
                conversations_in_memory: statistics.conversations_in_memory.load(Ordering::Relaxed),
                appends_in_flight: statistics.appends_in_flight.load(Ordering::Relaxed),
                loads_in_flight: statistics.loads_in_flight.load(Ordering::Relaxed),
                fenced: statistics.is_fenced(),
            })
        };
        self.mailboxes.mailbox_depths().into_iter().filter_map(view).collect()
    }

    /// The slowest recent commits, at most `limit`.
    pub fn slowest_commits(&self, limit: usize) -> Vec<SlowCommit> {
        let shard_statistics = self.shard_statistics.lock().clone();
        let now = Instant::now();
        let commits_of_shard = |(shard, shard_statistics): (&ShardId, &Arc<ShardStatistics>)| {
            shard_statistics.slowest_commits(shard.get(), now)
        };
        let mut slowest_commits: Vec<SlowCommit> =
            shard_statistics.iter().flat_map(commits_of_shard).collect();
        slowest_commits.sort_by_key(|commit| std::cmp::Reverse(commit.commit_micros));
        slowest_commits.truncate(limit);
        slowest_commits
    }

    /// Removes gateways that have left the cluster. Nothing is published to them any more.
    pub fn set_removed_gateways(&self, removed_gateways: BTreeSet<NodeId>) {
        self.removed_gateways.send_if_modified(|current| {
            let changed = *current.0 != removed_gateways;
            if changed {
                self.inbox_watchers.forget_gateways(&removed_gateways);
                *current = RemovedGateways(Arc::new(removed_gateways));
            }
            changed
        });
    }

    /// Accepts no more requests, finishes those in progress, and stores snapshots.
    pub async fn stop(&self) {
        self.notifier_task.begin_stop();
        drop(self.shard_deps.lock().take());
        self.release_shards(&ShardId::all().collect::<Vec<_>>()).await;

        self.endless_tasks.stop().await;
        // The notifier ends by itself when all shards have ended.
        self.notifier_task.stop().await;
    }

    pub(crate) fn post_request(&self, request: ShardRequest) {
        let shard = ShardId::of_conversation(request.conversation_id());
        match self.mailboxes.post_request(shard, request) {
            Ok(()) => {}
            Err(PostError::Full(request)) => {
                self.metrics.requests_rejected_by_full_mailbox.increment(1);
                request.answer_with_error(ApiError::unavailable(
                    "the shard is overloaded: its mailbox is full",
                ));
            }
            Err(PostError::NotOwned(request)) => {
                request.answer_with_error(ApiError::OwnedByOtherNode);
            }
        }
    }

    pub(crate) async fn ask_shard<T>(
        &self,
        request: impl FnOnce(oneshot::Sender<Result<T, ApiError>>) -> ShardRequest,
    ) -> Result<T, ApiError> {
        let (answer, answered) = oneshot::channel();
        self.post_request(request(answer));
        match tokio::time::timeout(ANSWER_TIMEOUT, answered).await {
            Ok(Ok(result)) => result,
            Ok(Err(_)) => Err(ApiError::unavailable("the shard stopped before it answered")),
            Err(_) => Err(ApiError::unavailable("the shard did not answer in time")),
        }
    }

    pub(crate) async fn read_summary(
        &self,
        conversation: ConversationId,
        authority: ReadAuthority,
        only_in_memory: bool,
    ) -> Result<ConversationSummary, ApiError> {
        let summary = self
            .ask_shard(|answer| ShardRequest::ReadSummary {
                conversation,
                authority,
                only_in_memory,
                answer,
            })
            .await?;
        Ok(*summary)
    }
}

#[async_trait]
impl ShardHost for SessionsService {
    async fn acquire_shards(&self, shards: &[(ShardId, Epoch)]) -> Result<(), AcquireError> {
        self.claim_and_start_shards(shards).await.map_err(|error| match error {
            JournalError::Fenced { shard, epoch } => AcquireError::OutdatedEpoch { shard, epoch },
            error => AcquireError::Unavailable(error.to_string()),
        })?;

        // The former owner may have committed changes that it could not push any more.
        if let Some(shard_deps) = &*self.shard_deps.lock() {
            shard_deps.notifier.report_gap();
        }
        Ok(())
    }

    async fn release_shards(&self, shards: &[ShardId]) {
        let take_task = |shard| self.shard_tasks.lock().remove(shard);
        let ending_tasks: Vec<Supervisor> = shards.iter().filter_map(take_task).collect();
        ending_tasks.iter().for_each(Supervisor::begin_stop);

        for shard in shards {
            self.mailboxes.close_mailbox(*shard);
            self.epochs.set_epoch(*shard, Epoch::default());
            self.shard_statistics.lock().remove(shard);
        }
        for task in ending_tasks {
            task.stop().await;
        }
    }
}
