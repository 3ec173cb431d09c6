//! The bus of a process that both publishes and has a gateway. Batches for that gateway stay in the
//! process, so they cost no round trip to the broker, and arrive even while it is down.

use crate::{Bus, GatewayRouteStatus, LocalBus, PublishOutcome, Subscription, SubscriptionItem};
use async_trait::async_trait;
use bytes::Bytes;
use frontdesk_core::ids::NodeId;
use std::sync::Arc;
use tokio::sync::watch;

pub struct OwnGatewayBus {
    own_gateway: NodeId,
    within_process: LocalBus,
    between_processes: Arc<dyn Bus>,
}

impl OwnGatewayBus {
    pub fn new(own_gateway: NodeId, between_processes: Arc<dyn Bus>) -> Self {
        Self { own_gateway, within_process: LocalBus::new(), between_processes }
    }
}

impl Bus for OwnGatewayBus {
    fn publish_to_gateway(&self, gateway: &NodeId, payload: Bytes) -> PublishOutcome {
        if *gateway == self.own_gateway {
            self.within_process.publish_to_gateway(gateway, payload)
        } else {
            self.between_processes.publish_to_gateway(gateway, payload)
        }
    }

    fn subscribe_as_gateway(&self, gateway: NodeId) -> Box<dyn Subscription> {
        Box::new(OwnGatewaySubscription {
            within_process: self.within_process.subscribe_as_gateway(gateway.clone()),
            between_processes: self.between_processes.subscribe_as_gateway(gateway),
        })
    }

    fn list_route_statuses(&self) -> Vec<GatewayRouteStatus> {
        self.between_processes.list_route_statuses()
    }
}

struct OwnGatewaySubscription {
    within_process: Box<dyn Subscription>,
    between_processes: Box<dyn Subscription>,
}

#[async_trait]
impl Subscription for OwnGatewaySubscription {
    async fn recv(&mut self) -> Option<SubscriptionItem> {
        tokio::select! {
            item = self.within_process.recv() => item,
            item = self.between_processes.recv() => item,
        }
    }

    /// Only the way between processes can fail.
    fn watch_liveness(&self) -> watch::Receiver<bool> {
        self.between_processes.watch_liveness()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures::FutureExt as _;

    #[tokio::test]
    async fn only_batches_of_other_processes_pass_the_broker() {
        let [own, other]: [NodeId; 2] = ["g1", "g2"].map(|name| name.parse().unwrap());
        let broker = Arc::new(LocalBus::new());
        let bus = OwnGatewayBus::new(own.clone(), broker.clone());
        let mut own_gateway = bus.subscribe_as_gateway(own.clone());
        let mut other_gateway = broker.subscribe_as_gateway(other.clone());
        let batch = |text: &'static str| Some(Some(SubscriptionItem::Batch(text.into())));

        bus.publish_to_gateway(&own, "stays".into());
        assert!(broker.list_route_statuses().iter().all(|route| route.waiting_batches == 0));
        assert_eq!(own_gateway.recv().now_or_never(), batch("stays"));

        bus.publish_to_gateway(&other, "leaves".into());
        broker.publish_to_gateway(&own, "arrives".into());
        assert_eq!(other_gateway.recv().now_or_never(), batch("leaves"));
        assert_eq!(own_gateway.recv().now_or_never(), batch("arrives"));
    }
}
