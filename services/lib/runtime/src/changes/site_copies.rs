//! For a role that keeps something of each site's settings in memory, because a message must not wait
//! for the desk.
//!
//! An installation may have ten thousand sites, most of which are idle, so a process must neither load
//! them all at its start nor follow all their changes. It loads the first hundred. If those are all,
//! it knows that any other site does not exist, and never waits again. Otherwise it loads each further
//! site when somebody first asks for it, and keeps that one current from then on.
//!
//! One task does all loading. A slow load can therefore never replace a newer copy, and a change that
//! was passed over because nobody had asked for its site is part of any later load.

use super::{ChangeFeed, ChangeTopic, ChangeWatch, ChangedSites};
use frontdesk_core::ids::SiteId;
use parking_lot::Mutex;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::sync::Arc;
use tokio::sync::{Notify, watch};

/// A list of all sites ends here. If it is shorter, the installation has no others.
pub const MAX_PRELOADED_SITES: usize = 100;

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum KnownCopy<T> {
    NotLoaded,
    /// The site does not exist, or has nothing that this role needs.
    Absent,
    Present(T),
}

/// The sites that exist among those that were asked for, each with its copy if it needs one.
pub type LoadedCopies<T> = Vec<(SiteId, Option<T>)>;

struct CopyTable<T> {
    by_site: BTreeMap<SiteId, Option<T>>,
    has_all_sites: bool,
}

impl<T> CopyTable<T> {
    fn knows_site(&self, site: &SiteId) -> bool {
        self.has_all_sites || self.by_site.contains_key(site)
    }
}

pub struct SiteCopies<T> {
    table: watch::Sender<CopyTable<T>>,
    wanted: Mutex<BTreeSet<SiteId>>,
    wanted_added: Notify,
}

/// Knows that no site has a copy, until `begin_loading` is called.
impl<T> Default for SiteCopies<T> {
    fn default() -> Self {
        let table = CopyTable { by_site: BTreeMap::new(), has_all_sites: true };
        Self {
            table: watch::Sender::new(table),
            wanted: Mutex::default(),
            wanted_added: Notify::new(),
        }
    }
}

impl<T: Clone> SiteCopies<T> {
    pub fn not_loaded() -> Self {
        let copies = Self::default();
        copies.table.send_modify(|table| table.has_all_sites = false);
        copies
    }

    /// Earlier copies stay in force until the loader has replaced them.
    pub fn begin_loading(self: &Arc<Self>, feed: &ChangeFeed) -> CopyLoader<T> {
        self.table.send_modify(|table| table.has_all_sites = false);
        let watch = ChangeWatch::new(feed, &[ChangeTopic::Settings]).with_first_load();
        CopyLoader { copies: self.clone(), watch, unconfirmed: None }
    }

    /// Asks the loader for a site that is not loaded.
    pub fn find_or_request(&self, site: &SiteId) -> KnownCopy<T> {
        let known = self.find_copy(site);
        if matches!(known, KnownCopy::NotLoaded) {
            self.wanted.lock().insert(site.clone());
            self.wanted_added.notify_one();
        }
        known
    }

    pub fn find_copy(&self, site: &SiteId) -> KnownCopy<T> {
        let table = self.table.borrow();
        match table.by_site.get(site) {
            Some(Some(copy)) => KnownCopy::Present(copy.clone()),
            Some(None) => KnownCopy::Absent,
            None if table.has_all_sites => KnownCopy::Absent,
            None => KnownCopy::NotLoaded,
        }
    }

    /// The caller sets the deadline.
    pub async fn wait_until_loaded(&self, site: &SiteId) {
        if matches!(self.find_or_request(site), KnownCopy::NotLoaded) {
            let mut updates = self.table.subscribe();
            let _sender_is_alive = updates.wait_for(|table| table.knows_site(site)).await.is_ok();
        }
    }

    /// Whether `list_sites_with_copy` is complete.
    pub fn has_all_sites(&self) -> bool {
        self.table.borrow().has_all_sites
    }

    pub fn list_sites_with_copy(&self) -> Vec<SiteId> {
        let table = self.table.borrow();
        let present = table.by_site.iter().filter(|(_, copy)| copy.is_some());
        present.map(|(site, _)| site.clone()).collect()
    }
}

pub struct CopyLoader<T> {
    copies: Arc<SiteCopies<T>>,
    watch: ChangeWatch,
    /// The outcome of the last change. Its writer waits until the caller has acted on it.
    unconfirmed: Option<Result<(), String>>,
}

impl<T: Clone> CopyLoader<T> {
    /// Waits for a change or a request, and returns the copies that it has stored. Call it in a loop.
    pub async fn load_next<E: Display, F: Future<Output = Result<LoadedCopies<T>, E>>>(
        &mut self,
        load: impl Fn(ChangedSites) -> F,
    ) -> Vec<T> {
        if let Some(outcome) = self.unconfirmed.take() {
            self.watch.confirm_or_retry(outcome);
        }
        let changed = tokio::select! {
            biased;
            changed = self.watch.changed_sites() => Some(changed),
            () = self.copies.wanted_added.notified() => None,
        };

        // A request that fails is not kept, because its sender asks again with the next command.
        let mut stored = Vec::new();
        let outcome = self.load_sites(changed.as_ref(), load, &mut stored).await;
        if changed.is_some() {
            self.unconfirmed = Some(outcome.map_err(|error| error.to_string()));
        }
        stored
    }

