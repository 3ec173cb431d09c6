//! Waits for the reply to a command, without an allocation if the owner is in this process.

use frontdesk_conversation::CommandOutcome;
use frontdesk_rpc::ApiError;
use frontdesk_rpc::calls::finish_timer;
use frontdesk_telemetry::operations::OperationTimer;
use futures::future::{BoxFuture, FutureExt as _};
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;
use tokio::sync::oneshot;
use tokio::task::coop::unconstrained;
use tokio::time::{Sleep, sleep};

/// The reply to a command. Resolves when the command's events are durable or have definitely
/// failed.
pub struct CommandReplyFuture {
    source: ReplySource,
    deadline: ReplyDeadline,
    metrics_timer: Option<OperationTimer>,
}

/// The timer starts when the reply is first awaited, so a caller can still do without it.
enum ReplyDeadline {
    None,
    After(Duration),
    Running(Pin<Box<Sleep>>),
}

enum ReplySource {
    Channel(oneshot::Receiver<Result<CommandOutcome, ApiError>>),
    BoxedFuture(BoxFuture<'static, Result<CommandOutcome, ApiError>>),
}

impl CommandReplyFuture {
    /// Waits for the reply of an owner in this process. `Unavailable` if the sender is dropped.
    pub fn from_channel(
        reply_receiver: oneshot::Receiver<Result<CommandOutcome, ApiError>>,
    ) -> Self {
        Self {
            source: ReplySource::Channel(reply_receiver),
            deadline: ReplyDeadline::None,
            metrics_timer: None,
        }
    }

    /// Wraps any other future.
    pub fn from_future(
        reply_future: impl Future<Output = Result<CommandOutcome, ApiError>> + Send + 'static,
    ) -> Self {
        Self {
            source: ReplySource::BoxedFuture(reply_future.boxed()),
            deadline: ReplyDeadline::None,
            metrics_timer: None,
        }
    }

    /// The command is already on its way, so it may still take effect after the deadline.
    pub(crate) fn with_deadline(self, limit: Duration) -> Self {
        Self { deadline: ReplyDeadline::After(limit), ..self }
    }

    pub(crate) fn measured_by(self, metrics_timer: Option<OperationTimer>) -> Self {
        Self { metrics_timer, ..self }
    }

    /// For a caller that watches many replies with one timer of its own.
    pub fn remove_deadline(&mut self) {
        self.deadline = ReplyDeadline::None;
    }
}

impl ReplyDeadline {
    fn poll_end(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        if let Self::After(limit) = *self {
            *self = Self::Running(Box::pin(sleep(limit)));
        }
        let Self::Running(timer) = self else { return Poll::Pending };
        timer.poll_unpin(cx)
    }
}

impl Future for CommandReplyFuture {
    type Output = Result<CommandOutcome, ApiError>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        let reply = match &mut self.source {
            // Tokio would put off all ready replies after the 128th, and wake them in reverse order.
            ReplySource::Channel(answer) => unconstrained(answer).poll_unpin(cx).map(|answer| {
                answer.unwrap_or_else(|_| {
                    Err(ApiError::unavailable("the shard stopped before it answered"))
                })
            }),
            ReplySource::BoxedFuture(other) => other.poll_unpin(cx),
        };
        let reply = match reply {
            Poll::Ready(reply) => reply,
            Poll::Pending => {
                ready!(self.deadline.poll_end(cx));
                Err(ApiError::unavailable("sessions did not answer in time"))
            }
        };

        finish_timer(self.metrics_timer.take(), &reply);
        Poll::Ready(reply)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LIMIT: Duration = Duration::from_secs(10);

    #[tokio::test(start_paused = true)]
    async fn unanswered_command_ends_at_its_deadline_unless_that_was_removed() {
        let (_owner, reply) = oneshot::channel();
        let reply = CommandReplyFuture::from_channel(reply).with_deadline(LIMIT);
        assert!(reply.await.unwrap_err().is_retryable());

        let (_owner, reply) = oneshot::channel();
        let mut reply = CommandReplyFuture::from_channel(reply).with_deadline(LIMIT);
        reply.remove_deadline();
        assert!(tokio::time::timeout(2 * LIMIT, reply).await.is_err());
    }
}
