//! One connection of the live protocol. It answers pings and keeps no frames that nobody waits for.

use super::Rejection;
use frontdesk_client::{GatewayAddress, GatewayConnection, Transport, TypedRequest};
use frontdesk_proto::v1::client_frame::Request;
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_proto::v1::{ClientBatch, ClientFrame, Hello, Pong, ServerFrame};
use std::collections::VecDeque;

pub(crate) struct LiveConnection {
    connection: GatewayConnection,
    received_frames: VecDeque<ServerFrame>,
    last_request_id: u32,
}

impl LiveConnection {
    pub(super) async fn open(
        transport: Transport,
        address: &GatewayAddress,
        hello: Hello,
    ) -> Result<Self, Rejection> {
        let connection = GatewayConnection::open_with_hello(transport, address, hello).await;
        let connection = connection.map_err(Rejection::other)?;
        let mut opened = Self { connection, received_frames: VecDeque::new(), last_request_id: 1 };
        while !matches!(opened.next_frame().await?, Frame::Welcome(_)) {}
        Ok(opened)
    }

    /// Does not wait for the reply.
    pub(crate) async fn send(&mut self, request: impl TypedRequest) -> Result<(), Rejection> {
        self.send_batch(vec![request.into_request()]).await
    }

    pub(crate) async fn send_batch(&mut self, requests: Vec<Request>) -> Result<(), Rejection> {
        let number_request = |request| {
            self.last_request_id += 1;
            ClientFrame { id: self.last_request_id, request: Some(request) }
        };
        let batch = ClientBatch { frames: requests.into_iter().map(number_request).collect() };
        Ok(self.connection.sender.send_batch(&batch).await?)
    }

    pub(crate) async fn request<R: TypedRequest>(
        &mut self,
        request: R,
    ) -> Result<R::Answer, Rejection> {
        let reply = self.request_all(vec![request.into_request()]).await?.remove(0)?;
        R::parse_answer(reply).map_err(|_| Rejection::other("an answer of another kind"))
    }

    /// Sends the requests as one batch, and returns the replies in the order of their arrival.
    pub(crate) async fn request_all(
        &mut self,
        requests: Vec<Request>,
    ) -> Result<Vec<Result<Frame, Rejection>>, Rejection> {
        let count = requests.len();
        let earlier_id = self.last_request_id;
        self.send_batch(requests).await?;
        let mut replies = Vec::new();
        while replies.len() < count {
            let frame = self.receive_frame().await?;
            if frame.id > earlier_id {
                replies.push(frame_or_rejection(frame));
            }
        }
        Ok(replies)
    }

    /// The next reply or push.
    pub(crate) async fn next_frame(&mut self) -> Result<Frame, Rejection> {
        frame_or_rejection(self.receive_frame().await?)
    }

    async fn receive_frame(&mut self) -> Result<ServerFrame, Rejection> {
        loop {
            match self.received_frames.pop_front() {
                Some(ServerFrame { frame: Some(Frame::Ping(_)), .. }) => {
                    let pong = ClientFrame { id: 0, request: Some(Request::Pong(Pong {})) };
                    self.connection.sender.send_batch(&ClientBatch { frames: vec![pong] }).await?;
                }
                Some(frame) => return Ok(frame),
                None => {
                    let batch = self.connection.receiver.receive_batch().await?;
                    self.received_frames.extend(batch.frames);
                }
            }
        }
    }
}

fn frame_or_rejection(frame: ServerFrame) -> Result<Frame, Rejection> {
    match frame.frame {
        Some(Frame::Error(error)) => Err(Rejection::Request(Box::new(error))),
        Some(frame) => Ok(frame),
        None => Err(Rejection::other("an empty frame")),
    }
}
