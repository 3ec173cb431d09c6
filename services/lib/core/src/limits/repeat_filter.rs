//! Recognises the first of a series of equal events, so that events which strangers repeat are
//! recorded only once. The caller passes the time, counted from any fixed point.

use std::collections::HashMap;
use std::hash::Hash;
use std::time::Duration;

/// Series by key. The number of keys is limited. If there are too many, the first event of a new
/// series is not reported as such, because a missing record is better than an endless log.
#[derive(Debug)]
pub struct RepeatFilter<K> {
    quiet_period: Duration,
    max_keys: usize,
    last_seen: HashMap<K, Duration>,
}

impl<K: Eq + Hash> RepeatFilter<K> {
    /// A series ends after `quiet_period` without an event. At most `max_keys` series are
    /// remembered.
    pub fn new(quiet_period: Duration, max_keys: usize) -> Self {
        Self { quiet_period, max_keys, last_seen: HashMap::new() }
    }

    /// Records an event. Returns whether it is the first of a series.
    pub fn add_and_check_first(&mut self, key: K, now: Duration) -> bool {
        let continues_series = |last: &Duration| now.saturating_sub(*last) < self.quiet_period;
        if let Some(last) = self.last_seen.get_mut(&key) {
            let first = !continues_series(last);
            *last = now;
            return first;
        }
        if self.last_seen.len() >= self.max_keys {
            self.last_seen.retain(|_, last| continues_series(last));
        }
        let has_room = self.last_seen.len() < self.max_keys;
        if has_room {
            self.last_seen.insert(key, now);
        }
        has_room
    }

    /// Ends the series: the next event is a first one.
    pub fn end_series(&mut self, key: &K) {
        self.last_seen.remove(key);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const QUIET: Duration = Duration::from_secs(60);

    fn at(seconds: u64) -> Duration {
        Duration::from_secs(seconds)
    }

    #[test]
    fn series_has_one_first_event() {
        let mut filter = RepeatFilter::new(QUIET, 10);
        let first = (0..1_000).filter(|n| filter.add_and_check_first("a", at(n * 59))).count();
        assert_eq!(first, 1, "a series has one first event, however long it is");
        assert!(filter.add_and_check_first("a", at(999 * 59 + 60)), "after a quiet time");
        assert!(filter.add_and_check_first("b", at(0)));
        filter.end_series(&"b");
        assert!(filter.add_and_check_first("b", at(1)), "after the end of the series");
    }

    proptest! {
        /// Each key has at most one first event per quiet time, and all keys together never have
        /// more than the limit allows.
        #[test]
        fn first_events_are_limited(
            steps in prop::collection::vec((0..20_u8, 0..30_u64), 1..300)
        ) {
            let mut filter = RepeatFilter::new(QUIET, 4);
            let mut now = 0;
            let mut firsts = Vec::new();
            for (key, later) in steps {
                now += later;
                if filter.add_and_check_first(key, at(now)) {
                    firsts.push((key, now));
                }
                prop_assert!(filter.last_seen.len() <= 4);
            }
            for (n, (key, then)) in firsts.iter().enumerate() {
                let since = firsts[..n].iter().filter(|(_, before)| then - before < 60);
                let since: Vec<_> = since.collect();
                prop_assert!(since.len() < 4);
                prop_assert!(since.iter().all(|(other, _)| other != key));
            }
        }
    }
}
