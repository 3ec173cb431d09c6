//! Links that open a conversation.

use super::row_decoding::damaged_error;
use super::{PostgresDesk, map_constraint_violation};
use crate::conversation_links::{ConversationLinkStore, MAX_REMOVED_LINKS};
use crate::desk::DeskStoreError;
use crate::postgres::connection_pool::QueryParams;
use async_trait::async_trait;
use frontdesk_core::identity::conversation_link::ConversationLink;
use frontdesk_core::identity::password_link::LinkTokenHash;
use frontdesk_core::ids::ConversationId;
use frontdesk_core::time::Timestamp;

const ADD_LINK: &str = "WITH removed AS (DELETE FROM conversation_links WHERE secret_hash IN
        (SELECT secret_hash FROM conversation_links WHERE expires_at <= $5
        LIMIT $6 FOR UPDATE SKIP LOCKED))
    INSERT INTO conversation_links (secret_hash, site, conversation, expires_at)
    VALUES ($1, $2, $3, $4)";
const SELECT_LINK: &str =
    "SELECT site, conversation, expires_at FROM conversation_links WHERE secret_hash = $1";

#[async_trait]
impl ConversationLinkStore for PostgresDesk {
    async fn add_conversation_link(
        &self,
        secret_hash: LinkTokenHash,
        link: ConversationLink,
        now: Timestamp,
    ) -> Result<(), DeskStoreError> {
        let params: QueryParams<'_> = &[
            &secret_hash.as_slice(),
            &link.site.as_str(),
            &link.conversation.as_uuid(),
            &link.expires_at.as_millis().cast_signed(),
            &now.as_millis().cast_signed(),
            &MAX_REMOVED_LINKS,
        ];
        let added = self.pool.query_rows(ADD_LINK, params).await;
        added.map(drop).map_err(|failure| map_constraint_violation(failure, "link"))
    }

    async fn find_conversation_link(
        &self,
        secret_hash: LinkTokenHash,
    ) -> Result<Option<ConversationLink>, DeskStoreError> {
        let Some(row) = self.query_row(SELECT_LINK, &[&secret_hash.as_slice()]).await? else {
            return Ok(None);
        };
        Ok(Some(ConversationLink {
            site: row.get::<_, &str>(0).parse().map_err(damaged_error)?,
            conversation: ConversationId::from_uuid(row.get(1)),
            expires_at: Timestamp::from_millis(row.get::<_, i64>(2).cast_unsigned()),
        }))
    }
}
