//! A client of `POST /v1/frames` that keeps its socket open and reads responses line by line. It
//! repairs nothing except a socket that the server has closed as idle.

use crate::deadline::with_step_timeout;
use bytes::Bytes;
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_proto::v1::{ClientBatch, ClientFrame, Cursor, Hello, ServerBatch};
use http::HeaderMap;
use http::header::{ACCEPT, CONTENT_TYPE, HOST};
use http_body_util::{BodyExt as _, Full};
use hyper::body::Incoming;
use hyper::client::conn::http1;
use hyper_util::rt::TokioIo;
use std::collections::VecDeque;
use std::net::SocketAddr;
use tokio::net::TcpStream;
use tokio::task::JoinHandle;

pub struct FramesClient {
    address: SocketAddr,
    token: String,
    sender: http1::SendRequest<Full<Bytes>>,
    socket_task: JoinHandle<hyper::Result<()>>,
}

/// A response that is still arriving.
pub struct FramesReader {
    pub headers: HeaderMap,
    body: Incoming,
    unfinished_line: Vec<u8>,
    frames: VecDeque<Frame>,
}

impl FramesClient {
    pub async fn connect(address: SocketAddr, token: &str) -> Self {
        let stream = TcpStream::connect(address).await.expect("cannot connect to the server");
        stream.set_nodelay(true).expect("cannot configure the socket");
        let (sender, socket) = http1::handshake(TokioIo::new(stream)).await.expect("no HTTP");
        Self { address, token: token.to_owned(), sender, socket_task: tokio::spawn(socket) }
    }

    /// Returns the frames after the Welcome.
    pub async fn send_requests(&mut self, requests: Vec<Request>) -> Vec<Frame> {
        self.post_frames("", "*/*", Vec::new(), requests).await.read_to_end().await
    }

    pub async fn open_poll(&mut self, cursors: Vec<Cursor>) -> FramesReader {
        self.post_frames("?wait=25", "*/*", cursors, Vec::new()).await
    }

    pub async fn open_stream(&mut self, cursors: Vec<Cursor>) -> FramesReader {
        self.post_frames("", "text/event-stream", cursors, Vec::new()).await
    }

    /// Sends Hello and the requests, and reads the Welcome.
    pub async fn post_frames(
        &mut self,
        query: &str,
        accept: &str,
        resume_cursors: Vec<Cursor>,
        requests: Vec<Request>,
    ) -> FramesReader {
        let hello = Hello { token: self.token.clone(), resume_cursors, ..Hello::default() };
        let requests = [Request::Hello(hello)].into_iter().chain(requests).zip(1..);
        let frames = requests.map(|(request, id)| ClientFrame { id, request: Some(request) });
        let body = serde_json::to_vec(&ClientBatch { frames: frames.collect() });
        let request = http::Request::post(format!("/v1/frames{query}"))
            .header(HOST, self.address.to_string())
            .header(CONTENT_TYPE, "text/plain")
            .header(ACCEPT, accept)
            .body(Full::from(body.expect("cannot encode the batch")))
            .expect("invalid request");
        let mut response = self.send_on_socket(request.clone()).await;
        if response.is_err() {
            *self = Self::connect(self.address, &self.token).await;
            response = self.send_on_socket(request).await;
        }
        let (head, body) = response.expect("the server did not answer").into_parts();
        assert_eq!(head.status, 200);

        let (unfinished_line, frames) = Default::default();
        let mut reader = FramesReader { headers: head.headers, body, unfinished_line, frames };
        let first = reader.next_frame().await;
        assert!(matches!(first, Some(Frame::Welcome(_))), "{first:?}");
        reader
    }

    async fn send_on_socket(
        &mut self,
        request: http::Request<Full<Bytes>>,
    ) -> hyper::Result<http::Response<Incoming>> {
        let sending = async {
            self.sender.ready().await?;
            self.sender.send_request(request).await
        };
        with_step_timeout("an answer of /v1/frames", sending).await
    }
}

impl Drop for FramesClient {
    fn drop(&mut self) {
        self.socket_task.abort();
    }
}

impl FramesReader {
    /// `None` at the end of the response.
    pub async fn next_frame(&mut self) -> Option<Frame> {
        while self.frames.is_empty() {
            let chunk = with_step_timeout("a line of /v1/frames", self.body.frame()).await?;
            let chunk = chunk.expect("the response broke off").into_data().unwrap_or_default();
            self.unfinished_line.extend_from_slice(&chunk);
            if let Some(end) = self.unfinished_line.iter().rposition(|byte| *byte == b'\n') {
                let rest = self.unfinished_line.split_off(end + 1);
                let lines = std::mem::replace(&mut self.unfinished_line, rest);
                self.frames.extend(parse_frame_lines(&lines));
            }
        }
        self.frames.pop_front()
    }

    pub async fn read_to_end(mut self) -> Vec<Frame> {
        let mut frames = Vec::new();
        while let Some(frame) = self.next_frame().await {
            frames.push(frame);
        }
        frames
    }
}

/// The frames in whole lines of a response, also of an event stream.
pub fn parse_frame_lines(bytes: &[u8]) -> Vec<Frame> {
    let text = std::str::from_utf8(bytes).expect("the response is not UTF-8");
    let parse = |line: &str| -> ServerBatch {
        let batch = line.strip_prefix("data: ").unwrap_or(line);
        serde_json::from_str(batch).unwrap_or_else(|e| panic!("no batch ({e}): {line}"))
    };
    let frames = text.lines().filter(|line| !line.is_empty()).flat_map(|line| parse(line).frames);
    frames.filter_map(|frame| frame.frame).collect()
}
