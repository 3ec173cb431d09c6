//! Tests with servers that crash, freeze or start late.

use super::{GATEWAY_KEY, TestGateway, connect_bus, connect_bus_with_key, start_live_gateway};
use crate::conformance::parse_gateway_id;
use crate::redis_bus::message_mac::ChannelMacKey;
use crate::testing::RedisServer;
use crate::{Bus, GatewayRouteStatus, NumberedBus, PublishOutcome, SubscriptionItem};
use bytes::Bytes;
use frontdesk_core::cluster::delivery_key::DeliveryKey;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// Checks that the gateway receives `Lagged` and then new batches.
async fn check_delivery_recovers(bus: &crate::RedisBus, gateway: &mut TestGateway) {
    gateway.wait_until_live_is(true).await;
    gateway.receive_until_lagged().await;
    gateway.expect_delivery(bus, "a").await;
}

#[tokio::test]
async fn bus_recovers_after_server_restart() {
    let (mut server, bus, mut gateway) = start_live_gateway().await;
    server.kill();
    gateway.wait_until_live_is(false).await;
    gateway.publish_until_outcome(&bus, "lost", PublishOutcome::BusUnavailable).await;
    server.restart();
    check_delivery_recovers(&bus, &mut gateway).await;
}

#[tokio::test]
async fn replica_counts_as_unavailable_until_it_is_the_master_again() {
    let (server, bus, mut gateway) = start_live_gateway().await;
    let new_master = RedisServer::start();
    server.run_command::<()>(&["ACL", "SETUSER", "default", "-role", "-info"]).unwrap();

    let port = new_master.port().to_string();
    server.run_command::<()>(&["REPLICAOF", "127.0.0.1", &port]).unwrap();
    gateway.wait_until_live_is(false).await;
    gateway.publish_until_outcome(&bus, "lost", PublishOutcome::BusUnavailable).await;

    server.run_command::<()>(&["REPLICAOF", "NO", "ONE"]).unwrap();
    check_delivery_recovers(&bus, &mut gateway).await;
}

#[tokio::test]
async fn messages_without_the_gateways_key_are_dropped() {
    let (server, bus, mut gateway) = start_live_gateway().await;
    let forger = connect_bus_with_key(&server.settings(), DeliveryKey::from_bytes([2; 32]));
    gateway.publish_until_outcome(&forger, "forged", PublishOutcome::Accepted).await;
    // When the forger's own probe has returned, Redis has passed on its earlier message.
    TestGateway::subscribe_until_live(&forger, "g2").await;
    gateway.publish_until_outcome(&bus, "real", PublishOutcome::Accepted).await;
    loop {
        if let SubscriptionItem::Batch(batch) = gateway.receive_next().await {
            break assert_eq!(batch, "real");
        }
    }
}

#[tokio::test]
async fn frozen_server_is_detected_despite_open_connections() {
    let server = RedisServer::start();
    let bus = NumberedBus::new(Arc::new(connect_bus(&server.settings())), parse_gateway_id("s1"));
    let mut gateway = TestGateway::subscribe_until_live(&bus, "g1").await;

    server.pause();
    gateway.wait_until_live_is(false).await;
    gateway.publish_until_outcome(&bus, "lost", PublishOutcome::BusUnavailable).await;
    server.resume();
    gateway.wait_until_live_is(true).await;
    gateway.publish_until_outcome(&bus, "a", PublishOutcome::Accepted).await;

    // The loss is a gap, or `Lagged` if the gateway had to subscribe again.
    while let SubscriptionItem::Batch(batch) = gateway.receive_next().await {
        assert_ne!(batch, "a", "the batch has arrived before the loss was reported");
    }
    gateway.expect_delivery(&bus, "b").await;
}

#[tokio::test]
async fn bus_starts_while_redis_is_down() {
    let mut server = RedisServer::start();
    server.kill();
    let bus = connect_bus(&server.settings());
    let mut gateway = TestGateway::subscribe(&bus, "g1");
    assert_eq!(gateway.publish_to_self(&bus, "lost"), PublishOutcome::BusUnavailable);
    server.restart();
    check_delivery_recovers(&bus, &mut gateway).await;
}

/// The gateway's own connection never fails, so only the numbers can reveal the loss.
#[tokio::test]
async fn reconnected_publisher_causes_a_gap_before_its_next_batch() {
    let server = RedisServer::start();
    let sender = parse_gateway_id("s1");
    let publishing_bus =
        NumberedBus::new(Arc::new(connect_bus(&server.settings())), sender.clone());
    let subscribed_bus =
        NumberedBus::new(Arc::new(connect_bus(&server.settings())), parse_gateway_id("g1"));
    let mut gateway = TestGateway::subscribe_until_live(&subscribed_bus, "g1").await;
    gateway.expect_delivery(&publishing_bus, "a").await;
    disconnect_publishers(&server, &gateway, &publishing_bus).await;
    gateway.publish_until_outcome(&publishing_bus, "b", PublishOutcome::Accepted).await;

    let mut previous_item = SubscriptionItem::Lagged;
    loop {
        let item = gateway.receive_next().await;
        if item == SubscriptionItem::Batch("b".into()) {
            break assert_eq!(previous_item, SubscriptionItem::Gap(sender));
        }
        previous_item = item;
    }
}

/// Closes the publishing connections until a publish is refused.
async fn disconnect_publishers(server: &RedisServer, gateway: &TestGateway, bus: &dyn Bus) {
    let start = Instant::now();
    loop {
        server.run_command::<()>(&["CLIENT", "KILL", "TYPE", "normal"]).unwrap();
        for _ in 0..50 {
            if gateway.publish_to_self(bus, "lost") == PublishOutcome::BusUnavailable {
                return;
            }
            tokio::task::yield_now().await;
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
        assert!(start.elapsed() < super::TEST_DEADLINE, "no publish was refused");
    }
}

#[tokio::test]
async fn slow_gateway_gets_lagged_and_stays_connected() {
    let (_server, bus, mut gateway) = start_live_gateway().await;
    // 96 MiB: more than Redis holds for a subscriber, and more than may wait here.
    let large = Bytes::from(vec![0; 512 * 1024]);
    for _ in 0..192 {
        while bus.publish_to_gateway(&gateway.id, large.clone()) != PublishOutcome::Accepted {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
        // Otherwise the publisher's queue would overflow before the gateway's.
        let is_waiting =
            |route: &GatewayRouteStatus| route.direction == "outgoing" && route.waiting_batches > 0;
        while bus.list_route_statuses().iter().any(is_waiting) {
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
    }
    gateway.receive_until_lagged().await;
    gateway.expect_delivery(&bus, "a").await;
}

#[tokio::test]
async fn unknown_message_is_treated_as_loss() {
    let (server, bus, mut gateway) = start_live_gateway().await;
    let signed = ChannelMacKey::derive(&GATEWAY_KEY, "frontdesk:g1").append_mac(b"hello".to_vec());
    let unknown_message: [&[u8]; 3] = [b"SPUBLISH", b"frontdesk:g1", &signed];
    server.run_command::<u64>(&unknown_message).unwrap();
    assert_eq!(gateway.receive_next().await, SubscriptionItem::Lagged);
    assert_eq!(gateway.publish_to_self(&bus, "a"), PublishOutcome::Accepted);
    gateway.receive_until_batch("a").await;
}
