//! The interface for requests between voters. A transport must not depend on the content of the
//! requests.

use async_trait::async_trait;
use frontdesk_rpc::api::voter::VoterId;
use std::time::Duration;

pub use frontdesk_proto::internal::call_voter_request::Kind as VoterRequestKind;

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct VoterAddress {
    pub id: VoterId,
    /// Its address, in the format that the transport expects.
    pub address: String,
}

#[derive(Debug, Clone)]
pub struct VoterRequest {
    pub kind: VoterRequestKind,
    /// Encoded. Transports must not interpret it.
    pub body: Vec<u8>,
}

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum RaftTransportError {
    /// There is currently no connection to this voter.
    #[error("voter {0} cannot be reached")]
    Unreachable(VoterId),
    /// No answer in time. The request may have been carried out.
    #[error("the voter did not answer within {0:?}")]
    Timeout(Duration),
    /// The voter could not handle the request.
    #[error("the voter rejected the request: {0}")]
    Rejected(String),
}

/// Carries requests between voters.
#[async_trait]
pub trait RaftTransport: Send + Sync + 'static {
    /// Sends a request and waits at most `deadline` for the answer. The request may still be
    /// carried out after the future is dropped.
    async fn call_voter(
        &self,
        peer: &VoterAddress,
        request: VoterRequest,
        deadline: Duration,
    ) -> Result<Vec<u8>, RaftTransportError>;
}
