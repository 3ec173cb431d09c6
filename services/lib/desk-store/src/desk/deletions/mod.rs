//! The marks of deleted conversations. A mark must hold nothing but an id and a time.

use super::database::DeskDatabase;
use super::error::StoreResult;
use super::{FeatureTables, PersonalData, Statement, as_list};
use crate::sql;
use frontdesk_core::ids::ConversationId;
use frontdesk_core::time::Timestamp;

pub(super) const TABLES: FeatureTables = FeatureTables {
    schema: Some(frontdesk_store::schema!("deletions")),
    personal_data: &[PersonalData::Kept {
        tables: &["deleted_conversations"],
        reason: "the ids keep imports and late writes from bringing a conversation back",
    }],
};

/// The comparison with an id follows.
pub(super) const DELETED_AT: &str =
    "SELECT deleted_at FROM deleted_conversations WHERE conversation";

pub(super) fn mark_as_deleted(conversations: &[ConversationId], now: Timestamp) -> Statement {
    sql!(
        "INSERT INTO deleted_conversations (conversation, deleted_at)
        SELECT unnest($1::uuid[]), $2::bigint
        ON CONFLICT (conversation) DO UPDATE SET deleted_at = excluded.deleted_at",
        as_list(conversations),
        now
    )
}

impl DeskDatabase {
    /// Ask before you start a conversation with a derived or stored id that `sessions` does not know.
    pub async fn is_conversation_deleted(&self, id: ConversationId) -> StoreResult<bool> {
        Ok(self.fetch_optional(sql!("{DELETED_AT} = $1", id), |_| Ok(())).await?.is_some())
    }
}
