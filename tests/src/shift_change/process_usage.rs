//! Reads the CPU time and memory of a cluster's processes from the kernel, by kind of process.

use crate::cluster::ClusterProcess;
use frontdesk_loadtest::resource_usage::{
    total_process_tree_cpu_time, total_process_tree_resident_bytes,
};
use std::collections::BTreeMap;
use std::time::Duration;

/// The sum over several processes.
#[derive(Debug, Clone, Copy, Default)]
pub struct ProcessUsage {
    /// CPU time of the running processes and their children.
    pub cpu_time: Duration,
    /// Resident memory in bytes. Shared memory counts for each process that uses it.
    pub resident_bytes: u64,
}

/// Child processes, such as those of PostgreSQL, count for the process that started them. A process
/// that has just ended is left out.
pub(super) fn measure_usage_by_kind(
    processes: &[ClusterProcess],
) -> BTreeMap<String, ProcessUsage> {
    let mut usage_by_kind: BTreeMap<String, ProcessUsage> = BTreeMap::new();
    for process in processes {
        let Some(pid) = process.pid else { continue };
        let total = usage_by_kind.entry(process.kind.clone()).or_default();
        total.cpu_time += total_process_tree_cpu_time(&[pid]).unwrap_or_default();
        total.resident_bytes += total_process_tree_resident_bytes(&[pid]).unwrap_or_default();
    }
    usage_by_kind
}
