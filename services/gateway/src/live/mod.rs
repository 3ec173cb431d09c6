//! The layer of open connections. Its modules form layers too, from the highest to the lowest:
//!
//! 1. `transports` accepts a WebSocket, a gRPC stream or an HTTP request.
//! 2. `connection` runs the task that reads a client's requests and writes its outbox.
//! 3. `requests` handles each request.
//! 4. `delivery` brings events to their readers. `customer_inbox` pushes a customer's own list, and
//!    `lists`, `supervisor_board` and `team_rooms` push what the staff watches. `open_connections`
//!    ends connections that must not go on.
//! 5. `client` is the caller of requests, and signs the connection off when it is dropped.
//! 6. `agents` keeps presence informed.
//! 7. `state` holds the shared tables: `registry`, `watchers`, `connection_table`, `team_cache` and
//!    `offer_watch`.
//! 8. `frames` encodes frames and queues them in an outbox.

pub(crate) mod agents;
mod client;
pub(crate) mod connection;
pub(crate) mod connection_table;
mod customer_inbox;
pub(crate) mod delivery;
pub(crate) mod frames;
pub(crate) mod lists;
pub(crate) mod metrics;
mod offer_watch;
pub(crate) mod open_connections;
pub(crate) mod registry;
pub(crate) mod requests;
mod state;
pub(crate) mod supervisor_board;
pub(crate) mod team_cache;
pub(crate) mod team_rooms;
pub(crate) mod transports;
pub(crate) mod watchers;
pub(crate) mod worker_tick;

use crate::admission::route_list::RouteList;
use crate::identity::IdentityState;
use agents::agent_profiles::sync_profiles_to_presence;
use agents::staffed_sites::keep_staffed_sites_awake;
use delivery::dispatch::{
    dispatch_bus_deliveries, forward_presence_changes, reattach_moved_shards,
};
use delivery::loss_recovery::{check_heads_after_losses, resend_to_agents_after_losses};
use frontdesk_runtime::{Job, with_clone};
use open_connections::revoked_sessions::watch_revoked_sessions;
pub(crate) use state::LiveState;
use std::sync::Arc;
use transports::{TransportState, frames_route, websocket_upgrade};

/// Starts the layer's tasks. Each ends when `stopping` is cancelled.
pub(crate) fn start_layer(identity: Arc<IdentityState>) -> Arc<TransportState> {
    let live = Arc::new(LiveState::new(identity));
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
    tasks.spawn_restarting(
        "gateway.customer_inboxes",
        with_clone(&live, customer_inbox::keep_inboxes_current),
    );
    tasks.spawn_restarting("gateway.presence", with_clone(&live, forward_presence_changes));
    tasks.spawn_restarting("gateway.profiles", with_clone(&live, sync_profiles_to_presence));
    tasks.spawn_restarting("gateway.staffed_sites", with_clone(&live, keep_staffed_sites_awake));
    tasks.spawn_restarting("gateway.revoked_sessions", with_clone(&live, watch_revoked_sessions));
    let check_offers = with_clone(&live, |live: Arc<LiveState>| async move {
        live.offer_watch.check_chats(&live.deps).await;
    });
    tasks.spawn_job(Job::every("gateway.check_offers", offer_watch::CHECK_INTERVAL, check_offers));
    live.limiter.publish_busiest_sites();
    let publish = with_clone(&live, |live: Arc<LiveState>| async move {
        live.limiter.publish_busiest_sites();
    });
    tasks.spawn_job(Job::every("gateway.busiest_sites", metrics::BUSIEST_SITES_INTERVAL, publish));
    Arc::new(TransportState { live, pollers: Arc::default() })
}

pub(crate) fn routes(shared: Arc<TransportState>) -> RouteList {
    RouteList::untraced()
        .add_post_route("/v1/frames", frames_route::serve_frames)
        .allow_other_origins()
        .add_get_route("/v1/ws", websocket_upgrade::serve_websocket_upgrade)
        .with_state(shared)
}
