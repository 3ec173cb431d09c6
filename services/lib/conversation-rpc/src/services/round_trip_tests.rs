//! Tests that no value is lost between Rust and the internal schema.

use crate::api::courier::PushedCommit;
use crate::api::queueing::{QueuePosition, QueueView};
use crate::api::routing::RoutingExplanation;
use crate::api::sessions::{
    ConversationFilter, ConversationPageStart, ConversationSummaryPage, EventPage, EventPageQuery,
    FollowedEventPage, GatewayAttachReply, GatewayAttachRequest, ScannedEventPage,
    StatisticsRecordPage, TimerPage,
};
use frontdesk_conversation::commit_log::LogPage;
use frontdesk_conversation::erasure::{ErasedDataRemnants, PendingErasure};
use frontdesk_conversation::{Command, ConversationOpening, ConversationSummary, TimerFilter};
use frontdesk_conversation_proto::{event_from_proto, event_to_proto};
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_presence_core::{PresenceAction, PresenceReply};
use frontdesk_proto::protobuf_time::{ProtoDuration, ProtoTimestamp};
use frontdesk_proto::{internal, v1};
use frontdesk_rpc::api::cluster_view::ClusterView;
use frontdesk_rpc::api::voter::{
    ClusterUpdate, MembershipChange, PresenceGroupStatus, PresenceProposal,
};
use frontdesk_rpc::wire::Wire;
use prost::Message;
use prost_reflect::{
    DescriptorPool, DynamicMessage, FieldDescriptor, Kind, MessageDescriptor, Value,
};
use rand::rngs::StdRng;
use rand::seq::IteratorRandom as _;
use rand::{RngExt as _, SeedableRng as _};
use std::fmt::Debug;
use uuid::Uuid;

/// Sets every field, and one case of each `oneof`.
fn random_message(descriptor: &MessageDescriptor, rng: &mut StdRng) -> DynamicMessage {
    let mut fields: Vec<_> =
        descriptor.fields().filter(|field| field.containing_oneof().is_none()).collect();
    fields.extend(descriptor.oneofs().filter_map(|oneof| oneof.fields().choose(rng)));
    // These exclude fields that are set, or follow from them.
    fields.retain(|field| !["confirmed_at", "messenger_account"].contains(&field.name()));
    if descriptor.full_name() == "frontdesk.v1.Message" {
        // A message either asks or answers.
        let unset = if rng.random() { "ask" } else { "answer" };
        fields.retain(|field| field.name() != unset);
    }
    if descriptor.name() == "ActionField" && fields.iter().any(|field| field.name() == "schema") {
        // Only a value has a title.
        fields.retain(|field| field.name() != "title");
    }

    let mut message = DynamicMessage::new(descriptor.clone());
    for field in fields {
        let value = match random_value(&field, rng) {
            Value::Message(entry) if field.is_map() => {
                let [key, value] =
                    [1, 2].map(|n| entry.get_field_by_number(n).unwrap().into_owned());
                Value::Map([(key.into_map_key().unwrap(), value)].into())
            }
            value if field.is_list() => Value::List(vec![value]),
            value => value,
        };
        message.set_field(&field, value);
    }
    message
}

