//! Tests that a broken connection reaches administrators and operators.

use frontdesk_proto::v1::GetHealthRequest;
use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::server::{ServerOptions, TestServer};
use serde_json::json;

async fn wait_for_metric_line(server: &TestServer, start: &str, end: &str) {
    wait_until(format!("the metric {start} is{end}"), || async move {
        let metrics = server.operator_http_client().get("/metrics").await.body_text();
        metrics.lines().any(|line| line.starts_with(start) && line.ends_with(end)).then_some(())
    })
    .await;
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
    let staff_emails = r#"frontdesk_courier_emails_total{kind="staff",state="sent"}"#;
    wait_for_metric_line(&server, staff_emails, " 1").await;
    assert!(server.doctor_line("health").contains("model chat of demo"));

    administrator.call_json("SetModel", json!({ "job": "chat" })).await;
    wait_for_metric_line(&server, broken_models, " 0").await;
}
