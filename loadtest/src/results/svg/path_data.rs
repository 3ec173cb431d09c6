//! Converts the points of a plot to SVG path data. Gaps remain, and a line with more points than
//! the plot has pixels keeps its peaks.

use std::fmt::Write as _;

/// Positions in a plot; `None` is a gap.
pub(crate) type PlotPositions = Vec<Option<(f64, f64)>>;

/// Keeps only the lowest and the highest point of each column of width 1, in order. A gap remains
/// only when a whole column is empty, or between single columns.
pub(crate) fn keep_pixel_column_extremes(
    positions: PlotPositions,
    columns: usize,
) -> PlotPositions {
    if positions.len() <= columns * 2 {
        return positions;
    }
    let chunk = positions.len().div_ceil(columns);
    positions.chunks(chunk).flat_map(lowest_and_highest_position).collect()
}

fn lowest_and_highest_position(chunk: &[Option<(f64, f64)>]) -> PlotPositions {
    let known_positions =
        || chunk.iter().enumerate().filter_map(|(at, place)| Some((at, (*place)?)));
    let by_height =
        |one: &(usize, (f64, f64)), other: &(usize, (f64, f64))| one.1.1.total_cmp(&other.1.1);
    match (known_positions().min_by(by_height), known_positions().max_by(by_height)) {
        (Some(low), Some(high)) if low.0 == high.0 => vec![Some(low.1)],
        (Some(low), Some(high)) if low.0 < high.0 => vec![Some(low.1), Some(high.1)],
        (Some(low), Some(high)) => vec![Some(high.1), Some(low.1)],
        _ => vec![None],
    }
}

/// `M…L…`, starting again after each gap. A single point becomes a short line, because it would be
/// invisible otherwise.
pub(crate) fn line_path_data(positions: &PlotPositions) -> String {
    let mut data = String::new();
    for part in positions.split(Option::is_none) {
        for (index, (x, y)) in part.iter().flatten().enumerate() {
            let _ = write!(data, "{}{x:.1} {y:.1}", if index == 0 { 'M' } else { 'L' });
        }
        if part.len() == 1 {
            data.push_str("h1");
        }
    }
    data
}

/// Closed areas between the line and `base_y`, one for each part without gaps.
pub(crate) fn area_path_data(positions: &PlotPositions, base_y: f64) -> String {
    let mut data = String::new();
    for part in positions.split(Option::is_none) {
        let part: Vec<_> = part.iter().flatten().collect();
        let (Some(first), Some(last)) = (part.first(), part.last()) else { continue };
        let _ = write!(data, "M{:.1} {base_y:.1}", first.0);
        for (x, y) in &part {
            let _ = write!(data, "L{x:.1} {y:.1}");
        }
        let _ = write!(data, "L{:.1} {base_y:.1}Z", last.0);
    }
    data
}

/// The lowest and the highest value.
pub(crate) fn value_range<'a>(
    points: impl IntoIterator<Item = &'a PlotPoint>,
) -> Option<(f64, f64)> {
    let values = points.into_iter().filter_map(|(_, value)| value.filter(|v| v.is_finite()));
    values.map(|value| (value, value)).reduce(|all, next| (all.0.min(next.0), all.1.max(next.1)))
}

/// Horizontal position and value; `None` is a gap.
pub(crate) type PlotPoint = (f64, Option<f64>);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn path_restarts_after_a_gap() {
        let positions = vec![Some((0.0, 1.0)), Some((1.0, 2.0)), None, Some((3.0, 4.0)), None];
        assert_eq!(line_path_data(&positions), "M0.0 1.0L1.0 2.0M3.0 4.0h1");
        assert_eq!(
            area_path_data(&positions, 9.0),
            "M0.0 9.0L0.0 1.0L1.0 2.0L1.0 9.0ZM3.0 9.0L3.0 4.0L3.0 9.0Z"
        );
        assert_eq!(line_path_data(&vec![None; 3]), "");
    }

    #[test]
    fn reducing_points_keeps_the_peaks() {
        let mut positions: PlotPositions = (0..10_000).map(|n| Some((f64::from(n), 5.0))).collect();
        positions[1_234] = Some((1_234.0, 0.0));
        positions[5_678] = Some((5_678.0, 99.0));
        let reduced = keep_pixel_column_extremes(positions, 500);
        assert!(reduced.len() <= 1_000);
        assert!(reduced.contains(&Some((1_234.0, 0.0))));
        assert!(reduced.contains(&Some((5_678.0, 99.0))));
        let xs: Vec<_> = reduced.iter().flatten().map(|(x, _)| *x).collect();
        assert!(xs.is_sorted());
    }
}
