//! Commands of clients and roles, in both directions.

use super::activity::{activity_from_proto, activity_to_proto, audience_to_proto};
use super::channels::{received_message_from_proto, received_message_to_proto};
use super::customer::{
    customer_from_proto, customer_sign_in_from_proto, customer_sign_in_to_proto, customer_to_proto,
};
use super::envelope::{id_from_proto, id_to_proto, parse_utf8, utf8_to_bytes};
use super::event::{
    attachment_from_proto, attachment_to_proto, contact_from_proto, contact_to_proto,
    offer_outcome_from_proto, offer_outcome_to_proto, parse_field, required_participant,
};
use super::rules::{
    accepted_invitation_from_proto, accepted_invitation_to_proto, answer_input_from_proto,
    answer_input_to_proto, rule_action_from_proto, rule_action_to_proto,
};
use super::skills_and_invitations::{skills_from_proto, skills_to_proto};
use super::tickets;
use super::{
    ConvertError, alarm, consent_and_erasure, participant_from_proto, participant_to_proto,
    unserved_reason,
};
use crate::internal::command_envelope::Command as ProtoCommand;
use crate::internal::{self, transfer_request, unserved_conversation};
use crate::v1;
use bytes::Bytes;
use frontdesk_core::conversation::{
    Command, DueQueueAlarm, Offer, StartRequest, TransferTarget, UnservedAction,
};
use frontdesk_core::ids::{AgentId, ClientMsgId, OfferId, Seq};
use frontdesk_core::principal::Participant;
use frontdesk_core::time::{Millis, Timestamp};
use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

