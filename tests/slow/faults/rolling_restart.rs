//! Tests a deployment: every process is replaced in turn, under load.

use crate::cluster::{
    TIME_BESIDE_PHASES, assert_passed, start_cluster, steady_scenario, wait_for_steady_chats,
};
use frontdesk_tests::load_test::LoadTest;
use std::time::Duration;

const RUN_SECONDS: u64 = 100;

#[tokio::test(flavor = "multi_thread")]
async fn every_process_may_be_replaced_under_load() {
    let cluster = start_cluster().await.allow_fault_warnings();
    let load = LoadTest::start_scenario(
        cluster.ready_json(),
        &cluster.gateway_urls(),
        &steady_scenario("rolling-restart", RUN_SECONDS)
            .replace("[agents]", "[agents]\nwork_in_inbox = true"),
    );

    wait_for_steady_chats(&cluster).await;
    let databases = ["postgres", "redis"];
    for process in cluster.processes().iter().filter(|m| !databases.contains(&m.kind.as_str())) {
        cluster.send_signal("term", &[&process.name]);
        cluster.wait_for_restart(process).await;
    }
    assert_passed(&load.wait_for_result(Duration::from_secs(RUN_SECONDS) + TIME_BESIDE_PHASES));
    cluster.stop();
}
