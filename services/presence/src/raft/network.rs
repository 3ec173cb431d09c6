//! Connects the consensus library to a `RaftTransport`.

use super::encoding::{decode_json, encode_json, encode_snapshot};
use super::storage::ElectionPause;
use super::transport::{
    RaftTransport, RaftTransportError, VoterAddress, VoterRequest, VoterRequestKind,
};
use super::types::{RaftSnapshot, SnapshotBytes, TypeConfig, Vote};
use frontdesk_telemetry::WorkCause;
use futures::FutureExt;
use openraft::errors::{
    NetworkError, RPCError, ReplicationClosed, StreamingError, Timeout, Unreachable,
};
use openraft::network::RPCOption;
use openraft::raft::{
    AppendEntriesRequest, AppendResult, SnapshotResponse, StreamAppendResult,
    TransferLeaderRequest, TransferLeaderResponse, VoteRequest, VoteResponse,
};
use openraft::{BasicNode, OptionalSend, RPCTypes, RaftNetworkFactory, RaftNetworkV2};
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// For requests that the other voter answers only after a write to its disk. The library suggests
/// the heartbeat interval or the election timeout, which a slow disk would miss each time. Waiting
/// longer delays no failover, because heartbeats and new elections do not wait for these requests.
const DISK_WRITE_DEADLINE: Duration = Duration::from_secs(3);

/// Creates connections to the other voters.
pub(crate) struct VoterConnector {
    pub(crate) own_id: u64,
    pub(crate) transport: Arc<dyn RaftTransport>,
    pub(crate) election_pause: ElectionPause,
}

impl RaftNetworkFactory<TypeConfig> for VoterConnector {
    type Network = VoterConnection;

    async fn new_client(&mut self, target: u64, node: &BasicNode) -> VoterConnection {
        VoterConnection {
            own_id: self.own_id,
            peer: VoterAddress { id: target, address: node.addr.clone() },
            transport: self.transport.clone(),
            election_pause: self.election_pause.clone(),
        }
    }
}

/// The connection to one other voter.
pub(crate) struct VoterConnection {
    own_id: u64,
    peer: VoterAddress,
    transport: Arc<dyn RaftTransport>,
    election_pause: ElectionPause,
}

impl VoterConnection {
    async fn call_voter<Q: Serialize, A: DeserializeOwned>(
        &self,
        kind: VoterRequestKind,
        request: &Q,
        deadline: Duration,
    ) -> Result<A, RPCError<TypeConfig>> {
        let body = encode_json(request).map_err(|e| RPCError::Network(NetworkError::new(&e)))?;
        let answer = self.send_request(kind, body, deadline).await?;
        decode_json(&answer).map_err(|e| RPCError::Network(NetworkError::new(&e)))
    }

    async fn send_request(
        &self,
        kind: VoterRequestKind,
        body: Vec<u8>,
        deadline: Duration,
    ) -> Result<Vec<u8>, RPCError<TypeConfig>> {
        let request = VoterRequest { kind, body };
        self.transport.call_voter(&self.peer, request, deadline).await.map_err(|e| match e {
            RaftTransportError::Timeout(timeout) => RPCError::Timeout(Timeout {
                action: openraft_rpc_type(kind),
                id: self.own_id,
                target: self.peer.id,
                timeout,
            }),
            // The library retries both errors with growing delays.
            RaftTransportError::Unreachable(_) | RaftTransportError::Rejected(_) => {
                RPCError::Unreachable(Unreachable::new(&e))
            }
        })
    }
}

fn openraft_rpc_type(kind: VoterRequestKind) -> RPCTypes {
    match kind {
        VoterRequestKind::Vote | VoterRequestKind::PreVote => RPCTypes::Vote,
        VoterRequestKind::Snapshot => RPCTypes::InstallSnapshot,
        VoterRequestKind::TransferLeader => RPCTypes::TransferLeader,
        _ => RPCTypes::AppendEntries,
    }
}

impl RaftNetworkV2<TypeConfig> for VoterConnection {
    type SnapshotData = SnapshotBytes;

    async fn append_entries(
        &mut self,
        rpc: AppendEntriesRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<AppendResult<TypeConfig>, RPCError<TypeConfig>> {
        // A request without entries is a heartbeat, or the notice of a commit that replaces one.
        let cause = WorkCause::periodic_if(rpc.entries.is_empty());
        let deadline = if rpc.entries.is_empty() { option.hard_ttl() } else { DISK_WRITE_DEADLINE };
        let call = self.call_voter(VoterRequestKind::AppendEntries, &rpc, deadline);
        let answer: StreamAppendResult<TypeConfig> = cause.apply_to(call).await?;
        Ok(answer.map_err(Into::into))
    }

    async fn vote(
        &mut self,
        rpc: VoteRequest<TypeConfig>,
        _option: RPCOption,
    ) -> Result<VoteResponse<TypeConfig>, RPCError<TypeConfig>> {
        self.call_voter(VoterRequestKind::Vote, &rpc, DISK_WRITE_DEADLINE).await
    }

    async fn pre_vote(
        &mut self,
        rpc: VoteRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<VoteResponse<TypeConfig>, RPCError<TypeConfig>> {
        // An election begins only after a quorum has granted this request. The library asks again
        // after each election timeout.
        if self.election_pause.is_paused(Instant::now()) {
            let reason = std::io::Error::other("the previous election may still be running");
            return Err(RPCError::Network(NetworkError::new(&reason)));
        }
        self.call_voter(VoterRequestKind::PreVote, &rpc, option.hard_ttl()).await
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: RaftSnapshot,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        option: RPCOption,
    ) -> Result<SnapshotResponse<TypeConfig>, StreamingError<TypeConfig>> {
        let body = encode_snapshot(&vote, &snapshot)
            .map_err(|e| StreamingError::Network(NetworkError::new(&e)))?;
        let answer = self.send_request(VoterRequestKind::Snapshot, body, option.hard_ttl()).fuse();
        tokio::select! {
            closed = cancel => Err(StreamingError::Closed(closed)),
            answer = answer => {
                decode_json(&answer?).map_err(|e| StreamingError::Network(NetworkError::new(&e)))
            }
        }
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<TransferLeaderResponse<TypeConfig>, RPCError<TypeConfig>> {
        self.call_voter(VoterRequestKind::TransferLeader, &request, option.hard_ttl()).await
    }
}
