//! The conversations of one shard that are in memory or being loaded.
//!
//! A conversation is loaded only once, even if many requests need it. These requests wait in order,
//! in a bounded queue for each conversation, and do not block the shard.

use std::collections::{HashMap, VecDeque};
use std::hash::Hash;
use std::time::Duration;
use tokio::time::Instant;

/// Whether an entry is in memory.
pub(crate) enum ActorState<'a, A> {
    InMemory(&'a mut A),
    Loading,
    /// Neither in memory nor being loaded.
    Absent,
}

enum ActorEntry<A, M> {
    Loading(VecDeque<M>),
    InMemory { actor: A, last_used: Instant },
}

pub(crate) struct ActorMap<K, A, M> {
    entries: HashMap<K, ActorEntry<A, M>>,
    /// The maximum number of requests that wait for one entry.
    max_waiting_requests: usize,
}

impl<K: Copy + Eq + Hash + Ord, A, M> ActorMap<K, A, M> {
    /// Creates an empty map. `max_waiting_requests` limits the requests that wait for one entry.
    pub(crate) fn new(max_waiting_requests: usize) -> Self {
        Self { entries: HashMap::new(), max_waiting_requests }
    }

    /// Looks an entry up and marks it as used at `now`.
    pub(crate) fn find_actor_and_mark_used(&mut self, key: K, now: Instant) -> ActorState<'_, A> {
        match self.entries.get_mut(&key) {
            Some(ActorEntry::InMemory { actor, last_used }) => {
                *last_used = now;
                ActorState::InMemory(actor)
            }
            Some(ActorEntry::Loading(_)) => ActorState::Loading,
            None => ActorState::Absent,
        }
    }

    /// Looks an entry up without marking it as used.
    pub(crate) fn peek_actor(&mut self, key: K) -> ActorState<'_, A> {
        match self.entries.get_mut(&key) {
            Some(ActorEntry::InMemory { actor, .. }) => ActorState::InMemory(actor),
            Some(ActorEntry::Loading(_)) => ActorState::Loading,
            None => ActorState::Absent,
        }
    }

    /// Returns the entry if it is in memory, without marking it as used.
    pub(crate) fn get(&self, key: K) -> Option<&A> {
        match self.entries.get(&key) {
            Some(ActorEntry::InMemory { actor, .. }) => Some(actor),
            _ => None,
        }
    }

    /// Returns the entry if it is in memory, without marking it as used.
    pub(crate) fn get_mut(&mut self, key: K) -> Option<&mut A> {
        match self.entries.get_mut(&key) {
            Some(ActorEntry::InMemory { actor, .. }) => Some(actor),
            _ => None,
        }
    }

    /// Marks an entry as being loaded; `requests` waits for it. The caller must load it exactly
    /// once and then call `finish_load`.
    pub(crate) fn begin_load(&mut self, key: K, requests: VecDeque<M>) {
        debug_assert!(
            !self.entries.contains_key(&key),
            "the entry is already loaded or being loaded"
        );
        self.entries.insert(key, ActorEntry::Loading(requests));
    }

    /// Queues a request for an entry that is being loaded. Returns it if too many wait.
    pub(crate) fn queue_request_until_loaded(&mut self, key: K, request: M) -> Result<(), M> {
        match self.entries.get_mut(&key) {
            Some(ActorEntry::Loading(waiting)) if waiting.len() < self.max_waiting_requests => {
                waiting.push_back(request);
                Ok(())
            }
            _ => Err(request),
        }
    }

    /// Ends a load, with or without an entry. Returns the requests that waited for it.
    pub(crate) fn finish_load(&mut self, key: K, actor: Option<A>) -> VecDeque<M> {
        let waiting_requests = match self.entries.remove(&key) {
            Some(ActorEntry::Loading(waiting)) => waiting,
            Some(entry @ ActorEntry::InMemory { .. }) => {
                self.entries.insert(key, entry);
                return VecDeque::new();
            }
            None => VecDeque::new(),
        };
        if let Some(actor) = actor {
            self.entries.insert(key, ActorEntry::InMemory { actor, last_used: Instant::now() });
        }
        waiting_requests
    }

    pub(crate) fn remove_actor(&mut self, key: K) -> Option<A> {
        match self.entries.remove(&key) {
            Some(ActorEntry::InMemory { actor, .. }) => Some(actor),
            Some(loading) => {
                self.entries.insert(key, loading);
                None
            }
            None => None,
        }
    }

    /// Removes everything. Returns the entries in memory and all waiting requests.
    pub(crate) fn remove_all_actors(&mut self) -> (Vec<A>, Vec<M>) {
        let mut actors = Vec::new();
        let mut requests = Vec::new();
        for (_, entry) in self.entries.drain() {
            match entry {
                ActorEntry::InMemory { actor, .. } => actors.push(actor),
                ActorEntry::Loading(waiting) => requests.extend(waiting),
            }
        }
        (actors, requests)
    }

    /// Selects entries to remove from memory, among those for which `can_evict` is true: all that
    /// were unused for `idle_time`, and the longest unused while there are more than `max_actors`.
    /// Visits every entry. `can_evict` also gets the time since the last use.
    pub(crate) fn select_actors_to_evict(
        &self,
        now: Instant,
        idle_time: Duration,
        max_actors: usize,
        can_evict: impl Fn(&A, Duration) -> bool,
    ) -> Vec<K> {
        let mut unused: Vec<(Instant, K)> = self
            .entries
            .iter()
            .filter_map(|(key, entry)| match entry {
                ActorEntry::InMemory { actor, last_used } if can_evict(actor, now - *last_used) => {
                    Some((*last_used, *key))
                }
                _ => None,
            })
            .collect();

        let excess = self.entries.len().saturating_sub(max_actors);
        let idle_count = unused
            .iter()
            .filter(|(last_used, _)| now.duration_since(*last_used) >= idle_time)
            .count();
        let count = idle_count.max(excess).min(unused.len());
        if count == 0 {
            return Vec::new();
        }

        unused.sort_unstable();
        unused.truncate(count);
        unused.into_iter().map(|(_, key)| key).collect()
    }

    pub(crate) fn len(&self) -> usize {
        self.entries.len()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const IDLE: Duration = Duration::from_secs(120);

    fn insert_actor(actor_map: &mut ActorMap<u8, &'static str, u8>, key: u8) {
        actor_map.begin_load(key, VecDeque::new());
        actor_map.finish_load(key, Some("actor"));
    }

    #[tokio::test(start_paused = true)]
    async fn requests_wait_in_bounded_order_during_load() {
        let mut actor_map = ActorMap::new(2);
        let now = Instant::now();
        assert!(matches!(actor_map.find_actor_and_mark_used(1, now), ActorState::Absent));
        actor_map.begin_load(1, VecDeque::from([10]));
        assert!(matches!(actor_map.find_actor_and_mark_used(1, now), ActorState::Loading));
        assert_eq!(actor_map.queue_request_until_loaded(1, 11), Ok(()));
        assert_eq!(actor_map.queue_request_until_loaded(1, 12), Err(12));
        assert_eq!(actor_map.finish_load(1, Some("actor")), [10, 11]);
        assert!(matches!(actor_map.find_actor_and_mark_used(1, now), ActorState::InMemory(_)));
        assert!(actor_map.finish_load(1, None).is_empty());
    }

    #[tokio::test(start_paused = true)]
    async fn only_idle_actors_are_selected_for_eviction() {
        let mut actor_map = ActorMap::new(2);
        insert_actor(&mut actor_map, 1);
        insert_actor(&mut actor_map, 2);
        tokio::time::advance(IDLE / 2).await;
        actor_map.find_actor_and_mark_used(2, Instant::now());
        tokio::time::advance(IDLE / 2).await;
        actor_map.peek_actor(1);
        assert_eq!(actor_map.select_actors_to_evict(Instant::now(), IDLE, 10, |_, _| true), [1]);
        assert_eq!(
            actor_map.select_actors_to_evict(Instant::now(), IDLE, 10, |_, _| false),
            [] as [u8; 0]
        );
    }

    #[tokio::test(start_paused = true)]
    async fn longest_unused_actors_are_evicted_above_limit() {
        let mut actor_map = ActorMap::new(2);
        for key in [3, 1, 2] {
            insert_actor(&mut actor_map, key);
            tokio::time::advance(Duration::from_secs(1)).await;
        }
        assert_eq!(actor_map.select_actors_to_evict(Instant::now(), IDLE, 1, |_, _| true), [3, 1]);
    }

    #[tokio::test(start_paused = true)]
    async fn removing_all_returns_actors_and_requests() {
        let mut actor_map = ActorMap::new(2);
        insert_actor(&mut actor_map, 1);
        actor_map.begin_load(2, VecDeque::from([20]));
        let (actors, requests) = actor_map.remove_all_actors();
        assert_eq!((actors, requests), (vec!["actor"], vec![20]));
        assert!(actor_map.is_empty());
    }
}
