//! Computes the pauses between connection attempts: exponential backoff with full jitter, so that
//! thousands of clients never reconnect at the same moment.

use super::disconnect::ReconnectAdvice;
use backon::{BackoffBuilder as _, ExponentialBuilder};
use std::time::Duration;

/// The upper bound of the first pause after a normal disconnect.
const FIRST_PAUSE_LIMIT: Duration = Duration::from_secs(1);
/// The minimum pause when the server is overloaded.
const OVERLOAD_PAUSE: Duration = Duration::from_secs(5);
/// The upper bound of the random part of any pause.
const MAX_PAUSE_LIMIT: Duration = Duration::from_secs(30);

/// Counts consecutive failed connection attempts.
#[derive(Debug, Default)]
pub(super) struct ReconnectBackoff {
    failed_attempts: usize,
}

impl ReconnectBackoff {
    /// Call this when a connection has received its Welcome.
    pub(super) fn reset(&mut self) {
        self.failed_attempts = 0;
    }

    /// Returns the next pause, or `None` to give up. `random_fraction` is uniform in 0–1.
    pub(super) fn next_pause(
        &mut self,
        advice: ReconnectAdvice,
        random_fraction: f64,
    ) -> Option<Duration> {
        let (min_pause, first_limit) = match advice {
            ReconnectAdvice::Soon | ReconnectAdvice::WithNewToken => {
                (Duration::ZERO, FIRST_PAUSE_LIMIT)
            }
            ReconnectAdvice::Later => (OVERLOAD_PAUSE, OVERLOAD_PAUSE),
            ReconnectAdvice::Never => return None,
        };

        let limits = ExponentialBuilder::new()
            .with_min_delay(first_limit)
            .with_max_delay(MAX_PAUSE_LIMIT)
            .without_max_times();
        let pause_limit = limits.build().nth(self.failed_attempts)?;
        self.failed_attempts += 1;
        Some(min_pause + pause_limit.mul_f64(random_fraction))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pauses_follow_the_advice_and_grow() {
        let mut backoff = ReconnectBackoff::default();
        let mut longest_pause = |advice| backoff.next_pause(advice, 1.0).unwrap().as_secs();
        assert_eq!([1, 2, 4], [0; 3].map(|_| longest_pause(ReconnectAdvice::Soon)));
        assert_eq!(
            ReconnectBackoff::default().next_pause(ReconnectAdvice::Soon, 0.0),
            Some(Duration::ZERO)
        );
        assert_eq!(
            ReconnectBackoff::default().next_pause(ReconnectAdvice::Later, 0.0),
            Some(OVERLOAD_PAUSE)
        );
        assert_eq!(ReconnectBackoff::default().next_pause(ReconnectAdvice::Never, 0.5), None);
    }

    #[test]
    fn pauses_are_bounded_and_reset() {
        let mut backoff = ReconnectBackoff::default();
        for _ in 0..100 {
            assert!(
                backoff.next_pause(ReconnectAdvice::Later, 1.0).unwrap()
                    <= OVERLOAD_PAUSE + MAX_PAUSE_LIMIT
            );
        }
        backoff.reset();
        assert_eq!(backoff.next_pause(ReconnectAdvice::Soon, 1.0), Some(FIRST_PAUSE_LIMIT));
    }
}
