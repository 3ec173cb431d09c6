//! Says how a request runs: whether it is finished, and whether later requests must wait for it.

use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_rpc::ApiError;
use futures::FutureExt as _;
use futures::future::BoxFuture;

pub(crate) type RequestAnswer = Result<Option<Frame>, ApiError>;

/// An error rejects the request before it starts.
pub(super) type RequestResult = Result<RequestExecution, ApiError>;

pub(crate) type PendingAnswer = BoxFuture<'static, RequestAnswer>;

/// The way in which a request is handled.
pub(crate) enum RequestExecution {
    /// The request is finished.
    Finished(Box<RequestAnswer>),
    /// The request has started. Later requests need not wait for it.
    Concurrent(PendingAnswer),
    /// Later requests must wait until this one has started.
    Ordered(BoxFuture<'static, StartedRequest>),
}

/// The result of starting an ordered request.
pub(crate) enum StartedRequest {
    /// The request is finished.
    Answered(Box<RequestAnswer>),
    /// The request has started. Later requests need not wait for the rest.
    AnswerPending(PendingAnswer),
}

impl RequestExecution {
    /// Later requests wait for the answer.
    pub(super) fn ordered(answer: impl Future<Output = RequestAnswer> + Send + 'static) -> Self {
        Self::Ordered(Box::pin(answer.map(|answer| StartedRequest::Answered(Box::new(answer)))))
    }

    /// Later requests wait for `start`, but not for the answer that it returns.
    pub(super) fn ordered_start(
        start: impl Future<Output = Result<PendingAnswer, ApiError>> + Send + 'static,
    ) -> Self {
        Self::Ordered(Box::pin(start.map(|started| match started {
            Ok(answer) => StartedRequest::AnswerPending(answer),
            Err(error) => StartedRequest::Answered(Box::new(Err(error))),
        })))
    }
}

pub(super) fn finished_with_frame(frame: Option<Frame>) -> RequestExecution {
    RequestExecution::Finished(Box::new(Ok(frame)))
}