/// To the wire.
pub(super) fn command_to_proto(command: &Command) -> ProtoCommand {
    match command {
        Command::Start(start) => ProtoCommand::Start(start_request_to_proto(start)),
        Command::Send { client_msg_id, text, attachments, previous_message } => {
            ProtoCommand::Send(internal::NewMessage {
                previous_client_msg_id: utf8_to_bytes(
                    previous_message.as_ref().map_or("", ClientMsgId::as_str),
                ),
                attachments: attachments.iter().map(attachment_to_proto).collect(),
                ..new_message_to_proto(client_msg_id, text)
            })
        }
        Command::ReceiveMessage(received) => {
            ProtoCommand::ReceiveMessage(Box::new(received_message_to_proto(received)))
        }
        Command::Answer { client_msg_id, answer, previous_message } => {
            ProtoCommand::Answer(internal::NewAnswer {
                client_msg_id: client_msg_id.as_str().to_owned(),
                previous_client_msg_id: previous_message
                    .as_ref()
                    .map_or("", ClientMsgId::as_str)
                    .to_owned(),
                answer: Some(answer_input_to_proto(answer)),
            })
        }
        Command::RunMacro { client_msg_id, name } => ProtoCommand::RunMacro(v1::RunMacro {
            conversation_id: String::new(),
            client_msg_id: client_msg_id.as_str().to_owned(),
            name: name.to_string(),
        }),
        Command::FireDelayedRule { name, chat_count } => {
            let (name, chat_count) = (name.to_string(), *chat_count);
            ProtoCommand::FireDelayedRule(internal::DueDelayedRule { name, chat_count })
        }
        Command::EndQuickReplies => ProtoCommand::EndQuickReplies(true),
        Command::Note { client_msg_id, text, mentions } => ProtoCommand::Note(v1::Note {
            client_msg_id: client_msg_id.as_str().to_owned(),
            text: text.to_string(),
            mentions: mentions.iter().map(participant_to_proto).collect(),
        }),
        Command::Whisper { client_msg_id, text } => ProtoCommand::Whisper(v1::Whisper {
            client_msg_id: client_msg_id.as_str().to_owned(),
            text: text.to_string(),
        }),
        Command::MarkRead { seq } => ProtoCommand::MarkRead(seq.get()),
        Command::Typing { typing, text } => ProtoCommand::Typing(v1::Typing {
            conversation_id: String::new(),
            typing: *typing,
            text: text.as_deref().unwrap_or_default().to_owned(),
        }),
        Command::CloseBlocked => ProtoCommand::CloseBlocked(true),
        Command::Close => ProtoCommand::Close(true),
        Command::Reopen => ProtoCommand::Reopen(true),
        Command::Rate { score, comment } => {
            ProtoCommand::Rate(v1::Rated { score: (*score).into(), comment: comment.to_string() })
        }
        Command::Transfer { target, note, warm } => {
            ProtoCommand::Transfer(internal::TransferRequest {
                target: Some(match target {
                    TransferTarget::Queue(queue) => {
                        transfer_request::Target::Queue(queue.to_string())
                    }
                    TransferTarget::Agent(agent) => {
                        transfer_request::Target::Agent(participant_to_proto(agent))
                    }
                    TransferTarget::Skill(skills) => {
                        transfer_request::Target::Skill(v1::SkillTarget {
                            skills: skills_to_proto(skills),
                        })
                    }
                }),
                note: note.to_string(),
                warm: *warm,
            })
        }
        Command::Invite { agent, note } => ProtoCommand::Invite(v1::AgentInvited {
            agent: Some(participant_to_proto(agent)),
            note: note.to_string(),
        }),
        Command::Join => ProtoCommand::Join(true),
        Command::Leave { agent } => ProtoCommand::Leave(optional_agent_id_to_proto(*agent)),
        Command::ForceRelease { agent } => {
            ProtoCommand::ForceRelease(optional_agent_id_to_proto(*agent))
        }
        Command::SetPriority { extra_priority_minutes: minutes } => {
            ProtoCommand::SetPriority(*minutes)
        }
        Command::Park(request) => ProtoCommand::Park(tickets::park_request_to_proto(request)),
        Command::Wake => ProtoCommand::Wake(true),
        Command::SetFields { values } => {
            ProtoCommand::SetFields(tickets::field_values_to_proto(values))
        }
        Command::CheckTimers => ProtoCommand::CheckTimers(true),
        Command::ParkForAbsentVisitor { answered_at } => {
            ProtoCommand::ParkForAbsentVisitor(answered_at.as_millis())
        }
        Command::SetTags { tags } => ProtoCommand::SetTags(v1::TagsChanged {
            tags: tags.iter().map(ToString::to_string).collect(),
        }),
        Command::Offer { offer, agent, expires_at } => {
            ProtoCommand::Offer(offer_to_proto(*offer, agent, *expires_at))
        }
        Command::Accept { offer, agent } => ProtoCommand::Accept(internal::OfferAcceptance {
            offer_id: id_to_proto(offer.as_bytes()),
            agent_id: id_to_proto(agent.as_bytes()),
        }),
        Command::TakeOver { supervisor } => {
            ProtoCommand::TakeOver(participant_to_proto(supervisor))
        }
        Command::EndOffer { offer, outcome, reason } => {
            ProtoCommand::EndOffer(internal::OfferEnd {
                offer_id: id_to_proto(offer.as_bytes()),
                outcome: offer_outcome_to_proto(*outcome).into(),
                reason: reason.to_string(),
            })
        }
        Command::RecordActivity(activity) => ProtoCommand::RecordActivity(internal::NewActivity {
            activity: Some(activity_to_proto(activity)),
            audience: audience_to_proto(activity.audience).into(),
        }),
        Command::ProvideContact(contact) => ProtoCommand::ProvideContact(contact_to_proto(contact)),
        Command::HandleUnserved { queue, reason, action, opens_at } => {
            ProtoCommand::HandleUnserved(internal::UnservedConversation {
                queue: queue.to_string(),
                reason: unserved_reason::unserved_reason_to_proto(*reason).into(),
                action: Some(match action {
                    UnservedAction::MoveToQueue(to) => {
                        unserved_conversation::Action::MoveToQueue(to.to_string())
                    }
                    UnservedAction::CloseWithForm => {
                        unserved_conversation::Action::CloseWithForm(true)
                    }
                    UnservedAction::OfferCallback => {
                        unserved_conversation::Action::OfferCallback(true)
                    }
                }),
                opens_at_ms: opens_at.map(Timestamp::as_millis),
            })
        }
        Command::RaiseAlarm(alarm) => ProtoCommand::RaiseAlarm(internal::QueueAlarm {
            kind: alarm::alarm_kind_to_proto(alarm.kind).into(),
            queue: alarm.queue.to_string(),
            after_ms: alarm.after.get(),
            since_ms: alarm.since.as_millis(),
            actions: alarm.actions.iter().map(rule_action_to_proto).collect(),
        }),
        Command::IdentifyCustomer(sign_in) => {
            ProtoCommand::IdentifyCustomer(customer_sign_in_to_proto(sign_in))
        }
        Command::ReturnTransfer { transferred_at } => {
            ProtoCommand::ReturnTransfer(transferred_at.as_millis())
        }
        Command::Erase { reason } => {
            ProtoCommand::Erase(consent_and_erasure::erased_reason_to_proto(*reason))
        }
        Command::AgentLost { agent } => ProtoCommand::AgentLost(id_to_proto(agent.as_bytes())),
    }
}

