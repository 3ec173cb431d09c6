//! Converts the load levels of the phases into exact times.

use super::time_range::RunTimeRange;
use crate::random::ReproducibleRandom;
use crate::results::PhaseKind;
use crate::scenario::{ArrivalPattern, LoadLevel};
use std::time::Duration;

/// How often per second a population's level is calculated.
const LEVEL_STEPS_PER_SECOND: u32 = 20;

/// The kind of a phase, its seconds, and one of its levels.
type PhaseLevel = (PhaseKind, u32, LoadLevel);

/// The level at a position (0–1) within its phase.
fn level_at_phase_position(kind: PhaseKind, level: LoadLevel, position: f64) -> f64 {
    let share_of_change = match kind {
        // Rises to the peak and falls again.
        PhaseKind::Spike => 1.0 - (2.0 * position - 1.0).abs(),
        _ => position,
    };
    level.start + (level.end - level.start) * share_of_change
}

/// Arrival times for a changing rate. Poisson arrivals use thinning (Lewis and Shedler, 1979). Even
/// arrivals happen whenever the integral of the rate passes a whole number.
pub(super) fn plan_arrival_times(
    phases: &[PhaseLevel],
    pattern: ArrivalPattern,
    seed: u64,
) -> Vec<Duration> {
    let mut random = ReproducibleRandom::for_purpose(seed, "arrivals", 0);
    let mut times = Vec::new();
    let mut phase_start = 0.0;
    let mut until_next_arrival = 0.5;
    for &(kind, phase_seconds, level) in phases {
        let seconds = f64::from(phase_seconds);
        let rate = |t: f64| level_at_phase_position(kind, level, t / seconds);
        let max_rate = level.max_level();
        match pattern {
            ArrivalPattern::Poisson if max_rate > 0.0 => {
                let mut t = random.draw_exponential() / max_rate;
                while t < seconds {
                    if random.draw_bool(rate(t) / max_rate) {
                        times.push(phase_start + t);
                    }
                    t += random.draw_exponential() / max_rate;
                }
            }
            ArrivalPattern::Poisson => {}
            ArrivalPattern::Even => {
                // Steps of one millisecond are accurate enough for the integral.
                for ms in 0..phase_seconds * 1_000 {
                    let t = (f64::from(ms) + 0.5) / 1e3;
                    until_next_arrival -= rate(t) / 1e3;
                    while until_next_arrival <= 0.0 {
                        times.push(phase_start + t);
                        until_next_arrival += 1.0;
                    }
                }
            }
        }
        phase_start += seconds;
    }
    times.into_iter().map(Duration::from_secs_f64).collect()
}

/// Arrival and leaving times that keep the population at its level. At most
/// `max_new_connections_per_second` visitors arrive in a second, and the last to arrive leaves
/// first.
pub(super) fn plan_connection_periods(
    phases: &[PhaseLevel],
    max_new_connections_per_second: f64,
) -> Vec<RunTimeRange> {
    let end = Duration::from_secs(phases.iter().map(|(_, seconds, _)| u64::from(*seconds)).sum());
    let mut finished_periods = Vec::new();
    let mut join_times = Vec::<Duration>::new();
    let mut phase_start = Duration::ZERO;
    let mut next_join = Duration::ZERO;
    let join_interval = Duration::from_secs_f64(1.0 / max_new_connections_per_second);
    for &(kind, phase_seconds, level) in phases {
        let steps = phase_seconds * LEVEL_STEPS_PER_SECOND;
        for step in 0..steps {
            let now = phase_start + Duration::from_secs(1) * step / LEVEL_STEPS_PER_SECOND;
            let wanted_count =
                level_at_phase_position(kind, level, f64::from(step) / f64::from(steps)).round()
                    as usize;
            while join_times.len() < wanted_count {
                next_join = next_join.max(now);
                join_times.push(next_join);
                next_join += join_interval;
            }

            // Visitors who have not arrived yet are removed from the plan.
            for from in join_times.drain(wanted_count.min(join_times.len())..) {
                if from < now {
                    finished_periods.push(RunTimeRange { start: from, end: now });
                } else {
                    next_join = next_join.min(from);
                }
            }
        }
        phase_start += Duration::from_secs(phase_seconds.into());
    }

    finished_periods.extend(
        join_times
            .into_iter()
            .filter(|from| *from < end)
            .map(|from| RunTimeRange { start: from, end }),
    );
    finished_periods.sort_by_key(|period| period.start);
    finished_periods
}

#[cfg(test)]
mod tests {
    use super::*;

    fn phases_with_levels(list: &[(PhaseKind, u32, f64, f64)]) -> Vec<PhaseLevel> {
        list.iter()
            .map(|&(kind, seconds, start, end)| (kind, seconds, LoadLevel { start, end }))
            .collect()
    }

    fn count_between(times: &[Duration], from: u64, to: u64) -> usize {
        let from = Duration::from_secs(from);
        let to = Duration::from_secs(to);
        times.iter().filter(|t| (from..to).contains(*t)).count()
    }

    #[test]
    fn arrival_times_follow_the_rate() {
        let phases = phases_with_levels(&[
            (PhaseKind::Ramp, 100, 0.0, 20.0),
            (PhaseKind::Steady, 100, 20.0, 20.0),
            (PhaseKind::Spike, 100, 20.0, 60.0),
            (PhaseKind::Steady, 100, 0.0, 0.0),
        ]);
        for pattern in [ArrivalPattern::Poisson, ArrivalPattern::Even] {
            let times = plan_arrival_times(&phases, pattern, 5);
            assert!(times.is_sorted());
            for (from, to, wanted) in
                [(0, 100, 1_000), (100, 200, 2_000), (200, 300, 4_000), (300, 400, 0)]
            {
                let count = count_between(&times, from, to) as f64;
                // Five standard deviations of a Poisson process.
                let tolerance = 5.0 * f64::from(wanted).sqrt() + 1.0;
                assert!(
                    (count - f64::from(wanted)).abs() <= tolerance,
                    "{pattern:?} {from}: {count}"
                );
            }
            assert_eq!(times, plan_arrival_times(&phases, pattern, 5));
        }
    }

    #[test]
    fn population_stays_at_its_level() {
        let periods = plan_connection_periods(
            &phases_with_levels(&[
                (PhaseKind::Ramp, 10, 0.0, 100.0),
                (PhaseKind::Steady, 10, 100.0, 100.0),
                (PhaseKind::Ramp, 10, 100.0, 40.0),
            ]),
            1e5,
        );

        let count_at = |second: f64| {
            let now = Duration::from_secs_f64(second);
            periods.iter().filter(|period| period.start <= now && now < period.end).count()
        };
        for (second, wanted) in [(5.0, 50), (15.0, 100), (25.0, 70), (29.99, 40)] {
            assert!(count_at(second).abs_diff(wanted) <= 1, "{second}: {}", count_at(second));
        }
        assert_eq!(periods.len(), 100);
    }

    #[test]
    fn joins_per_second_are_limited() {
        let periods = plan_connection_periods(
            &phases_with_levels(&[(PhaseKind::Steady, 10, 500.0, 500.0)]),
            20.0,
        );
        assert_eq!(periods.len(), 200, "the others would arrive after the end");
        let gap = |pair: &[RunTimeRange]| pair[1].start - pair[0].start;
        assert!(periods.windows(2).all(|pair| gap(pair) >= Duration::from_millis(49)));
    }
}
