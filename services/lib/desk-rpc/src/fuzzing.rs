//! Entry points for fuzzing the messages between roles. Each function takes bytes and returns
//! whether they were valid.

use crate::desk::Desk;
use crate::desk_api::ForwardedAnswer;
use frontdesk_conversation_rpc::api::queueing::{QueuePosition, QueueView};
use frontdesk_conversation_rpc::api::routing::RoutingExplanation;
use frontdesk_conversation_rpc::api::sessions::{ConversationSummaryPage, StatisticsRecordPage};
use frontdesk_desk_core::sites::configuration::{AgentAccount, SiteConfig};
use frontdesk_proto::internal;
use frontdesk_proto::wire::Wire;
use frontdesk_rpc::ApiError;
use frontdesk_rpc::api::cluster_view::ClusterView;
use frontdesk_rpc::api::voter::ClusterUpdate;
use frontdesk_rpc::calls::{decode_json, encode_json};
use frontdesk_runtime::changes::{ChangeFeed, HasChangeFeed};
use futures::FutureExt as _;
use prost::Message;
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::sync::Arc;

/// A desk that implements no calls.
struct UnimplementedDesk(ChangeFeed);

impl HasChangeFeed for UnimplementedDesk {
    fn change_feed(&self) -> &ChangeFeed {
        &self.0
    }
}

impl crate::desk::stand_in::Desk for UnimplementedDesk {}

/// Returns whether the bytes are a valid `T`. Panics if encoding and decoding it again changes it.
fn check_json_round_trip<T: Serialize + DeserializeOwned>(bytes: &[u8]) -> bool {
    let Ok(value) = decode_json::<T>(bytes) else { return false };
    let encoded = encode_json(&value).expect("cannot encode the decoded value");
    let copy: T = decode_json(&encoded).expect("cannot decode the encoded value");
    assert_eq!(encode_json(&copy).expect("cannot encode the decoded value"), encoded);
    true
}

/// The same for a `T` that travels as the message `M`.
fn check_wire_round_trip<T: Wire<M, O>, M: Message + Default, O>(bytes: &[u8]) -> bool {
    let decode = |bytes: &[u8]| T::from_wire(M::decode(bytes).ok()?).ok();
    let Some(value) = decode(bytes) else { return false };
    let encoded = value.to_wire().encode_to_vec();
    let copy = decode(&encoded).expect("cannot decode the encoded value");
    assert_eq!(copy.to_wire().encode_to_vec(), encoded);
    true
}

/// Decodes a request to the desk: the call's name, a space, and its arguments as JSON.
pub fn fuzz_desk_call(bytes: &[u8]) -> bool {
    let Some(end) = bytes.iter().position(|byte| *byte == b' ') else { return false };
    let Ok(call) = std::str::from_utf8(&bytes[..end]) else { return false };
    let desk = <dyn Desk>::from_stand_in(Arc::new(UnimplementedDesk(ChangeFeed::default())));
    let answer = desk.answer_call(call, &bytes[end + 1..]).now_or_never();
    let is_known = <dyn Desk>::CALLS.contains(&call);
    is_known && matches!(answer, Some(Err(ApiError::Unimplemented(_))))
}

/// Decodes an answer. The first byte selects its type.
pub fn fuzz_role_answer(bytes: &[u8]) -> bool {
    let Some((kind, body)) = bytes.split_first() else { return false };
    match kind {
        b'n' => check_wire_round_trip::<ClusterUpdate, internal::ClusterUpdate, _>(body),
        b'v' => check_wire_round_trip::<ClusterView, internal::ClusterView, _>(body),
        b'r' => {
            check_wire_round_trip::<StatisticsRecordPage, internal::StatisticsRecordPage, _>(body)
        }
        b's' => {
            check_wire_round_trip::<ConversationSummaryPage, internal::ConversationSummaryPage, _>(
                body,
            )
        }
        b'S' => check_json_round_trip::<SiteConfig>(body),
        b'x' => check_wire_round_trip::<RoutingExplanation, internal::RoutingExplanation, _>(body),
        b'p' => check_wire_round_trip::<QueuePosition, internal::QueuePosition, _>(body),
        b'w' => check_wire_round_trip::<QueueView, internal::QueueView, _>(body),
        b'd' => check_json_round_trip::<ForwardedAnswer>(body),
        b'o' => check_json_round_trip::<AgentAccount>(body),
        _ => false,
    }
}
