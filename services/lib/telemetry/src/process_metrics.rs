//! Resource usage of the process, under the metric names that all Prometheus clients use. Read from
//! `/proc` when the metrics are rendered.

use crate::metric_catalog::{
    Metric, PROCESS_CPU_SECONDS, PROCESS_OPEN_FDS, PROCESS_RESIDENT_MEMORY_BYTES,
};
use std::fmt::Write;
use std::fs;

/// `/proc` reports CPU time in ticks. USER_HZ is 100 on every Linux platform.
const TICKS_PER_SECOND: f64 = 100.0;

/// Appends the process metrics to a page. Appends nothing where `/proc` does not exist.
pub(crate) fn append_process_metrics(page: &mut String) {
    let cpu = fs::read_to_string("/proc/self/stat").ok().and_then(|stat| parse_cpu_seconds(&stat));
    let resident = fs::read_to_string("/proc/self/status")
        .ok()
        .and_then(|status| parse_resident_bytes(&status));
    // Reading the directory opens a file descriptor too; it is not counted.
    let files = fs::read_dir("/proc/self/fd").ok().map(|entries| entries.count().saturating_sub(1));
    let cpu = cpu.map(|seconds| format!("{seconds:.2}"));
    append_metric(page, PROCESS_CPU_SECONDS.metric, cpu);
    append_metric(page, PROCESS_RESIDENT_MEMORY_BYTES.metric, resident);
    append_metric(page, PROCESS_OPEN_FDS.metric, files);
}

fn append_metric<T: ToString>(page: &mut String, metric: Metric, value: Option<T>) {
    if let Some(value) = value {
        let Metric { name, kind, help, .. } = metric;
        let value = value.to_string();
        // Writing to a String cannot fail.
        let _ = write!(page, "# HELP {name} {help}\n# TYPE {name} {kind}\n{name} {value}\n\n");
    }
}

/// User and system time of all threads, in seconds.
pub(crate) fn parse_cpu_seconds(stat: &str) -> Option<f64> {
    // The process name in parentheses may contain spaces, so fields are counted after it.
    let (_, after_name) = stat.rsplit_once(')')?;
    let mut fields = after_name.split_whitespace().skip(11);
    let user = fields.next()?.parse::<u64>().ok()?;
    let system = fields.next()?.parse::<u64>().ok()?;
    Some((user + system) as f64 / TICKS_PER_SECOND)
}

fn parse_resident_bytes(status: &str) -> Option<u64> {
    let value = status.lines().find_map(|line| line.strip_prefix("VmRSS:"))?;
    Some(value.split_whitespace().next()?.parse::<u64>().ok()? * 1_024)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn process_metrics_are_appended() {
        let mut page = "up 1\n".to_owned();
        append_process_metrics(&mut page);
        assert!(page.starts_with("up 1\n# HELP process_cpu_seconds_total "), "{page}");
        assert!(page.contains("\n# TYPE process_cpu_seconds_total counter\n"), "{page}");
        let value = |name: &str| -> f64 {
            let sample = page.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(' '));
            sample.unwrap().parse().unwrap()
        };
        assert!(value("process_resident_memory_bytes") > 100_000.0);
        assert!(value("process_cpu_seconds_total") >= 0.0);
        assert!(value("process_open_fds") >= 3.0);
    }

    #[test]
    fn process_name_may_contain_parentheses() {
        let stat = "7 (a) b) c) S 1 7 7 0 -1 4194560 900 0 3 0 120 45 8 9 20 0 12 0 100";
        assert_eq!(parse_cpu_seconds(stat), Some(1.65));
        assert_eq!(parse_resident_bytes("VmHWM:\t9 kB\nVmRSS:\t 512 kB\n"), Some(524_288));
    }
}
