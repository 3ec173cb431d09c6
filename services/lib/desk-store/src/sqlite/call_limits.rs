//! The limits and errors of calls to the threads of `desk.db` and of the search index.

use crate::desk::DeskStoreError;
use frontdesk_store::sqlite::error::is_data_corruption;
use frontdesk_store::sqlite::thread_pool::DatabaseTaskError;
use std::time::Duration;

/// Calls that may wait: 1,024 at 50 µs are 50 ms.
pub(super) const MAX_WAITING_CALLS: usize = 1024;

/// How long a removal tries to empty the log. A backup may be reading it.
pub(super) const WAL_TRUNCATE_TIMEOUT: Duration = Duration::from_secs(5);

pub(super) fn task_error_to_desk_error(error: DatabaseTaskError) -> DeskStoreError {
    match error {
        DatabaseTaskError::Sqlite(e) if is_data_corruption(&e) => {
            DeskStoreError::Damaged(e.to_string())
        }
        other => DeskStoreError::Unavailable(other.to_string()),
    }
}
