//! Keeps loaded values until their site changes.

use super::{ChangeFeed, ChangeTopic, FeedRevision};
use crate::ExpiringCache;
use frontdesk_core::ids::SiteId;
use frontdesk_telemetry::WorkCause;
use std::hash::Hash;
use std::time::Duration;

/// Bounds the effect of a change that bypasses the log, such as an operator's own SQL.
pub const MAX_CACHED_AGE: Duration = Duration::from_secs(60);

pub struct ChangeCache<K, V> {
    feed: ChangeFeed,
    topics: &'static [ChangeTopic],
    entries: ExpiringCache<K, LoadedValue<V>>,
}

#[derive(Clone)]
struct LoadedValue<V> {
    value: V,
    site: Option<SiteId>,
    /// From before the load, so that a change during the load outdates the value.
    revision: FeedRevision,
}

impl<K: Eq + Hash, V: Clone> ChangeCache<K, V> {
    pub fn new(feed: &ChangeFeed, topics: &'static [ChangeTopic], capacity: u64) -> Self {
        Self::with_max_age(feed, topics, capacity, MAX_CACHED_AGE)
    }

    /// For values that also change with time.
    pub fn with_max_age(
        feed: &ChangeFeed,
        topics: &'static [ChangeTopic],
        capacity: u64,
        max_age: Duration,
    ) -> Self {
        Self { feed: feed.clone(), topics, entries: ExpiringCache::new(capacity, max_age) }
    }

    /// `site_of` names the site whose changes outdate a value. `None` stands for every site. `load`
    /// must not have started yet.
    pub async fn get_or_load<E>(
        &self,
        key: K,
        site_of: impl FnOnce(&V) -> Option<SiteId>,
        load: impl Future<Output = Result<V, E>>,
    ) -> Result<V, E> {
        let is_unchanged = |loaded: &LoadedValue<V>| {
            self.feed.last_change(loaded.site.as_ref(), self.topics) <= loaded.revision
        };
        if let Some(loaded) = self.entries.get(&key).filter(is_unchanged) {
            return Ok(loaded.value);
        }

        let is_only_old = self
            .entries
            .get_younger_than(&key, Duration::MAX)
            .is_some_and(|old| is_unchanged(&old));
        let revision = self.feed.last_change(None, self.topics);
        let value = WorkCause::periodic_if(is_only_old).apply_to(load).await?;
        let site = site_of(&value);
        self.entries.put(key, LoadedValue { value: value.clone(), site, revision });
        Ok(value)
    }

    /// The last loaded value, even if it is outdated. For the time in which its source is down.
    pub fn get_stale(&self, key: &K, max_age: Duration) -> Option<V> {
        self.entries.get_younger_than(key, max_age).map(|loaded| loaded.value)
    }

    pub fn remove(&self, key: &K) {
        self.entries.remove(key);
    }
}
