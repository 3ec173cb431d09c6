//! Delivers events from the roles to the gateways, behind one trait.
//!
//! The bus may lose deliveries; gateways then read the missing events from the journal. It never
//! blocks a publisher and never holds more than its limits. In one process only a full queue loses
//! batches, and it says so. Between processes, `numbering` finds every loss.

#![cfg_attr(test, allow(clippy::disallowed_methods, reason = "tasks of tests need no names"))]

mod batch_counter;
pub mod conformance;
mod fallback;
mod gathering;
mod local_bus;
mod numbering;
mod own_gateway;
mod redis_bus;
mod route_status;
mod subscription_queue;
#[cfg(test)]
mod testing;

pub use redis_bus::{
    FindDeliveryKeyFn, RedisBus, RedisServerStatus, RedisSettings, RedisSettingsError, fuzzing,
    read_redis_status,
};

pub use fallback::{FallbackBus, SendDirectlyFn};
pub use gathering::GatheringBus;
pub use local_bus::LocalBus;
pub use numbering::{NUMBER_REPEAT_INTERVAL, NumberedBus};
pub use own_gateway::OwnGatewayBus;
pub use route_status::GatewayRouteStatus;

use async_trait::async_trait;
use bytes::Bytes;
use frontdesk_core::ids::NodeId;
use tokio::sync::watch;

/// Batches that may wait for one gateway: 5 MiB of single deliveries of 300 bytes. For a gateway
/// that is further behind, checking all its conversations is cheaper.
pub const MAX_WAITING_BATCHES: usize = 16_384;
/// Bytes that may wait for one gateway. Large batches reach this limit first.
pub const MAX_WAITING_BYTES: usize = 64 * 1024 * 1024;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PublishOutcome {
    /// Sent, as far as this process knows.
    Accepted,
    /// Dropped: the gateway is too far behind.
    QueueFull,
    /// Dropped: the gateway does not listen. A bus between processes knows this from the previous
    /// publish, and notices a new gateway within about a second.
    NoSubscriber,
    /// Dropped: the bus cannot be reached. Deliver to the gateway in another way.
    BusUnavailable,
}

/// An item that a gateway receives.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SubscriptionItem {
    /// An encoded `DeliveryBatch`.
    Batch(Bytes),
    /// Batches of any sender may be lost, because the gateway's queue was full or its subscription
    /// is new.
    Lagged,
    /// Batches of this sender are lost or late.
    Gap(NodeId),
}

/// The subscription of one gateway. Dropping it unsubscribes.
#[async_trait]
pub trait Subscription: Send + 'static {
    /// Receives the next batch. The batches of one publisher arrive in order while they take the
    /// same way. Returns `None` when the bus has ended or another subscription has replaced this one.
    /// Safe to cancel.
    async fn recv(&mut self) -> Option<SubscriptionItem>;

    /// Whether published batches arrive here. This is proven end to end, not inferred from an open
    /// connection. A gateway must not rely on the bus before this is `true`.
    fn watch_liveness(&self) -> watch::Receiver<bool>;
}

pub trait Bus: Send + Sync + 'static {
    /// Sends an encoded `DeliveryBatch` to one gateway; never blocks.
    fn publish_to_gateway(&self, gateway: &NodeId, payload: Bytes) -> PublishOutcome;

    /// Subscribes as a gateway. A second subscription of the same gateway on the same bus object
    /// replaces the first. No other bus object may subscribe as that gateway: a node id belongs to
    /// one process for its whole life.
    fn subscribe_as_gateway(&self, gateway: NodeId) -> Box<dyn Subscription>;

    /// Queues and connection state for operators. A bus without such data returns an empty list.
    fn list_route_statuses(&self) -> Vec<GatewayRouteStatus> {
        Vec::new()
    }
}
