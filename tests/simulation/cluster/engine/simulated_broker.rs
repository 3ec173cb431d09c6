//! A message broker shared by all simulated processes. Delivery is not guaranteed: it can lose,
//! repeat and reorder messages or be unavailable.

use super::simulation_plan::SimulatedBug;
use crate::simulated_time_and_randomness::elapsed_ms;
use async_trait::async_trait;
use bytes::Bytes;
use frontdesk_bus::{Bus, PublishOutcome, Subscription, SubscriptionItem};
use frontdesk_core::ids::NodeId;
use frontdesk_telemetry::WorkCause;
use parking_lot::Mutex;
use rand::RngExt as _;
use rand::rngs::SmallRng;
use std::collections::BTreeMap;
use std::sync::Arc;
use tokio::sync::{mpsc, watch};

/// Batches that may wait for one gateway.
const MAX_INBOX_BATCHES: usize = 4_096;

struct SimulatedGatewayInbox {
    sender: mpsc::Sender<SubscriptionItem>,
    is_live: watch::Sender<bool>,
    /// A message was lost while the broker was down.
    has_lost_messages: bool,
}

struct SimulatedBrokerState {
    rng: SmallRng,
    inboxes: BTreeMap<NodeId, SimulatedGatewayInbox>,
    /// By arrival time. The second number distinguishes batches with the same time.
    batches_in_transit: BTreeMap<(u64, u64), (NodeId, Bytes)>,
    sent_count: u64,
    is_down: bool,
    /// Lost messages per thousand.
    lost_per_thousand: u32,
}

#[derive(Clone)]
pub(crate) struct SimulatedBroker {
    bug: Option<SimulatedBug>,
    state: Arc<Mutex<SimulatedBrokerState>>,
}

impl SimulatedBroker {
    pub(crate) fn new(bug: Option<SimulatedBug>, rng: SmallRng) -> Self {
        let inboxes = BTreeMap::new();
        let batches_in_transit = BTreeMap::new();
        let state = SimulatedBrokerState {
            rng,
            inboxes,
            batches_in_transit,
            sent_count: 0,
            is_down: false,
            lost_per_thousand: 0,
        };
        Self { bug, state: Arc::new(Mutex::new(state)) }
    }

    /// Stops the broker, which loses all messages in transit, or starts it again.
    pub(crate) fn set_is_down(&self, is_down: bool) {
        let mut state = self.state.lock();
        state.is_down = is_down;
        state.batches_in_transit.clear();
        for inbox in state.inboxes.values_mut() {
            inbox.is_live.send_replace(!is_down);
            inbox.has_lost_messages |= is_down;
        }
    }

    /// Loses this many messages per thousand, sends as many of the others twice, and delays each by
    /// up to a second.
    pub(crate) fn set_lost_per_thousand(&self, lost_per_thousand: u32) {
        self.state.lock().lost_per_thousand = lost_per_thousand;
    }

    /// Delivers all messages that are due.
    pub(crate) fn deliver_due_batches(&self) {
        let mut state = self.state.lock();
        let state = &mut *state;
        for inbox in
            state.inboxes.values_mut().filter(|inbox| inbox.has_lost_messages && !state.is_down)
        {
            inbox.has_lost_messages = inbox.sender.try_send(SubscriptionItem::Lagged).is_err();
        }

        while let Some(entry) = state.batches_in_transit.first_entry() {
            if entry.key().0 > elapsed_ms() {
                return;
            }
            let (gateway, payload) = entry.remove();
            if let Some(inbox) = state.inboxes.get_mut(&gateway) {
                inbox.has_lost_messages |=
                    inbox.sender.try_send(SubscriptionItem::Batch(payload)).is_err();
            }
        }
    }
}

impl Bus for SimulatedBroker {
    fn publish_to_gateway(&self, gateway: &NodeId, payload: Bytes) -> PublishOutcome {
        if self.bug == Some(SimulatedBug::NoNumberRepeats) && WorkCause::current().is_periodic() {
            return PublishOutcome::Accepted;
        }

        let mut state = self.state.lock();
        if state.is_down {
            return PublishOutcome::BusUnavailable;
        }

        state.inboxes.retain(|_, inbox| !inbox.sender.is_closed());
        if !state.inboxes.contains_key(gateway) {
            return PublishOutcome::NoSubscriber;
        }
        let lost_per_thousand = state.lost_per_thousand;
        if state.rng.random_range(0..1_000) < lost_per_thousand {
            return PublishOutcome::Accepted;
        }

        let is_repeated = state.rng.random_range(0..1_000) < lost_per_thousand;
        for _ in 0..=u8::from(is_repeated) {
            let delay_ms = state.rng.random_range(1..if lost_per_thousand > 0 { 1_000 } else { 5 });
            state.sent_count += 1;
            let key = (elapsed_ms() + delay_ms, state.sent_count);
            state.batches_in_transit.insert(key, (gateway.clone(), payload.clone()));
        }
        PublishOutcome::Accepted
    }

    fn subscribe_as_gateway(&self, gateway: NodeId) -> Box<dyn Subscription> {
        let (sender, batches) = mpsc::channel(MAX_INBOX_BATCHES);
        let mut state = self.state.lock();
        let (live_sender, live_receiver) = watch::channel(!state.is_down);
        let has_lost_messages = state.is_down;
        state.inboxes.insert(
            gateway,
            SimulatedGatewayInbox { sender, is_live: live_sender, has_lost_messages },
        );
        Box::new(SimulatedSubscription { batches, live_receiver })
    }
}

struct SimulatedSubscription {
    batches: mpsc::Receiver<SubscriptionItem>,
    live_receiver: watch::Receiver<bool>,
}

#[async_trait]
impl Subscription for SimulatedSubscription {
    async fn recv(&mut self) -> Option<SubscriptionItem> {
        self.batches.recv().await
    }

    fn watch_liveness(&self) -> watch::Receiver<bool> {
        self.live_receiver.clone()
    }
}
