//! Keeps a limited number of values for a limited time. It uses tokio's clock and no thread, and
//! never lists its entries, so a simulation stays repeatable.

use parking_lot::Mutex;
use quick_cache::UnitWeighter;
use quick_cache::unsync::{Cache, DefaultLifecycle};
use std::hash::{Hash, RandomState};
use std::time::Duration;
use tokio::time::Instant;

/// Strangers choose some keys, so the hasher must resist collisions.
type Entries<K, V> = Cache<K, (V, Instant), UnitWeighter, RandomState>;

pub struct ExpiringCache<K, V> {
    max_age: Duration,
    entries: Mutex<Entries<K, V>>,
}

impl<K: Eq + Hash, V: Clone> ExpiringCache<K, V> {
    pub fn new(capacity: u64, max_age: Duration) -> Self {
        let hasher = RandomState::new();
        let entries = Cache::with(capacity, UnitWeighter, hasher, DefaultLifecycle::default());
        Self { max_age, entries: Mutex::new(entries) }
    }

    pub fn get(&self, key: &K) -> Option<V> {
        self.get_younger_than(key, self.max_age)
    }

    pub(crate) fn get_younger_than(&self, key: &K, max_age: Duration) -> Option<V> {
        let entries = self.entries.lock();
        let (value, stored_at) = entries.get(key)?;
        (stored_at.elapsed() < max_age).then(|| value.clone())
    }

    /// A full cache drops a value that is seldom read.
    pub fn put(&self, key: K, value: V) {
        self.entries.lock().insert(key, (value, Instant::now()));
    }

    pub(crate) fn remove(&self, key: &K) {
        self.entries.lock().remove(key);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn values_expire() {
        let cache = ExpiringCache::new(100, Duration::from_secs(5));
        cache.put("a", 1);

        tokio::time::advance(Duration::from_millis(4_999)).await;
        assert_eq!(cache.get(&"a"), Some(1));
        tokio::time::advance(Duration::from_millis(1)).await;
        assert_eq!(cache.get(&"a"), None);
    }

    #[tokio::test(start_paused = true)]
    async fn cache_size_is_limited() {
        let cache = ExpiringCache::new(100, Duration::from_secs(5));

        (0..1_000).for_each(|n| cache.put(n, n));

        assert_eq!(cache.get(&999), Some(999));
        assert_eq!((0..1_000).filter_map(|n| cache.get(&n)).count(), 100);
    }
}
