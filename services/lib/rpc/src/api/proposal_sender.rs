//! Sends commands to the presence group, so that each takes effect once even if it is repeated.

use super::{PresenceProposal, Voter};
use crate::ApiError;
use frontdesk_core::presence::{PresenceAction, PresenceReply, RequestId};
use frontdesk_runtime::CallGatherer;
use frontdesk_telemetry::traces::current_trace_context;
use std::sync::Arc;
use std::time::Duration;
use uuid::Uuid;

/// A write to the log costs three voters about 3 ms of CPU, whatever its size.
const BUSY_PROPOSAL_INTERVAL: Duration = Duration::from_millis(100);

/// Gives each action its request id, and gathers the changes of reservations while there are many.
pub struct ProposalSender {
    voter: Arc<dyn Voter>,
    gatherer: CallGatherer<PresenceProposal, PresenceReply, ApiError>,
}

impl ProposalSender {
    pub fn start(voter: Arc<dyn Voter>) -> Self {
        let batch_voter = voter.clone();
        let propose = move |proposals| {
            let voter = batch_voter.clone();
            async move { voter.propose_actions(proposals).await }
        };
        let gatherer = CallGatherer::start("presence.proposals", BUSY_PROPOSAL_INTERVAL, propose);
        Self { voter, gatherer }
    }

    pub async fn propose_action(&self, action: PresenceAction) -> Result<PresenceReply, ApiError> {
        use PresenceAction::{Confirm, Release, Reserve};
        let request = RequestId::from_uuid(Uuid::now_v7());
        let is_frequent = matches!(action, Reserve { .. } | Confirm { .. } | Release { .. });
        if !is_frequent || current_trace_context().is_some() {
            return self.voter.propose_action(request, action).await;
        }
        let reply = self.gatherer.call((request, action)).await;
        reply.ok_or_else(|| ApiError::unavailable("presence left a proposal unanswered"))?
    }
}
