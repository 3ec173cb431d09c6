//! What roles need to know of a conversation, in both directions.

use super::command::{
    convert_list, offer_from_proto, offer_to_proto, string_map_from_proto, string_map_to_proto,
};
use super::customer::{customer_from_proto, customer_to_proto};
use super::envelope::{id_from_proto, id_to_proto};
use super::event::{
    parse_field, queued_reason_from_proto, queued_reason_to_proto, required_participant,
};
use super::skills_and_invitations::{skills_from_proto, skills_to_proto};
use super::tickets;
use super::{
    ConvertError, alarm, consent_and_erasure, participant_from_proto, participant_to_proto,
};
use crate::internal::{self, alarm_tracker, attention_request, conversation_summary};
use frontdesk_core::conversation::{
    AlarmTracker, AttentionRequest, AttentionRequestKind, ContactStatus, ConversationPhase,
    ConversationSummary, PendingTransfer, QueueArrival, QuickReplyHold, RaisedAlarmWithTime,
    VisitorConnection,
};
use frontdesk_core::ids::{AgentId, ConversationId, Seq};
use frontdesk_core::tickets::ConversationReference;
use frontdesk_core::time::Timestamp;

/// To the wire.
pub fn conversation_summary_to_proto(
    summary: &ConversationSummary,
) -> internal::ConversationSummary {
    let reserved_for = summary.reserved_for.as_ref();
    internal::ConversationSummary {
        id: id_to_proto(summary.id.as_bytes()),
        reference: summary.reference.as_u64(),
        site: summary.site.to_string(),
        visitor: Some(participant_to_proto(&summary.visitor)),
        phase: Some(phase_to_proto(&summary.phase)),
        queue: summary.queue.to_string(),
        waiting_since_ms: summary.waiting_since.as_millis(),
        arrival: Some(internal::QueueArrival {
            at_ms: summary.arrival.at.as_millis(),
            reason: queued_reason_to_proto(summary.arrival.reason).into(),
        }),
        contact_status: match summary.contact_status {
            ContactStatus::NotRequested => internal::ContactStatus::NotRequested,
            ContactStatus::Requested => internal::ContactStatus::Requested,
            ContactStatus::Provided => internal::ContactStatus::Provided,
        }
        .into(),
        alarm_tracker: Some(alarm_tracker_to_proto(&summary.alarm_tracker)),
        ticket: Some(tickets::ticket_state_to_proto(&summary.ticket)),
        extra_priority_minutes: summary.extra_priority_minutes,
        excluded_agent_ids: summary
            .excluded_agents
            .iter()
            .map(|agent| id_to_proto(agent.as_bytes()))
            .collect(),
        reserved_for: reserved_for.map(|(agent, _)| participant_to_proto(agent)),
        reserved_until_ms: reserved_for.map_or(0, |(_, until)| until.as_millis()),
        transfer_note: summary.transfer_note.as_deref().map(str::to_owned),
        transfer_skills: skills_to_proto(&summary.transfer_skills),
        guests: summary.guests.iter().map(participant_to_proto).collect(),
        attention_requests: summary
            .attention_requests
            .iter()
            .map(attention_request_to_proto)
            .collect(),
        last_agent: summary.last_agent.as_ref().map(participant_to_proto),
        tags: summary.tags.iter().map(ToString::to_string).collect(),
        attributes: string_map_to_proto(&summary.attributes),
        customer: summary.customer.as_deref().map(customer_to_proto),
        language: summary.language.to_string(),
        channel: summary.channel.as_deref().map(str::to_owned),
        consent: summary.consent.as_ref().map(consent_and_erasure::consent_to_proto),
        preview: summary.preview.to_string(),
        mail_address: summary.mail_address.as_deref().map(str::to_owned),
        is_address_proven: summary.is_address_proven,
        has_activities: summary.has_activities,
        started_at_ms: summary.started_at.as_millis(),
        last_event_at_ms: summary.last_event_at.as_millis(),
        head_seq: summary.head_seq.get(),
        public_head_seq: summary.public_head_seq.get(),
        visitor_read_seq: summary.visitor_read_seq.get(),
        agent_read_seq: summary.agent_read_seq.get(),
        erased: summary.erased,
    }
}

