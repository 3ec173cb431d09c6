//! Runs the role `assistant`. It needs no database, and any process answers for any site.

use super::ClusterRoleError;
use super::role_process::{RoleProcess, leave_cluster};
use crate::health_listener::DebugPages;
use frontdesk_assistant::AssistantService;
use frontdesk_core::presence::NodeRole;
use frontdesk_rpc::LocalRoles;
use std::sync::Arc;

pub(super) async fn run_assistant(mut process: RoleProcess) -> Result<(), ClusterRoleError> {
    let outbound = process.settings.courier.build_outbound_client()?;
    let listener = process.bind_internal_listener().await?;
    let (cluster, tasks) = process.join_cluster(&listener, vec![NodeRole::Assistant])?;
    let assistant = AssistantService::new(process.connect_desk(&cluster), outbound);
    let roles = LocalRoles::default().add_assistant(Arc::new(assistant));
    let listeners = process.serve_member(listener, &cluster, roles, DebugPages::default()).await?;
    process.wait_for_stop_signal().await;
    leave_cluster(&cluster, tasks).await;
    listeners.stop().await;
    Ok(())
}
