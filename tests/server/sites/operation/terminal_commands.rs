//! Tests `frontdesk ctl`, and how commands end when they cannot do their work.

use frontdesk_client::Transport;
use frontdesk_tests::binary_paths::frontdesk_command;
use frontdesk_tests::deadline::with_step_timeout;
use frontdesk_tests::process::TestProcess;
use frontdesk_tests::ready_message::StaffAccount;
use frontdesk_tests::server::TestServer;
use serde_json::json;
use std::path::Path;
use std::process::Command;

async fn wait_for_line(process: &mut TestProcess, words: &str) {
    with_step_timeout(format!("the terminal shows {words:?}"), async {
        while !process.next_stdout_line().await.expect("ctl has ended").contains(words) {}
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn ctl_shows_and_follows_a_chat() {
    let server = TestServer::start().await;
    let (_visitor, id) = server.start_chat(Transport::Grpc, "Is this thing on? 喂").await;
    let mut agent = server.connect_online_agent(Transport::Grpc, 0).await;
    agent.wait_for_offer_and_accept(&id).await;
    check_ctl_output(&server, &id);

    let request = json!({ "conversationId": id }).to_string();
    let arguments = ["ctl", "call", "FollowConversation", &request];
    let mut command = server.terminal_command(Some(&server.supervisor_account()), &arguments);
    let mut follower = TestProcess::start(&mut command);
    wait_for_line(&mut follower, "Is this thing on? 喂").await;

    agent.send_message(&id, "Loud and clear.").await;
    wait_for_line(&mut follower, "Loud and clear.").await;
}

fn check_ctl_output(server: &TestServer, id: &str) {
    assert!(server.run_ctl(&["agents"]).contains("online"));
    let agents = server.run_ctl_json(&["agents"]);
    assert_eq!(agents["agents"][0]["status"], "AGENT_STATUS_ONLINE", "{agents}");
    assert!(server.run_ctl(&["queues"]).contains("general"));
    let queues = server.run_ctl_json(&["queues"]);
    assert!(queues["queues"].as_array().is_some_and(|q| q.len() >= 2), "{queues}");
    let conversation = server.run_ctl_call("GetConversation", json!({ "conversationId": id }));
    assert_eq!(conversation["events"][0]["event"]["seq"], 1, "{conversation}");
}

#[tokio::test(flavor = "multi_thread")]
async fn ctl_errors_are_one_line() {
    let server = TestServer::start().await;
    let agent = server.agent_account(0);
    let supervisor = server.supervisor_account();
    let wrong_password = StaffAccount { password: Some("wrong".into()), ..supervisor.clone() };
    let missing_id = r#"{"conversationId": "0190aaaa-0000-7000-8000-000000000000"}"#;
    for (account, arguments) in [
        (agent, vec!["ctl", "agents"]),
        (wrong_password, vec!["ctl", "agents"]),
        (supervisor.clone(), vec!["ctl", "call", "GetConversation", missing_id]),
        (supervisor, vec!["ctl", "call", "GetConversation", r#"{"conversationId": "not-an-id"}"#]),
    ] {
        let output = server.terminal_command(Some(&account), &arguments).output();
        let output = output.expect("cannot run the program");
        let errors = String::from_utf8_lossy(&output.stderr).into_owned();
        assert!(!output.status.success(), "{arguments:?} succeeded as {}", account.email);
        assert_eq!(errors.lines().count(), 1, "{errors}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn ctl_ends_quietly_when_nobody_reads_its_output() {
    let server = TestServer::start().await;
    let (reader, writer) = std::io::pipe().expect("cannot create a pipe");
    drop(reader);
    let supervisor = server.supervisor_account();
    let mut command = server.terminal_command(Some(&supervisor), &["ctl", "agents"]);
    let output = command.stdout(writer).output().expect("cannot run the program");
    assert_eq!(String::from_utf8_lossy(&output.stderr), "");
    assert_eq!(output.status.code(), Some(141));
}

#[test]
fn command_reports_a_full_disk_at_its_output() {
    let full_disk = std::fs::File::create("/dev/full").expect("cannot open the device");

    let output = frontdesk_command().arg("schema").stdout(full_disk).output();
    let output = output.expect("cannot run the program");

    let error = String::from_utf8_lossy(&output.stderr);
    assert!(error.starts_with("frontdesk: cannot write the output: No space left"), "{error}");
    assert_eq!(output.status.code(), Some(1));
}

#[test]
fn wrong_log_level_is_a_usage_error() {
    let output = frontdesk_command().args(["config", "--log", "frontdesk=loud"]).output();
    let output = output.expect("cannot run the program");

    assert!(String::from_utf8_lossy(&output.stderr).contains("--log"));
    assert_eq!(output.status.code(), Some(2));
}

fn dev_command(data: &Path, listen: &str) -> Command {
    let mut command = frontdesk_command();
    command.args(["dev", "--empty", "--listen", listen, "--data"]).arg(data);
    command
}

#[test]
fn server_reports_a_full_disk_at_its_output() {
    let folder = tempfile::tempdir().expect("cannot create a temporary folder");
    let full_disk = std::fs::File::create("/dev/full").expect("cannot open the device");

    let output = dev_command(folder.path(), "127.0.0.1:0").stdout(full_disk).output();
    let output = output.expect("cannot run the program");

    let error = String::from_utf8_lossy(&output.stderr);
    assert!(error.contains("frontdesk: cannot write the output: No space left"), "{error}");
    assert_eq!(output.status.code(), Some(1));
}

#[tokio::test(flavor = "multi_thread")]
async fn dev_prints_the_passwords_after_a_start_at_a_taken_port() {
    let folder = tempfile::tempdir().expect("cannot create a temporary folder");
    let other_server = std::net::TcpListener::bind("127.0.0.1:0").expect("cannot listen");
    let taken = other_server.local_addr().expect("the listener has no address").to_string();
    let failed = dev_command(folder.path(), &taken).output().expect("cannot run the program");
    assert!(String::from_utf8_lossy(&failed.stderr).contains("cannot listen on"), "{failed:?}");

    let mut command = dev_command(folder.path(), "127.0.0.1:0");
    let mut server = TestProcess::start(command.args(["--output", "json"]));

    let announcement = server.next_stdout_line().await.expect("the server has ended");
    assert!(announcement.contains(r#""password":""#), "{announcement}");
}
