//! The one start of each role: its dependencies, its callers, and how it stops.

use crate::departed_gateways::forget_departed_gateways;
use crate::wiring::Wiring;
use frontdesk_assistant::{AssistantService, BuiltInModel};
use frontdesk_conversation_rpc::RemoteConversationObserver;
use frontdesk_conversation_rpc::api::routing::ConversationObserver;
use frontdesk_conversation_rpc::local_roles::{add_queueing, add_routing, add_sessions};
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::Epoch;
use frontdesk_courier::{
    COURIER_SCHEMAS, COURIER_TABLES, CourierDeps, CourierSettings, CourierStartError,
};
use frontdesk_desk::{ConnectedDesk, DESK_SCHEMAS, DeskDeps, StandaloneDesk};
use frontdesk_desk_rpc::assistant::{AbsentAssistant, Assistant};
use frontdesk_desk_rpc::desk_api::DeskApi;
use frontdesk_desk_rpc::remote_desk::RemoteDesk;
use frontdesk_desk_rpc::serving::{serve_courier, serve_desk};
use frontdesk_desk_store::attachments::AttachmentStore;
use frontdesk_desk_store::desk::{DeskDatabase, Schema};
use frontdesk_gateway::{
    AttachmentBlobs, DirectDeliveryFallbackBus, GatewayDeps, ReadinessCheck, count_presence_rejoins,
};
use frontdesk_presence_core::NodeRole;
use frontdesk_queueing::{QueueingDeps, QueueingService, QueueingSettings};
use frontdesk_routing::{RoutingDeps, RoutingService, RoutingSettings};
use frontdesk_rpc::ShardOwnership;
use frontdesk_runtime::changes::HasChangeFeed as _;
use frontdesk_runtime::outbound::OutboundClient;
use frontdesk_runtime::with_clone;
use frontdesk_sessions::{SessionsDeps, SessionsService, SessionsSettings, SessionsStartError};
use frontdesk_store::journal::Journal;
use std::sync::Arc;
use tokio::sync::watch;

/// The tables that the roles keep in the desk's database, in the order of their creation.
pub fn schemas_of_roles() -> Vec<Schema> {
    [DESK_SCHEMAS, COURIER_SCHEMAS].concat()
}

impl Wiring {
    /// `shards` is empty in a cluster, whose presence group assigns them later.
    pub async fn start_sessions(
        &mut self,
        settings: &SessionsSettings,
        journal: Arc<dyn Journal>,
        shards: &[(ShardId, Epoch)],
    ) -> Result<Arc<SessionsService>, SessionsStartError> {
        let deps = SessionsDeps {
            journal,
            bus: self.bus.clone(),
            observers: self.peers.observers.take().unwrap_or_else(|| self.conversation_observers()),
            clock: self.clock.clone(),
        };
        let sessions = Arc::new(SessionsService::start(settings.clone(), shards, deps).await?);

        sessions.follow_site_rules(self.peers.sites());
        sessions.report_bugs(self.peers.sites());
        sessions.start_log_trimming();
        if let Some(cluster) = self.peers.cluster.clone() {
            sessions.notify_courier(self.peers.courier().notices);
            let cleanup = with_clone(&(cluster, sessions.clone()), |(cluster, sessions)| {
                forget_departed_gateways(cluster, sessions)
            });
            self.tasks.spawn_restarting("sessions.gateway_cleanup", cleanup);
        }

        self.peers.enter_role(|peers| peers.sessions = Some(sessions.clone()));
        self.shard_hosts.push((NodeRole::Sessions, sessions.clone()));
        self.serve(|services| add_sessions(services, sessions.clone()));
        let stopping = sessions.clone();
        self.on_stop(async move { stopping.stop().await });
        Ok(sessions)
    }

    fn conversation_observers(&self) -> Vec<Arc<dyn ConversationObserver>> {
        let Some(cluster) = &self.peers.cluster else { return vec![self.relay.clone()] };
        let observer = |role| Arc::new(RemoteConversationObserver::new(cluster.clone(), role));
        vec![observer(NodeRole::Queueing), observer(NodeRole::Routing)]
    }

    fn first_shards(&self) -> ShardOwnership {
        match self.peers.cluster {
            Some(_) => ShardOwnership::owning_no_shards(),
            None => ShardOwnership::owning_all_shards(),
        }
    }

    pub fn start_queueing(&mut self, settings: &QueueingSettings) -> Arc<QueueingService> {
        let deps = QueueingDeps {
            sessions: self.peers.sessions(),
            presence: self.peers.presence(),
            sites: self.peers.sites(),
            owned_shards: self.first_shards(),
            clock: self.clock.clone(),
        };
        let (queueing, tasks) = frontdesk_queueing::start_queueing(deps, settings);

        self.peers.enter_role(|peers| peers.queueing = Some(queueing.clone()));
        self.shard_hosts.push((NodeRole::Queueing, queueing.clone()));
        self.serve(|services| add_queueing(services, queueing.clone(), queueing.clone()));
        self.on_stop(async move { tasks.stop().await });
        queueing
    }

    pub fn start_routing(&mut self, settings: &RoutingSettings) -> Arc<RoutingService> {
        let deps = RoutingDeps {
            sessions: self.peers.sessions(),
            presence: self.peers.presence(),
            sites: self.peers.sites(),
            bus: self.bus.clone(),
            owned_shards: self.first_shards(),
            clock: self.clock.clone(),
        };
        let (routing, tasks) = frontdesk_routing::start_routing(deps, settings);

        self.peers.enter_role(|peers| peers.routing = Some(routing.clone()));
        self.shard_hosts.push((NodeRole::Routing, routing.clone()));
        self.serve(|services| add_routing(services, routing.clone(), routing.clone()));
        self.on_stop(async move { tasks.stop().await });
        routing
    }

