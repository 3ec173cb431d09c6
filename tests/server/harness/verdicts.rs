//! Tests verdicts other than violations: passed, too slow, and invalid.

use crate::server::harness::fault_injector::ProxyFault;
use crate::server::harness::fault_proxy::FaultProxy;
use crate::server::harness::{
    RUN_TIMEOUT, assert_verdict, run_scenario, run_with_arguments, start_server,
};
use frontdesk_loadtest::results::RunVerdict;
use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::load_test::LoadTest;
use std::time::Duration;
use tokio::time::sleep;

/// These tests check functions and not speed, because the machine also runs other tests.
const FUNCTION_TEST_PURPOSE: &str = r#"purpose = "function""#;

/// A scenario with a few conversations over this transport.
fn small_scenario(transport: &str, extra_settings: &str) -> String {
    format!(
        r#"
        name = "small"
        seed = 7
        {extra_settings}
        [agents]
        count = 2
        [conversation]
        messages_per_second = 4
        message_bytes = 96
        [transports]
        visitors = {{ {transport} = 1 }}
        agents = {{ {transport} = 1 }}
        [[phases]]
        kind = "steady"
        seconds = 5
        conversations = 3
        "#
    )
}

/// A scenario with a few conversations that checks functions.
pub(crate) fn small_function_scenario() -> String {
    small_scenario("ws-proto", FUNCTION_TEST_PURPOSE)
}

#[tokio::test(flavor = "multi_thread")]
async fn healthy_server_passes_on_every_transport() {
    let server = start_server().await;
    for transport in ["ws-proto", "ws-json", "grpc"] {
        let scenario = small_scenario(transport, FUNCTION_TEST_PURPOSE);
        let result = run_scenario(&server, &server.gateway_address(), &scenario);
        assert_verdict(&result, RunVerdict::Passed);
        let audit = &result.audit;
        assert_eq!(audit.conversations_read, 3, "{transport}");
        assert!(audit.messages_read > 3 && audit.violations.is_empty(), "{transport}: {audit:?}");
        assert!(result.counters["delivered"] > 0, "{transport}: {:?}", result.counters);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn smoke_scenario_passes_with_one_or_several_workers() {
    let server = start_server().await;
    let scenario = include_str!("../../../loadtest/scenarios/smoke.toml");
    for workers in ["1", "3"] {
        let result = run_with_arguments(&server, scenario, &["--workers", workers]);
        assert_verdict(&result, RunVerdict::Passed);
        assert_eq!(result.worker_count.to_string(), workers);
        // The plan does not depend on the number of workers. The counter `started` cannot show that,
        // because it leaves out a start that a busy server answers after the measured period.
        assert_eq!(result.audit.conversations_read, 10);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn run_through_proxy_without_fault_passes() {
    let server = start_server().await;
    let proxy = FaultProxy::start(server.listen_address(), ProxyFault::None).await;
    let scenario = small_scenario("ws-proto", FUNCTION_TEST_PURPOSE);
    let result = run_scenario(&server, &proxy.address, &scenario);
    assert_verdict(&result, RunVerdict::Passed);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_slow_server_misses_its_threshold() {
    let delay = Duration::from_millis(30);
    let server = start_server().await;
    let proxy = FaultProxy::start(server.listen_address(), ProxyFault::DelayFrames(delay)).await;
    let threshold = r#"thresholds = ["receipt.p99 < 20ms", "ack.p50 < 60s"]"#;
    let scenario = small_scenario("ws-proto", &format!("{FUNCTION_TEST_PURPOSE}\n{threshold}"));
    let result = run_scenario(&server, &proxy.address, &scenario);
    assert_verdict(&result, RunVerdict::Failed);
    let [receipt, ack] = result.thresholds.as_slice() else { panic!("{:?}", result.thresholds) };
    assert_eq!((receipt.threshold.as_str(), receipt.met), ("receipt.p99 < 20ms", false));
    let measured = receipt.measured.expect("the threshold was not measured");
    assert!(measured >= delay.as_secs_f64() * 1e3, "the threshold measured only {measured} ms");
    assert!(ack.met, "{ack:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn frozen_load_generator_makes_run_invalid() {
    let server = start_server().await;
    let proxy = FaultProxy::start(server.listen_address(), ProxyFault::None).await;
    let target = proxy.address.to_string();
    let scenario = small_scenario("ws-proto", "");
    let run = LoadTest::start_scenario(server.ready_json(), &[&target], &scenario);
    wait_until("messages flow", async || proxy.injector.lock().victim.clone()).await;

    run.process().send_signal("STOP");
    sleep(Duration::from_secs(2)).await;
    run.process().send_signal("CONT");
    let result = run.wait_for_result(RUN_TIMEOUT);
    assert_eq!(result.exit_status, 5, "{:?}", result.reasons);
    assert_eq!(result.verdict, RunVerdict::Invalid);
    assert!(result.audit.violations.is_empty(), "{:?}", result.audit);

    // The reason must be that messages were sent late.
    let longest_delay_us = result.latencies["send_delay"].max_us;
    assert!(longest_delay_us >= 1_000_000, "messages were at most {longest_delay_us} µs late");
}
