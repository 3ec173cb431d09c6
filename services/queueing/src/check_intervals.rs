//! How soon and how often a group checks its sites for alarms and unserved conversations.

use std::time::Duration;

/// Changes within this time are combined into one check for conversations that a queue does not
/// serve.
pub(crate) const CHECK_DELAY: Duration = Duration::from_millis(20);

/// Longest time between two checks, because the system clock may be changed.
pub(crate) const MAX_CHECK_INTERVAL: Duration = Duration::from_secs(60);

/// After a walk through all waiting conversations, the group pauses for this many times its
/// duration. The walks therefore use at most a twentieth of a core.
pub(crate) const CHECK_PAUSE_FACTOR: u32 = 20;

/// Pause before the unserved conversations of a site are checked again.
pub(crate) const UNSERVED_RECHECK_DELAY: Duration = Duration::from_secs(1);
