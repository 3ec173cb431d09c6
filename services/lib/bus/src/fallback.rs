//! A bus that uses the broker when it works, and a direct connection to the gateway when it does
//! not.
//!
//! A publisher sends directly in three cases: the broker is unavailable, the broker reports that
//! the gateway does not listen, or the gateway has asked for direct delivery because it receives
//! nothing. A delivery may arrive twice. Gateways recognize duplicates by their sequence number.

use crate::batch_counter::BatchCounter;
use crate::{Bus, GatewayRouteStatus, PublishOutcome, Subscription, SubscriptionItem};
use async_trait::async_trait;
use bytes::Bytes;
use frontdesk_core::ids::NodeId;
use parking_lot::Mutex;
use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, watch};
use tokio::time::Instant;

/// Sends a batch to a gateway without the broker. Never waits. Returns `false` when the gateway
/// cannot be reached directly.
pub type SendDirectlyFn = Arc<dyn Fn(&NodeId, Bytes) -> bool + Send + Sync>;

pub struct FallbackBus {
    broker: Arc<dyn Bus>,
    send_directly: SendDirectlyFn,
    /// Receives direct deliveries for the gateway of this process.
    direct_receiver: Mutex<Option<mpsc::Receiver<Bytes>>>,
    /// Gateways that have asked for direct delivery, and when it ends.
    direct_delivery_until: Mutex<HashMap<NodeId, Instant>>,
    direct_accepted: BatchCounter,
    direct_rejected: BatchCounter,
}

impl FallbackBus {
    /// `direct_receiver` is set only in the process of a gateway. The first subscription takes it.
    pub fn new(
        broker: Arc<dyn Bus>,
        send_directly: SendDirectlyFn,
        direct_receiver: Option<mpsc::Receiver<Bytes>>,
    ) -> Self {
        let outcome = |name| BatchCounter::new("direct", name);
        let direct_accepted = outcome("accepted");
        let direct_rejected = outcome("queue_full");
        let direct_receiver = Mutex::new(direct_receiver);
        let direct_delivery_until = Mutex::default();
        Self {
            broker,
            send_directly,
            direct_receiver,
            direct_delivery_until,
            direct_accepted,
            direct_rejected,
        }
    }

    /// Delivers directly to a gateway for `duration`, because it receives nothing through the
    /// broker.
    pub fn start_direct_delivery(&self, gateway: NodeId, duration: Duration) {
        let mut direct_until = self.direct_delivery_until.lock();
        let now = Instant::now();
        direct_until.retain(|_, until| *until > now);
        direct_until.insert(gateway, now + duration);
    }

    fn wants_direct_delivery(&self, gateway: &NodeId) -> bool {
        self.direct_delivery_until.lock().get(gateway).is_some_and(|until| *until > Instant::now())
    }
}

impl Bus for FallbackBus {
    fn publish_to_gateway(&self, gateway: &NodeId, payload: Bytes) -> PublishOutcome {
        // Publishes to the broker even during direct delivery: only a publish shows whether the
        // gateway listens there again.
        let published = self.broker.publish_to_gateway(gateway, payload.clone());
        let is_delivered =
            published == PublishOutcome::Accepted && !self.wants_direct_delivery(gateway);
        if is_delivered || published == PublishOutcome::QueueFull {
            return published;
        }
        if (self.send_directly)(gateway, payload) {
            self.direct_accepted.count_batch();
            return PublishOutcome::Accepted;
        }
        self.direct_rejected.count_batch();
        published
    }

    fn subscribe_as_gateway(&self, gateway: NodeId) -> Box<dyn Subscription> {
        let direct_receiver = self.direct_receiver.lock().take();
        Box::new(FallbackSubscription {
            broker: self.broker.subscribe_as_gateway(gateway),
            direct_receiver,
        })
    }

