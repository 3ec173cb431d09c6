//! Events: what the journal holds.

use super::activity::{activity_from_proto, activity_to_proto};
use super::alarm;
use super::channels::{self, origin_from_proto, origin_to_proto};
use super::consent::{consent_from_proto, consent_to_proto};
use super::customer::{customer_from_proto, customer_to_proto};
use super::enums::{WireEnum as _, required_enum};
use super::fast_encoding::encode_event_into;
use super::intent::{intent_from_proto, intent_to_proto};
use super::rules;
use super::scheduled_reply::{scheduled_reply_from_proto, scheduled_reply_to_proto};
use super::skills_and_invitations::{skills_from_proto, skills_to_proto};
use super::tickets;
use super::{
    ConvertError, participant_from_proto, participant_to_proto, string_map_from_proto,
    string_map_to_proto, timestamp_from_proto, timestamp_to_proto,
};
use crate::protobuf_time;
use crate::v1::{self, event::Body as ProtoEventBody};
use bytes::{Bytes, BytesMut};
use frontdesk_core::conversation::{Attachment, ContactDetails, Event, EventBody};
use frontdesk_core::ids::Seq;
use frontdesk_core::principal::Participant;
use prost::Message as _;
use std::str::FromStr;

/// Encodes an event as `frontdesk.v1.Event`.
pub fn encode_event(event: &Event) -> Bytes {
    let mut bytes = BytesMut::new();
    encode_event_into(event, &mut bytes);
    bytes.freeze()
}

/// The visitor's copy of an encoded event, if it differs. Discards and spam look like other
/// resolves, so that a spammer cannot probe the rules.
pub fn disguise_outcome(encoded_event: &[u8]) -> Option<Bytes> {
    // The outcome is the last byte of its event, so other events need no decoding.
    let shown = match v1::Outcome::try_from(i32::from(*encoded_event.last()?)) {
        Ok(v1::Outcome::Discarded) => v1::Outcome::ByRule,
        Ok(v1::Outcome::Spam) => v1::Outcome::ClosedWithoutReply,
        _ => return None,
    };

    let mut event = v1::Event::decode(encoded_event).ok()?;
    let Some(ProtoEventBody::Resolved(resolved)) = &mut event.body else { return None };
    resolved.set_outcome(shown);
    Some(event.encode_to_vec().into())
}

/// Decodes what `encode_event` gave; `previous_public_seq` is stored beside it.
pub fn decode_event(bytes: &[u8], previous_public_seq: Seq) -> Result<Event, ConvertError> {
    event_from_proto(v1::Event::decode(bytes)?, previous_public_seq)
}

/// To the wire.
pub fn event_to_proto(event: &Event) -> v1::Event {
    v1::Event {
        conversation_id: event.conversation.to_string(),
        seq: event.seq.get(),
        at: Some(timestamp_to_proto(event.at)),
        audience: event.body.audience().to_proto().into(),
        by: Some(participant_to_proto(&event.by)),
        body: Some(event_body_to_proto(&event.body)),
    }
}

/// From the wire.
pub fn event_from_proto(event: v1::Event, previous_public_seq: Seq) -> Result<Event, ConvertError> {
    #[cfg(feature = "next-format")]
    let event = super::next_format::restore_made_up_body(event);
    let audience = event.audience();
    let body = event.body.ok_or(ConvertError::InvalidField("event.body"))?;
    Ok(Event {
        conversation: parse_field(&event.conversation_id, "event.conversation_id")?,
        seq: Seq::new(event.seq),
        previous_public_seq,
        at: required_timestamp(event.at.as_ref(), "event.at")?,
        by: required_participant(event.by, "event.by")?,
        body: event_body_from_proto(body, audience)?,
    })
}

