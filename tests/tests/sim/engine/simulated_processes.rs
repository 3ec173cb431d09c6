//! The processes of a simulated cluster. They run the real roles, connected as in the real program,
//! with a simulated network, broker, journal and desk.

use super::endless_reservations::EndlessReservations;
use super::simulated_broker::SimulatedBroker;
use super::simulated_journal::SimulatedJournal;
use super::simulated_network;
use super::simulated_staff::change_conversations;
use super::simulation_plan::{SimulatedBug, VOTER_PROCESSES};
use async_trait::async_trait;
use axum::Router;
use bytes::Bytes;
use frontdesk_bus::{FallbackBus, SendDirectlyFn};
use frontdesk_core::ids::{AttachmentId, NodeId, SiteId};
use frontdesk_core::presence::{NodeRole, build_node_id};
use frontdesk_fakes::FakeDesk;
use frontdesk_gateway::{
    AttachmentBlobs, DirectDeliveryFallbackBus, FileChunks, Gateway, GatewayDeps, GatewaySettings,
    TokenKey, count_presence_rejoins,
};
use frontdesk_presence::{
    FounderSettings, GrpcTransport, MemoryDisk, PresenceGroup, PresenceService, PresenceSettings,
    VoterDisk,
};
use frontdesk_rpc::{
    ApiError, ClusterClient, ClusterSettings, DirectDeliverySender, LocalRoles, Presence,
    ProcessCalls, RemoteConversationObserver, RemotePresence, RemoteQueueing, RemoteSessions,
    ShardOwnership, SystemClock, follow_placement,
};
use frontdesk_runtime::Supervisor;
use frontdesk_sessions::{SessionsDeps, SessionsService};
use frontdesk_store::journal::Journal;
use futures::FutureExt as _;
use parking_lot::Mutex;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;
use tokio::sync::{mpsc, watch};
use turmoil::Result;

/// How long a stopping process waits for others to take over its work.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(6);
/// A gateway that receives no events repeats its request within this time.
const DIRECT_DELIVERY_DURATION: Duration = Duration::from_secs(4);
/// 32 bytes, in Base64.
const TOKEN_SECRET: &str = "c2ltdWxhdGlvbi1zaW11bGF0aW9uLXNpbXVsYXRpb24=";

/// State shared by all processes.
#[derive(Clone)]
pub(crate) struct SimulatedServices {
    pub(crate) journal: SimulatedJournal,
    pub(crate) broker: SimulatedBroker,
    pub(crate) desk: Arc<FakeDesk>,
    pub(crate) voter_disks: Vec<MemoryDisk>,
    /// The latest instance of each voter, so that tests can inspect its state.
    pub(crate) presence_groups: Arc<Mutex<Vec<Option<PresenceGroup>>>>,
    /// Number of the last leader.
    pub(crate) last_leader: Arc<AtomicUsize>,
    pub(crate) bug: Option<SimulatedBug>,
    pub(crate) has_busy_staff: bool,
}

fn internal_address(host: &str) -> String {
    format!("{host}:{}", simulated_network::INTERNAL_PORT)
}

/// A process's membership in the cluster.
struct SimulatedClusterNode {
    cluster_client: Arc<ClusterClient>,
    tasks: Supervisor,
    bus: Arc<FallbackBus>,
}

impl SimulatedClusterNode {
    fn join_cluster(
        services: &SimulatedServices,
        name: &str,
        role: NodeRole,
        direct_batches: Option<mpsc::Receiver<Bytes>>,
    ) -> Result<Self> {
        let settings = ClusterSettings {
            node: build_node_id(name, rand::random())?,
            roles: vec![role],
            address: Arc::from(internal_address(name)),
            voter_addresses: VOTER_PROCESSES
                .into_iter()
                .map(|v| Arc::from(internal_address(v)))
                .collect(),
        };
        let (cluster_client, tasks) =
            ClusterClient::start_client(settings, simulated_network::internal_channels());
        let direct_feed = DirectDeliverySender::new(cluster_client.clone());
        let direct_path: SendDirectlyFn =
            Arc::new(move |gateway, batch| direct_feed.send_batch(gateway, batch));
        let broker = Arc::new(services.broker.clone());
        Ok(Self {
            cluster_client,
            tasks,
            bus: Arc::new(FallbackBus::new(broker, direct_path, direct_batches)),
        })
    }

    /// The services of a process that publishes events, besides its role.
    fn publisher_roles(&self) -> LocalRoles {
        LocalRoles::default().add_process(Arc::new(DirectEventPublisher(self.bus.clone())))
    }

