//! Throttles repeated failures, such as failed sign-ins. After some failures without a delay, each
//! further one doubles the delay. The caller passes the time, counted from any fixed point.

use std::collections::HashMap;
use std::hash::Hash;
use std::time::Duration;

/// How many failures are allowed, and how long the delays are.
#[derive(Debug, Clone, Copy)]
pub struct FailureThrottleLimits {
    /// Failures without a delay.
    pub free_failures: u32,
    /// The delay after the next failure. It doubles with each further one.
    pub first_delay: Duration,
    /// The longest delay.
    pub max_delay: Duration,
    /// Failures are forgotten after this time without a new one.
    pub forget_after: Duration,
    /// Remembered keys. Beyond this number, the keys with the oldest failures are forgotten.
    pub max_keys: usize,
}

#[derive(Debug, Clone, Copy)]
struct FailureHistory {
    count: u32,
    last_at: Duration,
    /// `last_at` before the latest attempt.
    previous_at: Duration,
    rejection_reported: bool,
}

/// Failures by key, such as an account or an address.
#[derive(Debug)]
pub struct FailureThrottle<K> {
    limits: FailureThrottleLimits,
    failures: HashMap<K, FailureHistory>,
}

impl<K: Eq + Hash + Clone> FailureThrottle<K> {
    pub fn new(limits: FailureThrottleLimits) -> Self {
        Self { limits, failures: HashMap::new() }
    }

    /// Begins an attempt. It counts as failed until `clear_failures` or `take_back_attempt` is
    /// called, so parallel attempts cannot avoid the delay.
    ///
    /// # Errors
    /// The time until the next attempt is allowed.
    pub fn begin_attempt(&mut self, key: K, now: Duration) -> Result<(), Duration> {
        let history = self.failures.get(&key).copied();
        let history = history
            .filter(|failures| now.saturating_sub(failures.last_at) < self.limits.forget_after);
        if let Some(failures) = history {
            let wait =
                (failures.last_at + self.delay_after_failures(failures.count)).saturating_sub(now);
            if !wait.is_zero() {
                return Err(wait);
            }
        }

        self.evict_old_keys(&key, now);
        let count = history.map_or(0, |failures| failures.count).saturating_add(1);
        let previous_at = history.map_or(now, |failures| failures.last_at);
        let rejection_reported = history.is_some_and(|failures| failures.rejection_reported);
        self.failures
            .insert(key, FailureHistory { count, last_at: now, previous_at, rejection_reported });
        Ok(())
    }

    /// Returns whether this is the first call for the key since it last had no failures. With it,
    /// the caller can report a series of rejections only once.
    pub fn mark_rejection_reported(&mut self, key: &K) -> bool {
        let Some(failures) = self.failures.get_mut(key) else { return false };
        !std::mem::replace(&mut failures.rejection_reported, true)
    }

    /// Forgets all failures of the key after a successful attempt.
    pub fn clear_failures(&mut self, key: &K) {
        self.failures.remove(key);
    }

    /// This attempt does not count as failed. Earlier failures stay.
    pub fn take_back_attempt(&mut self, key: &K) {
        if let Some(failures) = self.failures.get_mut(key) {
            failures.count = failures.count.saturating_sub(1);
            failures.last_at = failures.previous_at;
            if failures.count == 0 {
                self.failures.remove(key);
            }
        }
    }

    /// The delay after so many failures.
    fn delay_after_failures(&self, count: u32) -> Duration {
        match count.checked_sub(self.limits.free_failures) {
            None | Some(0) => Duration::ZERO,
            Some(excess) => {
                let factor = 2_u32.saturating_pow(excess - 1);
                self.limits.first_delay.saturating_mul(factor).min(self.limits.max_delay)
            }
        }
    }

