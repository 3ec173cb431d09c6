//! The parts that every process of a cluster has: logs, metrics, signals, the internal listener,
//! the health listener, and the connection to the cluster.

use super::error::ClusterRoleError;
use super::internal_listener::{InternalListener, forward_other_calls};
use super::process_info::{ProcessInfoService, ReadFoundingFn};
use super::readiness::{cluster_joined_readiness_check, require_both};
use crate::health_listener::{
    self, AdminToken, DebugPages, GatewayInspectorCell, HealthListenerState,
};
use crate::run::process::ServerProcess;
use crate::settings::FrontdeskSettings;
use crate::settings::cluster_settings::load_cluster_tls;
use crate::shared::process_role::ProcessRole;
use frontdesk_bus::{FallbackBus, RedisBus, RedisSettings};
use frontdesk_core::ids::NodeId;
use frontdesk_gateway::ReadinessCheck;
use frontdesk_presence_core::build_node_id;
use frontdesk_rpc::tls::TlsIdentity;
use frontdesk_rpc::{ChannelPool, ClusterClient, ClusterSettings, LocalRoles, OwnServices};
use frontdesk_runtime::Supervisor;
use frontdesk_telemetry::traces::ProcessIdentity;
use frontdesk_wiring::Wiring;
use std::sync::Arc;
use std::time::Duration;

/// How long a stop waits for calls from other processes.
const LISTENER_STOP_TIMEOUT: Duration = Duration::from_secs(3);

/// A process before it starts its roles.
pub(super) struct RoleProcess {
    pub(super) role: ProcessRole,
    pub(super) settings: FrontdeskSettings,
    pub(super) server: ServerProcess,
    /// Set on a gateway once it runs.
    pub(super) gateway_inspector: GatewayInspectorCell,
    /// Set on processes that publish to gateways.
    publishing_bus: Option<Arc<FallbackBus>>,
    /// Set on voters of the presence group, including future ones.
    pub(super) founding_state: Option<Arc<ReadFoundingFn>>,
    admin_token: AdminToken,
    pub(super) channels: Arc<ChannelPool>,
    tls: Option<TlsIdentity>,
    /// Reloads changed certificates while the process runs.
    _tls_reload: Option<Supervisor>,
}

/// A process that follows the cluster, and has not joined it yet.
pub(super) struct ClusterMember {
    pub(super) wiring: Wiring,
    pub(super) cluster: Arc<ClusterClient>,
    /// `host:port` at which other processes reach this one.
    pub(super) address: Arc<str>,
    pub(super) readiness: ReadinessCheck,
    pages: DebugPages,
}

/// Asks the presence group before the roles have started. The member's own client cannot, because its
/// calls to the voter of this node wait for the roles.
pub(super) struct StartClient {
    pub(super) cluster: Arc<ClusterClient>,
    pub(super) tasks: Supervisor,
    _own_services: OwnServices,
}

impl ClusterMember {
    pub(super) fn add_pages(&mut self, add: impl FnOnce(DebugPages) -> DebugPages) {
        self.pages = add(std::mem::take(&mut self.pages));
    }

    pub(super) fn require_for_readiness(&mut self, check: ReadinessCheck) {
        self.readiness = require_both(self.readiness.clone(), check);
    }
}

impl RoleProcess {
    /// Starts logs, metrics and signal handling.
    pub(super) fn initialize_process(
        role: ProcessRole,
        settings: FrontdeskSettings,
    ) -> Result<Self, ClusterRoleError> {
        frontdesk_telemetry::begin_start_period();
        let admin_token = AdminToken::new(&settings.telemetry.admin_token)?;
        if settings.cluster.name.is_empty() {
            return Err(ClusterRoleError::Settings("this process has no name: add --name".into()));
        }
        if settings.cluster.voters.is_empty() {
            return Err(ClusterRoleError::Settings(
                "no voters are configured: set cluster.voters".into(),
            ));
        }
        settings.cluster.check_port_is_protected().map_err(ClusterRoleError::Settings)?;
        let identity =
            ProcessIdentity { role: role.to_string(), instance: settings.cluster.name.clone() };
        let server = ServerProcess::start(&settings, &identity, Some(role))?;

        let tls = load_cluster_tls(&settings.cluster)?;
        if tls.is_none() {
            tracing::warn!(
                event = "cluster.tls_missing",
                "cluster.tls is not set, anybody who reaches the internal port has full access"
            );
        }
        let channels = Arc::new(ChannelPool::new(tls.clone()));
        let _tls_reload = tls.as_ref().map(TlsIdentity::watch_files);
        Ok(Self {
            role,
            settings,
            server,
            gateway_inspector: GatewayInspectorCell::default(),
            publishing_bus: None,
            founding_state: None,
            admin_token,
            channels,
            tls,
            _tls_reload,
        })
    }

    /// Binds the internal listener. `serve_roles_and_health` adds the services later.
    pub(super) async fn bind_internal_listener(
        &self,
    ) -> Result<InternalListener, ClusterRoleError> {
        InternalListener::bind_internal_listener(self.settings.cluster.listen).await
    }

