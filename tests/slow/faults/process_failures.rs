//! Tests the behaviour of a cluster when a process fails.

use crate::cluster::{
    assert_passed, read_shipped_scenario, run_scenario, start_cluster, start_nodes,
};

/// Runs the shipped scenario: owners, gateways, the leader, the broker and the database fail in
/// turn. No message is lost and no client receives an error.
#[tokio::test(flavor = "multi_thread")]
async fn cluster_survives_the_failure_of_every_part() {
    let cluster = start_cluster().await.allow_fault_warnings();
    let result = run_scenario(&cluster, &read_shipped_scenario("cluster-faults.toml"), 120);
    assert_passed(&result);
    assert_eq!(result.faults.len(), 8, "the run must cause all faults");
    cluster.stop();
}

/// The same faults, but each process that fails takes a voter, a gateway and shards of all roles
/// with it.
#[tokio::test(flavor = "multi_thread")]
async fn nodes_survive_the_failure_of_every_part() {
    let cluster = start_nodes().await.allow_fault_warnings();
    let scenario = read_shipped_scenario("cluster-faults.toml")
        .replace("sessions-", "node-")
        .replace("gateway-1", "node-3")
        // The clients of the frozen node's gateway wait for it, because their connections stay open.
        .replace("recovery.freeze-owner < 8s", "recovery.freeze-owner < 13s")
        // Their backlog must not count as the normal rate before the next fault.
        .replace("at_seconds = 25", "at_seconds = 22")
        // The leader's node also owns shards, so the limit is that for a killed owner.
        .replace("recovery.kill-leader < 5s", "recovery.kill-leader < 8s");
    let result = run_scenario(&cluster, &scenario, 120);
    assert_passed(&result);
    assert_eq!(result.faults.len(), 8, "the run must cause all faults");
    cluster.stop();
}

/// Without a quorum no new chats are assigned, but open ones continue. Afterwards all waiting
/// visitors are served.
#[tokio::test(flavor = "multi_thread")]
async fn open_chats_continue_without_quorum() {
    let cluster = start_cluster().await.allow_fault_warnings();
    let result = run_scenario(&cluster, QUORUM_LOSS_SCENARIO, 45);
    assert_passed(&result);
    let started = result.counters["started"];
    let assigned = result.counters["assigned"];
    assert!(assigned >= started, "only {assigned} of {started} conversations were assigned");
    cluster.stop();
}

const QUORUM_LOSS_SCENARIO: &str = r#"
name = "quorum-lost"
description = "Two of three voters freeze while conversations continue."
purpose = "function"
seed = 1
new_connections_per_second = 50
thresholds = ["rejected.count == 0", "reopened.count >= 4"]

[[phases]]
kind = "steady"
seconds = 45
conversations = 20

[agents]
count = 4
work_in_inbox = true

[conversation]
messages_per_second = 2.0
message_bytes = 100

[[faults]]
name = "no-quorum"
at_seconds = 12
command = "$LOADTEST_SIGNAL stop presence-1 presence-2; sleep 12; $LOADTEST_SIGNAL cont presence-1 presence-2"
"#;
