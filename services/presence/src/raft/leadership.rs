//! Watches whether this voter is the leader, for the metrics and for tasks that run only on the
//! leader. A voter that cannot write does not count as the leader: it may not learn that it was
//! replaced, and would then take all nodes for dead.

use super::metrics;
use super::node_liveness::NodeLiveness;
use super::types::TypeConfig;
use frontdesk_telemetry::tasks;
use openraft::async_runtime::WatchReceiver;
use openraft::type_config::alias::WatchReceiverOf;
use openraft::{LogIdOptionExt, RaftMetrics};
use std::sync::Arc;
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio::time::Instant;

/// Starts the task. It ends when the group stops, after sending `false`.
pub(crate) fn watch_leadership(
    mut raft_metrics: WatchReceiverOf<TypeConfig, RaftMetrics<TypeConfig>>,
    mut can_write: watch::Receiver<bool>,
    liveness: Arc<NodeLiveness>,
) -> (watch::Receiver<bool>, JoinHandle<()>) {
    let (is_leader_sender, is_leader) = watch::channel(false);
    // The group owns this task and waits for its end in `shutdown`.
    let task = tasks::spawn("raft.leadership", async move {
        loop {
            let mut gauges = read_raft_gauges(&raft_metrics.borrow_watched());
            gauges.is_leader &= *can_write.borrow_and_update();
            metrics::set_raft_gauges(&gauges);
            if *is_leader_sender.borrow() != gauges.is_leader {
                // Must be reset before any task starts to act as the leader.
                liveness.reset_for_leadership(gauges.is_leader, Instant::now());
                is_leader_sender.send_replace(gauges.is_leader);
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

fn read_raft_gauges(raft_metrics: &RaftMetrics<TypeConfig>) -> metrics::RaftGauges {
    metrics::RaftGauges {
        is_leader: raft_metrics.state.is_leader() && raft_metrics.running_state.is_ok(),
        has_leader: raft_metrics.current_leader.is_some(),
        term: raft_metrics.current_term,
        last_log_index: raft_metrics.last_log_index.unwrap_or(0),
        applied_index: raft_metrics.last_applied.index().unwrap_or(0),
        snapshot_index: raft_metrics.snapshot.index().unwrap_or(0),
    }
}
