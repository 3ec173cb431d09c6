//! The roles of one process, from joining the cluster to the stop.

use crate::list_deliveries::{publish_remaining_rows, publisher_to_all_gateways};
use crate::number_repeats::number_repeat_job;
use crate::observer_relay::ObserverRelay;
use crate::peers::Peers;
use crate::reachability::{ClusterCheck, confirm_while_running};
use frontdesk_bus::{
    Bus, FallbackBus, GatheringBus, LocalBus, NumberedBus, OwnGatewayBus, SendDirectlyFn,
};
use frontdesk_core::ids::NodeId;
use frontdesk_courier::PublishToGatewaysFn;
use frontdesk_desk_rpc::change_polling::poll_change_log;
use frontdesk_gateway::PUBLISHER_ROLES;
use frontdesk_presence::PresenceService;
use frontdesk_presence_core::NodeRole;
use frontdesk_rpc::{
    ChannelPool, ClusterClient, ClusterSettings, DirectDeliverySender, LocalRoles, OwnServices,
    ShardHost, follow_placement,
};
use frontdesk_runtime::clock::Clock;
use frontdesk_runtime::{ReachabilityWatch, Supervisor, with_clone};
use futures::FutureExt as _;
use futures::future::BoxFuture;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc;

/// Batches from other processes that may wait for a gateway.
const MAX_WAITING_DIRECT_BATCHES: usize = 1_024;

/// Start the roles, call `finish_start`, and at the end `stop`.
pub struct Wiring {
    pub peers: Peers,
    pub(crate) node: NodeId,
    /// It knows `reachability`, and so tells the roles about outages.
    pub(crate) clock: Arc<dyn Clock>,
    reachability: ReachabilityWatch,
    pub(crate) bus: Arc<dyn Bus>,
    pub(crate) publish_list_rows: PublishToGatewaysFn,
    pub(crate) relay: Arc<ObserverRelay>,
    /// The roles whose shards the presence group places.
    pub(crate) shard_hosts: Vec<(NodeRole, Arc<dyn ShardHost>)>,
    /// Tasks that call the roles, and therefore stop before them.
    pub(crate) tasks: Supervisor,
    services: LocalRoles,
    own_services: Option<OwnServices>,
    /// Set on a node that is also a voter of the presence group.
    voter: Option<Arc<PresenceService>>,
    /// In the order of the starts.
    role_stops: Vec<BoxFuture<'static, ()>>,
}

impl Wiring {
    pub(crate) fn new(
        node: NodeId,
        clock: Arc<dyn Clock>,
        reachability: ReachabilityWatch,
    ) -> Self {
        let bus = Arc::new(LocalBus::new());
        let (own_bus, own_gateway) = (bus.clone(), node.clone());
        Self {
            peers: Peers::default(),
            node,
            clock: reachability.attach_to(clock),
            reachability,
            bus,
            publish_list_rows: Arc::new(move |batch| {
                own_bus.publish_to_gateway(&own_gateway, batch);
            }),
            relay: Arc::default(),
            shard_hosts: Vec::new(),
            tasks: Supervisor::new(),
            services: LocalRoles::default(),
            own_services: None,
            voter: None,
            role_stops: Vec::new(),
        }
    }

    /// The process becomes a member with `finish_start`.
    pub fn join_cluster(
        settings: ClusterSettings,
        channels: Arc<ChannelPool>,
    ) -> (Self, Arc<ClusterClient>) {
        channels.set_own_address(settings.address.clone());
        let (cluster, tasks) = ClusterClient::start_client(settings, channels);

        let node = cluster.own_node_id().clone();
        let mut wiring = Self::new(node, cluster.cluster_clock(), ReachabilityWatch::default());
        wiring.peers.cluster = Some(cluster.clone());
        wiring.peers.client_tasks.push(tasks);
        (wiring, cluster)
    }

    /// Events reach the gateways through `broker`, and directly while it is unavailable. Call it
    /// before the start of `sessions`, `routing`, a courier or a gateway.
    pub fn connect_broker(
        &mut self,
        cluster: &Arc<ClusterClient>,
        broker: Arc<dyn Bus>,
    ) -> Arc<FallbackBus> {
        let direct_batches = cluster.has_role(NodeRole::Gateway).then(|| {
            let (sender, batches) = mpsc::channel(MAX_WAITING_DIRECT_BATCHES);
            self.serve(|services| services.add_gateway(cluster.own_node_id().clone(), sender));
            batches
        });

        let sender = DirectDeliverySender::new(cluster.clone());
        let direct: SendDirectlyFn =
            Arc::new(move |gateway, batch| sender.send_batch(gateway, batch));
        let bus = Arc::new(FallbackBus::new(broker, direct, direct_batches));

        let mut routes: Arc<dyn Bus> = bus.clone();
        if cluster.has_role(NodeRole::Gateway) && cluster.has_role(NodeRole::Sessions) {
            routes = Arc::new(OwnGatewayBus::new(self.node.clone(), routes));
        }

        // The batches for the own gateway are numbered too, because its queue may overflow.
        let numbered = Arc::new(NumberedBus::new(routes, self.node.clone()));
        if PUBLISHER_ROLES.into_iter().any(|role| cluster.has_role(role)) {
            self.tasks.spawn_job(number_repeat_job(numbered.clone(), cluster));
        }
        self.bus = numbered;
        if cluster.has_role(NodeRole::Courier) {
            self.gather_list_rows(cluster);
        }
        bus
    }

