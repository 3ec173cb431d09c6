//! One reading of CPU time and memory, and the error for a source that cannot be parsed.

use std::io;
use std::time::Duration;

/// Totals over all server processes.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct ResourceUsage {
    /// CPU time since the processes started.
    pub cpu_time: Duration,
    pub resident_bytes: u64,
}

/// The error for output of the kernel or a server that cannot be parsed.
pub(super) fn invalid_data_error(reason: impl Into<String>) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, reason.into())
}
