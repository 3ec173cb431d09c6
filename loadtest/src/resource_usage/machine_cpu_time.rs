//! Measures how much CPU time of this machine was idle and how much its host gave to other
//! machines.

use super::reading::invalid_data_error;
use serde::Serialize;
use std::{fs, io};

/// Total CPU time of the machine so far, in ticks.
#[derive(Debug, Clone, Copy)]
pub struct MachineCpuTime {
    total_ticks: u64,
    idle_ticks: u64,
    stolen_ticks: u64,
}

/// Shares of the machine's CPU time between two readings, 0–1.
#[derive(Debug, Clone, Copy, PartialEq, Serialize)]
pub struct CpuTimeShares {
    pub idle: f64,
    /// CPU time that was needed but that the host gave to other machines.
    pub stolen: f64,
}

impl MachineCpuTime {
    pub fn read_current() -> io::Result<Self> {
        let stat = fs::read_to_string("/proc/stat")?;
        Self::parse_proc_stat(&stat).ok_or_else(|| invalid_data_error("cannot parse /proc/stat"))
    }

    /// Parses the first line: user nice system idle iowait irq softirq steal.
    fn parse_proc_stat(stat: &str) -> Option<Self> {
        let line = stat.lines().next()?;
        let ticks: Vec<u64> =
            line.split_whitespace().skip(1).take(8).filter_map(|t| t.parse().ok()).collect();
        let [_, _, _, idle, iowait, _, _, stolen] = ticks[..] else { return None };
        Some(Self {
            total_ticks: ticks.iter().sum(),
            idle_ticks: idle + iowait,
            stolen_ticks: stolen,
        })
    }

    pub fn shares_since(self, earlier: Self) -> CpuTimeShares {
        // The kernel sometimes lowers its iowait counter.
        let total = self.total_ticks.saturating_sub(earlier.total_ticks).max(1) as f64;
        CpuTimeShares {
            idle: self.idle_ticks.saturating_sub(earlier.idle_ticks) as f64 / total,
            stolen: self.stolen_ticks.saturating_sub(earlier.stolen_ticks) as f64 / total,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shares_cover_only_time_between_readings() {
        let earlier =
            MachineCpuTime::parse_proc_stat("cpu  100 0 100 700 50 0 0 50 0 0\ncpu0 1").unwrap();
        let later = MachineCpuTime::parse_proc_stat("cpu  130 0 110 740 60 0 0 60 0 0\n").unwrap();
        assert_eq!(later.shares_since(earlier), CpuTimeShares { idle: 0.5, stolen: 0.1 });
    }

    #[test]
    fn decreasing_cpu_counters_give_zero_share() {
        let current = MachineCpuTime::read_current().unwrap();
        assert_eq!(current.shares_since(current), CpuTimeShares { idle: 0.0, stolen: 0.0 });
        let earlier = MachineCpuTime { idle_ticks: current.idle_ticks + 3, ..current };
        assert_eq!(current.shares_since(earlier).idle, 0.0);
    }

    #[test]
    fn unexpected_proc_stat_is_rejected() {
        assert!(MachineCpuTime::parse_proc_stat("").is_none());
        assert!(MachineCpuTime::parse_proc_stat("cpu 1 2 3").is_none());
    }
}
