//! The plan of a run, and its measurements second by second.

use crate::scenario::{LoadPhase, Scenario};
use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

/// The plan of a run, which is shown before it starts.
#[derive(Debug, Clone)]
pub struct RunOverview {
    pub scenario: Scenario,
    pub targets: Vec<String>,
    /// Number of worker processes.
    pub worker_count: u32,
}

/// The measurements of one second.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct ProgressUpdate {
    /// End of the second.
    pub run_time: Duration,
    /// Values by the column names of [`crate::results::ResultTimeSeries`]. Values that were not
    /// measured are absent.
    pub column_values: BTreeMap<String, f64>,
    /// Total number of violations so far.
    pub violation_count: u64,
    /// Describes the first violation.
    pub first_violation: Option<String>,
    /// Notable events in this second, such as a fault or a late worker.
    pub notes: Vec<String>,
}

impl RunOverview {
    /// Length of the run.
    pub(crate) fn total_duration(&self) -> Duration {
        Duration::from_secs(self.scenario.duration_seconds().into())
    }

    /// The phases with their start and end times.
    pub(crate) fn timed_phases(&self) -> impl Iterator<Item = (Range<Duration>, &LoadPhase)> {
        self.scenario.phases_with_start_second().map(|(from, phase)| {
            let second = |second: u32| Duration::from_secs(second.into());
            (second(from)..second(from + phase.seconds), phase)
        })
    }
}
