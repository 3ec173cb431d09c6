//! Makes a conversation and the capacity reserved for it consistent, whatever happened before.

use super::{SagaReport, SagaRunner, build_agent_queue_limit, report_with_summary};
use crate::agent_views::has_active_reservation;
use crate::calls;
use crate::metrics::{self, OfferResult};
use crate::routed_conversations::HeldCapacity;
use frontdesk_conversation::{
    Command, ConversationPhase, ConversationSummary, Offer, OfferOutcome,
};
use frontdesk_core::ids::{AgentId, ConversationId, SiteId};
use frontdesk_core::time::Millis;
use frontdesk_presence_core::{AgentStatus, AgentView};
use frontdesk_rpc::ApiError;
use frontdesk_rpc::api::presence::ReserveRequest;
use std::sync::Arc;

/// Limit for confirming capacity that is reserved again.
const CONFIRM_TIMEOUT: Millis = Millis::from_secs(10);

/// How checking the agent has changed the conversation.
enum AgentRepairResult {
    /// Not at all.
    Unchanged,
    /// The agent does not have the conversation any more.
    AgentRemoved(Arc<ConversationSummary>),
    /// The agent did not answer the offer in time.
    OfferMissed(Arc<ConversationSummary>),
}

impl SagaRunner {
    /// Corrects the state of a conversation. Safe to repeat.
    ///
    /// - Ends expired offers.
    /// - Takes the conversation from an agent who is offline.
    /// - Reserves capacity again if the agent has the conversation without it.
    /// - Releases the capacity of all `agents_to_check` not named in the conversation.
    pub(crate) async fn repair_conversation(
        &self,
        conversation: ConversationId,
        site: SiteId,
        agents_to_check: Vec<AgentId>,
    ) -> SagaReport {
        match self.try_repair_conversation(conversation, &site, agents_to_check).await {
            Ok(report) => report,
            Err(e) => {
                tracing::debug!(%conversation, error = %e, "failed to repair assignment, retrying");
                SagaReport::new_unfinished()
            }
        }
    }

    async fn try_repair_conversation(
        &self,
        conversation: ConversationId,
        site: &SiteId,
        mut agents_to_check: Vec<AgentId>,
    ) -> Result<SagaReport, ApiError> {
        let mut summary = match self.read_summary(conversation).await {
            Err(ApiError::NotFound(_)) => {
                for agent in agents_to_check {
                    self.release_reservation(site, agent, conversation, Millis::ZERO).await?;
                }
                return Ok(SagaReport {
                    is_missing: true,
                    held_capacity: Some(None),
                    ..SagaReport::default()
                });
            }
            result => result?,
        };

        let mut missed_by = None;
        if let Some(agent) = summary.assigned_or_offered_agent() {
            agents_to_check.push(agent);
            match self.repair_agent_assignment(&summary, agent).await? {
                AgentRepairResult::Unchanged => {}
                AgentRepairResult::AgentRemoved(changed) => summary = changed,
                AgentRepairResult::OfferMissed(changed) => {
                    summary = changed;
                    missed_by = Some(agent);
                }
            }
        }
        let summary = self.remove_offline_guests(summary, &agents_to_check).await?;

        let wrap_up = self.wrap_up_time_after_resolve(&summary).await?;
        let holder = summary.assigned_or_offered_agent();
        for agent in agents_to_check.into_iter().filter(|agent| Some(*agent) != holder) {
            // Without the configuration the miss is not counted, but the capacity is still released.
            let away_after = if missed_by == Some(agent) {
                self.fetch_site_config(site).await.ok().and_then(|site| site.away_after_missed)
            } else {
                None
            };
            match away_after {
                Some(limit) => {
                    let presence = &self.deps.presence;
                    let call = || presence.record_missed_offer(site, agent, conversation, limit);
                    calls::propose_with_retries("presence.miss", call).await?
                }
                None => self.release_reservation(site, agent, conversation, wrap_up).await?,
            }
        }
        let held = holder.map(|agent| HeldCapacity { agent, slots: 0 });
        Ok(SagaReport { held_capacity: Some(held), ..report_with_summary(summary) })
    }

    /// Checks the agent named in the conversation.
    async fn repair_agent_assignment(
        &self,
        summary: &ConversationSummary,
        agent: AgentId,
    ) -> Result<AgentRepairResult, ApiError> {
        let site = &summary.site;
        let conversation = summary.id;
        let presence = &self.deps.presence;
        let view =
            calls::call_with_retries("presence.agent", || presence.find_agent(site, agent)).await?;
        let Some(view) = view.filter(|view| view.status != AgentStatus::Offline) else {
            return self.unassign_agent(summary, agent).await;
        };

        match &summary.phase {
            ConversationPhase::Offered(open) if open.has_expired(self.now()) => {
                self.end_expired_offer(summary, open).await
            }
            ConversationPhase::Assigned { .. } if !has_active_reservation(&view, conversation) => {
                self.restore_reservation(summary, &view).await
            }
            _ => Ok(AgentRepairResult::Unchanged),
        }
    }