    fn list_route_statuses(&self) -> Vec<GatewayRouteStatus> {
        let mut statuses = self.broker.list_route_statuses();
        let direct_until = self.direct_delivery_until.lock();
        let now = Instant::now();
        for (gateway, _) in direct_until.iter().filter(|(_, until)| **until > now) {
            let is_route_to_gateway = |status: &&mut GatewayRouteStatus| {
                status.direction == "outgoing" && status.gateway == gateway.as_str()
            };
            match statuses.iter_mut().find(is_route_to_gateway) {
                Some(status) => status.direct_delivery = true,
                None => {
                    let status = GatewayRouteStatus::new_outgoing_status(gateway, false, (0, 0));
                    statuses.push(GatewayRouteStatus { direct_delivery: true, ..status });
                }
            }
        }
        statuses
    }
}

struct FallbackSubscription {
    broker: Box<dyn Subscription>,
    direct_receiver: Option<mpsc::Receiver<Bytes>>,
}

#[async_trait]
impl Subscription for FallbackSubscription {
    async fn recv(&mut self) -> Option<SubscriptionItem> {
        let Some(direct_receiver) = &mut self.direct_receiver else {
            return self.broker.recv().await;
        };
        tokio::select! {
            received = self.broker.recv() => received,
            Some(batch) = direct_receiver.recv() => Some(SubscriptionItem::Batch(batch)),
        }
    }

    fn watch_liveness(&self) -> watch::Receiver<bool> {
        self.broker.watch_liveness()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::LocalBus;

    fn gateway_id() -> NodeId {
        "g1".parse().unwrap()
    }

    fn publish(bus: &FallbackBus, text: &'static str) -> PublishOutcome {
        bus.publish_to_gateway(&gateway_id(), text.into())
    }

    /// A bus whose direct deliveries return to itself.
    fn bus_with_direct_loopback() -> FallbackBus {
        let (sender, direct_receiver) = mpsc::channel(8);
        let direct: SendDirectlyFn = Arc::new(move |_, batch| sender.try_send(batch).is_ok());
        FallbackBus::new(Arc::new(LocalBus::new()), direct, Some(direct_receiver))
    }

    #[tokio::test]
    async fn broker_is_preferred() {
        let bus = bus_with_direct_loopback();
        let mut subscription = bus.subscribe_as_gateway(gateway_id());
        assert_eq!(publish(&bus, "a"), PublishOutcome::Accepted);
        assert_eq!(subscription.recv().await, Some(SubscriptionItem::Batch("a".into())));
    }

    #[tokio::test]
    async fn gateway_unknown_to_broker_gets_direct_delivery() {
        let (sender, mut direct_receiver) = mpsc::channel(1);
        let direct: SendDirectlyFn = Arc::new(move |_, batch| sender.try_send(batch).is_ok());
        let bus = FallbackBus::new(Arc::new(LocalBus::new()), direct, None);
        assert_eq!(publish(&bus, "a"), PublishOutcome::Accepted);
        assert_eq!(direct_receiver.recv().await, Some("a".into()));
        publish(&bus, "b");
        assert_eq!(
            publish(&bus, "c"),
            PublishOutcome::NoSubscriber,
            "the direct connection is full"
        );
    }

    #[tokio::test(start_paused = true)]
    async fn requested_direct_delivery_expires() {
        let bus = bus_with_direct_loopback();
        let mut subscription = bus.subscribe_as_gateway(gateway_id());
        bus.start_direct_delivery(gateway_id(), Duration::from_secs(3));
        publish(&bus, "a");
        assert_eq!(subscription.recv().await, Some(SubscriptionItem::Batch("a".into())));
        assert_eq!(subscription.recv().await, Some(SubscriptionItem::Batch("a".into())));
        tokio::time::advance(Duration::from_secs(3)).await;
        publish(&bus, "b");
        assert_eq!(subscription.recv().await, Some(SubscriptionItem::Batch("b".into())));
        let nothing = tokio::time::timeout(Duration::from_secs(1), subscription.recv()).await;
        assert!(nothing.is_err());
    }
}
