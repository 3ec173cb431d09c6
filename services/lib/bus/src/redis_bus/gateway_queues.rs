//! The publish queues, and which gateways are known to listen. This is pure logic: callers pass the
//! time in, and nothing is sent here.
//!
//! The queues never hold more than [`MAX_WAITING_BATCHES`] and [`MAX_WAITING_BYTES`] for all
//! gateways together. A gateway notices a dropped batch by its number.

use super::bus_message::BusMessage;
use crate::{GatewayRouteStatus, MAX_WAITING_BATCHES, MAX_WAITING_BYTES, PublishOutcome};
use bytes::Bytes;
use frontdesk_core::ids::NodeId;
use std::collections::{HashMap, VecDeque};
use std::time::Duration;
use tokio::time::Instant;

/// Waiting batches of one gateway are sent as one message up to this size; a larger batch is sent
/// alone. This is far below the 8 MiB at which Redis starts to treat a subscriber as slow.
const MAX_MESSAGE_BYTES: usize = 1024 * 1024;
/// The interval between attempts to reach a gateway that did not listen.
pub(super) const RETRY_INTERVAL: Duration = Duration::from_secs(1);
/// After this time without a publish, the gateway is removed from memory.
const FORGET_AFTER: Duration = Duration::from_secs(300);

#[derive(Debug, Default)]
pub(super) struct GatewayQueues {
    queues: HashMap<NodeId, GatewayQueue>,
    waiting_batches: usize,
    waiting_bytes: usize,
    /// Accepted batches that were dropped since the last [`GatewayQueues::take_dropped_count`].
    dropped_batches: u64,
    connected: bool,
}

#[derive(Debug)]
struct GatewayQueue {
    waiting_batches: VecDeque<Bytes>,
    /// Whether an empty message must test if an unreachable gateway listens again.
    needs_retry: bool,
    waiting_probe: Option<u64>,
    /// Whether a message is in flight. Only one may be: this keeps the order on any connection.
    /// Later batches are collected for the next message.
    is_sending: bool,
    reachability: GatewayReachability,
    last_used_at: Instant,
}

/// Whether the gateway listens, by the last answer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum GatewayReachability {
    /// A subscriber received the message, or there was no answer yet.
    Reachable,
    /// No subscriber received the message, or the publish failed.
    Unreachable { publish_outcome: PublishOutcome, last_tried_at: Instant },
}

#[derive(Debug)]
pub(super) struct OutgoingMessage {
    pub(super) gateway: NodeId,
    pub(super) message: BusMessage,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum SendOutcome {
    /// Redis sent it to at least one connection.
    Received,
    /// Redis sent it to no connection.
    NoSubscriber,
    /// It may not have arrived.
    Failed,
}

impl GatewayQueue {
    fn new(now: Instant) -> Self {
        Self {
            waiting_batches: VecDeque::new(),
            needs_retry: false,
            waiting_probe: None,
            is_sending: false,
            reachability: GatewayReachability::Reachable,
            last_used_at: now,
        }
    }

    fn may_send(&self, now: Instant) -> bool {
        match self.reachability {
            GatewayReachability::Reachable => true,
            GatewayReachability::Unreachable { last_tried_at, .. } => {
                now.saturating_duration_since(last_tried_at) >= RETRY_INTERVAL
            }
        }
    }

    /// The next message to send, if any.
    fn take_next_message(&mut self, now: Instant) -> Option<BusMessage> {
        if self.is_sending {
            return None;
        }
        if let Some(number) = self.waiting_probe.take() {
            return Some(BusMessage::Probe(number));
        }
        if (!self.needs_retry && self.waiting_batches.is_empty()) || !self.may_send(now) {
            return None;
        }
        if let GatewayReachability::Unreachable { last_tried_at, .. } = &mut self.reachability {
            *last_tried_at = now;
        }
        self.needs_retry = false;
        Some(BusMessage::Batches(self.take_batches_for_message()))
    }

    fn take_batches_for_message(&mut self) -> Vec<Bytes> {
        let mut batches = Vec::new();
        let mut bytes = 0;
        while let Some(batch) = self.waiting_batches.front() {
            bytes += batch.len();
            if bytes > MAX_MESSAGE_BYTES && !batches.is_empty() {
                break;
            }
            batches.extend(self.waiting_batches.pop_front());
        }
        batches
    }

    /// Drops the waiting batches. Returns their number and total bytes.
    fn drop_waiting_batches(&mut self) -> (usize, usize) {
        let dropped = self.backlog_size();
        self.waiting_batches.clear();
        dropped
    }

    fn backlog_size(&self) -> (usize, usize) {
        (self.waiting_batches.len(), self.waiting_batches.iter().map(Bytes::len).sum())
    }
}

impl GatewayQueues {
    /// The queue of each gateway, for operators.
    pub(super) fn list_route_statuses(&self) -> Vec<GatewayRouteStatus> {
        let to_status = |(id, gateway): (&NodeId, &GatewayQueue)| {
            let live = self.connected && gateway.reachability == GatewayReachability::Reachable;
            GatewayRouteStatus::new_outgoing_status(id, live, gateway.backlog_size())
        };
        let mut statuses: Vec<_> = self.queues.iter().map(to_status).collect();
        statuses.sort_by(|a, b| a.gateway.cmp(&b.gateway));
        statuses
    }

