//! Calls a gateway from one source address. HTTP requests share one HTTP/2 connection.

use super::{LiveConnection, Rejection};
use bytes::{BufMut as _, Bytes};
use frontdesk_client::{GatewayAddress, Transport};
use frontdesk_proto::v1::{Cursor, Hello, SignInRequest, Token};
use h2::SendStream;
use h2::client::{ResponseFuture, SendRequest};
use http::{HeaderMap, Method, Request, request};
use serde_json::{Value, json};
use std::net::{Ipv4Addr, SocketAddr};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpSocket, TcpStream};
use tokio::sync::Mutex;

const WEBSOCKET_HANDSHAKE: &[u8] =
    b"GET /v1/ws HTTP/1.1\r\nhost: localhost\r\nconnection: upgrade\r\n\
    upgrade: websocket\r\nsec-websocket-version: 13\r\n\
    sec-websocket-key: dGhlIHNhbXBsZSBub25jZQ==\r\nsec-websocket-protocol: frontdesk.v1.json\r\n\
    sec-websocket-extensions: permessage-deflate\r\n\r\n";
const WINDOW_BYTES: u32 = 1024 * 1024;

pub(crate) struct NetworkClient {
    gateway: SocketAddr,
    source: Ipv4Addr,
    /// How many bytes of each response the server may send before the client reads.
    window_bytes: u32,
    connection: Mutex<Option<SendRequest<Bytes>>>,
}

impl NetworkClient {
    pub(crate) fn new(gateway: SocketAddr, source: Ipv4Addr) -> Self {
        assert!(gateway.ip().is_loopback(), "attacks are only for servers on this machine");
        Self { gateway, source, window_bytes: WINDOW_BYTES, connection: Mutex::default() }
    }

    /// Another connection from the same address. The server can send no byte of a body on it.
    pub(crate) fn with_closed_window(&self) -> Self {
        Self { window_bytes: 0, ..Self::new(self.gateway, self.source) }
    }

    pub(crate) fn gateway_address(&self) -> GatewayAddress {
        let address = format!("http://{}", self.gateway).parse::<GatewayAddress>();
        address.expect("invalid gateway address").with_source_ip(self.source.into())
    }

    pub(crate) async fn connect(
        &self,
        transport: Transport,
        token: &str,
        resume_cursors: Vec<Cursor>,
    ) -> Result<LiveConnection, Rejection> {
        let hello = Hello { token: token.to_owned(), resume_cursors, ..Hello::default() };
        LiveConnection::open(transport, &self.gateway_address(), hello).await
    }

    pub(crate) async fn open_socket(&self) -> Result<TcpStream, Rejection> {
        let socket = TcpSocket::new_v4()?;
        socket.bind((self.source, 0).into())?;
        let stream = socket.connect(self.gateway).await?;
        stream.set_nodelay(true)?;
        Ok(stream)
    }

    /// A WebSocket for JSON, on which the caller writes the frames.
    pub(crate) async fn open_raw_websocket(&self) -> Result<TcpStream, Rejection> {
        let mut socket = self.open_socket().await?;
        socket.write_all(WEBSOCKET_HANDSHAKE).await?;
        let mut response = [0; 1_024];
        let read_bytes = socket.read(&mut response).await?;
        let is_upgraded = response[..read_bytes].starts_with(b"HTTP/1.1 101");
        is_upgraded.then_some(socket).ok_or(Rejection::other("no WebSocket"))
    }

    /// An empty token is left out.
    pub(crate) fn build_request(
        &self,
        method: Method,
        path: &str,
        token: &str,
    ) -> request::Builder {
        let request =
            Request::builder().method(method).uri(format!("http://{}{path}", self.gateway));
        match token {
            "" => request,
            _ => request.header("authorization", format!("Bearer {token}")),
        }
    }

    pub(crate) fn build_json_request(&self, path: &str) -> request::Builder {
        self.build_request(Method::POST, path, "").header("content-type", "application/json")
    }

    /// `method` is `Service/Method`.
    pub(crate) fn build_grpc_request(&self, method: &str, token: &str) -> request::Builder {
        self.build_request(Method::POST, &format!("/frontdesk.v1.{method}"), token)
            .header("content-type", "application/grpc")
            .header("te", "trailers")
    }

    pub(crate) fn build_upload_request(&self, chat: &str, token: &str) -> request::Builder {
        self.build_request(Method::POST, &format!("/v1/conversations/{chat}/attachments"), token)
    }

