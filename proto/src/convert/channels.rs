//! The origin of a message, in both directions.

use super::{string_map_from_proto, string_map_to_proto};
use crate::v1;
use frontdesk_core::conversation::{MessageOrigin, SenderCheck};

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
