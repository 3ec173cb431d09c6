//! Tests against real servers. No test measures time: each wait has a limit that is reached only
//! when something is broken.

mod faults;
mod modes;
mod tls;

use super::{RedisBus, RedisSettings};
use crate::conformance::parse_gateway_id;
use crate::testing::RedisServer;
use crate::{Bus, PublishOutcome, Subscription, SubscriptionItem};
use bytes::Bytes;
use frontdesk_core::cluster::delivery_key::DeliveryKey;
use frontdesk_core::ids::NodeId;
use std::sync::Arc;
use std::time::Duration;

const GATEWAY_KEY: DeliveryKey = DeliveryKey::from_bytes([1; 32]);
/// A wait that takes this long has failed.
const TEST_DEADLINE: Duration = Duration::from_secs(60);

fn connect_bus(settings: &RedisSettings) -> RedisBus {
    connect_bus_with_key(settings, GATEWAY_KEY)
}

/// For tests that allow no loss. With the short time limits that tests of faults need, a pause of a
/// busy machine would count as a lost connection.
fn connect_patient_bus(settings: &RedisSettings) -> RedisBus {
    connect_bus(&RedisSettings {
        connect_timeout_ms: 30_000,
        publish_timeout_ms: 30_000,
        probe_deadline_ms: 30_000,
        ..settings.clone()
    })
}

/// A new server, a bus on it, and the live gateway `g1`.
async fn start_live_gateway() -> (RedisServer, RedisBus, TestGateway) {
    let server = RedisServer::start();
    let bus = connect_patient_bus(&server.settings());
    let gateway = TestGateway::subscribe_until_live(&bus, "g1").await;
    (server, bus, gateway)
}

fn connect_bus_with_key(settings: &RedisSettings, key: DeliveryKey) -> RedisBus {
    RedisBus::connect_in_background(settings, Arc::new(move |_| Some(key))).unwrap()
}

async fn within_test_deadline<T>(expected: &str, work: impl Future<Output = T>) -> T {
    tokio::time::timeout(TEST_DEADLINE, work)
        .await
        .unwrap_or_else(|_| panic!("timed out after {TEST_DEADLINE:?}: {expected}"))
}

/// A gateway and the items it has received.
struct TestGateway {
    id: NodeId,
    subscription: Box<dyn Subscription>,
}

impl TestGateway {
    fn subscribe(bus: &dyn Bus, name: &str) -> Self {
        let id = parse_gateway_id(name);
        Self { subscription: bus.subscribe_as_gateway(id.clone()), id }
    }

    async fn subscribe_until_live(bus: &dyn Bus, name: &str) -> Self {
        let mut gateway = Self::subscribe(bus, name);
        gateway.wait_until_live_is(true).await;
        gateway.receive_until_lagged().await;
        gateway
    }

    async fn wait_until_live_is(&mut self, live: bool) {
        let mut changes = self.subscription.watch_liveness();
        within_test_deadline("the live state changes", changes.wait_for(|is| *is == live))
            .await
            .unwrap();
    }

    async fn receive_next(&mut self) -> SubscriptionItem {
        within_test_deadline("something arrives", self.subscription.recv())
            .await
            .expect("the subscription ended")
    }

    async fn receive_until_lagged(&mut self) {
        while self.receive_next().await != SubscriptionItem::Lagged {}
    }

    async fn receive_until_batch(&mut self, batch: &'static str) {
        let batch = SubscriptionItem::Batch(Bytes::from_static(batch.as_bytes()));
        while self.receive_next().await != batch {}
    }

    fn publish_to_self(&self, bus: &dyn Bus, batch: &'static str) -> PublishOutcome {
        bus.publish_to_gateway(&self.id, Bytes::from_static(batch.as_bytes()))
    }

    async fn expect_delivery(&mut self, bus: &dyn Bus, batch: &'static str) {
        self.publish_until_outcome(bus, batch, PublishOutcome::Accepted).await;
        loop {
            match self.receive_next().await {
                SubscriptionItem::Batch(received) if received == batch => return,
                SubscriptionItem::Batch(_) | SubscriptionItem::Gap(_) => {}
                // A loss replaces the batches that wait with it.
                SubscriptionItem::Lagged => {
                    self.publish_until_outcome(bus, batch, PublishOutcome::Accepted).await
                }
            }
        }
    }

    /// Publishes the batch until the bus returns `outcome`.
    async fn publish_until_outcome(
        &self,
        bus: &dyn Bus,
        batch: &'static str,
        outcome: PublishOutcome,
    ) {
        let publishes = async {
            while self.publish_to_self(bus, batch) != outcome {
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
        };
        within_test_deadline(&format!("a publish returns {outcome:?}"), publishes).await;
    }
}
