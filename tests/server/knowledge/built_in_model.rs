//! Tests the switch and the state of the embedding model that runs inside the server.

use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::dialogue_corpus::repository_path;
use frontdesk_tests::server::{ServerOptions, TestServer};
use serde_json::{Value, json};

async fn wait_for_phase(server: &TestServer, phase: &str) -> Value {
    let owner = &server.supervisor().await;
    wait_until(phase, || async move {
        let model = owner.call_json("GetBuiltInModel", json!({})).await;
        model["phase"].as_str()?.ends_with(phase).then_some(model)
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn unreachable_hub_shows_in_health_until_the_model_is_turned_off() {
    let options = ServerOptions::default().expect_log_event("assistant.built_in_model_failed");
    let server = options.start_server().await;
    let owner = &server.supervisor().await;
    let is_in_health = || async move {
        owner.call_json("GetHealth", json!({})).await.to_string().contains("cannot download")
    };

    owner.call_json("SetBuiltInModel", json!({ "enabled": true })).await;
    wait_for_phase(&server, "FAILED").await;
    wait_until("the entry in Health", || async move { is_in_health().await.then_some(()) }).await;

    owner.call_json("SetBuiltInModel", json!({ "enabled": false })).await;
    wait_for_phase(&server, "OFF").await;
    assert!(!is_in_health().await);
}

#[tokio::test(flavor = "multi_thread")]
async fn operator_folder_needs_no_click() {
    let folder = repository_path().join("tests/models/tiny-bert");
    let options = ServerOptions::default().with_setting("assistant.model_folder", folder.display());

    let model = wait_for_phase(&options.start_server().await, "READY").await;

    assert_eq!(model["name"], "tiny-bert");
    assert_eq!(model["isSetByOperator"], true);
}