fn event_body_to_proto(body: &EventBody) -> ProtoEventBody {
    match body {
        EventBody::Started {
            site,
            reference,
            attributes,
            page,
            language,
            channel,
            time_zone,
            consent,
            named_queue,
        } => ProtoEventBody::Started(v1::Started {
            named_queue: named_queue.as_ref().map(ToString::to_string).unwrap_or_default(),
            attributes: string_map_to_proto(attributes),
            page: page.to_string(),
            language: language.to_string(),
            site: site.to_string(),
            reference: reference.to_string(),
            channel: channel.to_string(),
            time_zone: time_zone.as_deref().unwrap_or_default().to_owned(),
            consent: consent.as_deref().map(consent_to_proto),
        }),
        EventBody::Message {
            client_msg_id,
            text,
            attachments,
            question,
            origin,
            delivery,
            intent,
        } => ProtoEventBody::Message(v1::Message {
            client_msg_id: client_msg_id.as_str().to_owned(),
            text: text.to_string(),
            attachments: attachments.iter().map(attachment_to_proto).collect(),
            origin: origin.as_deref().map(|origin| Box::new(origin_to_proto(origin))),
            delivery: delivery.as_ref().map(|d| Box::new(channels::delivery_to_proto(d))),
            intent: intent_to_proto(*intent).into(),
            ..rules::question_part_to_proto(question.as_deref())
        }),
        EventBody::Note { client_msg_id, text, mentions, attachments } => {
            ProtoEventBody::Note(v1::Note {
                client_msg_id: client_msg_id.as_str().to_owned(),
                text: text.to_string(),
                mentions: mentions.iter().map(participant_to_proto).collect(),
                attachments: attachments.iter().map(attachment_to_proto).collect(),
            })
        }
        EventBody::Queued { queue, reason } => ProtoEventBody::Queued(v1::Queued {
            queue: queue.to_string(),
            reason: reason.to_proto().into(),
        }),
        EventBody::MovedToInbox { queue, reason } => ProtoEventBody::MovedToInbox(v1::Queued {
            queue: queue.to_string(),
            reason: reason.to_proto().into(),
        }),
        EventBody::AssigneeChanged { assignee, reason } => {
            let reason = reason.map_or(0, |reason| reason.to_proto().into());
            let assignee = assignee.as_ref().map(participant_to_proto);
            ProtoEventBody::AssigneeChanged(v1::AssigneeChanged { assignee, reason })
        }
        EventBody::QueueChanged { queue } => {
            ProtoEventBody::QueueChanged(v1::QueueChanged { queue: queue.to_string() })
        }
        EventBody::Offered { offer, agent, expires_at } => ProtoEventBody::Offered(v1::Offered {
            offer_id: offer.to_string(),
            agent: Some(participant_to_proto(agent)),
            expires_at: Some(timestamp_to_proto(*expires_at)),
        }),
        EventBody::OfferEnded { offer, agent, outcome, reason } => {
            ProtoEventBody::OfferEnded(v1::OfferEnded {
                offer_id: offer.to_string(),
                agent: Some(participant_to_proto(agent)),
                outcome: outcome.to_proto().into(),
                reason: reason.to_string(),
            })
        }
        EventBody::Assigned { agent } => {
            ProtoEventBody::Assigned(v1::Assigned { agent: Some(participant_to_proto(agent)) })
        }
        EventBody::Released { agent, reason, next_agent_name } => {
            ProtoEventBody::Released(v1::Released {
                agent: Some(participant_to_proto(agent)),
                reason: reason.to_proto().into(),
                next_agent_name: next_agent_name.as_deref().unwrap_or_default().to_owned(),
            })
        }
        EventBody::Transferred { to_queue, to_agent, note, to_skills, warm } => {
            ProtoEventBody::Transferred(v1::Transferred {
                to_queue: to_queue.to_string(),
                to_agent: to_agent.as_ref().map(participant_to_proto),
                note: note.to_string(),
                to_skills: skills_to_proto(to_skills),
                warm: *warm,
            })
        }
        EventBody::TagsChanged { tags } => ProtoEventBody::TagsChanged(v1::TagsChanged {
            tags: tags.iter().map(ToString::to_string).collect(),
        }),
        EventBody::Resolved { outcome } => {
            ProtoEventBody::Resolved(v1::Resolved { outcome: outcome.to_proto().into() })
        }
        EventBody::Snoozed { assignee, until, wakes_on } => {
            ProtoEventBody::Snoozed(tickets::snoozed_to_proto(assignee.as_ref(), *until, *wakes_on))
        }
        EventBody::FieldsChanged { values } => {
            ProtoEventBody::FieldsChanged(tickets::field_values_to_proto(values))
        }
        EventBody::DueTimesChanged { due_times, paused_for } => {
            ProtoEventBody::DueTimesChanged(tickets::due_times_to_proto(due_times, *paused_for))
        }
        EventBody::ReplyScheduled(reply) => scheduled_reply_to_proto(reply),
        EventBody::ReplyStopped { seq, is_held } => {
            ProtoEventBody::ReplyStopped(v1::ReplyStopped { seq: seq.get(), held: *is_held })
        }
        EventBody::DeliveryReported(result) => {
            ProtoEventBody::DeliveryReported(channels::result_to_proto(*result))
        }
        EventBody::RecipientsChanged(recipients) => {
            ProtoEventBody::RecipientsChanged(channels::recipients_to_proto(recipients))
        }
        EventBody::TargetMissed { target } => {
            ProtoEventBody::TargetMissed(v1::TargetMissed { target: target.to_proto().into() })
        }
        EventBody::Reopened { continues } => {
            ProtoEventBody::Reopened(v1::Reopened { continues: *continues })
        }
        EventBody::Rated { score, comment } => ProtoEventBody::Rated(v1::Rated {
            score: u32::from(*score),
            comment: comment.to_string(),
        }),
        EventBody::ContactRequested { reason, opens_at } => {
            ProtoEventBody::ContactRequested(v1::ContactRequested {
                reason: reason.to_proto().into(),
                opens_at: opens_at.map(timestamp_to_proto),
            })
        }
        EventBody::ContactProvided(c) => ProtoEventBody::ContactProvided(v1::ContactProvided {
            email: c.email.to_string(),
            phone: c.phone.to_string(),
            text: c.text.to_string(),
        }),
        EventBody::Whisper { client_msg_id, text } => ProtoEventBody::Whisper(v1::Whisper {
            client_msg_id: client_msg_id.as_str().to_owned(),
            text: text.to_string(),
        }),
        EventBody::AgentInvited { agent, note } => ProtoEventBody::AgentInvited(v1::AgentInvited {
            agent: Some(participant_to_proto(agent)),
            note: note.to_string(),
        }),
        EventBody::GuestJoined { agent } => ProtoEventBody::GuestJoined(v1::GuestJoined {
            agent: Some(participant_to_proto(agent)),
        }),
        EventBody::GuestLeft { agent, dismissed } => ProtoEventBody::GuestLeft(v1::GuestLeft {
            agent: Some(participant_to_proto(agent)),
            dismissed: *dismissed,
        }),
        EventBody::PriorityChanged { extra_priority_minutes: minutes } => {
            ProtoEventBody::PriorityChanged(v1::PriorityChanged {
                extra_priority_minutes: *minutes,
            })
        }
        EventBody::RuleFired(fired) => ProtoEventBody::RuleFired(rules::fired_rule_to_proto(fired)),
        EventBody::AlarmScheduled { due_at } => {
            ProtoEventBody::AlarmScheduled(v1::AlarmScheduled {
                due_at: due_at.map(timestamp_to_proto),
            })
        }
        EventBody::AlarmRaised(raised) => {
            ProtoEventBody::AlarmRaised(alarm::raised_alarm_to_proto(raised))
        }
        EventBody::Activity(activity) => ProtoEventBody::Activity(activity_to_proto(activity)),
        EventBody::CustomerIdentified(customer) => {
            ProtoEventBody::CustomerIdentified(v1::CustomerIdentified {
                customer: Some(customer_to_proto(customer)),
            })
        }
        EventBody::TransferReturned { to_agent } => {
            ProtoEventBody::TransferReturned(v1::TransferReturned {
                to_agent: Some(participant_to_proto(to_agent)),
            })
        }
        EventBody::MessageRemoved { seq, .. } => {
            ProtoEventBody::MessageRemoved(v1::MessageRemoved { seq: seq.get() })
        }
        EventBody::Erased { reason } => {
            ProtoEventBody::Erased(v1::Erased { reason: reason.to_proto().into() })
        }
    }
}

