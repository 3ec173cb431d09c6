//! Tests the operators' commands `frontdesk ctl` and `frontdesk doctor` on a cluster, while the
//! load-test program checks running conversations.

use crate::cluster::{
    EXTRA_AGENT_COUNT, TIME_BESIDE_PHASES, assert_passed, start_cluster, steady_scenario,
    wait_for_steady_chats,
};
use frontdesk_tests::binary_paths;
use frontdesk_tests::cluster::TestCluster;
use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::load_test::LoadTest;
use frontdesk_tests::process::{TestProcess, free_addresses};
use serde_json::{Value, json};
use std::process::{Command, Output};
use std::time::Duration;

const RUN_SECONDS: u64 = 45;

/// Runs `frontdesk` with the cluster's settings.
fn run_frontdesk(cluster: &TestCluster, arguments: &[&str]) -> Output {
    let mut command = binary_paths::frontdesk_command();
    let settings = cluster.ready_message().settings.as_os_str();
    command.args(arguments).arg("--config").arg(settings);
    command.output().expect("cannot run the program")
}

/// Runs `frontdesk ctl`, which must succeed.
#[track_caller]
fn run_ctl(cluster: &TestCluster, arguments: &[&str]) -> String {
    let output = run_frontdesk(cluster, &[&["ctl"], arguments].concat());
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "ctl {arguments:?}: {errors}");
    String::from_utf8(output.stdout).expect("the output is not UTF-8")
}

#[track_caller]
fn run_ctl_json(cluster: &TestCluster, arguments: &[&str]) -> Value {
    let printed = run_ctl(cluster, &[&["-o", "json"], arguments].concat());
    serde_json::from_str(&printed).unwrap_or_else(|e| panic!("not JSON ({e}): {printed}"))
}

/// Runs `frontdesk ctl`, which must refuse the command, and returns its output.
#[track_caller]
fn run_ctl_expecting_rejection(cluster: &TestCluster, arguments: &[&str]) -> String {
    let output = run_frontdesk(cluster, &[&["ctl"], arguments].concat());
    assert_eq!(output.status.code(), Some(1), "ctl {arguments:?}");
    String::from_utf8(output.stderr).expect("the output is not UTF-8")
}

/// The id of an open conversation, as a supervisor finds it.
async fn find_open_conversation(cluster: &TestCluster) -> Option<String> {
    let conversations = cluster
        .gateway(1)
        .run_ctl_call("ListConversations", json!({ "state": "LISTED_STATE_OPEN" }));
    let id = &conversations["conversations"][0]["conversationId"];
    id.as_str().map(str::to_owned)
}

/// Each action is in the audit log once, with the operator's name, even if it was repeated.
fn check_audit_log_of_operators(cluster: &TestCluster) {
    let log = cluster.gateway(1).run_ctl_json(&["audit", "--actor", "operator"]);
    let log = expect_list(&log);
    let subjects_of = |action: &str| {
        let records = log.iter().filter(|record| record["action"] == action);
        records.map(|record| expect_text_value(&record["subject"]).to_owned()).collect::<Vec<_>>()
    };
    let drained = subjects_of("drain");
    assert_eq!(drained.len(), 2, "{log:?}");
    assert!(drained[0].starts_with("sessions-1") && drained[1].starts_with("gateway-1"));
    assert!(
        subjects_of("move_shards").len() >= 2
            && subjects_of("move_shards").iter().all(|subject| subject.starts_with("sessions "))
    );
    assert!(subjects_of("change_voters").contains(&"transfer 2".to_owned()), "{log:?}");
    assert!(
        log.iter().all(|record| expect_text_value(&record["networkAddress"]).contains(" at ")),
        "{log:?}"
    );
}

fn expect_list(value: &Value) -> &[Value] {
    value.as_array().unwrap_or_else(|| panic!("not a list: {value}"))
}

fn expect_text_value(value: &Value) -> &str {
    value.as_str().unwrap_or_else(|| panic!("not a text: {value}"))
}

