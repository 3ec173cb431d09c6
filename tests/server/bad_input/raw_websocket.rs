//! A WebSocket client that sends any bytes, including frames that no library would send.

use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::{ClientBatch, ClientFrame, Hello};
use frontdesk_tests::deadline::with_step_timeout;
use frontdesk_tests::server::TestServer;
use std::io;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpSocket, TcpStream};

pub(crate) const TEXT_OPCODE: u8 = 1;
const CLOSE_OPCODE: u8 = 8;

/// Small, so that the server soon notices a client that does not read.
const RECEIVE_BUFFER_BYTES: u32 = 4 * 1024;

/// `first_byte` has the bit for the final fragment, three reserved bits, and the opcode.
pub(crate) fn encode_frame(first_byte: u8, payload: &[u8]) -> Vec<u8> {
    const MASK: [u8; 4] = [0x37, 0xfa, 0x21, 0x3d];
    const MASKED: u8 = 0x80;
    let mut bytes = vec![first_byte];
    match payload.len() {
        len @ 0..126 => bytes.push(MASKED | len as u8),
        len @ 126..65_536 => {
            bytes.push(MASKED | 126);
            bytes.extend((len as u16).to_be_bytes());
        }
        len => {
            bytes.push(MASKED | 127);
            bytes.extend((len as u64).to_be_bytes());
        }
    }

    bytes.extend(MASK);
    bytes.extend(payload.iter().zip(MASK.iter().cycle()).map(|(byte, mask)| byte ^ mask));
    bytes
}

pub(crate) struct RawWebSocket {
    stream: TcpStream,
}

impl RawWebSocket {
    pub(crate) async fn connect(server: &TestServer) -> Self {
        let socket = TcpSocket::new_v4().expect("cannot create a socket");
        socket
            .set_recv_buffer_size(RECEIVE_BUFFER_BYTES)
            .expect("cannot set the size of the receive buffer");

        let stream =
            socket.connect(server.listen_address()).await.expect("cannot connect to the server");
        let mut websocket = Self { stream };
        let request = format!(
            "GET /v1/ws HTTP/1.1\r\nHost: {}\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\
             Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\
             Sec-WebSocket-Protocol: frontdesk.v1.json\r\n\r\n",
            server.listen_address()
        );
        websocket.send_raw_bytes(request.as_bytes()).await;

        let head = with_step_timeout(
            "the answer to the WebSocket handshake",
            websocket.read_response_head(),
        )
        .await;
        assert!(head.starts_with("HTTP/1.1 101"), "{head}");
        websocket
    }

    /// Connects and sends Hello with this token, without waiting for Welcome.
    pub(crate) async fn connect_and_send_hello(server: &TestServer, token: &str) -> Self {
        let mut websocket = Self::connect(server).await;
        let hello = Hello { token: token.to_owned(), ..Hello::default() };
        websocket.send_request(Request::Hello(hello)).await;
        websocket
    }

    pub(crate) async fn send_request(&mut self, request: Request) {
        let batch = ClientBatch { frames: vec![ClientFrame { id: 1, request: Some(request) }] };
        let text = serde_json::to_vec(&batch).expect("cannot encode the batch as JSON");
        self.send_message(TEXT_OPCODE, &text).await.expect("the server does not accept data");
    }

    /// Sends a complete message with a mask, as clients must.
    pub(crate) async fn send_message(&mut self, opcode: u8, payload: &[u8]) -> io::Result<()> {
        self.stream.write_all(&encode_frame(0x80 | opcode, payload)).await
    }

    pub(crate) async fn send_raw_bytes(&mut self, bytes: &[u8]) {
        self.stream.write_all(bytes).await.expect("the server does not accept data");
    }

    /// Reads until the connection ends. Returns the code of the close frame, if there was one.
    pub(crate) async fn wait_for_close_code(mut self) -> Option<u16> {
        with_step_timeout("the server closes the connection", async {
            loop {
                if let (CLOSE_OPCODE, payload) = self.read_frame().await.ok()? {
                    return payload.first_chunk().map(|code| u16::from_be_bytes(*code));
                }
            }
        })
        .await
    }

    pub(crate) async fn read_frame(&mut self) -> io::Result<(u8, Vec<u8>)> {
        let opcode = self.stream.read_u8().await? & 0x0f;
        let len = match self.stream.read_u8().await? {
            126 => u64::from(self.stream.read_u16().await?),
            127 => self.stream.read_u64().await?,
            len => u64::from(len),
        };
        let mut payload = vec![0; usize::try_from(len).expect("the frame is too large")];
        self.stream.read_exact(&mut payload).await?;
        Ok((opcode, payload))
    }

    async fn read_response_head(&mut self) -> String {
        let mut head = Vec::new();
        while !head.ends_with(b"\r\n\r\n") {
            head.push(self.stream.read_u8().await.expect("the server did not answer"));
        }
        String::from_utf8_lossy(&head).into_owned()
    }
}