fn event_body_from_proto(
    body: ProtoEventBody,
    audience: v1::Audience,
) -> Result<EventBody, ConvertError> {
    Ok(match body {
        ProtoEventBody::Started(b) => EventBody::Started {
            named_queue: (!b.named_queue.is_empty())
                .then(|| parse_field(&b.named_queue, "started.named_queue"))
                .transpose()?,
            site: parse_field(&b.site, "started.site")?,
            reference: parse_field(&b.reference, "started.reference")?,
            attributes: string_map_from_proto(b.attributes),
            page: b.page.into(),
            language: b.language.into(),
            channel: b.channel.into(),
            time_zone: (!b.time_zone.is_empty()).then(|| b.time_zone.into()),
            consent: b.consent.as_ref().map(consent_from_proto).transpose()?.map(Box::new),
        },
        ProtoEventBody::Message(b) => EventBody::Message {
            question: rules::question_part_from_proto(&b)?,
            intent: intent_from_proto(b.intent()),
            origin: b.origin.map(|origin| Box::new(origin_from_proto(*origin))),
            delivery: b.delivery.map(|d| channels::delivery_from_proto(*d)),
            client_msg_id: parse_field(&b.client_msg_id, "message.client_msg_id")?,
            text: b.text.into(),
            attachments: attachments_from_proto(b.attachments)?,
        },
        ProtoEventBody::Note(b) => EventBody::Note {
            client_msg_id: parse_field(&b.client_msg_id, "note.client_msg_id")?,
            attachments: attachments_from_proto(b.attachments)?,
            text: b.text.into(),
            mentions: b
                .mentions
                .into_iter()
                .map(participant_from_proto)
                .collect::<Result<_, _>>()?,
        },
        ProtoEventBody::Queued(b) => EventBody::Queued {
            reason: required_enum(b.reason(), "queued.reason")?,
            queue: parse_field(&b.queue, "queued.queue")?,
        },
        ProtoEventBody::MovedToInbox(b) => EventBody::MovedToInbox {
            reason: required_enum(b.reason(), "moved_to_inbox.reason")?,
            queue: parse_field(&b.queue, "moved_to_inbox.queue")?,
        },
        ProtoEventBody::AssigneeChanged(b) => EventBody::AssigneeChanged {
            reason: required_enum(b.reason(), "reason").ok(),
            assignee: b.assignee.map(participant_from_proto).transpose()?,
        },
        ProtoEventBody::QueueChanged(b) => {
            EventBody::QueueChanged { queue: parse_field(&b.queue, "queue_changed.queue")? }
        }
        ProtoEventBody::Offered(b) => EventBody::Offered {
            offer: parse_field(&b.offer_id, "offered.offer_id")?,
            agent: required_participant(b.agent, "offered.agent")?,
            expires_at: required_timestamp(b.expires_at.as_ref(), "offered.expires_at")?,
        },
        ProtoEventBody::OfferEnded(b) => EventBody::OfferEnded {
            outcome: required_enum(b.outcome(), "offer_ended.outcome")?,
            offer: parse_field(&b.offer_id, "offer_ended.offer_id")?,
            agent: required_participant(b.agent, "offer_ended.agent")?,
            reason: b.reason.into(),
        },
        ProtoEventBody::Assigned(b) => {
            EventBody::Assigned { agent: required_participant(b.agent, "assigned.agent")? }
        }
        ProtoEventBody::Released(b) => EventBody::Released {
            reason: required_enum(b.reason(), "released.reason")?,
            agent: required_participant(b.agent, "released.agent")?,
            next_agent_name: (!b.next_agent_name.is_empty()).then(|| b.next_agent_name.into()),
        },
        ProtoEventBody::Transferred(b) => EventBody::Transferred {
            to_queue: parse_field(&b.to_queue, "transferred.to_queue")?,
            to_agent: b.to_agent.map(participant_from_proto).transpose()?,
            note: b.note.into(),
            to_skills: skills_from_proto(b.to_skills)?,
            warm: b.warm,
        },
        ProtoEventBody::TagsChanged(b) => {
            EventBody::TagsChanged { tags: b.tags.into_iter().map(Into::into).collect() }
        }
        ProtoEventBody::Resolved(b) => {
            EventBody::Resolved { outcome: required_enum(b.outcome(), "resolved.outcome")? }
        }
        ProtoEventBody::Snoozed(b) => tickets::snoozed_event_from_proto(b)?,
        ProtoEventBody::FieldsChanged(b) => {
            EventBody::FieldsChanged { values: tickets::field_values_from_proto(b.values)? }
        }
        ProtoEventBody::DueTimesChanged(b) => {
            let (due_times, paused_for) = tickets::due_times_from_proto(b)?;
            EventBody::DueTimesChanged { due_times, paused_for }
        }
        ProtoEventBody::ReplyScheduled(b) => scheduled_reply_from_proto(b)?,
        ProtoEventBody::ReplyStopped(b) => {
            EventBody::ReplyStopped { seq: Seq::new(b.seq), is_held: b.held }
        }
        ProtoEventBody::DeliveryReported(b) => {
            EventBody::DeliveryReported(channels::result_from_proto(b)?)
        }
        ProtoEventBody::RecipientsChanged(b) => {
            EventBody::RecipientsChanged(Box::new(channels::recipients_from_proto(&b)))
        }
        ProtoEventBody::TargetMissed(b) => {
            EventBody::TargetMissed { target: required_enum(b.target(), "target")? }
        }
        ProtoEventBody::Reopened(b) => EventBody::Reopened { continues: b.continues },
        ProtoEventBody::Rated(b) => EventBody::Rated {
            score: u8::try_from(b.score).map_err(|_| ConvertError::InvalidField("rated.score"))?,
            comment: b.comment.into(),
        },
        ProtoEventBody::ContactRequested(b) => EventBody::ContactRequested {
            reason: required_enum(b.reason(), "contact_requested.reason")?,
            opens_at: optional_timestamp(b.opens_at.as_ref(), "contact_requested.opens_at")?,
        },
        ProtoEventBody::ContactProvided(b) => EventBody::ContactProvided(contact_from_proto(b)),
        ProtoEventBody::Whisper(b) => EventBody::Whisper {
            client_msg_id: parse_field(&b.client_msg_id, "whisper.client_msg_id")?,
            text: b.text.into(),
        },
        ProtoEventBody::AgentInvited(b) => EventBody::AgentInvited {
            agent: required_participant(b.agent, "agent_invited.agent")?,
            note: b.note.into(),
        },
        ProtoEventBody::GuestJoined(b) => {
            EventBody::GuestJoined { agent: required_participant(b.agent, "guest_joined.agent")? }
        }
        ProtoEventBody::GuestLeft(b) => EventBody::GuestLeft {
            agent: required_participant(b.agent, "guest_left.agent")?,
            dismissed: b.dismissed,
        },
        ProtoEventBody::PriorityChanged(b) => {
            EventBody::PriorityChanged { extra_priority_minutes: b.extra_priority_minutes }
        }
        ProtoEventBody::RuleFired(b) => EventBody::RuleFired(rules::fired_rule_from_proto(b)?),
        ProtoEventBody::AlarmScheduled(b) => {
            EventBody::AlarmScheduled { due_at: b.due_at.as_ref().and_then(timestamp_from_proto) }
        }
        ProtoEventBody::AlarmRaised(b) => {
            EventBody::AlarmRaised(alarm::raised_alarm_from_proto(b)?)
        }
        ProtoEventBody::Activity(b) => EventBody::Activity(activity_from_proto(audience, b)?),
        ProtoEventBody::CustomerIdentified(b) => {
            EventBody::CustomerIdentified(customer_from_proto(b.customer.unwrap_or_default()))
        }
        ProtoEventBody::TransferReturned(b) => EventBody::TransferReturned {
            to_agent: required_participant(b.to_agent, "transfer_returned.to_agent")?,
        },
        ProtoEventBody::MessageRemoved(b) => EventBody::MessageRemoved {
            seq: Seq::new(b.seq),
            audience: required_enum(audience, "event.audience")?,
        },
        ProtoEventBody::Erased(b) => {
            EventBody::Erased { reason: required_enum(b.reason(), "erased.reason")? }
        }
    })
}

