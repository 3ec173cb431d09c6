//! Starts and stops the tasks of the sites that this process owns, and passes notices to them.

use super::CourierJob;
use super::followed_site::FollowedSite;
use super::metrics::publish_backlog_gauges;
use super::pauses::FailureStreak;
use super::subscriptions::{STOP_GRACE, follow_site, stop_all};
use crate::CourierContext;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::{Epoch, SiteId};
use frontdesk_desk_core::site::SiteConfig;
use frontdesk_desk_store::desk::{DeskStoreError, Versioned};
use frontdesk_macros::async_impl;
use frontdesk_rpc::api::courier::{COURIER_SINGLETON_SHARD, Courier, HeadNotice};
use frontdesk_rpc::{AcquireError, ApiError, ShardHost, ShardOwnership};
use frontdesk_runtime::changes::{ChangeTopic, ChangeWatch, ChangedSites, MAX_SPREAD_WAIT};
use frontdesk_runtime::{Supervisor, with_clone};
use parking_lot::Mutex;
use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Notify, Semaphore, watch};
use tokio::time::{sleep, timeout};

const GAUGE_INTERVAL: Duration = Duration::from_secs(1);
/// Pages of events that all sites read at once.
const MAX_CONCURRENT_READS: usize = 256;

pub(crate) struct Follower {
    context: CourierContext,
    jobs: Arc<[Arc<dyn CourierJob>]>,
    /// Changed only while `running` is locked, so that no task starts for a released shard.
    owned_shards: ShardOwnership,
    site_watch: Supervisor,
    running: Mutex<RunningTasks>,
    new_shards: Notify,
    read_permits: Arc<Semaphore>,
}

#[derive(Default)]
struct RunningTasks {
    singletons: Vec<Supervisor>,
    sites: HashMap<SiteId, RunningSite>,
}

struct RunningSite {
    site: Arc<FollowedSite>,
    version: u64,
    config: watch::Sender<Arc<SiteConfig>>,
    task: Supervisor,
    applied_config: watch::Receiver<Option<Arc<SiteConfig>>>,
}

impl Follower {
    pub(crate) fn start_following(
        context: &CourierContext,
        jobs: Vec<Arc<dyn CourierJob>>,
        owned_shards: ShardOwnership,
    ) -> Arc<Self> {
        let follower = Arc::new(Self {
            context: context.clone(),
            jobs: jobs.into(),
            owned_shards,
            site_watch: Supervisor::new(),
            running: Mutex::default(),
            new_shards: Notify::new(),
            read_permits: Arc::new(Semaphore::new(MAX_CONCURRENT_READS)),
        });

        let following =
            with_clone(&follower, |follower| async move { follower.follow_sites().await });
        follower.site_watch.spawn_restarting("courier.sites", following);
        follower.add_shards(&[]);
        follower
    }

    pub(crate) async fn stop_following(&self) {
        self.site_watch.stop().await;
        self.release_shards(&ShardId::all().collect::<Vec<_>>()).await;
    }

    fn add_shards(&self, shards: &[(ShardId, Epoch)]) {
        let mut running = self.running.lock();
        self.owned_shards.add_owned_shards(shards.iter().map(|(shard, _)| *shard));
        if running.singletons.is_empty() && self.owned_shards.owns_shard(COURIER_SINGLETON_SHARD) {
            let start_singleton = |job: Arc<dyn CourierJob>| {
                let task = Supervisor::with_grace(STOP_GRACE);
                let run = with_clone(&(job, task.stop_token()), |(job, stop)| async move {
                    job.run_singleton(stop).await;
                });
                task.spawn_isolated("courier.singleton", run);
                task
            };
            running.singletons = self.jobs.iter().cloned().map(start_singleton).collect();
        }
        self.new_shards.notify_one();
    }

    fn owns_site(&self, site: &SiteId) -> bool {
        self.owned_shards.owns_shard(ShardId::of_site(site))
    }

    /// Never returns.
    async fn follow_sites(&self) {
        tokio::join!(self.follow_changed_sites(), self.publish_gauges());
    }

    async fn publish_gauges(&self) {
        loop {
            let sites: Vec<_> =
                self.running.lock().sites.values().map(|s| s.site.clone()).collect();
            publish_backlog_gauges(&sites, self.context.clock.now());
            drop(sites);
            sleep(GAUGE_INTERVAL).await;
        }
    }

