//! Tests files, transcripts and the gateway's static pages over HTTP.

use frontdesk_client::{Transport, UploadError};
use frontdesk_proto::v1::event::Body;
use frontdesk_proto::v1::{AgentStatus, Attachment};
use frontdesk_tests::server::TestServer;
use frontdesk_tests::test_connection::new_message;
use serde_json::Value;

/// The smallest valid picture: a PNG with one pixel.
const PNG_PIXEL: &[u8] = &[
    0x89, b'P', b'N', b'G', b'\r', b'\n', 0x1a, b'\n', 0, 0, 0, 0x0d, b'I', b'H', b'D', b'R', 0, 0,
    0, 1, 0, 0, 0, 1, 8, 6, 0, 0, 0, 0x1f, 0x15, 0xc4, 0x89, 0, 0, 0, 0x0a, b'I', b'D', b'A', b'T',
    0x78, 0x9c, 0x63, 0, 1, 0, 0, 5, 0, 1, 0x0d, 0x0a, 0x2d, 0xb4, 0, 0, 0, 0, b'I', b'E', b'N',
    b'D', 0xae, 0x42, 0x60, 0x82,
];

#[tokio::test(flavor = "multi_thread")]
async fn client_library_uploads_files() {
    let server = TestServer::start().await;
    let token = server.request_visitor_token().await.token;
    let mut visitor = server.connect_with_token(Transport::WebSocketProtobuf, &token).await;
    let id = visitor.start_conversation("I have a file").await.conversation_id;
    let source = "127.0.7.1".parse().expect("invalid address");
    let gateway = server.gateway_address().with_source_ip(source);
    let file =
        frontdesk_client::upload_attachment(&gateway, &token, &id, "wörds.txt", b"in plain").await;
    let file = file.expect("cannot upload the file");
    assert_eq!((file.name.as_str(), file.media_type.as_str()), ("wörds.txt", "text/plain"));
    assert_eq!(server.caller(&token).download_file(&file.id).await.expect_ok().body, "in plain");

    let stranger = server.request_visitor_token().await.token;
    let refused =
        frontdesk_client::upload_attachment(&gateway, &stranger, &id, "x", b"in plain").await;
    assert!(matches!(refused, Err(UploadError::Refused(status)) if status == 404), "{refused:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn agent_receives_file_from_visitor() {
    let server = TestServer::start().await;
    let token = server.request_visitor_token().await.token;
    let mut visitor = server.connect_with_token(Transport::WebSocketJson, &token).await;
    let id = visitor.start_conversation("I have a picture").await.conversation_id;
    let agent_token = server.sign_in(&server.agent_account(0)).await.token;
    let mut agent = server.connect_with_token(Transport::Grpc, &agent_token).await;
    agent.set_status(AgentStatus::Online).await;
    agent.wait_for_offer_and_accept(&id).await;

    let answer = server.caller(&token).upload_file(&id, "pixel%20%C3%A9.png", PNG_PIXEL).await;
    let file: Attachment = answer.expect_ok().parse_json_body();
    assert_eq!(file.name, "pixel é.png");
    assert_eq!((file.media_type.as_str(), file.size as usize), ("image/png", PNG_PIXEL.len()));

    let mut message_with_picture = new_message(&id, "");
    message_with_picture.attachment_ids = vec![file.id.clone()];
    visitor.request_or_panic(message_with_picture).await;
    let push = agent.wait_for_event("the picture", |e| match &e.body {
        Some(Body::Message(m)) => !m.attachments.is_empty(),
        _ => false,
    });
    let Some(Body::Message(received_message)) = push.await.event.and_then(|e| e.body) else {
        return;
    };
    assert_eq!(received_message.attachments, std::slice::from_ref(&file));

    let path = format!("/v1/attachments/{}", file.id);
    let download = server.http_client().get_with_token(&agent_token, &path).await.expect_ok();
    assert_eq!(download.body, PNG_PIXEL);
    assert_eq!(download.header("content-type"), "image/png");
    assert_eq!(download.header("x-content-type-options"), "nosniff");

    let stranger = server.request_visitor_token().await.token;
    assert_eq!(server.http_client().get_with_token(&stranger, &path).await.status, 404);
    assert_eq!(server.http_client().get(&path).await.status, 401);
    let foreign_upload = server.caller(&stranger).upload_file(&id, "x.png", PNG_PIXEL).await;
    assert_eq!(foreign_upload.status, 404);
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
