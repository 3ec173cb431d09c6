//! A set of message numbers in bounded memory: consecutive numbers are stored as one range.

use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Gaps that are remembered. Beyond the limit, the numbers in the oldest gap count as missing.
const MAX_REMEMBERED_GAPS: usize = 4_096;

/// A set of message numbers, which start at 1.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MessageNumberSet {
    /// First → last number of each range. Two ranges never touch.
    ranges: BTreeMap<u32, u32>,
    count: u32,
    /// How many numbers were in gaps that are no longer remembered.
    numbers_in_forgotten_gaps: u32,
}

impl MessageNumberSet {
    /// Returns `false` when the number was already there.
    pub fn insert(&mut self, number: u32) -> bool {
        let preceding_range =
            self.ranges.range(..=number).next_back().map(|(first, last)| (*first, *last));
        if preceding_range.is_some_and(|(_, last)| last >= number) {
            return false;
        }

        self.count += 1;
        let first = match preceding_range {
            Some((first, last)) if last + 1 == number => first,
            _ => number,
        };

        let last = match number.checked_add(1) {
            Some(next) => self.ranges.remove(&next).unwrap_or(number),
            None => number,
        };
        self.ranges.insert(first, last);
        if self.ranges.len() > MAX_REMEMBERED_GAPS {
            self.forget_oldest_gap();
        }
        true
    }

    fn forget_oldest_gap(&mut self) {
        if let (Some((first, last)), Some((next, end))) =
            (self.ranges.pop_first(), self.ranges.pop_first())
        {
            self.numbers_in_forgotten_gaps += next - last - 1;
            self.ranges.insert(first, end);
        }
    }

    pub fn contains(&self, number: u32) -> bool {
        self.ranges.range(..=number).next_back().is_some_and(|(_, last)| *last >= number)
    }

    pub fn count(&self) -> u32 {
        self.count
    }

    /// 0 when the set is empty.
    pub fn largest(&self) -> u32 {
        self.ranges.last_key_value().map_or(0, |(_, last)| *last)
    }

    /// The numbers of `self` that are not in `other`, and how many more are missing there without a
    /// known number.
    pub fn numbers_missing_in<'a>(
        &'a self,
        other: &'a Self,
    ) -> (impl Iterator<Item = u32> + 'a, u32) {
        let all_numbers = self.ranges.iter().flat_map(|(first, last)| *first..=*last);
        (all_numbers.filter(|number| !other.contains(*number)), other.numbers_in_forgotten_gaps)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use std::collections::BTreeSet;

    proptest! {
        #[test]
        fn behaves_like_a_set(list in prop::collection::vec(1u32..60, 0..80)) {
            let mut numbers = MessageNumberSet::default();
            let mut set = BTreeSet::new();
            for n in list {
                prop_assert_eq!(numbers.insert(n), set.insert(n));
            }
            prop_assert_eq!(numbers.count() as usize, set.len());
            prop_assert_eq!(numbers.largest(), set.last().copied().unwrap_or(0));
            for n in 0..61 {
                prop_assert_eq!(numbers.contains(n), set.contains(&n));
            }
            let mut full_set = MessageNumberSet::default();
            for n in 1..60 {
                full_set.insert(n);
            }
            let (missing, unnumbered_missing) = full_set.numbers_missing_in(&numbers);
            prop_assert_eq!(missing.count() + set.len(), 59);
            prop_assert_eq!(unnumbered_missing, 0);
        }
    }

    #[test]
    fn remembered_gaps_are_bounded() {
        let mut numbers = MessageNumberSet::default();
        for n in 0..2 * MAX_REMEMBERED_GAPS as u32 {
            numbers.insert(2 * n + 1);
        }
        assert!(numbers.ranges.len() <= MAX_REMEMBERED_GAPS);
        assert_eq!(numbers.numbers_in_forgotten_gaps, MAX_REMEMBERED_GAPS as u32);
    }
}
