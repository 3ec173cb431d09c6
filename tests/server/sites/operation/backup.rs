//! Restores a backup of a running server and continues all conversations.

use frontdesk_client::Transport;
use frontdesk_proto::v1::{AgentStatus, Attachment, RateConversation, SetTags, StartConversation};
use frontdesk_tests::binary_paths;
use frontdesk_tests::process::expect_success;
use frontdesk_tests::server::{ServerOptions, TestServer};
use frontdesk_tests::test_connection::{TestConnection, new_message, new_note};
use serde_json::Value;
use std::path::Path;
use std::process::Output;
use std::time::Duration;

const UPLOADED_FILE_CONTENT: &[u8] = b"an invoice";

/// Runs `frontdesk ctl` without a server.
fn run_ctl_offline(arguments: &[&str]) -> Output {
    binary_paths::run_frontdesk(&[&["ctl"], arguments].concat())
}

/// Returns the error output of a command that must end with this code.
fn expect_failure(arguments: &[&str], code: i32) -> String {
    let output = run_ctl_offline(arguments);
    assert_eq!(output.status.code(), Some(code), "{output:?}");
    String::from_utf8_lossy(&output.stderr).trim().to_owned()
}

/// All events as the staff see them.
async fn read_transcript(server: &TestServer, token: &str, id: &str) -> Vec<Value> {
    let path = format!("/v1/conversations/{id}/transcript?format=json");
    let transcript: Value =
        server.http_client().get_with_token(token, &path).await.expect_ok().parse_json_body();
    transcript["events"].as_array().expect("the transcript has no events").clone()
}

/// Creates a resolved conversation with a note, a file, tags and a rating.
async fn create_resolved_conversation(
    server: &TestServer,
    visitor: &mut TestConnection,
    visitor_token: &str,
    agent: &mut TestConnection,
) -> String {
    let id = visitor.start_conversation("Hello 你好").await.conversation_id;
    agent.wait_for_offer_and_accept(&id).await;
    let answer =
        server.caller(visitor_token).upload_file(&id, "invoice.txt", UPLOADED_FILE_CONTENT).await;
    let file: Attachment = answer.expect_ok().parse_json_body();
    let mut message_with_file = new_message(&id, "see the file");
    message_with_file.attachment_ids = vec![file.id];
    visitor.request_or_panic(message_with_file).await;
    agent.request_or_panic(new_note(&id, "looks fine")).await;
    agent
        .request_or_panic(SetTags {
            conversation_id: id.clone(),
            tags: vec!["billing".into()],
            seen_seq: 0,
        })
        .await;
    agent.send_message(&id, "All is well").await;
    agent.resolve_conversation(&id).await;

    let comment = "very quick".to_owned();
    visitor
        .request_or_panic(RateConversation { conversation_id: id.clone(), score: 5, comment })
        .await;
    id
}

