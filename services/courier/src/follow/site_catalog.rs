//! The settings and the subscribers of the sites that are awake.
//!
//! An installation may have ten thousand sites, and an idle one must cost nothing. So a courier loads
//! a site only when it has a reason: an entry in the log, a row that is due, or a wakeup. The site is
//! then *awake* for some minutes, during which its owner runs its jobs. Afterwards it *rests*, and
//! leaves memory. Nothing is lost by that, because all its unfinished work is in the log or in rows,
//! and both wake it again. A site that has work of its own, such as reading a mailbox, never rests.
//!
//! Every courier reads the whole log, so each loads every site that has events. The platform's record
//! is loaded with them, because its webhooks subscribe to all sites.

use super::subscriber::{CourierJob, Subscriber, SubscriberStart};
use super::subscription::Subscription;
use crate::shared::store::CourierStore;
use frontdesk_core::ids::SiteId;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_store::desk::{DeskStoreError, StoreResult, Versioned};
use parking_lot::Mutex;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Notify, Semaphore, watch};
use tokio::time::Instant;

/// Half of the reads of the process, so that one site cannot hold up the others.
const MAX_CONCURRENT_READS_OF_SITE: usize = 128;
/// Longer than the minute after which a gateway repeats that a site has staff.
const AWAKE_TIME: Duration = Duration::from_secs(3 * 60);

/// One version of a site.
pub(super) struct FollowedSite {
    pub(super) version: u64,
    /// 0 without a platform.
    pub(super) platform_version: u64,
    pub(super) config: Arc<SiteConfig>,
    pub(super) subscriptions: Vec<Arc<Subscription>>,
    /// Makes the site's owner look at its replays and its delays.
    pub(super) check_due: Arc<Notify>,
    read_permits: Arc<Semaphore>,
}

impl FollowedSite {
    pub(super) fn find_subscription(&self, name: &str) -> Option<&Arc<Subscription>> {
        self.subscriptions.iter().find(|subscription| subscription.profile.name == name)
    }
}

struct LoadedSite {
    site: watch::Sender<Arc<FollowedSite>>,
    awake_until: Instant,
}

impl LoadedSite {
    fn is_awake(&self, now: Instant) -> bool {
        now < self.awake_until || self.site.borrow().config.is_always_awake()
    }
}

pub(super) struct SiteCatalog {
    store: CourierStore,
    pub(super) jobs: Vec<Arc<dyn CourierJob>>,
    sites: Mutex<BTreeMap<SiteId, LoadedSite>>,
    unreadable_versions: Mutex<BTreeMap<SiteId, u64>>,
    /// Fires when a site has woken up or was deleted.
    pub(super) awake_sites_changed: Notify,
    /// Has one permit, so that a slow load cannot replace a newer version with an older one.
    load_turn: Semaphore,
}

impl SiteCatalog {
    pub(super) fn new(store: CourierStore, jobs: Vec<Arc<dyn CourierJob>>) -> Self {
        Self {
            store,
            jobs,
            sites: Mutex::default(),
            unreadable_versions: Mutex::default(),
            awake_sites_changed: Notify::new(),
            load_turn: Semaphore::new(1),
        }
    }

    pub(super) fn find_site(&self, id: &SiteId) -> Option<Arc<FollowedSite>> {
        self.sites.lock().get(id).map(|loaded| loaded.site.borrow().clone())
    }

    pub(super) fn list_loaded_sites(&self) -> BTreeSet<SiteId> {
        self.sites.lock().keys().cloned().collect()
    }

    pub(super) fn list_awake_sites(&self) -> BTreeSet<SiteId> {
        let now = Instant::now();
        let sites = self.sites.lock();
        sites.iter().filter(|(_, loaded)| loaded.is_awake(now)).map(|(id, _)| id.clone()).collect()
    }

    /// The channel closes when the site is deleted.
    pub(super) fn watch_site(&self, id: &SiteId) -> Option<watch::Receiver<Arc<FollowedSite>>> {
        self.sites.lock().get(id).map(|loaded| loaded.site.subscribe())
    }

