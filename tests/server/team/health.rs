//! Tests that a broken connection reaches administrators and operators.

use frontdesk_client::Transport;
use frontdesk_core::time::Timestamp;
use frontdesk_proto::convert::timestamp_to_proto;
use frontdesk_proto::v1::{GetHealthRequest, HealthStatus};
use frontdesk_tests::caller::TestCaller;
use frontdesk_tests::deadline::{wait_until, with_timeout};
use frontdesk_tests::server::{ServerOptions, TestServer};
use frontdesk_tests::task_panics::{ADMIN_TOKEN, PANIC_LOG_LINES, list_supervised_tasks};
use frontdesk_tests::webhook_receiver::{WebhookReceiver, add_webhook};
use http::StatusCode;
use serde_json::json;
use std::time::{Duration, SystemTime, UNIX_EPOCH};
use tokio::io::AsyncReadExt as _;

async fn wait_for_metric_line(server: &TestServer, start: &str, end: &str) {
    wait_until(format!("the metric {start} is{end}"), || async move {
        let metrics = server.operator_http_client().get("/metrics").await.body_text();
        metrics.lines().any(|line| line.starts_with(start) && line.ends_with(end)).then_some(())
    })
    .await;
}

pub(crate) async fn wait_for_health(caller: &TestCaller, kind: &str, state: &str) -> HealthStatus {
    wait_until(format!("Health shows {kind} as {state}"), || async move {
        let entries = caller.call(GetHealthRequest {}).await.entries;
        entries.into_iter().find(|entry| entry.kind == kind && entry.state == state)
    })
    .await
}

fn options_with_quick_checks() -> ServerOptions {
    ServerOptions::default()
        .with_setting("courier.check_secs", 1)
        .with_setting("courier.health_check_secs", 1)
}

/// Returns the words with which Health shows the pause.
async fn pause_task_and_read_health(name: &str) -> String {
    let options = options_with_quick_checks()
        .with_setting("telemetry.admin_token", ADMIN_TOKEN)
        .expect_log_event("runtime.task_set_aside");
    let server = PANIC_LOG_LINES
        .into_iter()
        .fold(options, ServerOptions::expect_log_event)
        .start_server()
        .await;
    let administrator = server.supervisor().await;
    let process = &server.operator_http_client();
    wait_for_health(&administrator, "processing", "working").await;

    wait_until(format!("{name} is paused"), || async move {
        let task =
            list_supervised_tasks(process).await.into_iter().find(|task| task.name == name)?;
        task.inject_panic(process).await;
        task.is_paused().then_some(())
    })
    .await;
    server.start_chat(Transport::Grpc, "Where is my order?").await;

    let entry = wait_for_health(&administrator, "processing", "broken").await;
    wait_for_metric_line(&server, r#"frontdesk_health_broken{kind="processing"}"#, " 1").await;
    assert!(server.doctor_line("health").contains("processing of demo"));
    entry.error
}

#[tokio::test(flavor = "multi_thread")]
async fn broken_model_shows_in_the_list_the_metric_an_email_and_doctor() {
    let options = ServerOptions::default()
        .with_setting("courier.health_check_secs", 1)
        .expect_log_event("assistant.model_failed");
    let server = options.start_server().await;
    let administrator = server.supervisor().await;
    let broken_models = r#"frontdesk_health_broken{kind="model"}"#;
    let model = json!({ "job": "chat", "url": "http://127.0.0.1:1/v1", "model": "small" });
    administrator.call_json("SetModel", model).await;
    wait_for_metric_line(&server, broken_models, " 0").await;

    for expected in ["failing", "failing", "broken"] {
        administrator.call_over_http("TestModel", json!({ "job": "chat" })).await;
        let worst = administrator.call(GetHealthRequest {}).await.entries.remove(0);
        assert_eq!([worst.kind, worst.name, worst.state], ["model", "chat", expected]);
    }

    wait_for_metric_line(&server, broken_models, " 1").await;
    let failed_calls = r#"frontdesk_model_calls_total{model="chat",outcome="unreachable"}"#;
    wait_for_metric_line(&server, failed_calls, " 3").await;
    let staff_emails = r#"frontdesk_courier_emails_total{kind="staff",state="sent"}"#;
    wait_for_metric_line(&server, staff_emails, " 1").await;
    assert!(server.doctor_line("health").contains("model chat of demo"));

    administrator.call_json("SetModel", json!({ "job": "chat" })).await;
    wait_for_metric_line(&server, broken_models, " 0").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn expiring_api_key_shows_with_its_date_until_it_is_replaced() {
    let server = options_with_quick_checks().start_server().await;
    let administrator = server.supervisor().await;
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap();
    let end = Timestamp::from_millis((now.as_secs() + 3 * 86_400) * 1_000);
    let expires_at = Some(timestamp_to_proto(end));

    administrator.call_json("CreateApiKey", json!({ "bot": "crm", "expiresAt": expires_at })).await;

    assert_eq!(wait_for_health(&administrator, "api_key", "expiring").await.expires_at, expires_at);
    assert!(server.doctor_line("health").contains("api key 1 of demo"));

    administrator.call_json("CreateApiKey", json!({ "bot": "crm" })).await;
    let entries = administrator.call(GetHealthRequest {}).await.entries;
    assert!(entries.iter().all(|entry| entry.kind != "api_key"));
}

#[tokio::test(flavor = "multi_thread")]
async fn paused_site_shows_as_overdue() {
    assert!(pause_task_and_read_health("courier.site").await.contains("overdue"));
}

#[tokio::test(flavor = "multi_thread")]
async fn broken_webhook_shows_until_it_is_repaired() {
    let server = options_with_quick_checks().start_server().await;
    let administrator = server.supervisor().await;
    let receiver = WebhookReceiver::start(Duration::ZERO).await;
    receiver.answer_with(|_| StatusCode::INTERNAL_SERVER_ERROR);
    add_webhook(&server, "crm", &format!("url: '{}'", receiver.url()));

    server.start_chat(Transport::Grpc, "Hello").await;

    assert_eq!(wait_for_health(&administrator, "webhook", "broken").await.name, "crm");
    receiver.answer_with(|_| StatusCode::OK);
    administrator.call_json("RetryWebhook", json!({ "name": "crm" })).await;
    wait_for_health(&administrator, "webhook", "working").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn broken_card_causes_a_push_to_the_administrator() {
    let server = options_with_quick_checks().expect_log_event("push.not_sent").start_server().await;
    let administrator = server.supervisor().await;
    let service = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    // The keys of the example in RFC 8291.
    let device = json!({
        "endpoint": format!("http://{}/phone", service.local_addr().unwrap()),
        "publicKey": "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4",
        "authSecret": "BTBZMqHH6r4Tts7J_aSIgg",
    });
    administrator.call_json("EnsurePushKey", json!({})).await;
    administrator.call_json("SetOwnPushSubscription", device).await;
    add_webhook(&server, "orders", "url: 'http://127.0.0.1:1/', format: card");

    for _ in 0..3 {
        administrator.call_json("TestWebhook", json!({ "name": "orders" })).await;
    }

    wait_for_health(&administrator, "card", "broken").await;
    let (mut push, _) =
        with_timeout(Duration::from_secs(20), "a push", service.accept()).await.unwrap();
    let mut start = [0; 11];
    push.read_exact(&mut start).await.unwrap();
    assert_eq!(&start, b"POST /phone");
}
