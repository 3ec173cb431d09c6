//! The role's service: it converts API calls into commands to the group, and the replies into
//! answers.

use super::error::PresenceStartError;
use super::metrics::{self, ProposalOutcome};
use super::{agent_metrics, expiry, placement_loop, reachability, settings::PresenceSettings};
use crate::raft::{PresenceGroup, RaftTransport, VoterDisk};
use async_trait::async_trait;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::format::DataFormat;
use frontdesk_core::ids::{AgentId, Epoch, NodeId, SiteId};
use frontdesk_core::silence::ReachabilityTracker;
use frontdesk_presence_core::{AgentKey, AgentView, NodeRole, PresenceAction, PresenceReply};
use frontdesk_rpc::ApiError;
use frontdesk_rpc::api::presence::{Presence, PresenceChange};
use frontdesk_rpc::api::proposal_sender::ProposalSender;
use frontdesk_runtime::clock::Clock;
use frontdesk_runtime::{ReachabilityWatch, Supervisor, with_clone};
use futures::FutureExt as _;
use futures::future::BoxFuture;
use std::sync::Arc;
use tokio::sync::broadcast;

/// The only voter needs nobody else, so a start that is late is usually just on a busy machine.
const MAX_READY_WAITS: u32 = 20;

/// The presence role of this process. `shutdown` stops it.
pub struct PresenceService {
    group: PresenceGroup,
    proposals: ProposalSender,
    reachability: ReachabilityWatch,
    /// Expiry, metrics, placement and the watch over the disk. They must be stopped before the group.
    tasks: Supervisor,
}

impl PresenceService {
    /// Opens the group of one machine, and waits until its voter has elected itself.
    pub async fn start_and_wait_for_leader(
        settings: &PresenceSettings,
        transport: Arc<dyn RaftTransport>,
        clock: Arc<dyn Clock>,
    ) -> Result<Arc<Self>, PresenceStartError> {
        let presence = Self::start_without_waiting_for_leader(settings, transport, clock).await?;
        let group = &presence.group;
        let mut ready = group.wait_until_ready(settings.ready_timeout()).await;
        for _ in 1..MAX_READY_WAITS {
            if ready.is_ok() || !group.is_running() {
                break;
            }
            tracing::info!("the presence log is still being read, waiting");
            ready = group.wait_until_ready(settings.ready_timeout()).await;
        }

        if let Err(error) = ready {
            presence.shutdown().await;
            return Err(PresenceStartError::NotReady(error));
        }
        Ok(presence)
    }

    /// Opens the group and starts the tasks for timeouts and, in a cluster, for nodes and
    /// placement.
    ///
    /// There is no leader until the other voters can reach this one: see
    /// `PresenceGroup::wait_until_ready`.
    pub async fn start_without_waiting_for_leader(
        settings: &PresenceSettings,
        transport: Arc<dyn RaftTransport>,
        clock: Arc<dyn Clock>,
    ) -> Result<Arc<Self>, PresenceStartError> {
        let disk = VoterDisk::Folder(settings.folder.clone());
        Self::start_with_voter_disk(disk, settings, transport, clock).await
    }

