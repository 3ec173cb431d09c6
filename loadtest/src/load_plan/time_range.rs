//! A period within a run.

use std::time::Duration;

/// The time in which one visitor is connected, since the start of the run.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RunTimeRange {
    pub start: Duration,
    /// The visitor leaves at this time at the latest.
    pub end: Duration,
}
