//! Calculates how long after a fault the message delivery was back to normal, from the messages
//! delivered in each second. The same input always gives the same result.

/// Normal delivery is the median of this many seconds before the fault. The median ignores bursts
/// after an earlier fault.
const BASELINE_S: f64 = 10.0;
/// With fewer seconds before the fault there is no usable median.
const MIN_BASELINE_S: f64 = 3.0;
/// At lower rates, random variation is too large.
const MIN_BASELINE_PER_S: f64 = 5.0;
/// Delivery is back to normal at this share of the median.
const RECOVERED_SHARE: f64 = 0.8;
/// Delivery must stay normal for this many seconds.
const MIN_RECOVERED_S: f64 = 3.0;
/// Tolerance, because measured intervals are never exactly one second long.
const INTERVAL_TOLERANCE_S: f64 = 0.25;

#[derive(Debug, Clone, Copy)]
struct CountedInterval {
    begin_s: f64,
    end_s: f64,
    count: u64,
}

impl CountedInterval {
    fn length_s(self) -> f64 {
        self.end_s - self.begin_s
    }

    fn rate_per_s(self) -> f64 {
        self.count as f64 / self.length_s()
    }
}

/// Delivery has recovered at the start of the first 3 s in which every second had at least 80 % of
/// the median of the 10 s before the fault. `delivered_by_second` contains the end of each interval
/// and the number of messages delivered in it, in order. Intervals are about one second long.
///
/// Returns the seconds from the fault, or 0 when it had no visible effect. Returns `None` when
/// delivery did not recover, or when too little was delivered before the fault to tell.
pub fn measure_recovery(delivered_by_second: &[(f64, u64)], fault_s: f64) -> Option<f64> {
    let intervals = counts_to_intervals(delivered_by_second);
    let intervals_before_fault = intervals.iter().filter(|i| {
        i.end_s <= fault_s + INTERVAL_TOLERANCE_S
            && i.begin_s >= fault_s - BASELINE_S - INTERVAL_TOLERANCE_S
    });
    let (mut length_s, mut rates) = (0.0, Vec::new());
    for interval in intervals_before_fault {
        length_s += interval.length_s();
        rates.push(interval.rate_per_s());
    }
    if length_s < MIN_BASELINE_S - INTERVAL_TOLERANCE_S {
        return None;
    }
    rates.sort_unstable_by(f64::total_cmp);
    let median = rates[rates.len() / 2];
    if median < MIN_BASELINE_PER_S {
        return None;
    }
    // Start of the normal seconds that reach up to this interval.
    let mut normal_since: Option<f64> = None;
    for interval in intervals.iter().filter(|i| i.end_s > fault_s + INTERVAL_TOLERANCE_S) {
        if interval.rate_per_s() < RECOVERED_SHARE * median {
            normal_since = None;
            continue;
        }
        let recovered_since = *normal_since.get_or_insert(interval.begin_s);
        if interval.end_s - recovered_since >= MIN_RECOVERED_S - INTERVAL_TOLERANCE_S {
            return Some((recovered_since - fault_s).max(0.0));
        }
    }
    None
}

/// The highest rate in any interval between the fault and `until_s` (the next fault or the end),
/// for example of reconnects.
pub fn peak_rate_after_fault(counts: &[(f64, u64)], fault_s: f64, until_s: f64) -> u64 {
    let after = counts_to_intervals(counts)
        .into_iter()
        .filter(|i| i.end_s > fault_s && i.begin_s < until_s);
    after.map(|interval| interval.rate_per_s().round() as u64).max().unwrap_or(0)
}

