//! Floods a server that has its default limits from one network, while another network uses it.
//! The server trusts the test as a proxy, so `X-Forwarded-For` selects the network.

use frontdesk_client::Transport;
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::{ErrorCode, StartConversation};
use frontdesk_tests::deadline::with_timeout;
use frontdesk_tests::http_client::TestHttpResponse;
use frontdesk_tests::server::{ServerOptions, TestServer};
use http::Method;
use serde_json::{Value, json};
use std::time::Duration;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

const OTHER_NETWORK: &str = "2001:db8:0:1::1";

async fn start_server_behind_proxy() -> TestServer {
    let options = ServerOptions::default().with_default_limits();
    options.with_setting("gateway.trusted_proxies", r#"["127.0.0.1"]"#).start_server().await
}

/// Each number gives another address of the same IPv6 network.
fn flooding_address(number: u32) -> String {
    format!("2001:db8::{number:x}")
}

async fn post_from(
    server: &TestServer,
    address: &str,
    path: &str,
    body: Value,
) -> TestHttpResponse {
    let http = server.http_client();
    let request = http.build_request(Method::POST, path).header("x-forwarded-for", address);
    http.send_request(request, body.to_string().into()).await
}

#[tokio::test(flavor = "multi_thread")]
async fn visitor_tokens_and_chat_starts_are_limited_by_network() {
    let server = start_server_behind_proxy().await;
    let site_key = &server.ready_message().site_key;
    let request_token = async |address: &str, previous_token: &str| {
        let body = json!({ "siteKey": site_key, "previousToken": previous_token });
        post_from(&server, address, "/v1/auth:issueVisitorToken", body).await
    };
    let mut tokens = Vec::new();
    let rejection = loop {
        assert!(tokens.len() < 500, "tokens are not limited");
        let answer = request_token(&flooding_address(tokens.len() as u32), "").await;
        if answer.status != 200 {
            break answer;
        }
        tokens.push(answer.parse_json_body::<frontdesk_proto::v1::Token>().token);
    };
    assert_eq!((rejection.status.as_u16(), rejection.header("retry-after")), (429, "1"));
    assert_eq!(request_token(OTHER_NETWORK, "").await.status, 200);
    let renewal = request_token(&flooding_address(1), &tokens[0]).await;
    assert_eq!(renewal.status, 200, "a known visitor of the same network keeps their chat");

    for token in &tokens {
        let mut visitor = server.connect_with_token(Transport::WebSocketProtobuf, token).await;
        let start = Request::Start(StartConversation::default());
        if let Err(error) = visitor.request_reply(start).await {
            assert_eq!(error.code(), ErrorCode::RateLimited, "{error:?}");
            assert!(error.retry_after.is_some());
            return;
        }
    }
    panic!("chat starts are not limited");
}

#[tokio::test(flavor = "multi_thread")]
async fn sign_ins_with_invented_accounts_do_not_keep_other_networks_out() {
    let server = start_server_behind_proxy().await;
    let sign_in = async |address: &str, email: &str, password: &str| {
        let body = json!({ "site": "demo", "email": email, "password": password });
        post_from(&server, address, "/v1/auth:signIn", body).await.status
    };
    let guesses = futures::future::join_all((0..200).map(async |number| {
        sign_in(&flooding_address(number), &format!("{number}@demo.example"), "wrong").await
    }));
    let agent = server.agent_account(0);
    let password = agent.password.as_deref().expect("the first start prints the password");
    let (rejections, owner) = tokio::join!(guesses, sign_in(OTHER_NETWORK, &agent.email, password));
    assert_eq!(owner, 200);
    assert!(
        rejections.iter().all(|status| [401, 429].contains(&status.as_u16())),
        "{rejections:?}"
    );
    assert!(rejections.iter().any(|status| *status == 429), "no sign-in was refused");
}

#[tokio::test(flavor = "multi_thread")]
async fn request_body_without_progress_ends() {
    let server = ServerOptions::default().with_default_limits().start_server().await;
    let mut socket = TcpStream::connect(server.listen_address()).await.unwrap();
    let half_a_request = "POST /v1/auth:issueVisitorToken HTTP/1.1\r\nHost: a\r\nContent-Length: 100\r\n\r\n{\"siteKey\":";
    socket.write_all(half_a_request.as_bytes()).await.unwrap();
    let mut answer = String::new();
    let reading = socket.read_to_string(&mut answer);
    with_timeout(Duration::from_secs(40), "the server closes the socket", reading).await.unwrap();
    assert!(answer.starts_with("HTTP/1.1 408"), "{answer}");
}
