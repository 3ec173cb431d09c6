//! Tests ending sessions and replacing keys while the server runs.

use frontdesk_client::Transport;
use frontdesk_proto::v1::AgentStatus;
use frontdesk_tests::server::{ServerOptions, TestServer};
use frontdesk_tests::test_connection::new_uuid;
use std::path::Path;

const REJECTED_CLOSE_CODE: u32 = 4200;
const SIGNED_OUT_CLOSE_CODE: u32 = 4205;

/// The HTTP status of a call with this token about a conversation that does not exist.
async fn http_status_with_token(server: &TestServer, token: &str) -> u16 {
    let path = format!("/v1/conversations/{}/transcript", new_uuid());
    server.http_client().get_with_token(token, &path).await.status.as_u16()
}

#[tokio::test(flavor = "multi_thread")]
async fn revoked_agent_is_signed_out_everywhere() {
    let mut server = TestServer::start().await;
    let account = server.agent_account(0);
    let email = server.agent_account(0).email;
    let old_token = server.sign_in(&account).await.token;
    let mut agent = server.connect_with_token(Transport::WebSocketJson, &old_token).await;
    agent.set_status(AgentStatus::Online).await;
    let output = server.run_ctl(&["agents", "sign-out", &email]);
    assert!(output.contains(&email), "{output}");
    assert_eq!(agent.wait_for_close().await, SIGNED_OUT_CLOSE_CODE);
    assert_eq!(http_status_with_token(&server, &old_token).await, 401);
    let new_token = server.sign_in(&account).await.token;
    assert_eq!(http_status_with_token(&server, &new_token).await, 404);
    server.connect_with_token(Transport::Grpc, &new_token).await;
    let audit_entries = server.run_ctl_json(&["audit", "--action", "sign_out_account"]);
    assert_eq!(audit_entries[0]["details"]["email"], *email);

    server.kill_and_restart().await;
    assert_eq!(http_status_with_token(&server, &old_token).await, 401);
    assert_eq!(http_status_with_token(&server, &new_token).await, 404);

    // A disabled account is also signed out, which closes its connections.
    let mut agent = server.connect_with_token(Transport::WebSocketProtobuf, &new_token).await;
    let supervisor_email = server.supervisor_account().email;
    let document = format!(
        "title: x\nqueues: [{{ name: general }}]\nagents:\n  - {{ email: {email}, name: Alex, \
         disabled: true }}\n  - {{ email: {supervisor_email}, name: Sam, role: administrator }}\n"
    );
    server.replace_document(&document);
    assert_eq!(agent.wait_for_close().await, SIGNED_OUT_CLOSE_CODE);
}

fn write_token_keys(file: &Path, key_seeds: &[(&str, u8)]) {
    use base64::Engine as _;
    let format_key = |(kid, byte): &(&str, u8)| {
        let secret = base64::engine::general_purpose::STANDARD.encode([*byte; 32]);
        format!("{{kid=\"{kid}\",secret=\"{secret}\"}}")
    };
    let keys: Vec<String> = key_seeds.iter().map(format_key).collect();
    std::fs::write(file, format!("[{}]", keys.join(",\n"))).expect("cannot write the file");
}

#[tokio::test(flavor = "multi_thread")]
async fn token_keys_are_replaced_without_a_restart() {
    let folder = tempfile::tempdir().expect("cannot create a temporary folder");
    let file = folder.path().join("keys");
    write_token_keys(&file, &[("old", 1)]);
    let server = ServerOptions::default()
        .with_setting("gateway.token_keys_file", file.display())
        .start_server()
        .await;
    let old_token = server.request_visitor_token().await.token;
    let mut visitor = server.connect_with_token(Transport::WebSocketJson, &old_token).await;
    assert_eq!(http_status_with_token(&server, &old_token).await, 404);

    write_token_keys(&file, &[("new", 2)]);
    assert_eq!(
        visitor.wait_for_close().await,
        REJECTED_CLOSE_CODE,
        "connections with the old key must end when the file is reloaded"
    );
    assert_eq!(http_status_with_token(&server, &old_token).await, 401);
    let new_token = server.request_visitor_token().await.token;
    assert_eq!(http_status_with_token(&server, &new_token).await, 404);
}

#[tokio::test(flavor = "multi_thread")]
async fn offboarding_key_ends_the_sign_ins_of_a_leaver() {
    let server = TestServer::start().await;
    let account = server.agent_account(0);
    let token = server.sign_in(&account).await.token;
    let mut agent = server.connect_with_token(Transport::WebSocketJson, &token).await;
    let key = server.run_ctl(&["bots", "create", "Directory", "--scope", "offboarding"]);

    let leaver = serde_json::json!({ "account": account.email });
    server.caller(key.trim()).call_json("DisableAccount", leaver).await;

    assert_eq!(agent.wait_for_close().await, SIGNED_OUT_CLOSE_CODE);
    assert_eq!(http_status_with_token(&server, &token).await, 401);
    assert_eq!(http_status_with_token(&server, key.trim()).await, 403);
}
