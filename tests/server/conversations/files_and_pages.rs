//! Tests files, transcripts and the gateway's static pages over HTTP.

use frontdesk_client::{FileTransferError, Transport};
use frontdesk_tests::server::TestServer;
use serde_json::Value;

#[tokio::test(flavor = "multi_thread")]
async fn client_library_uploads_files() {
    let server = TestServer::start().await;
    let (_visitor, id, token) =
        server.start_chat_with_token(Transport::WebSocketProtobuf, "I have a file").await;
    let source = "127.0.7.1".parse().expect("invalid address");
    let gateway = server.gateway_address().with_source_ip(source);
    let file =
        frontdesk_client::upload_attachment(&gateway, &token, &id, "wörds.txt", b"in plain").await;
    let file = file.expect("cannot upload the file");
    assert_eq!((file.name.as_str(), file.media_type.as_str()), ("wörds.txt", "text/plain"));
    assert_eq!(server.caller(&token).download_file(&file.id).await.expect_ok().body, "in plain");

    let stranger = server.request_visitor_token().await.token;
    let rejected =
        frontdesk_client::upload_attachment(&gateway, &stranger, &id, "x", b"in plain").await;
    assert!(
        matches!(rejected, Err(FileTransferError::Rejected(status)) if status == 404),
        "{rejected:?}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn gateway_serves_health_api_description_and_pages() {
    let server = TestServer::start().await;
    let http = server.http_client();
    assert_eq!(http.get("/livez").await.status, 200);
    assert_eq!(http.get("/readyz").await.status, 200);
    let visitor = server.connect_visitor(Transport::WebSocketJson).await;
    assert_eq!(http.get("/metrics").await.status, 404, "clients must not read metrics");
    let metrics = server.operator_http_client().get("/metrics").await.expect_ok().body_text();
    assert!(metrics.lines().any(|l| l.starts_with("frontdesk_")), "{metrics}");

    drop(visitor);
    let api_description: Value = http.get("/openapi.json").await.expect_ok().parse_json_body();
    for path in ["/v1/auth:issueVisitorToken", "/v1/auth:signIn", "/livez"] {
        assert!(
            api_description["paths"].get(path).is_some(),
            "the API description does not contain {path}"
        );
    }

    for page in [&server.ready_message().demo, &server.ready_message().workspace] {
        let path = page.strip_prefix(server.base_url()).expect("the page is on another host");
        let page = http.get(path).await.expect_ok();
        assert!(page.header("content-type").starts_with("text/html"), "{path}");
        assert!(
            !page.header("content-security-policy").is_empty(),
            "{path} has no content security policy"
        );
    }
    assert_eq!(http.get("/no/such/page").await.status, 404);
}

#[tokio::test(flavor = "multi_thread")]
async fn transcript_is_available_as_json_and_text() {
    let server = TestServer::start().await;
    let token = server.request_visitor_token().await.token;
    let mut visitor = server.connect_with_token(Transport::WebSocketJson, &token).await;
    let id = visitor.start_conversation("Ein erstes Wort — 你好").await.conversation_id;
    visitor.send_message(&id, "line one\nline two").await;
    let path = |format| format!("/v1/conversations/{id}/transcript?format={format}");
    let json = server.http_client().get_with_token(&token, &path("json")).await.expect_ok();
    assert!(json.header("content-type").starts_with("application/json"));
    let json: Value = json.parse_json_body();
    assert!(json.to_string().contains("Ein erstes Wort — 你好"));

    let text = server.http_client().get_with_token(&token, &path("text")).await.expect_ok();
    assert!(text.header("content-type").starts_with("text/plain"));
    assert!(text.body_text().contains("Ein erstes Wort — 你好"));
    let stranger = server.request_visitor_token().await.token;
    assert_eq!(server.http_client().get_with_token(&stranger, &path("json")).await.status, 404);
    assert_eq!(server.http_client().get_with_token(&token, &path("pdf")).await.status, 400);
}
