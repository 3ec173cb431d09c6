//! Reads the metrics of the routing processes about their matching rounds.

use crate::cluster::TestCluster;
use std::time::Duration;

const ROUND_DURATION_METRIC: &str = "frontdesk_routing_round_seconds";

/// Matching rounds of all routing processes since their start.
#[derive(Debug, Clone, Copy, Default)]
pub struct MatchingRounds {
    pub round_count: u64,
    /// Total duration.
    pub total_duration: Duration,
    /// 99th percentile: the upper bound of its histogram bucket.
    pub p99_duration: Duration,
}

/// Reads the metrics of all routing processes.
pub(super) async fn read_matching_rounds(cluster: &TestCluster) -> MatchingRounds {
    let mut buckets: Vec<(f64, u64)> = Vec::new();
    let (mut round_count, mut total_seconds) = (0, 0.0);
    for process in cluster.processes().iter().filter(|process| process.kind == "routing") {
        let text = cluster.operator_http_client(&process.name).get("/metrics").await.body_text();
        for line in text.lines().filter_map(|line| line.strip_prefix(ROUND_DURATION_METRIC)) {
            let Some((name, value)) = line.rsplit_once(' ') else { continue };
            let value: f64 = value.parse().unwrap_or_default();
            if name.starts_with("_count") {
                round_count += value as u64;
            } else if name.starts_with("_sum") {
                total_seconds += value;
            } else if let Some(bound) = parse_bucket_bound(name) {
                match buckets.iter_mut().find(|(bucket_bound, _)| *bucket_bound == bound) {
                    Some((_, bucket_count)) => *bucket_count += value as u64,
                    None => buckets.push((bound, value as u64)),
                }
            }
        }
    }
    buckets.sort_by(|a, b| a.0.total_cmp(&b.0));
    let p99_bucket =
        buckets.iter().find(|(_, bucket_count)| bucket_count * 100 >= round_count * 99);
    let p99_seconds = p99_bucket.map_or(0.0, |(bound, _)| *bound);
    let p99_duration = Duration::try_from_secs_f64(p99_seconds).unwrap_or(Duration::MAX);
    MatchingRounds {
        round_count,
        total_duration: Duration::from_secs_f64(total_seconds),
        p99_duration,
    }
}

fn parse_bucket_bound(name: &str) -> Option<f64> {
    let bound_text = name.strip_prefix("_bucket")?.split_once("le=\"")?.1;
    bound_text.split_once('"')?.0.replace("+Inf", "inf").parse().ok()
}
