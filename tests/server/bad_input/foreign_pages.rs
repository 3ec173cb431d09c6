//! Tests what the page of a stranger can make its visitors' browsers send.

use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::{ClientBatch, ClientFrame, Hello};
use frontdesk_tests::server::ServerOptions;
use http::Method;
use prost::Message as _;

#[tokio::test(flavor = "multi_thread")]
async fn foreign_page_is_rejected_on_every_path_and_uses_no_sign_in_attempt() {
    let options = ServerOptions::default()
        .expect_log_event("gateway.origin_rejected")
        .with_setting("gateway.limits.network_sign_in_attempts_per_minute", 1);
    let server = options.start_server().await;
    let http = server.http_client();
    let post = async |path: &str, media_type: &str, message: &[u8]| {
        let request = http.build_request_with_token("fdk_demo_1_guess", Method::POST, path);
        let request = request.header("origin", "https://evil.example");
        let body = [&[0], &(message.len() as u32).to_be_bytes()[..], message].concat();
        http.send_request(request.header("content-type", media_type), body.into()).await
    };

    let chat = "/frontdesk.v1.ChatService/Chat";
    let sign_in = "/frontdesk.v1.AuthService/SignIn";
    for path in [sign_in, "/frontdesk.v1.ApiKeyService/ListApiKeys"] {
        let answer = post(path, "application/grpc-web", b"").await;
        assert_eq!(answer.header("grpc-status"), "7", "{path}");
    }
    assert_eq!(post("/v1/conversations/1/attachments", "text/plain", b"").await.status, 403);
    for path in [chat, sign_in, "/grpc.health.v1.Health/Check"] {
        assert_eq!(post(path, "text/plain", b"").await.status, 415, "{path}");
    }

    for path in ["/auth/oidc/start", "/auth/oidc/callback"] {
        let picture = http.build_request(Method::GET, path).header("sec-fetch-dest", "image");
        assert_eq!(http.send_request(picture, "".into()).await.status, 403, "{path}");
    }

    let hello = Hello { token: server.request_visitor_token().await.token, ..Hello::default() };
    let frames = vec![ClientFrame { id: 1, request: Some(Request::Hello(hello)) }];
    let answer = post(chat, "application/grpc-web", &ClientBatch { frames }.encode_to_vec()).await;
    assert!(String::from_utf8_lossy(&answer.body).contains("is not among the site's origins"));
    server.sign_in(&server.agent_account(0)).await;
}
