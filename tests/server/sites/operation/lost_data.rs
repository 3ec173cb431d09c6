//! Tests that a server does not start on parts that do not belong together, and names what it found.

use frontdesk_tests::binary_paths::{frontdesk_command, run_frontdesk};
use frontdesk_tests::deadline::{STEP_TIMEOUT, wait_until};
use frontdesk_tests::process::{TestProcess, expect_success};
use frontdesk_tests::server::{ServerOptions, TestServer};
use std::fs;
use std::path::Path;
use std::process::Command;

/// The error of `frontdesk serve`. After its exit status, systemd does not start it again.
pub(super) fn rejection_of_start(data: &Path, variables: &[(&str, &Path)]) -> String {
    let mut command = frontdesk_command();
    command.args([
        "serve",
        "--domain",
        "shop.example",
        "--behind-proxy",
        "--listen",
        "127.0.0.1:0",
    ]);
    let mut server =
        TestProcess::start(command.envs(variables.iter().copied()).arg("--data").arg(data));
    assert_eq!(server.wait_for_exit(STEP_TIMEOUT).code(), Some(2), "{}", server.recent_output());
    server.recent_output()
}

fn make_backup(server: &TestServer, folder: &Path) -> String {
    fs::create_dir_all(folder).expect("cannot create the folder");
    let backup = folder.join("by-hand").display().to_string();
    expect_success(server.run_on_data(&["ctl", "backup", &backup]));
    backup
}

#[tokio::test(flavor = "multi_thread")]
async fn server_without_its_databases_is_no_new_installation() {
    let mut server = TestServer::start().await;
    let data = server.data_folder().to_owned();
    let backups = data.join("backups");
    let backup = make_backup(&server, &backups);
    server.terminate();

    for name in ["journal.db", "desk.db"] {
        fs::remove_file(data.join(name)).unwrap();
    }
    assert!(server.doctor_line("data").contains("restore a backup"));
    assert!(rejection_of_start(&data, &[]).contains("by-hand is a backup"));
    let restore = server.run_on_data(&["ctl", "restore", &backup]);
    assert!(String::from_utf8_lossy(&restore.stderr).contains("is not empty"));

    let new_disk = data.with_file_name("new-disk");
    let target = [("FRONTDESK_BACKUP__FOLDER", backups.as_path())];
    assert!(rejection_of_start(&new_disk, &target).contains("frontdesk ctl restore"));
    assert!(!new_disk.exists(), "a restore needs a folder without files");

    fs::remove_dir_all(backups).unwrap();
    assert!(rejection_of_start(&data, &[]).contains("has lost journal.db and desk.db"));
}

#[tokio::test(flavor = "multi_thread")]
async fn killed_restore_prevents_the_start() {
    let server = TestServer::start().await;
    let backup = make_backup(&server, &server.data_folder().with_file_name("backups"));
    let restored = server.data_folder().with_file_name("restored");
    // A named pipe holds the restore at its very first read.
    let manifest = Path::new(&backup).join("manifest.json");
    fs::remove_file(&manifest).unwrap();
    expect_success(Command::new("mkfifo").arg(&manifest).output().unwrap());

    let mut command = frontdesk_command();
    let mut restore =
        TestProcess::start(command.args(["ctl", "restore", &backup, "--data"]).arg(&restored));
    let has_begun = || async { restored.with_extension("partial").exists().then_some(()) };
    wait_until("the restore has begun", has_begun).await;
    restore.kill();

    assert!(rejection_of_start(&restored, &[]).contains("a restore has not finished"));
    assert!(!restored.exists());
}

#[tokio::test(flavor = "multi_thread")]
async fn journal_without_its_presence_folder_starts_after_the_named_steps() {
    let mut server = TestServer::start().await;
    // The second start has higher epochs than a new presence group.
    server.kill_and_restart().await;
    server.terminate();
    let data = server.data_folder();
    fs::remove_dir_all(data.join("presence")).unwrap();

    assert!(rejection_of_start(data, &[]).contains("do not belong together"));

    let backup = make_backup(&server, &data.with_file_name("backups"));
    let restored = data.with_file_name("restored");
    expect_success(run_frontdesk(&[
        "ctl",
        "restore",
        &backup,
        "--data",
        restored.to_str().unwrap(),
    ]));
    fs::copy(data.join("encryption-key"), restored.join("encryption-key")).unwrap();
    let restored = ServerOptions::default().with_data_folder(&restored).start_server().await;
    restored.sign_in(&server.supervisor_account()).await;
}
