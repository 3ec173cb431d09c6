//! Runs a voter of the presence group, or a process that waits to become one. The voter is a process
//! of its own, or a part of a node. Both keep the same folder, so one can replace the other.

use super::error::ClusterRoleError;
use super::role_process::{ClusterMember, RoleProcess};
use super::voter_identity::{self, NOT_A_VOTER, VoterIdentity};
use crate::ctl::{VoterGroupConnection, join_as_voter};
use crate::health_listener::DebugPages;
use crate::settings::FrontdeskSettings;
use crate::settings::cluster_settings::ClusterSettingsSection;
use crate::shared::private_folder::create_private_folder;
use crate::shared::process_role::ProcessRole;
use frontdesk_gateway::ReadinessCheck;
use frontdesk_presence::{GrpcRaftTransport, PresenceGroup, PresenceService, PresenceSettings};
use frontdesk_rpc::api::voter::VoterId;
use frontdesk_rpc::{ChannelPool, LocalRoles, VoterClocks};
use frontdesk_runtime::Supervisor;
use frontdesk_runtime::clock::Clock;
use futures::FutureExt as _;
use std::path::PathBuf;
use std::sync::Arc;
use tokio::sync::OnceCell;

fn voter_folder(process: &RoleProcess) -> PathBuf {
    process.settings.data.join("presence")
}

/// Adds this process to the group, unless it is a voter already.
pub(super) async fn join_voters(settings: FrontdeskSettings) -> Result<(), ClusterRoleError> {
    let address = settings.cluster.advertised_address(settings.cluster.listen);
    let connection = VoterGroupConnection::open_connection(settings)
        .map_err(|error| ClusterRoleError::Settings(error.to_string()))?;
    join_as_voter(&connection, &address).await;
    connection.close_connection().await;
    Ok(())
}

pub(super) async fn run_presence(process: &mut RoleProcess) -> Result<(), ClusterRoleError> {
    let folder = voter_folder(process);
    create_private_folder(&folder)?;
    while let Some(new_id) = run_voter(process).await? {
        tracing::info!(
            new_id,
            "the group removed this voter and added it again, clearing its data"
        );
        voter_identity::reset_voter_folder(&folder, new_id)?;
    }
    Ok(())
}

/// Runs until the process must stop, or until the group gives it a new id.
async fn run_voter(process: &mut RoleProcess) -> Result<Option<VoterId>, ClusterRoleError> {
    let folder = voter_folder(process);
    let Some(identity) = voter_identity::determine_voter_identity(process, &folder).await? else {
        return Ok(None);
    };

    let listener = process.bind_internal_listener().await?;
    let section = process.settings.cluster.clone();
    let address = section.advertised_address(listener.listen_address());
    let voter_clocks = VoterClocks::new(process.channels.clone(), section.voter_addresses());
    let presence = start_voter(process, identity, voter_clocks.own_clock()).await?;

    let group = presence.presence_group();
    let info = Arc::new(process.build_process_info_service());
    let roles = group.register_voter_services(LocalRoles::default().add_process(info));
    let pages = DebugPages::default().with_raft_page(group);
    let readiness = voter_readiness_check(group.clone());
    let listeners = process.serve_roles_and_health(listener, roles, readiness, pages).await?;

    let clock_task = Supervisor::new();
    clock_task.spawn_job(voter_clocks.into_job());
    let channels = process.channels.clone();
    let newer_id = voter_identity::wait_for_newer_id(&channels, &section, &address, group.id());
    let new_id = process.wait_for_stop_signal_or(newer_id).await;

    presence.resign_leadership().await;
    clock_task.stop().await;
    listeners.stop().await;
    presence.shutdown().await;
    Ok(new_id)
}

async fn start_voter(
    process: &mut RoleProcess,
    identity: VoterIdentity,
    clock: Arc<dyn Clock>,
) -> Result<Arc<PresenceService>, ClusterRoleError> {
    let settings = PresenceSettings {
        folder: voter_folder(process),
        voter_id: identity.voter_id,
        founders: identity.founders,
        ready_timeout_secs: 30,
        node_ttl_secs: process.settings.cluster.node_ttl_seconds,
    };
    let transport = Arc::new(GrpcRaftTransport::new(process.channels.clone()));
    let presence =
        PresenceService::start_without_waiting_for_leader(&settings, transport, clock).await?;

    let group = presence.presence_group().clone();
    process.founding_state = Some(Arc::new(move || group.founding_state()));
    tracing::info!(voter = settings.voter_id, "presence started");
    Ok(presence)
}