    async fn load_sites<E, F: Future<Output = Result<LoadedCopies<T>, E>>>(
        &self,
        changed: Option<&ChangedSites>,
        load: impl Fn(ChangedSites) -> F,
        stored: &mut Vec<T>,
    ) -> Result<(), E> {
        let table = &self.copies.table;
        let mut outdated = BTreeSet::new();
        match changed {
            Some(ChangedSites::All) => {
                let first = BTreeMap::from_iter(load(ChangedSites::All).await?);
                stored.extend(first.values().flatten().cloned());
                table.send_modify(|table| {
                    table.has_all_sites = first.len() < MAX_PRELOADED_SITES;
                    if table.has_all_sites {
                        table.by_site.clear();
                    }
                    let further = table.by_site.keys().filter(|site| !first.contains_key(*site));
                    outdated.extend(further.cloned());
                    table.by_site.extend(first);
                });
            }
            Some(ChangedSites::Only(sites)) => {
                let table = table.borrow();
                outdated.extend(sites.iter().filter(|site| table.knows_site(site)).cloned());
            }
            None => {}
        }

        let wanted = std::mem::take(&mut *self.copies.wanted.lock());
        outdated.extend(wanted.into_iter().filter(|site| !table.borrow().knows_site(site)));
        for sites in Vec::from_iter(outdated).chunks(MAX_PRELOADED_SITES) {
            let loaded = load(ChangedSites::Only(sites.iter().cloned().collect())).await?;
            stored.extend(loaded.iter().filter_map(|(_, copy)| copy.clone()));
            table.send_modify(|table| {
                table.by_site.extend(sites.iter().map(|site| (site.clone(), None)));
                table.by_site.extend(loaded);
                table.has_all_sites &= table.by_site.len() < MAX_PRELOADED_SITES;
            });
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::convert::Infallible;

    struct Installation {
        feed: ChangeFeed,
        versions: BTreeMap<SiteId, u32>,
        copies: Arc<SiteCopies<u32>>,
        loader: CopyLoader<u32>,
    }

    fn site(number: usize) -> SiteId {
        format!("shop-{number:05}").parse().unwrap()
    }

    impl Installation {
        fn with_sites(count: usize) -> Self {
            let feed = ChangeFeed::default();
            let copies = Arc::new(SiteCopies::default());
            let loader = copies.begin_loading(&feed);
            Self { feed, versions: (0..count).map(|n| (site(n), 1)).collect(), copies, loader }
        }

        fn save_site(&mut self, number: usize) {
            *self.versions.entry(site(number)).or_default() += 1;
            self.feed.mark_changed(&site(number), ChangeTopic::Settings);
        }

        /// Returns the number of sites that were read.
        async fn load_next(&mut self) -> usize {
            let versions = &self.versions;
            let load = |asked: ChangedSites| async move {
                let found = versions.iter().filter(|(site, _)| asked.contains(site));
                let found = found.map(|(site, version)| (site.clone(), Some(*version)));
                Ok::<_, Infallible>(found.take(MAX_PRELOADED_SITES).collect())
            };
            self.loader.load_next(load).await.len()
        }
    }

    #[tokio::test]
    async fn small_installation_never_waits_for_a_site() {
        let mut small = Installation::with_sites(2);
        assert_eq!(small.copies.find_copy(&site(1)), KnownCopy::NotLoaded);

        small.load_next().await;
        assert_eq!(small.copies.find_copy(&site(2)), KnownCopy::Absent);

        small.save_site(2);
        small.load_next().await;
        assert_eq!(small.copies.find_copy(&site(2)), KnownCopy::Present(1));
    }

    #[tokio::test]
    async fn large_installation_follows_only_the_sites_in_use() {
        let mut large = Installation::with_sites(1_000);
        assert_eq!(large.load_next().await, MAX_PRELOADED_SITES);

        large.save_site(500);
        assert_eq!(large.load_next().await, 0);
        assert_eq!(large.copies.find_or_request(&site(500)), KnownCopy::NotLoaded);
        assert_eq!(large.load_next().await, 1);
        assert_eq!(large.copies.find_copy(&site(500)), KnownCopy::Present(2));

        large.save_site(500);
        large.load_next().await;
        assert_eq!(large.copies.find_copy(&site(500)), KnownCopy::Present(3));
    }

    #[tokio::test]
    async fn growing_installation_takes_no_new_site_for_absent() {
        let mut growing = Installation::with_sites(0);
        growing.load_next().await;

        for number in 0..2 * MAX_PRELOADED_SITES {
            growing.save_site(number);
            growing.load_next().await;
            assert_ne!(growing.copies.find_copy(&site(number)), KnownCopy::Absent);
        }

        assert_eq!(growing.copies.list_sites_with_copy().len(), MAX_PRELOADED_SITES);
    }

    #[tokio::test]
    async fn gap_in_the_change_log_reloads_the_further_sites_too() {
        let mut large = Installation::with_sites(1_000);
        large.copies.find_or_request(&site(500));
        large.load_next().await;

        large.versions.insert(site(500), 7);
        let gap = crate::changes::ChangeLogTail::Gap { newest: None };
        large.feed.catch_up(|_| async { Ok::<_, Infallible>(gap) }).await.unwrap();
        large.load_next().await;

        assert_eq!(large.copies.find_copy(&site(500)), KnownCopy::Present(7));
    }
}
