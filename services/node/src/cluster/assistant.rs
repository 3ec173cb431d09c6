//! Runs the role `assistant`. It needs no database, and any process answers for any site.

use super::ClusterRoleError;
use super::backends::cluster_joined_readiness_check;
use super::role_process::{RoleProcess, leave_cluster};
use crate::health_listener::DebugPages;
use frontdesk_assistant::AssistantService;
use frontdesk_core::presence::NodeRole;
use frontdesk_rpc::{LocalRoles, RemoteDesk};
use std::sync::Arc;

pub(super) async fn run_assistant(mut process: RoleProcess) -> Result<(), ClusterRoleError> {
    let outbound = process.settings.courier.build_outbound_client()?;
    let listener = process.bind_internal_listener().await?;
    let (cluster, tasks) = process.join_cluster(&listener, vec![NodeRole::Assistant])?;
    let assistant = AssistantService::new(Arc::new(RemoteDesk::new(cluster.clone())), outbound);
    let roles = LocalRoles::default()
        .add_process(Arc::new(process.build_process_info_service()))
        .add_assistant(Arc::new(assistant));
    let pages = DebugPages::default().with_placement_page(&cluster);
    let listeners = process
        .serve_roles_and_health(listener, roles, cluster_joined_readiness_check(&cluster), pages)
        .await?;
    process.wait_for_stop_signal().await;
    leave_cluster(&cluster, tasks).await;
    listeners.stop_listeners().await;
    Ok(())
}
