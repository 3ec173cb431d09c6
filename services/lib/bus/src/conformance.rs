//! Tests that every implementation of the bus must pass.

use crate::{
    Bus, MAX_WAITING_BATCHES, NumberedBus, PublishOutcome, Subscription, SubscriptionItem,
};
use bytes::Bytes;
use frontdesk_core::ids::NodeId;
use std::sync::Arc;
use std::time::Duration;

/// The time limit for a delivery in a test.
const DELIVERY_DEADLINE: Duration = Duration::from_secs(10);
/// The number of publishes after which a bus must report the outcome of the first one.
const MAX_PUBLISH_ATTEMPTS: usize = 500;
/// The pause between these publishes.
const PUBLISH_PAUSE: Duration = Duration::from_millis(20);

/// Runs every test on a new bus. Panics at the first failure.
pub async fn run_conformance_tests<B: Bus>(create_bus: impl Fn() -> B) {
    batches_arrive_in_order(&create_bus()).await;
    batches_reach_only_the_named_gateway(&create_bus()).await;
    wait_for_no_subscriber(&create_bus(), "nobody").await;
    loss_is_reported(&with_numbers(create_bus())).await;
    unreported_gap_never_occurs(&with_numbers(create_bus())).await;
    second_subscription_replaces_first(&create_bus()).await;
    dropped_subscription_unsubscribes(&create_bus()).await;
}

fn with_numbers(bus: impl Bus) -> NumberedBus {
    NumberedBus::new(Arc::new(bus), parse_gateway_id("sender"))
}

/// Repeats the latest numbers while nothing arrives, as the sender's process does.
async fn next_item_with_repeats(
    bus: &NumberedBus,
    subscription: &mut Box<dyn Subscription>,
) -> SubscriptionItem {
    for _ in 0..MAX_PUBLISH_ATTEMPTS {
        match tokio::time::timeout(PUBLISH_PAUSE, subscription.recv()).await {
            Ok(item) => return item.expect("the subscription ended"),
            Err(_) => bus.repeat_latest_numbers(|_| true),
        }
    }
    panic!("received nothing within {MAX_PUBLISH_ATTEMPTS} repeats");
}

pub(crate) fn parse_gateway_id(name: &str) -> NodeId {
    name.parse().expect("not a valid gateway name")
}

fn publish_numbered(bus: &dyn Bus, gateway: &str, n: usize) -> PublishOutcome {
    bus.publish_to_gateway(&parse_gateway_id(gateway), n.to_string().into())
}

async fn expect_batch(subscription: &mut Box<dyn Subscription>, n: usize) {
    assert_eq!(next_item(subscription).await, Some(SubscriptionItem::Batch(n.to_string().into())));
}

fn batch_number(batch: &Bytes) -> usize {
    std::str::from_utf8(batch).expect("not UTF-8").parse().expect("not a number")
}

async fn next_item(subscription: &mut Box<dyn Subscription>) -> Option<SubscriptionItem> {
    tokio::time::timeout(DELIVERY_DEADLINE, subscription.recv())
        .await
        .expect("received nothing within 10 s")
}

/// Waits until published batches arrive. A new subscription may receive `Lagged` first.
async fn wait_until_live(subscription: &mut Box<dyn Subscription>) {
    let mut live = subscription.watch_liveness();
    let waited = tokio::time::timeout(DELIVERY_DEADLINE, live.wait_for(|live| *live)).await;
    waited.expect("not live within 10 s").expect("the subscription was dropped");
    // A timeout of zero still polls once.
    while let Ok(received) = tokio::time::timeout(Duration::ZERO, subscription.recv()).await {
        assert_eq!(received, Some(SubscriptionItem::Lagged));
    }
}

async fn subscribe_and_wait_until_live(bus: &dyn Bus, gateway: &str) -> Box<dyn Subscription> {
    let mut subscription = bus.subscribe_as_gateway(parse_gateway_id(gateway));
    wait_until_live(&mut subscription).await;
    subscription
}

