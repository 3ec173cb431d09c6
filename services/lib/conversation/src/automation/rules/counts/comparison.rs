//! Compares the variants of an invitation by the share of visitors who start a chat. It names a
//! better variant only when chance is an unlikely explanation.

/// The quantile of the normal distribution for a two-sided interval of 95 %.
const Z_95: f64 = 1.959_964;
/// People look at results again and again, and small groups soon differ by chance.
const MIN_SHOWN_TO_COMPARE: u64 = 100;

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct VariantCounts {
    pub variant: String,
    pub shown: u64,
    pub clicked: u64,
    pub started: u64,
}

/// A measured share, and the range that contains the true share with 95 % confidence. All three
/// are between 0 and 1.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct RateInterval {
    pub low: f64,
    pub rate: f64,
    pub high: f64,
}

impl RateInterval {
    /// The Wilson score interval, which is also reliable for shares near 0. `None` without trials.
    /// Browsers report the counts, so there may be more successes than trials.
    fn wilson(successes: u64, trials: u64) -> Option<Self> {
        if trials == 0 {
            return None;
        }
        let rate = successes.min(trials) as f64 / trials as f64;
        let trials = trials as f64;
        let weight = Z_95 * Z_95 / trials;
        let centre = (rate + weight / 2.0) / (1.0 + weight);
        let radius = Z_95 * ((rate * (1.0 - rate) + weight / 4.0) / trials).sqrt() / (1.0 + weight);
        let low = (centre - radius).clamp(0.0, rate);
        let high = (centre + radius).clamp(rate, 1.0);
        Some(Self { low, rate, high })
    }
}

#[derive(Debug, Clone, PartialEq)]
pub struct VariantResult {
    pub counts: VariantCounts,
    /// Started chats for each showing.
    pub chat_rate: Option<RateInterval>,
    /// The variants whose whole interval lies below this one's. If this is empty for all variants,
    /// it is too early to tell.
    pub better_than: Vec<String>,
}

/// Returns a result for each variant, in the same order.
pub fn compare_variants(variants: &[VariantCounts]) -> Vec<VariantResult> {
    let chat_rate = |counts: &VariantCounts| RateInterval::wilson(counts.started, counts.shown);
    let comparable_rate =
        |counts: &VariantCounts| chat_rate(counts).filter(|_| counts.shown >= MIN_SHOWN_TO_COMPARE);
    let result = |counts: &VariantCounts| {
        let is_worse = |other: &&VariantCounts| {
            let rates = comparable_rate(counts).zip(comparable_rate(other));
            rates.is_some_and(|(own, other)| other.high < own.low)
        };
        let worse = variants.iter().filter(is_worse);
        VariantResult {
            counts: counts.clone(),
            chat_rate: chat_rate(counts),
            better_than: worse.map(|other| other.variant.clone()).collect(),
        }
    };
    variants.iter().map(result).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn better_than(groups: &[(&str, u64, u64)]) -> Vec<String> {
        let counts = groups.iter().map(|&(variant, started, shown)| VariantCounts {
            variant: variant.into(),
            shown,
            clicked: 0,
            started,
        });
        let results = compare_variants(&counts.collect::<Vec<_>>());
        results.iter().map(|result| result.better_than.join(",")).collect()
    }

    /// The examples are from Newcombe, Statistics in Medicine 17 (1998), table II.
    #[test]
    fn intervals_agree_with_published_values() {
        for (successes, trials, low, high) in
            [(81, 263, 0.2553, 0.3662), (15, 148, 0.0624, 0.1605), (0, 20, 0.0, 0.1611)]
        {
            let interval = RateInterval::wilson(successes, trials).unwrap();
            assert!((interval.low - low).abs() < 1e-4, "{interval:?}");
            assert!((interval.high - high).abs() < 1e-4, "{interval:?}");
        }
        assert_eq!(RateInterval::wilson(3, 0), None);
    }

    #[test]
    fn small_groups_are_too_early_to_tell() {
        assert_eq!(better_than(&[("a", 90, 99), ("b", 0, 5_000)]), ["", ""]);
        assert_eq!(better_than(&[("a", 90, 100), ("b", 0, 5_000)]), ["b", ""]);
    }

    #[test]
    fn similar_variants_both_beat_the_control_group() {
        let groups = [("a", 80, 1_000), ("b", 95, 1_000), ("nothing", 10, 500)];
        assert_eq!(better_than(&groups), ["nothing", "nothing", ""]);
    }

    proptest! {
        #[test]
        fn interval_contains_the_rate(successes in 0..2_000u64, trials in 1..1_000u64) {
            let RateInterval { low, rate, high } = RateInterval::wilson(successes, trials).unwrap();
            prop_assert!(0.0 <= low && low <= rate && rate <= high && high <= 1.0 && low < high);
        }
    }
}
