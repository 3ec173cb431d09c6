//! Tests a deployment: every process is replaced in turn, under load.

use crate::cluster::{
    TIME_BESIDE_PHASES, assert_passed, start_cluster, start_nodes, steady_scenario,
    wait_for_steady_chats,
};
use frontdesk_tests::cluster::TestCluster;
use frontdesk_tests::load_test::LoadTest;
use std::time::Duration;

#[tokio::test(flavor = "multi_thread")]
async fn every_process_may_be_replaced_under_load() {
    replace_every_process(start_cluster().await, 100).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn every_node_may_be_replaced_under_load() {
    replace_every_process(start_nodes().await, 60).await;
}

async fn replace_every_process(cluster: TestCluster, run_seconds: u64) {
    let cluster = cluster.allow_fault_warnings();
    let load = LoadTest::start_scenario(
        cluster.ready_json(),
        &cluster.gateway_urls(),
        &steady_scenario("rolling-restart", run_seconds)
            .replace("[agents]", "[agents]\nwork_in_inbox = true"),
    );

    wait_for_steady_chats(&cluster).await;
    let databases = ["postgres", "redis"];
    for process in cluster.processes().iter().filter(|m| !databases.contains(&m.kind.as_str())) {
        cluster.send_signal("term", &[&process.name]);
        cluster.wait_for_restart(process).await;
    }
    assert_passed(&load.wait_for_result(Duration::from_secs(run_seconds) + TIME_BESIDE_PHASES));
    cluster.stop();
}
