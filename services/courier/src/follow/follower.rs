//! Starts and stops the tasks of the shards that this process owns, and passes pushes to the stream.

use super::call::SubscriberCaller;
use super::pages::PageReader;
use super::pauses::FailureStreak;
use super::site_catalog::SiteCatalog;
use super::site_task::run_site;
use super::stream_link::{StreamDeps, StreamLink};
use super::stream_reader::follow_stream;
use super::subscriber::CourierJob;
use crate::CourierContext;
use frontdesk_conversation_rpc::api::courier::{COURIER_SINGLETON_SHARD, Courier, PushedCommit};
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::{Epoch, SiteId};
use frontdesk_macros::async_impl;
use frontdesk_rpc::{AcquireError, ApiError, ShardHost, ShardOwnership};
use frontdesk_runtime::changes::{ChangeTopic, ChangeWatch};
use frontdesk_runtime::{Supervisor, with_clone};
use futures::future::join_all;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{sleep, timeout};

const GAUGE_INTERVAL: Duration = Duration::from_secs(1);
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
        tokio::join!(self.follow_changed_sites(), self.publish_gauges());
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
            watch.changed_sites().await;
            while let Err(error) = self.deps.sites.refresh_sites(None).await {
                sleep(failures.record_failure("sites", &error.into())).await;
            }

            failures.reset();
            self.update_site_tasks(&mut self.running.lock());
            watch.confirm();
        }
    }

    fn update_site_tasks(&self, running: &mut RunningTasks) {
        let sites = &self.deps.sites;
        running.sites.retain(|id, _| sites.find_site(id).is_some());
        for site in sites.list_sites().iter().filter(|site| self.owns_site(&site.config.id)) {
            running.sites.entry(site.config.id.clone()).or_insert_with(|| {
                let task = Supervisor::new();
                let state = (self.deps.clone(), site.config.id.clone());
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