    /// Serves until the process is asked to stop. It then hands over its shards while it still
    /// serves, and leaves the cluster.
    async fn serve_and_leave(self, router: Router, mut stop: watch::Receiver<bool>) -> Result {
        tokio::select! {
            result = simulated_network::serve_routes(simulated_network::INTERNAL_PORT, router.clone()) => result?,
            _ = stop.wait_for(|stop| *stop) => {}
        }
        tokio::select! {
            result = simulated_network::serve_routes(simulated_network::INTERNAL_PORT, router) => result?,
            // After the time limit, other processes take over the remaining shards by themselves.
            _ = self.cluster_client.drain_shards(DRAIN_TIMEOUT) => {}
        }
        let _ = self.cluster_client.leave_cluster().await;
        self.tasks.stop().await;
        Ok(())
    }
}

fn build_router(roles: LocalRoles) -> Router {
    roles.into_routes().prepare().into_axum_router()
}

/// Sends events directly to gateways that the broker does not reach.
struct DirectEventPublisher(Arc<FallbackBus>);

#[async_trait]
impl ProcessCalls for DirectEventPublisher {
    async fn request_direct_delivery(&self, gateway: &NodeId) -> std::result::Result<(), ApiError> {
        self.0.start_direct_delivery(gateway.clone(), DIRECT_DELIVERY_DURATION);
        Ok(())
    }
}

/// Runs a voter; `voter_index` counts from 0.
pub(crate) async fn run_voter(services: SimulatedServices, voter_index: usize) -> Result {
    let numbered_voters = VOTER_PROCESSES.into_iter().zip(1..);
    let settings = PresenceSettings {
        folder: PathBuf::new(),
        voter_id: voter_index as u64 + 1,
        founders: numbered_voters
            .map(|(v, id)| FounderSettings { id, address: internal_address(v) })
            .collect(),
        ready_timeout_secs: 30,
        node_ttl_secs: 3,
    };
    let transport = Arc::new(GrpcTransport::new(simulated_network::internal_channels()));
    let disk = VoterDisk::Memory(services.voter_disks[voter_index].clone());
    let presence =
        PresenceService::start_with_voter_disk(disk, &settings, transport, Arc::new(SystemClock))
            .await?;
    services.presence_groups.lock()[voter_index] = Some(presence.presence_group().clone());
    let mut is_leading = presence.presence_group().subscribe_leadership();
    tokio::spawn(async move {
        while is_leading.wait_for(|is_leader| *is_leader).await.is_ok() {
            services.last_leader.store(voter_index, Ordering::Relaxed);
            if is_leading.wait_for(|is_leader| !*is_leader).await.is_err() {
                return;
            }
        }
    });
    let roles = presence.presence_group().register_voter_services(LocalRoles::default());
    Ok(simulated_network::serve_routes(simulated_network::INTERNAL_PORT, build_router(roles))
        .await?)
}

/// Runs a `sessions` process, which owns conversations.
pub(crate) async fn run_sessions_process(
    services: SimulatedServices,
    name: &str,
    stop_receiver: watch::Receiver<bool>,
) -> Result {
    let node = SimulatedClusterNode::join_cluster(&services, name, NodeRole::Sessions, None)?;
    let cluster = node.cluster_client.clone();
    let journal: Arc<dyn Journal> = services.journal.connect_process(name);
    let deps = SessionsDeps {
        journal,
        bus: node.bus.clone(),
        observers: vec![
            Arc::new(RemoteConversationObserver::new(cluster.clone(), NodeRole::Queueing)),
            Arc::new(RemoteConversationObserver::new(cluster.clone(), NodeRole::Routing)),
        ],
        clock: Arc::new(frontdesk_rpc::SystemClock),
    };
    let settings =
        frontdesk_sessions::SessionsSettings { announce_event_numbers: true, ..Default::default() };
    let sessions = Arc::new(SessionsService::start(settings, &[], deps).await?);
    let router = build_router(node.publisher_roles().add_sessions(sessions.clone()));
    tokio::spawn(follow_placement(cluster, NodeRole::Sessions, sessions.clone()));
    node.serve_and_leave(router, stop_receiver).await?;
    sessions.stop().await;
    Ok(())
}

/// Runs a `queueing` process.
pub(crate) async fn run_queueing_process(
    services: SimulatedServices,
    name: &str,
    stop_receiver: watch::Receiver<bool>,
) -> Result {
    let node = SimulatedClusterNode::join_cluster(&services, name, NodeRole::Queueing, None)?;
    let cluster = node.cluster_client.clone();
    let (sessions, _session_links) = RemoteSessions::start_client(cluster.clone());
    let deps = frontdesk_queueing::QueueingDeps {
        sessions,
        presence: Arc::new(RemotePresence::new(cluster.clone())),
        desk: services.desk.clone(),
        owned_shards: ShardOwnership::owning_no_shards(),
        clock: Arc::new(SystemClock),
    };
    let (queueing, _running) = frontdesk_queueing::start_queueing(deps, &Default::default());
    let router = build_router(LocalRoles::default().add_queueing(queueing.clone()));
    tokio::spawn(follow_placement(cluster, NodeRole::Queueing, queueing));
    node.serve_and_leave(router, stop_receiver).await
}