/// Leaves out intervals without a positive length.
fn counts_to_intervals(counts: &[(f64, u64)]) -> Vec<CountedInterval> {
    // The start of the first interval is not known; it is assumed to be one second long.
    let mut begin_s = counts.first().map_or(0.0, |(end_s, _)| (end_s - 1.0).max(0.0));
    let mut intervals = Vec::with_capacity(counts.len());
    for &(end_s, count) in counts {
        if end_s > begin_s {
            intervals.push(CountedInterval { begin_s, end_s, count });
            begin_s = end_s;
        }
    }
    intervals
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    /// Intervals of exactly one second, starting at 0.
    fn one_second_intervals(counts: &[u64]) -> Vec<(f64, u64)> {
        (1..).map(f64::from).zip(counts.iter().copied()).collect()
    }

    #[test]
    fn recovery_starts_with_three_normal_seconds() {
        let series = one_second_intervals(&[100, 100, 100, 100, 0, 0, 90, 20, 300, 80, 80, 80]);
        assert_eq!(measure_recovery(&series, 4.0), Some(4.0));
        // The fault is in the middle of a second that was already disturbed.
        assert_eq!(measure_recovery(&series, 4.5), Some(3.5));
    }

    #[test]
    fn fewer_than_three_normal_seconds_are_no_recovery() {
        let series = one_second_intervals(&[100, 100, 100, 0, 0, 100, 100]);
        assert_eq!(measure_recovery(&series, 3.0), None);
        assert_eq!(measure_recovery(&one_second_intervals(&[100, 100, 100]), 3.0), None);
    }

    #[test]
    fn early_faults_and_few_messages_are_not_measured() {
        let series = one_second_intervals(&[100; 10]);
        assert_eq!(measure_recovery(&series, 2.0), None);
        assert_eq!(measure_recovery(&[], 20.0), None);
        assert_eq!(measure_recovery(&one_second_intervals(&[4; 20]), 10.0), None);
    }

    #[test]
    fn baseline_is_the_ten_seconds_before_the_fault() {
        // The early ramp must not count. If it did, the median would be 1.
        let mut counts = vec![1; 50];
        counts.extend([100; 10]);
        counts.extend([70, 70, 70, 90, 90, 90]);
        assert_eq!(measure_recovery(&one_second_intervals(&counts), 60.0), Some(3.0));
    }

    #[test]
    fn burst_after_an_earlier_fault_is_ignored() {
        let series = one_second_intervals(&[80, 80, 80, 80, 0, 0, 300, 240, 80, 80, 0, 80, 80, 80]);
        assert_eq!(measure_recovery(&series, 10.0), Some(1.0));
    }

    #[test]
    fn peak_ends_at_the_next_fault() {
        let series = one_second_intervals(&[9, 0, 5, 7, 0, 30]);
        assert_eq!(peak_rate_after_fault(&series, 1.0, 5.0), 7);
        assert_eq!(peak_rate_after_fault(&series, 1.0, 6.0), 30);
        assert_eq!(peak_rate_after_fault(&series, 6.0, 9.0), 0);
        assert_eq!(peak_rate_after_fault(&[(0.5, 10), (1.0, 10)], 0.0, 1.0), 20, "per second");
    }

    proptest! {
        #[test]
        fn recovery_time_equals_length_of_the_outage(
            rate in 5_u64..100_000,
            seconds_before in 3_usize..40,
            outage_seconds in 0_usize..60,
            // Stays away from the 80 % limit by more than the random lateness below changes a rate.
            remaining_share in 0.0..0.65_f64,
            // Each interval ends slightly late, independently of the others.
            delays in prop::collection::vec(0.0..0.1_f64, 103),
        ) {
            let disturbed_rate = (rate as f64 * remaining_share) as u64;
            let counts = [vec![rate; seconds_before], vec![disturbed_rate; outage_seconds], vec![rate; 3]].concat();
            let series: Vec<_> = one_second_intervals(&counts)
                .into_iter()
                .zip(&delays)
                .map(|((end, count), late)| (end + late, count))
                .collect();
            let found = measure_recovery(&series, seconds_before as f64);
            prop_assert!(found.is_some_and(|s| (s - outage_seconds as f64).abs() < 0.11), "{found:?}");
        }

        #[test]
        fn recovery_lies_within_the_series(
            series in prop::collection::vec((0.0..100.0_f64, 0_u64..1_000), 0..100),
            fault in 0.0..100.0_f64,
        ) {
            let last = series.iter().map(|(end, _)| *end).fold(0.0, f64::max);
            if let Some(seconds) = measure_recovery(&series, fault) {
                prop_assert!(seconds >= 0.0 && fault + seconds <= last);
            }
        }
    }
}