async fn wait_for_no_subscriber(bus: &dyn Bus, gateway: &str) {
    for _ in 0..MAX_PUBLISH_ATTEMPTS {
        if publish_numbered(bus, gateway, 1) == PublishOutcome::NoSubscriber {
            return;
        }
        tokio::time::sleep(PUBLISH_PAUSE).await;
    }
    panic!("{MAX_PUBLISH_ATTEMPTS} publishes to {gateway}, but none reported a missing subscriber");
}

async fn batches_arrive_in_order(bus: &dyn Bus) {
    let mut subscription = subscribe_and_wait_until_live(bus, "g1").await;
    for n in 0..1_000 {
        assert_eq!(publish_numbered(bus, "g1", n), PublishOutcome::Accepted);
    }
    for n in 0..1_000 {
        expect_batch(&mut subscription, n).await;
    }
}

async fn batches_reach_only_the_named_gateway(bus: &dyn Bus) {
    let mut one = subscribe_and_wait_until_live(bus, "g1").await;
    let mut two = subscribe_and_wait_until_live(bus, "g2").await;
    publish_numbered(bus, "g1", 1);
    publish_numbered(bus, "g2", 2);
    expect_batch(&mut one, 1).await;
    expect_batch(&mut two, 2).await;
}

async fn loss_is_reported(bus: &NumberedBus) {
    let mut subscription = subscribe_and_wait_until_live(bus, "g1").await;
    // The slower end decides where batches are lost, so this sends more than both ends can hold.
    let mut n = 0;
    while n < 4 * MAX_WAITING_BATCHES && publish_numbered(bus, "g1", n) == PublishOutcome::Accepted
    {
        n += 1;
    }

    while let SubscriptionItem::Batch(_) = next_item_with_repeats(bus, &mut subscription).await {}

    // The rest of the flood may displace the first batches after it.
    for later in n + 1.. {
        publish_numbered(bus, "g1", later);
        let item = next_item_with_repeats(bus, &mut subscription).await;
        if matches!(item, SubscriptionItem::Batch(bytes) if batch_number(&bytes) > n) {
            return;
        }
    }
}

/// When batches between two bursts are lost, the gateway must receive a report in their place.
async fn unreported_gap_never_occurs(bus: &NumberedBus) {
    let mut subscription = subscribe_and_wait_until_live(bus, "g1").await;
    for n in 0..2 * MAX_WAITING_BATCHES {
        publish_numbered(bus, "g1", n);
        if n % 64 == 0 {
            tokio::task::yield_now().await;
        }
    }

    let mut expected = 0;
    let mut lagged = false;
    let mut last = 2 * MAX_WAITING_BATCHES;
    loop {
        // The last batch may be lost too, so the check ends with a later one.
        publish_numbered(bus, "g1", last);
        last += 1;

        match next_item_with_repeats(bus, &mut subscription).await {
            SubscriptionItem::Lagged | SubscriptionItem::Gap(_) => lagged = true,
            SubscriptionItem::Batch(bytes) => {
                let n = batch_number(&bytes);
                assert!(
                    n == expected || (lagged && n > expected),
                    "received batch {n} instead of {expected}"
                );
                (expected, lagged) = (n + 1, false);
                if n >= 2 * MAX_WAITING_BATCHES {
                    return;
                }
            }
        }
    }
}

async fn second_subscription_replaces_first(bus: &dyn Bus) {
    let mut first = subscribe_and_wait_until_live(bus, "g1").await;
    let mut second = bus.subscribe_as_gateway(parse_gateway_id("g1"));
    assert_eq!(next_item(&mut first).await, None);
    wait_until_live(&mut second).await;
    publish_numbered(bus, "g1", 1);
    expect_batch(&mut second, 1).await;
}

async fn dropped_subscription_unsubscribes(bus: &dyn Bus) {
    let replaced = subscribe_and_wait_until_live(bus, "g1").await;
    let mut present = bus.subscribe_as_gateway(parse_gateway_id("g1"));
    // Dropping the replaced subscription must not end its successor.
    drop(replaced);
    wait_until_live(&mut present).await;
    assert_eq!(publish_numbered(bus, "g1", 1), PublishOutcome::Accepted);
    expect_batch(&mut present, 1).await;
    drop(present);
    wait_for_no_subscriber(bus, "g1").await;
}
