//! The ways in which a store of uploaded files can fail.

/// Why a file could not be stored or read.
#[derive(Debug, thiserror::Error)]
pub enum AttachmentError {
    /// The store is unreachable or full. Try again.
    #[error("attachment store unavailable: {0}")]
    Unavailable(#[from] std::io::Error),
    /// The content of an `IncomingFile` ended with an error. The store is not at fault.
    #[error("the upload was interrupted")]
    Interrupted,
}
