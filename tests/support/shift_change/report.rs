//! Records a shift, and prints its figures.

use crate::cluster::TestCluster;
use frontdesk_loadtest::resource_usage::{
    total_process_tree_cpu_time, total_process_tree_resident_bytes,
};
use std::collections::{BTreeMap, HashMap};
use std::time::Duration;
use tokio::time::Instant;

#[derive(Default)]
pub(super) struct ShiftRecord {
    /// The number of each conversation's agent.
    pub(super) assignees: HashMap<String, usize>,
    /// In ascending order.
    pub(super) assignment_times: Vec<Instant>,
    /// How long each freed slot stayed free.
    pub(super) refill_times: Vec<Duration>,
    pub(super) resolved_count: usize,
}

impl ShiftRecord {
    pub(super) fn print_figures(&mut self, started_at: Instant, leader_killed_at: Instant) {
        let times = &self.assignment_times;
        let duration = started_at.elapsed();
        println!("time until all are served: {duration:.1?}");
        let second_of = |at: &Instant| at.duration_since(started_at).as_secs();
        let best = times.chunk_by(|a, b| second_of(a) == second_of(b)).map(<[_]>::len).max();
        let mean = times.len() as f64 / duration.as_secs_f64();
        println!("assignments per second: {mean:.1} on average, at most {}", best.unwrap_or(0));
        let pairs = times.windows(2).filter(|pair| pair[1] >= leader_killed_at);
        let pause = pairs.map(|pair| pair[1] - pair[0]).max().unwrap_or_default();
        println!("longest time without an assignment after the leader was killed: {pause:.1?}");
        self.refill_times.sort_unstable();

        for percent in [50, 99] {
            if let Some(time) = self.refill_times.get(self.refill_times.len() * percent / 100) {
                println!("time until a free slot is used, p{percent}: {time:.2?}");
            }
        }
    }
}

pub(super) async fn print_matching_rounds(cluster: &TestCluster) {
    let mut metrics = String::new();
    for process in cluster.processes().iter().filter(|process| process.kind == "routing") {
        metrics += &cluster.operator_http_client(&process.name).get("/metrics").await.body_text();
    }
    let [count, seconds] = ["count", "sum"].map(|suffix| {
        let name = format!("frontdesk_routing_round_seconds_{suffix}");
        let lines = metrics.lines().filter(|line| line.starts_with(&name));
        lines.filter_map(|line| line.rsplit_once(' ')?.1.parse::<f64>().ok()).sum::<f64>()
    });
    println!("matching rounds: {count}, {:.1} ms on average", seconds * 1e3 / count);
}

/// CPU time and resident bytes by kind of process, with child processes.
type UsageByKind = BTreeMap<String, (Duration, u64)>;

pub(super) fn measure_usage(cluster: &TestCluster) -> UsageByKind {
    let mut usage = UsageByKind::new();
    for process in cluster.processes() {
        let Some(pid) = process.pid else { continue };
        let (cpu_time, bytes) = usage.entry(process.kind).or_default();
        *cpu_time += total_process_tree_cpu_time(&[pid]).unwrap_or_default();
        *bytes += total_process_tree_resident_bytes(&[pid]).unwrap_or_default();
    }
    usage
}

/// For a process that was killed in the meantime, only its replacement counts.
pub(super) fn print_usage_since(cluster: &TestCluster, before: &UsageByKind) {
    for (kind, (cpu_time, bytes)) in measure_usage(cluster) {
        let cpu_time = cpu_time.saturating_sub(before.get(&kind).copied().unwrap_or_default().0);
        println!("{kind:<16} {:>8.1} s of CPU {:>8} MiB", cpu_time.as_secs_f64(), bytes >> 20);
    }
}
