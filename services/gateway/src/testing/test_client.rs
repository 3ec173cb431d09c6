//! A WebSocket client for tests. It uses another library, so that client and server do not share
//! the same mistakes.

use super::GatewayFixture;
use frontdesk_proto::v1::{self, client_frame::Request, server_frame::Frame};
use futures::{SinkExt as _, StreamExt as _};
use prost::Message as _;
use std::collections::VecDeque;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio_websockets::{ClientBuilder, Message, WebSocketStream};

/// The time limit for an expected frame.
const FRAME_DEADLINE: std::time::Duration = std::time::Duration::from_secs(20);

/// The client's transport.
trait TestTransport: AsyncRead + AsyncWrite + Send + Unpin {}

impl<S: AsyncRead + AsyncWrite + Send + Unpin> TestTransport for S {}

pub(crate) struct TestClient {
    socket: WebSocketStream<Box<dyn TestTransport>>,
    uses_json: bool,
    next_id: u32,
    unread_frames: VecDeque<v1::ServerFrame>,
    pub(crate) close_code: Option<u16>,
}

pub(crate) fn hello_request(token: String) -> Request {
    Request::Hello(v1::Hello { token, ..Default::default() })
}

pub(crate) fn text_message(id: impl ToString, client_msg_id: &str, text: &str) -> v1::SendMessage {
    let conversation_id = id.to_string();
    let client_msg_id = client_msg_id.into();
    v1::SendMessage { conversation_id, client_msg_id, text: text.into(), ..Default::default() }
}

impl GatewayFixture {
    /// Connects and sends a Hello. Returns the Welcome.
    pub(crate) async fn send_hello(
        &self,
        uses_json: bool,
        token: String,
        resume_cursors: Vec<v1::Cursor>,
    ) -> (TestClient, v1::Welcome) {
        let mut client = TestClient::connect(self, uses_json).await;
        let hello = v1::Hello { token, resume_cursors, client_name: "test".into() };
        match client.send_and_wait(Request::Hello(hello)).await {
            Frame::Welcome(welcome) => (client, *welcome),
            other => panic!("no welcome but {other:?}"),
        }
    }

    /// Sends a Hello that the gateway must refuse.
    pub(crate) async fn close_code_after_hello(&self, token: String) -> Option<u16> {
        let mut client = TestClient::connect(self, true).await;
        client.send_request(1, hello_request(token)).await;
        client.wait_for_close_code().await
    }

    /// A client that has signed in with this token and speaks Protobuf.
    pub(crate) async fn connect(&self, token: String) -> TestClient {
        self.send_hello(false, token, vec![]).await.0
    }

    /// Like `connect`, with JSON.
    pub(crate) async fn connect_with_json(&self, token: String) -> TestClient {
        self.send_hello(true, token, vec![]).await.0
    }
}

impl TestClient {
    /// Connects without sending anything.
    pub(crate) async fn connect(fixture: &GatewayFixture, uses_json: bool) -> Self {
        Self::connect_with_headers(fixture, uses_json, &[]).await
    }

    /// Connects with additional request headers.
    pub(crate) async fn connect_with_headers(
        fixture: &GatewayFixture,
        uses_json: bool,
        headers: &[(&str, &str)],
    ) -> Self {
        let address = fixture.gateway.local_addr();
        let stream = TcpStream::connect(address).await.unwrap();
        Self::upgrade_to_websocket(stream, &address.to_string(), uses_json, headers).await
    }

    pub(crate) async fn upgrade_to_websocket(
        stream: impl AsyncRead + AsyncWrite + Send + Unpin + 'static,
        host: &str,
        uses_json: bool,
        headers: &[(&str, &str)],
    ) -> Self {
        let uri = format!("ws://{host}/v1/ws");
        let protocol = if uses_json { "frontdesk.v1.json" } else { "frontdesk.v1.proto" };
        let mut builder = ClientBuilder::new()
            .uri(&uri)
            .unwrap()
            .add_header("sec-websocket-protocol".parse().unwrap(), protocol.parse().unwrap())
            .unwrap();
        for (name, value) in headers {
            builder = builder.add_header(name.parse().unwrap(), value.parse().unwrap()).unwrap();
        }
        let stream: Box<dyn TestTransport> = Box::new(stream);
        let (socket, _) = builder.connect_on(stream).await.unwrap();
        Self { socket, uses_json, next_id: 0, unread_frames: VecDeque::new(), close_code: None }
    }

