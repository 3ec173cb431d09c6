//! The reasons for which a conversation rejects a command.

use crate::size_limits::SizeExceeded;

/// Why a command was rejected. Nothing was changed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum CommandError {
    /// The conversation does not exist, or the caller may not know of it.
    #[error("no such conversation")]
    NotFound,
    /// The caller may read the conversation, but may not do this.
    #[error("{0}")]
    Forbidden(&'static str),
    /// The input is malformed.
    #[error("{0}")]
    Invalid(&'static str),
    /// A text or a list of the input exceeds its limit.
    #[error(transparent)]
    TooLarge(#[from] SizeExceeded),
    /// Not allowed in the current state.
    #[error("{0}")]
    InvalidState(&'static str),
    /// An earlier message of the sender is still missing. The sender may retry.
    #[error("{0}")]
    OutOfOrder(&'static str),
}
