//! Tests a whole cluster of real processes with real Redis and PostgreSQL. Processes fail or are
//! replaced while the load-test program sends messages and checks them.

mod assistant;
mod backup;
mod chat_cost;
mod courier_absence;
mod database_owner;
mod desk_database;
mod incoming_email;
pub(crate) mod internal_ports;
mod linearizability;
mod nodes;
mod object_store;
mod open_conversation_limit;
mod operator_commands;
mod presence_founding;
mod reviews;
mod rooms;
mod rules;
mod saved_settings;
mod search;
mod traces;
mod viewing;

use frontdesk_loadtest::results::{RunResult, RunVerdict};
use frontdesk_tests::cluster::TestCluster;
use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::load_test::LoadTest;
use frontdesk_tests::process::expect_success;
use frontdesk_tests::second_cluster::read_setting;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

/// Agents that the scenarios here need.
pub(crate) const EXTRA_AGENT_COUNT: &str = "4";
/// Time that a run needs in addition to its phases: for sign-in, reading back, and delays on a busy
/// machine.
pub(crate) const TIME_BESIDE_PHASES: Duration = Duration::from_secs(120);

/// A cluster with default settings.
pub(crate) async fn start_cluster() -> TestCluster {
    TestCluster::start(&["--extra-agents", EXTRA_AGENT_COUNT]).await
}

/// Three nodes, each with all roles.
pub(crate) async fn start_nodes() -> TestCluster {
    TestCluster::start(&["--nodes", "3", "--extra-agents", EXTRA_AGENT_COUNT]).await
}

/// Twenty chats with two messages per second in total, for `seconds`.
pub(crate) fn steady_scenario(name: &str, seconds: u64) -> String {
    format!(
        r#"
name = "{name}"
description = "Conversations continue while the test changes the cluster."
purpose = "function"
seed = 1
new_connections_per_second = 50
thresholds = ["rejected.count == 0"]

[[phases]]
kind = "steady"
seconds = {seconds}
conversations = 20

[agents]
count = {EXTRA_AGENT_COUNT}

[conversation]
messages_per_second = 2.0
message_bytes = "real-messages"
"#
    )
}

/// Waits until all twenty chats of [`steady_scenario`] have started.
pub(crate) async fn wait_for_steady_chats(cluster: &TestCluster) {
    let twentieth = "events GROUP BY conversation OFFSET 19";
    wait_until("all chats have started", || async { has_rows(cluster, twentieth).then_some(()) })
        .await;
}

pub(crate) fn has_rows(cluster: &TestCluster, source: &str) -> bool {
    run_sql(cluster, &format!("SELECT EXISTS (SELECT FROM {source})")).trim() == "t"
}

/// Returns one line for each row, with `|` between the columns.
pub(crate) fn run_sql(cluster: &TestCluster, sql: &str) -> String {
    let url = read_setting(&cluster.ready_message().settings, "url");
    let output = Command::new("psql").args([&url, "-Atc", sql]).output();
    expect_success(output.expect("cannot run psql"))
}

pub(crate) fn run_scenario(cluster: &TestCluster, scenario: &str, seconds: u64) -> RunResult {
    let signal = cluster.signal_command();
    run_scenario_with(cluster, scenario, seconds, &[], &[("LOADTEST_SIGNAL", &signal)])
}

/// A shipped scenario, changed to check functions instead of speed. It may then pass although the
/// generator sends messages late, because this machine also runs other tests. Lost or refused
/// messages and slow recovery still fail the run.
pub(crate) fn read_shipped_scenario(name: &str) -> String {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../loadtest/scenarios");
    let text =
        std::fs::read_to_string(folder.join(name)).expect("cannot read the shipped scenario");
    assert!(!text.contains("\npurpose = "), "{name} already has a purpose");
    text.replacen("seed = ", "purpose = \"function\"\nseed = ", 1)
}

/// The same, with additional arguments and environment variables.
pub(crate) fn run_scenario_with(
    cluster: &TestCluster,
    scenario: &str,
    seconds: u64,
    extra_arguments: &[&str],
    env_variables: &[(&str, &str)],
) -> RunResult {
    let ready_json = cluster.ready_json();
    let gateways = cluster.gateway_urls();
    let load = LoadTest::start_scenario_with(
        ready_json,
        &gateways,
        scenario,
        extra_arguments,
        env_variables,
    );
    load.wait_for_result(Duration::from_secs(seconds) + TIME_BESIDE_PHASES)
}

/// Panics when there was a violation or a missed threshold.
#[track_caller]
pub(crate) fn assert_passed(result: &RunResult) {
    assert_eq!(result.verdict, RunVerdict::Passed, "{:?}", result.reasons);
}
