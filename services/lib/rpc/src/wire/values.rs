//! Maps ids, numbers and times, and the types that `frontdesk_proto::convert` already converts.

use super::{MalformedField, Wire, wire_required, wire_struct, wire_tuple};
use bytes::Bytes;
use frontdesk_core::addresses::{ClaimedAddress, CustomerAddress, Verification};
use frontdesk_core::cluster::delivery_key::DeliveryKey;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::conversation::{
    Consent, ErasedReason, LinkKind, Outcome, QueuedReason, RaisedAlarm, Request, RequestParts,
    UnservedReason, WakesOn,
};
use frontdesk_core::format::DataFormat;
use frontdesk_core::ids::{
    AgentId, ClientMsgId, ConnectionId, ConversationId, Epoch, FieldId, NodeId, OfferId, QueueId,
    Seq, SiteId, SkillId, VisitorId,
};
use frontdesk_core::language::Language;
use frontdesk_core::presence::{AgentStatus, RequestId};
use frontdesk_core::principal::{Audience, Participant, ParticipantKind, Principal};
use frontdesk_core::skills::{SkillLevel, Skills};
use frontdesk_core::tickets::{ConversationReference, DueTime, Target};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_proto::convert::{self, WireEnum};
use frontdesk_proto::protobuf_time::{ProtoDuration, ProtoTimestamp};
use frontdesk_proto::{internal, v1};
use std::collections::BTreeMap;
use std::sync::Arc;
use uuid::Uuid;

/// Each entry has Rust types, their form on the wire, the way there, and the way back.
macro_rules! wire_values {
    ($($($Type:ty),+ as $Form:ty: |$value:ident| $to:expr, |$wire:ident| $from:expr;)*) => {$($(
        impl Wire<$Form> for $Type {
            fn to_wire(&self) -> $Form {
                let $value = self;
                $to
            }

            fn from_wire($wire: $Form) -> Result<Self, MalformedField> {
                Option::ok_or_else($from, MalformedField::default)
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
    Uuid, ConversationReference as String: |id| id.to_string(), |text| text.parse().ok();
    ClientMsgId, FieldId, NodeId, QueueId, SiteId, SkillId as String:
        |id| id.as_str().into(),
        |text| text.parse().ok();
    // Unlike `parse`, this accepts the nil UUID, which stands for the system or the start of a list.
    AgentId, ConnectionId, ConversationId, OfferId, RequestId, VisitorId as String:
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

    AgentStatus, Audience, ErasedReason, ParticipantKind, QueuedReason, Target, UnservedReason,
    LinkKind, Outcome, Verification, WakesOn as i32:
        |value| value.to_proto().into(),
        |number| number.try_into().ok().and_then(Self::from_proto);
    Timestamp as ProtoTimestamp:
        |time| convert::timestamp_to_proto(*time),
        |time| convert::timestamp_from_proto(&time);
    Millis as ProtoDuration:
        |millis| convert::millis_to_proto(*millis),
        |duration| convert::millis_from_proto(&duration);
    Principal as internal::Principal:
        |principal| convert::principal_to_proto(principal),
        |principal| convert::principal_from_proto(&principal).ok();
    Request as Option<internal::RequestParts>:
        |request| RequestParts::to_wire(request.as_parts()),
        |parts| RequestParts::from_wire(parts).ok().map(Self::from);
    CustomerAddress as v1::CustomerAddress:
        |address| convert::customer_address_to_proto(address),
        |wire| Some(Self::from_stored_verification(
            ClaimedAddress::new(&wire.channel, &wire.address),
            Verification::from_proto(wire.verification()),
        ));
    Consent as v1::Consent:
        |consent| convert::consent_to_proto(consent),
        |consent| convert::consent_from_proto(&consent).ok();
    RaisedAlarm as v1::AlarmRaised:
        |alarm| convert::raised_alarm_to_proto(alarm),
        |alarm| convert::raised_alarm_from_proto(alarm).ok();
}

wire_tuple!(() = Empty {});
wire_struct!(Participant = v1::Participant { kind, id, name });
wire_struct!(DueTime = v1::DueTime { at, target });

wire_required!(Timestamp, ProtoTimestamp);
wire_required!(Millis, ProtoDuration);
wire_required!(Principal, internal::Principal);
wire_required!(v1::Event, v1::Event);