    fn get_or_create_queue(&mut self, gateway_id: &NodeId, now: Instant) -> &mut GatewayQueue {
        if !self.queues.contains_key(gateway_id) {
            self.queues.insert(gateway_id.clone(), GatewayQueue::new(now));
        }
        let queue = self.queues.get_mut(gateway_id).expect("the queue was just inserted");
        queue.last_used_at = now;
        queue
    }

    /// Queues a batch, or returns the reason for rejecting it. The flag is `true` when a sleeping
    /// publisher must be woken.
    pub(super) fn queue_batch(
        &mut self,
        gateway: &NodeId,
        batch: Bytes,
        now: Instant,
    ) -> (PublishOutcome, bool) {
        let full = self.waiting_batches >= MAX_WAITING_BATCHES
            || self.waiting_bytes.saturating_add(batch.len()) > MAX_WAITING_BYTES;
        let connected = self.connected;
        let len = batch.len();
        let queue = self.get_or_create_queue(gateway, now);
        let rejection = match queue.reachability {
            _ if !connected => PublishOutcome::BusUnavailable,
            GatewayReachability::Unreachable { publish_outcome, .. } => publish_outcome,
            GatewayReachability::Reachable if full => PublishOutcome::QueueFull,
            GatewayReachability::Reachable => {
                let first = queue.waiting_batches.is_empty() && !queue.is_sending;
                queue.waiting_batches.push_back(batch);
                self.waiting_batches += 1;
                self.waiting_bytes += len;
                return (PublishOutcome::Accepted, first);
            }
        };

        let is_unreachable = queue.reachability != GatewayReachability::Reachable;
        let first = is_unreachable && !queue.needs_retry && !queue.is_sending;
        queue.needs_retry |= is_unreachable;
        // The check that the gap causes covers the older batches too, so they can make room.
        let dropped = queue.drop_waiting_batches();
        self.count_dropped_batches(dropped);
        (rejection, connected && first)
    }

    fn count_dropped_batches(&mut self, (batches, bytes): (usize, usize)) {
        self.waiting_batches -= batches;
        self.waiting_bytes -= bytes;
        self.dropped_batches += batches as u64;
    }

    /// The number of accepted batches that were dropped since the last call.
    pub(super) fn take_dropped_count(&mut self) -> u64 {
        std::mem::take(&mut self.dropped_batches)
    }

    /// Queues a probe. It replaces a probe that still waits.
    pub(super) fn queue_probe(&mut self, gateway: &NodeId, number: u64, now: Instant) {
        self.get_or_create_queue(gateway, now).waiting_probe = Some(number);
    }

    /// Takes all messages that can be sent now, at most one per gateway. The caller must report the
    /// outcome of each, or the loss of the connection.
    pub(super) fn take_sendable_messages(&mut self, now: Instant) -> Vec<OutgoingMessage> {
        let mut outgoing_messages = Vec::new();
        for (gateway, queue) in &mut self.queues {
            if let Some(message) = queue.take_next_message(now) {
                queue.is_sending = true;
                if let BusMessage::Batches(batches) = &message {
                    self.waiting_batches -= batches.len();
                    self.waiting_bytes -= batches.iter().map(Bytes::len).sum::<usize>();
                }
                outgoing_messages.push(OutgoingMessage { gateway: gateway.clone(), message });
            }
        }
        outgoing_messages
    }

    /// Records the outcome of a message.
    pub(super) fn record_outcome(
        &mut self,
        outgoing: &OutgoingMessage,
        outcome: SendOutcome,
        now: Instant,
    ) {
        let Some(queue) = self.queues.get_mut(&outgoing.gateway) else { return };
        queue.is_sending = false;
        let publish_outcome = match outcome {
            SendOutcome::Received => {
                queue.needs_retry = false;
                queue.reachability = GatewayReachability::Reachable;
                return;
            }
            SendOutcome::NoSubscriber => PublishOutcome::NoSubscriber,
            SendOutcome::Failed => PublishOutcome::BusUnavailable,
        };

        queue.reachability =
            GatewayReachability::Unreachable { publish_outcome, last_tried_at: now };
        if let BusMessage::Batches(batches) = &outgoing.message {
            self.dropped_batches += batches.len() as u64;
        }
        let dropped = queue.drop_waiting_batches();
        self.count_dropped_batches(dropped);
    }

    /// Records a new connection. All gateways may be tried again.
    pub(super) fn mark_connected(&mut self) {
        self.connected = true;
        for gateway in self.queues.values_mut() {
            gateway.reachability = GatewayReachability::Reachable;
        }
    }

    /// Records the loss of the connection. All messages that were sent or waiting are lost.
    pub(super) fn mark_disconnected(&mut self) {
        self.connected = false;
        self.dropped_batches += self.waiting_batches as u64;
        for gateway in self.queues.values_mut() {
            gateway.drop_waiting_batches();
            gateway.is_sending = false;
            gateway.needs_retry = false;
        }
        (self.waiting_batches, self.waiting_bytes) = (0, 0);
    }

    pub(super) fn is_connected(&self) -> bool {
        self.connected
    }

    /// Forgets gateways that have not been published to for [`FORGET_AFTER`].
    pub(super) fn forget_unused_gateways(&mut self, now: Instant) {
        self.queues.retain(|_, gateway| {
            let unused = now.saturating_duration_since(gateway.last_used_at);
            gateway.is_sending || !gateway.waiting_batches.is_empty() || unused < FORGET_AFTER
        });
    }
}

#[cfg(test)]
mod tests;
