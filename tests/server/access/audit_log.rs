//! Tests the audit log of supervisors' actions, which survives a restart and cannot be changed.

use frontdesk_client::Transport;
use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::server::TestServer;
use serde_json::{Value, json};
use std::os::unix::fs::PermissionsExt as _;

fn read_audit_log(server: &TestServer, arguments: &[&str]) -> Vec<Value> {
    let answer = server.run_ctl_json(&[&["audit"], arguments].concat());
    answer.as_array().expect("not a JSON list").clone()
}

/// Leaves out sign-ins, because each command signs in.
fn read_audit_log_without_sign_ins(server: &TestServer, arguments: &[&str]) -> Vec<Value> {
    let mut entries = read_audit_log(server, arguments);
    entries.retain(|record| record["action"] != "sign_in");
    entries
}

#[tokio::test(flavor = "multi_thread")]
async fn watching_and_configuring_are_logged() {
    let mut server = TestServer::start().await;
    let (_visitor, id) = server.start_chat(Transport::WebSocketJson, "Hello").await;
    let mut agent_connection = server.connect_online_agent(Transport::Grpc, 0).await;
    agent_connection.wait_for_offer_and_accept(&id).await;
    assert_eq!(
        read_audit_log_without_sign_ins(&server, &[]),
        [Value::Null; 0],
        "an agent's own work must not be logged"
    );

    let mut supervisor = server.connect_supervisor(Transport::WebSocketProtobuf).await;
    supervisor.subscribe_to_conversation(&id).await;
    supervisor.subscribe_to_conversation(&id).await;
    supervisor.wait_for_message("Hello").await;
    server.run_ctl_call("GetConversation", json!({ "conversationId": id }));
    let document = "title: Audited\nqueues: [{ name: general }]\n";
    server.run_ctl_with_document(&["apply", "--prune", "--dry-run"], document);
    server.replace_document(document);

    let entries = read_audit_log_without_sign_ins(&server, &[]);
    let actions: Vec<_> = entries.iter().filter_map(|entry| entry["action"].as_str()).collect();
    assert_eq!(actions, ["apply_configuration", "read_conversation", "watch"]);
    let apply_entry = &entries[0];
    let watch_entry = &entries[2];
    assert_eq!(watch_entry["subject"], *id);
    assert_eq!(watch_entry["actor"]["kind"], "PARTICIPANT_KIND_SUPERVISOR");
    assert_eq!(watch_entry["networkAddress"], "127.0.0.1");
    assert_eq!(watch_entry["details"]["queue"], "general");
    let changes =
        apply_entry["details"]["changes"].as_array().expect("the audit entry lists no changes");
    assert!(changes.iter().any(|line| line == "- queue sales"), "{changes:?}");

    let name = watch_entry["actor"]["name"].as_str().expect("the actor has no name");
    let filtered_entries = read_audit_log_without_sign_ins(
        &server,
        &["--action", "watch", "--actor", name, "--subject", &id],
    );
    assert_eq!(filtered_entries, std::slice::from_ref(watch_entry));
    assert_eq!(
        read_audit_log(&server, &["--limit", "2", "--action", "read_conversation"]),
        entries[1..2]
    );
    assert_eq!(
        read_audit_log_without_sign_ins(&server, &["--from", "2000-01-01", "--to", "2000-01-02"]),
        [Value::Null; 0]
    );
    let table = server.run_ctl(&["audit"]);
    assert!(table.contains("watch") && table.contains(&id) && table.contains(name), "{table}");

    server.kill_and_restart().await;
    assert_eq!(
        read_audit_log_without_sign_ins(&server, &[]),
        entries,
        "a restart must keep the audit log"
    );
    assert!(
        server.try_ctl(&server.agent_account(0), &["audit"]).unwrap_err().contains("administrator")
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn sign_ins_and_password_guessing_are_logged() {
    let server = TestServer::start().await;
    let agent = server.agent_account(0);
    server.sign_in(&agent).await;
    let sign_in_entries = wait_for_audit_entries(&server, "sign_in", 2).await;
    let agent_sign_in = sign_in_entries.iter().find(|record| record["actor"]["name"] == "Alex");
    let agent_sign_in = agent_sign_in.expect("the audit log lacks the agent's sign-in");
    assert_eq!(agent_sign_in["subject"], agent_sign_in["actor"]["id"]);
    assert_eq!(
        (&agent_sign_in["networkAddress"], &agent_sign_in["details"]["method"]),
        (&"127.0.0.1".into(), &"password".into())
    );

    for email in [&*agent.email, "nobody@demo.example"] {
        for _ in 0..12 {
            let credentials =
                json!({ "site": "demo", "email": email, "password": "a wrong password" });
            let answer = server.http_client().post_json("/v1/auth:signIn", &credentials).await;
            assert!([401, 429].contains(&answer.status.as_u16()), "{}", answer.status);
        }
    }
    let rejected_entries = wait_for_audit_entries(&server, "rejected_sign_in", 2).await;
    assert_eq!(rejected_entries.len(), 2, "{rejected_entries:?}");
    assert_eq!(rejected_entries[1]["details"]["reason"], "wrong_password");
    assert_eq!(rejected_entries[0]["subject"], agent_sign_in["subject"]);
    assert_eq!(rejected_entries[0]["details"]["reason"], "throttled");
    assert_eq!(rejected_entries[0]["actor"]["name"], "unknown person");
}

#[tokio::test(flavor = "multi_thread")]
async fn failed_sign_ins_and_denied_calls_are_in_the_log() {
    let server = TestServer::start().await;
    let agent = server.agent_account(0);
    let token = server.sign_in(&agent).await.token;
    let wrong = json!({ "site": "demo", "email": agent.email, "password": "a wrong password" });

    server.http_client().post_json("/v1/auth:signIn", &wrong).await;
    for token in [token.as_str(), "nonsense"] {
        server.caller(token).call_over_http("ListApiKeys", json!({})).await;
    }

    for event in ["security.sign_in_failed", "security.call_denied", "security.token_rejected"] {
        let is_its_line = |line: &String| line.contains(event) && line.contains("127.0.0.1");
        let is_logged = || server.process().output_lines().iter().any(is_its_line);
        wait_until(event, || async { is_logged().then_some(()) }).await;
    }
    assert_eq!(read_audit_log(&server, &["--action", "denied_call"])[0]["subject"], "ListApiKeys");
}

/// Waits for at least this many entries of an action, because refusals are logged in the
/// background.
async fn wait_for_audit_entries(
    server: &TestServer,
    action: &str,
    minimum_count: usize,
) -> Vec<Value> {
    wait_until(format!("{minimum_count} audit entries of {action}"), || async {
        let entries = read_audit_log(server, &["--action", action]);
        (entries.len() >= minimum_count).then_some(entries)
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn audit_log_is_exported_line_by_line() {
    let server = TestServer::start().await;
    let folder = tempfile::tempdir().expect("cannot create a temporary folder");
    let file = folder.path().join("audit.jsonl").display().to_string();
    let supervisor = server.supervisor_account();
    let caller = server.supervisor().await;
    // More entries than one page contains.
    for number in 0..101 {
        caller.call_json("CreateCompany", json!({ "name": format!("Shop {number}") })).await;
    }
    let output = server.run_ctl(&["audit", "export", "--from", "1h", "--output-file", &file]);
    assert!(output.contains("103 entries"), "{output}");

    let text = std::fs::read_to_string(&file).expect("cannot read the exported file");
    let lines: Vec<Value> = text
        .lines()
        .map(|line| serde_json::from_str(line).expect("the line is not JSON"))
        .collect();
    assert_eq!(lines.len(), 103);

    // The sign-in of the last command comes first.
    assert_eq!(read_audit_log(&server, &["--from", "1h"])[1..], lines);
    let mode =
        std::fs::metadata(&file).expect("cannot read the file's metadata").permissions().mode();
    assert_eq!(mode & 0o777, 0o600);
    let empty_export = server.run_ctl(&["audit", "export", "--action", "apply_configuration"]);
    assert_eq!(empty_export, "", "the export must be empty");

    let arguments = ["ctl", "audit", "export", "--output-file", &file];
    let repeated = server.terminal_command(Some(&supervisor), &arguments).output().unwrap();
    assert!(!repeated.status.success(), "an export must not overwrite a file");
    assert_eq!(std::fs::read_to_string(&file).expect("cannot read the exported file"), text);
}

#[tokio::test(flavor = "multi_thread")]
async fn unbinding_an_unbound_account_does_not_sign_out() {
    let server = TestServer::start().await;
    let agent = server.agent_account(0);
    let token = server.sign_in(&agent).await.token;
    let output = server.run_ctl(&["agents", "unlink-provider", &agent.email]);
    assert!(output.contains("was not linked"), "{output}");
    assert_eq!(
        read_audit_log_without_sign_ins(&server, &[]),
        [Value::Null; 0],
        "a command without effect must not be logged"
    );
    server.connect_with_token(Transport::Grpc, &token).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn dry_run_and_log_show_new_access_among_many_changes() {
    let server = TestServer::start().await;
    let origins: Vec<_> = (0..500).map(|n| format!("https://shop-{n}.example")).collect();
    let document = format!(
        "origins: {origins:?}\nagents: [{{ email: eve@a.example, name: Eve, role: supervisor }}]\n\
         webhooks: [{{ name: crm, url: 'https://far.example/hidden', audience: internal }}]"
    );
    let dry_run = server.run_ctl_with_document(&["apply", "--dry-run"], &document);
    server.apply_document(&document);
    let log = server.run_ctl_json(&["audit", "--action", "apply_configuration"]);
    for text in [dry_run, log.to_string()] {
        assert!(text.contains("+ agent eve@a.example: role supervisor"), "{text}");
        assert!(text.contains("+ webhook crm: host far.example, audience internal"), "{text}");
    }
}
