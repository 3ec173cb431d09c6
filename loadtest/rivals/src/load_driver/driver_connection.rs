//! One connection with its sides of conversations: a visitor has one, an agent has many. A side
//! sends its next message only after an acknowledgement and a received message. Otherwise a system
//! that acknowledges faster than it delivers would be flooded.

use super::pair_side::PairSide;
use super::{ComparisonLoad, DriverCounters, DriverPhase};
use crate::adapters::{AdapterEvent, SystemConnection, SystemConnectionError};
use frontdesk_loadtest::message_payload::ChatSide;
use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use tokio::sync::watch;

pub(super) struct DriverConnection<L> {
    connection: L,
    side: ChatSide,
    load: ComparisonLoad,
    counters: Arc<DriverCounters>,
    phase: DriverPhase,
    pair_sides: HashMap<u32, PairSide>,
}

impl<L: SystemConnection> DriverConnection<L> {
    pub(super) fn new(
        connection: L,
        side: ChatSide,
        load: ComparisonLoad,
        counters: Arc<DriverCounters>,
    ) -> Self {
        let (phase, pair_sides) = (DriverPhase::Connecting, HashMap::new());
        Self { connection, side, load, counters, phase, pair_sides }
    }

    /// Runs until the last phase and returns the sides for the final check.
    pub(super) async fn run_until_finished(
        mut self,
        mut phase: watch::Receiver<DriverPhase>,
    ) -> Result<Vec<PairSide>, SystemConnectionError> {
        let mut events = Vec::new();
        loop {
            tokio::select! {
                result = self.connection.receive_events(&mut events) => result?,
                changed = phase.changed() => {
                    let now = *phase.borrow_and_update();
                    self.phase = if changed.is_ok() { now } else { DriverPhase::Finished };
                    match self.phase {
                        DriverPhase::Connecting | DriverPhase::Draining => {}
                        DriverPhase::Sending => self.send_first_messages(),
                        DriverPhase::Finished => return Ok(self.pair_sides.into_values().collect()),
                    }
                }
            }
            self.handle_events(&mut events);
            self.connection.flush_messages().await?;
        }
    }

    fn send_first_messages(&mut self) {
        let mut sent = 0;
        for pair_side in self.pair_sides.values_mut() {
            sent += send_allowed_messages(&mut self.connection, pair_side, &self.load);
        }
        self.counters.sent_messages.fetch_add(sent, Relaxed);
    }

    fn handle_events(&mut self, events: &mut Vec<AdapterEvent>) {
        let (mut sent, mut acknowledged, mut received) = (0, 0, 0);
        for event in events.drain(..) {
            let (AdapterEvent::PairReady { pair }
            | AdapterEvent::MessageAcknowledged { pair, .. }
            | AdapterEvent::MessageReceived { pair, .. }) = event;
            let pair_side = self.pair_sides.entry(pair).or_insert_with(|| {
                self.counters.ready_sides.fetch_add(1, Relaxed);
                PairSide::new(pair, self.side, self.load.unacknowledged_window)
            });
            match event {
                AdapterEvent::PairReady { .. } => continue,
                AdapterEvent::MessageAcknowledged { .. } => {
                    acknowledged += 1;
                    pair_side.record_acknowledgement();
                }
                AdapterEvent::MessageReceived { label, .. } => {
                    received += 1;
                    pair_side.record_received_message(label);
                }
            }
            if self.phase == DriverPhase::Sending {
                sent += send_allowed_messages(&mut self.connection, pair_side, &self.load);
            }
        }
        self.counters.sent_messages.fetch_add(sent, Relaxed);
        self.counters.acknowledged_messages.fetch_add(acknowledged, Relaxed);
        self.counters.received_messages.fetch_add(received, Relaxed);
    }
}

/// Sends all messages that the side may send now and returns their number.
fn send_allowed_messages<L: SystemConnection>(
    connection: &mut L,
    pair_side: &mut PairSide,
    load: &ComparisonLoad,
) -> u64 {
    let mut sent_messages = 0;
    while let Some(label) = pair_side.take_next_allowed_message() {
        let text = label.to_message_text(load.message_bytes);
        connection.queue_message(label.pair, label.message_number, text);
        sent_messages += 1;
    }
    sent_messages
}
