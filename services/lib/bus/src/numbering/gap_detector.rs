//! Decides from the numbers that a gateway receives whether it has missed a batch. This is pure
//! logic. It may report a batch that is only late, but it never overlooks one.

use super::batch_header::{BatchPosition, SeriesId};
use std::collections::BTreeMap;

/// Each start of a sender leaves an entry behind. At this limit all are forgotten, which costs one
/// needless gap for each sender that still runs.
const MAX_SERIES: usize = 4_096;

#[derive(Default)]
pub(super) struct GapDetector {
    /// Every batch up to this number has arrived, or was part of a reported gap.
    highest_numbers: BTreeMap<SeriesId, u64>,
}

impl GapDetector {
    pub(super) fn batch_reveals_gap(&mut self, position: BatchPosition) -> bool {
        position.number.saturating_sub(1) > self.raise_highest_number(position)
    }

    pub(super) fn repeat_reveals_gap(&mut self, position: BatchPosition) -> bool {
        position.number > self.raise_highest_number(position)
    }

    /// Returns the previous one, which is 0 for a new series.
    fn raise_highest_number(&mut self, position: BatchPosition) -> u64 {
        if self.highest_numbers.len() > MAX_SERIES {
            self.highest_numbers.clear();
        }

        let highest = self.highest_numbers.entry(position.series).or_default();
        let previous = *highest;
        *highest = previous.max(position.number);
        previous
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use std::collections::BTreeSet;

    fn position(series: u64, number: u64) -> BatchPosition {
        BatchPosition { series: SeriesId(series), number }
    }

    fn find_batches_after_gaps(numbers: &[u64]) -> Vec<u64> {
        let mut detector = GapDetector::default();
        let numbers = numbers.iter().copied();
        numbers.filter(|number| detector.batch_reveals_gap(position(1, *number))).collect()
    }

    #[test]
    fn each_gap_is_reported_once() {
        assert_eq!(find_batches_after_gaps(&[1, 2, 5, 6, 8]), [5, 8]);
        assert_eq!(find_batches_after_gaps(&[2, 3]), [2], "the first batch is lost");
        assert_eq!(find_batches_after_gaps(&[1, 3, 2, 4]), [3], "a batch is overtaken");
    }

    #[test]
    fn batches_that_come_on_two_ways_are_no_gap() {
        assert!(find_batches_after_gaps(&[1, 2, 1, 3, 2, 3, 4, 4]).is_empty());
    }

    #[test]
    fn remembered_series_are_bounded() {
        let mut detector = GapDetector::default();

        for series in 0..3 * MAX_SERIES as u64 {
            assert!(!detector.batch_reveals_gap(position(series, 1)));
        }

        assert!(detector.highest_numbers.len() <= MAX_SERIES + 1);
    }

    proptest! {
        /// Batches and repeats of several senders arrive in any order, twice or never. A gap is
        /// reported exactly if an arrival proves that a batch exists which nothing has covered yet.
        #[test]
        fn exactly_the_uncovered_batches_are_reported(
            arrivals in prop::collection::vec((0..3u64, 1..12u64, any::<bool>()), 0..60)
        ) {
            let mut detector = GapDetector::default();
            let mut covered = BTreeSet::new();

            for (series, number, is_repeat) in arrivals {
                let has_gap = if is_repeat {
                    detector.repeat_reveals_gap(position(series, number))
                } else {
                    covered.insert((series, number));
                    detector.batch_reveals_gap(position(series, number))
                };

                // The check after a gap covers all batches that were sent before this arrival.
                let covered_before = covered.len();
                covered.extend((1..=number).map(|earlier| (series, earlier)));
                prop_assert_eq!(has_gap, covered.len() > covered_before);
            }
        }
    }
}
