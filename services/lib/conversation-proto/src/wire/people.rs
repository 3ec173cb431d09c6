//! Participants, callers and the addresses of customers, in both directions.

use bytes::Bytes;
use frontdesk_core::addresses::{CustomerAddress, Verification};
use frontdesk_core::ids::QueueId;
use frontdesk_core::principal::{Participant, ParticipantKind, Principal, ReadableQueues};
use frontdesk_proto::wire::enums::{WireEnum as _, required_enum};
use frontdesk_proto::wire::error::{ConvertError, parse_field};
use frontdesk_proto::{internal, v1};
use uuid::Uuid;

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

/// To the wire.
pub fn principal_to_proto(principal: &Principal) -> internal::Principal {
    internal::Principal {
        site: utf8_to_bytes(principal.site.as_str()),
        role: principal.role.to_proto().into(),
        id: id_to_proto(principal.id.as_bytes()),
        name: utf8_to_bytes(&principal.name),
        is_bot: principal.is_bot,
        only_queues: principal.queues.as_list().map(|queues| internal::ReadableQueueList {
            queues: queues.iter().map(|queue| queue.as_str().to_owned()).collect(),
        }),
    }
}

/// From the wire.
pub fn principal_from_proto(principal: &internal::Principal) -> Result<Principal, ConvertError> {
    Ok(Principal {
        site: parse_field(parse_utf8(&principal.site, "principal.site")?, "principal.site")?,
        role: required_enum(principal.role(), "principal.role")?,
        id: id_from_proto(&principal.id, |id| id, "principal.id")?,
        name: parse_utf8(&principal.name, "principal.name")?.into(),
        is_bot: principal.is_bot,
        queues: readable_queues_from_proto(principal.only_queues.as_ref())?,
    })
}

fn readable_queues_from_proto(
    only: Option<&internal::ReadableQueueList>,
) -> Result<ReadableQueues, ConvertError> {
    let Some(only) = only else { return Ok(ReadableQueues::All) };
    let queues: Result<Vec<QueueId>, ConvertError> =
        only.queues.iter().map(|queue| parse_field(queue, "principal.only_queues")).collect();
    queues.map(ReadableQueues::Only)
}

/// The 16 bytes of an id, to the wire.
pub(crate) fn id_to_proto(id: &[u8; 16]) -> Bytes {
    Bytes::copy_from_slice(id)
}

/// From the wire; `from_uuid` makes the id of its UUID.
pub(crate) fn id_from_proto<T>(
    id: &[u8],
    from_uuid: fn(Uuid) -> T,
    field: &'static str,
) -> Result<T, ConvertError> {
    Uuid::from_slice(id).map(from_uuid).map_err(|_| ConvertError::InvalidField(field))
}

fn utf8_to_bytes(text: &str) -> Bytes {
    Bytes::copy_from_slice(text.as_bytes())
}

pub(crate) fn parse_utf8<'a>(text: &'a [u8], field: &'static str) -> Result<&'a str, ConvertError> {
    str::from_utf8(text).map_err(|_| ConvertError::InvalidField(field))
}

/// To the wire.
pub fn customer_address_to_proto(address: &CustomerAddress) -> v1::CustomerAddress {
    v1::CustomerAddress {
        channel: address.channel().into(),
        address: address.as_str().into(),
        verified: address.verified().is_some(),
        verification: verification_to_proto(address.verification()),
    }
}

/// A claim becomes the unspecified value.
pub fn verification_to_proto(verification: Option<Verification>) -> i32 {
    verification.map_or(0, |verification| verification.to_proto().into())
}
