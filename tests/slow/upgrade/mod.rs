//! Tests upgrades and rollbacks with two programs. The new one knows a made-up data format with an
//! event, a setting, a Raft action and a table. `with-builds.sh` builds both.

use crate::cluster::{
    EXTRA_AGENT_COUNT, TIME_BESIDE_PHASES, has_rows, steady_scenario, wait_for_steady_chats,
};
use frontdesk_tests::binary_paths::{frontdesk_binary_path, frontdesk_command};
use frontdesk_tests::cluster::{ClusterProcess, TestCluster};
use frontdesk_tests::deadline::{STEP_TIMEOUT, wait_until};
use frontdesk_tests::load_test::LoadTest;
use frontdesk_tests::process::TestProcess;
use frontdesk_tests::server::{TestServer, frontdesk_dev_command};
use std::fs;
use std::path::Path;
use std::time::Duration;
use tokio::time::sleep;

const NEW_SETTING: &str = "next_format: true";
const TOO_OLD: &str = "update Frontdesk";
const ACTIVATE: &[&str] = &["ctl", "format", "activate"];

#[tokio::test(flavor = "multi_thread")]
async fn cluster_is_upgraded_rolled_back_and_upgraded_under_load() {
    install_binary("old");
    let roles = ["--extra-agents", EXTRA_AGENT_COUNT, "--couriers", "1", "--assistants", "1"];
    let cluster = TestCluster::start(&roles).await.allow_fault_warnings();
    // The test ends the load.
    let scenario =
        steady_scenario("upgrade", 900).replace("[agents]", "[agents]\nwork_in_inbox = true");
    let load = LoadTest::start_scenario(cluster.ready_json(), &cluster.gateway_urls(), &scenario);
    wait_for_steady_chats(&cluster).await;

    for (program, change) in [("new", "weekly_reviews: 4"), ("old", "weekly_reviews: 5")] {
        install_binary(program);
        replace_processes(&cluster, |process| process.kind != "presence").await;
        replace_processes(&cluster, |process| process.kind == "presence").await;
        cluster.gateway(0).apply_document(change);
    }
    assert!(has_rows(&cluster, "events OFFSET 60"), "an upgrade without chats proves nothing");
    assert!(has_rows(&cluster, "pg_tables WHERE tablename = 'next_format'"));

    install_binary("new");
    assert_prints(&cluster, ACTIVATE, "upgrade or start presence-");
    replace_processes(&cluster, |process| process.name != "gateway-2").await;
    assert_prints(&cluster, ACTIVATE, "upgrade or start gateway-2\n");
    replace_processes(&cluster, |process| process.name == "gateway-2").await;
    activate_new_format(&cluster).await;
    assert_old_binary_is_rejected(&cluster).await;

    load.process().send_signal("INT");
    let result = load.wait_for_result(TIME_BESIDE_PHASES);
    println!("{:?}", result.audit);
    let reasons = &result.reasons[..];
    assert!(matches!(reasons, [only] if only.text.contains("was stopped")), "{reasons:?}");
    cluster.stop();
}

#[tokio::test]
async fn one_machine_activates_the_new_format_after_a_backup() {
    install_binary("old");
    let mut server = TestServer::start().await;
    server.terminate();
    install_binary("new");
    server.start_again().await;
    assert!(server.data_folder().join("upgrade-backups").is_dir());
    server.apply_document(NEW_SETTING);
    server.terminate();

    install_binary("old");
    let mut old =
        TestProcess::start(&mut frontdesk_dev_command(server.data_folder(), "127.0.0.1:0", &[]));
    assert!(!old.wait_for_exit(STEP_TIMEOUT).success());
    assert!(old.recent_output().contains(TOO_OLD));
}

/// Replaces the program's file, as a package manager does. Running processes keep their program.
fn install_binary(name: &str) {
    println!("installing the {name} program");
    let installed = frontdesk_binary_path();
    let program = installed.with_file_name(name);
    assert!(program.is_file(), "run this test with make test SUITES=slow/upgrade");
    fs::remove_file(&installed).expect("cannot remove the program");
    fs::hard_link(program, installed).expect("cannot install the program");
}

