//! Watches whether this voter is the leader, for the metrics and for tasks that run only on the
//! leader. A voter that cannot write does not count as the leader: it may not learn that it was
//! replaced, and would then take all nodes for dead.

use super::node_liveness::NodeLiveness;
use super::types::TypeConfig;
use frontdesk_runtime::Supervisor;
use frontdesk_telemetry::metric_catalog;
use openraft::async_runtime::WatchReceiver;
use openraft::type_config::alias::WatchReceiverOf;
use openraft::{LogIdOptionExt, RaftMetrics};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::Instant;

const STOP_GRACE: Duration = Duration::from_secs(1);

/// Starts the task. It ends when the group stops, after sending `false`.
pub(crate) fn watch_leadership(
    mut raft_metrics: WatchReceiverOf<TypeConfig, RaftMetrics<TypeConfig>>,
    mut can_write: watch::Receiver<bool>,
    liveness: Arc<NodeLiveness>,
) -> (watch::Receiver<bool>, Supervisor) {
    let (is_leader_sender, is_leader) = watch::channel(false);
    // It is vital, so that the process exits if Raft itself fails.
    let task = Supervisor::with_grace(STOP_GRACE);
    task.spawn_vital("raft.leadership", async move {
        loop {
            let leads = {
                let state = raft_metrics.borrow_watched();
                let is_writable = *can_write.borrow_and_update();
                let leads = state.state.is_leader() && state.running_state.is_ok() && is_writable;
                set_raft_gauges(&state, leads);
                leads
            };

            if *is_leader_sender.borrow() != leads {
                // Must be reset before any task starts to act as the leader.
                liveness.reset_for_leadership(leads, Instant::now());
                is_leader_sender.send_replace(leads);
            }

            let has_stopped = tokio::select! {
                biased;
                changed = raft_metrics.changed() => changed.is_err(),
                Ok(()) = can_write.changed() => false,
            };
            if has_stopped {
                is_leader_sender.send_replace(false);
                return;
            }
        }
    });
    (is_leader, task)
}

fn set_raft_gauges(state: &RaftMetrics<TypeConfig>, is_leader: bool) {
    metric_catalog::RAFT_IS_LEADER.set(f64::from(is_leader));
    metric_catalog::RAFT_HAS_LEADER.set(f64::from(state.current_leader.is_some()));
    metric_catalog::RAFT_TERM.set(state.current_term as f64);
    metric_catalog::RAFT_LAST_LOG_INDEX.set(state.last_log_index.unwrap_or(0) as f64);
    metric_catalog::RAFT_APPLIED_INDEX.set(state.last_applied.index().unwrap_or(0) as f64);
    metric_catalog::RAFT_SNAPSHOT_INDEX.set(state.snapshot.index().unwrap_or(0) as f64);
}
