//! Computes the pause before a retry from a count of failures, which the cursors store.

use backon::{BackoffBuilder as _, ExponentialBuilder};
use frontdesk_core::time::Millis;

/// Every pause has reached its limit after this many failures.
const MAX_DOUBLINGS: u32 = 32;

/// A pause that doubles with each failure.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Backoff {
    pub(crate) first: Millis,
    pub(crate) longest: Millis,
}

impl Backoff {
    pub(crate) const USUAL: Self =
        Self { first: Millis::from_secs(1), longest: Millis::from_secs(64) };

    pub(crate) fn pause(self, earlier_failures: u32) -> Millis {
        let mut pauses = ExponentialBuilder::new()
            .with_min_delay(self.first.to_duration())
            .with_max_delay(self.longest.to_duration())
            .without_max_times()
            .build();
        pauses.nth(earlier_failures.min(MAX_DOUBLINGS) as usize).map_or(self.longest, Millis::from)
    }

    /// Shortens the pause by up to a half. backon's own jitter would exceed `longest`.
    pub(crate) fn pause_with_jitter(self, earlier_failures: u32) -> Millis {
        let millis = self.pause(earlier_failures).get();
        Millis::new(rand::random_range(millis / 2..=millis))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pause_doubles_up_to_its_limit() {
        for (failures, millis) in [(0, 1_000), (1, 2_000), (6, 64_000), (u32::MAX, 64_000)] {
            assert_eq!(Backoff::USUAL.pause(failures).get(), millis);
            let shortened = Backoff::USUAL.pause_with_jitter(failures).get();
            assert!((millis / 2..=millis).contains(&shortened));
        }
    }
}
