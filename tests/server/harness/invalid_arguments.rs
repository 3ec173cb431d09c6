//! Tests that invalid arguments and scenarios are refused with status 1 and a reason before any
//! load is created.

use crate::server::harness::{RUN_TIMEOUT, start_loadtest};

/// Runs the program and returns its error message.
fn run_command_expecting_rejection(arguments: &[&str]) -> String {
    let mut process = start_loadtest(arguments);
    let status = process.wait_for_exit(RUN_TIMEOUT);
    assert_eq!(status.code(), Some(1), "{arguments:?}: {}", process.recent_output());
    process.recent_output()
}

/// Writes a scenario to a file.
fn write_scenario_file(text: &str) -> (tempfile::TempDir, String) {
    let folder = tempfile::tempdir().expect("cannot create a temporary folder");
    let path = folder.path().join("scenario.toml");
    std::fs::write(&path, text).expect("cannot write the file");
    let path = path.to_str().expect("the path is not UTF-8").to_owned();
    (folder, path)
}

const VALID_SCENARIO: &str = r#"
name = "valid"
[[phases]]
kind = "steady"
seconds = 1
idle_connections = 1
"#;

#[test]
fn unknown_flags_and_commands_are_rejected() {
    let (_folder, path) = write_scenario_file(VALID_SCENARIO);
    assert!(run_command_expecting_rejection(&["run", &path, "--faster"]).contains("--faster"));
    assert!(run_command_expecting_rejection(&["fly"]).contains("fly"));
    run_command_expecting_rejection(&[]);
}

#[test]
fn broken_scenarios_are_rejected_with_their_line() {
    let broken = [
        ("name = ", ":1:"),
        ("name = \"x\"\nphases = []\n", ":2:"),
        (&VALID_SCENARIO.replace("seconds = 1", "seconds = 0"), ":5:"),
        (&VALID_SCENARIO.replace("idle_connections", "conections"), ":6:"),
    ];
    for (text, line) in broken {
        let (_folder, path) = write_scenario_file(text);
        for arguments in [&["check", &path][..], &["run", &path, "--accounts", "none"]] {
            let printed = run_command_expecting_rejection(arguments);
            assert!(printed.contains(line), "{arguments:?}, {text}: {printed}");
        }
    }
    let missing_path = "/nonexistent/scenario.toml";
    assert!(run_command_expecting_rejection(&["check", missing_path]).contains(missing_path));
}

#[test]
fn remote_targets_are_rejected_without_allow_remote() {
    let (folder, path) = write_scenario_file(VALID_SCENARIO);
    let accounts = folder.path().join("accounts.json");
    let text = r#"{"site":"demo","siteKey":"pk_demo","agents":[]}"#;
    std::fs::write(&accounts, text).expect("cannot write the file");
    let accounts = accounts.to_str().expect("the path is not UTF-8");

    // An address reserved for documentation, so no server answers.
    let remote = "http://192.0.2.1:8080";
    let printed = run_command_expecting_rejection(&[
        "run",
        &path,
        "--target",
        remote,
        "--accounts",
        accounts,
    ]);
    assert!(printed.contains(remote) && printed.contains("--allow-remote"), "{printed}");

    // The name of a certificate is refused for a target without TLS.
    let local_target =
        ["run", &path, "--target", "http://127.0.0.1:1", "--tls-name", "chat.example"];
    let printed =
        run_command_expecting_rejection(&[&local_target[..], &["--accounts", accounts]].concat());
    assert!(printed.contains("https://"), "{printed}");
    let invalid_target = ["run", &path, "--target", "nowhere", "--accounts", accounts];
    assert!(run_command_expecting_rejection(&invalid_target).contains("nowhere"));
}

#[test]
fn valid_scenario_is_checked_without_server() {
    let (_folder, path) = write_scenario_file(VALID_SCENARIO);
    let mut process = start_loadtest(&["check", &path]);
    let status = process.wait_for_exit(RUN_TIMEOUT);
    assert!(status.success(), "{}", process.recent_output());
    assert!(process.recent_output().contains("connections"), "{}", process.recent_output());
}
