//! Makes the staff and their API keys wait after a restore, until the erased customers that it has
//! brought back are erased again. The gate is open at all other times.

use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, timeout_at};

/// An erasure that keeps failing must not lock the team out. Health reports it.
const MAX_CLOSED_TIME: Duration = Duration::from_secs(120);

pub(crate) struct StaffGate {
    closed_until: watch::Sender<Option<Instant>>,
}

impl StaffGate {
    pub(super) fn new() -> Self {
        Self { closed_until: watch::Sender::new(None) }
    }

    pub(crate) fn close_for_a_while(&self) {
        self.closed_until.send_replace(Some(Instant::now() + MAX_CLOSED_TIME));
    }

    pub(crate) fn open(&self) {
        self.closed_until.send_replace(None);
    }

    pub(crate) async fn wait_until_open(&self) {
        let closed_until = *self.closed_until.borrow();
        let Some(deadline) = closed_until else { return };

        let mut updates = self.closed_until.subscribe();
        let _is_in_time = timeout_at(deadline, updates.wait_for(Option::is_none)).await.is_ok();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures::FutureExt as _;

    #[tokio::test(start_paused = true)]
    async fn closed_gate_holds_callers_until_it_opens_or_its_time_is_over() {
        let gate = StaffGate::new();
        gate.close_for_a_while();
        assert!(gate.wait_until_open().now_or_never().is_none());
        gate.open();
        assert!(gate.wait_until_open().now_or_never().is_some());

        let closed_at = Instant::now();
        gate.close_for_a_while();
        gate.wait_until_open().await;
        assert!(closed_at.elapsed() >= MAX_CLOSED_TIME);
    }
}
