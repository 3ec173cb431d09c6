//! Tests that a mail travels from a gateway to the courier, and its file back.

use frontdesk_tests::cluster::TestCluster;
use frontdesk_tests::deadline::wait_until;
use frontdesk_tests::http_client::TestHttpClient;
use http::Method;
use serde_json::Value;

const EMAIL: &str = "From: ada@customer.test\nMessage-ID: <1@customer.test>\n\
    Content-Type: multipart/mixed; boundary=b\n\n--b\n\nMy invoice\n\
    --b\nContent-Type: application/pdf; name=invoice.pdf\n\n%PDF-1\n--b--\n";

/// Repeats the request as a mail server does, because a busy cluster may be unavailable.
async fn request_until_ok(
    http: &TestHttpClient,
    token: &str,
    (method, path): (Method, &str),
    body: &str,
) -> String {
    let method = &method;
    wait_until(format!("{path} succeeds"), || async move {
        let request = http.build_request_with_token(token, method.clone(), path);
        let request = request.header("content-type", "message/rfc822");
        let response = http.send_request(request, body.to_owned().into()).await;
        let is_retryable = response.status.is_server_error() || response.status == 429;
        (!is_retryable).then(|| response.expect_ok().body_text())
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn posted_email_becomes_one_conversation_with_its_file() {
    let cluster = TestCluster::start(&["--couriers", "1"]).await.allow_fault_warnings();
    let cluster = cluster.expect_log_event("desk.file_sweep_failed");
    let gateway = cluster.gateway(0);
    let api_key =
        gateway.run_ctl(&["bots", "create", "Mail", "--scope", "email"]).trim().to_owned();
    let http = gateway.http_client();

    request_until_ok(&http, &api_key, (Method::POST, "/v1/email"), EMAIL).await;
    let repeated = request_until_ok(&http, &api_key, (Method::POST, "/v1/email"), EMAIL).await;
    assert_eq!(repeated, r#"{"outcome":"duplicate"}"#);

    let parse = |text: String| serde_json::from_str::<Value>(&text).expect("the answer is no JSON");
    let text_at =
        |value: &Value, path| value.pointer(path).and_then(Value::as_str).map(str::to_owned);
    let token = gateway.supervisor().await.token;
    let list = gateway.caller(&token).wait_for_list(serde_json::json!({}), 1).await;
    let id = &list.conversations[0].conversation_id;
    let path = format!("/v1/conversations/{id}");
    let found = parse(request_until_ok(&http, &token, (Method::GET, &path), "").await);
    let file = text_at(&found, "/events/1/event/message/attachments/0/id").expect("no file");
    let path = format!("/v1/attachments/{file}");
    assert_eq!(request_until_ok(&http, &token, (Method::GET, &path), "").await, "%PDF-1");

    let away = "From: ada@customer.test\nAuto-Submitted: auto-replied\n\nI am away";
    request_until_ok(&http, &api_key, (Method::POST, "/v1/email"), away).await;
    let kept_out = request_until_ok(&http, &token, (Method::GET, "/v1/keptOutEmails"), "").await;
    assert!(kept_out.contains("I am away"), "{kept_out}");
    request_until_ok(&http, &token, (Method::GET, "/v1/mailServer/mailbox"), "").await;
    cluster.stop();
}