fn contact_from_proto(c: v1::ContactProvided) -> ContactDetails {
    ContactDetails { email: c.email.into(), phone: c.phone.into(), text: c.text.into() }
}

pub(super) fn attachment_to_proto(a: &Attachment) -> v1::Attachment {
    v1::Attachment {
        id: a.id.to_string(),
        name: a.name.to_string(),
        media_type: a.media_type.to_string(),
        size: a.size,
    }
}

fn attachments_from_proto(all: Vec<v1::Attachment>) -> Result<Vec<Attachment>, ConvertError> {
    all.into_iter().map(attachment_from_proto).collect()
}

pub(super) fn attachment_from_proto(a: v1::Attachment) -> Result<Attachment, ConvertError> {
    Ok(Attachment {
        id: parse_field(&a.id, "attachment.id")?,
        name: a.name.into(),
        media_type: a.media_type.into(),
        size: a.size,
    })
}

pub(super) fn parse_field<T: FromStr>(s: &str, field: &'static str) -> Result<T, ConvertError> {
    s.parse().map_err(|_| ConvertError::InvalidField(field))
}

pub(super) fn required_timestamp(
    t: Option<&protobuf_time::ProtoTimestamp>,
    field: &'static str,
) -> Result<frontdesk_core::time::Timestamp, ConvertError> {
    t.and_then(timestamp_from_proto).ok_or(ConvertError::InvalidField(field))
}

pub(super) fn optional_timestamp(
    t: Option<&protobuf_time::ProtoTimestamp>,
    field: &'static str,
) -> Result<Option<frontdesk_core::time::Timestamp>, ConvertError> {
    t.map(|t| required_timestamp(Some(t), field)).transpose()
}

pub(super) fn required_participant(
    p: Option<v1::Participant>,
    field: &'static str,
) -> Result<Participant, ConvertError> {
    participant_from_proto(p.ok_or(ConvertError::InvalidField(field))?)
}

#[cfg(test)]
#[path = "event_tests.rs"]
mod tests;