/// Whether a member of the cluster is also a voter.
pub(super) enum NodeVote {
    Voter(VoterIdentity),
    /// A process with a single role, or a node that only adds capacity.
    NoVoter,
}

impl NodeVote {
    /// `None` if the process was stopped meanwhile.
    pub(super) async fn determine(
        process: &mut RoleProcess,
    ) -> Result<Option<Self>, ClusterRoleError> {
        let folder = voter_folder(process);
        if !process.role.includes(ProcessRole::Presence)
            || !voter_identity::is_meant_to_vote(&process.settings.cluster, &folder)
        {
            return Ok(Some(Self::NoVoter));
        }

        create_private_folder(&folder)?;
        Ok(voter_identity::determine_voter_identity(process, &folder).await?.map(Self::Voter))
    }
}

/// The part that a member has in the presence group. Most members have none.
pub(super) struct HostedVoter {
    presence: Option<Arc<PresenceService>>,
    folder: PathBuf,
    address: Arc<str>,
    section: ClusterSettingsSection,
    channels: Arc<ChannelPool>,
}

impl HostedVoter {
    pub(super) async fn start(
        process: &mut RoleProcess,
        member: &mut ClusterMember,
        vote: NodeVote,
    ) -> Result<Self, ClusterRoleError> {
        let mut hosted = None;
        if let NodeVote::Voter(identity) = vote {
            let presence = start_voter(process, identity, member.cluster.cluster_clock()).await?;
            let group = presence.presence_group();
            member.add_pages(|pages| pages.with_raft_page(group));
            member.require_for_readiness(voter_readiness_check(group.clone()));
            member.wiring.host_voter(presence.clone());
            hosted = Some(presence);
        }

        Ok(Self {
            presence: hosted,
            folder: voter_folder(process),
            address: member.address.clone(),
            section: process.settings.cluster.clone(),
            channels: process.channels.clone(),
        })
    }

    /// The services that must answer before the other roles have started.
    pub(super) fn services(&self) -> LocalRoles {
        match &self.presence {
            Some(voter) => voter.presence_group().register_voter_services(LocalRoles::default()),
            None => LocalRoles::default(),
        }
    }

    /// Waits until the group has removed this voter and added it again.
    pub(super) async fn wait_for_new_id(&self) -> VoterId {
        let Some(presence) = &self.presence else { return std::future::pending().await };
        let id = presence.presence_group().id();
        voter_identity::wait_for_newer_id(&self.channels, &self.section, &self.address, id).await
    }

    /// With a new id, the process must start again, because its roles cannot start twice.
    pub(super) async fn shut_down(&self, new_id: Option<VoterId>) -> Result<(), ClusterRoleError> {
        if let Some(presence) = &self.presence {
            presence.shutdown().await;
        }

        let Some(new_id) = new_id else { return Ok(()) };
        voter_identity::reset_voter_folder(&self.folder, new_id)?;
        Err(ClusterRoleError::NewVoterId(new_id))
    }
}

fn voter_readiness_check(group: PresenceGroup) -> ReadinessCheck {
    let has_caught_up = Arc::new(OnceCell::new());
    Arc::new(move || check_voter_is_ready(group.clone(), has_caught_up.clone()).boxed())
}

/// After a restart, the status comes from the disk. It counts only once the leader has answered.
async fn check_voter_is_ready(
    group: PresenceGroup,
    has_caught_up: Arc<OnceCell<()>>,
) -> Result<(), String> {
    group.read_group_status().leader.ok_or("the presence group has no leader")?;
    let caught_up = has_caught_up.get_or_try_init(|| group.read_latest_state(|_| ())).await;
    caught_up.map_err(|error| format!("this voter has not caught up: {error}"))?;
    let can_vote =
        group.read_group_status().voters.iter().any(|v| v.id == group.id() && v.can_vote);
    if can_vote { Ok(()) } else { Err(NOT_A_VOTER.into()) }
}
