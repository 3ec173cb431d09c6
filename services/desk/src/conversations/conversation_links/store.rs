//! The table of the links that open a conversation.

use crate::shared::store::DeskStore;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::access::identity::conversation_link::ConversationLink;
use frontdesk_desk_core::access::identity::password_link::LinkTokenHash;
use frontdesk_desk_store::desk::{Row, StoreResult};
use frontdesk_desk_store::sql;

/// Each new link removes at most this many expired ones, so that no call takes long.
const MAX_REMOVED_LINKS: u32 = 16;

impl DeskStore {
    /// Also removes some links of any site that have expired at `now`.
    pub(super) async fn add_conversation_link(
        &self,
        secret_hash: LinkTokenHash,
        link: ConversationLink,
        now: Timestamp,
    ) -> StoreResult<()> {
        let delete = sql!(
            "DELETE FROM conversation_links WHERE secret_hash IN
                (SELECT secret_hash FROM conversation_links WHERE expires_at <= $1
                LIMIT {MAX_REMOVED_LINKS} /*postgres FOR UPDATE SKIP LOCKED*/)",
            now,
        );
        self.execute(delete).await?;

        let insert = sql!(
            "INSERT INTO conversation_links (secret_hash, site, conversation, expires_at)
            VALUES ($1, $2, $3, $4)",
            secret_hash,
            link.site,
            link.conversation,
            link.expires_at,
        );
        self.execute(insert.or_taken("link")).await
    }

    pub(crate) async fn remove_conversation_links(
        &self,
        hashes: &[LinkTokenHash],
    ) -> StoreResult<()> {
        let delete = |hash: LinkTokenHash| {
            sql!("DELETE FROM conversation_links WHERE secret_hash = $1", hash)
        };
        self.transaction(hashes.iter().copied().map(delete).collect()).await.map(drop)
    }

    /// May return a link that has expired.
    pub(super) async fn find_conversation_link(
        &self,
        secret_hash: LinkTokenHash,
    ) -> StoreResult<Option<ConversationLink>> {
        let select = sql!(
            "SELECT site, conversation, expires_at FROM conversation_links WHERE secret_hash = $1",
            secret_hash,
        );
        self.fetch_optional(select, read_link).await
    }
}

fn read_link(row: &mut Row) -> StoreResult<ConversationLink> {
    Ok(ConversationLink { site: row.read()?, conversation: row.read()?, expires_at: row.read()? })
}
