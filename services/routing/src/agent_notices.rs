//! Derives what an agent must be told about offers and assignments from the change of a
//! conversation. It does not matter who made the change, so no notice is missing after a crash of
//! the process that made it. Notices may still be lost: a client that connects lists its offers and
//! conversations.

use crate::agent_views::AgentViews;
use frontdesk_bus::{Bus, PublishOutcome};
use frontdesk_conversation::{ConversationPhase, ConversationSummary, Offer};
use frontdesk_conversation_proto::build_offer_push;
use frontdesk_core::ids::{AgentId, ConversationId, SiteId};
use frontdesk_core::principal::ParticipantKind;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_proto::convert::trace_context_to_proto;
use frontdesk_proto::internal::{AgentNotice, Delivery, DeliveryBatch, delivery::Kind};
use frontdesk_proto::v1::{self, server_frame::Frame};
use frontdesk_telemetry::metric_catalog;
use frontdesk_telemetry::traces::{self, TraceSpanKind};
use prost::Message as _;

/// If an assignment is older than this when routing first sees it, the agent has already been
/// notified.
const MAX_UNNOTIFIED_ASSIGNMENT_AGE: Millis = Millis::from_secs(60);

/// A notice for all connections of one agent.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct RoutingNotice {
    pub(crate) site: SiteId,
    pub(crate) agent: AgentId,
    pub(crate) frame: Option<Frame>,
    /// The agent's connections must subscribe to this conversation.
    pub(crate) assigned_conversation: Option<ConversationId>,
}

/// Returns the notices for a conversation that changed from `previous_phase` to `summary`.
/// `previous_phase` is `None` if the conversation was unknown.
pub(crate) fn notices_for_change(
    previous_phase: Option<&ConversationPhase>,
    summary: &ConversationSummary,
    now: Timestamp,
) -> Vec<RoutingNotice> {
    let mut notices = Vec::new();
    let previous_offer = previous_phase.and_then(find_offer_in_phase);
    let current_offer = find_offer_in_phase(&summary.phase);
    let is_same = previous_offer
        .zip(current_offer)
        .is_some_and(|(previous_offer, current_offer)| previous_offer.id == current_offer.id);
    if let Some(previous_offer) = previous_offer.filter(|_| !is_same) {
        notices.extend(offer_removed_notice(previous_offer, summary, now));
    }
    if let Some(current_offer) =
        current_offer.filter(|current_offer| !is_same && !current_offer.has_expired(now))
    {
        let frame = Frame::Offer(build_offer_push(summary, current_offer));
        notices.extend(
            current_offer.agent.agent_id().map(|agent| build_frame_notice(summary, agent, frame)),
        );
    }
    notices.extend(build_new_assignment_notice(previous_phase, summary, now));
    notices
}

pub(crate) fn find_offer_in_phase(phase: &ConversationPhase) -> Option<&Offer> {
    match phase {
        ConversationPhase::Offered(offer) => Some(offer),
        _ => None,
    }
}

fn build_frame_notice(
    summary: &ConversationSummary,
    agent: AgentId,
    frame: Frame,
) -> RoutingNotice {
    RoutingNotice {
        site: summary.site.clone(),
        agent,
        frame: Some(frame),
        assigned_conversation: None,
    }
}

fn offer_removed_notice(
    offer: &Offer,
    summary: &ConversationSummary,
    now: Timestamp,
) -> Option<RoutingNotice> {
    let agent = offer.agent.agent_id()?;
    let is_accepted = matches!(&summary.phase, ConversationPhase::Assigned { agent: assigned_agent, .. } if assigned_agent.id == offer.agent.id);
    let outcome = if is_accepted {
        v1::OfferOutcome::Unspecified
    } else if summary.excluded_agents.last() != Some(&agent) {
        v1::OfferOutcome::Withdrawn
    } else if !offer.has_expired(now) {
        v1::OfferOutcome::Declined
    } else {
        v1::OfferOutcome::Expired
    };

    let push = v1::OfferRemovedPush {
        offer_id: offer.id.to_string(),
        conversation_id: summary.id.to_string(),
        outcome: outcome.into(),
    };
    Some(build_frame_notice(summary, agent, Frame::OfferRemoved(push)))
}

fn build_new_assignment_notice(
    previous_phase: Option<&ConversationPhase>,
    summary: &ConversationSummary,
    now: Timestamp,
) -> Option<RoutingNotice> {
    let push = || Frame::Assignment(v1::AssignmentPush { conversation_id: summary.id.to_string() });
    if summary.phase == ConversationPhase::Inbox {
        return Some(build_frame_notice(summary, summary.assignee_id()?, push()));
    }
    let ConversationPhase::Assigned { agent, since } = &summary.phase else {
        return None;
    };

    let is_known = match previous_phase {
        Some(ConversationPhase::Assigned { agent: previous_agent, .. }) => {
            previous_agent.id == agent.id
        }
        Some(_) => false,
        None => now.since(*since) > MAX_UNNOTIFIED_ASSIGNMENT_AGE,
    };

    // A bot waits for offers, and the staff assigns without one.
    let offer = previous_phase.and_then(find_offer_in_phase);
    let needs_push =
        agent.kind == ParticipantKind::Bot && offer.is_none_or(|offer| offer.agent.id != agent.id);
    let agent = agent.agent_id().filter(|_| !is_known)?;
    Some(RoutingNotice {
        site: summary.site.clone(),
        agent,
        frame: needs_push.then(push),
        assigned_conversation: Some(summary.id),
    })
}

/// Publishes to every gateway that the agent is connected to.
pub(crate) fn publish_notice(bus: &dyn Bus, agent_views: &AgentViews, notice: RoutingNotice) {
    let frame = notice.frame.map(|frame| v1::ServerFrame { id: 0, frame: Some(frame) });
    let assigned = notice.assigned_conversation.map(|c| c.as_bytes().to_vec()).unwrap_or_default();
    let frame = frame.map(|f| f.encode_to_vec()).unwrap_or_default();
    publish_frame_to_agent(bus, agent_views, &notice.site, notice.agent, frame, assigned);
}

/// Publishes to every gateway that the agent is connected to.
pub(crate) fn publish_frame_to_agent(
    bus: &dyn Bus,
    agent_views: &AgentViews,
    site: &SiteId,
    agent: AgentId,
    frame: Vec<u8>,
    assigned_conversation_id: Vec<u8>,
) {
    let span = traces::begin_child_span("bus.publish", TraceSpanKind::Producer);
    let delivery = AgentNotice {
        site: site.to_string(),
        agent_id: agent.as_bytes().to_vec().into(),
        encoded_frame: frame.into(),
        assigned_conversation_id: assigned_conversation_id.into(),
        trace: span.as_ref().map(|span| trace_context_to_proto(span.context())),
    };
    let deliveries = vec![Delivery { kind: Some(Kind::AgentNotice(delivery)) }];
    let payload: bytes::Bytes =
        DeliveryBatch { deliveries, published_at_ms: 0 }.encode_to_vec().into();
    for gateway in agent_views.connected_gateways(site, agent) {
        if bus.publish_to_gateway(&gateway, payload.clone()) != PublishOutcome::Accepted {
            metric_catalog::ROUTING_NOTICES_DROPPED.increment(1);
        }
    }
}