    fn evict_old_keys(&mut self, key: &K, now: Duration) {
        if self.failures.len() < self.limits.max_keys || self.failures.contains_key(key) {
            return;
        }
        let forget_after = self.limits.forget_after;
        self.failures.retain(|_, failures| now.saturating_sub(failures.last_at) < forget_after);
        if self.failures.len() >= self.limits.max_keys {
            // Half of the keys are removed at once, so that this happens rarely.
            let mut failure_times: Vec<Duration> =
                self.failures.values().map(|failures| failures.last_at).collect();
            failure_times.sort_unstable();
            let median = failure_times[failure_times.len() / 2];
            self.failures.retain(|_, failures| failures.last_at > median);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LIMITS: FailureThrottleLimits = FailureThrottleLimits {
        free_failures: 3,
        first_delay: Duration::from_secs(1),
        max_delay: Duration::from_secs(5),
        forget_after: Duration::from_secs(60),
        max_keys: 4,
    };

    fn at(seconds: u64) -> Duration {
        Duration::from_secs(seconds)
    }

    #[test]
    fn delay_doubles_up_to_the_maximum() {
        let mut throttle = FailureThrottle::new(LIMITS);
        for _ in 0..4 {
            assert_eq!(throttle.begin_attempt("a", at(0)), Ok(()));
        }

        let mut now = at(0);
        for wait in [1, 2, 4, 5, 5] {
            assert_eq!(throttle.begin_attempt("a", now), Err(at(wait)));
            assert_eq!(
                throttle.begin_attempt("b", now + at(100)),
                Ok(()),
                "other keys are not delayed"
            );
            throttle.clear_failures(&"b");
            now += at(wait);
            assert_eq!(throttle.begin_attempt("a", now), Ok(()));
        }
        // A refused attempt prolongs nothing, and a long quiet time clears all failures.
        assert_eq!(throttle.begin_attempt("a", now + at(60)), Ok(()));
        assert_eq!(throttle.begin_attempt("a", now + at(60)), Ok(()));
    }

    #[test]
    fn success_clears_or_takes_back_failures() {
        let mut throttle = FailureThrottle::new(LIMITS);
        for _ in 0..4 {
            assert_eq!(throttle.begin_attempt("a", at(0)), Ok(()));
        }
        assert!(throttle.begin_attempt("a", at(0)).is_err());
        throttle.take_back_attempt(&"a");
        assert_eq!(throttle.begin_attempt("a", at(0)), Ok(()));
        assert!(throttle.begin_attempt("a", at(0)).is_err());
        throttle.clear_failures(&"a");
        for _ in 0..4 {
            assert_eq!(throttle.begin_attempt("a", at(0)), Ok(()));
        }
    }

    #[test]
    fn successful_attempts_do_not_prolong_failures() {
        let mut throttle = FailureThrottle::new(LIMITS);
        for now in [0, 0, 0, 0, 1] {
            assert_eq!(throttle.begin_attempt("a", at(now)), Ok(()));
        }
        for now in [3, 3, 30, 60] {
            assert_eq!(throttle.begin_attempt("a", at(now)), Ok(()), "{now}");
            throttle.take_back_attempt(&"a");
        }
        for _ in 0..4 {
            assert_eq!(throttle.begin_attempt("a", at(61)), Ok(()), "all failures are forgotten");
        }
    }

    #[test]
    fn rejection_is_reported_once_per_series() {
        let mut throttle = FailureThrottle::new(LIMITS);
        assert!(!throttle.mark_rejection_reported(&"a"), "nothing has failed");
        let mut reported = 0;
        let mut attempt = |throttle: &mut FailureThrottle<_>, now| {
            let rejected = throttle.begin_attempt("a", at(now)).is_err();
            reported += u32::from(rejected && throttle.mark_rejection_reported(&"a"));
            reported
        };
        let reports = (0..500).map(|now| attempt(&mut throttle, now)).last();
        assert_eq!(reports, Some(1), "a series of failures is reported once");

        throttle.clear_failures(&"a");
        assert_eq!(
            (600..603).map(|_| attempt(&mut throttle, 600)).last(),
            Some(1),
            "no attempt was refused"
        );
        assert_eq!((0..9).map(|_| attempt(&mut throttle, 600)).last(), Some(2), "a new series");
        assert_eq!(
            (0..9).map(|_| attempt(&mut throttle, 700)).last(),
            Some(3),
            "after a quiet time"
        );
    }

    #[test]
    fn remembered_keys_are_limited() {
        let mut throttle = FailureThrottle::new(LIMITS);
        for key in 0..100 {
            assert_eq!(throttle.begin_attempt(key, at(key)), Ok(()));
            assert!(throttle.failures.len() <= LIMITS.max_keys);
        }
        assert!(throttle.failures.contains_key(&99), "the newest are kept");
    }
}