#[tokio::test(flavor = "multi_thread")]
async fn operators_move_shards_clients_and_voters_under_load() {
    let arguments = ["--extra-agents", EXTRA_AGENT_COUNT, "--couriers", "1"];
    let cluster = TestCluster::start(&arguments).await.allow_fault_warnings();
    let load = LoadTest::start_scenario(
        cluster.ready_json(),
        &cluster.gateway_urls(),
        &steady_scenario("operators-at-work", RUN_SECONDS),
    );
    wait_for_steady_chats(&cluster).await;

    assert_eq!(expect_list(&run_ctl_json(&cluster, &["nodes"])).len(), 10);
    let has_chat = || async { run_ctl(&cluster, &["reservations"]).contains("chat").then_some(()) };
    wait_until("an agent has a chat", has_chat).await;
    check_debug_pages_of_every_role(&cluster);
    let busiest = run_ctl_json(&cluster, &["top"]);
    assert_eq!((&busiest[0]["scope"], &busiest[0]["id"]), (&"site".into(), &"demo".into()));
    move_shard_to_other_owner(&cluster).await;
    add_and_remove_voter(&cluster).await;
    run_ctl(&cluster, &["drain", "gateway-1"]);
    run_ctl(&cluster, &["drain", "sessions-1"]);
    check_audit_log_of_operators(&cluster);
    let nodes = run_ctl_json(&cluster, &["nodes"]);
    for node in expect_list(&nodes) {
        let should_drain = ["gateway-1", "sessions-1"].contains(&expect_text_value(&node["name"]));
        assert_eq!(node["draining"], should_drain, "{node}");
    }
    // As after an upgrade, the restarted process has a new identity and gets work again.
    for name in ["gateway-1", "sessions-1"] {
        let old_process = cluster.find_process(name);
        cluster.send_signal("term", &[name]);
        cluster.wait_for_restart(&old_process).await;
    }
    let nodes = run_ctl_json(&cluster, &["nodes"]);
    assert!(expect_list(&nodes).iter().all(|n| n["draining"] == false), "{nodes}");
    assert_passed(&load.wait_for_result(Duration::from_secs(RUN_SECONDS) + TIME_BESIDE_PHASES));
    cluster.stop();
}

/// Each process is found by its name, and its token comes from the settings.
fn check_debug_pages_of_every_role(cluster: &TestCluster) {
    for (process, page, expected_text) in [
        ("gateway-1", "connections", "visitor"),
        ("sessions-1", "tasks", "sessions.shard"),
        ("queueing-1", "queue-tasks", "MAILBOX_LIMIT"),
        // The cluster decides which router has a site and therefore connections to gateways.
        ("routing-1", "tasks", "routing.router"),
        ("sessions-1", "bus", "gateway-"),
        ("presence-3", "raft", "IS_LEADER"),
        ("desk-1", "threads", "tokio"),
    ] {
        let page_text = run_ctl(cluster, &["debug", page, "--process", process]);
        assert!(
            page_text.contains(expected_text),
            "{process} does not show {expected_text:?}: {page_text}"
        );
    }
    let pages =
        run_ctl(cluster, &["debug", "bus", "--process", "gateway-1", "--process", "gateway-2"]);
    assert!(pages.starts_with("PROCESS") && pages.contains("\ngateway-2"), "{pages}");
}

/// Moves the shard of a conversation to another owner, where it must stay.
async fn move_shard_to_other_owner(cluster: &TestCluster) {
    let id = wait_until("a conversation is listed", || find_open_conversation(cluster)).await;
    let old_placement = run_ctl_json(cluster, &["conversation", "show", &id]);
    let owner = expect_text_value(&old_placement["process"]);
    let other = if owner.starts_with("sessions-1") { "sessions-2" } else { "sessions-1" };
    let shard = old_placement["shard"].to_string();
    run_ctl(cluster, &["move", "sessions", &shard, "--to", other]);
    wait_until("the shard has moved", || async {
        // During the move, neither owner has the shard.
        let output = run_frontdesk(cluster, &["ctl", "-o", "json", "conversation", "show", &id]);
        let new_placement: Value = serde_json::from_slice(&output.stdout).ok()?;
        expect_text_value(&new_placement["process"])
            .starts_with(other)
            .then(|| assert!(new_placement["epoch"].as_u64() > old_placement["epoch"].as_u64()))
    })
    .await;

    let placement = run_ctl_json(cluster, &["placement", "--role", "sessions"]);
    let moved_shard = expect_list(&placement).iter().find(|p| p["shard"] == old_placement["shard"]);
    assert_eq!(moved_shard.expect("the placement does not list the shard")["placedBy"], "operator");
    assert!(run_ctl(cluster, &["placement"]).contains("pinned"));

    run_ctl(cluster, &["move", "sessions", &shard, "--unpin"]);
    assert!(!run_ctl(cluster, &["placement"]).contains("pinned"));
    assert!(
        run_ctl_expecting_rejection(cluster, &["move", "sessions", &shard, "--to", "nobody"])
            .contains("nobody")
    );
}