    /// Only the stream's reader may call it, between its rounds. A subscription that has a cursor in
    /// memory must stay, because its successor would be called beside it.
    pub(super) fn forget_resting_sites(&self) {
        let now = Instant::now();
        self.sites.lock().retain(|_, loaded| {
            let is_in_use = |one: &Arc<Subscription>| Arc::strong_count(one) > 1;
            loaded.is_awake(now)
                || loaded.site.receiver_count() > 0
                || loaded.site.borrow().subscriptions.iter().any(is_in_use)
        });
    }

    /// Keeps the loaded ones awake, and loads only the others.
    pub(super) async fn wake_sites(&self, mut ids: BTreeSet<SiteId>) -> StoreResult<()> {
        ids.retain(|id| !self.keep_awake(id));
        if ids.is_empty() {
            return Ok(());
        }
        self.refresh_sites(&ids).await.map(drop)
    }

    /// Returns whether the site is loaded.
    fn keep_awake(&self, id: &SiteId) -> bool {
        let now = Instant::now();
        let mut sites = self.sites.lock();
        let Some(loaded) = sites.get_mut(id) else { return false };
        if !loaded.is_awake(now) {
            self.awake_sites_changed.notify_one();
        }
        loaded.awake_until = now + AWAKE_TIME;
        true
    }

