//! Sends heartbeats from a thread of its own while the regular ones wait behind other work. It must
//! not keep a stuck process in the cluster.

use super::membership::{HEARTBEAT_INTERVAL, STUCK_AFTER};
use super::voters::{VoterPool, VoterTarget};
use super::{ChannelPool, ClusterClient, VoterClient};
use crate::Voter as _;
use std::sync::Arc;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

impl ClusterClient {
    /// Nobody else may use `channels`, because a connection runs on the runtime that opens it. The
    /// thread ends after the client's tasks.
    pub fn start_standby_heartbeats(
        &self,
        channels: ChannelPool,
        voter_addresses: Vec<Arc<str>>,
    ) -> std::io::Result<()> {
        let voters = VoterPool::new(Arc::new(channels), voter_addresses);
        let voters = VoterClient(VoterTarget::Any(Arc::new(voters)));
        let (node, last_turn) = (self.own_node.node_id.clone(), self.last_heartbeat_turn.clone());
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let thread = std::thread::Builder::new().name("heartbeats".into()).spawn(move || {
            // The regular task logs it if the voters are away.
            let send = async || drop(voters.report_heartbeat(&node).await);
            runtime.block_on(send_while_late(last_turn, send));
        });
        thread.map(drop)
    }
}

async fn send_while_late(last_turn: watch::Receiver<Instant>, mut send: impl AsyncFnMut()) {
    while last_turn.has_changed().is_ok() {
        let silence = last_turn.borrow().elapsed();
        if (HEARTBEAT_INTERVAL * 3 / 2..STUCK_AFTER).contains(&silence) {
            send().await;
        }
        sleep(HEARTBEAT_INTERVAL).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn standby_covers_a_late_process_but_not_a_stuck_one() {
        let (start, mut sent_at) = (Instant::now(), Vec::new());
        let (turns, last_turn) = watch::channel(start);
        let send = async || sent_at.push(start.elapsed().as_secs());
        tokio::join!(send_while_late(last_turn, send), async move {
            sleep(STUCK_AFTER * 3).await;
            drop(turns);
        });
        sent_at.dedup();
        assert_eq!(sent_at, (1..STUCK_AFTER.as_secs()).collect::<Vec<_>>());
    }
}
