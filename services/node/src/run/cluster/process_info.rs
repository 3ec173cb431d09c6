//! Reports this process's version, clock and free resources to other processes.

use crate::health_listener::GatewayInspectorCell;
use crate::settings::FrontdeskSettings;
use crate::shared::clock::now;
use crate::shared::process_role::ProcessRole;
use async_trait::async_trait;
use frontdesk_bus::FallbackBus;
use frontdesk_core::format::DataFormat;
use frontdesk_core::ids::NodeId;
use frontdesk_gateway::ConnectionInspector;
use frontdesk_presence_core::FoundingProgress;
use frontdesk_rpc::ApiError;
use frontdesk_rpc::api::process::{ProcessCalls, ProcessInfo};
use rustix::process::{Resource, getrlimit};
use std::fs;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

/// How long direct delivery stays on. A gateway that still receives nothing asks again earlier.
const DIRECT_DELIVERY_DURATION: Duration = Duration::from_secs(4);

pub(super) type ReadFoundingFn = dyn Fn() -> FoundingProgress + Send + Sync;

pub(super) struct ProcessInfoService {
    pub(super) role: ProcessRole,
    pub(super) settings: FrontdeskSettings,
    /// Set on a gateway once it runs.
    pub(super) gateway_inspector: GatewayInspectorCell,
    /// Set on processes that publish to gateways.
    pub(super) publishing_bus: Option<Arc<FallbackBus>>,
    /// Set on voters of the presence group, including future ones.
    pub(super) founding_state: Option<Arc<ReadFoundingFn>>,
}

#[async_trait]
impl ProcessCalls for ProcessInfoService {
    async fn read_process_info(&self) -> Result<ProcessInfo, ApiError> {
        Ok(collect_process_info(self.role, &self.settings, &self.gateway_inspector))
    }

    async fn request_direct_delivery(&self, gateway: &NodeId) -> Result<(), ApiError> {
        let bus = self.publishing_bus.as_ref().ok_or_else(|| {
            ApiError::Unimplemented("this process sends nothing to gateways".into())
        })?;
        bus.start_direct_delivery(gateway.clone(), DIRECT_DELIVERY_DURATION);
        Ok(())
    }

    async fn read_founding_progress(&self) -> Result<FoundingProgress, ApiError> {
        match &self.founding_state {
            Some(founding) => Ok(founding()),
            None => Err(ApiError::Unimplemented(
                "this process is not a founder of the presence group".into(),
            )),
        }
    }
}

fn collect_process_info(
    role: ProcessRole,
    settings: &FrontdeskSettings,
    gateway_inspector: &GatewayInspectorCell,
) -> ProcessInfo {
    ProcessInfo {
        name: settings.cluster.name.clone(),
        version: env!("CARGO_PKG_VERSION").to_owned(),
        newest_format: DataFormat::NEWEST,
        active_format: frontdesk_rpc::active_format(),
        now: now(),
        health_address: settings.cluster.health_listen.map(|address| address.to_string()),
        // Excludes the entry of the open directory itself.
        open_files: fs::read_dir("/proc/self/fd").ok().map(|open| open.count() as u64 - 1),
        max_files: getrlimit(Resource::Nofile).current,
        max_connections: settings
            .gateway
            .limits
            .amount_of("process_connections")
            .filter(|_| role.includes(ProcessRole::Gateway)),
        data_free_bytes: role
            .includes(ProcessRole::Presence)
            .then(|| free_disk_bytes(&settings.data))
            .flatten(),
        rejected_pages: gateway_inspector
            .get()
            .map(ConnectionInspector::rejected_pages)
            .unwrap_or_default(),
    }
}

/// Free disk space for users other than root.
fn free_disk_bytes(folder: &Path) -> Option<u64> {
    let file_system = rustix::fs::statvfs(folder).ok()?;
    file_system.f_bavail.checked_mul(file_system.f_frsize)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn process_info_depends_on_role() {
        let none = GatewayInspectorCell::default();
        let settings = FrontdeskSettings { data: "/".into(), ..FrontdeskSettings::default() };
        let voter = collect_process_info(ProcessRole::Presence, &settings, &none);
        assert!(voter.open_files > Some(2) && voter.max_files > voter.open_files, "{voter:?}");
        assert!(voter.data_free_bytes.is_some() && voter.max_connections.is_none(), "{voter:?}");
        let gateway = collect_process_info(ProcessRole::Gateway, &settings, &none);
        assert_eq!((gateway.max_connections, gateway.data_free_bytes), (Some(100_000), None));
    }
}
