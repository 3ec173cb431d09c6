//! The time of day in a process. It advances with the process's uptime and follows a reference
//! clock. It never follows a jump of the reference before the jump has lasted for a while.
//!
//! Times are durations since the Unix epoch, so that no rounding adds to a clock's error.

use std::time::Duration;

/// A smaller difference to the reference is corrected at once.
pub const MAX_CLOCK_DRIFT: Duration = Duration::from_secs(2);
/// The time follows a jump of the reference after the jump has lasted this long.
pub const JUMP_CONFIRMATION_TIME: Duration = Duration::from_secs(30);

/// The result of a comparison with the reference.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ClockAdjustment {
    /// The time agrees with the reference now, and has moved by `MAX_CLOCK_DRIFT` at most.
    Corrected,
    /// The reference has jumped. The time continues as before.
    JumpIgnored,
    /// The time has jumped to the reference, forwards or backwards.
    JumpFollowed,
}

#[derive(Debug, Clone, Copy)]
struct UnconfirmedJump {
    /// The uptime at which the jump was first seen.
    first_seen: Duration,
    /// The start of the process according to the reference.
    started_at: Duration,
}

#[derive(Debug, Clone)]
pub struct SteadyTime {
    /// The time at uptime zero.
    started_at: Duration,
    /// After a small correction backwards, the time stands still here.
    not_before: Duration,
    has_seen_reference: bool,
    jump: Option<UnconfirmedJump>,
}

impl SteadyTime {
    /// `started_at` is only a guess: the first reference replaces it at once.
    pub const fn new(started_at: Duration) -> Self {
        Self { started_at, not_before: Duration::ZERO, has_seen_reference: false, jump: None }
    }

    pub fn time_at(&self, uptime: Duration) -> Duration {
        self.started_at.saturating_add(uptime).max(self.not_before)
    }

    pub const fn has_seen_reference(&self) -> bool {
        self.has_seen_reference
    }

    /// Compares the time with what the reference showed at this uptime.
    pub fn follow_reference(&mut self, uptime: Duration, reference: Duration) -> ClockAdjustment {
        let started_at = reference.saturating_sub(uptime);
        let agrees_with = |other: Duration| started_at.abs_diff(other) <= MAX_CLOCK_DRIFT;
        let is_first = !std::mem::replace(&mut self.has_seen_reference, true);
        let jump = self.jump.take().filter(|jump| agrees_with(jump.started_at));
        if agrees_with(self.started_at) {
            (self.not_before, self.started_at) = (self.time_at(uptime), started_at);
            return ClockAdjustment::Corrected;
        }

        let jump = jump.unwrap_or(UnconfirmedJump { first_seen: uptime, started_at });
        if is_first || uptime.saturating_sub(jump.first_seen) >= JUMP_CONFIRMATION_TIME {
            (self.not_before, self.started_at) = (Duration::ZERO, started_at);
            return ClockAdjustment::JumpFollowed;
        }
        self.jump = Some(jump);
        ClockAdjustment::JumpIgnored
    }
}

/// The median of the times that a majority of the `voter_count` voters has answered; `None` without
/// a majority. `own_time` decides between an even number of answers.
pub fn median_of_voter_times(
    mut times: Vec<Duration>,
    voter_count: usize,
    own_time: Duration,
) -> Option<Duration> {
    if times.len() <= voter_count / 2 {
        return None;
    }
    if times.len().is_multiple_of(2) {
        times.push(own_time);
    }
    times.sort_unstable();
    times.get(times.len() / 2).copied()
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const START: u64 = 1_700_000_000;
    const HOUR: u64 = 3_600;

    fn secs(seconds: u64) -> Duration {
        Duration::from_secs(seconds)
    }

    fn time_after_first_reference() -> SteadyTime {
        let mut time = SteadyTime::new(secs(START + 5 * HOUR));
        assert_eq!(time.follow_reference(secs(0), secs(START)), ClockAdjustment::JumpFollowed);
        time
    }

    #[test]
    fn short_jump_is_ignored() {
        let mut time = time_after_first_reference();
        for uptime in 1..100 {
            let error = if uptime % 30 < 20 { 2 * HOUR } else { 0 };
            time.follow_reference(secs(uptime), secs(START + uptime + error));
            assert_eq!(time.time_at(secs(uptime)), secs(START + uptime));
        }
    }

    #[test]
    fn lasting_jump_is_followed_in_both_directions() {
        for start in [START + HOUR, START - HOUR] {
            let mut time = time_after_first_reference();
            let adjustments =
                [5, 34, 35].map(|uptime| time.follow_reference(secs(uptime), secs(start + uptime)));
            let ignored = ClockAdjustment::JumpIgnored;
            assert_eq!(adjustments, [ignored, ignored, ClockAdjustment::JumpFollowed]);
            assert_eq!(time.time_at(secs(36)), secs(start + 36));
        }
    }

    #[test]
    fn minority_of_voters_gives_no_time() {
        assert_eq!(median_of_voter_times(vec![secs(1)], 3, secs(2)), None);
        assert_eq!(median_of_voter_times(vec![secs(1)], 1, secs(2)), Some(secs(1)));
    }

    proptest! {
        #[test]
        fn time_runs_backwards_only_in_a_confirmed_jump(
            steps in prop::collection::vec((0..20u64, prop_oneof![0..4u64, HOUR..HOUR + 4]), 1..60),
        ) {
            let mut time = time_after_first_reference();
            let mut uptime = 0;
            for (pause, error) in steps {
                let earlier = time.time_at(secs(uptime));
                uptime += pause;
                let before = time.time_at(secs(uptime));
                let adjustment = time.follow_reference(secs(uptime), secs(START + uptime + error));
                let after = time.time_at(secs(uptime));
                prop_assert!(before >= earlier);
                if adjustment != ClockAdjustment::JumpFollowed {
                    prop_assert!(after >= before && after - before <= MAX_CLOCK_DRIFT);
                }
            }
        }

        #[test]
        fn one_wrong_clock_never_decides(wrong in 0..2 * START, wrong_index in 0..4usize, answers in 2..4usize) {
            let mut clocks = [secs(START); 4];
            clocks[wrong_index] = secs(wrong);
            let median = median_of_voter_times(clocks[..answers].to_vec(), 3, clocks[3]);
            prop_assert_eq!(median, Some(secs(START)));
        }
    }
}
