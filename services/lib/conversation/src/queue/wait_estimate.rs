//! Estimates how long a conversation will wait, from the duration of recent chats. Chats at the
//! same hour of the week count most.

use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_presence_core::AgentView;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// About this number of the latest chats counts.
const MAX_MEAN_WEIGHT: f64 = 50.0;
/// The mean of the whole queue counts as much as this number of chats in the hour. The estimate for
/// an hour with few chats is therefore close to the mean of the queue.
const PRIOR_WEIGHT: f64 = 10.0;
/// Longer chats count as this long. A chat that was left open overnight does not help to predict
/// the next one.
const MAX_COUNTED_HANDLING_TIME: Millis = Millis::from_mins(240);
/// The 90 % quantile of the normal distribution.
const Z_90: f64 = 1.281_55;
const HOUR_MS: u64 = 3_600_000;
const HOURS_PER_WEEK: u64 = 7 * 24;

/// Mean time from assignment to resolve. The latest chats count most.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct HandlingTimes {
    overall: RunningMean,
    /// By hour of the week, beginning with Thursday 0:00 UTC, like the Unix epoch.
    by_hour: BTreeMap<u64, RunningMean>,
    upper_bound_factor: UpperBoundFactor,
}

/// A running mean, in milliseconds.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
struct RunningMean {
    /// The weight of the mean, in chats; at most `MAX_MEAN_WEIGHT`.
    weight: f64,
    mean: f64,
    /// The mean of the squares.
    mean_square: f64,
}

/// Slots of the online agents who serve a queue, counted in chats of this queue.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct QueueChatSlots {
    /// Taken and free ones.
    pub online: u32,
    pub free: u32,
}

impl QueueChatSlots {
    /// Adds the slots of one more agent.
    pub fn add_agent_slots(&mut self, agent: &AgentView, weight: u32) {
        let weight = weight.max(1);
        if agent.is_online() {
            self.online += agent.profile.capacity / weight;
            self.free += agent.free_slots() / weight;
        }
    }
}

/// How long a conversation will wait.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct WaitEstimate {
    /// On average.
    pub mean: Millis,
    /// 90 % of the conversations should wait no longer.
    pub p90: Millis,
}

impl WaitEstimate {
    /// The same estimate, but not shorter than `minimum`.
    pub fn at_least(self, minimum: Millis) -> Self {
        Self { mean: self.mean.max(minimum), p90: self.p90.max(minimum) }
    }

    /// The shorter of the two estimates.
    pub fn earlier_of(self, other: Self) -> Self {
        Self { mean: self.mean.min(other.mean), p90: self.p90.min(other.p90) }
    }
}

/// A factor for `WaitEstimate::p90`, so that nine in ten waits are not longer. It is adjusted after
/// each wait: up if the wait was longer than estimated, down if not. The steps are chosen so that
/// the share of longer waits approaches `TARGET_EXCEEDED_SHARE` for any distribution of waits, as
/// long as the factor is within its bounds (Gibbs and Candes, 2021).
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
struct UpperBoundFactor(f64);

impl Default for UpperBoundFactor {
    fn default() -> Self {
        Self(1.0)
    }
}

impl UpperBoundFactor {
    /// The intended share of waits that are longer than `p90`. It is less than a tenth, because the
    /// factor lags behind.
    const TARGET_EXCEEDED_SHARE: f64 = 0.08;
    /// How much one wait changes the logarithm of the factor.
    const ADJUSTMENT_STEP: f64 = 0.1;
    const MIN: f64 = 0.5;
    const MAX: f64 = 8.0;

    fn adjust_factor(&mut self, is_exceeded: bool) {
        let direction = if is_exceeded {
            1.0 - Self::TARGET_EXCEEDED_SHARE
        } else {
            -Self::TARGET_EXCEEDED_SHARE
        };
        self.0 = (self.0 * (Self::ADJUSTMENT_STEP * direction).exp()).clamp(Self::MIN, Self::MAX);
    }
}

impl RunningMean {
    fn add_sample(&mut self, newest: f64) {
        self.weight = (self.weight + 1.0).min(MAX_MEAN_WEIGHT);
        self.mean += (newest - self.mean) / self.weight;
        self.mean_square += (newest * newest - self.mean_square) / self.weight;
    }
}

impl HandlingTimes {
    /// Adds a chat that ended at `at`.
    pub fn add_chat(&mut self, at: Timestamp, duration: Millis) {
        let newest = duration.min(MAX_COUNTED_HANDLING_TIME).get() as f64;
        self.overall.add_sample(newest);
        self.by_hour.entry(hour_of_week(at)).or_default().add_sample(newest);
    }

    /// Compares an estimate with the real wait, after the conversation was served.
    pub fn adjust_estimates_to_actual_wait(&mut self, estimate: WaitEstimate, waited: Millis) {
        // A factor does not change an estimate of 0.
        if estimate.p90 > Millis::ZERO {
            self.upper_bound_factor.adjust_factor(waited > estimate.p90);
        }
    }

