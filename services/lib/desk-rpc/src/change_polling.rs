//! Every process polls the desk's change log, because the announcement of a change may be lost.

use crate::desk::Desk;
use frontdesk_rpc::with_deadline;
use frontdesk_telemetry::WorkCause;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::sleep;

/// Revoked access lasts this long if its announcement is lost.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
const POLL_DEADLINE: Duration = Duration::from_secs(5);
/// A desk may be restarting, so the first failures are no news.
const FAILED_POLLS_BEFORE_WARNING: u32 = 60;

/// Finds the changes whose announcement was lost. Each process runs it once. It never returns.
pub async fn poll_change_log(desk: Arc<dyn Desk>) {
    let mut failures = 0_u32;
    loop {
        let poll = desk.change_feed().catch_up(|after| desk.read_change_log(after));
        match with_deadline(POLL_DEADLINE, "desk", WorkCause::Periodic.apply_to(poll)).await {
            Ok(()) => failures = 0,
            Err(error) => {
                failures = failures.saturating_add(1);
                if failures == FAILED_POLLS_BEFORE_WARNING {
                    tracing::warn!(
                        event = "changes.poll_failed",
                        %error,
                        "failed to ask desk for changed settings, keeping the last known ones"
                    );
                }
            }
        }
        sleep(POLL_INTERVAL).await;
    }
}