    /// Sends the headers and leaves the body open. Connects again if the server has hung up.
    pub(crate) async fn begin_request(
        &self,
        request: request::Builder,
    ) -> Result<(ResponseFuture, SendStream<Bytes>), Rejection> {
        let request = request.body(()).map_err(Rejection::other)?;
        let mut connection = self.connection.lock().await;
        let usable = match connection.take() {
            Some(sender) => sender.ready().await.ok(),
            None => None,
        };
        let sender = match usable {
            Some(sender) => sender,
            None => self.open_http2_connection().await?,
        };
        Ok(connection.insert(sender).send_request(request, false)?)
    }

    async fn open_http2_connection(&self) -> Result<SendRequest<Bytes>, Rejection> {
        let mut builder = h2::client::Builder::new();
        builder.initial_window_size(self.window_bytes).initial_connection_window_size(WINDOW_BYTES);
        let (sender, connection) = builder.handshake(self.open_socket().await?).await?;
        // Ends when the sender and all its streams are dropped.
        tokio::spawn(connection);
        Ok(sender)
    }

    /// Sends a whole request, and returns before the response.
    pub(crate) async fn send_request(
        &self,
        request: request::Builder,
        body: impl Into<Bytes>,
    ) -> Result<ResponseFuture, Rejection> {
        let (response, mut stream) = self.begin_request(request).await?;
        // If the server has refused already, the response says why.
        let _ = stream.send_data(body.into(), true);
        Ok(response)
    }

    /// Returns the body of a successful response.
    pub(crate) async fn call(
        &self,
        request: request::Builder,
        body: impl Into<Bytes>,
    ) -> Result<Vec<u8>, Rejection> {
        read_response(self.send_request(request, body).await?).await
    }

    pub(crate) async fn post_json(
        &self,
        path: &str,
        token: &str,
        body: Value,
    ) -> Result<Value, Rejection> {
        let request = self.build_request(Method::POST, path, token);
        let request = request.header("content-type", "application/json");
        serde_json::from_slice(&self.call(request, body.to_string()).await?)
            .map_err(Rejection::other)
    }

    pub(crate) async fn download(&self, path: &str, token: &str) -> Result<Vec<u8>, Rejection> {
        self.call(self.build_request(Method::GET, path, token), "").await
    }

    pub(crate) async fn fetch_visitor_token(&self, site_key: &str) -> Result<String, Rejection> {
        self.fetch_token("/v1/auth:issueVisitorToken", json!({ "siteKey": site_key })).await
    }

    pub(crate) async fn sign_in(&self, account: &SignInRequest) -> Result<String, Rejection> {
        self.fetch_token("/v1/auth:signIn", json!(account)).await
    }

    async fn fetch_token(&self, path: &str, body: Value) -> Result<String, Rejection> {
        let answer = self.post_json(path, "", body).await?;
        Ok(serde_json::from_value::<Token>(answer).map_err(Rejection::other)?.token)
    }
}

/// Reads a response of HTTP or gRPC to its end, and returns the body of a successful one.
pub(crate) async fn read_response(response: ResponseFuture) -> Result<Vec<u8>, Rejection> {
    let (head, mut stream) = response.await?.into_parts();
    check_grpc_status(&head.headers)?;
    let mut body = Vec::new();
    while let Some(chunk) = stream.data().await {
        // A server that refuses may reset the stream before the client has read why.
        let chunk = match chunk {
            Err(_) if !head.status.is_success() => break,
            chunk => chunk?,
        };
        stream.flow_control().release_capacity(chunk.len())?;
        body.extend_from_slice(&chunk);
    }

    if !head.status.is_success() {
        return Err(Rejection::Http(head.status, String::from_utf8_lossy(&body).into_owned()));
    }
    check_grpc_status(&stream.trailers().await.ok().flatten().unwrap_or_default())?;
    Ok(body)
}

fn check_grpc_status(headers: &HeaderMap) -> Result<(), Rejection> {
    match headers.get("grpc-status").map(|code| tonic::Code::from_bytes(code.as_bytes())) {
        None | Some(tonic::Code::Ok) => Ok(()),
        Some(code) => Err(Rejection::Grpc(code)),
    }
}

/// An encoded message with the prefix that gRPC needs. Its first byte says "not compressed".
pub(crate) fn grpc_message(encoded: &[u8]) -> Vec<u8> {
    let mut message = vec![0];
    message.put_u32(encoded.len() as u32);
    message.put_slice(encoded);
    message
}