    /// Like `start_without_waiting_for_leader`, but with the voter's file on `disk`.
    ///
    /// The future is boxed, so that callers do not compile the whole role again.
    pub fn start_with_voter_disk(
        disk: VoterDisk,
        settings: &PresenceSettings,
        transport: Arc<dyn RaftTransport>,
        clock: Arc<dyn Clock>,
    ) -> BoxFuture<'_, Result<Arc<Self>, PresenceStartError>> {
        async move {
            // A new leader of a cluster needs some seconds to find the gateways that have died.
            let reachability = match settings.node_ttl() {
                Some(_) => ReachabilityWatch::new(ReachabilityTracker::AFTER_OUTAGE),
                None => ReachabilityWatch::default(),
            };
            let clock = reachability.attach_to(clock);
            let group = PresenceGroup::open_voter(
                settings.group_settings(),
                disk,
                settings.voter_id,
                settings.founder_addresses(),
                transport,
                clock.clone(),
            )
            .await
            .map_err(PresenceStartError::OpenFailed)?;

            let tasks = start_group_tasks(&group, clock, &reachability, settings);
            let proposals = ProposalSender::start(Arc::new(group.clone()));
            Ok(Arc::new(Self { group, proposals, reachability, tasks }))
        }
        .boxed()
    }

    /// The voter, for the receiving end of a transport and for readiness checks.
    pub fn presence_group(&self) -> &PresenceGroup {
        &self.group
    }

    /// On one machine the caller must confirm the service here, or no grace period ends. The leader
    /// of a cluster does that itself.
    pub fn reachability_watch(&self) -> &ReachabilityWatch {
        &self.reachability
    }

    /// Adds a node of this process to a role. This removes everything that belongs to an older
    /// incarnation of the node. `InvalidState` if a newer incarnation exists.
    pub async fn join_node(&self, node: NodeId, role: NodeRole) -> Result<(), ApiError> {
        self.propose_action_or_fail(PresenceAction::JoinNode {
            node,
            role,
            address: Arc::from(""),
            delivery_key: None,
            newest_format: DataFormat::NEWEST,
        })
        .await
        .map(|_| ())
    }

    /// For one machine, where no other process could be too old.
    pub async fn activate_newest_format(&self) -> Result<(), ApiError> {
        let activate = PresenceAction::ActivateFormat { format: DataFormat::NEWEST };
        self.propose_action_or_fail(activate).await.map(drop)
    }

    /// Assigns all conversation shards to one node and returns their new epochs. The node must have
    /// joined as `Sessions`.
    pub async fn assign_all_conversation_shards(
        &self,
        node: NodeId,
    ) -> Result<Vec<(ShardId, Epoch)>, ApiError> {
        let role = NodeRole::Sessions;
        let shards = ShardId::all().collect();
        match self
            .propose_action_or_fail(PresenceAction::AssignShards { role, shards, node })
            .await?
        {
            PresenceReply::Shards(placements) => Ok(placements
                .into_iter()
                .map(|(role_shard, p)| (role_shard.shard, p.epoch))
                .collect()),
            other => Err(ApiError::Internal(format!("unexpected answer of presence: {other}"))),
        }
    }

    /// Spares the group an election. Call it before a planned stop, while the other voters can still
    /// reach this one.
    pub async fn resign_leadership(&self) {
        if let Err(error) = self.group.hand_over_leadership().await {
            tracing::warn!(
                event = "presence.leadership_transfer_failed",
                %error,
                "failed to transfer Raft leadership, stopping anyway"
            );
        }
    }

    /// Stops the tasks, then the group, and closes its files.
    pub async fn shutdown(&self) {
        self.tasks.stop().await;
        self.group.shutdown().await;
    }
}

fn start_group_tasks(
    group: &PresenceGroup,
    clock: Arc<dyn Clock>,
    watch: &ReachabilityWatch,
    settings: &PresenceSettings,
) -> Supervisor {
    let tasks = Supervisor::new();
    let with_clock = (group.clone(), clock.clone());

    tasks.spawn_restarting(
        "presence.expiry",
        with_clone(&with_clock, |(group, clock)| {
            expiry::expire_agents_and_reservations(group, clock)
        }),
    );
    tasks.spawn_restarting(
        "presence.metrics",
        with_clone(group, agent_metrics::update_agent_metrics),
    );
    tasks.spawn_restarting(
        "presence.disk_watch",
        with_clone(group, PresenceGroup::hand_over_while_disk_fails),
    );
    if let Some(ttl) = settings.node_ttl() {
        tasks.spawn_job(reachability::confirmation_job(group.clone(), watch.clone(), clock));
        tasks.spawn_restarting(
            "presence.placement",
            with_clone(&with_clock, move |(group, clock)| {
                placement_loop::run_placement_loop(group, clock, ttl)
            }),
        );
    }
    tasks
}

#[async_trait]
impl Presence for PresenceService {
    async fn propose_action(&self, action: PresenceAction) -> Result<PresenceReply, ApiError> {
        let name = action.action_name();
        let answer = self.proposals.propose_action(action).await;
        let outcome = match &answer {
            Ok(PresenceReply::Rejected(_)) => ProposalOutcome::Rejected,
            Ok(_) => ProposalOutcome::Accepted,
            Err(_) => ProposalOutcome::Failed,
        };
        metrics::record_command(name, outcome);
        answer
    }

    async fn find_agent(
        &self,
        site: &SiteId,
        agent: AgentId,
    ) -> Result<Option<AgentView>, ApiError> {
        let key = AgentKey { site: site.clone(), agent };
        let found = self.group.read_latest_state(|state| state.find_agent(&key).cloned()).await;
        found.map(|agent| agent.map(Arc::unwrap_or_clone)).map_err(ApiError::from)
    }

    async fn list_agents(&self, site: Option<&SiteId>) -> Result<Vec<Arc<AgentView>>, ApiError> {
        let wanted = |agent: &&Arc<AgentView>| site.is_none_or(|site| agent.site == *site);
        let found =
            self.group.read_latest_state(|state| state.agents().filter(wanted).cloned().collect());
        found.await.map_err(ApiError::from)
    }

    async fn list_recent_agents(&self, site: &SiteId) -> Result<Vec<Arc<AgentView>>, ApiError> {
        Ok(self.group.read_local_state(|state| state.agents_of_site(site)))
    }

    fn subscribe_presence_changes(&self) -> broadcast::Receiver<PresenceChange> {
        self.group.subscribe_agent_changes()
    }
}
