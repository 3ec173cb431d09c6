//! Why this role cannot answer now. All these errors are temporary: `sessions` reports a
//! rejected push as a gap, and other callers must try again.

use frontdesk_rpc::ApiError;

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub(crate) enum QueueingError {
    #[error("queueing is overloaded")]
    MailboxFull,
    #[error("queueing is stopping")]
    Stopping,
    #[error("the queues are still being rebuilt")]
    Rebuilding,
}

impl From<QueueingError> for ApiError {
    fn from(e: QueueingError) -> Self {
        Self::unavailable(e.to_string())
    }
}
