//! Tests uploads and downloads of clients that stall, leave or are erased.

use bytes::Bytes;
use frontdesk_client::Transport;
use frontdesk_tests::deadline::{wait_until, with_step_timeout};
use frontdesk_tests::server::{ServerOptions, TestServer};
use futures::future::join_all;
use http::{Request, StatusCode};
use http_body_util::Full;
use hyper::client::conn::http2;
use hyper_util::rt::{TokioExecutor, TokioIo};
use std::process::Command;
use std::time::Duration;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

const MIB: usize = 1024 * 1024;

struct ChattingVisitor<'a> {
    server: &'a TestServer,
    id: String,
    token: String,
    conversation: String,
}

impl<'a> ChattingVisitor<'a> {
    async fn start_chat(server: &'a TestServer) -> Self {
        let token = server.request_visitor_token().await;
        let id = token.subject.expect("the token has no subject").id;
        let token = token.token;
        let mut connection = server.connect_with_token(Transport::WebSocketJson, &token).await;
        let conversation = connection.start_conversation("I have a file").await.conversation_id;
        Self { server, id, token, conversation }
    }

    /// Returns the path of the download.
    async fn upload(&self, content: &[u8]) -> String {
        let gateway = self.server.gateway_address();
        let chat = &self.conversation;
        let file = frontdesk_client::upload_attachment(&gateway, &self.token, chat, "f", content);
        format!("/v1/attachments/{}", file.await.expect("cannot upload the file").id)
    }

    async fn begin_upload(&self, declared_bytes: usize, sent_bytes: usize) -> TcpStream {
        let request = format!(
            "POST /v1/conversations/{}/attachments HTTP/1.1\r\nhost: gateway\r\n\
             authorization: Bearer {}\r\ncontent-length: {declared_bytes}\r\n\r\n{}",
            self.conversation,
            self.token,
            "x".repeat(sent_bytes)
        );
        let mut socket = TcpStream::connect(self.server.listen_address()).await.expect("connected");
        socket.write_all(request.as_bytes()).await.expect("cannot send the request");
        socket
    }

    fn erase(&self) {
        self.server.run_ctl(&["customer", "erase", &self.id]);
    }
}

async fn connect_http2(server: &TestServer, window: u32) -> http2::SendRequest<Full<Bytes>> {
    let socket = TcpStream::connect(server.listen_address()).await.expect("cannot connect");
    let mut builder = http2::Builder::new(TokioExecutor::new());
    let handshake = builder.initial_stream_window_size(window).handshake(TokioIo::new(socket));
    let (sender, connection) = handshake.await.expect("the HTTP/2 handshake failed");
    // Ends with the test's runtime.
    tokio::spawn(connection);
    sender
}

/// Waits until the data folder has no complete or unfinished file.
async fn wait_until_no_file_is_stored(server: &TestServer) {
    let mut find = Command::new("find");
    find.arg(server.data_folder().join("attachments")).args(["-type", "f"]);
    wait_until("the removal of all files", || {
        let files = find.output().expect("cannot run find").stdout;
        std::future::ready(files.is_empty().then_some(()))
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn stalled_downloads_take_few_places_and_little_memory() {
    let server = ServerOptions::default().with_default_limits().start_server().await;
    let greedy = ChattingVisitor::start_chat(&server).await;
    let other = ChattingVisitor::start_chat(&server).await;
    let mut picture = b"GIF89a".to_vec();
    picture.extend((picture.len()..10 * MIB).map(|n| (n % 251) as u8));
    let greedy_file = greedy.upload(&picture).await;
    let other_file = other.upload(&picture).await;
    let transcript = format!("/v1/conversations/{}/transcript", greedy.conversation);

    let memory_before = server.process().resident_bytes();
    let mut sender = connect_http2(&server, 0).await;
    let mut download = |path: &str| {
        let request = Request::get(format!("{}{path}", server.base_url()));
        let request = request.header("authorization", format!("Bearer {}", greedy.token));
        sender.send_request(request.body(Full::default()).expect("invalid request"))
    };
    let responses = join_all((0..30).map(|_| download(&greedy_file))).await;
    let growth = server.process().resident_bytes().saturating_sub(memory_before);
    println!("memory grew by {} KiB", growth / 1024);
    assert!(growth < 64 * MIB as u64, "memory grew by {growth} bytes");
    let count = |status| responses.iter().flatten().filter(|r| r.status() == status).count();
    assert_eq!((count(StatusCode::OK), count(StatusCode::TOO_MANY_REQUESTS)), (16, 14));
    let rejected = download(&transcript).await.expect("the server did not answer");
    assert_eq!(rejected.status(), StatusCode::TOO_MANY_REQUESTS);
    assert!(rejected.headers().contains_key("retry-after"));

    let received = server.http_client().get_with_token(&other.token, &other_file).await;
    assert!(received.expect_ok().body == picture);
}

#[tokio::test(flavor = "multi_thread")]
async fn dropped_uploads_leave_no_file_after_an_erasure() {
    let server = TestServer::start().await;
    let visitor = ChattingVisitor::start_chat(&server).await;
    for pause_ms in 0..20 {
        let socket = visitor.begin_upload(10_000, 10_000).await;
        // Each upload is dropped in another step.
        tokio::time::sleep(Duration::from_millis(pause_ms)).await;
        drop(socket);
    }
    visitor.erase();
    wait_until_no_file_is_stored(&server).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn upload_is_rejected_when_its_visitor_is_erased_meanwhile() {
    let server = TestServer::start().await;
    let visitor = ChattingVisitor::start_chat(&server).await;
    let mut socket = visitor.begin_upload(2_000, 1_000).await;
    // The upload is under way when a later one has been answered.
    visitor.upload(b"later").await;
    visitor.erase();
    socket.write_all(&[b'x'; 1_000]).await.expect("cannot send the rest");
    let mut status_line = [0; 12];
    let reading = socket.read_exact(&mut status_line);
    with_step_timeout("the answer to the upload", reading).await.expect("no answer");
    assert_eq!(String::from_utf8_lossy(&status_line), "HTTP/1.1 409");
    wait_until_no_file_is_stored(&server).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn own_page_uploads_over_http2() {
    let options = ServerOptions::default().expect_log_event("gateway.origin_rejected");
    let server = options.start_server().await;
    let visitor = ChattingVisitor::start_chat(&server).await;
    let mut sender = connect_http2(&server, 65_535).await;
    let url = format!("https://chat.example/v1/conversations/{}/attachments", visitor.conversation);
    for (origin, status) in [("https://chat.example", 201), ("https://other.example", 403)] {
        let request = Request::post(&url)
            .header("authorization", format!("Bearer {}", visitor.token))
            .header("origin", origin)
            .body(Full::from("words"));
        let response = sender.send_request(request.expect("invalid request")).await;
        assert_eq!(response.expect("the server did not answer").status(), status, "{origin}");
    }
}
