//! Links that open a conversation.

use super::{SqliteDesk, map_constraint_violation};
use crate::conversation_links::{ConversationLinkStore, MAX_REMOVED_LINKS};
use crate::desk::DeskStoreError;
use crate::sqlite::error::invalid_column_error;
use async_trait::async_trait;
use frontdesk_core::identity::conversation_link::ConversationLink;
use frontdesk_core::identity::password_link::LinkTokenHash;
use frontdesk_core::ids::{ConversationId, InvalidId};
use frontdesk_core::time::Timestamp;
use rusqlite::{OptionalExtension as _, Row, params};
use uuid::Uuid;

const INSERT_LINK: &str = "INSERT INTO conversation_links
    (secret_hash, site, conversation, expires_at) VALUES (?1, ?2, ?3, ?4)";
const DELETE_EXPIRED_LINKS: &str = "DELETE FROM conversation_links WHERE secret_hash IN
    (SELECT secret_hash FROM conversation_links WHERE expires_at <= ?1 LIMIT ?2)";
const SELECT_LINK: &str =
    "SELECT site, conversation, expires_at FROM conversation_links WHERE secret_hash = ?1";

#[async_trait]
impl ConversationLinkStore for SqliteDesk {
    async fn add_conversation_link(
        &self,
        secret_hash: LinkTokenHash,
        link: ConversationLink,
        now: Timestamp,
    ) -> Result<(), DeskStoreError> {
        let (now, expires_at) = (now.as_millis(), link.expires_at.as_millis().cast_signed());
        self.run_change_on_thread(move |connection| {
            let transaction = connection.transaction()?;
            transaction
                .prepare_cached(DELETE_EXPIRED_LINKS)?
                .execute(params![now.cast_signed(), MAX_REMOVED_LINKS])?;
            let (site, conversation) = (link.site.as_str(), link.conversation.as_bytes());
            let inserted = transaction
                .prepare_cached(INSERT_LINK)?
                .execute(params![secret_hash, site, conversation, expires_at])
                .map(drop);
            if let Err(refusal) = map_constraint_violation(inserted, "link", "site")? {
                return Ok(Err(refusal));
            }
            transaction.commit().map(Ok)
        })
        .await
    }

    async fn find_conversation_link(
        &self,
        secret_hash: LinkTokenHash,
    ) -> Result<Option<ConversationLink>, DeskStoreError> {
        self.run_query_on_thread(move |connection| {
            let mut statement = connection.prepare_cached(SELECT_LINK)?;
            statement.query_row(params![secret_hash], conversation_link_from_row).optional()
        })
        .await
    }
}

fn conversation_link_from_row(row: &Row<'_>) -> rusqlite::Result<ConversationLink> {
    let site: String = row.get(0)?;
    Ok(ConversationLink {
        site: site.parse().map_err(|e: InvalidId| invalid_column_error(0, e))?,
        conversation: ConversationId::from_uuid(Uuid::from_bytes(row.get(1)?)),
        expires_at: Timestamp::from_millis(row.get::<_, i64>(2)?.cast_unsigned()),
    })
}
