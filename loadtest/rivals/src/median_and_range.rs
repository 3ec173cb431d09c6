//! Median and range of a few values.

use frontdesk_loadtest::number_format::group_digits;
use frontdesk_loadtest::results::median;
use serde::Serialize;
use std::fmt;

#[derive(Debug, Clone, Copy, PartialEq, Serialize)]
pub struct MedianAndRange {
    /// For an even number of values, the mean of the two in the middle.
    pub median: f64,
    pub min: f64,
    pub max: f64,
}

impl MedianAndRange {
    /// `None` when there is no value.
    pub fn from_values(values: impl IntoIterator<Item = f64>) -> Option<Self> {
        let values: Vec<f64> = values.into_iter().collect();
        let min = values.iter().copied().reduce(f64::min)?;
        let max = values.iter().copied().reduce(f64::max)?;
        Some(Self { median: median(&values), min, max })
    }
}

/// Writes `median (min–max)` with the formatter's precision and separated thousands.
impl fmt::Display for MedianAndRange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let decimals = f.precision().unwrap_or(1);
        let [median, min, max] =
            [self.median, self.min, self.max].map(|v| format_with_thousands(v, decimals));
        write!(f, "{median} ({min}–{max})")
    }
}

/// Separates thousands with commas. The value must not be negative.
fn format_with_thousands(value: f64, decimals: usize) -> String {
    let ungrouped = format!("{value:.decimals$}");
    let (whole, fraction) = ungrouped.split_at(ungrouped.find('.').unwrap_or(ungrouped.len()));
    group_digits(whole) + fraction
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn median_is_the_middle_value() {
        assert_eq!(MedianAndRange::from_values([]), None);
        let median_and_range =
            |values: &[f64]| MedianAndRange::from_values(values.iter().copied()).unwrap();
        assert_eq!(median_and_range(&[3.0]), MedianAndRange { median: 3.0, min: 3.0, max: 3.0 });
        assert_eq!(
            median_and_range(&[9.0, 1.0, 2.0]),
            MedianAndRange { median: 2.0, min: 1.0, max: 9.0 }
        );
        assert_eq!(
            median_and_range(&[4.0, 1.0, 3.0, 2.0]),
            MedianAndRange { median: 2.5, min: 1.0, max: 4.0 }
        );
    }

    #[test]
    fn display_separates_thousands() {
        let values = MedianAndRange::from_values([1_234_567.0, 999.0, 21_000.4]).unwrap();
        assert_eq!(format!("{values:.0}"), "21,000 (999–1,234,567)");
        assert_eq!(values.to_string(), "21,000.4 (999.0–1,234,567.0)");
        assert_eq!(
            [0.0, 100.0, 1000.0].map(|v| format_with_thousands(v, 0)),
            ["0", "100", "1,000"]
        );
    }

    proptest! {
        #[test]
        fn median_splits_the_values_in_half(values in prop::collection::vec(0.0..1e6, 1..40)) {
            let spread = MedianAndRange::from_values(values.iter().copied()).unwrap();
            let below = values.iter().filter(|v| **v < spread.median).count();
            let above = values.iter().filter(|v| **v > spread.median).count();
            prop_assert!(below * 2 <= values.len() && above * 2 <= values.len());
            prop_assert!(values.iter().all(|v| (spread.min..=spread.max).contains(v)));
        }
    }
}
