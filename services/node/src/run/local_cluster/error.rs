//! The reasons why a command for the local cluster fails.

use frontdesk_core::ids::InvalidId;
use frontdesk_desk::DeskError;
use frontdesk_store::postgres::PostgresOpenError;
use std::io;

#[derive(Debug, thiserror::Error)]
pub(crate) enum LocalClusterError {
    #[error("{0}")]
    Io(#[from] io::Error),
    #[error("cannot run {program}: install {package} ({source})")]
    Program { program: &'static str, package: &'static str, source: io::Error },
    #[error("{process} did not become ready: see {log}")]
    NotReady { process: String, log: String },
    #[error("{0} failed ({1})")]
    CommandFailed(String, std::process::ExitStatus),
    #[error("{0}")]
    Settings(String),
    #[error(transparent)]
    Store(#[from] PostgresOpenError),
    #[error(transparent)]
    Desk(#[from] DeskError),
    #[error("cannot read or write JSON: {0}")]
    Json(#[from] serde_json::Error),
    #[error(transparent)]
    Id(#[from] InvalidId),
}
