//! Assigns a conversation as the staff asks. For a live one it reserves the assignee's capacity,
//! changes the agent, then releases the former agent's capacity.

use super::offer_answer::ReportAndAnswer;
use super::{SagaReport, SagaRunner, report_with_summary};
use crate::routed_conversations::HeldCapacity;
use frontdesk_conversation::{AssignRequest, Command, ConversationPhase, ConversationSummary};
use frontdesk_core::ids::{AgentId, ConversationId};
use frontdesk_core::rejection;
use frontdesk_core::time::Millis;
use frontdesk_presence_core::AgentQueueLimit;
use frontdesk_rpc::ApiError;
use frontdesk_rpc::api::presence::ReserveRequest;
use frontdesk_telemetry::metric_catalog;
use std::sync::Arc;

/// Limit for confirming the reservation.
const CONFIRM_TIMEOUT: Millis = Millis::from_secs(10);

impl SagaRunner {
    /// The reservation is confirmed before the agent changes; otherwise the assignee's capacity
    /// could be exceeded. Safe to repeat.
    pub(crate) async fn assign_conversation(
        &self,
        request: AssignRequest,
        conversation: ConversationId,
    ) -> ReportAndAnswer {
        let summary = match self.read_summary(conversation).await {
            Ok(summary) if summary.site == request.by.site => summary,
            Ok(_) => {
                return (SagaReport::default(), Err(ApiError::NotFound("conversation".into())));
            }
            Err(e) => return (SagaReport::default(), Err(e)),
        };
        let has_effect = request.check_against(&summary.phase, summary.assignee.as_ref());
        if has_effect != Ok(true) {
            return (report_with_summary(summary), has_effect.map(drop).map_err(ApiError::from));
        }

        let agent = AgentId::from_uuid(request.assignee.id);
        let is_live = summary.phase.is_live();
        let command = Command::Assign { request: Box::new(request), has_reservation: is_live };
        if !is_live {
            let answer = self.apply_command(conversation, command).await;
            return (SagaReport::default(), answer.map(drop));
        }
        if let Err(e) = self.reserve_assignee_capacity(&summary, agent).await {
            // The reservation may have succeeded nevertheless. `repair_conversation` releases it
            // if it is not needed.
            let report =
                self.repair_conversation(conversation, summary.site.clone(), vec![agent]).await;
            return (report, Err(e));
        }
        self.assign_with_reservation(summary, agent, command).await
    }

    async fn reserve_assignee_capacity(
        &self,
        summary: &ConversationSummary,
        agent: AgentId,
    ) -> Result<(), ApiError> {
        let config = self.fetch_site_config(&summary.site).await?;
        let queue = config.find_queue(&summary.queue);
        // The conversation counts towards the queue's limits, but only capacity stops the staff.
        let is_counted = queue.is_some_and(|queue| {
            queue.rules.max_per_agent.is_some() || queue.rules.max_active.is_some()
        });
        let claim = is_counted
            .then(|| AgentQueueLimit { queue: summary.queue.clone(), max_per_agent: None });
        let request = ReserveRequest {
            site: summary.site.clone(),
            agent,
            conversation: summary.id,
            slots: queue.map_or(1, |queue| queue.weight),
            expires_at: self.now() + CONFIRM_TIMEOUT,
            queue_claim: claim,
        };

        self.reserve_slots(request).await.map_err(|error| match error {
            ApiError::NotFound(_) => ApiError::InvalidState(rejection::AGENT_OFFLINE.into()),
            other => other,
        })?;
        self.confirm_reservation(&summary.site, agent, summary.id).await
    }

    async fn assign_with_reservation(
        &self,
        previous: Arc<ConversationSummary>,
        agent: AgentId,
        command: Command,
    ) -> ReportAndAnswer {
        let site = previous.site.clone();
        let conversation = previous.id;
        let (summary, answer) = self.apply_command_or_read(conversation, command).await;
        let held = HeldCapacity { agent, slots: 0 };
        let Some(summary) = summary else {
            return (SagaReport::new_unfinished().holding(held), answer);
        };

        // The offer may have been made to the assignee.
        let former_agent =
            previous.assigned_or_offered_agent().filter(|former_agent| *former_agent != agent);
        let agents_to_check: Vec<AgentId> = former_agent.into_iter().chain([agent]).collect();
        if !is_assigned_to(&summary, agent) {
            return (self.repair_conversation(conversation, site, agents_to_check).await, answer);
        }

        metric_catalog::ROUTING_TAKEN_OVER.increment(1);
        if let Some(former_agent) = former_agent
            && let Err(e) = self.release_former_agent_capacity(&previous, former_agent).await
        {
            tracing::debug!(
                %conversation,
                error = %e,
                "failed to release former agent's capacity, retrying"
            );
            return (self.repair_conversation(conversation, site, agents_to_check).await, Ok(()));
        }
        (report_with_summary(summary).holding(held), Ok(()))
    }

    /// Releases the former agent's capacity. An agent who had the conversation gets the queue's
    /// wrap-up time. One who only had an offer is free at once.
    async fn release_former_agent_capacity(
        &self,
        previous: &ConversationSummary,
        former_agent: AgentId,
    ) -> Result<(), ApiError> {
        let config = self.fetch_site_config(&previous.site).await?;
        let wrap_up =
            config.find_queue(&previous.queue).map_or(Millis::ZERO, |queue| queue.wrap_up);
        let was_assigned = matches!(previous.phase, ConversationPhase::Assigned { .. });
        let wrap_up = if was_assigned { wrap_up } else { Millis::ZERO };
        self.release_reservation(&previous.site, former_agent, previous.id, wrap_up).await
    }
}

fn is_assigned_to(summary: &ConversationSummary, agent: AgentId) -> bool {
    matches!(&summary.phase, ConversationPhase::Assigned { agent: assigned_agent, .. } if assigned_agent.agent_id() == Some(agent))
}