pub(crate) async fn run_routing_process(
    services: SimulatedServices,
    name: &str,
    stop_receiver: watch::Receiver<bool>,
) -> Result {
    let node = SimulatedClusterNode::join_cluster(&services, name, NodeRole::Routing, None)?;
    let cluster = node.cluster_client.clone();
    let (sessions, _session_links) = RemoteSessions::start_client(cluster.clone());
    let (queueing, _follower) = RemoteQueueing::start_client(cluster.clone());
    let presence = RemotePresence::new(cluster.clone());
    let presence: Arc<dyn Presence> = match services.bug {
        Some(SimulatedBug::NoReservationExpiry) => Arc::new(EndlessReservations(presence)),
        _ => Arc::new(presence),
    };
    let deps = frontdesk_routing::RoutingDeps {
        sessions,
        presence,
        queueing,
        desk: services.desk.clone(),
        bus: node.bus.clone(),
        owned_shards: ShardOwnership::owning_no_shards(),
        clock: Arc::new(SystemClock),
    };
    let (routing, _running) = frontdesk_routing::start_routing(deps, &Default::default());
    let router = build_router(node.publisher_roles().add_routing(routing.clone()));
    tokio::spawn(follow_placement(cluster, NodeRole::Routing, routing));
    node.serve_and_leave(router, stop_receiver).await
}

pub(crate) async fn run_gateway(
    services: SimulatedServices,
    name: &str,
    mut stop_receiver: watch::Receiver<bool>,
) -> Result {
    let (direct_sender, direct_batches) = mpsc::channel(1_024);
    let node = SimulatedClusterNode::join_cluster(
        &services,
        name,
        NodeRole::Gateway,
        Some(direct_batches),
    )?;
    let cluster = node.cluster_client.clone();
    let (sessions, _session_links) = RemoteSessions::start_client(cluster.clone());
    let (queueing, _follower) = RemoteQueueing::start_client(cluster.clone());
    let (rejoin_sender, rejoin_count) = watch::channel(0);
    tokio::spawn(count_presence_rejoins(cluster.watch_joined(), rejoin_sender));
    let deps = GatewayDeps {
        sessions,
        presence: Arc::new(RemotePresence::new(cluster.clone())),
        queueing,
        routing: cluster.clone(),
        desk: services.desk.clone(),
        desk_api: services.desk.clone(),
        statistics: services.desk.clone(),
        visitor_data: services.desk.clone(),
        courier: frontdesk_rpc::CourierCalls::absent(),
        bus: Arc::new(DirectDeliveryFallbackBus::new(node.bus.clone(), cluster.clone())),
        blobs: Arc::new(NoAttachmentBlobs),
        node_id: cluster.own_node_id().clone(),
        rejoin_count,
        check_readiness: Arc::new(|| std::future::ready(Ok(())).boxed()),
        clock: Arc::new(SystemClock),
    };
    if services.has_busy_staff {
        let (sessions, routing) = (deps.sessions.clone(), deps.routing.clone());
        tokio::spawn(change_conversations(services.journal.clone(), sessions, routing));
    }
    let key = TokenKey {
        kid: "sim".into(),
        algorithm: Default::default(),
        secret: TOKEN_SECRET.into(),
        public_key: String::new(),
    };
    let settings = GatewaySettings {
        token_keys: vec![key],
        // The simulated network does not tell the gateway the addresses of its clients.
        unlimited_networks: vec!["0.0.0.0/0".parse()?],
        ..Default::default()
    };
    let (running, router) = Gateway::start_without_listener(settings, deps)?;
    let internal_router = build_router(
        LocalRoles::default().add_gateway(cluster.own_node_id().clone(), direct_sender),
    );
    tokio::select! {
        result = simulated_network::serve_routes(simulated_network::PUBLIC_PORT, router) => result?,
        result = simulated_network::serve_routes(simulated_network::INTERNAL_PORT, internal_router) => result?,
        () = async {
            let _ = stop_receiver.wait_for(|stop| *stop).await;
            running.drain().await;
        } => {}
    }
    running.stop().await;
    let _ = cluster.leave_cluster().await;
    node.tasks.stop().await;
    Ok(())
}

/// The simulation contains no uploads.
struct NoAttachmentBlobs;

#[async_trait]
impl AttachmentBlobs for NoAttachmentBlobs {
    async fn store_file(
        &self,
        _: &SiteId,
        _: AttachmentId,
        _: FileChunks<'_>,
    ) -> std::result::Result<(), ApiError> {
        Err(ApiError::Unimplemented(String::new()))
    }

    async fn open_file(
        &self,
        _: &SiteId,
        _: AttachmentId,
    ) -> std::result::Result<Option<FileChunks<'static>>, ApiError> {
        Ok(None)
    }

    async fn delete_file(&self, _: &SiteId, _: AttachmentId) -> std::result::Result<(), ApiError> {
        Ok(())
    }
}
