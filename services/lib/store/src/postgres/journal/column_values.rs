//! Converts shards, sequence numbers and epochs to PostgreSQL's signed integers, and back.

use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::{ConversationId, Epoch, Seq};

/// The shard of a conversation, as stored in its column.
pub fn shard_column_of_conversation(conversation: ConversationId) -> i16 {
    i16::try_from(ShardId::of_conversation(conversation).get()).unwrap_or(i16::MAX)
}

pub(super) fn seq_from_column(value: i64) -> Seq {
    Seq::new(u32::try_from(value).unwrap_or(u32::MAX))
}

pub(super) fn epoch_from_column(value: i64) -> Epoch {
    Epoch::new(u64::try_from(value).unwrap_or(0))
}

/// Epochs are log indexes, which never come near the maximum of the column.
pub(super) fn epoch_to_column(epoch: Epoch) -> i64 {
    i64::try_from(epoch.get()).unwrap_or(i64::MAX)
}
