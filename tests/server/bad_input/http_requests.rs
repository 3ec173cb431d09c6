//! Tests HTTP requests that are invalid, too large or an attack on a browser.

use frontdesk_client::Transport;
use frontdesk_proto::v1::Attachment;
use frontdesk_tests::server::{ServerOptions, TestServer};
use frontdesk_tests::test_connection::new_uuid;
use http::Method;
use serde_json::json;

#[tokio::test(flavor = "multi_thread")]
async fn large_files_are_rejected_and_executable_content_is_a_mere_download() {
    let server = ServerOptions::default()
        .with_setting("gateway.attachment_max_bytes", 1_000)
        .start_server()
        .await;
    let (_visitor, id, token) =
        server.start_chat_with_token(Transport::WebSocketJson, "Look at this").await;
    let files = server.caller(&token);
    files.upload_file(&id, "fits.txt", &[b'x'; 1_000]).await.expect_ok();
    let too_large = files.upload_file(&id, "large.txt", &[b'x'; 1_001]).await;
    assert_eq!(too_large.status, 413);

    let executable_contents: [&[u8]; 4] = [
        b"<!doctype html><script>alert(1)</script>",
        b"  <html><body onload=alert(1)>",
        b"<svg xmlns='http://www.w3.org/2000/svg' onload='alert(1)'/>",
        b"\x7fELF\x02\x01\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00",
    ];
    for bytes in executable_contents {
        let answer = files.upload_file(&id, "picture.png", bytes).await;
        let download =
            files.download_file(&answer.parse_json_body::<Attachment>().id).await.expect_ok();
        assert_eq!(download.header("content-type"), "application/octet-stream");
        assert!(download.header("content-disposition").starts_with("attachment; "));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn uploaded_files_are_served_safely() {
    let server = TestServer::start().await;
    let (mut visitor, id, token) =
        server.start_chat_with_token(Transport::WebSocketJson, "Look at this").await;
    let files = server.caller(&token);
    for (uploaded_name, stored_name) in [
        ("page.html", "page.html"),
        ("..%2F..%2F..%2Fetc%2Fpasswd", "passwd"),
        ("..%5C..%5Cboot.ini", "boot.ini"),
        ("a%22%3B%20filename%3D%22b.html", "a\"; filename=\"b.html"),
        ("%0D%0ASet-Cookie%3A%20a%3Db", "Set-Cookie: a=b"),
        ("..", "file"),
    ] {
        let answer = files.upload_file(&id, uploaded_name, b"just words").await.expect_ok();
        let attachment: Attachment = answer.parse_json_body();
        assert_eq!(attachment.name, stored_name);
        assert_eq!(attachment.media_type, "text/plain");
        let download = files.download_file(&attachment.id).await.expect_ok();
        assert_eq!(download.body, "just words");
        assert!(download.header("content-type").starts_with("text/plain"));
        assert!(download.header("content-disposition").starts_with("attachment; "));
        assert_eq!(download.header("x-content-type-options"), "nosniff");
        let policy = download.header("content-security-policy");
        for directive in ["sandbox", "base-uri 'none'", "frame-ancestors 'none'"] {
            assert!(policy.contains(directive), "{policy}");
        }
        assert_eq!(download.header("set-cookie"), "");
    }

    for invalid_name in ["%FF%FE", "%C3"] {
        let answer = files.upload_file(&id, invalid_name, b"words").await;
        assert_eq!(answer.status, 400, "{invalid_name}");
    }
    let upload_to_missing = files.upload_file(&new_uuid(), "x.txt", b"words").await;
    assert_eq!(upload_to_missing.status, 404);

    visitor.resolve_conversation(&id).await;
    let upload_to_resolved = files.upload_file(&id, "x.txt", b"words").await;
    assert_eq!(upload_to_resolved.status, 409);
}

#[tokio::test(flavor = "multi_thread")]
async fn paths_cannot_escape_served_folders() {
    let server = TestServer::start().await;
    let token = server.request_visitor_token().await.token;
    let token_key =
        std::fs::read(server.data_folder().join("token-key")).expect("cannot read the token key");
    for path in [
        "/assets/../../token-key",
        "/assets/..%2f..%2ftoken-key",
        "/demo/%2e%2e/%2e%2e/token-key",
        "/widget//etc/passwd",
        "/widget/..\\..\\token-key",
        "/v1/attachments/..%2F..%2Ftoken-key",
        "/v1/attachments/%2Fetc%2Fpasswd",
        "/v1/conversations/..%2f..%2f/transcript",
        "/..%c0%af..%c0%afetc/passwd",
    ] {
        let answer = server.http_client().get_with_token(&token, path).await;
        assert!(matches!(answer.status.as_u16(), 400 | 404), "{path}: {}", answer.status);
        assert!(!answer.body.windows(token_key.len()).any(|w| w == token_key), "{path}");
        assert!(!answer.body_text().contains("root:"), "{path}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn invalid_http_calls_get_matching_status() {
    let server = TestServer::start().await;
    let http = server.http_client();
    let post = |path: &'static str, body: &'static str| async move {
        http.send_request(http.build_request(Method::POST, path), body.into()).await
    };
    assert_eq!(post("/v1/auth:issueVisitorToken", "{").await.status, 400);
    assert_eq!(post("/v1/auth:issueVisitorToken", "[]").await.status, 400);
    assert_eq!(post("/v1/auth:issueVisitorToken", "{}").await.status, 400);
    assert_eq!(post("/v1/auth:issueVisitorToken", "{\"siteKey\":\"pk_wrong\"}").await.status, 401);
    assert_eq!(post("/v1/auth:signIn", "{}").await.status, 400);

    let large_body = vec![b' '; 40_000];
    let request = http.build_request(Method::POST, "/v1/auth:issueVisitorToken");
    assert_eq!(http.send_request(request, large_body.into()).await.status, 413);
    assert_eq!(http.get("/v1/auth:issueVisitorToken").await.status, 405);
    let token = server.request_visitor_token().await.token;
    assert_eq!(http.get_with_token(&token, "/v1/attachments/not-an-id").await.status, 400);
    let missing_path = format!("/v1/attachments/{}", new_uuid());
    assert_eq!(http.get_with_token(&token, &missing_path).await.status, 404);
}

#[tokio::test(flavor = "multi_thread")]
async fn sign_in_hides_accounts_and_limits_guesses() {
    let server = TestServer::start().await;
    let known_email = server.agent_account(0).email;
    let attempt_sign_in = |email: String| {
        let credentials = json!({ "site": "demo", "email": email, "password": "wrong" });
        let http = server.http_client();
        async move { http.post_json("/v1/auth:signIn", &credentials).await }
    };
    let wrong_password = attempt_sign_in(known_email.clone()).await;
    let unknown_account = attempt_sign_in("nobody@demo.example".into()).await;
    assert_eq!((wrong_password.status.as_u16(), unknown_account.status.as_u16()), (401, 401));
    assert_eq!(
        wrong_password.body, unknown_account.body,
        "the answers must not reveal whether an account exists"
    );

    // The first delays are so short that an attempt after a rejected one may be checked again.
    let mut last_answer = wrong_password;
    for _ in 0..10 {
        last_answer = attempt_sign_in(known_email.clone()).await;
        if last_answer.status != 401 {
            break;
        }
    }
    assert_eq!(last_answer.status, 429);
    assert!(last_answer.header("retry-after").parse::<u32>().is_ok_and(|s| s >= 1));
}
