//! Starts and stops the tasks of the shards that this process owns, and passes pushes to the stream.

use super::call::SubscriberCaller;
use super::pages::PageReader;
use super::pauses::{FailureStreak, with_jitter};
use super::site_catalog::SiteCatalog;
use super::site_task::run_site;
use super::stream_link::{StreamDeps, StreamLink};
use super::stream_reader::follow_stream;
use super::subscriber::CourierJob;
use crate::CourierContext;
use crate::shared::site_wakeups::WakeupReason;
use frontdesk_conversation_rpc::api::courier::{COURIER_SINGLETON_SHARD, Courier, PushedCommit};
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::{Epoch, SiteId};
use frontdesk_desk_core::sites::configuration::site_marks::SiteMark;
use frontdesk_desk_store::desk::StoreResult;
use frontdesk_macros::async_impl;
use frontdesk_rpc::{AcquireError, ApiError, ShardHost, ShardOwnership};
use frontdesk_runtime::changes::{ChangeTopic, ChangeWatch, ChangedSites};
use frontdesk_runtime::{Supervisor, with_clone};
use frontdesk_telemetry::WorkCause;
use futures::future::join_all;
use parking_lot::Mutex;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{sleep, timeout};

const GAUGE_INTERVAL: Duration = Duration::from_secs(1);
const REST_CHECK_INTERVAL: Duration = Duration::from_secs(30);
/// An update looks at all sites that are awake, and many may wake up in one second.
const PAUSE_BETWEEN_TASK_UPDATES: Duration = Duration::from_millis(250);
/// Time that a task gets to stop by itself. A shard must be released within some seconds.
const STOP_GRACE: Duration = Duration::from_secs(4);

pub(crate) struct Follower {
    deps: StreamDeps,
    /// Changed only while `running` is locked, so that no task starts for a released shard.
    owned_shards: ShardOwnership,
    endless_tasks: Supervisor,
    running: Mutex<RunningTasks>,
}

#[derive(Default)]
struct RunningTasks {
    singletons: Vec<Supervisor>,
    sites: BTreeMap<SiteId, Supervisor>,
}

impl Follower {
    pub(crate) fn start_following(
        context: &CourierContext,
        jobs: Vec<Arc<dyn CourierJob>>,
        owned_shards: ShardOwnership,
    ) -> Arc<Self> {
        let pages = PageReader::new(context.sessions.clone());
        let owned = ShardId::all().filter(|shard| owned_shards.owns_shard(*shard));
        let owned = owned.map(|shard| (shard, Epoch::default())).collect();
        let deps = StreamDeps {
            context: context.clone(),
            sites: Arc::new(SiteCatalog::new(context.store.clone(), jobs)),
            link: Arc::new(StreamLink::new(owned, context.clock.now())),
            caller: Arc::new(SubscriberCaller { context: context.clone(), pages }),
            gauges: Arc::default(),
        };
        let endless_tasks = Supervisor::new();
        endless_tasks.spawn_restarting("courier.stream", with_clone(&deps, follow_stream));

        let follower =
            Arc::new(Self { deps, owned_shards, endless_tasks, running: Mutex::default() });
        let following =
            with_clone(&follower, |follower| async move { follower.follow_sites().await });
        follower.endless_tasks.spawn_restarting("courier.sites", following);
        follower.add_shards(&[]);
        follower
    }

    pub(crate) async fn stop_following(&self) {
        self.release_shards(&ShardId::all().collect::<Vec<_>>()).await;
        self.endless_tasks.stop().await;
    }

    fn add_shards(&self, shards: &[(ShardId, Epoch)]) {
        let mut running = self.running.lock();
        let owned_shards = &self.owned_shards;
        owned_shards.add_owned_shards(shards.iter().map(|(shard, _)| *shard));
        self.deps.link.owned.send_modify(|owned| owned.extend(shards.iter().copied()));

        if running.singletons.is_empty() && owned_shards.owns_shard(COURIER_SINGLETON_SHARD) {
            let start_singleton = |job: Arc<dyn CourierJob>| {
                let task = Supervisor::with_grace(STOP_GRACE);
                let run = with_clone(&(job, task.stop_token()), |(job, stop)| async move {
                    job.run_singleton(stop).await;
                });
                task.spawn_isolated("courier.singleton", run);
                task
            };
            running.singletons =
                self.deps.sites.jobs.iter().cloned().map(start_singleton).collect();
        }
        self.update_site_tasks(&mut running);
    }

    fn owns_site(&self, site: &SiteId) -> bool {
        self.owned_shards.owns_shard(ShardId::of_site(site))
    }

    /// Never returns.
    async fn follow_sites(&self) {
        tokio::join!(
            self.follow_changed_sites(),
            self.follow_wakeups(),
            WorkCause::Periodic.apply_to(self.request_checks_regularly()),
            self.follow_awake_sites(),
            self.publish_gauges(),
        );
    }

    async fn publish_gauges(&self) {
        let StreamDeps { context, sites, link, gauges, .. } = &self.deps;
        loop {
            gauges.keep_failing_sites(|id| self.owns_site(id) && sites.find_site(id).is_some());
            let status = link.status.borrow().clone();
            gauges.publish_gauges(status.current_at, &status.oldest_due, context.clock.now());
            sleep(GAUGE_INTERVAL).await;
        }
    }

