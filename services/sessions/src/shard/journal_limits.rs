//! How many calls a shard may make to the journal at once, and how long each may take.

use frontdesk_store::journal::JournalError;
use std::time::Duration;

/// When so many loads are in flight, busy sites must wait.
pub(super) const MAX_LOADS_IN_FLIGHT: usize = 256;

/// Optional background writes are skipped while this many are in flight.
pub(super) const MAX_BACKGROUND_TASKS: usize = 256;

/// The number of given-up appends whose late answers are still handled.
pub(super) const MAX_LATE_APPENDS: usize = 256;

/// The time limit for a journal operation, and for retries of a command.
pub(super) const JOURNAL_TIMEOUT: Duration = Duration::from_secs(5);

pub(super) fn journal_timeout_error() -> JournalError {
    JournalError::Unavailable("the journal did not answer within 5 s".into())
}
