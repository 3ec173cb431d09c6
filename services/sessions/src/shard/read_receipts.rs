//! Lets read receipts travel with other deliveries.
//!
//! Nearly every message is followed by a read receipt, and a publish of its own costs as much as
//! that of the message. So a receipt waits for the next batch of any shard to its gateway. If no
//! batch comes, this task publishes the waiting receipts: at once while the process is quiet, and a
//! few times a second while it is busy.
//!
//! Typing cannot wait like this, because it must not arrive after the message that it announces. A
//! receipt needs no order, since readers keep the highest one.

use frontdesk_bus::GatheringBus;
use frontdesk_runtime::Pacer;
use std::sync::Arc;
use std::time::Duration;

/// The longest time for which a receipt waits.
const PUBLISH_INTERVAL: Duration = Duration::from_millis(200);

/// Never returns.
pub(crate) async fn publish_remaining_receipts(bus: Arc<GatheringBus>) {
    let mut pacer = Pacer::new(PUBLISH_INTERVAL);
    loop {
        bus.wait_for_added_batch().await;
        pacer.wait_for_turn().await;
        bus.publish_waiting_batches();
    }
}
