//! Tests baselines: learning from three runs, comparing, and refusing results that do not match.

use crate::server::harness::verdicts::small_function_scenario;
use crate::server::harness::{run_scenario, start_loadtest, start_server};
use frontdesk_loadtest::results::{LatencyDistribution, RunResult};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// Time limit for a comparison.
const COMPARISON_TIMEOUT: Duration = Duration::from_secs(20);

fn write_result(folder: &Path, name: &str, result: &RunResult) -> PathBuf {
    let path = folder.join(name);
    std::fs::write(&path, result.to_json()).expect("cannot write the file");
    path
}

/// Runs a command with files. Returns its exit status and its output.
fn run_loadtest_command(command: &str, files: &[&Path]) -> (i32, String) {
    let files = files.iter().map(|path| path.to_str().expect("the path is not UTF-8"));
    let arguments: Vec<&str> = [command].into_iter().chain(files).collect();
    let mut process = start_loadtest(&arguments);
    let status = process
        .wait_for_exit(COMPARISON_TIMEOUT)
        .code()
        .expect("the program was ended by a signal");
    (status, process.recent_output())
}

/// The same result with latencies that are three times as long.
fn with_tripled_latencies(result: &RunResult) -> RunResult {
    let mut slower = result.clone();
    slower.run_id = "slower".to_owned();
    for latency in slower.latencies.values_mut() {
        let mut histogram = LatencyDistribution::new_histogram();
        for value in latency.to_histogram().expect("cannot decode the histogram").iter_recorded() {
            let count = value.count_at_value();
            histogram
                .record_n(value.value_iterated_to() * 3, count)
                .expect("cannot record the latency");
        }
        *latency = LatencyDistribution::from_histogram(&histogram);
    }
    slower
}

#[tokio::test(flavor = "multi_thread")]
async fn comparison_finds_regression_and_rejects_other_scenarios() {
    let server = start_server().await;
    let result = run_scenario(&server, &server.gateway_address(), &small_function_scenario());
    let folder = tempfile::tempdir().expect("cannot create a temporary folder");
    let runs: Vec<PathBuf> = (1..=3)
        .map(|n| {
            let run = RunResult { run_id: format!("{n:08x}"), ..result.clone() };
            write_result(folder.path(), &format!("{n}.json"), &run)
        })
        .collect();
    let base = folder.path().join("base.json");
    let out = PathBuf::from(format!("--out={}", base.display()));

    let (status, output) = run_loadtest_command("baseline", &[&runs[0], &runs[1], &out]);
    assert_eq!(status, 1, "a baseline needs three runs: {output}");
    let (status, output) = run_loadtest_command("baseline", &[&runs[0], &runs[1], &runs[2], &out]);
    assert_eq!(status, 0, "{output}");
    let (status, output) = run_loadtest_command("compare", &[&base, &runs[0]]);
    assert_eq!(status, 0, "{output}");
    let slower_result =
        write_result(folder.path(), "slower.json", &with_tripled_latencies(&result));
    let (status, output) = run_loadtest_command("compare", &[&base, &slower_result]);
    assert_eq!(status, 3, "{output}");
    let mut other_result = result.clone();
    other_result.scenario.digest = "0".repeat(16);
    let other_path = write_result(folder.path(), "other.json", &other_result);
    let (status, output) = run_loadtest_command("compare", &[&base, &other_path]);
    assert_eq!(status, 1, "{output}");
    assert!(output.contains("scenario"), "{output}");
    let (status, output) = run_loadtest_command("compare", &[&runs[0], &runs[1]]);
    assert_eq!(status, 1, "a single result must not be accepted as a baseline: {output}");
}
