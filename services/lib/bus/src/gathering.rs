//! Lets deliveries that are in no hurry travel with the next batch to their gateway.
//!
//! A publish costs about the same whatever it carries, and a busy process publishes to each gateway
//! many times a second anyway. Protobuf reads a sequence of batches as one, so they are just joined.
//! The owner of this bus decides how long they may wait for company, and a crash loses them.

use crate::{Bus, GatewayRouteStatus, PublishOutcome, Subscription};
use bytes::Bytes;
use frontdesk_core::ids::NodeId;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::sync::Arc;
use tokio::sync::Notify;

/// So many bytes are worth a publish of their own.
const FULL_BATCH_BYTES: usize = 256 * 1024;

pub struct GatheringBus {
    transport: Arc<dyn Bus>,
    waiting_by_gateway: Mutex<BTreeMap<NodeId, Vec<u8>>>,
    batch_added: Notify,
}

impl GatheringBus {
    pub fn new(transport: Arc<dyn Bus>) -> Self {
        Self { transport, waiting_by_gateway: Mutex::default(), batch_added: Notify::new() }
    }

    /// A gateway notices a batch that the transport rejects, so there is no outcome to return.
    pub fn publish_with_next_batch(&self, gateway: &NodeId, batch: &[u8]) {
        let mut waiting_by_gateway = self.waiting_by_gateway.lock();
        let waiting = waiting_by_gateway.entry(gateway.clone()).or_default();
        waiting.extend_from_slice(batch);
        let is_full = waiting.len() >= FULL_BATCH_BYTES;
        drop(waiting_by_gateway);

        if !is_full {
            self.batch_added.notify_one();
        } else if let Some(waiting) = self.take_waiting_batches(gateway) {
            self.transport.publish_to_gateway(gateway, waiting.into());
        }
    }

    /// Also returns if the batch has left meanwhile. Only one task may wait here.
    pub async fn wait_for_added_batch(&self) {
        self.batch_added.notified().await;
    }

    pub fn publish_waiting_batches(&self) {
        let waiting_by_gateway = std::mem::take(&mut *self.waiting_by_gateway.lock());
        for (gateway, waiting) in waiting_by_gateway {
            self.transport.publish_to_gateway(&gateway, waiting.into());
        }
    }

    fn take_waiting_batches(&self, gateway: &NodeId) -> Option<Vec<u8>> {
        self.waiting_by_gateway.lock().remove(gateway)
    }
}

impl Bus for GatheringBus {
    fn publish_to_gateway(&self, gateway: &NodeId, payload: Bytes) -> PublishOutcome {
        let payload = match self.take_waiting_batches(gateway) {
            Some(waiting) => [&payload[..], &waiting[..]].concat().into(),
            None => payload,
        };
        self.transport.publish_to_gateway(gateway, payload)
    }

    fn subscribe_as_gateway(&self, gateway: NodeId) -> Box<dyn Subscription> {
        self.transport.subscribe_as_gateway(gateway)
    }

    fn list_route_statuses(&self) -> Vec<GatewayRouteStatus> {
        self.transport.list_route_statuses()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::conformance::{parse_gateway_id, run_conformance_tests};
    use crate::{LocalBus, SubscriptionItem};
    use futures::FutureExt as _;

    fn new_bus() -> GatheringBus {
        GatheringBus::new(Arc::new(LocalBus::new()))
    }

    fn take_batches(subscription: &mut Box<dyn Subscription>) -> Vec<Bytes> {
        let mut batches = Vec::new();
        while let Some(Some(SubscriptionItem::Batch(batch))) = subscription.recv().now_or_never() {
            batches.push(batch);
        }
        batches
    }

    #[tokio::test]
    async fn gathering_bus_passes_conformance_tests() {
        run_conformance_tests(new_bus).await;
    }

    #[tokio::test]
    async fn waiting_batches_leave_once_with_the_next_one_to_their_gateway() {
        let bus = new_bus();
        let [busy, quiet] = ["g1", "g2"].map(parse_gateway_id);
        let mut at_busy = bus.subscribe_as_gateway(busy.clone());
        let mut at_quiet = bus.subscribe_as_gateway(quiet.clone());
        for gateway in [&busy, &quiet] {
            bus.publish_with_next_batch(gateway, b"1");
            bus.publish_with_next_batch(gateway, b"2");
        }

        bus.publish_to_gateway(&busy, "a".into());
        bus.publish_to_gateway(&busy, "b".into());
        assert_eq!(take_batches(&mut at_busy), ["a12", "b"]);
        assert!(take_batches(&mut at_quiet).is_empty());

        assert!(bus.wait_for_added_batch().now_or_never().is_some());
        bus.publish_waiting_batches();
        assert!(take_batches(&mut at_busy).is_empty());
        assert_eq!(take_batches(&mut at_quiet), ["12"]);
    }

    #[tokio::test]
    async fn full_batch_does_not_wait() {
        let bus = new_bus();
        let gateway = parse_gateway_id("g1");
        let mut subscription = bus.subscribe_as_gateway(gateway.clone());

        for _ in 0..5 {
            bus.publish_with_next_batch(&gateway, &vec![0; FULL_BATCH_BYTES / 2]);
        }

        let sizes = Vec::from_iter(take_batches(&mut subscription).iter().map(Bytes::len));
        assert_eq!(sizes, [FULL_BATCH_BYTES; 2]);
    }
}
