//! Tests `frontdesk ctl top` and `frontdesk ctl conversation show`.

use frontdesk_client::Transport;
use frontdesk_tests::binary_paths;
use frontdesk_tests::process::free_addresses;
use frontdesk_tests::server::ServerOptions;
use frontdesk_tests::test_connection::new_uuid;
use serde_json::{Value, json};
use std::process::Output;

const ADMIN_TOKEN: &str = "an-admin-token-of-a-test";

fn run_ctl(health_address: &str, arguments: &[&str]) -> Output {
    let access = ["--health-address", health_address, "--admin-token", ADMIN_TOKEN];
    binary_paths::run_frontdesk(&[&["ctl"], arguments, &access].concat())
}

#[tokio::test(flavor = "multi_thread")]
async fn ctl_finds_the_busiest_chat_and_shows_what_it_waits_for() {
    let health_address = free_addresses(1).remove(0);
    let options = ServerOptions::default()
        .with_setting("cluster.health_listen", &health_address)
        .with_setting("telemetry.admin_token", ADMIN_TOKEN);
    let server = options.start_server().await;
    let read_json = |arguments: &[&str]| -> Value {
        let output = run_ctl(&health_address, &[&["-o", "json"], arguments].concat());
        serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{output:?}"))
    };
    let (mut visitor, quiet_chat) = server.start_chat(Transport::WebSocketJson, "Hello").await;
    let busy_chat = visitor.start_conversation("Hello").await.conversation_id;
    for chat in [&quiet_chat, &busy_chat, &busy_chat, &busy_chat] {
        visitor.send_message(chat, "Anybody there?").await;
    }

    let top = read_json(&["top", "--limit", "1"]);
    let rows = top.as_array().expect("not a JSON list");
    let scopes: Vec<_> = rows.iter().map(|row| row["scope"].as_str().expect("no scope")).collect();
    assert_eq!(scopes, ["site", "network", "conversation", "person"]);
    assert_eq!((&top[0]["id"], &top[1]["id"]), (&json!("demo"), &json!("127.0.0.1")));
    assert_eq!((&top[2]["id"], &top[2]["requests"]), (&json!(busy_chat), &json!(3)));

    let status = read_json(&["conversation", "show", &busy_chat]);
    assert_eq!(status["waits_for"], "a free agent of the queue general");
    assert_eq!(status["readers"][0]["person"], top[3]["id"]);
    let text = run_ctl(&health_address, &["conversation", "show", &busy_chat]).stdout;
    let text = String::from_utf8_lossy(&text);
    assert!(text.contains("Last committed event") && !text.contains("Anybody"), "{text}");

    let unknown = run_ctl(&health_address, &["conversation", "show", &new_uuid()]);
    assert_eq!(unknown.status.code(), Some(1));
    assert!(String::from_utf8_lossy(&unknown.stderr).contains("not found"), "{unknown:?}");
}
