//! Runs the real load-test program and reads its result. Most tests of the whole program rely on
//! its audit.

use crate::binary_paths;
use crate::process::TestProcess;
use frontdesk_loadtest::results::RunResult;
use std::process::Command;
use std::time::Duration;
use tempfile::TempDir;

/// A running load test with its files.
pub struct LoadTest {
    folder: TempDir,
    process: TestProcess,
}

impl LoadTest {
    /// Starts a scenario that is given as text. `ready_json` is the server's ready message.
    pub fn start_scenario(ready_json: &str, targets: &[&str], scenario: &str) -> Self {
        Self::start_scenario_with(ready_json, targets, scenario, &[], &[])
    }

    /// The same with additional arguments and environment variables.
    pub fn start_scenario_with(
        ready_json: &str,
        targets: &[&str],
        scenario: &str,
        extra_arguments: &[&str],
        env_variables: &[(&str, &str)],
    ) -> Self {
        let folder = tempfile::tempdir().expect("cannot create a temporary folder");
        let scenario_path = folder.path().join("scenario.toml");
        std::fs::write(&scenario_path, scenario).expect("cannot write the file");
        let accounts_path = folder.path().join("accounts.json");
        std::fs::write(&accounts_path, ready_json).expect("cannot write the file");
        let mut command = Command::new(binary_paths::loadtest_binary_path());
        command.arg("run").arg(scenario_path);
        for target in targets {
            command.args(["--target", target]);
        }
        command.arg("--accounts").arg(accounts_path);
        command.arg("--json").arg(folder.path().join("out.json"));
        command.args(extra_arguments).envs(env_variables.iter().copied());
        Self { process: TestProcess::start(&mut command), folder }
    }

    /// The process of the load-test program.
    pub fn process(&self) -> &TestProcess {
        &self.process
    }

    /// Waits for the end and returns the result. Panics when the exit status does not match it.
    pub fn wait_for_result(mut self, timeout: Duration) -> RunResult {
        let status =
            self.process.wait_for_exit(timeout).code().expect("the program was ended by a signal");
        let result = std::fs::read_to_string(self.folder.path().join("out.json"));
        let result = result.unwrap_or_else(|e| {
            panic!(
                "the load test wrote no result ({e}); exit status {status}:\n{}",
                self.process.recent_output()
            )
        });
        let result: RunResult =
            RunResult::from_json(&result).expect("the result does not match its schema");
        assert_eq!(
            i32::from(result.exit_status),
            status,
            "the exit status differs from the one in the result"
        );
        assert_eq!(result.exit_status, result.verdict.exit_status(), "status and verdict differ");
        result
    }
}
