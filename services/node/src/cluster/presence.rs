//! Runs a voter of the presence group, or a process that waits to become one.

use super::error::ClusterRoleError;
use super::process_info::ProcessInfoService;
use super::role_process::RoleProcess;
use super::voter_identity::{self, NOT_A_VOTER, VoterIdentity};
use crate::ctl::{VoterGroupConnection, join_as_voter};
use crate::health_listener::DebugPages;
use crate::private_folder::create_private_folder;
use frontdesk_presence::{GrpcRaftTransport, PresenceGroup, PresenceService, PresenceSettings};
use frontdesk_rpc::api::voter::VoterId;
use frontdesk_rpc::{LocalRoles, VoterClocks};
use frontdesk_runtime::Supervisor;
use futures::FutureExt as _;
use std::path::PathBuf;
use std::sync::Arc;
use tokio::sync::OnceCell;

pub(super) async fn run_presence(mut process: RoleProcess) -> Result<(), ClusterRoleError> {
    let settings = process.settings.clone();
    let join_once = async {
        if settings.cluster.auto_join {
            let address = settings.cluster.advertised_address(settings.cluster.listen);
            let connection = VoterGroupConnection::open_connection(settings)
                .map_err(|error| ClusterRoleError::Settings(error.to_string()))?;
            join_as_voter(&connection, &address).await;
            connection.close_connection().await;
        }
        Ok::<(), ClusterRoleError>(())
    };

    tokio::select! {
        result = run_voter_under_each_id(&mut process) => result,
        Err(error) = join_once => Err(error),
    }
}

async fn run_voter_under_each_id(process: &mut RoleProcess) -> Result<(), ClusterRoleError> {
    let folder = process.settings.data.join("presence");
    create_private_folder(&folder)?;
    while let Some(new_id) = run_voter(process, folder.clone()).await? {
        tracing::info!(
            new_id,
            "the group removed this voter and added it again, clearing its data"
        );
        voter_identity::reset_voter_folder(&folder, new_id)?;
    }
    Ok(())
}

/// Runs until the process must stop, or until the group gives it a new id.
async fn run_voter(
    process: &mut RoleProcess,
    folder: PathBuf,
) -> Result<Option<VoterId>, ClusterRoleError> {
    let Some(identity) = voter_identity::determine_voter_identity(process, &folder).await? else {
        return Ok(None);
    };

    let VoterIdentity { voter_id: voter, founders } = identity;
    let listener = process.bind_internal_listener().await?;
    let section = process.settings.cluster.clone();
    let address = section.advertised_address(listener.listen_address());
    let settings = PresenceSettings {
        folder,
        voter_id: voter,
        founders,
        ready_timeout_secs: 30,
        node_ttl_secs: section.node_ttl_seconds.max(1),
    };

    let transport = Arc::new(GrpcRaftTransport::new(process.channels.clone()));
    let voter_clocks = VoterClocks::new(process.channels.clone(), section.voter_addresses());
    let presence = PresenceService::start_without_waiting_for_leader(
        &settings,
        transport,
        voter_clocks.own_clock(),
    )
    .await?;
    let group = presence.presence_group().clone();
    let founding = group.clone();
    let local = ProcessInfoService {
        founding_state: Some(Arc::new(move || founding.founding_state())),
        ..process.build_process_info_service()
    };
    let roles = group.register_voter_services(LocalRoles::default().add_process(Arc::new(local)));
    let has_caught_up = Arc::new(OnceCell::new());
    let readiness =
        Arc::new(move || check_voter_is_ready(group.clone(), has_caught_up.clone()).boxed());
    let listeners = process
        .serve_roles_and_health(
            listener,
            roles,
            readiness,
            DebugPages::default().with_raft_page(presence.presence_group()),
        )
        .await?;

    let clock_task = Supervisor::new();
    clock_task.spawn_job(voter_clocks.into_job());
    tracing::info!(voter, "presence started");
    let channels = process.channels.clone();
    let new_id = tokio::select! {
        () = process.wait_for_stop_signal() => None,
        id = voter_identity::wait_for_newer_id(&channels, &section, &address, voter) => Some(id),
    };

    if let Err(error) = presence.presence_group().hand_over_leadership().await {
        tracing::warn!(
            event = "presence.leadership_transfer_failed",
            %error,
            "failed to transfer Raft leadership, stopping anyway"
        );
    }

    clock_task.stop().await;
    listeners.stop().await;
    presence.shutdown().await;
    Ok(new_id)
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
