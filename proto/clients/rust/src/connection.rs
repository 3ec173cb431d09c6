//! A raw connection that sends and receives batches. It never answers a frame by itself, not even a
//! ping.

use super::codec::Transport;
use super::disconnect::DisconnectReason;
use super::gateway_address::GatewayAddress;
use super::{grpc, websocket};
use crate::connect_error::{CONNECT_TIMEOUT, ConnectError};
use bytes::Bytes;
use frontdesk_schema::v1::client_frame::Request;
use frontdesk_schema::v1::server_frame::Frame;
use frontdesk_schema::v1::{ClientBatch, ClientFrame, Hello, ServerBatch};
use std::future::poll_fn;
use std::task::{Context, Poll, ready};

/// The request id of the Hello that opens a connection.
pub(super) const HELLO_REQUEST_ID: u32 = 1;

/// An open connection.
pub struct GatewayConnection {
    /// Sends batches to the gateway.
    pub sender: BatchSender,
    /// Receives batches from the gateway.
    pub receiver: BatchReceiver,
}

impl GatewayConnection {
    /// Connects within 10 s and sends `hello` with request id 1. The server answers with a Welcome,
    /// or sends an error and closes the connection.
    pub async fn open_with_hello(
        transport: Transport,
        address: &GatewayAddress,
        hello: Hello,
    ) -> Result<Self, ConnectError> {
        let request = Some(Request::Hello(hello));
        let batch = ClientBatch { frames: vec![ClientFrame { id: HELLO_REQUEST_ID, request }] };
        Self::open_with_first_batch(transport, address, transport.encode_batch(&batch)?).await
    }

    /// Connects within 10 s and sends `first_batch` without validating it.
    pub async fn open_with_first_batch(
        transport: Transport,
        address: &GatewayAddress,
        first_batch: Bytes,
    ) -> Result<Self, ConnectError> {
        with_connect_timeout(Self::open_transport(transport, address, Some(first_batch))).await
    }

    /// Connects within 10 s and sends no batch.
    pub async fn open_without_hello(
        transport: Transport,
        address: &GatewayAddress,
    ) -> Result<Self, ConnectError> {
        with_connect_timeout(Self::open_transport(transport, address, None)).await
    }

    async fn open_transport(
        transport: Transport,
        address: &GatewayAddress,
        first_batch: Option<Bytes>,
    ) -> Result<Self, ConnectError> {
        if transport == Transport::Grpc {
            let (writer, reader) = grpc::open_grpc_stream(address, first_batch).await?;
            return Ok(Self::new(
                transport,
                TransportWriter::Grpc(writer),
                TransportReader::Grpc(reader),
            ));
        }

        let (writer, reader) = websocket::open_websocket(address, transport).await?;
        let mut connection = Self::new(
            transport,
            TransportWriter::WebSocket(writer),
            TransportReader::WebSocket(reader),
        );
        if let Some(first_batch) = first_batch {
            connection.sender.send_batch_bytes(first_batch).await?;
        }
        Ok(connection)
    }

    fn new(transport: Transport, writer: TransportWriter, reader: TransportReader) -> Self {
        Self {
            sender: BatchSender { transport, writer },
            receiver: BatchReceiver { transport, reader, announced_reason: None },
        }
    }
}

async fn with_connect_timeout<T>(
    opening: impl Future<Output = Result<T, ConnectError>>,
) -> Result<T, ConnectError> {
    tokio::time::timeout(CONNECT_TIMEOUT, opening)
        .await
        .unwrap_or(Err(ConnectError::Timeout(CONNECT_TIMEOUT)))
}

enum TransportWriter {
    WebSocket(websocket::WebSocketWriter),
    Grpc(grpc::GrpcWriter),
}

enum TransportReader {
    WebSocket(websocket::WebSocketReader),
    Grpc(grpc::GrpcReader),
}

/// The outgoing half. Over gRPC, dropping it half-closes the stream.
pub struct BatchSender {
    transport: Transport,
    writer: TransportWriter,
}

