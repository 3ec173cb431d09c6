//! Makes an offer: reserves capacity, then offers the conversation to the agent.

use super::{RESERVE_MARGIN, SagaReport, SagaRunner, report_with_summary};
use crate::calls;
use crate::metrics::{self, OfferResult};
use crate::routed_conversations::HeldCapacity;
use frontdesk_conversation::agent_matching::AcceptanceMode;
use frontdesk_conversation::{Command, ConversationPhase, ConversationSummary};
use frontdesk_core::cluster::trace_context::TraceContext;
use frontdesk_core::ids::{ConversationId, OfferId, QueueId, SiteId};
use frontdesk_core::principal::Participant;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_presence_core::AgentQueueLimit;
use frontdesk_rpc::ApiError;
use frontdesk_rpc::api::presence::ReserveRequest;
use frontdesk_telemetry::traces::{self, Span, TraceSpanKind, TracedRole};
use std::sync::Arc;
use std::time::SystemTime;
use uuid::Uuid;

/// Pause after a decision that was rejected because its data was outdated. Without it the same
/// decision would follow at once.
const PAUSE_AFTER_REJECTION: Millis = Millis::from_secs(1);

/// An offer to make.
#[derive(Debug, Clone)]
pub(crate) struct OfferPlan {
    pub(crate) site: SiteId,
    pub(crate) conversation: ConversationId,
    /// The queue in which the conversation waits.
    pub(crate) queue: QueueId,
    /// The queue limit that the reservation counts towards.
    pub(crate) queue_limit: Option<AgentQueueLimit>,
    /// Whether the agent must accept the offer.
    pub(crate) acceptance: AcceptanceMode,
    /// The agent, and the number of capacity slots.
    pub(crate) held_capacity: HeldCapacity,
    /// The agent as named in events.
    pub(crate) participant: Participant,
    /// How long the agent may take to answer.
    pub(crate) answer_timeout: Millis,
    /// The recorded trace in which the conversation began to wait.
    pub(crate) waiting_trace: Option<Box<TraceContext>>,
}

const OFFER_SPAN_NAME: &str = "routing.offer";

impl SagaRunner {
    /// Reserves capacity and makes the offer.
    ///
    /// The offer continues the trace in which the conversation began to wait. If that is not
    /// recorded or not known, for example after a takeover, the offer may start a trace of its own.
    pub(crate) async fn make_offer(&self, plan: &OfferPlan) -> SagaReport {
        let started_at = SystemTime::now();
        let kind = TraceSpanKind::Internal;
        let span = match plan.waiting_trace.as_deref() {
            Some(&parent) => {
                Some(Span::new_child(TracedRole::Routing, OFFER_SPAN_NAME, kind, parent))
            }
            None => traces::begin_span(TracedRole::Routing, OFFER_SPAN_NAME, kind, None),
        };
        let trace = span.as_ref().map(Span::scope);
        let report = traces::run_in_trace_scope(trace, self.reserve_and_offer(plan)).await;

        let outcome = report.check_again_in.map_or(Ok(()), |_| Err("postponed"));
        let span = match (span, outcome) {
            (None, Err(_)) => {
                traces::begin_failed_span(TracedRole::Routing, OFFER_SPAN_NAME, kind, None)
            }
            (span, _) => span,
        };
        if let Some(mut span) = span {
            span.set_start_time(started_at);
            span.set_attribute("frontdesk.conversation.id", plan.conversation.to_string());
            span.set_attribute("frontdesk.agent.id", plan.held_capacity.agent.to_string());
            span.end_with_outcome(outcome);
        }
        SagaReport { trace, ..report }
    }

    async fn reserve_and_offer(&self, plan: &OfferPlan) -> SagaReport {
        let expires_at = self.now() + plan.answer_timeout;
        if let Err(e) = self.reserve_capacity(plan, expires_at + RESERVE_MARGIN).await {
            return self.build_failed_reservation_report(plan, &e).await;
        }

        let offer = OfferId::from_uuid(Uuid::now_v7());
        let command = Command::Offer { offer, agent: plan.participant.clone(), expires_at };
        let (summary, submitted) = self.apply_command_or_read(plan.conversation, command).await;
        let Some(summary) = summary else {
            metrics::count_offer_result(OfferResult::Unknown);
            return SagaReport::new_unfinished().holding(plan.held_capacity);
        };
        if is_offer_open(&summary, offer) {
            metrics::count_offer_result(OfferResult::Made);
            if plan.acceptance == AcceptanceMode::Auto {
                // If this is interrupted, the offer stays open like any other.
                let agent = plan.held_capacity.agent;
                let accepting = self.confirm_reservation_and_assign(
                    &plan.site,
                    plan.conversation,
                    agent,
                    offer,
                );
                return accepting.await.0;
            }
            return report_with_summary(summary).holding(plan.held_capacity);
        }

        let is_unknown = submitted.as_ref().is_err_and(ApiError::is_retryable);
        metrics::count_offer_result(if is_unknown {
            OfferResult::Unknown
        } else {
            OfferResult::NoLongerWaiting
        });
        if summary.assigned_or_offered_agent() == Some(plan.held_capacity.agent) {
            // The agent has already answered, so the capacity is in use.
            return report_with_summary(summary).holding(plan.held_capacity);
        }
        let report = self.release_failed_offer(summary, plan.held_capacity).await;
        SagaReport { matching_pause: Some(PAUSE_AFTER_REJECTION), ..report }
    }

    async fn reserve_capacity(&self, plan: &OfferPlan, until: Timestamp) -> Result<(), ApiError> {
        let request = ReserveRequest {
            site: plan.site.clone(),
            agent: plan.held_capacity.agent,
            conversation: plan.conversation,
            slots: plan.held_capacity.slots,
            expires_at: until,
            queue_claim: plan.queue_limit.clone(),
        };
        self.reserve_slots(request).await
    }

    async fn build_failed_reservation_report(&self, plan: &OfferPlan, e: &ApiError) -> SagaReport {
        if e.is_retryable() {
            // The reservation may have succeeded nevertheless.
            metrics::count_offer_result(OfferResult::Unknown);
            tracing::debug!(
                conversation = %plan.conversation,
                error = %e,
                "failed to reserve agent capacity, retrying"
            );
            return SagaReport::new_unfinished().holding(plan.held_capacity);
        }

        metrics::count_offer_result(OfferResult::NoCapacity);
        let presence = &self.deps.presence;
        let call = || presence.find_agent(&plan.site, plan.held_capacity.agent);
        // If the agent cannot be read, only the pause prevents an immediate repetition.
        let agent = calls::call_with_retries("presence.agent", call).await.ok().flatten();
        SagaReport {
            agent_view: agent.map(Arc::new),
            matching_pause: Some(PAUSE_AFTER_REJECTION),
            ..SagaReport::default()
        }
    }
}

fn is_offer_open(summary: &ConversationSummary, offer: OfferId) -> bool {
    matches!(&summary.phase, ConversationPhase::Offered(open) if open.id == offer)
}