    pub(crate) async fn send_request(&mut self, id: u32, request: Request) {
        let frames = vec![v1::ClientFrame { id, request: Some(request) }];
        self.send_batch(&v1::ClientBatch { frames }).await;
    }

    pub(crate) async fn send_batch(&mut self, batch: &v1::ClientBatch) {
        let message = if self.uses_json {
            Message::text(serde_json::to_string(batch).unwrap())
        } else {
            Message::binary(batch.encode_to_vec())
        };
        self.send_websocket_message(message).await;
    }

    pub(crate) async fn send_websocket_message(&mut self, message: Message) {
        self.socket.send(message).await.unwrap();
    }

    /// Sends a request and waits for its answer. Pushes received meanwhile are kept.
    pub(crate) async fn send_and_wait(&mut self, request: Request) -> Frame {
        self.next_id += 1;
        let id = self.next_id;
        self.send_request(id, request).await;
        self.wait_for_answer(id).await
    }

    /// Starts a conversation, and returns its id.
    pub(crate) async fn start_conversation(&mut self) -> String {
        match self.send_and_wait(Request::Start(v1::StartConversation::default())).await {
            Frame::Conversation(state) if state.queue_position.is_some() => state.conversation_id,
            other => panic!("does not wait in a queue: {other:?}"),
        }
    }

    /// Sends a request that the gateway must refuse.
    pub(crate) async fn rejection_of(&mut self, request: Request) -> v1::ErrorCode {
        match self.send_and_wait(request).await {
            Frame::Error(error) => error.code(),
            other => panic!("not refused: {other:?}"),
        }
    }

    pub(crate) async fn wait_for_answer(&mut self, id: u32) -> Frame {
        let mut other_frames = VecDeque::new();
        loop {
            let frame =
                self.next_frame().await.unwrap_or_else(|| panic!("closed: {:?}", self.close_code));
            if frame.id == id {
                other_frames.append(&mut self.unread_frames);
                self.unread_frames = other_frames;
                return frame.frame.unwrap();
            }
            other_frames.push_back(frame);
        }
    }

    /// The next frame; `None` after the connection was closed.
    pub(crate) async fn next_frame(&mut self) -> Option<v1::ServerFrame> {
        while self.unread_frames.is_empty() {
            let message = tokio::time::timeout(FRAME_DEADLINE, self.socket.next())
                .await
                .expect("a message")?;
            let Ok(message) = message else { return None };
            if let Some((code, _)) = message.as_close() {
                self.close_code = Some(code.into());
                return None;
            }
            let batch: v1::ServerBatch = if message.is_text() {
                serde_json::from_str(message.as_text().unwrap()).unwrap()
            } else {
                v1::ServerBatch::decode(&**message.as_payload()).unwrap()
            };
            self.unread_frames.extend(batch.frames);
        }
        self.unread_frames.pop_front()
    }

    /// Reads frames until `wanted` accepts one.
    pub(crate) async fn wait_for(&mut self, wanted: fn(&Frame) -> bool) -> Frame {
        while let Some(received) = self.next_frame().await {
            if let Some(frame) = received.frame.filter(wanted) {
                return frame;
            }
        }
        panic!("closed: {:?}", self.close_code)
    }

    /// Reads frames until an event arrives.
    pub(crate) async fn next_event(&mut self) -> (u32, u32, v1::event::Body) {
        let frame = self.wait_for(|frame| matches!(frame, Frame::Event(_))).await;
        let Frame::Event(push) = frame else { unreachable!() };
        let event = push.event.unwrap();
        (event.seq, push.previous_seq, event.body.unwrap())
    }

    /// Reads until the connection is closed. Returns the close code.
    pub(crate) async fn wait_for_close_code(&mut self) -> Option<u16> {
        while self.next_frame().await.is_some() {}
        self.close_code
    }
}
