//! Sends requests to voters in other processes over gRPC.
//!
//! Each write to the log takes two requests for each follower, so the requests share the stream of
//! short calls (`shared_stream.rs` in `rpc`). Only snapshots and large appends travel alone.

use super::{RaftTransport, RaftTransportError, VoterAddress, VoterRequest};
use async_trait::async_trait;
use frontdesk_proto::internal::CallVoterRequest;
use frontdesk_rpc::ChannelPool;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

pub struct GrpcRaftTransport {
    channels: Arc<ChannelPool>,
}

impl GrpcRaftTransport {
    pub fn new(channels: Arc<ChannelPool>) -> Self {
        Self { channels }
    }
}

#[async_trait]
impl RaftTransport for GrpcRaftTransport {
    async fn call_voter(
        &self,
        peer: &VoterAddress,
        request: VoterRequest,
        deadline: Duration,
    ) -> Result<Vec<u8>, RaftTransportError> {
        let VoterRequest { kind, body } = request;
        let message = CallVoterRequest { kind: kind.into(), voter_id: peer.id, body: body.into() };
        let sent_at = Instant::now();

        match self.channels.send_request(&peer.address, message, deadline).await {
            Ok(answer) => Ok(answer.body.into()),
            // A slow voter and a lost one both count as unavailable, but Raft tells them apart.
            Err(_) if sent_at.elapsed() >= deadline => Err(RaftTransportError::Timeout(deadline)),
            Err(error) if error.is_retryable() => Err(RaftTransportError::Unreachable(peer.id)),
            Err(error) => Err(RaftTransportError::Rejected(error.to_string())),
        }
    }
}
