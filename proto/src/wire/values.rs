//! Converts ids, numbers, texts and times.

use crate::protobuf_time::{ProtoDuration, ProtoTimestamp};
use crate::{times, v1, wire_required, wire_tuple};
use bytes::Bytes;
use frontdesk_core::cluster::delivery_key::DeliveryKey;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::format::DataFormat;
use frontdesk_core::ids::{
    ActionId, AgentId, ArticleId, AttachmentId, ClientMsgId, ConnectionId, ConversationId, Epoch,
    FieldId, NodeId, OfferId, PresenceGroupId, QuestionId, QueueId, Seq, SiteId, SkillId,
    VisitorId,
};
use frontdesk_core::language::Language;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_presence_core::RequestId;
use frontdesk_presence_core::skills::{SkillLevel, Skills};
use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use uuid::Uuid;

/// Each entry has Rust types, their form on the wire, the way there, and the way back.
#[macro_export]
macro_rules! wire_values {
    ($($($Type:ty),+ as $Form:ty: |$value:ident| $to:expr, |$wire:ident| $from:expr;)*) => {$($(
        impl $crate::wire::Wire<$Form, crate::WireOwner> for $Type {
            fn to_wire(&self) -> $Form {
                let $value = self;
                $to
            }

            fn from_wire($wire: $Form) -> Result<Self, $crate::wire::ConvertError> {
                Option::ok_or($from, $crate::wire::MALFORMED)
            }
        }
    )+)*};
}

wire_values! {
    bool, i32, u32, u64 as Self: |value| *value, |value| Some(value);
    String, Bytes, v1::Event as Self: |value| value.clone(), |value| Some(value);
    u8 as u32: |number| u32::from(*number), |number| number.try_into().ok();
    Arc<str> as String: |text| String::from(&**text), |text| Some(text.into());
    Vec<u8> as Bytes: |bytes| Bytes::copy_from_slice(bytes), |bytes| Some(bytes.into());

    Seq as u32: |seq| seq.get(), |number| Some(Self::new(number));
    Epoch as u64: |epoch| epoch.get(), |number| Some(Self::new(number));
    DataFormat as u32: |format| format.0, |number| Some(Self(number));
    ShardId as u32: |shard| shard.get().into(), |n| n.try_into().ok().and_then(Self::new);
    Language as String: |language| language.as_str().into(), |tag| Self::from_tag(&tag);
    Uuid, serde_json::Value as String:
        |value| value.to_string(),
        |text| text.parse().ok();
    ActionId, ClientMsgId, FieldId, NodeId, QuestionId, QueueId, SiteId, SkillId as String:
        |id| id.as_str().into(),
        |text| text.parse().ok();
    // Unlike `parse`, this accepts the nil UUID, which stands for the system or the start of a list.
    AgentId, ArticleId, AttachmentId, ConnectionId, ConversationId, OfferId, PresenceGroupId,
    RequestId, VisitorId as String:
        |id| id.as_uuid().to_string(),
        |text| Uuid::try_parse(&text).ok().map(Self::from_uuid);
    DeliveryKey as Bytes:
        |key| Bytes::copy_from_slice(key.as_bytes()),
        |bytes| bytes[..].try_into().ok().map(Self::from_bytes);
    SkillLevel as u32:
        |level| level.as_number().into(),
        |number| u8::from_wire(number)?.try_into().ok();
    Skills as BTreeMap<String, u32>:
        |skills| skills.iter().map(|(skill, level)| (skill.to_wire(), level.to_wire())).collect(),
        |levels| BTreeMap::<SkillId, SkillLevel>::from_wire(levels).ok().map(Self::from_iter);
    Skills as HashMap<String, u32>:
        |skills| skills.iter().map(|(skill, level)| (skill.to_wire(), level.to_wire())).collect(),
        |levels| BTreeMap::<SkillId, SkillLevel>::from_wire(levels).ok().map(Self::from_iter);

    Timestamp as ProtoTimestamp:
        |time| times::timestamp_to_proto(*time),
        |time| times::timestamp_from_proto(&time);
    Millis as ProtoDuration:
        |millis| times::millis_to_proto(*millis),
        |duration| times::millis_from_proto(&duration);
}

wire_tuple!(() = Empty {});
wire_required!(Timestamp, ProtoTimestamp);
wire_required!(Millis, ProtoDuration);
wire_required!(v1::Event, v1::Event);
