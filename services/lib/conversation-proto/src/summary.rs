//! The summary of a conversation, as the journal stores it.

use frontdesk_conversation::ConversationSummary;
use frontdesk_proto::convert::ConvertError;
use frontdesk_proto::internal;
use frontdesk_proto::wire::Wire;
use prost::Message as _;

/// Encodes a summary as `frontdesk.internal.v1.ConversationSummary`.
pub fn encode_summary(summary: &ConversationSummary) -> Vec<u8> {
    let message: internal::ConversationSummary = summary.to_wire();
    message.encode_to_vec()
}

/// Decodes what `encode_summary` returned.
pub fn decode_summary(bytes: &[u8]) -> Result<ConversationSummary, ConvertError> {
    Wire::from_wire(internal::ConversationSummary::decode(bytes)?)
}
