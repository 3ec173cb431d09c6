//! Messages from other channels, in both directions.

use super::ConvertError;
use super::command::{
    convert_list, start_request_from_proto, start_request_to_proto, string_map_from_proto,
    string_map_to_proto,
};
use super::event::{
    attachment_from_proto, attachment_to_proto, contact_from_proto, contact_to_proto, parse_field,
};
use crate::{internal, v1};
use frontdesk_core::conversation::{MessageOrigin, ReceivedMessage, SenderCheck};

pub(super) fn origin_to_proto(origin: &MessageOrigin) -> v1::MessageOrigin {
    let sender_check = match origin.sender_check {
        SenderCheck::Verified => v1::SenderCheck::Verified,
        SenderCheck::Unverified => v1::SenderCheck::Unverified,
        SenderCheck::Failed => v1::SenderCheck::Failed,
    };
    v1::MessageOrigin {
        channel: origin.channel.to_string(),
        external_id: origin.external_id.to_string(),
        sender: origin.sender.to_string(),
        sender_check: sender_check.into(),
        may_be_robot: origin.may_be_robot,
        data: string_map_to_proto(&origin.data),
    }
}

pub(super) fn origin_from_proto(origin: v1::MessageOrigin) -> MessageOrigin {
    MessageOrigin {
        sender_check: match origin.sender_check() {
            v1::SenderCheck::Verified => SenderCheck::Verified,
            v1::SenderCheck::Unspecified | v1::SenderCheck::Unverified => SenderCheck::Unverified,
            v1::SenderCheck::Failed => SenderCheck::Failed,
        },
        channel: origin.channel.into(),
        external_id: origin.external_id.into(),
        sender: origin.sender.into(),
        may_be_robot: origin.may_be_robot,
        data: string_map_from_proto(origin.data),
    }
}

pub(super) fn received_message_to_proto(message: &ReceivedMessage) -> internal::ReceivedMessage {
    internal::ReceivedMessage {
        client_msg_id: message.client_msg_id.as_str().to_owned(),
        text: message.text.to_string(),
        attachments: message.attachments.iter().map(attachment_to_proto).collect(),
        origin: Some(origin_to_proto(&message.origin)),
        start: message.start.as_ref().map(start_request_to_proto),
        contact: message.contact.as_ref().map(contact_to_proto),
    }
}

pub(super) fn received_message_from_proto(
    message: internal::ReceivedMessage,
) -> Result<ReceivedMessage, ConvertError> {
    let origin = message.origin.ok_or(ConvertError::InvalidField("receive_message.origin"))?;
    Ok(ReceivedMessage {
        client_msg_id: parse_field(&message.client_msg_id, "receive_message.client_msg_id")?,
        text: message.text.into(),
        attachments: convert_list(message.attachments, attachment_from_proto)?,
        origin: origin_from_proto(origin),
        start: message.start.map(start_request_from_proto).transpose()?,
        contact: message.contact.map(contact_from_proto),
    })
}
