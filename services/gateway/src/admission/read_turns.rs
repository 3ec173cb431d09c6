//! Limits the staff's reads that run at once. Thousands of workspaces may open together, and their
//! reads must wait here, where they delay no message and cost nothing once their caller has left.

use frontdesk_core::ids::SiteId;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::{FairTurn, FairTurns, TurnLimits};
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::timeout;

/// Slower answers start fewer reads, so the rate needs no setting.
const TURNS_OF_ONE_READ: TurnLimits =
    TurnLimits { slots: 32, slots_per_site: 8, waiting_callers: 10_000 };
/// The TypeScript client checks its connection with a list, and closes it after 5 s.
const MAX_WAIT_FOR_READ: Duration = Duration::from_secs(3);
/// The TypeScript client repeats a call by itself up to this time.
const READ_RETRY_AFTER: Duration = Duration::from_secs(3);

/// By the name of the read, so that a role that does not answer holds up only its own reads.
#[derive(Default)]
pub(crate) struct ReadTurns(Mutex<BTreeMap<&'static str, FairTurns>>);

impl ReadTurns {
    /// For a read that its client can repeat. The caller keeps the turn until it has the answer.
    pub(crate) async fn admit_read(
        &self,
        read: &'static str,
        site: &SiteId,
    ) -> Result<FairTurn, ApiError> {
        let turn = timeout(MAX_WAIT_FOR_READ, self.wait_for_turn(read, site)).await;
        turn.map_err(|_| too_many_reads_error())?
    }

    /// Has no time limit.
    pub(crate) async fn wait_for_turn(
        &self,
        read: &'static str,
        site: &SiteId,
    ) -> Result<FairTurn, ApiError> {
        let new_turns = || FairTurns::new(TURNS_OF_ONE_READ);
        let turns = self.0.lock().entry(read).or_insert_with(new_turns).clone();
        turns.take_turn(Some(site)).await.map_err(|_| too_many_reads_error())
    }
}

fn too_many_reads_error() -> ApiError {
    let reason = "too many reads of this site are waiting".into();
    ApiError::Unavailable { reason, retry_after: READ_RETRY_AFTER }
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures::future::join_all;

    #[tokio::test(start_paused = true)]
    async fn unanswered_reads_hold_up_no_other_site_or_read() {
        let turns = ReadTurns::default();
        let [busy, quiet] = ["busy", "quiet"].map(|name| name.parse::<SiteId>().unwrap());

        let running = join_all((0..1_000).map(|_| turns.admit_read("customer", &busy))).await;

        assert_eq!(running.iter().flatten().count(), usize::from(TURNS_OF_ONE_READ.slots_per_site));
        assert!(turns.admit_read("customer", &quiet).await.is_ok());
        assert!(turns.admit_read("channels", &busy).await.is_ok());
        drop(running);
        assert!(turns.admit_read("customer", &busy).await.is_ok());
    }
}
