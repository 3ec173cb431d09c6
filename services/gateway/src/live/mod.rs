//! The layer of open connections: transports, frames, requests, subscriptions and delivery.

pub(crate) mod agents;
pub(crate) mod connection;
pub(crate) mod delivery;
pub(crate) mod frames;
pub(crate) mod lists;
pub(crate) mod metrics;
pub(crate) mod open_connections;
pub(crate) mod requests;
pub(crate) mod site_watchers;
pub(crate) mod supervisor_board;
pub(crate) mod team_rooms;
pub(crate) mod transports;
pub(crate) mod worker_tick;

use self::metrics::{GatewayMetrics, TransportKind};
use crate::admission::route_list::RouteList;
use crate::identity::IdentityState;
use agents::agent_profiles::sync_profiles_to_presence;
use agents::pollers::PollerTable;
use agents::team_cache::TeamCache;
use delivery::dispatch::{
    dispatch_bus_deliveries, forward_presence_changes, reattach_moved_shards,
};
use delivery::loss_recovery::{
    LossRecovery, check_heads_after_losses, resend_to_agents_after_losses,
};
use delivery::registry::ReaderRegistry;
use derive_more::Deref;
use frames::outbox::Outbox;
use frontdesk_core::ids::ConnectionId;
use frontdesk_proto::client_errors::CloseCode;
use frontdesk_runtime::with_clone;
use lists::InboxWatches;
use open_connections::connection_table::ConnectionTable;
use open_connections::revoked_sessions::watch_revoked_sessions;
use std::sync::Arc;
use std::time::Duration;
use supervisor_board::BoardWatchers;
use team_rooms::RoomWatchers;
use tokio::time::Instant;
use transports::{frames_route, websocket_upgrade};

const PING_TICK: Duration = Duration::from_millis(50);

#[derive(Deref)]
pub(crate) struct LiveState {
    #[deref(forward)]
    pub(crate) identity: Arc<IdentityState>,
    pub(crate) connection_table: ConnectionTable,
    registry: ReaderRegistry,
    loss_recovery: LossRecovery,
    inbox_watches: InboxWatches,
    supervisor_boards: BoardWatchers,
    pollers: PollerTable,
    rooms: RoomWatchers,
    pub(crate) teams: TeamCache,
    metrics: GatewayMetrics,
    first_ping_tick: Instant,
}

impl LiveState {
    /// Starts the layer's tasks. Each ends when `stopping` is cancelled.
    pub(crate) fn start(identity: Arc<IdentityState>) -> Arc<Self> {
        let live = Arc::new(Self {
            teams: TeamCache::new(identity.deps.desk.change_feed()),
            identity,
            connection_table: ConnectionTable::default(),
            registry: ReaderRegistry::default(),
            loss_recovery: LossRecovery::default(),
            inbox_watches: InboxWatches::default(),
            supervisor_boards: BoardWatchers::default(),
            pollers: PollerTable::default(),
            rooms: RoomWatchers::default(),
            metrics: GatewayMetrics::new(),
            first_ping_tick: Instant::now(),
        });
        // Subscribe before the first connection, so that no event is missed.
        let deliveries = live.deps.bus.subscribe_as_gateway(live.deps.node_id.clone());
        let tasks = &live.tasks;
        // A new start of these two would not know which deliveries or moves it has missed.
        tasks.spawn_vital("gateway.dispatch", dispatch_bus_deliveries(live.clone(), deliveries));
        tasks.spawn_vital("gateway.reattach_shards", reattach_moved_shards(live.clone()));

        tasks.spawn_restarting("gateway.check_heads", with_clone(&live, check_heads_after_losses));
        tasks.spawn_restarting(
            "gateway.resend_to_agents",
            with_clone(&live, resend_to_agents_after_losses),
        );
        tasks.spawn_restarting("gateway.presence", with_clone(&live, forward_presence_changes));
        tasks.spawn_restarting("gateway.profiles", with_clone(&live, sync_profiles_to_presence));
        tasks.spawn_restarting(
            "gateway.revoked_sessions",
            with_clone(&live, watch_revoked_sessions),
        );
        live
    }

    /// Registers a connection, so that a stop can close it.
    fn register_connection(
        &self,
        connection: ConnectionId,
        transport: TransportKind,
        outbox: &Arc<Outbox>,
    ) {
        self.connection_table.add_connection(connection, transport, outbox);
        if self.stopping.is_cancelled() {
            outbox.request_close(CloseCode::Draining);
        }
    }

    /// Many open chats have more pings than messages, so the pings of a tick share one wake-up.
    fn next_ping_time(&self, now: Instant) -> Instant {
        let since_tick = (now - self.first_ping_tick).as_nanos() % PING_TICK.as_nanos();
        now + self.settings.ping_interval() - Duration::from_nanos(since_tick as u64)
    }

    /// Asks all connections to end.
    pub(crate) fn close_all_connections(&self, code: CloseCode) {
        self.connection_table.outboxes().iter().for_each(|outbox| outbox.request_close(code));
    }
}

pub(crate) fn routes(shared: Arc<LiveState>) -> RouteList {
    RouteList::untraced()
        .add_post_route("/v1/frames", frames_route::serve_frames)
        .allow_other_origins()
        .add_get_route("/v1/ws", websocket_upgrade::serve_websocket_upgrade)
        .with_state(shared)
}
