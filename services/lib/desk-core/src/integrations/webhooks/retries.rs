//! Decides when a failed delivery is repeated, and how fast a failing receiver is tried.

use frontdesk_core::time::{Millis, Timestamp};

/// Conversations that one webhook delivers at once: up to 1,280 events a second, at 200 ms each.
pub const MAX_WEBHOOK_CONCURRENCY: usize = 256;
const FAILURES_BEFORE_PAUSES: usize = 64;

const FIRST_DELAY: Millis = Millis::from_secs(5);
/// Jitter adds up to a fifth, which makes it 6 h.
const LONGEST_DELAY: Millis = Millis::from_mins(5 * 60);
const STUCK_AFTER: Millis = Millis::from_mins(3 * 24 * 60);

/// The time between the attempts at a receiver that accepts nothing.
const FAILURE_INTERVAL: Millis = Millis::from_secs(1);
/// The last of all concurrent deliveries waits this long. It matters if the clock is set back.
const LONGEST_PAUSE: Millis = Millis::new(FAILURE_INTERVAL.get() * MAX_WEBHOOK_CONCURRENCY as u64);

/// The time of the next attempt at an event that has just failed; `None` if it is stuck.
pub fn next_webhook_attempt(
    earlier_failures: u32,
    failing_since: Timestamp,
    now: Timestamp,
    random: u64,
) -> Option<Timestamp> {
    let delay = (FIRST_DELAY.get() << earlier_failures.min(20)).min(LONGEST_DELAY.get());
    let jitter = random % (delay / 5);
    (now.since(failing_since) < STUCK_AFTER).then(|| now + Millis::new(delay + jitter))
}

/// Slows a webhook down while its receiver accepts nothing. The delays of single conversations are
/// not enough for this, because any number of conversations may wait.
#[derive(Debug, Default)]
pub struct FailurePacer {
    failures_in_a_row: usize,
    last_pause_ends_at: Timestamp,
}

impl FailurePacer {
    /// Returns how long the failed delivery must keep its place among the concurrent ones.
    pub fn record_failure(&mut self, now: Timestamp) -> Millis {
        self.failures_in_a_row = self.failures_in_a_row.saturating_add(1);
        if self.failures_in_a_row <= FAILURES_BEFORE_PAUSES {
            return Millis::ZERO;
        }
        let pause = (self.last_pause_ends_at + FAILURE_INTERVAL).since(now).min(LONGEST_PAUSE);
        self.last_pause_ends_at = now + pause;
        pause
    }

    /// Returns whether deliveries may be pausing. They continue at once.
    pub fn record_success(&mut self) -> bool {
        std::mem::take(self).failures_in_a_row > FAILURES_BEFORE_PAUSES
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const START: Timestamp = Timestamp::from_millis(1_000_000);

    proptest! {
        #[test]
        fn delays_grow_from_five_seconds_to_six_hours_for_three_days(random: u64) {
            let mut now = START;
            let mut delays = Vec::new();
            while let Some(next) = next_webhook_attempt(delays.len() as u32, START, now, random) {
                delays.push(next.since(now).get() / 1_000);
                now = next;
            }
            prop_assert_eq!(delays[0], 5);
            prop_assert!(delays.is_sorted());
            prop_assert!((5 * 3_600..6 * 3_600).contains(delays.last().unwrap()));
            prop_assert!((72..78).contains(&(now.since(START).get() / 3_600_000)));
        }
    }

    #[test]
    fn jitter_spreads_attempts() {
        let next = |random| next_webhook_attempt(u32::MAX, START, START, random);
        assert_ne!(next(1), next(2));
    }

    #[test]
    fn dead_receiver_gets_one_attempt_a_second_with_any_backlog() {
        let mut pacer = FailurePacer::default();
        let mut free_at = [START; MAX_WEBHOOK_CONCURRENCY];
        let mut attempts = 0;
        let end = START + Millis::from_secs(1_000);
        while let Some(place) = free_at.iter_mut().min().filter(|at| **at < end) {
            *place = *place + pacer.record_failure(*place);
            attempts += 1;
            assert!(attempts <= 1_000 + FAILURES_BEFORE_PAUSES + MAX_WEBHOOK_CONCURRENCY);
        }
        assert!(attempts >= 1_000);
        assert!(pacer.record_success());
        assert_eq!(pacer.record_failure(end), Millis::ZERO);
        assert!(!pacer.record_success());
    }
}
