//! Tests invalid and unusual requests of `POST /v1/frames`.

use frontdesk_client::Transport;
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_tests::frames_client::parse_frame_lines;
use frontdesk_tests::http_client::TestHttpResponse;
use frontdesk_tests::server::{ServerOptions, TestServer};
use frontdesk_tests::test_connection::message_texts;
use http::Method;
use serde_json::json;

async fn post_frames(
    server: &TestServer,
    query: &str,
    origin: &str,
    body: &str,
) -> TestHttpResponse {
    let http = server.http_client();
    let request = http.build_request(Method::POST, &format!("/v1/frames{query}"));
    let request = request.header("origin", origin).header("content-type", "text/plain");
    http.send_request(request, body.to_owned().into()).await
}

#[tokio::test(flavor = "multi_thread")]
async fn invalid_requests_get_a_close_code_or_a_status_that_pages_can_read() {
    let options = ServerOptions::default().expect_log_event("gateway.origin_rejected");
    let server = options.start_server().await;
    let hello = |token: &str| json!({ "frames": [{ "hello": { "token": token } }] }).to_string();
    let valid = hello(&server.request_visitor_token().await.token);
    let shop = "http://localhost:1";
    for (origin, body, code) in [
        (shop, "", 4202),
        (shop, "{}", 4202),
        (shop, "nonsense", 4202),
        (shop, r#"{"frames":[{"id":1,"listConversations":{}}]}"#, 4202),
        (shop, &hello("forged"), 4200),
        ("https://evil.example", &valid, 4200),
    ] {
        let answer = post_frames(&server, "?wait=25", origin, body).await.expect_ok();
        assert_eq!(answer.header("access-control-allow-origin"), "*");
        let last = parse_frame_lines(&answer.body).pop();
        assert!(matches!(&last, Some(Frame::ConnectionClosing(c)) if c.code == code), "{last:?}");
    }

    let too_large = " ".repeat(64 * 1024 + 1);
    for (query, body, status) in [
        ("?wait=0", &valid, 400),
        ("?wait=31", &valid, 400),
        ("?wait=soon", &valid, 400),
        ("?wait=1&known_offers=x", &valid, 400),
        ("", &too_large, 413),
        ("?unknown=1", &valid, 200),
    ] {
        let answer = post_frames(&server, query, shop, body).await;
        assert_eq!(answer.status, status, "{query}");
        assert_eq!(answer.header("access-control-allow-origin"), "*");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn half_surrogate_pairs_and_unknown_fields_block_no_message() {
    let server = TestServer::start().await;
    let (mut visitor, id, token) =
        server.start_chat_with_token(Transport::WebSocketJson, "first").await;
    let batch = |hello: &str, name: &str| {
        let send =
            format!(r#""conversationId":"{id}","clientMsgId":"{name}","text":"{name}\ud83d""#);
        let unknown = r#"{"id":7,"teleport":{}},{"id":8,"setStatus":{"status":"NEW_STATUS"}}"#;
        format!(r#"{{"new":1,"frames":[{hello}{unknown},{{"id":9,"send":{{{send},"new":[]}}}}]}}"#)
    };
    visitor.send_raw_message(batch("", "socket")).await;
    visitor.wait_for_message("socket\u{fffd}").await;

    let hello = format!(r#"{{"hello":{{"token":"{token}"}}}},"#);
    post_frames(&server, "", server.base_url(), &batch(&hello, "http")).await.expect_ok();
    let texts = message_texts(&visitor.read_history(&id).await);
    assert_eq!(texts, ["first", "socket\u{fffd}", "http\u{fffd}"]);
}
