//! Runs the scenario `large-team` with one agent who writes quickly.

use crate::server::harness::{assert_verdict, run_with_arguments};
use frontdesk_loadtest::results::RunVerdict;
use frontdesk_tests::server::ServerOptions;

/// Has no thresholds, because a debug build on a busy machine is slow.
fn quick_scenario() -> String {
    let scenario = include_str!("../../../loadtest/scenarios/large-team.toml");
    let (head, rest) = scenario.split_once("thresholds = [").expect("it has thresholds");
    let (_, tables) = rest.split_once(']').expect("their list ends");
    format!("{head}purpose = \"function\"{tables}")
        .replace("seconds = 260", "seconds = 1")
        .replace("seconds = 60", "seconds = 20")
        .replace("{ from = 30, to = 90 }", "1")
}

#[tokio::test(flavor = "multi_thread")]
async fn small_team_passes_the_audit_and_reports_every_lag() {
    let server = ServerOptions::default().with_extra_agents(2).start_server().await;

    let result = run_with_arguments(&server, &quick_scenario(), &["--agents=1", "--workers=2"]);

    assert_verdict(&result, RunVerdict::Passed);
    for counter in ["started", "resolved", "webhooks", "found"] {
        assert!(result.counters[counter] > 0, "{counter}: {:?}", result.counters);
    }
    for lag in ["list_lag", "webhook_lag", "search_lag"] {
        assert!(result.latencies.contains_key(lag), "{lag}");
    }
}