    /// An offer that an outage has interrupted is withdrawn, so its agent may get it again at once.
    async fn end_expired_offer(
        &self,
        summary: &ConversationSummary,
        offer: &Offer,
    ) -> Result<AgentRepairResult, ApiError> {
        let config = self.fetch_site_config(&summary.site).await.ok();
        let queue = config.as_ref().and_then(|config| config.queue_or_default(&summary.queue));
        let timeout = queue.map_or(Millis::ZERO, |queue| queue.offer_timeout);
        let end_as = |outcome| {
            let command = Command::EndOffer { offer: offer.id, outcome, reason: Arc::from("") };
            self.apply_command(summary.id, command)
        };

        let now = self.now();
        if offer.is_missed(timeout, self.deps.clock.reachability_at(now), now) {
            metrics::count_offer_result(OfferResult::Expired);
            end_as(OfferOutcome::Expired).await.map(AgentRepairResult::OfferMissed)
        } else {
            metrics::count_offer_result(OfferResult::Withdrawn);
            end_as(OfferOutcome::Withdrawn).await.map(AgentRepairResult::AgentRemoved)
        }
    }

    /// Removes those of the `agents_to_check` who are guests and offline. Returns the conversation
    /// afterwards.
    async fn remove_offline_guests(
        &self,
        mut summary: Arc<ConversationSummary>,
        agents_to_check: &[AgentId],
    ) -> Result<Arc<ConversationSummary>, ApiError> {
        let presence = &self.deps.presence;
        for agent in agents_to_check {
            if summary.guests.iter().all(|guest| guest.agent_id() != Some(*agent)) {
                continue;
            }
            let call = || presence.find_agent(&summary.site, *agent);
            let view = calls::call_with_retries("presence.agent", call).await?;
            if view.is_none_or(|view| view.status == AgentStatus::Offline) {
                summary =
                    self.apply_command(summary.id, Command::AgentLost { agent: *agent }).await?;
            }
        }
        Ok(summary)
    }

    async fn unassign_agent(
        &self,
        summary: &ConversationSummary,
        agent: AgentId,
    ) -> Result<AgentRepairResult, ApiError> {
        if matches!(summary.phase, ConversationPhase::Offered(_)) {
            metrics::count_offer_result(OfferResult::Withdrawn);
        }
        let changed = self.apply_command(summary.id, Command::AgentLost { agent }).await?;
        Ok(AgentRepairResult::AgentRemoved(changed))
    }

    /// Reserves capacity again for an agent who has the conversation without it.
    ///
    /// If other conversations use all the capacity, this one returns to the queue, because no agent
    /// may exceed its capacity. An agent who is not online keeps the conversation, and the
    /// reservation is tried again later.
    async fn restore_reservation(
        &self,
        summary: &ConversationSummary,
        view: &AgentView,
    ) -> Result<AgentRepairResult, ApiError> {
        let site = &summary.site;
        let conversation = summary.id;
        match self.confirm_reservation(site, view.id, conversation).await {
            Err(ApiError::InvalidState(_) | ApiError::NotFound(_)) => {}
            result => return result.map(|()| AgentRepairResult::Unchanged),
        }

        let config = self.fetch_site_config(site).await?;
        let queue = config.find_queue(&summary.queue);
        let request = ReserveRequest {
            site: site.clone(),
            agent: view.id,
            conversation,
            slots: queue.map_or(1, |queue| queue.weight),
            expires_at: self.now() + CONFIRM_TIMEOUT,
            queue_claim: queue
                .and_then(|queue| build_agent_queue_limit(&queue.rules, &queue.id, view)),
        };

        match self.reserve_slots(request).await {
            Ok(()) => self
                .confirm_reservation(site, view.id, conversation)
                .await
                .map(|()| AgentRepairResult::Unchanged),
            Err(e) if e.is_retryable() => Err(e),
            Err(_) if view.is_online() => {
                tracing::warn!(
                    event = "routing.capacity_lost",
                    %conversation,
                    agent = %view.id,
                    "agent has too few free slots, returning conversation to the queue"
                );
                self.unassign_agent(summary, view.id).await
            }
            Err(_) => Ok(AgentRepairResult::Unchanged),
        }
    }

    /// The queue's wrap-up time if the conversation is resolved, otherwise zero. Presence grants it
    /// only to the agent who had the conversation.
    async fn wrap_up_time_after_resolve(
        &self,
        summary: &ConversationSummary,
    ) -> Result<Millis, ApiError> {
        if !matches!(summary.phase, ConversationPhase::Resolved { .. }) {
            return Ok(Millis::ZERO);
        }
        let config = self.fetch_site_config(&summary.site).await?;
        Ok(config.find_queue(&summary.queue).map_or(Millis::ZERO, |queue| queue.wrap_up))
    }
}
