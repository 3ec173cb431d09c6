//! Tests a sender and a gateway together, with a transport whose losses the test chooses.

use super::*;
use crate::LocalBus;
use crate::conformance::parse_gateway_id;
use futures::FutureExt as _;
use proptest::prelude::*;

/// The test carries each payload from `sent` to the gateway, or loses it.
struct LossyLink {
    sender: NumberedBus,
    sent: Box<dyn Subscription>,
    receiving_bus: Arc<LocalBus>,
    gateway: Box<dyn Subscription>,
}

impl LossyLink {
    fn new() -> Self {
        let sender = NumberedBus::new(Arc::new(LocalBus::new()), parse_gateway_id("s1"));
        let sent = sender.transport.subscribe_as_gateway(parse_gateway_id("g1"));
        let receiving_bus = Arc::new(LocalBus::new());
        let gateway = NumberedBus::new(receiving_bus.clone(), parse_gateway_id("g1"))
            .subscribe_as_gateway(parse_gateway_id("g1"));
        Self { sender, sent, receiving_bus, gateway }
    }

    fn publish(&self, batch: &'static str) {
        self.sender.publish_to_gateway(&parse_gateway_id("g1"), batch.into());
    }

    fn lose_sent_payloads(&mut self) -> usize {
        take_waiting_items(&mut *self.sent).len()
    }

    fn deliver_sent_payloads(&mut self) -> Vec<SubscriptionItem> {
        for item in take_waiting_items(&mut *self.sent) {
            let SubscriptionItem::Batch(payload) = item else { panic!("{item:?}") };
            self.receiving_bus.publish_to_gateway(&parse_gateway_id("g1"), payload);
        }
        take_waiting_items(&mut *self.gateway)
    }
}

fn take_waiting_items(subscription: &mut dyn Subscription) -> Vec<SubscriptionItem> {
    std::iter::from_fn(|| subscription.recv().now_or_never().flatten()).collect()
}

fn batch(text: &'static str) -> SubscriptionItem {
    SubscriptionItem::Batch(text.into())
}

fn gap() -> SubscriptionItem {
    SubscriptionItem::Gap(parse_gateway_id("s1"))
}

#[tokio::test]
async fn next_batch_reveals_a_loss_and_is_delivered() {
    let mut link = LossyLink::new();
    link.publish("a");
    link.lose_sent_payloads();

    link.publish("b");
    link.publish("c");

    assert_eq!(link.deliver_sent_payloads(), [gap(), batch("b"), batch("c")]);
}

#[tokio::test]
async fn repeat_reveals_only_a_lost_last_batch() {
    let mut link = LossyLink::new();
    link.publish("a");
    (0..CALLS_PER_REPEAT).for_each(|_| link.sender.repeat_latest_numbers(|_| true));
    assert_eq!(link.deliver_sent_payloads(), [batch("a")]);

    link.publish("b");
    link.lose_sent_payloads();
    (0..2 * CALLS_PER_REPEAT).for_each(|_| link.sender.repeat_latest_numbers(|_| true));

    assert_eq!(link.deliver_sent_payloads(), [gap()]);
}

#[tokio::test]
async fn gateway_that_gets_a_batch_every_second_gets_no_repeats() {
    let mut link = LossyLink::new();

    for _ in 0..10 {
        link.publish("a");
        (1..CALLS_PER_REPEAT).for_each(|_| link.sender.repeat_latest_numbers(|_| true));
    }

    assert_eq!(link.lose_sent_payloads(), 10);
}

#[tokio::test]
async fn batches_to_another_gateway_are_no_gap() {
    let mut link = LossyLink::new();

    link.sender.publish_to_gateway(&parse_gateway_id("g2"), "other".into());
    link.publish("a");

    assert_eq!(link.deliver_sent_payloads(), [batch("a")]);
}

#[tokio::test]
async fn returning_gateway_learns_of_a_loss_during_its_absence() {
    let mut link = LossyLink::new();
    link.publish("a");
    (0..MAX_SILENT_CALLS).for_each(|_| link.sender.repeat_latest_numbers(|_| false));
    assert_eq!(link.lose_sent_payloads(), 1, "an absent gateway must get no repeats");

    link.sender.repeat_latest_numbers(|_| true);

    assert_eq!(link.deliver_sent_payloads(), [gap()]);
}

#[tokio::test]
async fn forgotten_gateway_gets_a_new_series() {
    let mut link = LossyLink::new();
    link.publish("a");
    link.publish("b");
    link.deliver_sent_payloads();
    (0..=MAX_SILENT_CALLS).for_each(|_| link.sender.repeat_latest_numbers(|_| false));
    assert!(link.sender.series_by_gateway.lock().is_empty());

    link.publish("c");
    link.lose_sent_payloads();
    link.publish("d");

    assert_eq!(link.deliver_sent_payloads(), [gap(), batch("d")]);
}

proptest! {
    #[test]
    fn arbitrary_bytes_decode_or_fail_cleanly(bytes in prop::collection::vec(0..20u8, 0..60)) {
        if let Some(numbered) = NumberedBatch::decode(bytes.clone().into()) {
            numbered.parse_sender();
            prop_assert!(bytes.ends_with(&numbered.batch.unwrap_or_default()));
        }
    }
}