#[tokio::test(flavor = "multi_thread")]
async fn backup_made_under_load_restores_all_conversations() {
    let server = TestServer::start().await;
    let folder = tempfile::tempdir().expect("cannot create a temporary folder");
    let document = "queues: [{ name: general }, { name: tax, slots_per_chat: 2 }]\n";
    server.replace_document(document);
    let visitor_token = server.request_visitor_token().await.token;
    let mut visitor = server.connect_with_token(Transport::WebSocketJson, &visitor_token).await;
    let mut agent = server.connect_online_agent(Transport::Grpc, 0).await;
    let resolved_id =
        create_resolved_conversation(&server, &mut visitor, &visitor_token, &mut agent).await;
    // No agent is available, so the backup also contains a waiting conversation.
    agent.set_status(AgentStatus::Away).await;
    let open_id = visitor.request_or_panic(StartConversation::default()).await.conversation_id;
    let sent_before_backup = visitor.send_message(&open_id, "before the backup").await;

    let backup = folder.path().join("backup");
    let backup_path = backup.display().to_string();
    let data = server.data_folder().display().to_string();
    let backup_arguments = [backup_path.clone(), data];
    let backup_task = tokio::task::spawn_blocking(move || {
        run_ctl_offline(&["backup", &backup_arguments[0], "--data", &backup_arguments[1]])
    });
    let mut sent_during_backup = 0;
    while !backup_task.is_finished() {
        visitor.send_message(&open_id, &format!("message {sent_during_backup}")).await;
        sent_during_backup += 1;
        // Keeps the visitor below the rate limit.
        visitor.read_frames_until(tokio::time::sleep(Duration::from_millis(60))).await;
    }
    expect_success(backup_task.await.expect("the backup task panicked"));
    assert!(sent_during_backup > 0, "no message was sent during the backup");
    let check_output = run_ctl_offline(&["-o", "json", "backup", &backup_path, "--check"]);
    let manifest: Value =
        serde_json::from_slice(&check_output.stdout).expect("the manifest is not JSON");
    assert_eq!(manifest["contents"]["conversations"], 2);

    let restored_folder = folder.path().join("restored");
    let restored_path = restored_folder.display().to_string();
    let restore = ["restore", &backup_path, "--data", &restored_path];
    let output = run_ctl_offline(&restore);
    assert!(String::from_utf8_lossy(&output.stderr).contains("their links work again"));
    expect_success(output);
    assert_eq!(expect_failure(&restore, 2).lines().count(), 1);
    corrupt_file(&backup.join("journal.db"));
    let errors = expect_failure(&["backup", &backup_path, "--check"], 1);
    assert!(errors.contains("its checksum differs"), "{errors}");

    let key = "encryption-key";
    std::fs::copy(server.data_folder().join(key), restored_folder.join(key)).unwrap();
    let restored_server =
        ServerOptions::default().with_data_folder(&restored_folder).start_server().await;
    let supervisor = server.supervisor_account();
    let old_token = server.sign_in(&supervisor).await.token;
    let new_token = restored_server.sign_in(&supervisor).await.token;
    let resolved_transcript = read_transcript(&server, &old_token, &resolved_id).await;
    assert_eq!(
        read_transcript(&restored_server, &new_token, &resolved_id).await,
        resolved_transcript
    );
    let original_events = read_transcript(&server, &old_token, &open_id).await;
    let restored_events = read_transcript(&restored_server, &new_token, &open_id).await;
    let common_count =
        restored_events.iter().take_while(|event| original_events.contains(event)).count();
    assert!(
        common_count >= sent_before_backup.seq as usize,
        "only {common_count} of at least {} events were restored",
        sent_before_backup.seq
    );
    assert_eq!(restored_events[..common_count], original_events[..common_count]);
    let file = resolved_transcript
        .iter()
        .find_map(|e| e["event"]["message"]["attachments"][0]["id"].as_str());
    let file = file.expect("the transcript has no attachment");
    let download = restored_server.caller(&new_token).download_file(file).await;
    assert_eq!(download.expect_ok().body, UPLOADED_FILE_CONTENT);

    // Uses the old token and the old cursor.
    let mut visitor =
        restored_server.connect_with_token(Transport::WebSocketProtobuf, &visitor_token).await;
    let mut agent = restored_server.connect_staff(Transport::Grpc, &server.agent_account(0)).await;
    agent.set_status(AgentStatus::Online).await;
    visitor.subscribe_to_conversation(&open_id).await;
    let reply = visitor.send_message(&open_id, "after the restore").await;
    assert!(reply.seq > sent_before_backup.seq);
    agent.wait_for_offer_and_accept(&open_id).await;
    visitor.wait_for_event_type("assigned").await;
}

fn corrupt_file(path: &Path) {
    let mut bytes = std::fs::read(path).expect("cannot read the file");
    let middle = bytes.len() / 2;
    bytes[middle] ^= 1;
    std::fs::write(path, bytes).expect("cannot write the file");
}
