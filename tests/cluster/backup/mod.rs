//! Dumps a cluster's database during conversations and restores it as the handbook describes. A
//! new presence group must then serve everything. After that, a visitor's data is erased and must
//! not remain anywhere.

mod cluster_access;
mod dumped_conversations;
mod erased_data;
mod repeated_erasure;

use crate::cluster::EXTRA_AGENT_COUNT;
use cluster_access::{connect_online_agent, download_transcript, open_session};
use dumped_conversations::{
    AcknowledgedMessages, create_resolved_conversation, send_messages_until_over,
};
use erased_data::check_erased_visitor_is_nowhere;
use frontdesk_proto::v1::{AgentStatus, event::Body};
use frontdesk_tests::cluster::TestCluster;
use frontdesk_tests::deadline::{wait_until, with_step_timeout};
use frontdesk_tests::documented_commands::{find_documented_command, run_in_shell};
use frontdesk_tests::gateway::TestGateway;
use frontdesk_tests::process::expect_success;
use frontdesk_tests::second_cluster::{SecondCluster, read_setting};
use serde_json::Value;
use std::collections::BTreeMap;
use std::path::Path;
use tokio::sync::watch;

const BACKUP_PAGE: &str = "operate/backup.md";
/// Visitors who send messages during the dump.
const TALKING_VISITORS: usize = 8;
/// Messages of each visitor before the dump starts.
const MIN_MESSAGES_BEFORE_DUMP: usize = 12;