    pub(super) fn connect_to_cluster(
        &mut self,
        listener: &InternalListener,
    ) -> Result<ClusterMember, ClusterRoleError> {
        let section = &self.settings.cluster;
        let address = section.advertised_address(listener.listen_address());
        let settings = ClusterSettings {
            node: build_node_id(&section.name, rand::random())?,
            roles: self.role.member_roles(),
            address: address.clone(),
            voter_addresses: section.voter_addresses(),
        };
        let (mut wiring, cluster) = Wiring::join_cluster(settings, self.channels.clone());
        let own_channels = ChannelPool::new(self.tls.clone());
        cluster.start_standby_heartbeats(own_channels, section.voter_addresses())?;

        let mut pages = DebugPages::default().with_placement_page(&cluster);
        if self.role.uses_redis() {
            let redis = connect_redis(&self.settings.redis, cluster.clone())?;
            let bus = wiring.connect_broker(&cluster, redis);
            self.publishing_bus = (self.role != ProcessRole::Gateway).then_some(bus);
            pages = pages.with_bus_page(wiring.bus());
        }

        let readiness = cluster_joined_readiness_check(&cluster);
        Ok(ClusterMember { wiring, cluster, address, readiness, pages })
    }

    pub(super) fn build_process_info_service(&self) -> ProcessInfoService {
        ProcessInfoService {
            role: self.role,
            settings: self.settings.clone(),
            gateway_inspector: self.gateway_inspector.clone(),
            publishing_bus: self.publishing_bus.clone(),
            founding_state: self.founding_state.clone(),
        }
    }

    /// Serves this process's roles to other processes, and its health on the health listener.
    pub(super) async fn serve_roles_and_health(
        &self,
        listener: InternalListener,
        roles: LocalRoles,
        readiness: ReadinessCheck,
        debug: DebugPages,
    ) -> Result<Supervisor, ClusterRoleError> {
        let tasks = self.serve_health(readiness, debug).await?;
        listener.serve_grpc_routes(roles.into_routes(), self.tls.clone(), &tasks);
        Ok(tasks)
    }

    pub(super) async fn serve_health(
        &self,
        readiness: ReadinessCheck,
        debug: DebugPages,
    ) -> Result<Supervisor, ClusterRoleError> {
        let tasks = Supervisor::with_grace(LISTENER_STOP_TIMEOUT);
        if let Some(address) = self.settings.cluster.health_listen {
            let state = HealthListenerState {
                metrics: self.server.metrics.clone(),
                readiness,
                logs: self.server.logs.clone(),
                admin_token: self.admin_token.clone(),
                debug,
            };
            let serving = health_listener::serve_health_listener(address, state, &tasks).await;
            serving.map_err(|source| ClusterRoleError::Listen { address, source })?;
        }
        Ok(tasks)
    }

    /// Serves `early_services` at once. Calls to the other roles wait for `finish_start`.
    pub(super) fn serve_member(
        &self,
        listener: InternalListener,
        member: &ClusterMember,
        early_services: LocalRoles,
    ) -> Result<Supervisor, ClusterRoleError> {
        let early_services =
            early_services.add_process(Arc::new(self.build_process_info_service()));
        let own_roles = self.channels.channel_to(&member.address)?;
        let routes = forward_other_calls(early_services.into_routes(), own_roles);

        let tasks = Supervisor::with_grace(LISTENER_STOP_TIMEOUT);
        listener.serve_grpc_routes(routes, self.tls.clone(), &tasks);
        Ok(tasks)
    }

    /// It calls `early_services` without the network, because a node may not reach its own address.
    pub(super) fn connect_start_client(
        &self,
        member: &ClusterMember,
        early_services: LocalRoles,
    ) -> StartClient {
        let channels = Arc::new(ChannelPool::new(self.tls.clone()));
        channels.set_own_address(member.address.clone());
        let process = Arc::new(self.build_process_info_service());
        let _own_services = early_services.add_process(process).serve_within_process(&channels);

        let settings = ClusterSettings {
            node: member.cluster.own_node_id().clone(),
            roles: Vec::new(),
            address: member.address.clone(),
            voter_addresses: self.settings.cluster.voter_addresses(),
        };
        let (cluster, tasks) = ClusterClient::start_client(settings, channels);
        StartClient { cluster, tasks, _own_services }
    }

    /// Joins the cluster. Stop the wiring first, and then the health listener.
    pub(super) async fn finish_start(
        &self,
        member: ClusterMember,
    ) -> Result<(Wiring, Supervisor), ClusterRoleError> {
        let ClusterMember { mut wiring, pages, readiness, .. } = member;
        wiring.serve(|services| services.add_process(Arc::new(self.build_process_info_service())));
        wiring.finish_start();
        Ok((wiring, self.serve_health(readiness, pages).await?))
    }

    /// `None` if a stop signal comes first.
    pub(super) async fn wait_for_stop_signal_or<T>(
        &mut self,
        other: impl Future<Output = T>,
    ) -> Option<T> {
        tokio::select! {
            () = self.server.wait_for_stop_signal() => None,
            output = other => Some(output),
        }
    }

    /// How long a stop waits for other processes to take over.
    pub(super) fn drain_timeout(&self) -> Duration {
        Duration::from_secs(self.settings.cluster.drain_seconds)
    }
}

fn connect_redis(
    settings: &RedisSettings,
    cluster: Arc<ClusterClient>,
) -> Result<Arc<RedisBus>, ClusterRoleError> {
    let find_key = Arc::new(move |gateway: &NodeId| cluster.find_delivery_key(gateway));
    Ok(Arc::new(RedisBus::connect_in_background(settings, find_key)?))
}
