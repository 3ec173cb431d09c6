//! The bus over Redis. Each gateway has one sharded channel. One task publishes, and one task
//! serves each subscription. It never blocks a publisher. It starts and keeps running while Redis
//! is unavailable.

mod bus_message;
mod bus_metrics;
mod connection;
pub mod fuzzing;
mod gateway_queues;
mod message_mac;
mod probes;
mod publisher;
mod server_status;
mod settings;
mod subscriber;
#[cfg(test)]
mod tests;

pub use message_mac::FindDeliveryKeyFn;
pub use server_status::{RedisServerStatus, read_redis_status};
pub use settings::{RedisSettings, RedisSettingsError};

use crate::{Bus, GatewayRouteStatus, PublishOutcome, Subscription, SubscriptionItem};
use async_trait::async_trait;
use bus_metrics::BusMetrics;
use bytes::Bytes;
use frontdesk_core::ids::NodeId;
use frontdesk_runtime::Supervisor;
use message_mac::ChannelMacKey;
use parking_lot::Mutex;
use publisher::{PublishQueue, RedisPublisher, channel_name};
use settings::RedisConnectionPlan;
use std::collections::HashMap;
use std::sync::{Arc, Weak};
use subscriber::{RedisSubscriber, SubscriptionState};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

/// The bus between processes. Needs Redis 7 or later. Dropping it ends its subscriptions.
#[derive(derive_more::Debug)]
#[debug("RedisBus {{ plan: {plan:?}, .. }}")]
pub struct RedisBus {
    find_key: FindDeliveryKeyFn,
    plan: Arc<RedisConnectionPlan>,
    publish_queue: Arc<PublishQueue>,
    subscriptions: Arc<ActiveSubscriptions>,
    metrics: Arc<BusMetrics>,
    /// The publisher task, which runs as long as the bus.
    _publisher_task: Supervisor,
}

/// The current subscription of each gateway in this process.
type ActiveSubscriptions = Mutex<HashMap<NodeId, ActiveSubscription>>;

#[derive(Debug)]
struct ActiveSubscription {
    state: Arc<SubscriptionState>,
    stop_subscriber: CancellationToken,
}

impl ActiveSubscription {
    fn end_gateway_subscription(&self) {
        self.stop_subscriber.cancel();
        self.state.set_live(false);
        self.state.queue.end_queue();
    }
}

impl RedisBus {
    /// Starts to connect in the background. Fails only when the settings are invalid, never because
    /// Redis is unavailable. Must be called within a Tokio runtime.
    pub fn connect_in_background(
        settings: &RedisSettings,
        find_key: FindDeliveryKeyFn,
    ) -> Result<Self, RedisSettingsError> {
        let plan = Arc::new(settings.to_connection_plan()?);
        let publish_queue = Arc::new(PublishQueue::default());
        let metrics = Arc::new(BusMetrics::new());
        let publisher = RedisPublisher::new(
            plan.clone(),
            publish_queue.clone(),
            find_key.clone(),
            metrics.clone(),
        );

        let _publisher_task = Supervisor::new();
        _publisher_task.spawn_vital("bus.publisher", publisher.run_publisher());
        Ok(Self {
            find_key,
            plan,
            publish_queue,
            subscriptions: Arc::default(),
            metrics,
            _publisher_task,
        })
    }
}

impl Bus for RedisBus {
    fn publish_to_gateway(&self, gateway: &NodeId, payload: Bytes) -> PublishOutcome {
        let published = self.publish_queue.queue_batch(gateway, payload);
        self.metrics.count_publish_outcome(published);
        published
    }

    /// Must be called within a Tokio runtime.
    fn subscribe_as_gateway(&self, gateway: NodeId) -> Box<dyn Subscription> {
        let channel = channel_name(&self.plan, &gateway);
        let key = (self.find_key)(&gateway).map(|key| ChannelMacKey::derive(&key, &channel));
        let state = Arc::new(SubscriptionState::new(&self.plan, key, self.metrics.clone()));
        let plan = self.plan.clone();
        let publish_queue = self.publish_queue.clone();
        let subscriber = RedisSubscriber::new(plan, publish_queue, state.clone(), gateway.clone());
        // The task ends with its subscription, or earlier when another subscription replaces it.
        let task = Supervisor::new();
        let receiving = task.stop_token().run_until_cancelled_owned(subscriber.run_subscriber());
        task.spawn_vital("bus.subscriber", async { receiving.await.unwrap_or_default() });

        let active =
            ActiveSubscription { state: state.clone(), stop_subscriber: task.stop_token() };
        if let Some(replaced) = self.subscriptions.lock().insert(gateway.clone(), active) {
            replaced.end_gateway_subscription();
        }
        let subscriptions = Arc::downgrade(&self.subscriptions);
        Box::new(RedisSubscription { gateway, state, subscriptions, _subscriber_task: task })
    }

    fn list_route_statuses(&self) -> Vec<GatewayRouteStatus> {
        let mut statuses = self.publish_queue.list_route_statuses();
        let subscriptions = self.subscriptions.lock();
        statuses.extend(
            subscriptions.iter().map(|(gateway, active)| active.state.route_status(gateway)),
        );
        statuses
    }
}

impl Drop for RedisBus {
    fn drop(&mut self) {
        self.subscriptions.lock().values().for_each(ActiveSubscription::end_gateway_subscription);
    }
}

struct RedisSubscription {
    gateway: NodeId,
    state: Arc<SubscriptionState>,
    subscriptions: Weak<ActiveSubscriptions>,
    _subscriber_task: Supervisor,
}

#[async_trait]
impl Subscription for RedisSubscription {
    async fn recv(&mut self) -> Option<SubscriptionItem> {
        self.state.queue.recv().await
    }

    fn watch_liveness(&self) -> watch::Receiver<bool> {
        self.state.live.subscribe()
    }
}

impl Drop for RedisSubscription {
    fn drop(&mut self) {
        self.state.set_live(false);
        let Some(subscriptions) = self.subscriptions.upgrade() else { return };
        let mut subscriptions = subscriptions.lock();
        // A later subscription of the same gateway must stay.
        if subscriptions
            .get(&self.gateway)
            .is_some_and(|active| Arc::ptr_eq(&active.state, &self.state))
        {
            subscriptions.remove(&self.gateway);
        }
    }
}
