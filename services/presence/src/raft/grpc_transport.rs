//! Sends requests to voters in other processes over gRPC.

use super::{
    RaftTransport, RaftTransportError, VoterAddress, VoterRequest, raft_call_trace_labels,
};
use async_trait::async_trait;
use frontdesk_proto::internal::CallVoterRequest;
use frontdesk_proto::internal::raft_service_client::RaftServiceClient;
use frontdesk_rpc::{ChannelPool, send_traced_call};
use std::sync::Arc;
use std::time::Duration;
use tonic::Code;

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
        let channel = self.channels.channel_to(&peer.address);
        let channel = channel.map_err(|e| RaftTransportError::Rejected(e.to_string()))?;
        let kind = request.kind;
        let message =
            CallVoterRequest { kind: kind.into(), voter_id: peer.id, body: request.body.into() };
        let mut client = RaftServiceClient::new(channel)
            .max_decoding_message_size(usize::MAX)
            .max_encoding_message_size(usize::MAX);
        let send = |request| async move { client.call_voter(request).await };
        match send_traced_call(raft_call_trace_labels(kind), message, deadline, send).await {
            Ok(answer) => Ok(answer.body.into()),
            Err(status) => Err(match status.code() {
                Code::InvalidArgument | Code::FailedPrecondition | Code::Unimplemented => {
                    RaftTransportError::Rejected(status.message().to_owned())
                }
                Code::DeadlineExceeded => RaftTransportError::Timeout(deadline),
                _ => RaftTransportError::Unreachable(peer.id),
            }),
        }
    }
}