    fn gather_list_rows(&mut self, cluster: &ClusterClient) {
        let bus = Arc::new(GatheringBus::new(self.bus.clone()));
        self.bus = bus.clone();
        self.publish_list_rows = publisher_to_all_gateways(bus.clone(), cluster);
        self.tasks.spawn_restarting("bus.list_rows", with_clone(&bus, publish_remaining_rows));
        // The courier starts later and so stops earlier, but after that task.
        self.on_stop(async move { bus.publish_waiting_batches() });
    }

    /// Serves a voter of the presence group beside the other roles. The caller shuts it down once
    /// the listener has stopped, because the other voters call it until then.
    pub fn host_voter(&mut self, voter: Arc<PresenceService>) {
        self.serve(|services| voter.presence_group().register_voter_services(services));
        self.voter = Some(voter);
    }

    pub fn bus(&self) -> &Arc<dyn Bus> {
        &self.bus
    }

    /// Offers a service to the processes of the cluster, if there is one.
    pub fn serve(&mut self, add: impl FnOnce(LocalRoles) -> LocalRoles) {
        if self.peers.cluster.is_some() {
            self.services = add(std::mem::take(&mut self.services));
        }
    }

    pub(crate) fn on_stop(&mut self, stop_role: impl Future + Send + 'static) {
        self.role_stops.push(stop_role.map(drop).boxed());
    }

    /// Starts to follow changed settings and to take shards. Returns the services for the other
    /// processes, which the caller must serve until `stop` has returned.
    pub fn finish_start(&mut self) -> LocalRoles {
        let desk = self.peers.desk();
        self.serve(|services| services.add_change_feed(desk.change_feed()));
        // Also on one machine, where `frontdesk recover` changes the database from outside.
        self.tasks.spawn_restarting("changes.poll", with_clone(&desk, poll_change_log));
        self.watch_reachability_of_cluster();

        if let Some(cluster) = &self.peers.cluster {
            for (role, host) in &self.shard_hosts {
                // A new start would not know which shards the role holds.
                let following = follow_placement(cluster.clone(), *role, host.clone());
                self.tasks.spawn_vital("cluster.placement", following);
            }
            self.own_services = Some(self.services.serve_within_process(cluster.channel_pool()));
            cluster.begin_joining();
        }
        std::mem::take(&mut self.services)
    }

    /// On one machine, call it when the gateway accepts clients.
    pub fn start_silence_timers(&self) {
        self.tasks.spawn_job(confirm_while_running(self.reachability.clone(), self.clock.clone()));
    }

    fn watch_reachability_of_cluster(&mut self) {
        let Some(cluster) = self.peers.cluster.clone() else { return };
        let has_timers = !self.shard_hosts.is_empty() || cluster.has_role(NodeRole::Desk);
        if !has_timers {
            return;
        }

        let check = ClusterCheck {
            cluster,
            sessions: self.peers.sessions(),
            presence: self.peers.presence(),
            watch: self.reachability.clone(),
            clock: self.clock.clone(),
        };
        self.tasks.spawn_job(check.into_job());
    }

    /// Hands the shards over, stops the roles in the reverse order of their starts, and leaves the
    /// cluster. A gateway must have stopped before.
    pub async fn stop(self, drain_timeout: Duration) {
        if let Some(cluster) = self.peers.cluster.as_ref().filter(|_| !self.shard_hosts.is_empty())
        {
            hand_over_shards(cluster, drain_timeout).await;
        }

        self.tasks.stop().await;
        self.relay.expect_observers_to_stop();
        for stop_role in self.role_stops.into_iter().rev() {
            stop_role.await;
        }

        if let Some(cluster) = &self.peers.cluster {
            leave_cluster(cluster).await;
        }
        // The heartbeats end first, because they would join the cluster again.
        self.peers.client_tasks.iter().for_each(Supervisor::begin_stop);
        for tasks in &self.peers.client_tasks {
            tasks.stop().await;
        }

        // The steps above need a leader, so they must not meet a change of it.
        if let Some(voter) = &self.voter {
            voter.resign_leadership().await;
        }
        drop(self.own_services);
    }
}

async fn hand_over_shards(cluster: &ClusterClient, timeout: Duration) {
    if let Err(error) = cluster.drain_shards(timeout).await {
        tracing::warn!(
            event = "cluster.drain_failed",
            %error,
            "failed to hand over all shards, stopping anyway"
        );
    }
}

async fn leave_cluster(cluster: &ClusterClient) {
    if let Err(error) = cluster.leave_cluster().await {
        tracing::warn!(
            event = "cluster.leave_failed",
            %error,
            "failed to leave the cluster, it removes this process after a timeout"
        );
    }
}
