//! One reading of CPU time and memory, and the error for a source that cannot be parsed.

use std::io;
use std::time::Duration;

/// The resources that one server process has used, or several together.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct ResourceUsage {
    /// CPU time since the processes started.
    pub cpu_time: Duration,
    pub resident_bytes: u64,
    /// The lag of the courier that is furthest behind. Only a metrics page reports it.
    pub courier_lag: Option<Duration>,
}

impl ResourceUsage {
    pub(crate) fn combine_with(self, other: Self) -> Self {
        Self {
            cpu_time: self.cpu_time + other.cpu_time,
            resident_bytes: self.resident_bytes + other.resident_bytes,
            courier_lag: self.courier_lag.max(other.courier_lag),
        }
    }
}

/// The error for output of the kernel or a server that cannot be parsed.
pub(super) fn invalid_data_error(reason: impl Into<String>) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, reason.into())
}