/// The problems that `frontdesk doctor` reports.
fn doctor_failures(restored: &SecondCluster) -> BTreeMap<String, String> {
    let output = restored.run_frontdesk(&["doctor", "-o", "json"]);
    let findings: Vec<Value> =
        serde_json::from_slice(&output.stdout).expect("doctor did not print a JSON list");
    let failed = findings.iter().filter(|f| f["verdict"] == "fail");
    let text_value = |value: &Value| value.as_str().expect("the output is not text").to_owned();
    failed.map(|finding| (text_value(&finding["check"]), text_value(&finding["detail"]))).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn dump_under_load_restores_for_new_presence_group() {
    let cluster = TestCluster::start(&["--extra-agents", EXTRA_AGENT_COUNT]).await;
    let old_access = cluster.gateway(0);
    let folder = tempfile::tempdir().expect("cannot create a temporary folder");
    old_access.replace_document("queues: [{ name: general }, { name: tax }]");
    let marked_token = old_access.request_visitor_token().await.token;
    let mut agent = connect_online_agent(&old_access).await;
    let resolved_conversation =
        create_resolved_conversation(&old_access, &marked_token, &mut agent).await;
    agent.set_status(AgentStatus::Away).await.expect("the agent cannot go away");

    // The visitors wait for an agent and send messages meanwhile.
    let acknowledged = AcknowledgedMessages::default();
    let (over_sender, is_over) = watch::channel(false);
    let mut tokens = BTreeMap::new();
    let mut talking_visitors = Vec::new();
    for _ in 0..TALKING_VISITORS {
        let token = old_access.request_visitor_token().await.token;
        let mut visitor = open_session(&old_access, &token);
        let id = visitor
            .start_conversation("")
            .await
            .expect("cannot start a conversation")
            .conversation_id;
        tokens.insert(id.clone(), token);
        talking_visitors.push(tokio::spawn(send_messages_until_over(
            visitor,
            id,
            acknowledged.clone(),
            is_over.clone(),
        )));
    }
    wait_until("every visitor has sent some messages", || async {
        let acknowledged = acknowledged.lock_messages();
        let ready_visitors = acknowledged
            .values()
            .filter(|messages| messages.len() >= MIN_MESSAGES_BEFORE_DUMP)
            .count();
        (ready_visitors == TALKING_VISITORS).then_some(())
    })
    .await;
    let acknowledged_before_dump = acknowledged.lock_messages().clone();
    let (database_url, restored_url) = create_restored_database(&cluster, folder.path());
    let dump_url = database_url.clone();
    let dump_folder = folder.path().to_owned();
    let dump = tokio::task::spawn_blocking(move || {
        let line = find_documented_command(BACKUP_PAGE, "pg_dump ");
        run_in_shell(&line, &dump_folder, &[("URL", &dump_url)]);
    });
    dump.await.expect("the task that runs pg_dump panicked");
    assert!(
        acknowledged.message_count() > acknowledged_before_dump.values().map(Vec::len).sum(),
        "no message was acknowledged during the dump"
    );
    over_sender.send(true).expect("all visitors have already stopped");
    for talking_visitor in talking_visitors {
        talking_visitor.await.expect("a visitor's task panicked");
    }
    let restore = find_documented_command(BACKUP_PAGE, "pg_restore ");
    run_in_shell(&restore, folder.path(), &[("NEW_URL", &restored_url)]);
    let run_sql = |sql: &str| {
        run_in_shell(
            "psql -Atc \"$SQL\" \"$NEW_URL\"",
            folder.path(),
            &[("SQL", sql), ("NEW_URL", &restored_url)],
        )
    };
    assert_eq!(run_sql("SELECT count(*) FROM shards").trim(), "0");

    // Simulates a physical copy from a presence group that had existed for a long time.
    run_sql("INSERT INTO shards SELECT n, 100000 + n FROM generate_series(0, 255) n");
    let restored =
        SecondCluster::start_without_waiting(cluster.ready_message(), &restored_url, &[]);
    check_outdated_epochs_are_reported(&restored).await;
    let line = find_documented_command(BACKUP_PAGE, "frontdesk ctl take-over-database");
    let arguments: Vec<&str> =
        line.split(' ').skip(1).take_while(|word| *word != "--config").collect();
    expect_success(restored.run_frontdesk(&arguments));
    restored.wait_until_ready().await;
    wait_until("doctor reports no problem after the takeover", || async {
        doctor_failures(&restored).is_empty().then_some(())
    })
    .await;

    let new_access = TestGateway { url: restored.gateway_url().to_owned(), ..cluster.gateway(0) };
    let old_token = old_access.supervisor().await.token;
    let new_token = new_access.supervisor().await.token;
    let restored_transcript =
        wait_until("the restored cluster serves its conversations", || async {
            let http = new_access.http_client();
            let path = format!("/v1/conversations/{resolved_conversation}/transcript?format=json");
            let answer = http.get_with_token(&new_token, &path).await;
            answer.status.is_success().then_some(answer.body)
        })
        .await;
    assert_eq!(
        restored_transcript,
        download_transcript(&old_access, &old_token, &resolved_conversation).await.1
    );
    for (id, acknowledged_messages) in &acknowledged_before_dump {
        let old_events = download_transcript(&old_access, &old_token, id).await.0;
        let restored_events = download_transcript(&new_access, &new_token, id).await.0;
        assert_eq!(
            restored_events[..],
            old_events[..restored_events.len()],
            "the restored events of {id} differ from the original"
        );
        for (seq, text) in acknowledged_messages {
            let event = &restored_events[*seq as usize - 1]["event"];
            assert_eq!(
                (&event["seq"], &event["message"]["text"]),
                (&(*seq).into(), &text.as_str().into())
            );
        }
    }
    assert!(new_access.run_ctl(&["queues"]).contains("tax"));
    check_all_accounts_sign_in(&new_access).await;
    check_printed_backup_command_works(&restored, folder.path());
    check_conversation_continues(&new_access, &tokens).await;
    check_erased_visitor_is_nowhere(
        &cluster,
        &restored,
        &new_access,
        &resolved_conversation,
        (&restored_url, folder.path()),
    )
    .await;
    drop(restored);
    cluster.stop();
}

/// The cluster's database and a new empty one.
fn create_restored_database(cluster: &TestCluster, folder: &Path) -> (String, String) {
    let url = read_setting(&cluster.ready_message().settings, "url");
    let create_command = "psql \"$URL\" --command 'CREATE DATABASE restored'";
    run_in_shell(create_command, folder, &[("URL", &url)]);
    let new_url =
        format!("{}/restored", url.rsplit_once('/').expect("the URL names no database").0);
    (url, new_url)
}

async fn check_outdated_epochs_are_reported(restored: &SecondCluster) {
    restored.wait_until_rejected().await;
    let failure = wait_until("doctor reports the other group's epochs", || async {
        doctor_failures(restored).remove("postgres epochs")
    })
    .await;
    assert!(failure.contains("take-over-database"), "{failure}");
}

/// `ctl` explains that there is no data folder to copy and prints a command instead, which must
/// work.
fn check_printed_backup_command_works(restored: &SecondCluster, folder: &Path) {
    let rejected = restored.run_frontdesk(&["ctl", "backup", "a copy.dump"]);
    let message = String::from_utf8_lossy(&rejected.stderr);
    assert_eq!((rejected.status.code(), message.lines().count()), (Some(2), 1), "{message}");
    let password = read_setting(&restored.data_folder().join("cluster.toml"), "password");
    assert!(!message.contains(&password), "{message}");
    let command = message
        .split('`')
        .nth(1)
        .unwrap_or_else(|| panic!("the message prints no command: {message}"));
    assert!(command.starts_with("pg_dump "), "{command}");
    run_in_shell(command, folder, &[("PGPASSWORD", &password)]);
    assert!(folder.join("a copy.dump").is_file());
}

/// The old passwords are still valid.
async fn check_all_accounts_sign_in(access: &TestGateway) {
    for account in &access.accounts {
        access.sign_in(account).await;
    }
}

/// A waiting visitor gets an agent, and both continue the conversation.
async fn check_conversation_continues(access: &TestGateway, tokens: &BTreeMap<String, String>) {
    let mut agent = connect_online_agent(access).await;
    let offer = with_step_timeout("an offer of a waiting conversation", agent.next_offer())
        .await
        .expect("the agent received no offer");
    let id = offer.conversation_id.clone();
    agent.accept_offer(&offer).await.expect("cannot accept the offer");

    let mut visitor = open_session(access, &tokens[&id]);
    visitor
        .follow_conversation(&id)
        .await
        .expect("the visitor cannot follow the restored conversation");
    let acknowledgement = visitor
        .send_message(&id, "on", "on it goes")
        .await
        .expect("the message was not acknowledged");

    // The same message id must give the same answer.
    let repeated = visitor
        .send_message(&id, "on", "on it goes")
        .await
        .expect("the message was not acknowledged");
    assert_eq!(acknowledgement.seq, repeated.seq);

    with_step_timeout("the agent receives the visitor's message", async {
        loop {
            let push = agent.next_event().await.expect("the agent's session ended");
            let body = push.event.and_then(|event| event.body);
            if matches!(body, Some(Body::Message(message)) if message.text == "on it goes") {
                break;
            }
        }
    })
    .await;
}
