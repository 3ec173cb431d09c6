//! The bus within one process.

use crate::batch_counter::BatchCounter;
use crate::subscription_queue::SubscriptionQueue;
use crate::{Bus, GatewayRouteStatus, PublishOutcome, Subscription, SubscriptionItem};
use async_trait::async_trait;
use bytes::Bytes;
use frontdesk_core::ids::NodeId;
use parking_lot::RwLock;
use std::collections::HashMap;
use std::sync::{Arc, Weak};
use tokio::sync::watch;

#[derive(Debug)]
pub struct LocalBus {
    subscription_queues: Arc<SubscriptionQueueMap>,
    accepted: BatchCounter,
    queue_full: BatchCounter,
    no_subscriber: BatchCounter,
}

type SubscriptionQueueMap = RwLock<HashMap<NodeId, Arc<SubscriptionQueue>>>;

impl LocalBus {
    pub fn new() -> Self {
        let outcome = |name| BatchCounter::new("local", name);
        Self {
            subscription_queues: Arc::default(),
            accepted: outcome("accepted"),
            queue_full: outcome("queue_full"),
            no_subscriber: outcome("no_subscriber"),
        }
    }
}

impl Default for LocalBus {
    fn default() -> Self {
        Self::new()
    }
}

impl Bus for LocalBus {
    fn publish_to_gateway(&self, gateway: &NodeId, payload: Bytes) -> PublishOutcome {
        let queues = self.subscription_queues.read();
        let Some(queue) = queues.get(gateway) else {
            self.no_subscriber.count_batch();
            return PublishOutcome::NoSubscriber;
        };
        if queue.push_batch(payload) {
            self.accepted.count_batch();
            PublishOutcome::Accepted
        } else {
            self.queue_full.count_batch();
            PublishOutcome::QueueFull
        }
    }

    fn subscribe_as_gateway(&self, gateway: NodeId) -> Box<dyn Subscription> {
        let queue = Arc::new(SubscriptionQueue::default());
        let mut queues = self.subscription_queues.write();
        if let Some(replaced) = queues.insert(gateway.clone(), queue.clone()) {
            replaced.end_queue();
        }
        let subscription_queues = Arc::downgrade(&self.subscription_queues);
        Box::new(LocalSubscription {
            gateway,
            queue,
            subscription_queues,
            live: watch::Sender::new(true),
        })
    }

    fn list_route_statuses(&self) -> Vec<GatewayRouteStatus> {
        let queues = self.subscription_queues.read();
        queues
            .iter()
            .map(|(id, queue)| {
                GatewayRouteStatus::new_incoming_status(id, true, queue.backlog_size())
            })
            .collect()
    }
}

impl Drop for LocalBus {
    fn drop(&mut self) {
        let queues = self.subscription_queues.read();
        queues.values().for_each(|queue| queue.end_queue());
    }
}

struct LocalSubscription {
    gateway: NodeId,
    queue: Arc<SubscriptionQueue>,
    subscription_queues: Weak<SubscriptionQueueMap>,
    /// Always `true`: within a process no connection can fail.
    live: watch::Sender<bool>,
}

#[async_trait]
impl Subscription for LocalSubscription {
    async fn recv(&mut self) -> Option<SubscriptionItem> {
        self.queue.recv().await
    }

    fn watch_liveness(&self) -> watch::Receiver<bool> {
        self.live.subscribe()
    }
}

impl Drop for LocalSubscription {
    fn drop(&mut self) {
        let Some(subscription_queues) = self.subscription_queues.upgrade() else { return };
        let mut queues = subscription_queues.write();
        // A later subscription of the same gateway must stay.
        if queues.get(&self.gateway).is_some_and(|queue| Arc::ptr_eq(queue, &self.queue)) {
            queues.remove(&self.gateway);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::conformance;

    #[tokio::test]
    async fn local_bus_passes_conformance_tests() {
        conformance::run_conformance_tests(LocalBus::new).await;
    }

    #[tokio::test]
    async fn dropped_bus_ends_subscriptions() {
        let bus = LocalBus::new();
        let gateway: NodeId = "g1".parse().unwrap();
        let mut subscription = bus.subscribe_as_gateway(gateway.clone());
        bus.publish_to_gateway(&gateway, "last".into());
        drop(bus);
        assert_eq!(subscription.recv().await, Some(SubscriptionItem::Batch("last".into())));
        assert_eq!(subscription.recv().await, None);
    }
}
