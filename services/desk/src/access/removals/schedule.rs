//! Decides when a desk compares the whole erasure log with its database. Nothing here does I/O.
//!
//! A failover may take back the last commits while the desk keeps running. The desk cannot tell
//! what is missing, because other processes have made some of those commits. So it watches the
//! *run* of the database, which changes whenever another server answers or the same one has
//! restarted, and then compares at once.

use frontdesk_core::time::{Millis, Timestamp};

/// Covers a database that somebody has filled from a dump while the desk was running.
const REGULAR_INTERVAL: Millis = Millis::from_mins(10);
const RETRY_INTERVAL: Millis = Millis::from_secs(10);
/// An entry may still be on its way to the log when the new primary answers, for at most
/// `WRITE_DEADLINE`. A second comparison therefore follows this long after a failover. Until then a
/// failure is tried again at once, because the other roles may still be finding the new primary.
const SETTLING_TIME: Millis = Millis::from_secs(15);

/// The first comparison is due at once.
pub(crate) struct ComparisonSchedule {
    due_at: Timestamp,
    database_run: Option<u64>,
    settled_at: Timestamp,
}

impl ComparisonSchedule {
    pub(super) fn new() -> Self {
        Self { due_at: Timestamp::ZERO, database_run: None, settled_at: Timestamp::ZERO }
    }

    pub(super) fn request(&mut self) {
        self.due_at = Timestamp::ZERO;
    }

    pub(crate) fn note_database_run(&mut self, run: u64, now: Timestamp) {
        let earlier = self.database_run.replace(run);
        if earlier == Some(run) {
            return;
        }

        self.request();
        if earlier.is_some() {
            self.settled_at = now + SETTLING_TIME;
        }
    }

    /// Returns whether the caller must compare now.
    pub(crate) fn begin_if_due(&mut self, now: Timestamp) -> bool {
        if now < self.due_at {
            return false;
        }
        self.due_at = if self.is_settling(now) { self.settled_at } else { now + REGULAR_INTERVAL };
        true
    }

    pub(crate) fn note_failure(&mut self, now: Timestamp) {
        let retry_at = if self.is_settling(now) { now } else { now + RETRY_INTERVAL };
        self.due_at = self.due_at.min(retry_at);
    }

    /// Failures are expected during this time, so Health does not count them.
    pub(crate) fn is_settling(&self, now: Timestamp) -> bool {
        now < self.settled_at
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the seconds at which a desk compares in its first 20 minutes.
    fn list_comparisons(failover_at: u64, fails: impl Fn(u64) -> bool) -> Vec<u64> {
        let mut schedule = ComparisonSchedule::new();
        let mut comparisons = Vec::new();
        for second in 1..1_200 {
            let now = Timestamp::from_millis(second * 1_000);
            schedule.note_database_run(u64::from(second >= failover_at), now);
            if schedule.begin_if_due(now) {
                comparisons.push(second);
                if fails(second) {
                    schedule.note_failure(now);
                }
            }
        }
        comparisons
    }

    #[test]
    fn new_primary_is_compared_at_once_and_again_after_late_entries() {
        assert_eq!(list_comparisons(u64::MAX, |_| false), [1, 601]);
        assert_eq!(list_comparisons(700, |_| false), [1, 601, 700, 715]);
    }

    #[test]
    fn failed_comparison_is_retried_sooner_after_a_failover() {
        let fails = |second| second == 1 || (700..702).contains(&second);

        assert_eq!(list_comparisons(700, fails), [1, 11, 611, 700, 701, 702, 715]);
    }
}
