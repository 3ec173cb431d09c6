//! The reasons why a command of `frontdesk ctl` fails.

use crate::ctl::sign_in::SignInError;
use crate::settings::SettingsError;
use frontdesk_client::{ConnectError, GatewayAddressError};
use frontdesk_core::ids::InvalidId;
use frontdesk_desk_store::sqlite::backup::BackupError;
use frontdesk_rpc::ApiError;
use frontdesk_rpc::tls::TlsError;
use tonic::Status;

#[derive(Debug, thiserror::Error)]
pub(crate) enum CtlError {
    #[error(transparent)]
    SignIn(#[from] SignInError),
    #[error(transparent)]
    Address(#[from] GatewayAddressError),
    #[error(transparent)]
    Open(#[from] ConnectError),
    #[error("{}", .0.message())]
    Rejected(#[from] Status),
    #[error("cannot print as JSON: {0}")]
    Json(#[from] serde_json::Error),
    #[error(transparent)]
    Settings(#[from] SettingsError),
    #[error("cluster.tls: {0}")]
    Tls(#[from] TlsError),
    #[error(transparent)]
    Api(#[from] ApiError),
    #[error(transparent)]
    Id(#[from] InvalidId),
    #[error(transparent)]
    Backup(#[from] BackupError),
    #[error(transparent)]
    Ownership(#[from] frontdesk_wiring::OwnershipError),
    #[error("{0}")]
    Usage(String),
    #[error("the test failed: {0}")]
    FailedTest(String),
    /// This command needs a data folder, which a cluster does not have.
    #[error("{0}")]
    Cluster(String),
    #[error("cannot reach {address}: {cause}")]
    Unreachable { address: String, cause: String },
    #[error("{address} rejected the request: {answer}")]
    Denied { address: String, answer: String },
    #[error("{file}: {source}")]
    File { file: String, source: std::io::Error },
    /// The problems and their positions have already been printed.
    #[error("{file} was rejected and nothing was changed; problems found: {problems}")]
    Document { file: String, problems: usize },
}

impl CtlError {
    /// Whether the command was used incorrectly.
    pub(crate) fn is_usage_error(&self) -> bool {
        match self {
            Self::Backup(error) => error.is_usage_error(),
            Self::Cluster(_) => true,
            _ => false,
        }
    }
}
