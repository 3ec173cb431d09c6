//! Sends commands to the presence group, so that each takes effect once even if it is repeated.

use super::voter::{PresenceProposal, Voter};
use crate::ApiError;
use frontdesk_presence_core::{PresenceAction, PresenceReply, RequestId};
use frontdesk_runtime::CallGatherer;
use frontdesk_telemetry::traces::current_trace_context;
use std::sync::Arc;
use std::time::Duration;
use uuid::Uuid;

/// A write to the log costs three voters about 3 ms of CPU, whatever its size.
const BUSY_PROPOSAL_INTERVAL: Duration = Duration::from_millis(100);
/// How long a change of a reservation may wait for its batch. A crowded batch takes two intervals.
pub const MAX_RESERVATION_BATCHING: Duration = BUSY_PROPOSAL_INTERVAL.saturating_mul(2);
/// Thousands of agents reconnect when a gateway dies, and each of them waits for the answer.
const BUSY_CONNECTION_INTERVAL: Duration = Duration::from_millis(25);

type ProposalGatherer = CallGatherer<PresenceProposal, PresenceReply, ApiError>;

/// Gives each action its request id, and gathers frequent actions while there are many.
pub struct ProposalSender {
    voter: Arc<dyn Voter>,
    reservations: ProposalGatherer,
    connections: ProposalGatherer,
}

impl ProposalSender {
    pub fn start(voter: Arc<dyn Voter>) -> Self {
        let reservations = start_gatherer(voter.clone(), BUSY_PROPOSAL_INTERVAL);
        let connections = start_gatherer(voter.clone(), BUSY_CONNECTION_INTERVAL);
        Self { voter, reservations, connections }
    }

    pub async fn propose_action(&self, action: PresenceAction) -> Result<PresenceReply, ApiError> {
        use PresenceAction::{Confirm, Connect, Disconnect, Release, Reserve, SetStatus};
        let request = RequestId::from_uuid(Uuid::now_v7());
        let gatherer = match action {
            Reserve { .. } | Confirm { .. } | Release { .. } => Some(&self.reservations),
            Connect { .. } | Disconnect { .. } | SetStatus { .. } => Some(&self.connections),
            _ => None,
        };
        let Some(gatherer) = gatherer.filter(|_| current_trace_context().is_none()) else {
            return self.voter.propose_action(request, action).await;
        };

        let reply = gatherer.call((request, action)).await;
        reply.ok_or_else(|| ApiError::unavailable("presence left a proposal unanswered"))?
    }
}

fn start_gatherer(voter: Arc<dyn Voter>, interval: Duration) -> ProposalGatherer {
    CallGatherer::start("presence.proposals", interval, move |proposals| {
        let voter = voter.clone();
        async move { voter.propose_actions(proposals).await }
    })
}
