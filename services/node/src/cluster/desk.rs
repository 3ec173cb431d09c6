//! Runs the role `desk`. Any number of desks may share a database.

use super::ClusterRoleError;
use super::backends::{open_attachment_store, open_desk_store};
use super::role_process::{RoleProcess, leave_cluster};
use crate::health_listener::DebugPages;
use crate::operator_identity::current_operator;
use frontdesk_core::presence::NodeRole;
use frontdesk_desk::{DeskDeps, DeskService, start_desk};
use frontdesk_rpc::{CourierCalls, LocalRoles, RemoteSessions};
use frontdesk_runtime::Supervisor;
use frontdesk_runtime::changes::HasChangeFeed as _;
use std::sync::Arc;

pub(super) async fn run_desk(mut process: RoleProcess) -> Result<(), ClusterRoleError> {
    let listener = process.bind_internal_listener().await?;
    let Some(store) = open_desk_store(&mut process).await? else { return Ok(()) };
    let Some(files) = open_attachment_store(&mut process).await? else { return Ok(()) };
    let desk = Arc::new(DeskService::new(store, &process.settings.desk).await?);
    desk.setup.set_up_from_settings(current_operator()).await?;
    let (cluster, tasks) = process.join_cluster(&listener, vec![NodeRole::Desk])?;
    desk.change_feed().announce_to(cluster.clone());
    process.follow_changes(desk.clone());
    let (sessions, sessions_tasks) = RemoteSessions::start_client(cluster.clone());
    let clock = cluster.cluster_clock();
    let courier_tables = frontdesk_courier::COURIER_TABLES;
    let jobs = Supervisor::new();
    let desk =
        start_desk(DeskDeps { service: desk, sessions, files, clock, courier_tables }, &jobs);
    let api = desk.public_api(CourierCalls::answered_by(cluster.clone()), cluster.clone());
    let roles =
        LocalRoles::default().add_desk(desk.service, api, desk.statistics, desk.visitor_data);
    let listeners = process.serve_member(listener, &cluster, roles, DebugPages::default()).await?;
    process.wait_for_stop_signal().await;
    jobs.stop().await;
    // From now on other processes use another desk.
    leave_cluster(&cluster, tasks).await;
    sessions_tasks.stop().await;
    listeners.stop().await;
    Ok(())
}
