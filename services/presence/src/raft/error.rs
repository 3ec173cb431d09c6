//! Errors of calls to the presence group.

use std::time::Duration;

/// Why a call to the group failed. A command that the state rejected is not an error, but a
/// `PresenceReply::Rejected`.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum GroupError {
    /// Too many proposals are in progress. Nothing was done.
    #[error("too many requests to the presence group are in progress")]
    Overloaded,
    /// No answer in time: there is no leader, no quorum, or a disk is slow. The command may have
    /// been carried out. Repeating it with the same request id is safe.
    #[error("the presence group did not answer within {0:?}")]
    Timeout(Duration),
    #[error("this voter of the presence group has stopped")]
    Stopped,
    /// Nothing was done. Another voter can answer.
    #[error("this voter of the presence group cannot write to its disk")]
    DiskFails,
    #[error("invalid settings of the presence group: {0}")]
    Settings(String),
    /// The files cannot be opened or are damaged.
    #[error("cannot use the files of the presence group: {0}")]
    Storage(String),
    /// The group's members cannot be changed now. Nothing was done.
    #[error("{0}")]
    Rejected(String),
    /// Another voter sent a malformed message.
    #[error("cannot decode a message of another voter: {0}")]
    Malformed(String),
}
