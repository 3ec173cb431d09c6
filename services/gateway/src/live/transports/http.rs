//! The HTTP transport of `POST /v1/frames`. It yields the request's one batch, and writes batches
//! as lines of the response. Nothing outlives the request, so any gateway can serve the next one.

use crate::live::connection::HttpMode;
use crate::live::connection::transport::{ClientInput, ClientTransport};
use crate::live::frames::codec::MAX_BATCH_BYTES;
use crate::live::frames::outbox::Outbox;
use axum::body::Body;
use bytes::Bytes;
use frontdesk_proto::client_errors::CloseCode;
use futures::{StreamExt as _, stream};
use std::convert::Infallible;
use std::future::poll_fn;
use std::io;
use std::task::{Context, Poll, ready};
use tokio::sync::{mpsc, oneshot};
use tokio_util::sync::PollSender;

/// A plain response up to this size is sent at once, which costs one write instead of several.
const MAX_WHOLE_RESPONSE_BYTES: usize = MAX_BATCH_BYTES;

pub(crate) struct HttpTransport {
    request: Option<Bytes>,
    /// The bytes before and after each batch.
    line_delimiters: (&'static str, &'static str),
    unsent: Vec<u8>,
    /// `unsent` is sent when it is longer than this, and at the end.
    max_held_bytes: usize,
    chunks: PollSender<Bytes>,
    /// Closes when the client has left. Nothing is sent on it.
    client_presence: oneshot::Sender<Infallible>,
    bytes_written: u64,
    wrote_since_last_poll: bool,
}

/// The other end of an `HttpTransport`. Dropping it ends the connection.
pub(crate) struct FramesResponse {
    chunks: mpsc::Receiver<Bytes>,
    max_held_bytes: usize,
    _client_presence: oneshot::Receiver<Infallible>,
}

impl HttpTransport {
    pub(crate) fn with_response(request: Bytes, mode: &HttpMode) -> (Self, FramesResponse) {
        let (line_delimiters, max_held_bytes) = match mode {
            HttpMode::Plain => (("", "\n"), MAX_WHOLE_RESPONSE_BYTES),
            HttpMode::Poll { .. } => (("", "\n"), 0),
            HttpMode::Stream { .. } | HttpMode::EndingStream { .. } => (("data: ", "\n\n"), 0),
        };

        let (sender, chunks) = mpsc::channel(1);
        let (client_presence, _client_presence) = oneshot::channel();
        let transport = Self {
            request: Some(request),
            line_delimiters,
            unsent: Vec::new(),
            max_held_bytes,
            chunks: PollSender::new(sender),
            client_presence,
            bytes_written: 0,
            wrote_since_last_poll: false,
        };
        (transport, FramesResponse { chunks, max_held_bytes, _client_presence })
    }

    fn poll_send_chunk(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        ready!(self.chunks.poll_reserve(cx)).map_err(|_| io::ErrorKind::BrokenPipe)?;
        let chunk = std::mem::take(&mut self.unsent);
        self.bytes_written += chunk.len() as u64;
        let sent = self.chunks.send_item(chunk.into());
        Poll::Ready(sent.map_err(|_| io::ErrorKind::BrokenPipe.into()))
    }
}

impl ClientTransport for HttpTransport {
    fn poll_client_input(&mut self, _: &mut Context<'_>) -> Poll<ClientInput> {
        Poll::Ready(self.request.take().map_or(ClientInput::HalfClosed, ClientInput::Batch))
    }

    fn unfinished_batch_bytes(&self) -> usize {
        0
    }

    fn poll_write_outbox(
        &mut self,
        outbox: &Outbox,
        cx: &mut Context<'_>,
    ) -> Poll<io::Result<bool>> {
        if self.client_presence.poll_closed(cx).is_ready() {
            return Poll::Ready(Err(io::ErrorKind::BrokenPipe.into()));
        }
        loop {
            if self.unsent.len() > self.max_held_bytes {
                ready!(self.poll_send_chunk(cx))?;
            }
            if outbox.depth() == 0 {
                return Poll::Ready(Ok(std::mem::take(&mut self.wrote_since_last_poll)));
            }
            self.unsent.extend_from_slice(self.line_delimiters.0.as_bytes());
            outbox.take_batch(&mut self.unsent);
            self.unsent.extend_from_slice(self.line_delimiters.1.as_bytes());
            self.wrote_since_last_poll = true;
        }
    }

    fn bytes_written(&self) -> u64 {
        self.bytes_written
    }

    async fn close_with_reason(&mut self, _: CloseCode, _: &str) -> io::Result<()> {
        if !self.unsent.is_empty() {
            poll_fn(|cx| self.poll_send_chunk(cx)).await?;
        }
        self.chunks.close();
        Ok(())
    }
}

impl FramesResponse {
    /// Waits for the first chunk, so that the headers leave together with it.
    pub(crate) async fn into_body(mut self) -> Body {
        let first = self.chunks.recv().await.unwrap_or_default();
        // Only the last chunk can be this short.
        if first.len() <= self.max_held_bytes {
            return first.into();
        }
        let rest = stream::unfold(self, |mut response| async move {
            let chunk = response.chunks.recv().await?;
            Some((chunk, response))
        });
        Body::from_stream(stream::iter([first]).chain(rest).map(Ok::<_, Infallible>))
    }
}
