//! Tests WebSocket handshakes with wrong subprotocols and origins.

use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::{ClientBatch, ClientFrame, Hello};
use frontdesk_tests::server::{ServerOptions, TestServer};
use futures::{SinkExt as _, StreamExt as _};
use http::{HeaderName, HeaderValue, Method, header};
use serde_json::json;
use std::net::SocketAddr;
use tokio::net::TcpStream;
use tokio_websockets::{ClientBuilder, Error, MaybeTlsStream, Message, WebSocketStream};

const JSON_SUBPROTOCOL: &str = "frontdesk.v1.json";

type TestWebSocket = WebSocketStream<MaybeTlsStream<TcpStream>>;

/// Requests a WebSocket with these headers. Returns the chosen subprotocol.
async fn open_websocket(
    address: SocketAddr,
    headers: &[(HeaderName, &str)],
) -> Result<(TestWebSocket, Option<String>), Error> {
    let uri = format!("ws://{address}/v1/ws").parse().expect("invalid URL");
    let mut builder = ClientBuilder::from_uri(uri);
    for (name, value) in headers {
        let value = HeaderValue::from_str(value).expect("invalid header value");
        builder = builder.add_header(name.clone(), value)?;
    }
    let (socket, response) = builder.connect().await?;
    let chosen_subprotocol = response.headers().get(header::SEC_WEBSOCKET_PROTOCOL);
    Ok((socket, chosen_subprotocol.and_then(|v| v.to_str().ok()).map(str::to_owned)))
}

#[tokio::test(flavor = "multi_thread")]
async fn unknown_subprotocols_are_rejected() {
    let server = TestServer::start().await;
    for offered in ["frontdesk.v2.json", "chat", ""] {
        let headers = [(header::SEC_WEBSOCKET_PROTOCOL, offered)];
        assert!(open_websocket(server.listen_address(), &headers).await.is_err(), "{offered:?}");
    }
    assert!(
        open_websocket(server.listen_address(), &[]).await.is_err(),
        "a handshake without a subprotocol must be refused"
    );

    let several_subprotocols =
        [(header::SEC_WEBSOCKET_PROTOCOL, "frontdesk.v9, frontdesk.v1.proto")];
    let (_, chosen_subprotocol) = open_websocket(server.listen_address(), &several_subprotocols)
        .await
        .expect("the server refused a known subprotocol");
    assert_eq!(chosen_subprotocol.as_deref(), Some("frontdesk.v1.proto"));
    assert_eq!(server.http_client().get("/v1/ws").await.status, 426);
}

#[tokio::test(flavor = "multi_thread")]
async fn rejection_names_the_right_method_and_version() {
    let server = TestServer::start().await;
    let http = server.http_client();
    for (method, version, name, expected) in [
        (Method::HEAD, 13, "allow", (405, "GET")),
        (Method::GET, 8, "sec-websocket-version", (426, "13")),
    ] {
        let request = http
            .build_request(method, "/v1/ws")
            .header(header::CONNECTION, "upgrade")
            .header(header::UPGRADE, "websocket")
            .header(header::SEC_WEBSOCKET_KEY, "dGhlIHNhbXBsZSBub25jZQ==")
            .header(header::SEC_WEBSOCKET_PROTOCOL, JSON_SUBPROTOCOL)
            .header(header::SEC_WEBSOCKET_VERSION, version);
        let answer = http.send_request(request, "".into()).await;
        assert_eq!((answer.status.as_u16(), answer.header(name)), expected);
    }
}

/// Connects like a page of this origin. Returns the close code, or 0 when the client was welcomed.
async fn connect_from_origin(server: &TestServer, origin: &str, token: &str) -> u16 {
    let headers = [(header::SEC_WEBSOCKET_PROTOCOL, JSON_SUBPROTOCOL), (header::ORIGIN, origin)];
    let (mut socket, _) = open_websocket(server.listen_address(), &headers)
        .await
        .expect("the WebSocket handshake failed");
    let hello = Hello { token: token.to_owned(), ..Hello::default() };
    let frames = vec![ClientFrame { id: 1, request: Some(Request::Hello(hello)) }];
    let text =
        serde_json::to_string(&ClientBatch { frames }).expect("cannot encode the batch as JSON");
    socket.send(Message::text(text)).await.expect("the server does not accept data");

    while let Some(Ok(message)) = socket.next().await {
        if let Some((code, _)) = message.as_close() {
            return code.into();
        }
        if message.as_text().is_some_and(|text| text.contains("\"welcome\"")) {
            return 0;
        }
    }
    panic!("the connection ended without Welcome or a close code");
}

#[tokio::test(flavor = "multi_thread")]
async fn requests_from_other_origins_are_rejected() {
    let server =
        ServerOptions::default().expect_log_event("gateway.origin_rejected").start_server().await;
    let token = server.request_visitor_token().await.token;
    let staff_token = server.sign_in(&server.agent_account(0)).await.token;
    for other_origin in ["https://evil.example", "null", "http://127.0.0.1.evil.example", "file://"]
    {
        for token in [&token, &staff_token] {
            let close_code = connect_from_origin(&server, other_origin, token).await;
            assert_eq!(close_code, 4200, "{other_origin}");
        }
        let request =
            server.http_client().build_request(Method::POST, "/v1/auth:issueVisitorToken");
        let body = json!({ "siteKey": server.ready_message().site_key }).to_string();
        let answer = server
            .http_client()
            .send_request(request.header(header::ORIGIN, other_origin), body.into())
            .await;
        assert_eq!(answer.status, 403, "{other_origin}");
    }
    assert_eq!(connect_from_origin(&server, server.base_url(), &token).await, 0);
    assert_eq!(connect_from_origin(&server, server.base_url(), &staff_token).await, 0);
}
