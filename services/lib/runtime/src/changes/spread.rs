//! Tells a request whether its changes have reached all live processes.

use std::cell::Cell;
use std::time::Duration;
use tokio::time::timeout;

/// The deadline of an RPC that saves something must leave this much time after the commit.
pub const MAX_SPREAD_WAIT: Duration = Duration::from_secs(2);

tokio::task_local! {
    /// Spares every function between a request and its commit a second result.
    static SPREAD_OF_REQUEST: Cell<Spread>;
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Spread {
    /// All live processes use the changes, or there were none.
    Complete,
    /// A process has not confirmed in time. It finds the changes in the log.
    StillSpreading,
}

impl Spread {
    /// Runs a request, and also returns how far its changes have come.
    pub async fn track<T>(request: impl Future<Output = T>) -> (T, Self) {
        let tracked = async { (request.await, Self::so_far()) };
        SPREAD_OF_REQUEST.scope(Cell::new(Self::Complete), tracked).await
    }

    /// For code that runs inside of `track`.
    pub fn so_far() -> Self {
        SPREAD_OF_REQUEST.try_with(Cell::get).unwrap_or(Self::Complete)
    }

    /// A request with several commits waits in vain only once.
    pub(super) async fn wait_for(confirmations: impl Future) {
        if Self::so_far() == Self::Complete
            && timeout(MAX_SPREAD_WAIT, confirmations).await.is_err()
        {
            tracing::info!("a process has not confirmed a saved change, it is still spreading");
            // An error means that nobody asks for the outcome.
            let _ = SPREAD_OF_REQUEST.try_with(|spread| spread.set(Self::StillSpreading));
        }
    }
}
