//! Tests upgrades and rollbacks with the three binaries that `with-builds.sh` provides, and has the
//! steps that these tests share.

mod from_release;
mod to_next_format;

use crate::cluster::{
    EXTRA_AGENT_COUNT, TIME_BESIDE_PHASES, has_rows, steady_scenario, wait_for_steady_chats,
};
use frontdesk_tests::binary_paths::{frontdesk_binary_path, frontdesk_command};
use frontdesk_tests::cluster::{ClusterProcess, TestCluster};
use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::load_test::LoadTest;
use std::fs;
use std::path::Path;
use std::time::Duration;
use tokio::time::sleep;

const TOO_OLD: &str = "update Frontdesk";
const ACTIVATE: &[&str] = &["ctl", "format", "activate"];

/// Upgrades a cluster under load from `old` to `new`, rolls it back, and upgrades it again. The load
/// goes on, and the new format is not active yet.
async fn upgrade_roll_back_and_upgrade(old: &str, new: &str) -> (TestCluster, LoadTest) {
    install_binary(old);
    let roles = ["--extra-agents", EXTRA_AGENT_COUNT, "--couriers", "1", "--assistants", "1"];
    let cluster = TestCluster::start(&roles).await.allow_fault_warnings();
    // The test ends the load.
    let scenario =
        steady_scenario("upgrade", 900).replace("[agents]", "[agents]\nwork_in_inbox = true");
    let load = LoadTest::start_scenario(cluster.ready_json(), &cluster.gateway_urls(), &scenario);
    wait_for_steady_chats(&cluster).await;

    for (program, change) in [(new, "weekly_reviews: 4"), (old, "weekly_reviews: 5")] {
        install_binary(program);
        replace_processes(&cluster, |process| process.kind != "presence").await;
        replace_processes(&cluster, |process| process.kind == "presence").await;
        cluster.gateway(0).apply_document(change);
    }
    assert!(has_rows(&cluster, "events OFFSET 60"), "an upgrade without chats proves nothing");

    install_binary(new);
    assert_prints(&cluster, ACTIVATE, "upgrade or start presence-");
    replace_processes(&cluster, |process| process.name != "gateway-2").await;
    assert_prints(&cluster, ACTIVATE, "upgrade or start gateway-2\n");
    replace_processes(&cluster, |process| process.name == "gateway-2").await;
    (cluster, load)
}

fn end_load_with_clean_audit(load: LoadTest) {
    load.process().send_signal("INT");
    let result = load.wait_for_result(TIME_BESIDE_PHASES);
    println!("{:?}", result.audit);
    let reasons = &result.reasons[..];
    assert!(matches!(reasons, [only] if only.text.contains("was stopped")), "{reasons:?}");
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

/// Afterwards the new program starts again, and must read what it has written.
async fn assert_old_binary_is_rejected(cluster: &TestCluster, old: &str, new: &str) {
    for process in ["sessions-1", "presence-1"].map(|name| cluster.find_process(name)) {
        install_binary(old);
        assert_prints(cluster, &["ctl", "raft", "set-voters", "127.0.0.1:1"], TOO_OLD);
        cluster.send_signal("term", &[&process.name]);
        let has_rejected = || async { read_as_text(&process.log).contains(TOO_OLD).then_some(()) };
        wait_until(format!("{} refuses to start", process.name), has_rejected).await;
        install_binary(new);
        cluster.wait_for_restart(&process).await;
    }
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
