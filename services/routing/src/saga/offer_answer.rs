//! Handles an agent's answer to an offer.

use super::{SagaReport, SagaRunner, report_with_summary};
use crate::metrics::{self, OfferResult};
use crate::routed_conversations::HeldCapacity;
use frontdesk_conversation::{
    Command, ConversationPhase, ConversationSummary, MAX_REASON_BYTES, Offer, OfferOutcome,
};
use frontdesk_core::ids::{AgentId, ConversationId, OfferId, SiteId};
use frontdesk_core::principal::Principal;
use frontdesk_core::rejection;
use frontdesk_rpc::ApiError;
use std::sync::Arc;

/// The operation's report, and the answer for the agent.
pub(crate) type ReportAndAnswer = (SagaReport, Result<(), ApiError>);

/// The state of the offer for the agent who answers it.
enum AgentOfferState {
    Open(Offer),
    /// The agent has the conversation.
    Accepted,
    /// The offer is over, because the agent declined or was too late.
    DeclinedOrExpired,
}

impl SagaRunner {
    /// Accepts an offer: confirms the reservation, then assigns the conversation. The opposite
    /// order could exceed the agent's capacity.
    pub(crate) async fn accept_offer(
        &self,
        principal: &Principal,
        conversation: ConversationId,
        offer: OfferId,
        is_known_offer: bool,
    ) -> ReportAndAnswer {
        let site = &principal.site;
        // The router's knowledge may be outdated, but presence and the conversation check each step.
        if is_known_offer && let Some(agent) = principal.agent_id() {
            return self.confirm_reservation_and_assign(site, conversation, agent, offer).await;
        }

        let (summary, agent, offer_state) =
            match self.read_offer_state(principal, conversation, offer).await {
                Ok(found) => found,
                Err(e) => return (SagaReport::default(), Err(e)),
            };
        match offer_state {
            AgentOfferState::Accepted => (report_with_summary(summary), Ok(())),
            AgentOfferState::Open(open) if self.now() < open.expires_at => {
                self.confirm_reservation_and_assign(site, conversation, agent, offer).await
            }
            _ => (report_with_summary(summary), Err(offer_ended_error())),
        }
    }

    /// Confirms the reservation for an open offer, then assigns the conversation.
    pub(super) async fn confirm_reservation_and_assign(
        &self,
        site: &SiteId,
        conversation: ConversationId,
        agent: AgentId,
        offer: OfferId,
    ) -> ReportAndAnswer {
        match self.confirm_reservation(site, agent, conversation).await {
            Ok(()) => self.assign_to_agent(conversation, agent, offer).await,
            Err(e) if e.is_retryable() => (SagaReport::new_unfinished(), Err(e)),
            Err(_) => self.withdraw_offer(conversation, agent, offer).await,
        }
    }

    async fn assign_to_agent(
        &self,
        conversation: ConversationId,
        agent: AgentId,
        offer: OfferId,
    ) -> ReportAndAnswer {
        let accept = Command::Accept { offer, agent };
        let (summary, answer) = self.apply_command_or_read(conversation, accept).await;
        let held = HeldCapacity { agent, slots: 0 };
        let Some(summary) = summary else {
            let report = SagaReport::new_unfinished().holding(held);
            return (report, answer);
        };

        match &summary.phase {
            ConversationPhase::Assigned { agent: assigned_agent, since }
                if assigned_agent.agent_id() == Some(agent) =>
            {
                metrics::count_offer_result(OfferResult::Accepted);
                metrics::record_time_to_assignment(since.since(summary.waiting_since));
                (report_with_summary(summary).holding(held), Ok(()))
            }
            // The offer is still open. It can be accepted again until it expires.
            ConversationPhase::Offered(open_offer) if open_offer.id == offer => {
                (report_with_summary(summary).holding(held), answer)
            }
            // The conversation was assigned and is already resolved, or changed before it could be
            // assigned.
            _ => (
                self.repair_conversation(conversation, summary.site.clone(), vec![agent]).await,
                answer,
            ),
        }
    }

