//! One process's knowledge of the changes, and the two ways in which it grows: announcements and
//! the change log.

use super::{Change, ChangeLogTail, ChangeTopic, ChangeVersion, Spread};
use async_trait::async_trait;
use frontdesk_core::ids::SiteId;
use futures::future::{OptionFuture, join};
use parking_lot::Mutex;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, OnceLock};
use tokio::sync::watch;

/// The other processes of a cluster.
#[async_trait]
pub trait ChangePeers: Send + Sync {
    /// Returns when each live process has applied the changes. The caller sets the deadline.
    async fn deliver_changes(&self, changes: &[Change]);
}

/// A source of sites and accounts. Its feed says when they change.
pub trait HasChangeFeed {
    fn change_feed(&self) -> &ChangeFeed;
}

/// Counts the changes of which one feed has learned. It means nothing to another process.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct FeedRevision(u64);

/// Clones share their state.
#[derive(Clone, Default)]
pub struct ChangeFeed(Arc<SharedFeed>);

#[derive(Default)]
struct SharedFeed {
    revisions: watch::Sender<Revisions>,
    readers: Mutex<Vec<FeedReader>>,
    log: Mutex<LogProgress>,
    peers: OnceLock<Arc<dyn ChangePeers>>,
}

/// The feed's end of a `ChangeWatch`.
#[derive(Clone)]
pub(super) struct FeedReader {
    pub(super) topics: &'static [ChangeTopic],
    /// `None` before the reader's first load.
    pub(super) applied: watch::Receiver<Option<FeedRevision>>,
}

#[derive(Clone, Default)]
struct LogProgress {
    read_until: Option<ChangeVersion>,
    /// Announced, and not yet seen in the log.
    announced: BTreeMap<(SiteId, ChangeTopic), ChangeVersion>,
}

/// When each topic of each site changed last.
#[derive(Default)]
pub(super) struct Revisions {
    pub(super) newest: FeedRevision,
    pub(super) last_gap: FeedRevision,
    topics: BTreeMap<ChangeTopic, TopicRevisions>,
}

#[derive(Default)]
struct TopicRevisions {
    newest: FeedRevision,
    sites: BTreeMap<SiteId, FeedRevision>,
}

impl Revisions {
    pub(super) fn last_change(
        &self,
        site: Option<&SiteId>,
        topics: &[ChangeTopic],
    ) -> FeedRevision {
        let changes = topics.iter().filter_map(|topic| {
            let topic = self.topics.get(topic)?;
            site.map_or(Some(topic.newest), |site| topic.sites.get(site).copied())
        });
        changes.fold(self.last_gap, Ord::max)
    }

    pub(super) fn list_sites_changed_after(
        &self,
        revision: Option<FeedRevision>,
        topics: &[ChangeTopic],
    ) -> BTreeSet<SiteId> {
        let topics = topics.iter().filter_map(|topic| self.topics.get(topic));
        let sites = topics.flat_map(|topic| &topic.sites).filter(|(_, at)| Some(**at) > revision);
        sites.map(|(site, _)| site.clone()).collect()
    }
}

impl ChangeFeed {
    /// Without peers, announcements stay in this process. Only the first call has an effect.
    pub fn announce_to(&self, peers: Arc<dyn ChangePeers>) {
        self.0.peers.get_or_init(|| peers);
    }

    /// For a writer, after its commit. Waits until all live processes have applied the changes, at
    /// most for `MAX_SPREAD_WAIT`. [`Spread::track`] tells the outcome.
    pub async fn announce(&self, changes: &[Change]) {
        let here = self.apply_announcement(changes);
        let elsewhere = self.0.peers.get().map(|peers| peers.deliver_changes(changes));
        Spread::wait_for(join(here, OptionFuture::from(elsewhere))).await;
    }

    /// Outdates the caches at once. The future is ready when the watches have confirmed.
    pub fn apply_announcement(&self, changes: &[Change]) -> impl Future<Output = ()> + use<> {
        for Change { site, topic, version } in changes {
            self.mark_changed(site, *topic);
            self.0.log.lock().announced.insert((site.clone(), *topic), *version);
        }

        let readers = self.0.readers.lock().clone();
        let awaited: Vec<_> = (readers.into_iter())
            .filter(|reader| changes.iter().any(|change| reader.topics.contains(&change.topic)))
            .map(|reader| (reader.applied, Some(self.last_change(None, reader.topics))))
            .collect();
        async move {
            for (mut applied, needed) in awaited {
                // An error means that the watch has ended.
                let _ = applied.wait_for(|applied| *applied >= needed).await;
            }
        }
    }

    /// Learns all changes that were committed before this call. `read_log` gets the last version
    /// that this feed has read. Calls may overlap.
    pub async fn catch_up<E, F: Future<Output = Result<ChangeLogTail, E>>>(
        &self,
        read_log: impl FnOnce(Option<ChangeVersion>) -> F,
    ) -> Result<(), E> {
        let before = self.0.log.lock().clone();
        let tail = read_log(before.read_until).await?;

        let mut log = self.0.log.lock();
        let mut newest_read = before.read_until;
        match tail {
            ChangeLogTail::Changes(changes) => {
                for Change { site, topic, version } in changes {
                    if !log.take_announcement(&site, topic, version) {
                        self.mark_changed(&site, topic);
                    }
                    newest_read = Some(version);
                }
            }
            ChangeLogTail::Gap { newest } => {
                self.mark_gap();
                newest_read = newest;
            }
        }
        if log.read_until == before.read_until {
            log.read_until = newest_read;
        }

        // A failover may have undone an announced change, which readers have loaded by now.
        for ((site, topic), version) in before.announced {
            if log.take_announcement(&site, topic, version) {
                self.mark_changed(&site, topic);
            }
        }
        Ok(())
    }

    /// Outdates the caches and wakes the watches of this process.
    pub fn mark_changed(&self, site: &SiteId, topic: ChangeTopic) {
        self.0.revisions.send_modify(|revisions| {
            revisions.newest.0 += 1;
            let topic = revisions.topics.entry(topic).or_default();
            topic.newest = revisions.newest;
            topic.sites.insert(site.clone(), revisions.newest);
        });
    }

    fn mark_gap(&self) {
        self.0.revisions.send_modify(|revisions| {
            revisions.newest.0 += 1;
            revisions.last_gap = revisions.newest;
        });
    }

    /// Without a site, it is the last change of any site.
    pub fn last_change(&self, site: Option<&SiteId>, topics: &[ChangeTopic]) -> FeedRevision {
        self.0.revisions.borrow().last_change(site, topics)
    }

    /// Leaves out the changes that a gap may have hidden.
    pub fn list_sites_changed_after(
        &self,
        revision: FeedRevision,
        topics: &[ChangeTopic],
    ) -> BTreeSet<SiteId> {
        self.0.revisions.borrow().list_sites_changed_after(Some(revision), topics)
    }

    pub(super) fn add_reader(&self, reader: FeedReader) {
        let mut readers = self.0.readers.lock();
        readers.retain(|reader| reader.applied.has_changed().is_ok());
        readers.push(reader);
    }

    pub(super) fn subscribe(&self) -> watch::Receiver<Revisions> {
        self.0.revisions.subscribe()
    }
}

impl LogProgress {
    /// Returns whether this version was announced.
    fn take_announcement(
        &mut self,
        site: &SiteId,
        topic: ChangeTopic,
        version: ChangeVersion,
    ) -> bool {
        let key = (site.clone(), topic);
        self.announced.get(&key) == Some(&version) && self.announced.remove(&key).is_some()
    }
}