    async fn follow_changed_sites(&self) {
        let feed = self.context.desk.change_feed();
        let mut watch = ChangeWatch::new(feed, &[ChangeTopic::Settings]).with_first_load();
        let mut failures = FailureStreak::default();
        loop {
            let changed = tokio::select! {
                biased;
                changed = watch.changed_sites() => changed,
                () = self.new_shards.notified() => ChangedSites::All,
            };

            while let Err(error) = self.refresh_sites().await {
                let pause = failures.record_failure("sites", &error);
                // The pause may end early.
                let _ = timeout(pause, self.new_shards.notified()).await;
            }
            failures.reset();

            if let ChangedSites::Only(sites) = &changed {
                // After this time the writer has stopped waiting.
                let _ = timeout(MAX_SPREAD_WAIT, self.wait_for_lanes(sites)).await;
            }
            watch.confirm();
        }
    }

    /// A site that cannot be read does not hold up the others. An error is worth a retry.
    async fn refresh_sites(&self) -> Result<(), ApiError> {
        let store = &self.context.store;
        let versions = store.list_site_versions().await?;
        let versions: HashMap<SiteId, u64> = versions.into_iter().collect();
        self.running.lock().sites.retain(|id, _| versions.contains_key(id));

        let mut result = Ok(());
        for (id, version) in versions {
            let running_version = self.running.lock().sites.get(&id).map(|site| site.version);
            if self.owns_site(&id) && running_version != Some(version) {
                match store.find_site(&id).await {
                    Ok(found) => found.into_iter().for_each(|site| self.start_or_update_site(site)),
                    Err(error @ DeskStoreError::Unavailable(_)) => {
                        result = result.and(Err(error.into()));
                    }
                    // A retry would not help, and every saved setting would wait for it.
                    Err(error) => tracing::error!(
                        event = "courier.site_unreadable",
                        site = %id,
                        %error,
                        "cannot read a site's settings, trying again at the next change"
                    ),
                }
            }
        }
        result
    }

    /// Waits until the lanes of these sites run with their newest configuration.
    async fn wait_for_lanes(&self, sites: &BTreeSet<SiteId>) {
        for id in sites {
            let of_site =
                |site: &RunningSite| (site.config.borrow().clone(), site.applied_config.clone());
            let running = self.running.lock().sites.get(id).map(of_site);
            if let Some((newest, mut applied)) = running {
                // An error means that the site's task has ended.
                let _ = applied.wait_for(|applied| applied.as_ref() == Some(&newest)).await;
            }
        }
    }

    fn start_or_update_site(&self, Versioned { version, value }: Versioned<SiteConfig>) {
        let id = value.id.clone();
        let config = Arc::new(value);
        let mut running = self.running.lock();
        if let Some(site) = running.sites.get_mut(&id) {
            site.version = version;
            site.config.send_replace(config);
        } else if self.owns_site(&id) {
            let site = Arc::new(FollowedSite::new(&id, &self.context, self.read_permits.clone()));
            let (config, config_updates) = watch::channel(config);
            let (applied, applied_config) = watch::channel(None);
            let task = Supervisor::with_grace(STOP_GRACE);
            let state =
                (site.clone(), self.jobs.clone(), config_updates, applied, task.stop_token());
            let run = with_clone(&state, |(site, jobs, config_updates, applied, stop)| {
                follow_site(site, jobs, config_updates, applied, stop)
            });
            task.spawn_isolated("courier.site", run);
            running.sites.insert(id, RunningSite { site, version, config, applied_config, task });
        }
    }

    /// Returns the tasks that must stop.
    fn remove_shards(&self, shards: &[ShardId]) -> Vec<Supervisor> {
        let mut running = self.running.lock();
        self.owned_shards.remove_shards(shards);
        let lost = running.sites.extract_if(|id, _| !self.owns_site(id));
        let mut tasks: Vec<_> = lost.map(|(_, site)| site.task).collect();
        if shards.contains(&COURIER_SINGLETON_SHARD) {
            tasks.append(&mut running.singletons);
        }
        tasks
    }
}

#[async_impl]
impl Courier for Follower {
    async fn notice_new_heads(
        &self,
        site: &SiteId,
        notices: Vec<HeadNotice>,
    ) -> Result<(), ApiError> {
        if !self.owns_site(site) {
            return Err(ApiError::OwnedByOtherNode);
        }
        // A site that has not started yet finds these events with its first check.
        let followed = self.running.lock().sites.get(site).map(|running| running.site.clone());
        if let Some(followed) = followed {
            followed.queue_notices(&notices);
        }
        Ok(())
    }
}

/// Epochs are not needed: the revision of each cursor rejects the changes of a former owner.
#[async_impl]
impl ShardHost for Follower {
    async fn acquire_shards(&self, shards: &[(ShardId, Epoch)]) -> Result<(), AcquireError> {
        self.add_shards(shards);
        Ok(())
    }

    async fn release_shards(&self, shards: &[ShardId]) {
        stop_all(self.remove_shards(shards)).await;
    }
}
