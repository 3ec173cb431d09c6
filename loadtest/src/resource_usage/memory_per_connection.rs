//! Calculates the memory of one more connection: the slope of a line fitted through many readings.
//! The server's base memory does not affect it.

use crate::results::ConnectionMemoryPoint;

/// Points that are kept; enough for a plot of a run of any length.
const MAX_KEPT_POINTS: usize = 256;
/// Fewer different numbers of connections are not enough for a line.
const MIN_DISTINCT_CONNECTION_COUNTS: usize = 3;
/// The number of connections must vary by at least this share of the highest.
const MIN_CONNECTION_VARIATION: f64 = 0.1;
/// The line must explain at least this share of the memory's variance (R²). Otherwise something
/// other than connections determines the memory.
const MIN_R_SQUARED: f64 = 0.8;

/// Collects readings in bounded memory. When it is full, it drops every second reading and from
/// then on keeps only half as many new ones.
#[derive(Debug, Clone)]
pub struct MemoryPerConnectionEstimator {
    points: Vec<ConnectionMemoryPoint>,
    /// One of this many readings is kept.
    stride: usize,
    readings_seen: usize,
}

impl Default for MemoryPerConnectionEstimator {
    fn default() -> Self {
        Self { points: Vec::new(), stride: 1, readings_seen: 0 }
    }
}

impl MemoryPerConnectionEstimator {
    pub fn add_point(&mut self, point: ConnectionMemoryPoint) {
        if self.readings_seen.is_multiple_of(self.stride) {
            if self.points.len() == MAX_KEPT_POINTS {
                self.points = self.points.iter().copied().step_by(2).collect();
                self.stride *= 2;
            }
            self.points.push(point);
        }
        self.readings_seen += 1;
    }

    pub fn bytes_per_connection(&self) -> Option<f64> {
        fit_bytes_per_connection(&self.points)
    }

    /// The points for the fitted line, at most 256.
    pub fn into_points(self) -> Vec<ConnectionMemoryPoint> {
        self.points
    }
}

/// Resident bytes of one more connection: the slope of the least-squares line. `None` when there
/// are fewer than three different numbers of connections, when they vary by less than a tenth, or
/// when memory hardly depends on them.
pub fn fit_bytes_per_connection(points: &[ConnectionMemoryPoint]) -> Option<f64> {
    let mut connection_counts: Vec<u64> = points.iter().map(|point| point.connections).collect();
    connection_counts.sort_unstable();
    connection_counts.dedup();
    let least = *connection_counts.first()?;
    let most = *connection_counts.last()?;
    if connection_counts.len() < MIN_DISTINCT_CONNECTION_COUNTS
        || ((most - least) as f64) < MIN_CONNECTION_VARIATION * most as f64
    {
        return None;
    }
    let coordinates = points.iter().map(|p| (p.connections as f64, p.resident_bytes as f64));
    let (slope, r_squared) = fit_line(&coordinates.collect::<Vec<_>>());
    (r_squared >= MIN_R_SQUARED).then_some(slope)
}

/// The least-squares line: its slope, and the share of the ys' variance that it explains (R²). The
/// xs must not all be equal.
fn fit_line(points: &[(f64, f64)]) -> (f64, f64) {
    let n = points.len() as f64;
    let (mean_x, mean_y) = points.iter().fold((0.0, 0.0), |(x, y), p| (x + p.0 / n, y + p.1 / n));
    let covariance_sum: f64 = points.iter().map(|(x, y)| (x - mean_x) * (y - mean_y)).sum();
    let x_variance_sum: f64 = points.iter().map(|(x, _)| (x - mean_x).powi(2)).sum();
    let y_variance_sum: f64 = points.iter().map(|(_, y)| (y - mean_y).powi(2)).sum();
    // With constant memory there is no variance to explain.
    let r_squared = if y_variance_sum > 0.0 {
        covariance_sum * covariance_sum / (x_variance_sum * y_variance_sum)
    } else {
        1.0
    };
    (covariance_sum / x_variance_sum, r_squared)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn memory_point(connections: u64, resident_bytes: u64) -> ConnectionMemoryPoint {
        ConnectionMemoryPoint { connections, resident_bytes }
    }

    #[test]
    fn too_few_or_unrelated_points_give_no_estimate() {
        let fit = |points: &[(u64, u64)]| {
            let points: Vec<_> = points.iter().map(|&(n, bytes)| memory_point(n, bytes)).collect();
            fit_bytes_per_connection(&points)
        };
        assert_eq!(fit(&[]), None);
        assert_eq!(fit(&[(0, 0), (100, 1_000)]), None, "two points");
        assert_eq!(fit(&[(0, 0), (100, 9), (100, 10)]), None, "two numbers of connections");
        assert_eq!(fit(&[(1_000, 0), (1_050, 9), (1_099, 10)]), None, "less than a tenth apart");
        assert_eq!(fit(&[(0, 9), (500, 0), (1_000, 8)]), None, "memory follows something else");
        assert!(fit(&[(900, 0), (950, 9), (1_000, 10)]).is_some());
    }

    proptest! {
        #[test]
        fn exact_line_gives_its_bytes_per_connection(
            base in 0_u64..1 << 32,
            each in 0_u64..100_000,
            counts in prop::collection::btree_set(0_u64..50_000, 3..40),
        ) {
            let points: Vec<_> = counts.iter().map(|n| memory_point(*n, base + n * each)).collect();
            if let Some(found) = fit_bytes_per_connection(&points) {
                prop_assert!((found - each as f64).abs() < 0.01 + each as f64 * 1e-6, "{found}");
            }
        }

        #[test]
        fn long_run_keeps_estimate_and_few_points(readings in 3_usize..20_000) {
            let mut estimator = MemoryPerConnectionEstimator::default();
            for n in 0..readings as u64 {
                estimator.add_point(memory_point(n, 1_000 + n * 1_700));
            }
            prop_assert!((estimator.bytes_per_connection().unwrap() - 1_700.0).abs() < 0.01);
            let points = estimator.into_points();
            prop_assert!(points.len() <= MAX_KEPT_POINTS);
            prop_assert!(points.last().unwrap().connections as usize >= readings / 2);
        }
    }
}
