//! Remembers which server accepts writes. All connections of a process to one database share this,
//! so the first one that notices a failover closes the others.

use super::abandoned_commits::{AbandonedCommits, ServerSessionId};
use parking_lot::{Mutex, MutexGuard};
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Semaphore;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

/// While a statement has no answer, a process looks for a new primary at this interval.
pub(super) const PRIMARY_SEARCH_INTERVAL: Duration = Duration::from_secs(1);

/// The settings have at most two URLs.
static PRIMARIES_BY_URL: Mutex<BTreeMap<String, Arc<KnownPrimary>>> = Mutex::new(BTreeMap::new());

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct ServerLocation {
    /// The position in the URL.
    pub(super) host_index: usize,
    /// `None` for a Unix socket.
    pub(super) address: Option<IpAddr>,
}

pub(super) struct KnownPrimary {
    state: Mutex<KnownPrimaryState>,
    abandoned_commits: Mutex<AbandonedCommits>,
    /// A check of the abandoned commits needs a connection, so only one runs at a time.
    pub(super) check_permit: Semaphore,
}

impl Default for KnownPrimary {
    fn default() -> Self {
        Self {
            state: Mutex::default(),
            abandoned_commits: Mutex::default(),
            check_permit: Semaphore::new(1),
        }
    }
}

#[derive(Default)]
struct KnownPrimaryState {
    location: ServerLocation,
    /// Tells servers apart, also behind one address.
    server_start_time: Option<String>,
    demoted: CancellationToken,
    last_search: Option<Instant>,
}

impl KnownPrimary {
    pub(super) fn of_url(url: &str) -> Arc<Self> {
        PRIMARIES_BY_URL.lock().entry(url.to_owned()).or_default().clone()
    }

    pub(super) fn lock_abandoned_commits(&self) -> MutexGuard<'_, AbandonedCommits> {
        self.abandoned_commits.lock()
    }

    /// A commit on a former primary takes no connection of the present one, so it is not recorded.
    pub(super) fn abandon_commit(&self, session: ServerSessionId) {
        let state = self.state.lock();
        if state.server_start_time.as_ref() == Some(&session.server_start_time) {
            self.lock_abandoned_commits().add_session(session, Instant::now());
        }
    }

    pub(super) fn last_location(&self) -> ServerLocation {
        self.state.lock().location
    }

    /// Returns the token that closes all connections to this server. Those to another one close now.
    pub(super) fn record_primary(
        &self,
        location: ServerLocation,
        server_start_time: &str,
    ) -> CancellationToken {
        let mut state = self.state.lock();
        let previous = state.server_start_time.replace(server_start_time.to_owned());
        if previous.is_some_and(|previous| previous != server_start_time) {
            tracing::info!(
                event = "postgres.primary_changed",
                host_number = location.host_index + 1,
                "PostgreSQL has failed over or restarted, replacing all connections"
            );
            state.demoted.cancel();
        }

        if state.demoted.is_cancelled() {
            state.demoted = CancellationToken::new();
        }
        state.location = location;
        state.demoted.clone()
    }

    /// Succeeds once in each interval, because the server may only be overloaded.
    pub(super) fn try_begin_search(&self) -> bool {
        let mut state = self.state.lock();
        let is_due = state.last_search.is_none_or(|at| at.elapsed() >= PRIMARY_SEARCH_INTERVAL);
        if is_due {
            state.last_search = Some(Instant::now());
        }
        is_due
    }
}
