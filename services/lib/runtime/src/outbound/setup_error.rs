//! The reasons for which a process cannot build its HTTP clients.

use super::trusted_certificates::CertificateFileError;

#[derive(Debug, thiserror::Error)]
pub enum ClientSetupError {
    #[error(transparent)]
    Certificates(#[from] CertificateFileError),
    #[error("{0} must look like http://proxy:3128")]
    InvalidProxy(&'static str),
    #[error(transparent)]
    Library(#[from] reqwest::Error),
}
