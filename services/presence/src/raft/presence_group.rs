//! The handle to this process's voter, through which all other code uses the presence group.
//!
//! Its methods return boxed futures. Every crate that awaits a plain `async fn` compiles the body
//! again, and with it most of openraft.

use super::applied_state::PlacementChange;
use super::local_voter::{LocalVoter, Raft, fatal_to_group_error};
use super::network::VoterConnector;
use super::node_liveness::NodeLiveness;
use super::storage::VoterDisk;
use super::{
    GroupError, GroupSettings, RaftTransport, VoterAddress, VoterRequest, leadership, membership,
    storage,
};
use frontdesk_core::ids::NodeId;
use frontdesk_core::time::Timestamp;
use frontdesk_presence_core::{
    FoundingProgress, GracePlan, PresenceAction, PresenceReply, PresenceState, RequestId,
};
use frontdesk_rpc::api::presence::PresenceChange;
use frontdesk_rpc::api::voter::{MembershipChange, PresenceGroupStatus, VoterId};
use frontdesk_runtime::Supervisor;
use frontdesk_runtime::clock::Clock;
use frontdesk_telemetry::metric_catalog;
use futures::FutureExt as _;
use futures::future::BoxFuture;
use openraft::BasicNode;
use openraft::async_runtime::WatchReceiver;
use openraft::errors::{InitializeError, RaftError};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Semaphore, broadcast, watch};
use tokio::time::{Instant, sleep, timeout};

/// How long `shutdown` waits until proposed entries are written.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(5);

/// A handle to this process's voter. Clones share the voter; `shutdown` stops it.
#[derive(Clone)]
pub struct PresenceGroup {
    inner: Arc<PresenceGroupInner>,
}

struct PresenceGroupInner {
    voter: LocalVoter,
    proposal_permits: Semaphore,
    is_leader: watch::Receiver<bool>,
    leadership_task: Supervisor,
}

