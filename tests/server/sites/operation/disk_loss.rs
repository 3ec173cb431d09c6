//! Tests that `serve` and `doctor` warn until a lost disk would leave a usable backup. A browser test
//! shows the same warnings in Health.

use frontdesk_desk_store::s3::test_server::TestS3Server;
use frontdesk_tests::binary_paths::frontdesk_command;
use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::process::{TestProcess, expect_success};
use serde_json::Value;
use std::fs;
use std::path::Path;
use std::process::Command;

const SITE_SETTINGS: &str = r#"
    serve = { domain = "support.shop.example", behind_proxy = true }
    assistant.enabled = false
    desk.setup = { admin_email = "kim@shop.example", admin_password = "kettle marmot violin" }"#;
/// The setting that the advice of each risk names.
const BACKUPS: &str = "backup.folder";
const KEY: &str = "backup.saved_key_id";
const LOG: &str = "desk.erasure_log";

fn command_on_data(folder: &Path, arguments: &[&str]) -> Command {
    let mut command = frontdesk_command();
    command.current_dir(folder).args(arguments).args(["--data", "data"]);
    command
}

fn list_named_settings(text: &str) -> Vec<&'static str> {
    [BACKUPS, KEY, LOG].into_iter().filter(|setting| text.contains(setting)).collect()
}

/// Starts a server with these settings. `doctor` gets none, as in a shell beside a container.
async fn expect_risks(folder: &Path, settings: &str, key: Option<&str>, expected: &[&str]) {
    let file = format!("{SITE_SETTINGS}\n{settings}");
    fs::write(folder.join("frontdesk.toml"), file).expect("cannot write the settings");
    let arguments = ["serve", "--config", "frontdesk.toml", "--listen", "127.0.0.1:0"];
    let mut serve = command_on_data(folder, &arguments);
    let server =
        TestProcess::start(serve.envs(key.map(|key| ("FRONTDESK_ENCRYPTION__SECRET", key))));

    wait_until(format!("the start asks for {expected:?} with {settings}"), || async {
        let output = server.output_lines().join("\n");
        let (_, after_addresses) = output.split_once("  Data  ")?;
        (list_named_settings(after_addresses) == expected).then_some(())
    })
    .await;

    let verdict = if expected.is_empty() { "ok" } else { "warn" };
    let findings = wait_until(format!("doctor says {verdict} with {settings}"), || async {
        let output = command_on_data(folder, &["doctor", "-o", "json"]).output();
        let output = output.expect("cannot run doctor");
        let findings: Vec<Value> = serde_json::from_slice(&output.stdout).expect("no JSON");
        let backup = findings.iter().find(|finding| finding["check"] == "backup")?;
        let is_made = backup["detail"].to_string().contains(" old");
        let is_final = is_made || settings.contains("enabled = false");
        (is_final && backup["verdict"] == verdict).then_some(findings)
    })
    .await;
    let warnings = findings.iter().filter(|finding| finding["check"] == "lost disk");
    let warnings = String::from_iter(warnings.map(Value::to_string));
    assert_eq!(list_named_settings(&warnings), expected, "{settings}");
}

#[tokio::test(flavor = "multi_thread")]
async fn warnings_last_until_backups_key_and_erasure_log_have_left_the_disk() {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    let store = TestS3Server::start().unwrap();
    let s3 = serde_json::to_string(&store.settings("shop/backups")).unwrap().replace("\":", "\"=");
    let bucket = format!("backup.s3 = {s3}");

    expect_risks(folder, "", None, &[BACKUPS, KEY, LOG]).await;
    expect_risks(folder, r#"backup.folder = "beside""#, None, &[BACKUPS, KEY, LOG]).await;

    let key = fs::read_to_string(folder.join("data/encryption-key")).unwrap();
    let key = key.trim();
    let status =
        expect_success(command_on_data(folder, &["encryption", "status"]).output().unwrap());
    let active = status.lines().find(|line| line.contains("active")).unwrap();
    let key_id = active.split_whitespace().next().unwrap();
    let cases: [(String, Option<&str>, &[&str]); 7] = [
        (format!("backup.saved_key_id = '{key_id}'"), None, &[]),
        ("backup.saved_key_id = 'earlier'".into(), None, &[KEY]),
        (String::new(), Some(key), &[]),
        (format!("encryption.secret = '{key}'"), None, &[KEY]),
        ("encryption.secret_file = 'data/encryption-key'".into(), None, &[KEY]),
        ("desk.erasure_log.folder = 'log'".into(), Some(key), &[LOG]),
        ("backup.enabled = false".into(), Some(key), &[BACKUPS]),
    ];
    for (setting, key, expected) in cases {
        expect_risks(folder, &format!("{bucket}\n{setting}"), key, expected).await;
    }
}