/// From the wire.
pub(super) fn command_from_proto(command: ProtoCommand) -> Result<Command, ConvertError> {
    Ok(match command {
        ProtoCommand::Start(start) => Command::Start(start_request_from_proto(start)?),
        ProtoCommand::Send(message) => {
            let (client_msg_id, text) = new_message_from_proto(&message)?;
            let previous_message = match parse_utf8(
                &message.previous_client_msg_id,
                "message.previous_client_msg_id",
            )? {
                "" => None,
                id => Some(parse_field(id, "message.previous_client_msg_id")?),
            };
            let attachments = convert_list(message.attachments, attachment_from_proto)?;
            Command::Send { client_msg_id, text, attachments, previous_message }
        }
        ProtoCommand::ReceiveMessage(received) => {
            Command::ReceiveMessage(Box::new(received_message_from_proto(*received)?))
        }
        ProtoCommand::Answer(new) => Command::Answer {
            client_msg_id: parse_field(&new.client_msg_id, "answer.client_msg_id")?,
            answer: answer_input_from_proto(&new.answer.unwrap_or_default()),
            previous_message: match new.previous_client_msg_id.as_str() {
                "" => None,
                id => Some(parse_field(id, "answer.previous_client_msg_id")?),
            },
        },
        ProtoCommand::RunMacro(run) => Command::RunMacro {
            client_msg_id: parse_field(&run.client_msg_id, "run_macro.client_msg_id")?,
            name: run.name.into(),
        },
        ProtoCommand::FireDelayedRule(due) => {
            Command::FireDelayedRule { name: due.name.into(), chat_count: due.chat_count }
        }
        ProtoCommand::EndQuickReplies(_) => Command::EndQuickReplies,
        ProtoCommand::Note(note) => Command::Note {
            client_msg_id: parse_field(&note.client_msg_id, "note.client_msg_id")?,
            text: note.text.into(),
            mentions: convert_list(note.mentions, participant_from_proto)?,
        },
        ProtoCommand::Whisper(whisper) => Command::Whisper {
            client_msg_id: parse_field(&whisper.client_msg_id, "whisper.client_msg_id")?,
            text: whisper.text.into(),
        },
        ProtoCommand::MarkRead(seq) => Command::MarkRead { seq: Seq::new(seq) },
        ProtoCommand::Typing(v1::Typing { typing, text, .. }) => {
            Command::Typing { typing, text: (!text.is_empty()).then(|| text.into()) }
        }
        ProtoCommand::CloseBlocked(_) => Command::CloseBlocked,
        ProtoCommand::Close(_) => Command::Close,
        ProtoCommand::Reopen(_) => Command::Reopen,
        ProtoCommand::Rate(rated) => Command::Rate {
            score: u8::try_from(rated.score)
                .map_err(|_| ConvertError::InvalidField("rated.score"))?,
            comment: rated.comment.into(),
        },
        ProtoCommand::Transfer(transfer) => Command::Transfer {
            target: match transfer.target.ok_or(ConvertError::InvalidField("transfer.target"))? {
                transfer_request::Target::Queue(queue) => {
                    TransferTarget::Queue(parse_field(&queue, "transfer.queue")?)
                }
                transfer_request::Target::Agent(agent) => {
                    TransferTarget::Agent(participant_from_proto(agent)?)
                }
                transfer_request::Target::Skill(skill) => {
                    TransferTarget::Skill(skills_from_proto(skill.skills)?)
                }
            },
            note: transfer.note.into(),
            warm: transfer.warm,
        },
        ProtoCommand::Invite(invited) => Command::Invite {
            agent: required_participant(invited.agent, "invite.agent")?,
            note: invited.note.into(),
        },
        ProtoCommand::Join(_) => Command::Join,
        ProtoCommand::Leave(agent) => {
            Command::Leave { agent: optional_agent_id_from_proto(&agent, "leave")? }
        }
        ProtoCommand::ForceRelease(agent) => {
            Command::ForceRelease { agent: optional_agent_id_from_proto(&agent, "force_release")? }
        }
        ProtoCommand::SetPriority(minutes) => {
            Command::SetPriority { extra_priority_minutes: minutes }
        }
        ProtoCommand::Park(park) => Command::Park(tickets::park_request_from_proto(&park)?),
        ProtoCommand::Wake(_) => Command::Wake,
        ProtoCommand::SetFields(set) => {
            Command::SetFields { values: tickets::field_values_from_proto(set.values)? }
        }
        ProtoCommand::CheckTimers(_) => Command::CheckTimers,
        ProtoCommand::ParkForAbsentVisitor(at) => {
            Command::ParkForAbsentVisitor { answered_at: Timestamp::from_millis(at) }
        }
        ProtoCommand::SetTags(set) => {
            Command::SetTags { tags: set.tags.into_iter().map(Into::into).collect() }
        }
        ProtoCommand::Offer(offer) => {
            let Offer { id: offer, agent, expires_at } = offer_from_proto(offer)?;
            Command::Offer { offer, agent, expires_at }
        }
        ProtoCommand::Accept(accept) => Command::Accept {
            offer: id_from_proto(&accept.offer_id, OfferId::from_uuid, "accept.offer_id")?,
            agent: id_from_proto(&accept.agent_id, AgentId::from_uuid, "accept.agent_id")?,
        },
        ProtoCommand::TakeOver(supervisor) => {
            Command::TakeOver { supervisor: participant_from_proto(supervisor)? }
        }
        ProtoCommand::EndOffer(end) => Command::EndOffer {
            offer: id_from_proto(&end.offer_id, OfferId::from_uuid, "end_offer.offer_id")?,
            outcome: offer_outcome_from_proto(end.outcome())?,
            reason: end.reason.into(),
        },
        ProtoCommand::RecordActivity(new) => Command::RecordActivity(activity_from_proto(
            new.audience(),
            new.activity.unwrap_or_default(),
        )?),
        ProtoCommand::ProvideContact(contact) => {
            Command::ProvideContact(contact_from_proto(contact))
        }
        ProtoCommand::HandleUnserved(unserved) => Command::HandleUnserved {
            reason: unserved_reason::unserved_reason_from_proto(unserved.reason())?,
            queue: parse_field(&unserved.queue, "unserved.queue")?,
            action: match unserved.action.ok_or(ConvertError::InvalidField("unserved.action"))? {
                unserved_conversation::Action::MoveToQueue(to) => {
                    UnservedAction::MoveToQueue(parse_field(&to, "unserved.move_to_queue")?)
                }
                unserved_conversation::Action::CloseWithForm(_) => UnservedAction::CloseWithForm,
                unserved_conversation::Action::OfferCallback(_) => UnservedAction::OfferCallback,
            },
            opens_at: unserved.opens_at_ms.map(Timestamp::from_millis),
        },
        ProtoCommand::RaiseAlarm(alarm) => Command::RaiseAlarm(DueQueueAlarm {
            kind: alarm::alarm_kind_from_proto(alarm.kind())?,
            queue: parse_field(&alarm.queue, "alarm.queue")?,
            after: Millis::new(alarm.after_ms),
            since: Timestamp::from_millis(alarm.since_ms),
            actions: convert_list(alarm.actions, rule_action_from_proto)?,
        }),
        ProtoCommand::IdentifyCustomer(sign_in) => {
            Command::IdentifyCustomer(customer_sign_in_from_proto(sign_in)?)
        }
        ProtoCommand::ReturnTransfer(at) => {
            Command::ReturnTransfer { transferred_at: Timestamp::from_millis(at) }
        }
        ProtoCommand::Erase(erase) => {
            Command::Erase { reason: consent_and_erasure::erased_reason_from_proto(&erase)? }
        }
        ProtoCommand::AgentLost(agent) => {
            Command::AgentLost { agent: id_from_proto(&agent, AgentId::from_uuid, "agent_lost")? }
        }
    })
}