fn random_value(field: &FieldDescriptor, rng: &mut StdRng) -> Value {
    match (field.kind(), field.name()) {
        (Kind::Enum(_), "stage") => Value::EnumNumber(rng.random_range(1..=3)),
        (Kind::Enum(_), "sender_check") => Value::EnumNumber(v1::SenderCheck::Verified.into()),
        (Kind::Enum(_), "verification") => Value::EnumNumber(v1::Verification::Channel.into()),
        (Kind::Message(descriptor), _) => Value::Message(random_message(&descriptor, rng)),
        (Kind::Enum(descriptor), _) => {
            Value::EnumNumber(descriptor.values().skip(1).choose(rng).unwrap().number())
        }
        (Kind::String, "language" | "languages") => Value::String("de".into()),
        (Kind::String, "reference") => Value::String("7K3M9-QTX2B".into()),
        (Kind::String, "done") => Value::String(r#"{"order":7}"#.into()),
        (Kind::String, "addresses" | "blind_copies" | "copy_to" | "removed" | "replacement") => {
            Value::String("ada@shop.example".into())
        }
        (Kind::String, _) if field.parent_message().name() == "Recipients" => {
            Value::String("ada@shop.example".into())
        }
        (Kind::String, "to" | "also_to" | "cc")
            if field.parent_message().name() == "EmailFacts" =>
        {
            Value::String("ada@shop.example".into())
        }
        (Kind::String, "trigger") => Value::String("message".into()),
        (Kind::String, "actions") => Value::String("notify".into()),
        // A UUID is also a valid id of a site or a queue.
        (Kind::String, _) => Value::String(Uuid::from_u128(rng.random()).to_string()),
        (Kind::Bytes, "delivery_key") => Value::Bytes(vec![rng.random::<u8>(); 32].into()),
        (Kind::Bytes, _) => Value::Bytes(vec![rng.random_range(b'a'..=b'z'); 16].into()),
        // It follows from `verification`, which is always set.
        (Kind::Bool, "verified") => Value::Bool(true),
        (Kind::Bool, _) => Value::Bool(rng.random()),
        (Kind::Int32, "nanos") => Value::I32(7_000_000),
        (Kind::Int32, _) => Value::I32(rng.random()),
        (Kind::Int64, _) => Value::I64(rng.random::<u32>().into()),
        (Kind::Uint32, _) => Value::U32(rng.random_range(1..=5)),
        (Kind::Uint64, _) => Value::U64(rng.random()),
        (other, name) => panic!("add a value for {name} of the type {other:?}"),
    }
}

fn check_random_messages<T: Wire<M, O>, M: Message + Default + Clone + PartialEq + Debug, O>(
    schema: &DescriptorPool,
    name: &str,
) {
    let descriptor = schema.get_message_by_name(&format!("frontdesk.internal.v1.{name}")).unwrap();
    let mut rng = StdRng::seed_from_u64(1);
    for _ in 0..200 {
        let message: M = random_message(&descriptor, &mut rng).transcode_to().unwrap();
        let value = T::from_wire(message.clone()).unwrap_or_else(|e| panic!("{name}: {e}"));
        assert_eq!(value.to_wire(), message);
    }
}

#[track_caller]
fn assert_round_trip<T: Wire<M, O> + PartialEq + Debug, M: Message + Default, O>(value: T) {
    let message = M::decode(&*value.to_wire().encode_to_vec()).unwrap();
    assert_eq!(T::from_wire(message), Ok(value));
}

#[test]
fn every_field_of_the_schema_survives_its_rust_type() {
    let schema = DescriptorPool::decode(internal::FILE_DESCRIPTOR_SET).unwrap();
    macro_rules! check {
        ($($Type:ident)*) => { $(check!($Type = $Type);)* };
        ($Type:ident = $Message:ident) => {
            check_random_messages::<$Type, internal::$Message, _>(&schema, stringify!($Message))
        };
    }

    check!(GatewayAttachRequest GatewayAttachReply EventPage ScannedEventPage FollowedEventPage);
    check!(ConversationFilter ConversationSummaryPage ConversationOpening StatisticsRecordPage);
    check!(TimerFilter TimerPage PendingErasure QueueView QueuePosition RoutingExplanation);
    check!(PresenceProposal PresenceReply PresenceGroupStatus MembershipChange);
    check!(ClusterUpdate ClusterView LogPage PushedCommit);
    check!(EventPageQuery = ReadEventPageRequest);
    check!(ErasedDataRemnants = FinishErasuresResponse);
}

/// Random messages for each case of the message's only `oneof`, so that chance misses none.
fn random_messages_of_each_case(name: &str) -> Vec<DynamicMessage> {
    let schema = DescriptorPool::decode(internal::FILE_DESCRIPTOR_SET).unwrap();
    let descriptor = schema.get_message_by_name(name).unwrap();
    let mut rng = StdRng::seed_from_u64(1);

    let mut messages = Vec::new();
    for case in descriptor.oneofs().next().unwrap().fields() {
        for _ in 0..40 {
            let mut message = random_message(&descriptor, &mut rng);
            message.set_field(&case, random_value(&case, &mut rng));
            messages.push(message);
        }
    }
    messages
}

#[test]
fn every_command_survives_its_rust_type() {
    for message in random_messages_of_each_case("frontdesk.internal.v1.Command") {
        let message: internal::Command = message.transcode_to().unwrap();

        let command = Command::from_wire(message.clone());

        assert_eq!(command.map(|command| command.to_wire()), Ok(message));
    }
}

#[test]
fn every_event_survives_its_rust_type() {
    for message in random_messages_of_each_case("frontdesk.v1.Event") {
        let message: v1::Event = message.transcode_to().unwrap();

        let event = event_from_proto(message.clone(), Seq::ZERO).map(|e| event_to_proto(&e));

        // The audience follows from the body.
        let audience = message.audience;
        assert_eq!(event.map(|event| v1::Event { audience, ..event }), Ok(message));
    }
}

#[test]
fn stored_summaries_survive_protobuf() {
    for line in include_str!("../../../../../tests/stored/0.1/values/summary.jsonl").lines() {
        let mut sample: serde_json::Value = line.parse().unwrap();
        let summary: ConversationSummary =
            serde_json::from_value(sample["summary"].take()).unwrap();
        assert_round_trip::<_, internal::ConversationSummary, _>(summary);
    }
}

#[test]
fn extreme_values_survive_protobuf() {
    assert_round_trip::<_, ProtoTimestamp, _>(Timestamp::from_millis(u64::MAX));
    assert_round_trip::<_, ProtoDuration, _>(Millis::new(u64::MAX));
    assert_round_trip::<_, internal::PresenceAction, _>(PresenceAction::Expire);
    assert_round_trip::<_, internal::ConversationFilter, _>(ConversationFilter::WithIds(vec![]));
    assert_round_trip::<_, internal::FollowEventPagesResponse, _>(vec![
        None::<FollowedEventPage>;
        2
    ]);
    for after_id in [None, Some(ConversationId::from_uuid(Uuid::nil()))] {
        let start = ConversationPageStart { changed_since: Timestamp::ZERO, after_id };
        assert_round_trip::<_, internal::ConversationPageStart, _>(start);
    }
}
