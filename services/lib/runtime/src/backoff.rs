//! Computes the pauses between the attempts of a retry.
//!
//! A pause doubles with each failure, so that a server that is down gets fewer and fewer calls.
//! Jitter keeps the callers that have failed together from coming back together. It comes from
//! `rand`, which a simulation seeds, and never from the clock, so a seed repeats the same pauses.

use std::ops::Range;
use std::time::Duration;

#[derive(Debug, Clone, Copy)]
pub struct Backoff {
    first: Duration,
    longest: Duration,
    /// The smallest and the largest factor.
    jitter: (f64, f64),
    max_retries: Option<u32>,
}

impl Backoff {
    /// Has no jitter, and allows any number of retries.
    pub const fn doubling(first: Duration, longest: Duration) -> Self {
        Self { first, longest, jitter: (1.0, 1.0), max_retries: None }
    }

    pub const fn constant(pause: Duration) -> Self {
        Self::doubling(pause, pause)
    }

    /// Multiplies each pause by a random one of these factors. This happens after the cap, so a
    /// factor above 1 makes a pause longer than `longest`.
    #[must_use]
    pub const fn with_jitter(self, factors: Range<f64>) -> Self {
        Self { jitter: (factors.start, factors.end), ..self }
    }

    /// Ends `pauses` after this many. The first attempt is no retry.
    #[must_use]
    pub const fn with_max_retries(self, retries: u32) -> Self {
        Self { max_retries: Some(retries), ..self }
    }

    /// The pause after a failure, for a caller that counts or stores its failures itself.
    pub fn pause(self, earlier_failures: u32) -> Duration {
        let doubled = self.first.saturating_mul(2_u32.saturating_pow(earlier_failures));
        let (smallest, largest) = self.jitter;
        doubled.min(self.longest).mul_f64(rand::random_range(smallest..=largest))
    }

    pub fn pauses(self) -> RetryPauses {
        RetryPauses { backoff: self, failures: 0 }
    }
}

/// Yields one pause for each failure in a row, until no retry is left.
#[derive(Debug)]
pub struct RetryPauses {
    backoff: Backoff,
    failures: u32,
}

impl Iterator for RetryPauses {
    type Item = Duration;

    fn next(&mut self) -> Option<Duration> {
        if self.backoff.max_retries == Some(self.failures) {
            return None;
        }

        let pause = self.backoff.pause(self.failures);
        self.failures = self.failures.saturating_add(1);
        Some(pause)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    const BACKOFF: Backoff = Backoff::doubling(Duration::from_secs(1), Duration::from_secs(60));

    #[test]
    fn pause_doubles_up_to_its_limit() {
        let pauses = [0, 1, 5, 6, u32::MAX].map(|failures| BACKOFF.pause(failures));

        assert_eq!(pauses, [1, 2, 32, 60, 60].map(Duration::from_secs));
    }

    #[test]
    fn jitter_spreads_pauses_within_its_factors() {
        let backoff = BACKOFF.with_jitter(0.5..1.5);

        let pauses = BTreeSet::from_iter((0..200).map(|_| backoff.pause(u32::MAX).as_secs()));

        assert!(pauses.iter().all(|pause| (30..=90).contains(pause)), "{pauses:?}");
        assert!(pauses.first() < Some(&50) && pauses.last() > Some(&70), "{pauses:?}");
    }

    #[test]
    fn pauses_end_only_with_their_budget() {
        let limited = Vec::from_iter(BACKOFF.with_max_retries(3).pauses());

        assert_eq!(limited, [1, 2, 4].map(Duration::from_secs));
        assert_eq!(BACKOFF.pauses().nth(1_000), Some(Duration::from_secs(60)));
    }
}
