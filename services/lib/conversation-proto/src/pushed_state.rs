//! Encodes the state that travels with a pushed event.
//!
//! The result is an `EventPush` without its event. Protobuf messages may be joined, so a gateway
//! appends these bytes to the push without decoding them.

use super::client_views::{summary_to_conversation_state, turn_to_proto};
use bytes::Bytes;
use frontdesk_conversation::{Conversation, ConversationSummary};
use frontdesk_core::principal::Audience;
use frontdesk_proto::convert::timestamp_to_proto;
use frontdesk_proto::v1;
use prost::Message as _;

/// The whole state, as a reader of this audience may see it.
pub fn encode_pushed_state(summary: &ConversationSummary, audience: Audience) -> Bytes {
    let state = v1::ConversationState {
        // The state may be ahead of its event, and the reader's access may end in between. So the
        // words of a message reach a reader only in the message's own event.
        last_customer_message: String::new(),
        last_reply: String::new(),
        // No event changes the visitor's connection, so `VisitorPresencePush` reports it.
        visitor_left_at: None,
        ..summary_to_conversation_state(summary, audience)
    };
    let push = v1::EventPush { state: Some(Box::new(state)), ..Default::default() };
    push.encode_to_vec().into()
}

/// The part of the state that a plain message changes. Only the staff may see it.
pub fn build_turn_state(conversation: &Conversation) -> v1::TurnState {
    v1::TurnState {
        turn: turn_to_proto(conversation.request().turn()).into(),
        waiting_since: conversation.customer_waiting_since().map(timestamp_to_proto),
        unread_until_seq: conversation.unread_until_seq().get(),
    }
}

/// The turn alone, in about 20 bytes.
pub fn encode_pushed_turn(turn_state: v1::TurnState) -> Bytes {
    v1::EventPush { turn_state: Some(turn_state), ..Default::default() }.encode_to_vec().into()
}
