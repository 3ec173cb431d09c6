//! Between the wire types and those of `core`, in both directions.
//!
//! To the wire nothing can fail; from the wire everything is checked, because
//! journals outlive programs.

mod activity;
mod alarm;
mod articles;
mod channels;
mod client_views;
mod consent;
mod customer;
mod enums;
mod envelope;
mod event;
mod failure;
mod fast_encoding;
mod field_encoding;
mod intent;
#[cfg(feature = "next-format")]
pub mod next_format;
mod rules;
mod scheduled_reply;
mod skills_and_invitations;
mod tickets;
mod trace;

pub use crate::error::problem_to_cause;
pub use crate::times::{
    duration_to_proto, millis_to_proto, timestamp_from_proto, timestamp_to_proto,
};
pub use alarm::{millis_from_proto, raised_alarm_from_proto, raised_alarm_to_proto};
pub use articles::{article_from_proto, article_to_proto};
pub use client_views::{
    agent_status_from_proto, agent_view_to_agent_state, build_offer_push, phase_to_client_phase,
    summary_to_conversation_state,
};
pub use consent::{consent_from_proto, consent_text_to_proto, consent_to_proto};
pub use customer::{
    company_to_proto, customer_address_to_proto, customer_record_to_proto, customer_to_proto,
    verification_to_proto,
};
pub use enums::{WireEnum, scope_from_proto, scope_to_proto};
pub use envelope::{
    decode_command_envelope, encode_command_envelope, principal_from_proto, principal_to_proto,
};
pub use event::{decode_event, disguise_outcome, encode_event, event_from_proto, event_to_proto};
pub use failure::{
    error_from_failure, error_from_rpc_status, error_to_failure, error_to_rpc_status,
};
pub use fast_encoding::{
    MessageAcknowledgement, OutgoingEventDelivery, ReadAccessChange, encode_acknowledgement_into,
    encode_delivery_into, encode_event_into,
};
pub use rules::{accepted_invitation_from_proto, answer_input_from_proto};
pub use skills_and_invitations::{build_invitation_push, build_mention_push, skills_from_proto};
pub use tickets::{
    field_definition_to_proto, field_values_from_proto, named_priorities_to_proto,
    snooze_request_from_proto,
};
pub use trace::{trace_context_from_proto, trace_context_to_proto};

use crate::v1;
use bytes::Bytes;
use enums::required_enum;
use frontdesk_core::principal::{Participant, ParticipantKind};
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use uuid::Uuid;

/// Why bytes or a message could not be understood.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ConvertError {
    /// Not Protobuf of this type.
    #[error("not a valid message: {0}")]
    Decode(#[from] prost::DecodeError),
    /// A field is absent or breaks its documented form.
    #[error("{0} is absent or malformed")]
    InvalidField(&'static str),
}

/// A type of `core` for another process.
fn encode_json(value: &impl Serialize) -> Bytes {
    serde_json::to_vec(value).expect("the types of `core` have only texts as keys").into()
}

/// The error names only the field, because that of serde may quote personal data.
fn decode_json<T: DeserializeOwned>(json: &[u8], field: &'static str) -> Result<T, ConvertError> {
    serde_json::from_slice(json).map_err(|_| ConvertError::InvalidField(field))
}

fn string_map_to_proto(map: &BTreeMap<Arc<str>, Arc<str>>) -> HashMap<String, String> {
    map.iter().map(|(key, value)| (key.to_string(), value.to_string())).collect()
}

fn string_map_from_proto(map: HashMap<String, String>) -> BTreeMap<Arc<str>, Arc<str>> {
    map.into_iter().map(|(key, value)| (key.into(), value.into())).collect()
}

/// To the wire; the system has an empty id.
pub fn participant_to_proto(p: &Participant) -> v1::Participant {
    let kind = p.kind.to_proto();
    let id = if p.id.is_nil() { String::new() } else { p.id.to_string() };
    v1::Participant { kind: kind.into(), id, name: p.name.to_string() }
}

/// From the wire.
pub fn participant_from_proto(p: v1::Participant) -> Result<Participant, ConvertError> {
    let kind = required_enum(p.kind(), "participant.kind")?;
    let id = match (kind, p.id.as_str()) {
        (ParticipantKind::System, "") => Uuid::nil(),
        (_, id) => Uuid::try_parse(id).map_err(|_| ConvertError::InvalidField("participant.id"))?,
    };
    Ok(Participant { kind, id, name: p.name.into() })
}
