//! Raises the limit of open files, which also limits connections.

use rustix::process::{Resource, getrlimit, setrlimit};

/// Raises the soft limit to the hard limit. Service managers and container engines often leave the
/// soft limit at 1,024 for programs that use `select(2)`. Frontdesk does not use it, and a gateway
/// would reject clients at that limit. `frontdesk doctor` reports a hard limit that is too low.
pub(crate) fn raise_open_file_limit() {
    let mut limit = getrlimit(Resource::Nofile);
    limit.current = limit.maximum;
    if let Err(error) = setrlimit(Resource::Nofile, limit) {
        // Printed directly, because logging is not set up yet. The process can start with the old
        // limit.
        eprintln!(
            "frontdesk: cannot raise the limit of open files, keeping the current one: {error}"
        );
    }
}
