//! Runs the common tests, and tests specific to each mode, on one server, a cluster and sentinels.

use super::{
    TestGateway, connect_bus, connect_patient_bus, parse_gateway_id, start_live_gateway,
    within_test_deadline,
};
use crate::redis_bus::connection::RedisConnector;
use crate::testing::{RedisCluster, RedisSentinels, RedisServer};
use crate::{Bus, PublishOutcome, RedisSettings, SubscriptionItem, conformance, read_redis_status};
use std::net::TcpListener;
use std::time::Duration;

#[tokio::test]
async fn single_server_passes_conformance_tests() {
    let server = RedisServer::start();
    conformance::run_conformance_tests(|| connect_patient_bus(&server.settings())).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn single_server_passes_conformance_tests_across_threads() {
    let server = RedisServer::start();
    conformance::run_conformance_tests(|| connect_patient_bus(&server.settings())).await;
}

#[tokio::test]
async fn cluster_passes_conformance_tests() {
    let cluster = RedisCluster::start();
    conformance::run_conformance_tests(|| connect_patient_bus(&cluster.settings())).await;
}

#[tokio::test]
async fn sentinel_setup_passes_conformance_tests() {
    let sentinels = RedisSentinels::start();
    conformance::run_conformance_tests(|| connect_patient_bus(&sentinels.settings())).await;
}

/// Each special character has a meaning in URLs.
const PASSWORD: &str = "p@s/s#w:r%d";

#[tokio::test]
async fn login_accepts_special_characters_and_password_file() {
    let server = RedisServer::start_with_arguments(&["--requirepass", PASSWORD]);
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(file.path(), format!("{PASSWORD}\n")).unwrap();
    let from_settings = RedisSettings { password: Some(PASSWORD.to_owned()), ..server.settings() };
    let from_file =
        RedisSettings { password_file: Some(file.path().to_owned()), ..server.settings() };
    for settings in [from_settings, from_file] {
        let bus = connect_patient_bus(&settings);
        let mut gateway = TestGateway::subscribe_until_live(&bus, "g1").await;
        assert_eq!(gateway.publish_to_self(&bus, "a"), PublishOutcome::Accepted);
        gateway.receive_until_batch("a").await;
    }
}

#[tokio::test]
async fn sentinel_login_uses_its_own_password() {
    let sentinels = RedisSentinels::start();
    sentinels.require_password(PASSWORD);
    let mut settings = sentinels.settings();
    assert!(read_redis_status(&settings).await.is_err());
    settings.sentinel_password = Some(PASSWORD.to_owned());
    let found = read_redis_status(&settings).await.unwrap();
    assert!(!found.is_replica, "{found:?}");
}

#[tokio::test]
async fn rejected_login_counts_as_unavailable_redis() {
    let server = RedisServer::start();
    let mut settings = server.settings();
    settings.username = Some("bus".to_owned());
    settings.password = Some("let me in".to_owned());

    let bus = connect_bus(&settings);
    let mut gateway = TestGateway::subscribe(&bus, "g1");
    let wait_for_rejected_login = async {
        let stats = || server.run_command::<String>(&["INFO", "stats"]).unwrap();
        while stats().contains("acl_access_denied_auth:0") {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    within_test_deadline("a login is refused", wait_for_rejected_login).await;
    let error = read_redis_status(&settings).await.unwrap_err();
    assert!(!error.contains("let me in"), "{error}");
    assert!(!*gateway.subscription.watch_liveness().borrow());
    assert_eq!(gateway.publish_to_self(&bus, "lost"), PublishOutcome::BusUnavailable);

    let user = ["ACL", "SETUSER", "bus", "on", ">let me in", "&*", "+@all"];
    server.run_command::<()>(&user).unwrap();
    gateway.wait_until_live_is(true).await;
    gateway.expect_delivery(&bus, "a").await;
}

#[tokio::test]
async fn channel_prefixes_separate_installations() {
    let server = RedisServer::start();
    let mut settings = server.settings();
    let one = connect_bus(&settings);
    settings.channel_prefix = "other".to_owned();
    let other = connect_bus(&settings);
    let _gateway = TestGateway::subscribe_until_live(&one, "g1").await;
    let stranger = TestGateway {
        id: parse_gateway_id("g1"),
        subscription: other.subscribe_as_gateway(parse_gateway_id("g2")),
    };
    stranger.publish_until_outcome(&other, "a", PublishOutcome::NoSubscriber).await;
}

#[tokio::test]
async fn dropped_bus_ends_subscriptions() {
    let (_server, bus, mut gateway) = start_live_gateway().await;
    drop(bus);
    gateway.wait_until_live_is(false).await;
    assert_eq!(gateway.subscription.recv().await, None::<SubscriptionItem>);
}

#[tokio::test]
async fn subscription_follows_channel_after_cluster_failover() {
    let mut cluster = RedisCluster::start();
    let bus = connect_bus(&cluster.settings());
    let mut gateway = TestGateway::subscribe_until_live(&bus, "g1").await;
    cluster.promote_new_replica("frontdesk:g1");
    // The old master never returns, so the batches arrive through the new one.
    cluster.first_master_of_key("frontdesk:g1").kill();
    gateway.receive_until_lagged().await;
    gateway.wait_until_live_is(true).await;
    gateway.expect_delivery(&bus, "a").await;
}

#[tokio::test]
async fn lost_cluster_node_affects_only_its_channels() {
    let mut cluster = RedisCluster::start();
    // The cluster keeps serving the slots of the remaining nodes.
    cluster.allow_partial_coverage();
    let lost_port = cluster.first_master_of_key("frontdesk:g1").port();
    let is_on_other_node =
        |n: &u32| cluster.first_master_of_key(&format!("frontdesk:g{n}")).port() != lost_port;
    let other = (2..).find(is_on_other_node).expect("all channels are on one node");
    let bus = connect_bus(&cluster.settings());
    let mut first = TestGateway::subscribe_until_live(&bus, "g1").await;
    let mut second = TestGateway::subscribe_until_live(&bus, &format!("g{other}")).await;
    cluster.first_master_of_key("frontdesk:g1").kill();
    first.publish_until_outcome(&bus, "a", PublishOutcome::BusUnavailable).await;
    first.wait_until_live_is(false).await;
    second.expect_delivery(&bus, "b").await;

    cluster.first_master_of_key("frontdesk:g1").restart();
    first.wait_until_live_is(true).await;
    first.expect_delivery(&bus, "c").await;
}

#[tokio::test]
async fn bus_follows_new_master_after_sentinel_failover() {
    let mut sentinels = RedisSentinels::start();
    let bus = connect_bus(&sentinels.settings());
    let mut gateway = TestGateway::subscribe_until_live(&bus, "g1").await;
    sentinels.first_master().kill();
    gateway.wait_until_live_is(false).await;
    gateway.publish_until_outcome(&bus, "a", PublishOutcome::BusUnavailable).await;
    gateway.wait_until_live_is(true).await;
    gateway.receive_until_lagged().await;
    gateway.expect_delivery(&bus, "b").await;
}

#[tokio::test]
async fn silent_first_sentinel_or_cluster_node_is_skipped() {
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    let sentinels = RedisSentinels::start();
    let cluster = RedisCluster::start();
    let mut all_settings = [sentinels.settings(), cluster.settings()];
    all_settings[0].sentinels.insert(0, silent.local_addr().unwrap().to_string());
    all_settings[1].cluster.insert(0, silent.local_addr().unwrap().to_string());

    for settings in all_settings {
        let bus = connect_bus(&settings);
        TestGateway::subscribe_until_live(&bus, "g1").await.expect_delivery(&bus, "a").await;
    }
}

#[tokio::test]
async fn changed_sentinel_password_file_needs_no_restart() {
    let sentinels = RedisSentinels::start();
    sentinels.require_password(PASSWORD);
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(file.path(), "outdated").unwrap();
    let sentinel_password_file = Some(file.path().to_owned());
    let settings = RedisSettings { sentinel_password_file, ..sentinels.settings() };
    let mut connector = RedisConnector::new(settings.to_connection_plan().unwrap().into());
    assert!(connector.open_connection().await.is_err());

    std::fs::write(file.path(), PASSWORD).unwrap();

    assert!(connector.open_connection().await.is_ok());
}
