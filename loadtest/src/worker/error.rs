//! The reasons why a worker or one of its users fails.

use crate::scenario::ScenarioError;
use crate::site_setup::SiteSetupError;
use crate::test_accounts::TestAccountsError;
use frontdesk_client::{
    ClientSessionError, ConnectError, GatewayAddressError, RequestError, TokenError,
};

#[derive(Debug, thiserror::Error)]
pub enum WorkerError {
    #[error(transparent)]
    Scenario(#[from] ScenarioError),
    #[error(transparent)]
    Credentials(#[from] TestAccountsError),
    #[error(transparent)]
    Address(#[from] GatewayAddressError),
    #[error(transparent)]
    Token(#[from] TokenError),
    #[error(transparent)]
    Session(#[from] ClientSessionError),
    #[error(transparent)]
    Connect(#[from] ConnectError),
    #[error(transparent)]
    SiteSetup(#[from] SiteSetupError),
    #[error(transparent)]
    Ask(#[from] RequestError),
    #[error("a call failed: {0}")]
    Call(#[from] tonic::Status),
    #[error("system error of the load generator: {0}")]
    Measure(#[from] std::io::Error),
    #[error("internal error of the load generator: {0}")]
    Task(#[from] tokio::task::JoinError),
    #[error("protocol error between coordinator and worker: {0}")]
    Protocol(&'static str),
}