/// Restarts the selected processes one by one, voters first.
async fn replace_processes(cluster: &TestCluster, is_selected: impl Fn(&ClusterProcess) -> bool) {
    let mut processes = cluster.processes();
    processes.retain(|process| process.health.is_some() && is_selected(process));
    processes.sort_by_key(|process| process.kind != "presence");
    for process in processes {
        cluster.send_signal("term", &[&process.name]);
        tokio::select! {
            () = cluster.wait_for_restart(&process) => {}
            line = wait_for_unreadable_data(cluster) => panic!("a process met newer data: {line}"),
        }
    }
}

/// Returns the first log line about an unknown event or Raft action.
async fn wait_for_unreadable_data(cluster: &TestCluster) -> String {
    let is_about_it = |line: &&str| line.contains("event.body") || line.contains("unknown variant");
    loop {
        for process in cluster.processes() {
            if let Some(line) = read_as_text(&process.log).lines().find(is_about_it) {
                return format!("{}: {line}", process.name);
            }
        }
        sleep(Duration::from_secs(1)).await;
    }
}

async fn activate_new_format(cluster: &TestCluster) {
    let gateway = cluster.gateway(0);
    let file = cluster.data_folder().join("site.yaml");
    fs::write(&file, NEW_SETTING).expect("cannot write the file");
    let apply = || {
        gateway.try_ctl(&gateway.supervisor_account(), &["apply", "-f", &file.to_string_lossy()])
    };
    let rejection = apply().expect_err("the setting was accepted too early");
    assert!(rejection.contains("format activate"), "{rejection}");
    assert_prints(cluster, &["doctor"], "format activate");
    assert_eq!(list_new_data(cluster), [""; 0]);

    assert_prints(cluster, ACTIVATE, "is active");
    wait_until("the desk accepts the setting", || async { apply().ok() }).await;
    let is_written = || async { (list_new_data(cluster).len() == 3).then_some(()) };
    wait_until("the event, the setting and the Raft action are stored", is_written).await;
}

/// Afterwards the new program starts again, and must read what it has written.
async fn assert_old_binary_is_rejected(cluster: &TestCluster) {
    for process in ["sessions-1", "presence-1"].map(|name| cluster.find_process(name)) {
        install_binary("old");
        assert_prints(cluster, &["ctl", "raft", "set-voters", "127.0.0.1:1"], TOO_OLD);
        cluster.send_signal("term", &[&process.name]);
        let has_rejected = || async { read_as_text(&process.log).contains(TOO_OLD).then_some(()) };
        wait_until(format!("{} refuses to start", process.name), has_rejected).await;
        install_binary("new");
        cluster.wait_for_restart(&process).await;
    }
}

/// Searches the stored bytes themselves.
fn list_new_data(cluster: &TestCluster) -> Vec<&'static str> {
    let voter = cluster.data_folder().join("presence-1/presence");
    let has_action = |file: &&str| read_as_text(&voter.join(file)).contains("next_format");
    let found = [
        ("event", has_rows(cluster, "events WHERE records LIKE '%next_format%'")),
        (
            "setting",
            has_rows(cluster, r#"sites WHERE settings ~ '"next_format":true' AND format > 1"#),
        ),
        ("Raft action", ["raft.sqlite-wal", "raft.sqlite"].iter().any(has_action)),
    ];
    found.into_iter().filter(|(_, is_found)| *is_found).map(|(name, _)| name).collect()
}

fn read_as_text(file: &Path) -> String {
    String::from_utf8_lossy(&fs::read(file).expect("cannot read the file")).into_owned()
}

#[track_caller]
fn assert_prints(cluster: &TestCluster, arguments: &[&str], expected: &str) {
    let mut command = frontdesk_command();
    command.args(arguments).arg("--config").arg(&cluster.ready_message().settings);
    let output = command.output().expect("cannot run the program");
    let printed = String::from_utf8_lossy(&output.stdout) + String::from_utf8_lossy(&output.stderr);
    assert!(printed.contains(expected), "{arguments:?}: {printed}");
}
