//! Sends heartbeats from a thread of its own while the regular ones wait behind other work.
//!
//! A process that is only busy must not lose its shards, because their move would add to the load.
//! But this thread must not keep a stuck process in the cluster either, so it stops sending when
//! the runtime or a shard's task has stood still for 10 s.

use super::membership::{HEARTBEAT_INTERVAL, STUCK_AFTER};
use super::voters::{VoterPool, VoterTarget};
use super::{ChannelPool, ClusterClient, VoterClient};
use crate::api::voter::Voter as _;
use frontdesk_runtime::supervision::spawn_vital_thread;
use frontdesk_telemetry::WorkCause;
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
        let node = self.own_node.node_id.clone();
        let last_turn = self.last_heartbeat_turn.clone();
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let thread = spawn_vital_thread("heartbeats", move || {
            // The regular task logs it if the voters are away.
            let send = async || drop(voters.report_heartbeat(&node).await);
            runtime.block_on(WorkCause::Periodic.apply_to(send_while_late(last_turn, send)));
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
    use crate::{ClusterSettings, calls::RoleService};
    use frontdesk_presence_core::NodeRole;
    use frontdesk_proto::RoleRequest as _;
    use frontdesk_proto::internal::{ReportHeartbeatRequest, ReportHeartbeatResponse};
    use frontdesk_runtime::tasks;
    use prost::Message as _;
    use tokio::time::timeout;
    use tonic::service::Routes;
    use tonic::transport::{Server, server::TcpIncoming};

    /// Returns its address, and the time of the last heartbeat.
    fn start_fake_voter() -> (Arc<str>, watch::Receiver<Instant>) {
        let (heard, heartbeats) = watch::channel(Instant::now());
        let voter = RoleService::new(ReportHeartbeatRequest::SERVICE, move |call: String, _| {
            if call == "ReportHeartbeat" {
                heard.send_replace(Instant::now());
            }
            std::future::ready(Ok(ReportHeartbeatResponse { is_known: true }
                .encode_to_vec()
                .into()))
        });
        let incoming = TcpIncoming::bind("127.0.0.1:0".parse().unwrap()).unwrap();
        let address = incoming.local_addr().unwrap().to_string();
        let server = Server::builder().add_routes(voter.add_to_routes(Routes::default()));
        tasks::spawn("test.voter", server.serve_with_incoming(incoming));
        (address.into(), heartbeats)
    }

    async fn block_shard_of_process(threads: usize) {
        let (address, mut heartbeats) = start_fake_voter();
        let mut builder = tokio::runtime::Builder::new_multi_thread();
        let process = builder.worker_threads(threads).enable_all().build().unwrap();
        let node = "sessions-1".parse().unwrap();
        let roles = vec![NodeRole::Sessions];
        let voters = vec![address.clone()];
        let settings = ClusterSettings { node, roles, address, voter_addresses: voters.clone() };
        let (unblock, blocked) = std::sync::mpsc::sync_channel::<()>(1);
        let entered = process.enter();
        let blocked_at = Instant::now();
        tasks::spawn("sessions.shard", async move { blocked.recv() });
        let (client, _tasks) =
            ClusterClient::start_client(settings, Arc::new(ChannelPool::new(None)));
        client.begin_joining();
        client.start_standby_heartbeats(ChannelPool::new(None), voters).unwrap();
        drop(entered);

        sleep(STUCK_AFTER).await;
        while timeout(HEARTBEAT_INTERVAL * 6, heartbeats.changed()).await.is_ok() {
            assert!(blocked_at.elapsed() < STUCK_AFTER * 2, "the heartbeats go on");
        }
        assert!(*heartbeats.borrow() > blocked_at + STUCK_AFTER / 2, "they ended too early");
        drop(unblock);
        timeout(STUCK_AFTER, heartbeats.changed()).await.unwrap().unwrap();
        process.shutdown_background();
    }

    /// Takes 13 s, because a blocked thread cannot run on paused time.
    #[tokio::test]
    async fn stuck_shard_ends_the_heartbeats_until_it_moves() {
        tokio::join!(block_shard_of_process(1), block_shard_of_process(2));
    }

    #[tokio::test(start_paused = true)]
    async fn standby_covers_a_late_process_but_not_a_stuck_one() {
        let start = Instant::now();
        let mut sent_at = Vec::new();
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
