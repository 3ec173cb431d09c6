//! Runs the role `desk`. Any number of desks may share a database.

use super::ClusterRoleError;
use super::backends::{open_attachment_store, open_desk_store};
use super::role_process::{RoleProcess, leave_cluster};
use crate::health_listener::DebugPages;
use crate::operator_identity::current_operator;
use frontdesk_core::presence::NodeRole;
use frontdesk_desk::{
    AttachmentSweep, DeskApiDeps, DeskApiService, DeskService, StatisticsService,
    VisitorDataService,
};
use frontdesk_rpc::{CourierCalls, LocalRoles, RemoteSessions};
use frontdesk_runtime::tasks;
use std::sync::Arc;

pub(super) async fn run_desk(mut process: RoleProcess) -> Result<(), ClusterRoleError> {
    let listener = process.bind_internal_listener().await?;
    let Some(store) = open_desk_store(&mut process).await? else { return Ok(()) };
    let Some(files) = open_attachment_store(&mut process).await? else { return Ok(()) };
    let desk = Arc::new(DeskService::new(store, &process.settings.desk).await?);
    desk.set_up_from_settings(current_operator()).await?;
    let (cluster, tasks) = process.join_cluster(&listener, vec![NodeRole::Desk])?;
    let (sessions, sessions_tasks) = RemoteSessions::start_client(cluster.clone());
    let clock = cluster.cluster_clock();
    let sweep = AttachmentSweep::new(desk.clone(), files.clone(), clock.clone());
    // Aborted below. Unfinished work is safe to repeat.
    let file_sweep = tasks::spawn("desk.file_sweep", sweep.run_sweeps());
    let statistics =
        Arc::new(StatisticsService::new(desk.clone(), sessions.clone(), clock.clone()));
    let visitor_data =
        Arc::new(VisitorDataService::new(desk.clone(), sessions.clone(), files, clock));
    // Aborted below. Unfinished work is safe to repeat.
    let retention = tasks::spawn("desk.retention", visitor_data.clone().run_background_erasures());
    let api = DeskApiService::new(DeskApiDeps {
        desk: desk.clone(),
        statistics: statistics.clone(),
        visitor_data: visitor_data.clone(),
        sessions,
        courier: CourierCalls::answered_by(cluster.clone()),
        assistant: cluster.clone(),
    });
    let roles = LocalRoles::default().add_desk(desk, Arc::new(api), statistics, visitor_data);
    let listeners = process.serve_member(listener, &cluster, roles, DebugPages::default()).await?;
    process.wait_for_stop_signal().await;
    file_sweep.abort();
    retention.abort();
    // From now on other processes use another desk.
    leave_cluster(&cluster, tasks).await;
    sessions_tasks.stop().await;
    listeners.stop().await;
    Ok(())
}
