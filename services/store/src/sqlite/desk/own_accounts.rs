//! Links for passwords, and the other statements about people's own accounts.

use super::SqliteDesk;
use super::accounts::account_from_row;
use crate::desk::DeskStoreError;
use crate::people::OwnAccountStore;
use crate::sqlite::error::invalid_column_error;
use async_trait::async_trait;
use frontdesk_core::identity::password_link::{LinkPurpose, LinkTokenHash, PasswordLinkRecord};
use frontdesk_core::ids::{AgentId, InvalidId, SiteId};
use frontdesk_core::site::AgentAccount;
use frontdesk_core::time::Timestamp;
use rusqlite::{OptionalExtension as _, Row, params};
use uuid::Uuid;

const SELECT_ACCOUNTS_WITH_EMAIL: &str = "SELECT id, site, email, role, profile, disabled,
    generation, password_hash FROM accounts WHERE email = ?1 ORDER BY id LIMIT ?2";
const UPDATE_NAME: &str = "UPDATE accounts SET profile = json_set(profile, '$.name', ?4)
    WHERE site = ?1 AND id = ?2 AND generation = ?3";
const PUT_LINK: &str = "INSERT OR REPLACE INTO password_links
    (site, account, token_hash, is_invitation, generation, expires_at)
    SELECT site, id, ?3, ?4, ?5, ?6 FROM accounts WHERE site = ?1 AND id = ?2";
const SELECT_LINK_BY_HASH: &str = "SELECT site, account, token_hash, is_invitation, generation,
    expires_at FROM password_links WHERE token_hash = ?1";
const SELECT_LINKS_BY_SITE: &str = "SELECT site, account, token_hash, is_invitation, generation,
    expires_at FROM password_links WHERE site = ?1 ORDER BY account";
const UPDATE_PASSWORD_BY_LINK: &str =
    "UPDATE accounts SET password_hash = ?2, generation = generation + 1
    WHERE (id, generation) IN (SELECT account, generation FROM password_links WHERE token_hash = ?1)
    RETURNING generation";
const DELETE_LINK: &str = "DELETE FROM password_links WHERE token_hash = ?1";

#[async_trait]
impl OwnAccountStore for SqliteDesk {
    async fn list_accounts_with_email(
        &self,
        email: &str,
        limit: u32,
    ) -> Result<Vec<(AgentAccount, String)>, DeskStoreError> {
        let email = email.to_owned();
        self.run_query_on_thread(move |connection| {
            connection
                .prepare_cached(SELECT_ACCOUNTS_WITH_EMAIL)?
                .query_map(params![email, limit], |row| Ok((account_from_row(row)?, row.get(7)?)))?
                .collect()
        })
        .await
    }

    async fn change_account_name(&self, account: AgentAccount) -> Result<(), DeskStoreError> {
        self.run_change_on_thread(move |connection| {
            let changed = connection.prepare_cached(UPDATE_NAME)?.execute(params![
                account.site.as_str(),
                account.id.as_bytes(),
                account.token_generation,
                &*account.profile.name,
            ])?;
            Ok(if changed == 0 { Err(DeskStoreError::Missing("account")) } else { Ok(()) })
        })
        .await
    }

    async fn put_password_link(&self, link: PasswordLinkRecord) -> Result<(), DeskStoreError> {
        self.run_change_on_thread(move |connection| {
            let changed = connection.prepare_cached(PUT_LINK)?.execute(params![
                link.site.as_str(),
                link.account.as_bytes(),
                link.token_hash,
                link.purpose == LinkPurpose::Invitation,
                link.token_generation,
                link.expires_at.as_millis().cast_signed(),
            ])?;
            Ok(if changed == 0 { Err(DeskStoreError::Missing("account")) } else { Ok(()) })
        })
        .await
    }

    async fn find_password_link(
        &self,
        token_hash: LinkTokenHash,
    ) -> Result<Option<PasswordLinkRecord>, DeskStoreError> {
        self.run_query_on_thread(move |connection| {
            connection
                .prepare_cached(SELECT_LINK_BY_HASH)?
                .query_row(params![token_hash], link_from_row)
                .optional()
        })
        .await
    }

    async fn list_password_links(
        &self,
        site: &SiteId,
    ) -> Result<Vec<PasswordLinkRecord>, DeskStoreError> {
        let site = site.clone();
        self.run_query_on_thread(move |connection| {
            connection
                .prepare_cached(SELECT_LINKS_BY_SITE)?
                .query_map([site.as_str()], link_from_row)?
                .collect()
        })
        .await
    }

    async fn use_password_link(
        &self,
        token_hash: LinkTokenHash,
        password_hash: String,
    ) -> Result<u32, DeskStoreError> {
        self.run_change_on_thread(move |connection| {
            let transaction = connection.transaction()?;
            let generation: Option<u32> = transaction
                .prepare_cached(UPDATE_PASSWORD_BY_LINK)?
                .query_row(params![token_hash, password_hash], |row| row.get(0))
                .optional()?;
            transaction.prepare_cached(DELETE_LINK)?.execute(params![token_hash])?;
            transaction.commit()?;
            Ok(generation.ok_or(DeskStoreError::Missing("link")))
        })
        .await
    }
}

fn link_from_row(row: &Row<'_>) -> rusqlite::Result<PasswordLinkRecord> {
    let (site, is_invitation): (String, bool) = (row.get(0)?, row.get(3)?);
    Ok(PasswordLinkRecord {
        site: site.parse().map_err(|e: InvalidId| invalid_column_error(0, e))?,
        account: AgentId::from_uuid(Uuid::from_bytes(row.get(1)?)),
        token_hash: row.get(2)?,
        purpose: if is_invitation { LinkPurpose::Invitation } else { LinkPurpose::Reset },
        token_generation: row.get(4)?,
        expires_at: Timestamp::from_millis(row.get::<_, i64>(5)?.cast_unsigned()),
    })
}
