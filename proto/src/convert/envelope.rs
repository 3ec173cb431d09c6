//! Commands with their conversation and on whose behalf they come, as bytes.

use super::ConvertError;
use super::command::{command_from_proto, command_to_proto};
use super::event::parse_field;
use super::field_encoding::{
    bytes_field_len, message_field_len, number_field_len, write_bytes_field, write_message_header,
    write_number_field,
};

use crate::internal::{self, command_envelope::Origin as ProtoOrigin};
use bytes::{Bytes, BytesMut};
use frontdesk_core::conversation::{Command, CommandEnvelope};
use frontdesk_core::ids::{ClientMsgId, ConversationId};
use frontdesk_core::principal::{Origin, Principal, UserRole};
use prost::Message as _;
use uuid::Uuid;

/// Encodes a command as `frontdesk.internal.v1.CommandEnvelope`. A client's message without
/// attachments is written straight from the types of `core`, into one allocation.
pub fn encode_command_envelope(envelope: &CommandEnvelope) -> Bytes {
    match (&envelope.origin, &envelope.command) {
        (
            Origin::Client(principal),
            Command::Send { client_msg_id, text, attachments, previous_message: after },
        ) if attachments.is_empty() => {
            let after = after.as_ref().map_or("", ClientMsgId::as_str);
            encode_message_envelope(
                envelope.conversation,
                principal,
                [client_msg_id.as_str(), text, after],
            )
        }
        _ => command_envelope_to_proto(envelope).encode_to_vec().into(),
    }
}

/// `message_fields` has the first fields of `NewMessage`.
fn encode_message_envelope(
    conversation: ConversationId,
    principal: &Principal,
    message_fields: [&str; 3],
) -> Bytes {
    let role = u64::from((role_to_proto(principal) as i32).unsigned_abs());
    let (site, id, name) =
        (principal.site.as_str().as_bytes(), principal.id.as_bytes(), principal.name.as_bytes());
    let principal_len = bytes_field_len(1, site.len())
        + number_field_len(2, role)
        + bytes_field_len(3, id.len())
        + bytes_field_len(4, name.len());
    let fields = || (1..).zip(message_fields.map(str::as_bytes));
    let fields_len = fields().map(|(tag, field)| bytes_field_len(tag, field.len())).sum();
    let len = bytes_field_len(1, 16)
        + message_field_len(2, principal_len)
        + message_field_len(4, fields_len);
    let mut out = BytesMut::with_capacity(len);
    write_bytes_field(&mut out, 1, conversation.as_bytes());
    write_message_header(&mut out, 2, principal_len);
    write_bytes_field(&mut out, 1, site);
    write_number_field(&mut out, 2, role);
    write_bytes_field(&mut out, 3, id);
    write_bytes_field(&mut out, 4, name);
    write_message_header(&mut out, 4, fields_len);
    fields().for_each(|(tag, field)| write_bytes_field(&mut out, tag, field));
    out.freeze()
}

pub(super) fn command_envelope_to_proto(envelope: &CommandEnvelope) -> internal::CommandEnvelope {
    internal::CommandEnvelope {
        conversation_id: id_to_proto(envelope.conversation.as_bytes()),
        origin: Some(match &envelope.origin {
            Origin::Client(principal) => ProtoOrigin::Client(principal_to_proto(principal)),
            Origin::System => ProtoOrigin::System(true),
        }),
        command: Some(command_to_proto(&envelope.command)),
    }
}

/// Decodes what `encode_command_envelope` returned.
pub fn decode_command_envelope(bytes: Bytes) -> Result<CommandEnvelope, ConvertError> {
    let internal::CommandEnvelope { conversation_id, origin, command } =
        internal::CommandEnvelope::decode(bytes)?;
    let invalid_field = ConvertError::InvalidField;
    Ok(CommandEnvelope {
        conversation: id_from_proto(
            &conversation_id,
            ConversationId::from_uuid,
            "envelope.conversation_id",
        )?,
        origin: match origin.ok_or(invalid_field("envelope.origin"))? {
            ProtoOrigin::Client(principal) => Origin::Client(principal_from_proto(&principal)?),
            ProtoOrigin::System(_) => Origin::System,
        },
        command: command_from_proto(command.ok_or(invalid_field("envelope.command"))?)?,
    })
}

/// To the wire.
pub fn principal_to_proto(principal: &Principal) -> internal::Principal {
    internal::Principal {
        site: utf8_to_bytes(principal.site.as_str()),
        role: role_to_proto(principal).into(),
        id: id_to_proto(principal.id.as_bytes()),
        name: utf8_to_bytes(&principal.name),
    }
}

/// From the wire.
pub fn principal_from_proto(principal: &internal::Principal) -> Result<Principal, ConvertError> {
    Ok(Principal {
        site: parse_field(parse_utf8(&principal.site, "principal.site")?, "principal.site")?,
        role: match principal.role() {
            internal::UserRole::Visitor => UserRole::Visitor,
            internal::UserRole::Agent | internal::UserRole::Bot => UserRole::Agent,
            internal::UserRole::Supervisor => UserRole::Supervisor,
            internal::UserRole::Unspecified => {
                return Err(ConvertError::InvalidField("principal.role"));
            }
        },
        id: id_from_proto(&principal.id, |id| id, "principal.id")?,
        name: parse_utf8(&principal.name, "principal.name")?.into(),
        is_bot: principal.role() == internal::UserRole::Bot,
    })
}

fn role_to_proto(principal: &Principal) -> internal::UserRole {
    match principal.role {
        UserRole::Agent if principal.is_bot => internal::UserRole::Bot,
        UserRole::Visitor => internal::UserRole::Visitor,
        UserRole::Agent => internal::UserRole::Agent,
        UserRole::Supervisor => internal::UserRole::Supervisor,
    }
}

/// The 16 bytes of an id, to the wire.
pub fn id_to_proto(id: &[u8; 16]) -> Bytes {
    Bytes::copy_from_slice(id)
}

/// From the wire; `from_uuid` makes the id of its UUID.
pub fn id_from_proto<T>(
    id: &[u8],
    from_uuid: fn(Uuid) -> T,
    field: &'static str,
) -> Result<T, ConvertError> {
    Uuid::from_slice(id).map(from_uuid).map_err(|_| ConvertError::InvalidField(field))
}

pub(super) fn utf8_to_bytes(text: &str) -> Bytes {
    Bytes::copy_from_slice(text.as_bytes())
}

pub(super) fn parse_utf8<'a>(text: &'a [u8], field: &'static str) -> Result<&'a str, ConvertError> {
    str::from_utf8(text).map_err(|_| ConvertError::InvalidField(field))
}
