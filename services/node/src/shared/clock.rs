//! The system's time, for code that no simulation runs.

use frontdesk_core::time::Timestamp;
use frontdesk_runtime::clock::{Clock as _, SystemClock};

pub(crate) fn now() -> Timestamp {
    SystemClock.now()
}
