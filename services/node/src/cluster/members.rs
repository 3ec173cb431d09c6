//! Runs the roles that only other processes call. Each opens its storage, joins the cluster, and
//! serves until a signal stops it.

use super::backends::{open_attachment_store, open_desk_store, open_when_postgres_is_reachable};
use super::error::ClusterRoleError;
use super::readiness::check_cluster_joined;
use super::role_process::RoleProcess;
use crate::health_listener::check_journal_is_readable;
use crate::operator_identity::current_operator;
use frontdesk_assistant::BuiltInModel;
use frontdesk_core::presence::NodeRole;
use frontdesk_desk::StandaloneDesk;
use frontdesk_gateway::ReadinessCheck;
use frontdesk_rpc::ClusterClient;
use frontdesk_store::postgres::PostgresJournal;
use futures::FutureExt as _;
use std::sync::Arc;

pub(super) async fn run_sessions(mut process: RoleProcess) -> Result<(), ClusterRoleError> {
    let open = async |settings: &_| PostgresJournal::open(settings).await.map(Arc::new);
    let Some(journal) = open_when_postgres_is_reachable(&mut process, open).await? else {
        return Ok(());
    };

    let mut member = process.join_cluster(NodeRole::Sessions).await?;
    let settings = &process.settings.sessions;
    let sessions = member.wiring.start_sessions(settings, journal.clone(), &[]).await?;
    member.pages = member.pages.with_sessions_pages(&sessions);
    member.readiness = sessions_readiness_check(&member.cluster, journal.clone());

    process.serve_until_stop_signal(member).await?;
    journal.close().await;
    Ok(())
}

fn sessions_readiness_check(
    cluster: &ClusterClient,
    journal: Arc<PostgresJournal>,
) -> ReadinessCheck {
    let has_joined = cluster.watch_joined();
    Arc::new(move || {
        let joined = check_cluster_joined(&has_joined);
        let journal = journal.clone();
        async move {
            joined?;
            check_journal_is_readable(&*journal).await
        }
        .boxed()
    })
}

pub(super) async fn run_queueing(mut process: RoleProcess) -> Result<(), ClusterRoleError> {
    let mut member = process.join_cluster(NodeRole::Queueing).await?;
    let queueing = member.wiring.start_queueing(&process.settings.queueing);
    member.pages = member.pages.with_queueing_pages(&queueing, member.cluster.cluster_clock());
    process.serve_until_stop_signal(member).await
}

pub(super) async fn run_routing(mut process: RoleProcess) -> Result<(), ClusterRoleError> {
    let mut member = process.join_cluster(NodeRole::Routing).await?;
    member.wiring.start_routing(&process.settings.routing);
    process.serve_until_stop_signal(member).await
}

/// Any number of desks may share a database.
pub(super) async fn run_desk(mut process: RoleProcess) -> Result<(), ClusterRoleError> {
    let Some(store) = open_desk_store(&mut process).await? else { return Ok(()) };
    let Some(files) = open_attachment_store(&mut process).await? else { return Ok(()) };
    let desk =
        Arc::new(StandaloneDesk::new(store, &process.settings.complete_desk_settings()).await?);
    desk.setup.set_up_from_settings(current_operator()).await?;

    let mut member = process.join_cluster(NodeRole::Desk).await?;
    let desk = member.wiring.start_desk(desk, files);
    member.wiring.open_desk_api(desk);
    process.serve_until_stop_signal(member).await
}

pub(super) async fn run_courier(mut process: RoleProcess) -> Result<(), ClusterRoleError> {
    let Some(store) = open_desk_store(&mut process).await? else { return Ok(()) };
    let Some(files) = open_attachment_store(&mut process).await? else { return Ok(()) };

    let mut member = process.join_cluster(NodeRole::Courier).await?;
    member.wiring.start_courier(&process.settings.courier, store, files)?;
    process.serve_until_stop_signal(member).await
}

/// It needs no database, and any process answers for any site.
pub(super) async fn run_assistant(mut process: RoleProcess) -> Result<(), ClusterRoleError> {
    let outbound = process.settings.courier.build_outbound_client()?;
    let model = BuiltInModel::new(&process.settings.assistant, &process.settings.data);

    let mut member = process.join_cluster(NodeRole::Assistant).await?;
    member.wiring.start_assistant(outbound, model);
    process.serve_until_stop_signal(member).await
}