/// From the wire.
pub fn conversation_summary_from_proto(
    summary: internal::ConversationSummary,
) -> Result<ConversationSummary, ConvertError> {
    let invalid_field = ConvertError::InvalidField;
    let reserved_until = Timestamp::from_millis(summary.reserved_until_ms);
    let excluded = summary.excluded_agent_ids.iter();
    let excluded =
        excluded.map(|id| id_from_proto(id, AgentId::from_uuid, "summary.excluded_agent_ids"));
    Ok(ConversationSummary {
        id: id_from_proto(&summary.id, ConversationId::from_uuid, "summary.id")?,
        reference: ConversationReference::from_random_bits(summary.reference),
        site: parse_field(&summary.site, "summary.site")?,
        contact_status: match internal::ContactStatus::try_from(summary.contact_status) {
            Ok(internal::ContactStatus::NotRequested) => ContactStatus::NotRequested,
            Ok(internal::ContactStatus::Requested) => ContactStatus::Requested,
            Ok(internal::ContactStatus::Provided) => ContactStatus::Provided,
            Err(_) => return Err(invalid_field("summary.contact_status")),
        },
        excluded_agents: excluded.collect::<Result<_, _>>()?,
        visitor: required_participant(summary.visitor, "summary.visitor")?,
        phase: phase_from_proto(summary.phase.ok_or(invalid_field("summary.phase"))?)?,
        queue: parse_field(&summary.queue, "summary.queue")?,
        waiting_since: Timestamp::from_millis(summary.waiting_since_ms),
        arrival: queue_arrival_from_proto(
            summary.arrival.ok_or(invalid_field("summary.arrival"))?,
        )?,
        ticket: tickets::ticket_state_from_proto(summary.ticket.unwrap_or_default())?,
        alarm_tracker: alarm_tracker_from_proto(
            summary.alarm_tracker.ok_or(invalid_field("summary.alarm_tracker"))?,
        )?,
        extra_priority_minutes: summary.extra_priority_minutes,
        reserved_for: summary
            .reserved_for
            .map(participant_from_proto)
            .transpose()?
            .map(|agent| (agent, reserved_until)),
        transfer_note: summary.transfer_note.map(Into::into),
        transfer_skills: skills_from_proto(summary.transfer_skills)?,
        guests: convert_list(summary.guests, participant_from_proto)?,
        attention_requests: convert_list(summary.attention_requests, attention_request_from_proto)?,
        last_agent: summary.last_agent.map(participant_from_proto).transpose()?,
        tags: summary.tags.into_iter().map(Into::into).collect(),
        attributes: string_map_from_proto(summary.attributes),
        customer: summary.customer.map(customer_from_proto),
        language: summary.language.into(),
        channel: summary.channel.map(Into::into),
        consent: summary
            .consent
            .as_ref()
            .map(consent_and_erasure::consent_from_proto)
            .transpose()?,
        preview: summary.preview.into(),
        mail_address: summary.mail_address.map(Into::into),
        is_address_proven: summary.is_address_proven,
        has_activities: summary.has_activities,
        started_at: Timestamp::from_millis(summary.started_at_ms),
        last_event_at: Timestamp::from_millis(summary.last_event_at_ms),
        head_seq: Seq::new(summary.head_seq),
        public_head_seq: Seq::new(summary.public_head_seq),
        visitor_read_seq: Seq::new(summary.visitor_read_seq),
        agent_read_seq: Seq::new(summary.agent_read_seq),
        erased: summary.erased,
    })
}

fn phase_to_proto(phase: &ConversationPhase) -> conversation_summary::Phase {
    match phase {
        ConversationPhase::Waiting => conversation_summary::Phase::Waiting(true),
        ConversationPhase::Offered(offer) => conversation_summary::Phase::Offered(offer_to_proto(
            offer.id,
            &offer.agent,
            offer.expires_at,
        )),
        ConversationPhase::Assigned { agent, since } => {
            conversation_summary::Phase::Assigned(internal::Assignment {
                agent: Some(participant_to_proto(agent)),
                since_ms: since.as_millis(),
            })
        }
        ConversationPhase::Parked(parking) => {
            conversation_summary::Phase::Parked(tickets::parking_to_proto(parking))
        }
        ConversationPhase::Closed { at } => conversation_summary::Phase::ClosedAtMs(at.as_millis()),
    }
}

fn phase_from_proto(phase: conversation_summary::Phase) -> Result<ConversationPhase, ConvertError> {
    Ok(match phase {
        conversation_summary::Phase::Waiting(_) => ConversationPhase::Waiting,
        conversation_summary::Phase::Offered(offer) => {
            ConversationPhase::Offered(offer_from_proto(offer)?)
        }
        conversation_summary::Phase::Assigned(assigned) => ConversationPhase::Assigned {
            agent: required_participant(assigned.agent, "assigned.agent")?,
            since: Timestamp::from_millis(assigned.since_ms),
        },
        conversation_summary::Phase::Parked(parking) => {
            ConversationPhase::Parked(tickets::parking_from_proto(parking)?)
        }
        conversation_summary::Phase::ClosedAtMs(at) => {
            ConversationPhase::Closed { at: Timestamp::from_millis(at) }
        }
    })
}

fn queue_arrival_from_proto(arrival: internal::QueueArrival) -> Result<QueueArrival, ConvertError> {
    let reason = queued_reason_from_proto(arrival.reason())?;
    Ok(QueueArrival { at: Timestamp::from_millis(arrival.at_ms), reason })
}

fn attention_request_to_proto(request: &AttentionRequest) -> internal::AttentionRequest {
    let kind = match request.kind {
        AttentionRequestKind::Invitation => {
            attention_request::Event::InvitationSeq(request.seq.get())
        }
        AttentionRequestKind::Mention => attention_request::Event::MentionSeq(request.seq.get()),
    };
    internal::AttentionRequest {
        agent_id: id_to_proto(request.agent.as_bytes()),
        event: Some(kind),
    }
}