    fn mean_for_hour_of_week(&self, at: Timestamp) -> RunningMean {
        self.by_hour.get(&hour_of_week(at)).copied().unwrap_or_default()
    }

    fn weighted_mean_millis(&self, at: Timestamp) -> Option<f64> {
        let hour = self.mean_for_hour_of_week(at);
        let weighted = hour.weight * hour.mean + PRIOR_WEIGHT * self.overall.mean;
        (self.overall.weight > 0.0).then(|| weighted / (hour.weight + PRIOR_WEIGHT))
    }

    /// Variance divided by the square of the mean. It is 1 for an exponential distribution, which
    /// is assumed while few chats are known.
    fn relative_variance(&self) -> f64 {
        let RunningMean { weight, mean, mean_square } = self.overall;
        let measured = if mean > 0.0 { (mean_square / (mean * mean) - 1.0).max(0.0) } else { 1.0 };
        (weight * measured + PRIOR_WEIGHT) / (weight + PRIOR_WEIGHT)
    }

    /// Estimates how long it takes until `slots_to_free` slots have become free. On average, one
    /// slot becomes free in the mean handling time divided by the number of slots. Two things are
    /// uncertain: how long each chat takes, and whether the mean is correct. The sum is treated as
    /// gamma-distributed (quantile by Wilson and Hilferty, 1931). `None` before the first chat, or
    /// if no agent is online.
    pub fn estimate_wait(
        &self,
        slots_to_free: f64,
        slots: QueueChatSlots,
        now: Timestamp,
    ) -> Option<WaitEstimate> {
        let mean = self.weighted_mean_millis(now)?;
        if slots.online == 0 {
            return None;
        }

        let time_per_slot = mean / f64::from(slots.online);
        let expected = time_per_slot * slots_to_free.max(0.0);
        if expected <= 0.0 {
            return Some(WaitEstimate::default());
        }

        let total_weight = self.overall.weight + self.mean_for_hour_of_week(now).weight;
        let relative_variance = self.relative_variance();
        let variance = relative_variance
            * (slots_to_free * time_per_slot * time_per_slot + expected * expected / total_weight);
        let shape = expected * expected / variance.max(f64::MIN_POSITIVE);
        let root = 1.0 - 1.0 / (9.0 * shape) + Z_90 / (3.0 * shape.sqrt());
        let p90 = (expected * root.powi(3) * self.upper_bound_factor.0).max(expected);
        Some(WaitEstimate { mean: Millis::new(expected as u64), p90: Millis::new(p90 as u64) })
    }
}

fn hour_of_week(at: Timestamp) -> u64 {
    at.as_millis() / HOUR_MS % HOURS_PER_WEEK
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const FULL: QueueChatSlots = QueueChatSlots { online: 10, free: 0 };

    fn estimate_full_queue(handling: &HandlingTimes) -> WaitEstimate {
        handling.estimate_wait(5.0, FULL, Timestamp::ZERO).unwrap()
    }

    proptest! {
        /// This holds for many distributions of waits, even if they change.
        #[test]
        fn nine_in_ten_waits_stay_within_p90(
            factors in prop::collection::vec(0.1..4.0_f64, 1..50), drift in -0.0002..0.0002_f64,
        ) {
            let mut handling = HandlingTimes::default();
            for _ in 0..40 {
                handling.add_chat(Timestamp::ZERO, Millis::from_secs(300));
            }
            let rounds = 3_000_u32;
            let mut passed = 0;
            for (n, factor) in (0..rounds).zip(factors.iter().cycle()) {
                let estimate = estimate_full_queue(&handling);
                let waited = 150_000.0 * factor * (drift * f64::from(n)).exp();
                let waited = Millis::new(waited as u64);
                passed += u32::from(waited > estimate.p90);
                handling.adjust_estimates_to_actual_wait(estimate, waited);
            }
            prop_assert!(passed <= rounds / 10, "{passed} of {rounds} waits were longer than p90");
        }
    }

    #[test]
    fn p90_approaches_the_mean_after_short_waits() {
        let mut handling = HandlingTimes::default();
        handling.add_chat(Timestamp::ZERO, Millis::from_secs(60));
        let first = estimate_full_queue(&handling);
        for _ in 0..100 {
            handling.adjust_estimates_to_actual_wait(estimate_full_queue(&handling), Millis::ZERO);
        }
        let last = estimate_full_queue(&handling);
        assert_eq!(last.mean, first.mean);
        assert!(last.p90 < first.p90 && last.p90 >= last.mean, "{last:?} {first:?}");

        handling.adjust_estimates_to_actual_wait(WaitEstimate::default(), Millis::from_secs(9));
        assert_eq!(
            estimate_full_queue(&handling),
            last,
            "an estimate of 0 does not change the factor"
        );
    }
}
