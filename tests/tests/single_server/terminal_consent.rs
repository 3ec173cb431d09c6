//! Tests visitors in a terminal when the site requires consent.

use crate::terminal_commands::TerminalSession;
use frontdesk_tests::server::TestServer;
use std::process::Command;
use std::time::Duration;

const EXIT_TIMEOUT: Duration = Duration::from_secs(30);
const CONSENT_QUESTION: &str =
    "the site asks for your consent (version 2): May we keep what you write?";

fn visitor_chat_command(server: &TestServer, extra_arguments: &[&str]) -> Command {
    let arguments = ["chat", "--as", "visitor", "--site-key", &server.ready_message().site_key];
    let mut command = server.terminal_command(None, &[&arguments, extra_arguments].concat());
    command.env("LC_ALL", "en_GB.UTF-8");
    command
}

#[tokio::test(flavor = "multi_thread")]
async fn terminal_chat_starts_only_with_consent() {
    let server = TestServer::start().await;
    let document = "consent: { version: '2', text: { en: May we keep what you write?, de: x } }\n\
                    queues: [{ name: general }]\n";
    server.replace_document(document);

    let mut rejecting_visitor = TerminalSession::start(&mut visitor_chat_command(&server, &[]));
    rejecting_visitor.wait_for_line(CONSENT_QUESTION).await;
    rejecting_visitor.type_line("no");
    rejecting_visitor.wait_for_line("no chat was started").await;
    assert!(rejecting_visitor.process.wait_for_exit(EXIT_TIMEOUT).success());

    // Without consent, the command explains how to give it.
    let mut silent_visitor = TerminalSession::start(&mut visitor_chat_command(&server, &[]));
    silent_visitor.wait_for_line(CONSENT_QUESTION).await;
    silent_visitor.close_stdin();
    assert!(!silent_visitor.process.wait_for_exit(EXIT_TIMEOUT).success());
    assert!(
        silent_visitor.process.recent_output().contains("--consent"),
        "{}",
        silent_visitor.process.recent_output()
    );

    let mut consenting_visitor = TerminalSession::start(&mut visitor_chat_command(&server, &[]));
    consenting_visitor.wait_for_line(CONSENT_QUESTION).await;
    consenting_visitor.type_line("yes");
    assert_consent_is_stored(&server, &mut consenting_visitor).await;
    consenting_visitor.type_line("Hello");
    consenting_visitor.wait_for_line("you: Hello").await;

    let mut scripted_visitor =
        TerminalSession::start(&mut visitor_chat_command(&server, &["--consent"]));
    scripted_visitor.type_line("Hello from a script");
    assert_consent_is_stored(&server, &mut scripted_visitor).await;
    scripted_visitor.wait_for_line("you: Hello from a script").await;
    scripted_visitor.close_stdin();
    assert!(scripted_visitor.process.wait_for_exit(EXIT_TIMEOUT).success());
    // The first two visitors have started nothing.
    server.supervisor().await.wait_for_list(serde_json::json!({}), 2).await;
}

async fn assert_consent_is_stored(server: &TestServer, terminal: &mut TerminalSession) {
    let line = terminal.wait_for_line("conversation ").await;
    let id = line.split_whitespace().last().expect("the id is missing");
    let conversation = server.run_ctl_json(&["show", id]);
    assert_eq!(conversation["conversation"]["consent"]["version"], "2", "{line}");
}