fn new_message_to_proto(client_msg_id: &ClientMsgId, text: &str) -> internal::NewMessage {
    internal::NewMessage {
        client_msg_id: utf8_to_bytes(client_msg_id.as_str()),
        text: utf8_to_bytes(text),
        ..Default::default()
    }
}

fn new_message_from_proto(
    m: &internal::NewMessage,
) -> Result<(ClientMsgId, Arc<str>), ConvertError> {
    let id = parse_utf8(&m.client_msg_id, "message.client_msg_id")?;
    Ok((parse_field(id, "message.client_msg_id")?, parse_utf8(&m.text, "message.text")?.into()))
}

pub(super) fn start_request_to_proto(start: &StartRequest) -> internal::StartRequest {
    let first_message = start.first_message.as_ref();
    internal::StartRequest {
        queue: start.queue.to_string(),
        attributes: string_map_to_proto(&start.attributes),
        page: start.page.to_string(),
        language: start.language.to_string(),
        channel: start.channel.as_deref().map(str::to_owned),
        time_zone: start.time_zone.as_deref().map(str::to_owned),
        extra_priority_minutes: start.extra_priority_minutes,
        consent_version: start.consent_version.as_deref().map(str::to_owned),
        first_message: first_message.map(|(id, text)| new_message_to_proto(id, text)),
        customer: start.customer.as_deref().map(customer_to_proto),
        invitation: start.invitation.as_deref().map(accepted_invitation_to_proto),
    }
}