/// Adds a fourth voter, makes it the leader, and removes a founder.
async fn add_and_remove_voter(cluster: &TestCluster) {
    let address = free_addresses(1).remove(0);
    let mut voter_command = Command::new(binary_paths::frontdesk_binary_path());
    voter_command.arg("presence").arg("--config").arg(&cluster.ready_message().settings);
    voter_command.arg("--data").arg(cluster.data_folder().join("presence-4"));
    voter_command.args(["--name", "presence-4", "--internal-listen", &address]);
    let mut fourth_voter = TestProcess::start(&mut voter_command).allow_cluster_warnings();

    let voter = run_ctl_json(cluster, &["raft", "add", &address])["voter"].clone();
    let id = voter.to_string();
    assert!(id.len() >= 4, "the new voter got an id of a founder: {id}");
    assert_eq!(run_ctl_json(cluster, &["raft", "add", &address])["voter"].to_string(), id);
    // Refused until the new voter has received all data.
    wait_until("the new voter has received all data and is promoted", || async {
        let output = run_frontdesk(cluster, &["ctl", "raft", "promote", &id]);
        output.status.success().then_some(())
    })
    .await;
    run_ctl(cluster, &["raft", "transfer", &id]);
    wait_until("the new voter leads", || async {
        let status = run_ctl_json(cluster, &["raft", "status"]);
        (status["leader"] == voter).then_some(())
    })
    .await;
    assert!(
        run_ctl_expecting_rejection(cluster, &["raft", "remove", &id]).contains("is the leader")
    );
    run_ctl(cluster, &["raft", "transfer", "2"]);
    wait_until("a founder leads again", || async {
        let status = run_ctl_json(cluster, &["raft", "status"]);
        (status["leader"] == 2).then_some(())
    })
    .await;
    run_ctl(cluster, &["raft", "remove", &id]);
    let status = run_ctl_json(cluster, &["raft", "status"]);
    assert_eq!(expect_list(&status["voters"]).len(), 3, "{status}");
    assert!(
        fourth_voter.terminate(Duration::from_secs(20)).success(),
        "{}",
        fourth_voter.recent_output()
    );
}

/// Checks the output for a healthy cluster and for one with problems.
#[tokio::test(flavor = "multi_thread")]
async fn doctor_reports_stopped_processes() {
    let cluster = start_cluster().await.allow_fault_warnings();
    let healthy_output = run_frontdesk(&cluster, &["doctor"]);
    let printed = String::from_utf8_lossy(&healthy_output.stdout);
    assert!(healthy_output.status.success() && !printed.contains("FAIL"), "{printed}");
    for check in [
        "versions",
        "process clocks",
        "reach gateway-1",
        "reach presence-1",
        "open files desk-1",
        "data presence-2",
        "postgres pools",
        "redis version",
        "redis buffers",
        "secret files",
        "encryption key",
        "cluster.tls names",
    ] {
        assert!(printed.contains(check), "doctor does not report {check}: {printed}");
    }

    cluster.send_signal("stop", &["redis", "presence-3", "desk-1"]);
    let unhealthy_output = run_frontdesk(&cluster, &["doctor", "-o", "json"]);
    assert_eq!(unhealthy_output.status.code(), Some(1));
    let findings: Value =
        serde_json::from_slice(&unhealthy_output.stdout).expect("doctor did not print a JSON list");
    let verdicts = expect_list(&findings).iter().map(|f| &f["verdict"]);
    let ranks = verdicts.map(|verdict| ["fail", "warn", "ok"].iter().position(|v| verdict == v));
    assert!(ranks.is_sorted(), "the most serious findings must come first: {findings}");
    let failed_checks: Vec<(&str, &str)> = expect_list(&findings)
        .iter()
        .filter(|f| f["verdict"] != "ok")
        .map(|f| (expect_text_value(&f["check"]), expect_text_value(&f["verdict"])))
        .collect();
    let stopped_voter = format!(
        "voter {}",
        cluster.find_process("presence-3").internal.expect("the process has no internal address")
    );
    for expected in [("redis", "fail"), (stopped_voter.as_str(), "fail"), ("quorum", "warn")] {
        assert!(failed_checks.contains(&expected), "{expected:?} is not among {failed_checks:?}");
    }
    let is_desk_check = |check: &str| ["reach desk-1", "desk processes"].contains(&check);
    assert!(
        failed_checks.iter().any(|(check, verdict)| is_desk_check(check) && *verdict == "fail"),
        "{failed_checks:?}"
    );
    cluster.send_signal("cont", &["redis", "presence-3", "desk-1"]);
    cluster.stop();
}
