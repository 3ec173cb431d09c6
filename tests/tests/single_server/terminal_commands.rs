//! Tests `frontdesk chat` and `frontdesk ctl`.

use frontdesk_tests::deadline::with_step_timeout;
use frontdesk_tests::process::TestProcess;
use frontdesk_tests::ready_message::StaffAccount;
use frontdesk_tests::server::TestServer;
use serde_json::Value;
use std::io::Write as _;
use std::process::{ChildStdin, Command};

/// One side of a chat in a terminal.
pub(crate) struct TerminalSession {
    pub(crate) process: TestProcess,
    stdin: Option<ChildStdin>,
}

impl TerminalSession {
    pub(crate) fn start(command: &mut Command) -> Self {
        let mut process = TestProcess::start(command);
        let stdin = Some(process.take_stdin());
        Self { process, stdin }
    }

    pub(crate) fn type_line(&mut self, line: &str) {
        let stdin = self.stdin.as_mut().expect("the terminal's input is closed");
        writeln!(stdin, "{line}").expect("the program does not read its input");
    }

    /// Closes the standard input.
    pub(crate) fn close_stdin(&mut self) {
        self.stdin = None;
    }

    /// Waits for an output line with these words.
    pub(crate) async fn wait_for_line(&mut self, expected_text: &str) -> String {
        with_step_timeout(format!("the terminal shows {expected_text:?}"), async {
            loop {
                let line = self.process.next_stdout_line().await;
                let line = line.unwrap_or_else(|| {
                    panic!("the program ended before it showed {expected_text:?}")
                });
                if line.contains(expected_text) {
                    return line;
                }
            }
        })
        .await
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn visitor_and_agent_chat_in_terminals() {
    let server = TestServer::start().await;
    let agent_account = server.agent_account(0);
    let mut agent =
        server.terminal_command(Some(&agent_account), &["chat", "--as", "agent", "--auto-accept"]);
    let mut agent = TerminalSession::start(&mut agent);
    let mut visitor = server.terminal_command(None, &["chat", "--as", "visitor", "--name", "Vera"]);
    visitor.args(["--site-key", &server.ready_message().site_key]);
    let mut visitor = TerminalSession::start(&mut visitor);
    let conversation_line = visitor.wait_for_line("conversation ").await;
    let id = conversation_line.split_whitespace().last().expect("the id is missing").to_owned();

    visitor.wait_for_line("has joined").await;
    visitor.type_line("Is this thing on? 喂");
    agent.wait_for_line("Is this thing on? 喂").await;
    agent.type_line("Loud and clear.");
    visitor.wait_for_line("Loud and clear.").await;
    agent.type_line("/note a quiet one");
    agent.wait_for_line("a quiet one").await;

    server.supervisor().await.wait_for_list(serde_json::json!({}), 1).await;
    check_ctl_output(&server, &id);
    let supervisor = server.supervisor_account();
    let mut follower =
        server.terminal_command(Some(&supervisor), &["ctl", "-o", "json", "follow", &id]);
    let mut follower = TerminalSession::start(&mut follower);
    let line = follower.wait_for_line("a quiet one").await;
    assert!(serde_json::from_str::<Value>(&line).is_ok(), "not a line of JSON: {line}");

    agent.type_line("/resolve");
    visitor.wait_for_line("resolved the chat").await;
    follower.wait_for_line("resolved").await;
    visitor.type_line("/rate 5 fine");
    follower.wait_for_line("fine").await;
    visitor.type_line("/quit");
    assert!(visitor.process.wait_for_exit(std::time::Duration::from_secs(15)).success());
}

fn check_ctl_output(server: &TestServer, id: &str) {
    assert!(server.run_ctl(&["agents"]).contains("online"));
    let agents = server.run_ctl_json(&["agents"]);
    assert_eq!(agents["agents"][0]["status"], "AGENT_STATUS_ONLINE", "{agents}");
    assert!(server.run_ctl(&["queues"]).contains("general"));
    let queues = server.run_ctl_json(&["queues"]);
    assert!(queues["queues"].as_array().is_some_and(|q| q.len() >= 2), "{queues}");
    let table = server.run_ctl(&["conversations", "--open"]);
    assert!(table.contains(id) && table.contains("assigned"), "{table}");
    let list = server.run_ctl_json(&["conversations"]);
    assert_eq!(list["conversations"][0]["conversationId"], id, "{list}");
    assert!(server.run_ctl(&["show", id]).contains("Loud and clear."));
    let conversation = server.run_ctl_json(&["show", id]);
    assert_eq!(conversation["events"][0]["event"]["seq"], 1, "{conversation}");
}

#[tokio::test(flavor = "multi_thread")]
async fn ctl_errors_are_one_line() {
    let server = TestServer::start().await;
    let agent = server.agent_account(0);
    let supervisor = server.supervisor_account();
    let wrong_password = StaffAccount { password: Some("wrong".into()), ..supervisor.clone() };
    let missing_id = "0190aaaa-0000-7000-8000-000000000000";
    for (account, arguments) in [
        (agent, vec!["ctl", "agents"]),
        (wrong_password, vec!["ctl", "agents"]),
        (supervisor.clone(), vec!["ctl", "show", missing_id]),
        (supervisor, vec!["ctl", "show", "not-an-id"]),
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