    async fn follow_changed_sites(&self) {
        let feed = self.deps.context.desk.change_feed();
        let mut watch = ChangeWatch::new(feed, &[ChangeTopic::Settings]).with_first_load();
        let mut failures = FailureStreak::default();
        loop {
            let changed = watch.changed_sites().await;
            while let Err(error) = self.load_changed_sites(&changed).await {
                sleep(failures.record_failure("sites", &error.into())).await;
            }

            failures.reset();
            self.update_site_tasks(&mut self.running.lock());
            watch.confirm();
        }
    }

    /// A changed site wakes up, because its new settings may bring work. A seller's new site has none.
    async fn load_changed_sites(&self, changed: &ChangedSites) -> StoreResult<()> {
        let StreamDeps { context, sites, .. } = &self.deps;
        let mut wanted = BTreeSet::new();
        let mut has_new_site = true;
        if let ChangedSites::Only(ids) = changed {
            let versions = BTreeMap::from_iter(context.store.find_site_versions(ids).await?);
            let is_new =
                |id: &SiteId| versions.get(id) == Some(&1) && sites.find_site(id).is_none();
            wanted.extend(ids.iter().filter(|id| !is_new(id)).cloned());
            has_new_site = wanted.len() < ids.len();
        }

        if has_new_site {
            let always_awake = context.store.list_marked_site_ids(&SiteMark::AlwaysAwake).await?;
            wanted.extend(always_awake.into_iter().filter(|id| changed.contains(id)));
        }
        if changed.contains(&SiteId::platform()) {
            wanted.extend(sites.list_loaded_sites());
        }
        if !wanted.is_empty() {
            sites.refresh_sites(&wanted).await?;
        }
        Ok(())
    }

    /// A wakeup that fails is not repeated, because the regular check or a gateway sends it again.
    async fn follow_wakeups(&self) {
        let StreamDeps { context, sites, .. } = &self.deps;
        loop {
            let mut wakeups = context.wakeups.wait_for_wakeups().await;
            wakeups.retain(|id, _| self.owns_site(id));
            if let Err(error) = sites.wake_sites(wakeups.keys().cloned().collect()).await {
                tracing::debug!(%error, "failed to wake sites, they wait for the next wakeup");
            }

            wakeups.retain(|_, reason| *reason == WakeupReason::NeedsCheck);
            for site in wakeups.keys().filter_map(|id| sites.find_site(id)) {
                site.check_due.notify_one();
            }
        }
    }

    /// Two statements find the sites that need a check, however many others there are.
    async fn request_checks_regularly(&self) {
        let context = &self.deps.context;
        let interval = context.settings.check_interval();
        let mut failures = FailureStreak::default();
        loop {
            let finding = async {
                let mut sites = context.store.list_sites_to_check().await?;
                let overdue_at = context.clock.now() - interval.into();
                let overdue = context.store.list_due_subscribers(overdue_at).await?;
                sites.extend(overdue.into_iter().map(|(site, _)| site));
                Ok::<_, ApiError>(sites)
            };
            match finding.await {
                Ok(sites) => {
                    failures.reset();
                    sites
                        .iter()
                        .for_each(|id| context.wakeups.wake_site(id, WakeupReason::NeedsCheck));
                    sleep(with_jitter(interval)).await;
                }
                Err(error) => sleep(failures.record_failure("check", &error)).await,
            }
        }
    }

    async fn follow_awake_sites(&self) {
        loop {
            let changed = self.deps.sites.awake_sites_changed.notified();
            let _some_may_rest_by_now = timeout(REST_CHECK_INTERVAL, changed).await;
            self.update_site_tasks(&mut self.running.lock());
            sleep(PAUSE_BETWEEN_TASK_UPDATES).await;
        }
    }

    fn update_site_tasks(&self, running: &mut RunningTasks) {
        let awake = self.deps.sites.list_awake_sites();
        running.sites.retain(|id, _| awake.contains(id));
        for id in awake.into_iter().filter(|id| self.owns_site(id)) {
            running.sites.entry(id.clone()).or_insert_with(|| {
                let task = Supervisor::new();
                let state = (self.deps.clone(), id);
                task.spawn_isolated(
                    "courier.site",
                    with_clone(&state, |(deps, id)| run_site(deps, id)),
                );
                task
            });
        }
    }

    /// Returns the tasks that must stop.
    fn remove_shards(&self, shards: &[ShardId]) -> Vec<Supervisor> {
        let mut running = self.running.lock();
        self.owned_shards.remove_shards(shards);
        self.deps.link.owned.send_modify(|owned| owned.retain(|shard, _| !shards.contains(shard)));

        let lost = running.sites.extract_if(.., |id, _| !self.owns_site(id));
        let mut tasks = Vec::from_iter(lost.map(|(_, task)| task));
        if shards.contains(&COURIER_SINGLETON_SHARD) {
            tasks.append(&mut running.singletons);
        }
        tasks
    }
}

#[async_impl]
impl Courier for Follower {
    async fn observe_commits(&self, commits: Vec<PushedCommit>) -> Result<(), ApiError> {
        self.deps.link.queue_commits(commits);
        Ok(())
    }
}

#[async_impl]
impl ShardHost for Follower {
    async fn acquire_shards(&self, shards: &[(ShardId, Epoch)]) -> Result<(), AcquireError> {
        self.add_shards(shards);
        Ok(())
    }

    async fn release_shards(&self, shards: &[ShardId]) {
        let tasks = self.remove_shards(shards);
        let link = &self.deps.link;
        let released =
            link.wait_for_status(|status| !shards.iter().any(|s| status.shards.contains(s)));
        // The next owner repeats the work that is not stored by then.
        let _ = tokio::join!(
            timeout(STOP_GRACE, released),
            join_all(tasks.iter().map(Supervisor::stop))
        );
    }
}
