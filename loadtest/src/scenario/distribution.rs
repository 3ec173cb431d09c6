//! Random distributions: fixed, uniform, log-normal or measured. Values are drawn with the plan's
//! random numbers, so that the same seed gives the same run.

use crate::random::ReproducibleRandom;
use serde::Serialize;

/// Lengths of 19,871 chat lines in 20 languages, in bytes of UTF-8. The quantiles 0, 0.05 … 0.95
/// were measured in the data of chatterbot-corpus 1.3.3.
const MESSAGE_BYTES_QUANTILES: [f64; 20] = [
    1.0, 7.0, 11.0, 14.0, 17.0, 19.0, 21.0, 24.0, 26.0, 27.0, 31.0, 35.0, 39.0, 45.0, 51.0, 55.0,
    63.0, 70.0, 86.0, 119.0,
];
/// The longest lines: quantile and length.
const LONG_MESSAGE_BYTES_QUANTILES: [(f64, f64); 7] = [
    (0.95, 119.0),
    (0.97, 144.0),
    (0.98, 168.0),
    (0.99, 215.0),
    (0.995, 279.0),
    (0.999, 356.0),
    (1.0, 692.0),
];

/// A distribution without negative values.
#[derive(Debug, Clone, Copy, PartialEq, Serialize)]
pub enum ValueDistribution {
    Fixed(f64),
    /// Evenly between two values.
    Uniform(f64, f64),
    /// Fits the times that people need to read, think and write: most are near the median, a few
    /// are much longer.
    LogNormal {
        /// Half of the values are below it.
        median: f64,
        /// Standard deviation of the logarithm.
        sigma: f64,
        /// Larger values are reduced to this.
        max: f64,
    },
    /// Lengths of real chat messages, in bytes.
    RealMessageBytes,
}

impl ValueDistribution {
    pub fn draw_value(&self, random: &mut ReproducibleRandom) -> f64 {
        match *self {
            Self::Fixed(value) => value,
            Self::Uniform(least, most) => least + (most - least) * random.draw_uniform(),
            Self::LogNormal { median, sigma, max } => {
                (median * (sigma * draw_standard_normal(random)).exp()).min(max)
            }
            Self::RealMessageBytes => message_length_at_quantile(random.draw_uniform()),
        }
    }

    /// The mean without the limit of `max`, which has no simple formula.
    pub fn mean_value(&self) -> f64 {
        match *self {
            Self::Fixed(value) => value,
            Self::Uniform(least, most) => f64::midpoint(least, most),
            Self::LogNormal { median, sigma, max } => {
                (median * (sigma * sigma / 2.0).exp()).min(max)
            }
            Self::RealMessageBytes => {
                (0..1_000).map(|n| message_length_at_quantile(f64::from(n) / 1e3)).sum::<f64>()
                    / 1e3
            }
        }
    }
}

/// A standard normal value (Box and Muller, 1958).
fn draw_standard_normal(random: &mut ReproducibleRandom) -> f64 {
    let radius = (2.0 * random.draw_exponential()).sqrt();
    radius * (std::f64::consts::TAU * random.draw_uniform()).cos()
}

/// The length at a quantile, interpolated linearly.
fn message_length_at_quantile(quantile: f64) -> f64 {
    let interpolate = |from: f64, to: f64, low: f64, high: f64| {
        low + (high - low) * ((quantile - from) / (to - from)).clamp(0.0, 1.0)
    };
    if quantile < LONG_MESSAGE_BYTES_QUANTILES[0].0 {
        let position = quantile * 20.0;
        let step = (position as usize).min(MESSAGE_BYTES_QUANTILES.len() - 2);
        let from = step as f64 / 20.0;
        return interpolate(
            from,
            from + 0.05,
            MESSAGE_BYTES_QUANTILES[step],
            MESSAGE_BYTES_QUANTILES[step + 1],
        );
    }

    let pair = LONG_MESSAGE_BYTES_QUANTILES.windows(2).find(|pair| quantile <= pair[1].0);
    pair.map_or(LONG_MESSAGE_BYTES_QUANTILES[6].1, |pair| {
        interpolate(pair[0].0, pair[1].0, pair[0].1, pair[1].1)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn draw_sorted_values(distribution: ValueDistribution) -> Vec<f64> {
        let mut random = ReproducibleRandom::for_purpose(3, "test", 0);
        let mut values: Vec<f64> =
            (0..20_000).map(|_| distribution.draw_value(&mut random)).collect();
        values.sort_by(f64::total_cmp);
        values
    }

    #[test]
    fn drawn_values_have_the_expected_median_and_mean() {
        let log_normal = ValueDistribution::LogNormal { median: 8.0, sigma: 0.8, max: 1e9 };
        for (distribution, median) in [
            (ValueDistribution::Fixed(3.0), 3.0),
            (ValueDistribution::Uniform(2.0, 6.0), 4.0),
            (log_normal, 8.0),
            (ValueDistribution::RealMessageBytes, 31.0),
        ] {
            let values = draw_sorted_values(distribution);
            let assert_close = |found: f64, wanted: f64| {
                assert!((found / wanted - 1.0).abs() < 0.05, "{distribution:?}: {found}, {wanted}")
            };
            assert_close(values[10_000], median);
            assert_close(values.iter().sum::<f64>() / 20_000.0, distribution.mean_value());
        }
    }

    #[test]
    fn values_stay_within_their_bounds() {
        let limited =
            draw_sorted_values(ValueDistribution::LogNormal { median: 8.0, sigma: 2.0, max: 20.0 });
        assert!(limited[0] > 0.0 && limited[19_999] <= 20.0);
        let lengths = draw_sorted_values(ValueDistribution::RealMessageBytes);
        assert!(lengths[0] >= 1.0 && lengths[19_999] <= 692.0);
        assert!(
            (message_length_at_quantile(0.99) - 215.0).abs() < 1e-9
                && (message_length_at_quantile(1.0) - 692.0).abs() < 1e-9
        );
    }
}
