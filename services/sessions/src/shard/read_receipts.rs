//! Lets read receipts travel with other deliveries.
//!
//! Nearly every message is followed by a read receipt, and a publish of its own costs as much as
//! that of the message. So a receipt waits here, and the next batch of any shard to its gateway
//! takes it along. If no batch comes, a task publishes the waiting receipts: at once while the
//! process is quiet, and a few times a second while it is busy.
//!
//! Typing cannot wait here, because it must not arrive after the message that it announces. A
//! receipt needs no order, since readers keep the highest one. A crash loses the waiting receipts,
//! like any other hint.

use frontdesk_bus::Bus;
use frontdesk_core::ids::NodeId;
use frontdesk_proto::internal::{Delivery, DeliveryBatch};
use frontdesk_runtime::Pacer;
use parking_lot::Mutex;
use prost::Message as _;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Notify;

/// The longest time for which a receipt waits.
const PUBLISH_INTERVAL: Duration = Duration::from_millis(200);
/// Further receipts for a gateway are dropped. So many make a batch of about 700 KiB.
const MAX_WAITING_RECEIPTS: usize = 4_096;

/// Shared by all shards of a process.
#[derive(Default)]
pub(crate) struct WaitingReceipts {
    by_gateway: Mutex<BTreeMap<NodeId, Vec<Delivery>>>,
    receipt_added: Notify,
}

impl WaitingReceipts {
    pub(super) fn queue_receipt(&self, gateway: &NodeId, receipt: Delivery) {
        let mut by_gateway = self.by_gateway.lock();
        let waiting = by_gateway.entry(gateway.clone()).or_default();
        if waiting.len() < MAX_WAITING_RECEIPTS {
            waiting.push(receipt);
        }
        drop(by_gateway);

        self.receipt_added.notify_one();
    }

    pub(super) fn take_receipts(&self, gateway: &NodeId) -> Vec<Delivery> {
        self.by_gateway.lock().remove(gateway).unwrap_or_default()
    }

    /// Never returns.
    pub(crate) async fn publish_remaining_receipts(self: Arc<Self>, bus: Arc<dyn Bus>) {
        let mut pacer = Pacer::new(PUBLISH_INTERVAL);
        loop {
            self.receipt_added.notified().await;
            pacer.wait_for_turn().await;

            let remaining = std::mem::take(&mut *self.by_gateway.lock());
            for (gateway, deliveries) in remaining {
                // Without a time, the gateway does not measure how long the batch has travelled.
                let batch = DeliveryBatch { deliveries, published_at_ms: 0 };
                bus.publish_to_gateway(&gateway, batch.encode_to_vec().into());
            }
        }
    }
}
