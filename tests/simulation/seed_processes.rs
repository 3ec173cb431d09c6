//! Runs each seed of a test in its own process, so that a run depends only on its seed.
//!
//! `SIM_SEED=n` runs only that seed, in this process. `SIM_SEED_COUNT=n` sets the number of seeds
//! of each kind, and `SIM_FIRST_SEED=n` the first one. `SIM_LOG=debug` shows the logs of the
//! simulated processes.

use std::env;
use std::ops::Range;
use std::process::{Command, Stdio};
use tracing_subscriber::filter::Targets;
use tracing_subscriber::layer::{Layer as _, SubscriberExt as _};
use tracing_subscriber::util::SubscriberInitExt as _;

/// At least one of this many seeds must find a known bug.
const MAX_SEEDS_PER_BUG: u64 = 11;

fn number_from_environment(name: &str) -> Option<u64> {
    env::var(name)
        .ok()
        .map(|text| text.parse().unwrap_or_else(|_| panic!("{name} is not a number: {text}")))
}

fn seeds_to_run(count: u64) -> Range<u64> {
    let first_seed = number_from_environment("SIM_FIRST_SEED").unwrap_or(1);
    first_seed..first_seed + number_from_environment("SIM_SEED_COUNT").unwrap_or(count)
}

/// The path of the calling test within this crate. The test harness names each thread after it.
fn calling_test_path() -> String {
    std::thread::current().name().expect("the test's thread has no name").to_owned()
}

/// Runs the calling test once for each seed. `simulate` returns the broken promises.
#[track_caller]
pub(crate) fn assert_seeds_pass(count: u64, simulate: impl Fn(u64) -> Vec<String>) {
    if let Some(seed) = number_from_environment("SIM_SEED") {
        show_logs_if_wanted();
        let broken = simulate(seed);
        assert!(broken.is_empty(), "seed {seed} breaks a promise:\n{}", broken.join("\n"));
        return;
    }

    let test_path = calling_test_path();
    for seed in seeds_to_run(count) {
        let (passed, output) = run_seed_in_own_process(&test_path, seed);
        let repeat_command = format!("SIM_SEED={seed} make test ONLY={test_path}");
        assert!(passed, "seed {seed} breaks a promise; to repeat: {repeat_command}\n{output}");
    }
}

/// For a bug: at least one seed must break this promise.
#[track_caller]
pub(crate) fn assert_some_seed_breaks(promise: &str, simulate: impl Fn(u64) -> Vec<String>) {
    if number_from_environment("SIM_SEED").is_some() {
        return assert_seeds_pass(1, simulate);
    }
    let finding_seed = seeds_to_run(MAX_SEEDS_PER_BUG).find(|seed| {
        let (passed, output) = run_seed_in_own_process(&calling_test_path(), *seed);
        !passed && output.contains(promise)
    });
    assert!(finding_seed.is_some(), "no seed finds that the bug breaks {promise}");
}

fn show_logs_if_wanted() {
    if let Ok(filter) = env::var("SIM_LOG") {
        let filter: Targets = filter.parse().expect("SIM_LOG is not a valid log filter");
        let lines = tracing_subscriber::fmt::layer().with_ansi(false);
        tracing_subscriber::registry().with(lines.with_filter(filter)).init();
    }
}

/// The line with `prefix` that a run prints.
pub(crate) fn run_and_read_line(test_path: &str, seed: u64, prefix: &str) -> String {
    let (_, output) = run_seed_in_own_process(test_path, seed);
    let line = output.lines().find(|line| line.contains(prefix));
    line.unwrap_or_else(|| panic!("the run printed no summary:\n{output}")).to_owned()
}

fn run_seed_in_own_process(test_path: &str, seed: u64) -> (bool, String) {
    // Low priority, because other tests depend on real time.
    let mut command = Command::new("nice");
    command
        .args(["-n", "19"])
        .arg(env::current_exe().expect("cannot find the path of the test program"));
    command.args([test_path, "--exact", "--nocapture", "--test-threads=1"]);
    command.env("SIM_SEED", seed.to_string()).stdin(Stdio::null());
    let output = command.output().expect("cannot run the test program again");
    let printed = [output.stdout, output.stderr].concat();
    let printed = String::from_utf8_lossy(&printed).into_owned();
    assert!(printed.contains("running 1 test"), "{test_path} is not a test:\n{printed}");
    (output.status.success(), printed)
}
