//! The origin of a message, in both directions.

use super::enums::WireEnum as _;
use super::{string_map_from_proto, string_map_to_proto};
use crate::v1;
use frontdesk_core::conversation::{MessageOrigin, SenderCheck};

pub(super) fn origin_to_proto(origin: &MessageOrigin) -> v1::MessageOrigin {
    v1::MessageOrigin {
        channel: origin.channel.to_string(),
        external_id: origin.external_id.to_string(),
        sender: origin.sender.to_string(),
        sender_check: origin.sender_check.to_proto().into(),
        may_be_robot: origin.may_be_robot,
        data: string_map_to_proto(&origin.data),
    }
}

pub(super) fn origin_from_proto(origin: v1::MessageOrigin) -> MessageOrigin {
    MessageOrigin {
        sender_check: SenderCheck::from_proto(origin.sender_check())
            .unwrap_or(SenderCheck::Unverified),
        channel: origin.channel.into(),
        external_id: origin.external_id.into(),
        sender: origin.sender.into(),
        may_be_robot: origin.may_be_robot,
        data: string_map_from_proto(origin.data),
    }
}