pub(super) fn start_request_from_proto(
    start: internal::StartRequest,
) -> Result<StartRequest, ConvertError> {
    Ok(StartRequest {
        queue: parse_field(&start.queue, "start.queue")?,
        attributes: string_map_from_proto(start.attributes),
        page: start.page.into(),
        language: start.language.into(),
        channel: start.channel.map(Into::into),
        time_zone: start.time_zone.map(Into::into),
        extra_priority_minutes: start.extra_priority_minutes,
        consent_version: start.consent_version.map(Into::into),
        first_message: start.first_message.as_ref().map(new_message_from_proto).transpose()?,
        customer: start.customer.map(customer_from_proto),
        invitation: start.invitation.as_ref().map(accepted_invitation_from_proto),
    })
}

/// To the wire.
pub(super) fn offer_to_proto(
    id: OfferId,
    agent: &Participant,
    expires_at: Timestamp,
) -> internal::Offer {
    internal::Offer {
        id: id_to_proto(id.as_bytes()),
        agent: Some(participant_to_proto(agent)),
        expires_at_ms: expires_at.as_millis(),
    }
}

/// From the wire.
pub(super) fn offer_from_proto(offer: internal::Offer) -> Result<Offer, ConvertError> {
    Ok(Offer {
        id: id_from_proto(&offer.id, OfferId::from_uuid, "offer.id")?,
        agent: required_participant(offer.agent, "offer.agent")?,
        expires_at: Timestamp::from_millis(offer.expires_at_ms),
    })
}

fn optional_agent_id_to_proto(agent: Option<AgentId>) -> Bytes {
    agent.map(|agent| id_to_proto(agent.as_bytes())).unwrap_or_default()
}

fn optional_agent_id_from_proto(
    id: &[u8],
    field: &'static str,
) -> Result<Option<AgentId>, ConvertError> {
    (!id.is_empty()).then(|| id_from_proto(id, AgentId::from_uuid, field)).transpose()
}

/// Converts a list, up to the first item that is malformed.
pub(super) fn convert_list<T, U>(
    items: Vec<T>,
    convert: fn(T) -> Result<U, ConvertError>,
) -> Result<Vec<U>, ConvertError> {
    items.into_iter().map(convert).collect()
}

/// To the wire.
pub(super) fn string_map_to_proto(map: &BTreeMap<Arc<str>, Arc<str>>) -> HashMap<String, String> {
    map.iter().map(|(key, value)| (key.to_string(), value.to_string())).collect()
}

/// From the wire.
pub(super) fn string_map_from_proto(map: HashMap<String, String>) -> BTreeMap<Arc<str>, Arc<str>> {
    map.into_iter().map(|(key, value)| (key.into(), value.into())).collect()
}
