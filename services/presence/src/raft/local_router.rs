//! Passes requests between voters in the same process.

use super::{PresenceGroup, RaftTransport, RaftTransportError, VoterAddress, VoterRequest};
use async_trait::async_trait;
use frontdesk_rpc::api::voter::VoterId;
use parking_lot::Mutex;
use std::collections::HashMap;
use std::time::Duration;

/// A transport for voters in this process. A group of one voter uses it without adding any.
#[derive(Default)]
pub struct LocalRouter {
    voters: Mutex<HashMap<VoterId, PresenceGroup>>,
}

impl LocalRouter {
    /// Makes a voter reachable. The voter and its transport refer to each other, so call
    /// `remove_voter` when the voter stops.
    pub fn add_voter(&self, group: PresenceGroup) {
        self.voters.lock().insert(group.id(), group);
    }

    /// Makes a voter unreachable and returns it.
    pub fn remove_voter(&self, id: VoterId) -> Option<PresenceGroup> {
        self.voters.lock().remove(&id)
    }
}

#[async_trait]
impl RaftTransport for LocalRouter {
    async fn call_voter(
        &self,
        peer: &VoterAddress,
        request: VoterRequest,
        deadline: Duration,
    ) -> Result<Vec<u8>, RaftTransportError> {
        let group = self.voters.lock().get(&peer.id).cloned();
        let group = group.ok_or(RaftTransportError::Unreachable(peer.id))?;
        match tokio::time::timeout(deadline, group.handle_voter_request(request)).await {
            Ok(answer) => answer.map_err(|e| RaftTransportError::Rejected(e.to_string())),
            Err(_) => Err(RaftTransportError::Timeout(deadline)),
        }
    }
}
