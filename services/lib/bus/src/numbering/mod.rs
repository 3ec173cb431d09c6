//! Numbers the batches from one process to each gateway, so that the gateway notices every loss.
//!
//! A batch can get lost in the sender's queue, in Redis, on a direct connection or in the gateway's
//! queue, and often neither end is told. So the sender counts its batches for each gateway, and the
//! gateway remembers the highest number that it has seen. If 7 is followed by 9, its subscription
//! reports a `Gap` with the sender's name. The numbers lie above the choice between Redis and a
//! direct connection, so a change of the way that loses nothing costs nothing.
//!
//! A lost last batch leaves no gap. After a second without a batch, the sender therefore repeats its
//! latest number to that gateway, without a batch. That is the only periodic message. It grows with
//! the number of processes, but not with shards or conversations, and a busy cluster sends none.
//!
//! Each count is a **series** with a random id, and begins at 1. A gateway therefore notices a lost
//! first batch too, and never mistakes a restarted sender for the old one. A restarted gateway has a
//! new name, so it gets new series. A sender that dies repeats nothing more, but its shards get
//! new owners, and the gateways then compare their heads anyway.
//!
//! Nothing here sorts batches or removes repeated ones, because each event has its own `seq`. A
//! batch that was overtaken is reported as a gap, and is still delivered when it arrives.

mod batch_header;
mod gap_detector;
#[cfg(test)]
mod tests;

use crate::{Bus, GatewayRouteStatus, PublishOutcome, Subscription, SubscriptionItem};
use async_trait::async_trait;
use batch_header::{BatchPosition, NumberedBatch, SeriesId};
use bytes::Bytes;
use frontdesk_core::ids::NodeId;
use gap_detector::GapDetector;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;

/// How often `NumberedBus::repeat_latest_numbers` must be called.
pub const NUMBER_REPEAT_INTERVAL: Duration = Duration::from_millis(250);
/// A gateway gets a repeat at the last of so many calls without a publish.
const CALLS_PER_REPEAT: u32 = 4;
/// A series ends after its gateway was no member of the cluster for ten minutes. That is longer than
/// the owners keep its conversations attached.
const MAX_SILENT_CALLS: u32 = 600 * CALLS_PER_REPEAT;

/// Both the senders and the gateways of a cluster must use it, because it changes the payloads.
pub struct NumberedBus {
    transport: Arc<dyn Bus>,
    sender: NodeId,
    /// Locked during a publish, which never waits, so that batches leave in the order of their
    /// numbers.
    series_by_gateway: Mutex<BTreeMap<NodeId, OutgoingSeries>>,
}

struct OutgoingSeries {
    id: SeriesId,
    latest_number: u64,
    /// The calls of `repeat_latest_numbers` since the last publish.
    silent_calls: u32,
}

impl NumberedBus {
    /// `sender` is this process.
    pub fn new(transport: Arc<dyn Bus>, sender: NodeId) -> Self {
        Self { transport, sender, series_by_gateway: Mutex::default() }
    }

    /// Tells each gateway that is a member of the cluster the number of its last batch, unless
    /// that is younger than a second.
    pub fn repeat_latest_numbers(&self, is_member: impl Fn(&NodeId) -> bool) {
        self.series_by_gateway.lock().retain(|gateway, series| {
            series.silent_calls += 1;
            if series.silent_calls >= CALLS_PER_REPEAT && is_member(gateway) {
                series.silent_calls = 0;
                self.publish_with_latest_number(gateway, series, &[]);
            }
            series.silent_calls <= MAX_SILENT_CALLS
        });
    }

    fn publish_with_latest_number(
        &self,
        gateway: &NodeId,
        series: &OutgoingSeries,
        batch: &[u8],
    ) -> PublishOutcome {
        let position = BatchPosition { series: series.id, number: series.latest_number };
        let payload = NumberedBatch::encode(position, &self.sender, batch);
        self.transport.publish_to_gateway(gateway, payload)
    }
}

impl Bus for NumberedBus {
    fn publish_to_gateway(&self, gateway: &NodeId, payload: Bytes) -> PublishOutcome {
        // The gateway would take an empty batch for a repeat, and then miss its number.
        if payload.is_empty() {
            return PublishOutcome::Accepted;
        }

        let mut series_by_gateway = self.series_by_gateway.lock();
        let series = series_by_gateway.entry(gateway.clone()).or_insert_with(|| OutgoingSeries {
            id: SeriesId(rand::random()),
            latest_number: 0,
            silent_calls: 0,
        });
        // A rejected batch uses its number up too, so the gateway learns of it.
        series.latest_number += 1;
        series.silent_calls = 0;
        self.publish_with_latest_number(gateway, series, &payload)
    }

    fn subscribe_as_gateway(&self, gateway: NodeId) -> Box<dyn Subscription> {
        Box::new(NumberedSubscription {
            transport: self.transport.subscribe_as_gateway(gateway),
            detector: GapDetector::default(),
            batch_after_gap: None,
        })
    }

    fn list_route_statuses(&self) -> Vec<GatewayRouteStatus> {
        self.transport.list_route_statuses()
    }
}

struct NumberedSubscription {
    transport: Box<dyn Subscription>,
    detector: GapDetector,
    /// The batch that has revealed the last gap. It is the next item.
    batch_after_gap: Option<Bytes>,
}

impl NumberedSubscription {
    /// Returns `None` for a repeat that reveals nothing.
    fn check_number(&mut self, payload: Bytes) -> Option<SubscriptionItem> {
        let Some(numbered) = NumberedBatch::decode(payload) else {
            tracing::error!(
                event = "bus.batch_number_unreadable",
                "cannot read the number of a batch, checking all conversations for missed events"
            );
            return Some(SubscriptionItem::Lagged);
        };

        let has_gap = match numbered.batch {
            Some(_) => self.detector.batch_reveals_gap(numbered.position),
            None => self.detector.repeat_reveals_gap(numbered.position),
        };
        if !has_gap {
            return numbered.batch.map(SubscriptionItem::Batch);
        }

        let loss = numbered.parse_sender().map_or(SubscriptionItem::Lagged, SubscriptionItem::Gap);
        self.batch_after_gap = numbered.batch;
        Some(loss)
    }
}

#[async_trait]
impl Subscription for NumberedSubscription {
    async fn recv(&mut self) -> Option<SubscriptionItem> {
        if let Some(batch) = self.batch_after_gap.take() {
            return Some(SubscriptionItem::Batch(batch));
        }

        loop {
            let item = match self.transport.recv().await? {
                SubscriptionItem::Batch(payload) => self.check_number(payload),
                loss => Some(loss),
            };
            if item.is_some() {
                return item;
            }
        }
    }

    fn watch_liveness(&self) -> watch::Receiver<bool> {
        self.transport.watch_liveness()
    }
}