    /// Withdraws the offer, because the reservation has expired and there is no capacity left.
    async fn withdraw_offer(
        &self,
        conversation: ConversationId,
        agent: AgentId,
        offer: OfferId,
    ) -> ReportAndAnswer {
        let ended = self.end_offer(conversation, agent, offer, OfferOutcome::Withdrawn, "").await;
        let report = ended.unwrap_or_else(|_| SagaReport::new_unfinished());
        metrics::count_offer_result(OfferResult::NoCapacity);
        (report, Err(ApiError::InvalidState(rejection::AGENT_FULL.into())))
    }

    /// Declines an offer. The conversation returns to its old place in the queue.
    pub(crate) async fn decline_offer(
        &self,
        principal: &Principal,
        conversation: ConversationId,
        offer: OfferId,
        reason: &str,
    ) -> ReportAndAnswer {
        if reason.len() > MAX_REASON_BYTES {
            let e = ApiError::InvalidArgument("the reason is longer than 200 bytes".into());
            return (SagaReport::default(), Err(e));
        }

        let (summary, agent, offer_state) =
            match self.read_offer_state(principal, conversation, offer).await {
                Ok(found) => found,
                Err(e) => return (SagaReport::default(), Err(e)),
            };
        match offer_state {
            AgentOfferState::DeclinedOrExpired => (report_with_summary(summary), Ok(())),
            AgentOfferState::Accepted => {
                let e = ApiError::InvalidState(rejection::ALREADY_ACCEPTED.into());
                (report_with_summary(summary), Err(e))
            }
            AgentOfferState::Open(_) => {
                metrics::count_offer_result(OfferResult::Declined);
                match self
                    .end_offer(conversation, agent, offer, OfferOutcome::Declined, reason)
                    .await
                {
                    Ok(report) => (report, Ok(())),
                    Err(e) => (SagaReport::new_unfinished(), Err(e)),
                }
            }
        }
    }

    /// Ends an offer. Then releases the capacity, unless the conversation still names the agent.
    async fn end_offer(
        &self,
        conversation: ConversationId,
        agent: AgentId,
        offer: OfferId,
        outcome: OfferOutcome,
        reason: &str,
    ) -> Result<SagaReport, ApiError> {
        let command = Command::EndOffer { offer, outcome, reason: reason.into() };
        let summary = self.apply_command(conversation, command).await?;
        let held = HeldCapacity { agent, slots: 0 };
        if summary.assigned_or_offered_agent() == Some(agent) {
            return Ok(report_with_summary(summary).holding(held));
        }
        Ok(self.release_failed_offer(summary, held).await)
    }

    /// Reads the conversation and the state of the offer for the caller.
    async fn read_offer_state(
        &self,
        principal: &Principal,
        conversation: ConversationId,
        offer: OfferId,
    ) -> Result<(Arc<ConversationSummary>, AgentId, AgentOfferState), ApiError> {
        let agent = principal
            .agent_id()
            .ok_or_else(|| ApiError::Forbidden("only agents may answer offers".into()))?;
        let summary = self.read_summary(conversation).await?;
        if summary.site != principal.site {
            return Err(ApiError::NotFound("conversation".into()));
        }

        let offer_state = match &summary.phase {
            ConversationPhase::Offered(open_offer)
                if open_offer.id == offer && open_offer.agent.id == principal.id =>
            {
                AgentOfferState::Open(open_offer.clone())
            }
            ConversationPhase::Assigned { agent: assigned_agent, .. }
                if assigned_agent.id == principal.id =>
            {
                AgentOfferState::Accepted
            }
            _ if summary.excluded_agents.contains(&agent) => AgentOfferState::DeclinedOrExpired,
            _ if may_see_conversation(&summary, principal) => return Err(offer_ended_error()),
            _ => return Err(ApiError::NotFound("conversation".into())),
        };
        Ok((summary, agent, offer_state))
    }
}

fn may_see_conversation(summary: &ConversationSummary, principal: &Principal) -> bool {
    let was_last_agent = summary.last_agent.as_ref().is_some_and(|agent| agent.id == principal.id);
    let is_named =
        summary.phase.assigned_or_offered_agent().is_some_and(|agent| agent.id == principal.id);
    principal.role.may_supervise() || was_last_agent || is_named
}

fn offer_ended_error() -> ApiError {
    ApiError::InvalidState(rejection::OFFER_ENDED.into())
}
