//! The settings and the subscribers of all sites. Every courier knows all of them, because any site
//! may have conversations in its shards.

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
use tokio::sync::{Semaphore, watch};

/// Half of the reads of the process, so that one site cannot hold up the others.
const MAX_CONCURRENT_READS_OF_SITE: usize = 128;

/// One version of a site.
pub(super) struct FollowedSite {
    pub(super) version: u64,
    pub(super) config: Arc<SiteConfig>,
    pub(super) subscriptions: Vec<Arc<Subscription>>,
    read_permits: Arc<Semaphore>,
}

impl FollowedSite {
    pub(super) fn find_subscription(&self, name: &str) -> Option<&Arc<Subscription>> {
        self.subscriptions.iter().find(|subscription| subscription.profile.name == name)
    }
}

pub(super) struct SiteCatalog {
    store: CourierStore,
    pub(super) jobs: Vec<Arc<dyn CourierJob>>,
    sites: Mutex<BTreeMap<SiteId, watch::Sender<Arc<FollowedSite>>>>,
    /// Has one permit, so that a slow load cannot replace a newer version with an older one.
    load_turn: Semaphore,
}

impl SiteCatalog {
    pub(super) fn new(store: CourierStore, jobs: Vec<Arc<dyn CourierJob>>) -> Self {
        Self { store, jobs, sites: Mutex::default(), load_turn: Semaphore::new(1) }
    }

    pub(super) fn find_site(&self, id: &SiteId) -> Option<Arc<FollowedSite>> {
        self.sites.lock().get(id).map(|site| site.borrow().clone())
    }

    pub(super) fn list_sites(&self) -> Vec<Arc<FollowedSite>> {
        self.sites.lock().values().map(|site| site.borrow().clone()).collect()
    }

    /// The channel closes when the site is deleted.
    pub(super) fn watch_site(&self, id: &SiteId) -> Option<watch::Receiver<Arc<FollowedSite>>> {
        self.sites.lock().get(id).map(watch::Sender::subscribe)
    }

    /// Loads the newest version of these sites, or of all. Returns the sites that exist, but of which
    /// no version could ever be read.
    pub(super) async fn refresh_sites(
        &self,
        only: Option<&BTreeSet<SiteId>>,
    ) -> StoreResult<Vec<SiteId>> {
        let _turn = self.load_turn.acquire().await;
        let versions = match only {
            Some(ids) => self.store.find_site_versions(ids).await?,
            None => self.store.list_site_versions().await?,
        };
        let versions = BTreeMap::from_iter(versions);
        let compared = only.cloned().unwrap_or_else(|| self.sites.lock().keys().cloned().collect());
        compared
            .iter()
            .filter(|id| !versions.contains_key(*id))
            .for_each(|id| self.remove_site(id));

        let mut unreadable = Vec::new();
        for (id, version) in versions {
            let known = self.find_site(&id);
            if known.as_ref().is_some_and(|known| known.version == version) {
                continue;
            }

            match self.load_site(&id, known.as_deref()).await {
                // The site is being deleted.
                Ok(()) | Err(DeskStoreError::Missing(_)) => {}
                Err(error @ DeskStoreError::Unavailable(_)) => return Err(error),
                // A retry would not help, and the other sites would wait for it.
                Err(error) => {
                    if only.is_none() {
                        log_unreadable_site(&id, &error);
                    }
                    unreadable.extend(known.is_none().then_some(id));
                }
            }
        }
        Ok(unreadable)
    }

    fn remove_site(&self, id: &SiteId) {
        let Some(site) = self.sites.lock().remove(id) else { return };
        site.borrow().subscriptions.iter().for_each(|one| one.replace_subscriber(None));
    }

    async fn load_site(&self, id: &SiteId, known: Option<&FollowedSite>) -> StoreResult<()> {
        let Some(Versioned { version, value }) = self.store.find_site(id).await? else {
            return Ok(());
        };
        let config = Arc::new(value);
        let subscribers = self.jobs.iter().flat_map(|job| job.subscribers_of_site(&config));
        let wanted = BTreeMap::from_iter(subscribers.map(|one| (one.profile().name, one)));
        let starts = self.store_subscriptions(id, &wanted).await?;

        let new_permits = || Arc::new(Semaphore::new(MAX_CONCURRENT_READS_OF_SITE));
        let read_permits = known.map_or_else(new_permits, |known| known.read_permits.clone());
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

        let site = Arc::new(FollowedSite { version, config, subscriptions, read_permits });
        let mut sites = self.sites.lock();
        sites
            .entry(id.clone())
            .or_insert_with(|| watch::Sender::new(site.clone()))
            .send_replace(site);
        Ok(())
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
}

fn log_unreadable_site(id: &SiteId, error: &DeskStoreError) {
    tracing::error!(
        event = "courier.site_unreadable",
        site = %id,
        %error,
        "cannot read a site's settings, trying again at the next change"
    );
}