impl PresenceGroup {
    /// Opens the voter `id` with its file on `disk`. With an empty disk it founds the group with
    /// `founders`.
    ///
    /// All founders must pass the same list, which includes `id`. A voter that joins later passes
    /// an empty list and waits until the group contacts it. This does not wait for a leader: see
    /// `wait_until_ready`.
    pub fn open_voter(
        settings: GroupSettings,
        disk: VoterDisk,
        id: VoterId,
        founders: Vec<VoterAddress>,
        transport: Arc<dyn RaftTransport>,
        clock: Arc<dyn Clock>,
    ) -> BoxFuture<'static, Result<Self, GroupError>> {
        async move {
            let config = Arc::new(settings.to_raft_config()?);
            if !founders.is_empty() && !founders.iter().any(|peer| peer.id == id) {
                return Err(GroupError::Settings(format!(
                    "voter {id} is missing in the list of founders"
                )));
            }

            let storage_result = storage::open_storage(disk).await;
            let storage = storage_result.map_err(|e| GroupError::Storage(e.to_string()))?;
            let network = VoterConnector {
                own_id: id,
                transport: transport.clone(),
                election_pause: storage.log_store.election_pause.clone(),
            };
            let raft = Raft::new(id, config, network, storage.log_store, storage.state_machine)
                .await
                .map_err(|e| GroupError::Storage(e.to_string()))?;
            if !founders.is_empty() {
                initialize_group(&raft, founders).await?;
            }

            let liveness = Arc::new(NodeLiveness::default());
            let can_write = storage.writer.subscribe_can_write();
            let (is_leader, leadership_task) =
                leadership::watch_leadership(raft.metrics(), can_write, liveness.clone());
            let proposal_permits = Semaphore::new(settings.max_concurrent_proposals);
            let voter = LocalVoter {
                id,
                settings,
                raft,
                applied_state: storage.applied_state,
                writer: storage.writer,
                transport,
                clock,
                liveness,
                membership_permit: Semaphore::new(1),
                grace_renewal: Default::default(),
                renewal_permit: Semaphore::new(1),
            };

            let inner = Arc::new(PresenceGroupInner {
                voter,
                proposal_permits,
                is_leader,
                leadership_task,
            });
            Ok(Self { inner })
        }
        .boxed()
    }

    pub fn id(&self) -> VoterId {
        self.inner.voter.id
    }

    /// Waits until there is a leader and this voter has applied everything committed before it
    /// started.
    pub fn wait_until_ready(&self, deadline: Duration) -> BoxFuture<'_, Result<(), GroupError>> {
        async move {
            let recovered = self.inner.voter.raft.wait_for_recovery(Some(deadline)).await;
            recovered.map(|_| ()).map_err(|_| GroupError::Timeout(deadline))
        }
        .boxed()
    }

    /// Whether the voter works. `false` after `shutdown` or a permanent disk error.
    pub fn is_running(&self) -> bool {
        self.inner.voter.raft.metrics().borrow_watched().running_state.is_ok()
    }

    /// Fails while this voter cannot write to its disk. Its state may then be outdated.
    pub(super) fn check_disk_works(&self) -> Result<(), GroupError> {
        if self.inner.voter.writer.can_write() { Ok(()) } else { Err(GroupError::DiskFails) }
    }

    /// Passes the leadership on whenever this voter cannot write. Runs until the task is aborted.
    pub(crate) async fn hand_over_while_disk_fails(self) {
        let mut can_write = self.inner.voter.writer.subscribe_can_write();
        while can_write.wait_for(|can_write| !*can_write).await.is_ok() {
            if let Err(error) = self.hand_over_leadership().await {
                tracing::debug!(%error, "failed to pass the leadership on, retrying");
            }
            sleep(self.inner.voter.settings.max_election_timeout).await;
        }
    }

    /// Sends an action to the leader, and waits until it is durable and applied there. The leader
    /// adds the current time. Retries with the same request id have no further effect. Takes at
    /// most `settings.request_timeout`.
    pub fn propose_action(
        &self,
        request: RequestId,
        action: PresenceAction,
    ) -> BoxFuture<'_, Result<PresenceReply, GroupError>> {
        let replies = self.propose_actions(vec![(request, action)]);
        async { replies.await?.pop().ok_or(GroupError::Stopped) }.boxed()
    }

    /// Like `propose_action`, with one write to the log for all actions.
    pub fn propose_actions(
        &self,
        proposals: Vec<(RequestId, PresenceAction)>,
    ) -> BoxFuture<'_, Result<Vec<PresenceReply>, GroupError>> {
        async move {
            let count = u32::try_from(proposals.len()).unwrap_or(u32::MAX);
            let Ok(_permits) = self.inner.proposal_permits.try_acquire_many(count) else {
                metric_catalog::RAFT_PROPOSALS_FAILED.increment(1);
                return Err(GroupError::Overloaded);
            };
            let started = Instant::now();
            let deadline = self.inner.voter.settings.request_timeout;
            let reply = timeout(deadline, self.inner.voter.propose_actions(&proposals)).await;
            let reply = reply.unwrap_or(Err(GroupError::Timeout(deadline)));
            match &reply {
                Ok(_) => metric_catalog::RAFT_PROPOSE_SECONDS.record(started.elapsed()),
                Err(_) => metric_catalog::RAFT_PROPOSALS_FAILED.increment(1),
            }
            reply
        }
        .boxed()
    }

    /// Linearizable read on any voter: the state includes everything that was answered before this
    /// call. Takes at most `settings.request_timeout`.
    pub async fn read_latest_state<T>(
        &self,
        read: impl FnOnce(&PresenceState) -> T,
    ) -> Result<T, GroupError> {
        self.catch_up_with_leader().await?;
        Ok(self.read_local_state(read))
    }

    fn catch_up_with_leader(&self) -> BoxFuture<'_, Result<(), GroupError>> {
        let deadline = self.inner.voter.settings.request_timeout;
        boxed_with_deadline(deadline, self.inner.voter.catch_up_with_leader(deadline))
    }

    /// Reads the state that this voter has applied so far. It may be outdated.
    pub fn read_local_state<T>(&self, read: impl FnOnce(&PresenceState) -> T) -> T {
        self.inner.voter.applied_state.read_state(read)
    }

    /// Reports to the leader that a node is alive. Returns whether the node is a member. Takes at
    /// most `settings.request_timeout`.
    pub fn report_heartbeat<'a>(
        &'a self,
        node: &'a NodeId,
    ) -> BoxFuture<'a, Result<bool, GroupError>> {
        let deadline = self.inner.voter.settings.request_timeout;
        boxed_with_deadline(deadline, self.inner.voter.report_heartbeat(node))
    }

    /// Members that have sent the leader no heartbeat for longer than `ttl`. Empty if this voter is
    /// not the leader.
    pub fn silent_nodes(&self, ttl: Duration) -> Vec<NodeId> {
        let members: Vec<NodeId> =
            self.read_local_state(|s| s.all_nodes().map(|m| m.id.clone()).collect());
        let liveness = &self.inner.voter.liveness;
        let now = Instant::now();
        liveness.discount_own_pause(now);
        liveness.silent_nodes(&members, ttl, now)
    }

    /// Whether the next command would renew grace periods that an outage has interrupted.
    pub(crate) fn has_due_renewals(&self) -> bool {
        let voter = &self.inner.voter;
        let now = voter.clock.now();
        matches!(voter.plan_renewals(voter.clock.reachability_at(now), now), GracePlan::Renew(_))
    }

    /// The group's status as this voter knows it.
    pub fn read_group_status(&self) -> PresenceGroupStatus {
        let voter = &self.inner.voter;
        membership::read_group_status(&voter.raft, voter.clock.now())
    }

    /// Whether this voter knows an existing group, which is one that has had a leader.
    pub fn founding_state(&self) -> FoundingProgress {
        let status = self.read_group_status();
        // Each founder writes entry 0, the initial membership, by itself. Only later entries prove
        // that the group exists.
        if status.leader.is_some() || status.last_log_index > 0 {
            FoundingProgress::Founded
        } else {
            FoundingProgress::Prepared
        }
    }

    /// Changes the group's members through the leader. Returns the id of the affected voter.
    /// `Rejected` if the change would cost the quorum. Takes at most ten times
    /// `settings.request_timeout`, because a learner may have to load a snapshot.
    pub fn change_voters(
        &self,
        membership_change: MembershipChange,
    ) -> BoxFuture<'_, Result<VoterId, GroupError>> {
        let deadline = self.inner.voter.settings.request_timeout * 10;
        boxed_with_deadline(deadline, self.inner.voter.change_voters(membership_change))
    }

    /// Completes an interrupted membership change. Only the leader can do this.
    pub fn finish_membership_change(&self) -> BoxFuture<'_, Result<(), GroupError>> {
        let deadline = self.inner.voter.settings.request_timeout;
        boxed_with_deadline(deadline, self.inner.voter.finish_membership_change())
    }

    /// Transfers leadership to another voter before a planned stop. Does nothing if this voter is
    /// not the leader or no other voter is reachable.
    pub fn hand_over_leadership(&self) -> BoxFuture<'_, Result<(), GroupError>> {
        async move {
            // A successful transfer takes much less time than an election.
            let deadline = self.inner.voter.settings.max_election_timeout;
            let mut is_leader = self.subscribe_leadership();
            let handover = async {
                if self.inner.voter.transfer_leadership_to_best_voter().await?.is_some() {
                    // An error means that the group has stopped.
                    let _ = is_leader.wait_for(|is_leader| !*is_leader).await;
                }
                Ok(())
            };
            timeout(deadline, handover).await.unwrap_or(Err(GroupError::Timeout(deadline)))
        }
        .boxed()
    }

    /// Agent changes that this voter applies from now on.
    pub fn subscribe_agent_changes(&self) -> broadcast::Receiver<PresenceChange> {
        self.inner.voter.applied_state.agent_changes.subscribe()
    }

    /// Placement changes that this voter applies from now on.
    pub fn subscribe_placement_changes(&self) -> broadcast::Receiver<PlacementChange> {
        self.inner.voter.applied_state.placement_changes.subscribe()
    }

    /// A counter that increases whenever a node joins, starts to drain or leaves.
    pub fn subscribe_node_changes(&self) -> watch::Receiver<u64> {
        self.inner.voter.applied_state.node_changes.subscribe()
    }

    /// The next time at which a timeout changes the state.
    pub fn subscribe_next_deadline(&self) -> watch::Receiver<Option<Timestamp>> {
        self.inner.voter.applied_state.next_deadline.subscribe()
    }

    /// Whether this voter is the leader.
    pub fn subscribe_leadership(&self) -> watch::Receiver<bool> {
        self.inner.is_leader.clone()
    }

    /// Answers a request of another voter. Called by the receiving end of a transport.
    pub fn handle_voter_request(
        &self,
        request: VoterRequest,
    ) -> BoxFuture<'_, Result<Vec<u8>, GroupError>> {
        self.inner.voter.handle_voter_request(request).boxed()
    }

    /// Creates a snapshot of the applied state and removes older log entries. Waits at most
    /// `settings.request_timeout` for a snapshot; the work then continues in the background.
    pub fn compact_log(&self) -> BoxFuture<'_, Result<(), GroupError>> {
        async move {
            let LocalVoter { raft, settings, .. } = &self.inner.voter;
            let applied = raft.metrics().borrow_watched().last_applied;
            // Raft ignores the trigger while it builds an earlier snapshot, so two may be needed.
            loop {
                let last = raft.metrics().borrow_watched().snapshot;
                if last >= applied {
                    return Ok(());
                }
                raft.trigger().snapshot().await.map_err(fatal_to_group_error)?;
                let wait = raft.wait(Some(settings.request_timeout));
                let built = wait.metrics(|metrics| metrics.snapshot > last, "snapshot").await;
                built.map_err(|_| GroupError::Timeout(settings.request_timeout))?;
            }
        }
        .boxed()
    }

    /// Stops the voter and closes its files. Waits at most a few seconds for current writes.
    /// Repeating it is harmless.
    pub fn shutdown(&self) -> BoxFuture<'_, ()> {
        async move {
            let PresenceGroupInner { voter, leadership_task, .. } = &*self.inner;
            leadership_task.begin_stop();
            let stop = async {
                if let Err(error) = voter.raft.shutdown().await {
                    tracing::error!(
                        event = "presence.raft_stop_failed",
                        %error,
                        "Raft did not shut down cleanly, the next start restores it from its log"
                    );
                }
                leadership_task.stop().await;
                voter.writer.stop().await;
            };

            if timeout(SHUTDOWN_TIMEOUT, stop).await.is_err() {
                tracing::error!(
                    event = "presence.stop_timed_out",
                    "cannot close the Raft log in time, stopping anyway"
                );
            }
        }
        .boxed()
    }
}

fn boxed_with_deadline<'a, T: Send + 'a>(
    deadline: Duration,
    work: impl Future<Output = Result<T, GroupError>> + Send + 'a,
) -> BoxFuture<'a, Result<T, GroupError>> {
    async move { timeout(deadline, work).await.unwrap_or(Err(GroupError::Timeout(deadline))) }
        .boxed()
}

async fn initialize_group(raft: &Raft, founders: Vec<VoterAddress>) -> Result<(), GroupError> {
    let members: BTreeMap<u64, BasicNode> =
        founders.into_iter().map(|peer| (peer.id, BasicNode { addr: peer.address })).collect();
    match raft.initialize(members).await {
        // "Not allowed" means that this voter has a log or a vote, so the group already exists.
        Ok(()) | Err(RaftError::APIError(InitializeError::NotAllowed(_))) => Ok(()),
        Err(error) => Err(GroupError::Storage(error.to_string())),
    }
}