impl BatchSender {
    /// Sends a batch and waits until it is handed to the network.
    pub async fn send_batch(&mut self, batch: &ClientBatch) -> Result<(), DisconnectReason> {
        let bytes = self
            .transport
            .encode_batch(batch)
            .map_err(|e| DisconnectReason::ProtocolError(e.to_string()))?;
        self.send_batch_bytes(bytes).await
    }

    /// Like [`Self::send_batch`], but sends `bytes` as one message without validating them.
    pub async fn send_batch_bytes(&mut self, bytes: Bytes) -> Result<(), DisconnectReason> {
        poll_fn(|cx| self.poll_ready(cx)).await?;
        self.start_send(bytes)?;
        poll_fn(|cx| self.poll_flush(cx)).await
    }

    /// Closes the sending side gracefully. The receiver can still read the remaining batches.
    pub async fn close(&mut self) -> Result<(), DisconnectReason> {
        match &mut self.writer {
            TransportWriter::WebSocket(writer) => poll_fn(|cx| writer.poll_close(cx)).await,
            TransportWriter::Grpc(writer) => {
                writer.half_close();
                Ok(())
            }
        }
    }

    pub(super) fn poll_ready(
        &mut self,
        cx: &mut Context<'_>,
    ) -> Poll<Result<(), DisconnectReason>> {
        match &mut self.writer {
            TransportWriter::WebSocket(writer) => writer.poll_ready(cx),
            TransportWriter::Grpc(writer) => writer.poll_ready(cx),
        }
    }

    /// Call this only after `poll_ready` has returned `Ready(Ok(()))`.
    pub(super) fn start_send(&mut self, bytes: Bytes) -> Result<(), DisconnectReason> {
        match &mut self.writer {
            TransportWriter::WebSocket(writer) => writer.start_send(bytes),
            TransportWriter::Grpc(writer) => writer.start_send(bytes),
        }
    }

    pub(super) fn poll_flush(
        &mut self,
        cx: &mut Context<'_>,
    ) -> Poll<Result<(), DisconnectReason>> {
        match &mut self.writer {
            TransportWriter::WebSocket(writer) => writer.poll_flush(cx),
            TransportWriter::Grpc(writer) => writer.poll_flush(cx),
        }
    }
}

/// The incoming half.
pub struct BatchReceiver {
    transport: Transport,
    reader: TransportReader,
    /// The reason from the `ConnectionClosing` frame, which is the same on every transport.
    announced_reason: Option<DisconnectReason>,
}

impl BatchReceiver {
    /// Waits for the next batch. Fails when the connection ends or a batch cannot be decoded. Safe
    /// to cancel.
    pub async fn receive_batch(&mut self) -> Result<ServerBatch, DisconnectReason> {
        poll_fn(|cx| self.poll_receive_batch(cx)).await
    }

    pub(super) fn poll_receive_batch(
        &mut self,
        cx: &mut Context<'_>,
    ) -> Poll<Result<ServerBatch, DisconnectReason>> {
        let next = match &mut self.reader {
            TransportReader::WebSocket(reader) => ready!(reader.poll_next_batch(cx)),
            TransportReader::Grpc(reader) => ready!(reader.poll_next_batch(cx)),
        };
        let bytes = match next {
            Ok(Some(bytes)) => bytes,
            Ok(None) => {
                return Poll::Ready(Err(self.take_disconnect_reason("without a word".into())));
            }
            Err(DisconnectReason::ConnectionLost(lost_reason)) => {
                return Poll::Ready(Err(self.take_disconnect_reason(lost_reason)));
            }
            Err(ended) => return Poll::Ready(Err(self.announced_reason.take().unwrap_or(ended))),
        };

        let batch = self.transport.decode_batch(&bytes)?;
        if let Some(Frame::ConnectionClosing(closing)) =
            batch.frames.last().and_then(|f| f.frame.as_ref())
        {
            let reason = closing.reason.clone();
            self.announced_reason =
                Some(DisconnectReason::ClosedByServer { code: closing.code, reason });
        }
        Poll::Ready(Ok(batch))
    }

    fn take_disconnect_reason(&mut self, fallback_reason: String) -> DisconnectReason {
        self.announced_reason.take().unwrap_or(DisconnectReason::ConnectionLost(fallback_reason))
    }
}
