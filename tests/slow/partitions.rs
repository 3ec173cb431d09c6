//! Breaks the network between processes, with real network namespaces and lost packets. Only
//! root can create them.

use crate::cluster::{EXTRA_AGENT_COUNT, assert_passed, read_shipped_scenario, run_scenario_with};
use frontdesk_tests::binary_paths;
use frontdesk_tests::cluster::TestCluster;

/// Runs the shipped scenario: owners, the leader and a gateway are disconnected in turn. No message
/// is lost or stored twice, and no client receives an error.
#[tokio::test(flavor = "multi_thread")]
async fn cluster_survives_broken_links_between_processes() {
    let cluster = TestCluster::start(&["--namespaces", "--extra-agents", EXTRA_AGENT_COUNT]).await;
    let cluster = cluster.allow_fault_warnings();
    let program = format!("{} cluster", binary_paths::frontdesk_binary_path().display());
    let folder = cluster.data_folder().display().to_string();
    let variables = [("LOADTEST_CLUSTER", program.as_str()), ("LOADTEST_DATA", folder.as_str())];
    let scenario = read_shipped_scenario("cluster-partitions.toml");
    let result = run_scenario_with(&cluster, &scenario, 110, &["--allow-remote"], &variables);
    assert_passed(&result);
    assert_eq!(result.faults.len(), 5, "the run must cause all faults");
    cluster.stop();
}
