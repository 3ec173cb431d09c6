//! The gRPC transport of `ChatService.Chat`. It passes batches on as raw bytes, so that they are
//! decoded and encoded only once, in the same place as those of WebSockets.

use crate::admission::listener::CHAT_METHOD_PATH;
use crate::admission::peer_address::PeerAddress;
use crate::live::connection::transport::{ClientInput, ClientTransport};
use crate::live::connection::{self, ConnectionOrigin};
use crate::live::frames::codec::MAX_BATCH_BYTES;
use crate::live::frames::outbox::Outbox;
use crate::live::metrics::TransportKind;
use crate::live::state::LiveState;
use bytes::{Buf as _, Bytes};
use frontdesk_proto::client_errors::CloseCode;
use frontdesk_proto::raw_codec::RawCodec;
use futures::Stream;
use futures::future::BoxFuture;
use http_body_util::BodyExt as _;
use std::convert::Infallible;
use std::future::poll_fn;
use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::task::{Context, Poll, ready};
use tokio::sync::mpsc;
use tokio_stream::StreamExt as _;
use tokio_stream::wrappers::ReceiverStream;
use tokio_util::sync::PollSender;
use tonic::codec::BufferSettings;
use tonic::codegen::{Body, Service, StdError, http};
use tonic::server::{Grpc, NamedService, StreamingService};
use tonic::{Code, Request, Response, Status, Streaming};

/// gRPC puts a flag and a length before each message.
const MESSAGE_PREFIX_BYTES: usize = 5;

/// Buffer size of a stream between messages, and the size at which it is flushed, in bytes.
const STREAM_BUFFER_BYTES: (usize, usize) = (1_024, 32 * 1024);

type BatchStream = Pin<Box<dyn Stream<Item = Result<Bytes, Status>> + Send>>;

/// Bytes of a stream that the gRPC decoder has read but has not yet returned as a batch.
#[derive(Clone, Default)]
struct UndecodedBytes(Arc<AtomicUsize>);

#[derive(Clone)]
pub(crate) struct GrpcChatService {
    shared: Arc<LiveState>,
}

impl GrpcChatService {
    pub(crate) fn new(shared: Arc<LiveState>) -> Self {
        Self { shared }
    }
}

impl NamedService for GrpcChatService {
    const NAME: &'static str = "frontdesk.v1.ChatService";
}

impl<B> Service<http::Request<B>> for GrpcChatService
where
    B: Body + Send + 'static,
    B::Error: Into<StdError> + Send + 'static,
{
    type Response = http::Response<tonic::body::Body>;
    type Error = Infallible;
    type Future = BoxFuture<'static, Result<Self::Response, Infallible>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, mut request: http::Request<B>) -> Self::Future {
        let service = self.clone();
        Box::pin(async move {
            if request.uri().path() != CHAT_METHOD_PATH {
                return Ok(Status::unimplemented("no such method").into_http());
            }

            let codec = RawCodec::with_buffer_settings(BufferSettings::new(
                STREAM_BUFFER_BYTES.0,
                STREAM_BUFFER_BYTES.1,
            ));
            let mut grpc =
                Grpc::new(codec).apply_max_message_size_config(Some(MAX_BATCH_BYTES), None);
            let undecoded_bytes = UndecodedBytes::default();
            request.extensions_mut().insert(undecoded_bytes.clone());

            let request = request.map(|body| {
                body.map_frame(move |frame| {
                    let count = frame.data_ref().map_or(0, |data| data.remaining());
                    undecoded_bytes.0.fetch_add(count, Ordering::Relaxed);
                    frame
                })
            });
            Ok(grpc.streaming(service, request).await)
        })
    }
}

impl StreamingService<Bytes> for GrpcChatService {
    type Response = Bytes;
    type ResponseStream = BatchStream;
    type Future = std::future::Ready<Result<Response<BatchStream>, Status>>;

    fn call(&mut self, request: Request<Streaming<Bytes>>) -> Self::Future {
        let peer = request.extensions().get::<PeerAddress>().copied().unwrap_or_default();
        let headers = request.metadata().clone().into_headers();
        let (outgoing, batches) = mpsc::channel(1);
        let transport = GrpcTransport {
            undecoded_bytes: request.extensions().get().cloned().unwrap_or_default(),
            incoming: request.into_inner(),
            outgoing: PollSender::new(outgoing),
            bytes_written: 0,
            wrote_since_last_poll: false,
        };

        let origin = ConnectionOrigin::new(TransportKind::Grpc, peer, &headers);
        let connection_task = connection::serve_connection(self.shared.clone(), transport, origin);
        // The task of one connection. It ends with the connection or when the gateway stops.
        self.shared.tasks.spawn("gateway.connection", connection_task);
        let stream: BatchStream = Box::pin(ReceiverStream::new(batches).map(Ok));
        std::future::ready(Ok(Response::new(stream)))
    }
}

struct GrpcTransport {
    incoming: Streaming<Bytes>,
    undecoded_bytes: UndecodedBytes,
    outgoing: PollSender<Bytes>,
    bytes_written: u64,
    wrote_since_last_poll: bool,
}

impl ClientTransport for GrpcTransport {
    fn poll_client_input(&mut self, cx: &mut Context<'_>) -> Poll<ClientInput> {
        Poll::Ready(match ready!(Pin::new(&mut self.incoming).poll_next(cx)) {
            Some(Ok(batch)) => {
                let count = MESSAGE_PREFIX_BYTES + batch.len();
                self.undecoded_bytes.0.fetch_sub(count, Ordering::Relaxed);
                ClientInput::Batch(batch)
            }
            Some(Err(status)) if status.code() == Code::OutOfRange => ClientInput::RuleViolated(
                CloseCode::FrameTooLarge,
                "a batch is at most 65536 bytes",
            ),
            Some(Err(_)) => ClientInput::Closed,
            None => ClientInput::HalfClosed,
        })
    }

    fn unfinished_batch_bytes(&self) -> usize {
        self.undecoded_bytes.0.load(Ordering::Relaxed)
    }

    fn poll_write_outbox(
        &mut self,
        outbox: &Outbox,
        cx: &mut Context<'_>,
    ) -> Poll<io::Result<bool>> {
        while outbox.depth() > 0 {
            ready!(self.outgoing.poll_reserve(cx)).map_err(|_| broken_pipe_error())?;
            let mut batch = Vec::new();
            outbox.take_batch(&mut batch);
            self.bytes_written += batch.len() as u64;
            self.wrote_since_last_poll = true;
            self.outgoing.send_item(batch.into()).map_err(|_| broken_pipe_error())?;
        }
        Poll::Ready(Ok(std::mem::take(&mut self.wrote_since_last_poll)))
    }

    fn bytes_written(&self) -> u64 {
        self.bytes_written
    }

    async fn close_with_reason(&mut self, _: CloseCode, _: &str) -> io::Result<()> {
        // The frame ConnectionClosing already contains the reason. Wait until it was taken.
        poll_fn(|cx| self.outgoing.poll_reserve(cx)).await.map_err(|_| broken_pipe_error())?;
        self.outgoing.close();
        Ok(())
    }
}

fn broken_pipe_error() -> io::Error {
    io::ErrorKind::BrokenPipe.into()
}

#[cfg(test)]
#[path = "grpc_tests.rs"]
mod tests;