    /// The stream's position passes the events of a site that cannot be read, so it gets a replay.
    pub(super) async fn refresh_sites_of_events(
        &self,
        ids: &BTreeSet<SiteId>,
        passed_from: Timestamp,
    ) -> StoreResult<()> {
        for site in self.refresh_sites(ids).await? {
            match self.store.start_replay(&site, None, passed_from).await {
                Ok(()) | Err(DeskStoreError::Missing(_)) => {}
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }

    /// Loads the newest version of these sites, and wakes them. Returns the sites that exist, but of
    /// which no version could be read.
    pub(super) async fn refresh_sites(&self, ids: &BTreeSet<SiteId>) -> StoreResult<Vec<SiteId>> {
        let _turn = self.load_turn.acquire().await;
        let platform = SiteId::platform();
        let mut with_platform = ids.clone();
        with_platform.insert(platform.clone());
        let versions = BTreeMap::from_iter(self.store.find_site_versions(&with_platform).await?);

        // Its failure stops all, because the other sites would be loaded without its webhooks.
        if let Some(version) = versions.get(&platform) {
            self.load_if_outdated(&platform, *version, None).await?;
        }
        let platform = self.find_site(&platform);

        let mut unreadable = Vec::new();
        for id in ids.iter().filter(|id| !id.is_platform()) {
            let Some(version) = versions.get(id) else {
                self.remove_site(id);
                continue;
            };

            let is_known = self.keep_awake(id);
            match self.load_if_outdated(id, *version, platform.as_deref()).await {
                // The site is being deleted.
                Ok(()) | Err(DeskStoreError::Missing(_)) => {}
                Err(error @ DeskStoreError::Unavailable(_)) => return Err(error),
                // A retry would not help, and the other sites would wait for it.
                Err(error) => {
                    self.log_unreadable_site(id, *version, &error);
                    if !is_known {
                        unreadable.push(id.clone());
                    }
                }
            }
        }
        Ok(unreadable)
    }

    fn remove_site(&self, id: &SiteId) {
        let Some(loaded) = self.sites.lock().remove(id) else { return };
        loaded.site.borrow().subscriptions.iter().for_each(|one| one.replace_subscriber(None));
        self.awake_sites_changed.notify_one();
    }

    async fn load_if_outdated(
        &self,
        id: &SiteId,
        newest_version: u64,
        platform: Option<&FollowedSite>,
    ) -> StoreResult<()> {
        let known = self.find_site(id);
        let known = known.as_deref();
        let platform_version = platform.map_or(0, |platform| platform.version);
        let versions_of = |known: &FollowedSite| (known.version, known.platform_version);
        if known.map(versions_of) == Some((newest_version, platform_version)) {
            return Ok(());
        }

        let Some(Versioned { version, value }) = self.store.find_site(id).await? else {
            return Ok(());
        };
        let config = Arc::new(value);
        let wanted = self.list_wanted_subscribers(&config, platform);
        let starts = self.store_subscriptions(id, &wanted).await?;

        let new_permits = || Arc::new(Semaphore::new(MAX_CONCURRENT_READS_OF_SITE));
        let read_permits = known.map_or_else(new_permits, |known| known.read_permits.clone());
        let check_due = known.map(|known| known.check_due.clone()).unwrap_or_default();
        for earlier in known.iter().flat_map(|known| &known.subscriptions) {
            let subscriber = wanted.get(&earlier.profile.name).cloned();
            earlier.replace_subscriber(subscriber.map(|one| (one, config.clone())));
        }
        let subscriptions = Vec::from_iter(wanted.into_iter().map(|(name, subscriber)| {
            known.and_then(|known| known.find_subscription(&name)).cloned().unwrap_or_else(|| {
                let starts_at = starts.get(&name).copied().unwrap_or_default();
                let current = (subscriber, config.clone());
                Arc::new(Subscription::new(current, starts_at, read_permits.clone()))
            })
        }));

        let site = Arc::new(FollowedSite {
            version,
            platform_version,
            config,
            subscriptions,
            check_due,
            read_permits,
        });
        let awake_until = Instant::now() + AWAKE_TIME;
        let new_entry = || LoadedSite { site: watch::Sender::new(site.clone()), awake_until };
        self.sites.lock().entry(id.clone()).or_insert_with(new_entry).site.send_replace(site);
        self.awake_sites_changed.notify_one();
        Ok(())
    }

    fn list_wanted_subscribers(
        &self,
        site: &Arc<SiteConfig>,
        platform: Option<&FollowedSite>,
    ) -> BTreeMap<String, Arc<dyn Subscriber>> {
        let mut subscribers = Vec::new();
        // The platform has no conversations.
        if !site.id.is_platform() {
            for job in &self.jobs {
                subscribers.extend(job.subscribers_of_site(site));
                if let Some(platform) = platform {
                    subscribers.extend(job.subscribers_of_platform(&platform.config));
                }
            }
        }
        subscribers.into_iter().map(|one| (one.profile().name, one)).collect()
    }

    /// Returns the stored start of each. It must stay, because a webhook's own start moves on when its
    /// secret is rotated.
    async fn store_subscriptions(
        &self,
        id: &SiteId,
        wanted: &BTreeMap<String, Arc<dyn Subscriber>>,
    ) -> StoreResult<BTreeMap<String, Timestamp>> {
        let stored = self.store.list_subscriptions(id).await?;
        let mut starts =
            BTreeMap::from_iter(stored.into_iter().map(|one| (one.name, one.starts_at)));

        let missing = wanted.iter().filter(|(name, _)| !starts.contains_key(*name));
        let added = Vec::from_iter(missing.map(|(name, one)| match one.profile().start {
            SubscriberStart::At(time) => (name.as_str(), time),
            SubscriberStart::Beginning | SubscriberStart::WhenAdded => {
                (name.as_str(), Timestamp::ZERO)
            }
        }));
        if !added.is_empty() {
            self.store.add_subscriptions(id, &added).await?;
        }

        starts.extend(added.into_iter().map(|(name, starts_at)| (name.to_owned(), starts_at)));
        Ok(starts)
    }

    /// Each round with an event of the site comes here again.
    fn log_unreadable_site(&self, id: &SiteId, version: u64, error: &DeskStoreError) {
        if self.unreadable_versions.lock().insert(id.clone(), version) != Some(version) {
            tracing::error!(
                event = "courier.site_unreadable",
                site = %id,
                %error,
                "cannot read a site's settings, trying again at the next change"
            );
        }
    }
}
