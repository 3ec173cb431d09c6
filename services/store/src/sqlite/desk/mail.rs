//! The tables about outgoing mail.

use super::{SqliteDesk, map_constraint_violation};
use crate::desk::DeskStoreError;
use crate::mail::{MailStore, SentMailRecord};
use async_trait::async_trait;
use frontdesk_core::ids::{ConversationId, SiteId};
use frontdesk_core::mail::{MailAddressHash, SentMailCounts};
use rusqlite::params;

const ADD_KEY: &str = "INSERT OR IGNORE INTO mail_key (id, secret) VALUES (1, ?1)";
const SELECT_KEY: &str = "SELECT secret FROM mail_key";
const COUNT_MAILS: &str = "SELECT
    (SELECT count(*) FROM sent_mails
        WHERE site = ?1 AND message_id <> ?2 AND class = ?3 AND address = ?4 AND at > ?6),
    (SELECT count(*) FROM sent_mails
        WHERE conversation = ?5 AND message_id <> ?2 AND class = ?3 AND at > ?7),
    (SELECT count(*) FROM sent_mails
        WHERE site = ?1 AND message_id <> ?2 AND class = ?3 AND at > ?8)";
const ADD_MAIL: &str = "INSERT INTO sent_mails (site, message_id, class, address, conversation, at)
    VALUES (?1, ?2, ?3, ?4, ?5, ?6) ON CONFLICT (site, message_id) DO UPDATE SET at = excluded.at";
const DELETE_OLD_MAILS: &str = "DELETE FROM sent_mails WHERE site = ?1 AND at < ?2";
const DELETE_MAILS_OF_CONVERSATION: &str = "DELETE FROM sent_mails WHERE conversation = ?1";
const ADD_SUPPRESSION: &str =
    "INSERT INTO mail_suppressions (site, address) VALUES (?1, ?2) ON CONFLICT DO NOTHING";
const SELECT_SUPPRESSION: &str = "SELECT 1 FROM mail_suppressions WHERE site = ?1 AND address = ?2";

#[async_trait]
impl MailStore for SqliteDesk {
    async fn load_or_create_mail_key(&self, new_key: [u8; 32]) -> Result<Vec<u8>, DeskStoreError> {
        self.run_query_on_thread(move |connection| {
            connection.execute(ADD_KEY, params![new_key])?;
            connection.query_row(SELECT_KEY, [], |row| row.get(0))
        })
        .await
    }

    async fn count_sent_mails(
        &self,
        mail: &SentMailRecord,
    ) -> Result<SentMailCounts, DeskStoreError> {
        let mail = mail.clone();
        self.run_query_on_thread(move |connection| {
            let [address_start, conversation_start, site_start] = mail.period_starts();
            let parameters = params![
                mail.site.as_str(),
                mail.message_id,
                mail.class.stored_name(),
                mail.address,
                mail.conversation.map(|id| *id.as_bytes()),
                address_start,
                conversation_start,
                site_start,
            ];
            connection.prepare_cached(COUNT_MAILS)?.query_row(parameters, |row| {
                let (to_address, in_conversation) = (row.get(0)?, row.get(1)?);
                Ok(SentMailCounts { to_address, in_conversation, of_site: row.get(2)? })
            })
        })
        .await
    }

    async fn add_sent_mail(&self, mail: &SentMailRecord) -> Result<(), DeskStoreError> {
        let mail = mail.clone();
        self.run_change_on_thread(move |connection| {
            let site = mail.site.as_str();
            let old_mails = params![site, mail.retention_start()];
            connection.prepare_cached(DELETE_OLD_MAILS)?.execute(old_mails)?;
            let added = connection.prepare_cached(ADD_MAIL)?.execute(params![
                site,
                mail.message_id,
                mail.class.stored_name(),
                mail.address,
                mail.conversation.map(|id| *id.as_bytes()),
                mail.at.as_millis().cast_signed(),
            ]);
            map_constraint_violation(added.map(drop), "mail", "site")
        })
        .await
    }

    async fn remove_sent_mails(&self, conversation: ConversationId) -> Result<(), DeskStoreError> {
        self.run_query_on_thread(move |connection| {
            let mut statement = connection.prepare_cached(DELETE_MAILS_OF_CONVERSATION)?;
            statement.execute(params![conversation.as_bytes()]).map(drop)
        })
        .await
    }

    async fn suppress_mail_address(
        &self,
        site: &SiteId,
        address: MailAddressHash,
    ) -> Result<(), DeskStoreError> {
        let site = site.clone();
        self.run_change_on_thread(move |connection| {
            let added = connection.execute(ADD_SUPPRESSION, params![site.as_str(), address]);
            map_constraint_violation(added.map(drop), "suppression", "site")
        })
        .await
    }

    async fn is_mail_address_suppressed(
        &self,
        site: &SiteId,
        address: MailAddressHash,
    ) -> Result<bool, DeskStoreError> {
        let site = site.clone();
        self.run_query_on_thread(move |connection| {
            connection.prepare_cached(SELECT_SUPPRESSION)?.exists(params![site.as_str(), address])
        })
        .await
    }
}
