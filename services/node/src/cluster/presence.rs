//! Runs a voter of the presence group, or a process that waits to become one.

use super::ClusterRoleError;
use super::process_info::ProcessInfoService;
use super::role_process::RoleProcess;
use super::voter_identity::{self, VoterIdentity};
use crate::health_listener::DebugPages;
use crate::private_folder::create_private_folder;
use frontdesk_presence::{GrpcTransport, PresenceService, PresenceSettings};
use frontdesk_rpc::{LocalRoles, VoterClocks};
use frontdesk_telemetry::tasks;
use futures::FutureExt as _;
use std::sync::Arc;

pub(super) async fn run_presence(mut process: RoleProcess) -> Result<(), ClusterRoleError> {
    let folder = process.settings.data.join("presence");
    create_private_folder(&folder)?;
    let Some(identity) = voter_identity::determine_voter_identity(&mut process, &folder).await?
    else {
        return Ok(());
    };
    let VoterIdentity { voter_id: voter, founders } = identity;
    let listener = process.bind_internal_listener().await?;
    let section = process.settings.cluster.clone();
    let settings = PresenceSettings {
        folder,
        voter_id: voter,
        founders,
        ready_timeout_secs: 30,
        node_ttl_secs: section.node_ttl_seconds.max(1),
    };
    let transport = Arc::new(GrpcTransport::new(process.channels.clone()));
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
    let readiness = Arc::new(move || {
        let has_leader = group.read_group_status().leader.is_some();
        let result =
            if has_leader { Ok(()) } else { Err("the presence group has no leader".to_owned()) };
        std::future::ready(result).boxed()
    });
    let listeners = process
        .serve_roles_and_health(
            listener,
            roles,
            readiness,
            DebugPages::default().with_raft_page(presence.presence_group()),
        )
        .await?;
    let clock_task = tasks::spawn("cluster.clock", voter_clocks.follow_voter_clocks());
    tracing::info!(voter, "presence started");
    process.wait_for_stop_signal().await;
    if let Err(error) = presence.presence_group().hand_over_leadership().await {
        tracing::warn!(
            event = "presence.leadership_transfer_failed",
            %error,
            "failed to transfer Raft leadership, stopping anyway"
        );
    }
    clock_task.abort();
    listeners.stop_listeners().await;
    presence.shutdown().await;
    Ok(())
}
