//! Maps values to positions on a plot and finds round values for the axis labels.

#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct AxisScale {
    kind: AxisScaleKind,
    min_value: f64,
    max_value: f64,
    start_position: f64,
    end_position: f64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum AxisScaleKind {
    Linear,
    Logarithmic,
}

impl AxisScale {
    /// From exactly `from` to `to`. An empty range is widened.
    pub(crate) fn linear(from: f64, to: f64) -> Self {
        let to = if to > from { to } else { from + 1.0 };
        Self {
            kind: AxisScaleKind::Linear,
            min_value: from,
            max_value: to,
            start_position: 0.0,
            end_position: 1.0,
        }
    }

    /// From zero to a round value that is at least `most`.
    pub(crate) fn from_zero_to(most: f64) -> Self {
        let most = if most > 0.0 { most } else { 1.0 };
        let step = round_tick_step(most, 4);
        Self::linear(0.0, (most / step).ceil() * step)
    }

    /// Logarithmic, from a round value up to `least` to one that is at least `most`. Both must be
    /// above zero.
    pub(crate) fn logarithmic(least: f64, most: f64) -> Self {
        let from = round_down_to_tick(least);
        let to = round_up_to_tick(most);
        let to = if to > from { to } else { from * 10.0 };
        Self { kind: AxisScaleKind::Logarithmic, ..Self::linear(from, to) }
    }

    /// The same scale between these positions.
    pub(crate) fn with_positions(self, start_position: f64, end_position: f64) -> Self {
        Self { start_position, end_position, ..self }
    }

    /// The position of a value. Values outside the scale get the position of its nearest end.
    pub(crate) fn position_of(&self, value: f64) -> f64 {
        let part = match self.kind {
            AxisScaleKind::Linear => (value - self.min_value) / (self.max_value - self.min_value),
            // Zero has no logarithm, so it is drawn at the lower end.
            AxisScaleKind::Logarithmic if value <= 0.0 => 0.0,
            AxisScaleKind::Logarithmic => {
                (value / self.min_value).ln() / (self.max_value / self.min_value).ln()
            }
        };
        self.start_position + part.clamp(0.0, 1.0) * (self.end_position - self.start_position)
    }

    /// Round values within the scale; about `count` when it is linear.
    pub(crate) fn tick_values(&self, count: u32) -> Vec<f64> {
        match self.kind {
            AxisScaleKind::Linear => {
                let step = round_tick_step(self.max_value - self.min_value, count);
                // Calculates each value separately, because repeated addition would add up rounding
                // errors.
                let first = (self.min_value / step).ceil();
                let last = (self.max_value / step + 1e-9).floor();
                (first as i64..=last as i64).map(|n| n as f64 * step).collect()
            }
            AxisScaleKind::Logarithmic => self.logarithmic_tick_values(),
        }
    }

    fn logarithmic_tick_values(&self) -> Vec<f64> {
        let decades = (self.max_value / self.min_value).log10();
        let steps_per_decade: &[f64] = if decades < 4.2 { &[1.0, 2.0, 5.0] } else { &[1.0] };
        let first = self.min_value.log10().floor() as i32;
        let last = self.max_value.log10().ceil() as i32;
        (first..=last)
            .flat_map(|decade| steps_per_decade.iter().map(move |n| n * 10_f64.powi(decade)))
            .filter(|tick| *tick >= self.min_value * 0.999 && *tick <= self.max_value * 1.001)
            .collect()
    }
}

/// The step of 1, 2 or 5 times a power of ten that fits about `count` times into `span`.
fn round_tick_step(span: f64, count: u32) -> f64 {
    let raw = span / f64::from(count.max(1));
    let power = 10_f64.powf(raw.log10().floor());
    let step = [1.0, 2.0, 5.0].into_iter().find(|n| n * power >= raw * 0.999).unwrap_or(10.0);
    step * power
}

/// The largest 1, 2 or 5 times a power of ten that is not above `value`.
fn round_down_to_tick(value: f64) -> f64 {
    let decade = 10_f64.powf(value.log10().floor());
    let part = value / decade * 1.001;
    [5.0, 2.0, 1.0].into_iter().find(|n| *n <= part).unwrap_or(1.0) * decade
}

/// The smallest 1, 2 or 5 times a power of ten that is not below `value`.
fn round_up_to_tick(value: f64) -> f64 {
    let decade = 10_f64.powf(value.log10().floor());
    let part = value / decade * 0.999;
    [1.0, 2.0, 5.0].into_iter().find(|n| *n >= part).unwrap_or(10.0) * decade
}

/// About `count` round times between `from_s` and `to_s`.
pub(crate) fn time_tick_values(from_s: f64, to_s: f64, count: u32) -> Vec<f64> {
    const TIME_TICK_STEPS_S: [f64; 17] = [
        1.0, 2.0, 5.0, 10.0, 15.0, 30.0, 60.0, 120.0, 300.0, 600.0, 900.0, 1_800.0, 3_600.0,
        7_200.0, 14_400.0, 21_600.0, 43_200.0,
    ];
    let wanted = (to_s - from_s) / f64::from(count.max(1));
    let step = TIME_TICK_STEPS_S
        .into_iter()
        .find(|step| *step >= wanted)
        .unwrap_or_else(|| round_tick_step(to_s, count));
    let first = (from_s / step).ceil() as i64;
    let last = (to_s / step).floor() as i64;
    (first..=last).map(|n| n as f64 * step).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn axis_ends_and_ticks_are_round() {
        assert_eq!(AxisScale::from_zero_to(1_234.0).tick_values(4), [0.0, 500.0, 1_000.0, 1_500.0]);
        assert_eq!(AxisScale::from_zero_to(0.0).tick_values(2), [0.0, 0.5, 1.0]);
        assert_eq!(AxisScale::logarithmic(3.2, 48.0).tick_values(0), [2.0, 5.0, 10.0, 20.0, 50.0]);
        assert_eq!(AxisScale::logarithmic(3.2, 4_800_000.0).tick_values(0).len(), 6);
        assert_eq!(
            time_tick_values(0.0, 600.0, 10),
            (0..=10).map(|n| f64::from(n) * 60.0).collect::<Vec<_>>()
        );
        assert_eq!(time_tick_values(0.0, 3.0, 10), [0.0, 1.0, 2.0, 3.0]);
    }

    #[test]
    fn positions_stay_within_the_axis() {
        let linear = AxisScale::linear(0.0, 10.0).with_positions(100.0, 0.0);
        assert_eq!(
            (linear.position_of(0.0), linear.position_of(5.0), linear.position_of(99.0)),
            (100.0, 50.0, 0.0)
        );
        let log = AxisScale::logarithmic(1.0, 100.0).with_positions(0.0, 100.0);
        assert!((log.position_of(10.0) - 50.0).abs() < 1e-9);
        assert_eq!(
            (log.position_of(0.0), log.position_of(-1.0), log.position_of(1e9)),
            (0.0, 0.0, 100.0)
        );
        let point = AxisScale::logarithmic(7.0, 7.0).with_positions(0.0, 1.0);
        assert!(point.position_of(7.0).is_finite());
        assert!(AxisScale::linear(3.0, 3.0).position_of(3.0).is_finite());
    }
}
