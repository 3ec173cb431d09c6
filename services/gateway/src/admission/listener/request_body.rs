//! Limits what a client can hold by sending a request body slowly: a body without progress ends,
//! and a large body draws on a budget for its memory.

use crate::admission::limiter::LimitPermit;
use crate::admission::peer_address::PeerAddress;
use crate::admission::state::AdmissionState;
use axum::body::Body;
use bytes::Bytes;
use frontdesk_core::limits::Resource;
use frontdesk_proto::client_errors::error_to_client_grpc_status;
use hyper::body::{Frame, SizeHint};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;
use tokio::time::Sleep;
use tonic::Status;

/// The longest wait for the next byte of a body.
const BODY_PROGRESS_DEADLINE: Duration = Duration::from_secs(10);
/// Enough for a token or a sign-in, so these work even when the budget is used up.
const FREE_BODY_BYTES: usize = 32 * 1024;
/// The budget is drawn on in steps of this size, so that a body has few permits.
const BODY_PERMIT_BYTES: usize = 64 * 1024;

/// A request body that fails when the client sends nothing for too long. Its errors are gRPC
/// statuses, because the gRPC server passes those on to the client.
pub(super) struct LimitedRequestBody {
    body: Body,
    /// Runs only while the reader waits, so a slow handler does not count against the client.
    progress_timer: Option<Pin<Box<Sleep>>>,
    memory: Option<BodyMemory>,
}

/// The memory of a body that its handler collects before it uses it.
pub(super) struct BodyMemory {
    shared: Arc<AdmissionState>,
    peer: PeerAddress,
    received_bytes: usize,
    permits: Vec<LimitPermit>,
}

impl BodyMemory {
    pub(super) fn new(shared: Arc<AdmissionState>, peer: PeerAddress) -> Self {
        Self { shared, peer, received_bytes: 0, permits: Vec::new() }
    }

    fn add_received_bytes(&mut self, count: usize) -> Result<(), Status> {
        self.received_bytes += count;
        while self.received_bytes > FREE_BODY_BYTES + self.permits.len() * BODY_PERMIT_BYTES {
            let requester = self.peer.anonymous_requester();
            let bytes = BODY_PERMIT_BYTES as u64;
            let permit = self.shared.limiter.hold(Resource::IncomingBytes, &requester, bytes);
            self.permits.push(permit.map_err(|e| error_to_client_grpc_status(&e.into()))?);
        }
        Ok(())
    }
}

impl LimitedRequestBody {
    pub(super) fn new(body: Body, memory: Option<BodyMemory>) -> Self {
        Self { body, progress_timer: None, memory }
    }
}

impl hyper::body::Body for LimitedRequestBody {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
        let Poll::Ready(frame) = Pin::new(&mut self.body).poll_frame(cx) else {
            let start_timer = || Box::pin(tokio::time::sleep(BODY_PROGRESS_DEADLINE));
            ready!(self.progress_timer.get_or_insert_with(start_timer).as_mut().poll(cx));
            let stalled = Status::deadline_exceeded("the request body made no progress for 10 s");
            return Poll::Ready(Some(Err(axum::Error::new(stalled))));
        };

        // An empty HTTP/2 frame is no progress.
        if let Some(Ok(frame)) = &frame
            && let Some(data) = frame.data_ref().filter(|data| !data.is_empty())
        {
            self.progress_timer = None;
            if let Some(memory) = &mut self.memory {
                memory.add_received_bytes(data.len()).map_err(axum::Error::new)?;
            }
        }
        Poll::Ready(frame)
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures::StreamExt as _;
    use http_body_util::BodyExt as _;
    use std::convert::Infallible;
    use tokio::time::Instant;

    /// A body that sends this chunk every 9 s, five times.
    fn slow_body(chunk: &'static str) -> LimitedRequestBody {
        let chunks = futures::stream::iter([chunk; 5]).then(|chunk| async move {
            tokio::time::sleep(Duration::from_secs(9)).await;
            Ok::<_, Infallible>(chunk)
        });
        LimitedRequestBody::new(Body::from_stream(chunks), None)
    }

    #[tokio::test(start_paused = true)]
    async fn body_that_makes_progress_may_go_on() {
        assert_eq!(slow_body("x").collect().await.unwrap().to_bytes(), "xxxxx");
    }

    #[tokio::test(start_paused = true)]
    async fn empty_frames_are_no_progress() {
        let started_at = Instant::now();
        let error = slow_body("").collect().await.unwrap_err();
        assert_eq!(Status::from_error(error.into()).code(), tonic::Code::DeadlineExceeded);
        assert_eq!(started_at.elapsed(), BODY_PROGRESS_DEADLINE);
    }
}