    /// In a cluster, call it before any other role starts, because they all follow the desk's
    /// change feed. `open_desk_api` completes it.
    pub fn start_desk(
        &mut self,
        service: Arc<StandaloneDesk>,
        files: Arc<dyn AttachmentStore>,
    ) -> ConnectedDesk {
        if let Some(cluster) = &self.peers.cluster {
            service.change_feed().announce_to(cluster.clone());
            // The other roles keep the client's caches, which outlast a failure of the database.
            let client = RemoteDesk::new(cluster.clone(), service.change_feed().clone());
            self.peers.set_whole_desk(Arc::new(client));
        }
        let deps = DeskDeps {
            service,
            sessions: self.peers.checked_sessions(),
            presence: self.peers.presence(),
            files,
            clock: self.clock.clone(),
            courier_tables: COURIER_TABLES,
        };
        let desk = ConnectedDesk::new(deps);

        self.peers.enter_role(|peers| {
            peers.desk = Some(desk.service.clone());
            peers.statistics = Some(desk.statistics.clone());
            peers.visitor_data = Some(desk.visitor_data.clone());
        });
        desk
    }

    /// A step of its own, because the API and the jobs call the courier and the assistant, which
    /// call the desk.
    pub fn open_desk_api(&mut self, desk: ConnectedDesk) {
        let api: Arc<dyn DeskApi> =
            desk.start(self.peers.courier(), self.peers.assistant(), &self.tasks);

        self.peers.enter_role(|peers| peers.desk_api = Some(api.clone()));
        self.serve(|services| {
            serve_desk(services, desk.service, api, desk.statistics, desk.visitor_data)
        });
    }

    pub fn start_assistant(&mut self, outbound: OutboundClient, model: BuiltInModel) {
        let desk = self.peers.desk();
        let assistant = Arc::new(AssistantService::with_built_in_model(desk, outbound, model));

        self.peers.enter_role(|peers| peers.assistant = Some(assistant.clone()));
        self.serve(|services| services.add_service(<dyn Assistant>::into_service(assistant)));
    }

    /// Call it instead of `start_assistant`, before the start of the courier and the desk's API.
    pub fn switch_off_assistant(&mut self) {
        let assistant: Arc<dyn Assistant> = Arc::new(AbsentAssistant);

        self.peers.assistant = Some(assistant.clone());
        // Processes that still have the old setting may call this one.
        self.serve(|services| services.add_service(<dyn Assistant>::into_service(assistant)));
    }

    pub fn start_courier(
        &mut self,
        settings: &CourierSettings,
        store: DeskDatabase,
        files: Arc<dyn AttachmentStore>,
    ) -> Result<(), CourierStartError> {
        let all_couriers = self.peers.cluster.is_some().then(|| self.peers.courier());
        let deps = CourierDeps {
            sessions: self.peers.checked_sessions(),
            presence: self.peers.presence(),
            desk: self.peers.desk(),
            visitor_data: self.peers.visitor_data(),
            assistant: self.peers.assistant(),
            all_couriers,
            publish_to_gateways: self.publish_list_rows.clone(),
            store,
            files,
            clock: self.clock.clone(),
            owned_shards: self.first_shards(),
        };
        let courier = frontdesk_courier::start_courier(deps, settings)?;

        self.peers.enter_role(|peers| peers.courier = Some(courier.calls()));
        self.peers.connect_checks_to_courier();
        if self.peers.cluster.is_some() {
            self.peers.remote_courier().set_own_courier(&courier.calls().notices);
        }
        self.shard_hosts.push((NodeRole::Courier, courier.shard_host()));
        self.serve(|services| serve_courier(services, courier.calls()));
        self.on_stop(courier.stop());
        Ok(())
    }

    /// For `Gateway::start`. The caller owns the gateway, because it decides when clients may come
    /// and when they must leave.
    pub fn connect_gateway(
        &mut self,
        blobs: Arc<dyn AttachmentBlobs>,
        check_readiness: ReadinessCheck,
    ) -> GatewayDeps {
        let (rejoins, rejoin_count) = watch::channel(0);
        let mut bus = self.bus.clone();
        if let Some(cluster) = &self.peers.cluster {
            bus = Arc::new(DirectDeliveryFallbackBus::new(bus, cluster.clone()));
            let counting = count_presence_rejoins(cluster.watch_joined(), rejoins);
            self.tasks.spawn_vital("gateway.rejoins", counting);
        }

        GatewayDeps {
            sessions: self.peers.checked_sessions(),
            presence: self.peers.presence(),
            queueing: self.peers.queueing(),
            routing: self.peers.routing(),
            desk: self.peers.desk(),
            desk_api: self.peers.desk_api(),
            statistics: self.peers.statistics(),
            visitor_data: self.peers.visitor_data(),
            courier: self.peers.courier(),
            bus,
            blobs,
            node_id: self.node.clone(),
            rejoin_count,
            cluster_view: self.peers.cluster.as_ref().map(|cluster| cluster.watch_cluster_view()),
            check_readiness,
            clock: self.clock.clone(),
        }
    }
}
