//! Runs a member of the cluster: a process with one role other than `presence`, or a node with all
//! roles. It opens its storage, joins the cluster, and serves until a signal stops it.
//!
//! A small team does not need a process for each role, and pays for every hop between them. Three
//! nodes give it the same availability. A node joins once, with all its roles, so it has one
//! heartbeat, and its roles share the database pools and the connections to Redis. To the rest of
//! the cluster it looks like seven members at one address, so both kinds of process can be mixed.
//!
//! A process opens its databases only when its presence group has confirmed that it owns them. That
//! group has no quorum until a second node serves its voter. So a node first serves only its voter,
//! and calls to its other roles wait until these have started.
//!
//! The stop goes from the outside in. The gateway sends its clients to other gateways, the roles
//! hand their shards over, and the node leaves the cluster. Its voter stops last, because these
//! steps may need it for a quorum. If a vital task of any role fails, the whole process exits, and
//! the other nodes take over as after a crash.

use super::admission::MemberDatabases;
use super::backends::MemberStorage;
use super::error::ClusterRoleError;
use super::gateway::{connect_gateway, serve_clients};
use super::presence::{HostedVoter, NodeVote};
use super::readiness::journal_readiness_check;
use super::role_process::{ClusterMember, RoleProcess, StartClient};
use crate::shared::operator_identity::current_operator;
use crate::shared::process_role::ProcessRole;
use frontdesk_assistant::BuiltInModel;
use frontdesk_desk::StandaloneDesk;
use frontdesk_rpc::api::voter::VoterId;
use futures::FutureExt as _;
use std::sync::Arc;

pub(super) async fn run_member(process: &mut RoleProcess) -> Result<(), ClusterRoleError> {
    let Some(databases) = MemberDatabases::check(process).await? else { return Ok(()) };
    let Some(vote) = NodeVote::determine(process).await? else { return Ok(()) };

    let listener = process.bind_internal_listener().await?;
    let mut member = process.connect_to_cluster(&listener)?;
    let voter = HostedVoter::start(process, &mut member, vote).await?;
    let listener = process.serve_member(listener, &member, voter.services())?;
    let client = process.connect_start_client(&member, voter.services());

    let mut new_voter_id = None;
    if databases.wait_for_admission(process, &client.cluster).await?.is_some() {
        let cluster = member.cluster.clone();
        new_voter_id = tokio::select! {
            ended = run_roles(process, member, client, &databases, &voter).boxed_local() => ended?,
            // An orderly stop would only wait for writes that can no longer succeed.
            error = databases.wait_for_takeover(&cluster) => return Err(error.into()),
        };
    }

    listener.stop().await;
    voter.shut_down(new_voter_id).await
}

/// Runs until the process must stop, or until the group gives its voter a new id.
async fn run_roles(
    process: &mut RoleProcess,
    mut member: ClusterMember,
    client: StartClient,
    databases: &MemberDatabases,
    voter: &HostedVoter,
) -> Result<Option<VoterId>, ClusterRoleError> {
    let opening = MemberStorage::open_for_roles(process, &client.cluster, databases.guard());
    let Some(storage) = opening.await? else { return Ok(None) };
    client.tasks.stop().await;
    drop(client);

    let desk = set_up_desk(process, &storage).await?;
    start_roles(process, &mut member, &storage, desk).await?;
    let gateway = connect_gateway(process, &mut member, &storage);
    let (wiring, health_listener) = process.finish_start(member).await?;

    let new_voter_id = match gateway {
        Some(gateway) => serve_clients(process, gateway, voter.wait_for_new_id()).await?,
        None => process.wait_for_stop_signal_or(voter.wait_for_new_id()).await,
    };

    wiring.stop(process.drain_timeout()).await;
    health_listener.stop().await;
    if let Some(journal) = &storage.journal {
        journal.close().await;
    }
    Ok(new_voter_id)
}

/// Any number of desks may share a database.
async fn set_up_desk(
    process: &RoleProcess,
    storage: &MemberStorage,
) -> Result<Option<Arc<StandaloneDesk>>, ClusterRoleError> {
    let has_desk = process.role.includes(ProcessRole::Desk);
    let Some(tables) = storage.desk_tables.clone().filter(|_| has_desk) else { return Ok(None) };

    let desk = StandaloneDesk::new(tables, &process.settings.complete_desk_settings()).await?;
    desk.remove_restored_access().await?;
    desk.setup.set_up_from_settings(current_operator()).await?;
    Ok(Some(Arc::new(desk)))
}

/// The roles stop in the reverse order, so each can finish its work with those that it calls.
async fn start_roles(
    process: &RoleProcess,
    member: &mut ClusterMember,
    storage: &MemberStorage,
    desk: Option<Arc<StandaloneDesk>>,
) -> Result<(), ClusterRoleError> {
    let RoleProcess { role, settings, .. } = process;
    if !settings.assistant.enabled {
        member.wiring.switch_off_assistant();
    }
    if let (Some(desk), Some(files)) = (desk, &storage.files) {
        let desk = member.wiring.start_desk(desk, files.clone());
        member.wiring.open_desk_api(desk);
    }

    if let Some(journal) = &storage.journal {
        let sessions =
            member.wiring.start_sessions(&settings.sessions, journal.clone(), &[]).await?;
        member.add_pages(|pages| pages.with_sessions_pages(&sessions));
        member.require_for_readiness(journal_readiness_check(journal.clone()));
    }
    if role.includes(ProcessRole::Queueing) {
        let queueing = member.wiring.start_queueing(&settings.queueing);
        let clock = member.cluster.cluster_clock();
        member.add_pages(|pages| pages.with_queueing_pages(&queueing, clock));
    }
    if role.includes(ProcessRole::Routing) {
        member.wiring.start_routing(&settings.routing);
    }

    if role.includes(ProcessRole::Assistant) && settings.assistant.enabled {
        let model = BuiltInModel::new(&settings.assistant, &settings.data);
        member.wiring.start_assistant(settings.courier.build_outbound_client()?, model);
    }
    if role.includes(ProcessRole::Courier)
        && let (Some(tables), Some(files)) = (&storage.desk_tables, &storage.files)
    {
        member.wiring.start_courier(&settings.courier, tables.clone(), files.clone())?;
    }
    Ok(())
}
