//! Errors of certificates.

use std::path::PathBuf;

#[derive(Debug, thiserror::Error)]
pub enum TlsError {
    #[error("{path}: {source}")]
    FileAccess {
        path: PathBuf,
        /// The error of reading or writing the file.
        source: std::io::Error,
    },
    /// The file has no usable content.
    #[error("{path}: {reason}")]
    InvalidContent {
        path: PathBuf,
        /// The problem, as part of the error message.
        reason: String,
    },
    /// The certificate and the key do not match, or the chain is unusable.
    #[error("cannot use the certificate and its key: {0}")]
    UnusableCertificate(String),
    /// Connections between processes require a certificate authority.
    #[error("connections between processes need a certificate authority: set `ca`")]
    NoAuthority,
    /// A local certificate authority could not be created.
    #[error("cannot create a certificate: {0}")]
    AuthorityCreation(String),
}
