//! The tables about outgoing mail. Repeating a change is harmless, so a lost answer is not checked.

use super::row_decoding::damaged_error;
use super::{PostgresDesk, map_constraint_violation};
use crate::desk::DeskStoreError;
use crate::mail::{MailStore, SentMailRecord};
use crate::postgres::connection_pool::QueryParams;
use async_trait::async_trait;
use frontdesk_core::ids::{ConversationId, SiteId};
use frontdesk_core::mail::{MailAddressHash, SentMailCounts};

/// The update changes nothing. It makes the statement return a key that exists already.
const ADD_KEY: &str = "INSERT INTO mail_key (id, secret) VALUES (1, $1)
    ON CONFLICT (id) DO UPDATE SET secret = mail_key.secret RETURNING secret";
const COUNT_MAILS: &str = "SELECT
    (SELECT count(*) FROM sent_mails
        WHERE site = $1 AND message_id <> $2 AND class = $3 AND address = $4 AND at > $6),
    (SELECT count(*) FROM sent_mails
        WHERE conversation = $5 AND message_id <> $2 AND class = $3 AND at > $7),
    (SELECT count(*) FROM sent_mails
        WHERE site = $1 AND message_id <> $2 AND class = $3 AND at > $8)";
const ADD_MAIL: &str = "WITH removed AS
    (DELETE FROM sent_mails WHERE site = $1 AND at < $7 AND message_id <> $2)
    INSERT INTO sent_mails (site, message_id, class, address, conversation, at)
    VALUES ($1, $2, $3, $4, $5, $6) ON CONFLICT (site, message_id) DO UPDATE SET at = $6";
const DELETE_MAILS_OF_CONVERSATION: &str = "DELETE FROM sent_mails WHERE conversation = $1";
const ADD_SUPPRESSION: &str =
    "INSERT INTO mail_suppressions (site, address) VALUES ($1, $2) ON CONFLICT DO NOTHING";
const SELECT_SUPPRESSION: &str = "SELECT 1 FROM mail_suppressions WHERE site = $1 AND address = $2";

#[async_trait]
impl MailStore for PostgresDesk {
    async fn load_or_create_mail_key(&self, new_key: [u8; 32]) -> Result<Vec<u8>, DeskStoreError> {
        let params: QueryParams<'_> = &[&new_key.as_slice()];
        let row = self.query_row(ADD_KEY, params).await?;
        row.map(|row| row.get(0)).ok_or_else(|| damaged_error("the mail key is missing"))
    }

    async fn count_sent_mails(
        &self,
        mail: &SentMailRecord,
    ) -> Result<SentMailCounts, DeskStoreError> {
        let [address_start, conversation_start, site_start] = mail.period_starts();
        let params: QueryParams<'_> = &[
            &mail.site.as_str(),
            &mail.message_id,
            &mail.class.stored_name(),
            &mail.address.as_slice(),
            &mail.conversation.map(ConversationId::as_uuid),
            &address_start,
            &conversation_start,
            &site_start,
        ];
        let row = self.query_row(COUNT_MAILS, params).await?;
        let row = row.ok_or_else(|| damaged_error("the count has no row"))?;
        let count = |n: usize| u32::try_from(row.get::<_, i64>(n)).unwrap_or(u32::MAX);
        Ok(SentMailCounts { to_address: count(0), in_conversation: count(1), of_site: count(2) })
    }

    async fn add_sent_mail(&self, mail: &SentMailRecord) -> Result<(), DeskStoreError> {
        let params: QueryParams<'_> = &[
            &mail.site.as_str(),
            &mail.message_id,
            &mail.class.stored_name(),
            &mail.address.as_slice(),
            &mail.conversation.map(ConversationId::as_uuid),
            &mail.at.as_millis().cast_signed(),
            &mail.retention_start(),
        ];
        let added = self.pool.query_row(ADD_MAIL, params).await;
        added.map(drop).map_err(|failure| map_constraint_violation(failure, "mail"))
    }

    async fn remove_sent_mails(&self, conversation: ConversationId) -> Result<(), DeskStoreError> {
        let params: QueryParams<'_> = &[&conversation.as_uuid()];
        self.query_rows(DELETE_MAILS_OF_CONVERSATION, params).await.map(drop)
    }

    async fn suppress_mail_address(
        &self,
        site: &SiteId,
        address: MailAddressHash,
    ) -> Result<(), DeskStoreError> {
        let params: QueryParams<'_> = &[&site.as_str(), &address.as_slice()];
        let added = self.pool.query_row(ADD_SUPPRESSION, params).await;
        added.map(drop).map_err(|failure| map_constraint_violation(failure, "suppression"))
    }

    async fn is_mail_address_suppressed(
        &self,
        site: &SiteId,
        address: MailAddressHash,
    ) -> Result<bool, DeskStoreError> {
        let params: QueryParams<'_> = &[&site.as_str(), &address.as_slice()];
        Ok(self.query_row(SELECT_SUPPRESSION, params).await?.is_some())
    }
}