fn attention_request_from_proto(
    request: internal::AttentionRequest,
) -> Result<AttentionRequest, ConvertError> {
    let (kind, seq) = match request
        .event
        .ok_or(ConvertError::InvalidField("attention_request.event"))?
    {
        attention_request::Event::InvitationSeq(seq) => {
            (AttentionRequestKind::Invitation, Seq::new(seq))
        }
        attention_request::Event::MentionSeq(seq) => (AttentionRequestKind::Mention, Seq::new(seq)),
    };
    let agent = id_from_proto(&request.agent_id, AgentId::from_uuid, "attention_request.agent_id")?;
    Ok(AttentionRequest { agent, kind, seq })
}

fn alarm_tracker_to_proto(tracker: &AlarmTracker) -> internal::AlarmTracker {
    let raised = tracker.raised_alarms.iter().map(|raised| internal::RememberedAlarm {
        alarm: Some(alarm::raised_alarm_to_proto(&raised.alarm)),
        at_ms: raised.at.as_millis(),
    });
    internal::AlarmTracker {
        unanswered_since_ms: tracker.unanswered_since.map(Timestamp::as_millis),
        answered_at_ms: tracker.answered_at.map(Timestamp::as_millis),
        was_parked: tracker.was_parked,
        abandoned_at_ms: tracker.abandoned_at.map(Timestamp::as_millis),
        pending_transfer: tracker.pending_transfer.as_ref().map(|transfer| {
            internal::PendingTransfer {
                from_agent: Some(participant_to_proto(&transfer.from_agent)),
                from_queue: transfer.from_queue.to_string(),
                at_ms: transfer.at.as_millis(),
            }
        }),
        last_visitor_action_at_ms: tracker.last_visitor_action_at.as_millis(),
        was_served: tracker.was_served,
        raised_alarms: raised.collect(),
        quick_replies: tracker.quick_replies.map(|hold| match hold {
            QuickReplyHold::UntilVisitorActs => alarm_tracker::QuickReplies::UntilVisitorActs(true),
            QuickReplyHold::Until(end) => alarm_tracker::QuickReplies::UntilMs(end.as_millis()),
        }),
        flagged_by_rule: tracker.flagged_by_rule.as_deref().map(str::to_owned),
        visitor_connection: tracker.visitor_connection.map(|seen| match seen {
            VisitorConnection::Connected => alarm_tracker::VisitorConnection::Connected(true),
            VisitorConnection::Disconnected { since } => {
                alarm_tracker::VisitorConnection::DisconnectedSinceMs(since.as_millis())
            }
        }),
    }
}

fn alarm_tracker_from_proto(tracker: internal::AlarmTracker) -> Result<AlarmTracker, ConvertError> {
    Ok(AlarmTracker {
        unanswered_since: tracker.unanswered_since_ms.map(Timestamp::from_millis),
        answered_at: tracker.answered_at_ms.map(Timestamp::from_millis),
        was_parked: tracker.was_parked,
        abandoned_at: tracker.abandoned_at_ms.map(Timestamp::from_millis),
        pending_transfer: tracker.pending_transfer.map(pending_transfer_from_proto).transpose()?,
        last_visitor_action_at: Timestamp::from_millis(tracker.last_visitor_action_at_ms),
        was_served: tracker.was_served,
        raised_alarms: convert_list(tracker.raised_alarms, remembered_alarm_from_proto)?,
        quick_replies: tracker.quick_replies.map(|hold| match hold {
            alarm_tracker::QuickReplies::UntilVisitorActs(_) => QuickReplyHold::UntilVisitorActs,
            alarm_tracker::QuickReplies::UntilMs(end) => {
                QuickReplyHold::Until(Timestamp::from_millis(end))
            }
        }),
        flagged_by_rule: tracker.flagged_by_rule.map(Into::into),
        visitor_connection: tracker.visitor_connection.map(|seen| match seen {
            alarm_tracker::VisitorConnection::Connected(_) => VisitorConnection::Connected,
            alarm_tracker::VisitorConnection::DisconnectedSinceMs(at) => {
                VisitorConnection::Disconnected { since: Timestamp::from_millis(at) }
            }
        }),
    })
}

fn pending_transfer_from_proto(
    transfer: internal::PendingTransfer,
) -> Result<Box<PendingTransfer>, ConvertError> {
    let from_agent = required_participant(transfer.from_agent, "pending_transfer.from_agent")?;
    let from_queue = parse_field(&transfer.from_queue, "pending_transfer.from_queue")?;
    Ok(Box::new(PendingTransfer {
        from_agent,
        from_queue,
        at: Timestamp::from_millis(transfer.at_ms),
    }))
}

fn remembered_alarm_from_proto(
    raised: internal::RememberedAlarm,
) -> Result<RaisedAlarmWithTime, ConvertError> {
    let alarm = alarm::raised_alarm_from_proto(
        raised.alarm.ok_or(ConvertError::InvalidField("raised_alarms.alarm"))?,
    )?;
    Ok(RaisedAlarmWithTime { alarm, at: Timestamp::from_millis(raised.at_ms) })
}
