//! Links for passwords, and the other statements about people's own accounts.

use super::row_decoding::{account_from_row, damaged_error, token_generation_from_row};
use super::{PostgresDesk, has_no_nul};
use crate::desk::DeskStoreError;
use crate::people::OwnAccountStore;
use crate::postgres::connection_pool::QueryParams;
use async_trait::async_trait;
use frontdesk_core::identity::password_link::{LinkPurpose, LinkTokenHash, PasswordLinkRecord};
use frontdesk_core::ids::{AgentId, SiteId};
use frontdesk_core::site::AgentAccount;
use frontdesk_core::time::Timestamp;
use tokio_postgres::Row;

const SELECT_ACCOUNTS_WITH_EMAIL: &str = "SELECT id, site, email, role, profile, disabled,
    generation, password_hash FROM accounts WHERE email = $1 ORDER BY id LIMIT $2";
const UPDATE_NAME: &str = "UPDATE accounts
    SET profile = jsonb_set(profile::jsonb, '{name}', to_jsonb($4::text))::text
    WHERE site = $1 AND id = $2 AND generation = $3 RETURNING id";
const PUT_LINK: &str = "INSERT INTO password_links
    (site, account, token_hash, is_invitation, generation, expires_at)
    SELECT site, id, $3, $4, $5, $6 FROM accounts WHERE site = $1 AND id = $2
    ON CONFLICT (account) DO UPDATE
    SET token_hash = $3, is_invitation = $4, generation = $5, expires_at = $6 RETURNING account";
const SELECT_LINK_BY_HASH: &str = "SELECT site, account, token_hash, is_invitation, generation,
    expires_at FROM password_links WHERE token_hash = $1";
const SELECT_LINKS_BY_SITE: &str = "SELECT site, account, token_hash, is_invitation, generation,
    expires_at FROM password_links WHERE site = $1 ORDER BY account";
const USE_LINK: &str =
    "WITH used AS (DELETE FROM password_links WHERE token_hash = $1 RETURNING account, generation)
    UPDATE accounts SET password_hash = $2, generation = accounts.generation + 1 FROM used
    WHERE id = used.account AND accounts.generation = used.generation
    RETURNING accounts.generation";

#[async_trait]
impl OwnAccountStore for PostgresDesk {
    async fn list_accounts_with_email(
        &self,
        email: &str,
        limit: u32,
    ) -> Result<Vec<(AgentAccount, String)>, DeskStoreError> {
        if !has_no_nul(email) {
            return Ok(Vec::new());
        }
        let rows =
            self.query_rows(SELECT_ACCOUNTS_WITH_EMAIL, &[&email, &i64::from(limit)]).await?;
        rows.iter().map(|row| Ok((account_from_row(row)?, row.get(7)))).collect()
    }

    async fn change_account_name(&self, account: AgentAccount) -> Result<(), DeskStoreError> {
        let params: QueryParams<'_> = &[
            &account.site.as_str(),
            &account.id.as_uuid(),
            &i64::from(account.token_generation),
            &account.profile.name.to_string(),
        ];
        let changed = self.query_row(UPDATE_NAME, params).await?;
        changed.map(drop).ok_or(DeskStoreError::Missing("account"))
    }

    async fn put_password_link(&self, link: PasswordLinkRecord) -> Result<(), DeskStoreError> {
        let params: QueryParams<'_> = &[
            &link.site.as_str(),
            &link.account.as_uuid(),
            &link.token_hash.as_slice(),
            &(link.purpose == LinkPurpose::Invitation),
            &i64::from(link.token_generation),
            &link.expires_at.as_millis().cast_signed(),
        ];
        self.query_row(PUT_LINK, params).await?.map(drop).ok_or(DeskStoreError::Missing("account"))
    }

    async fn find_password_link(
        &self,
        token_hash: LinkTokenHash,
    ) -> Result<Option<PasswordLinkRecord>, DeskStoreError> {
        let found = self.query_row(SELECT_LINK_BY_HASH, &[&token_hash.as_slice()]).await?;
        found.as_ref().map(link_from_row).transpose()
    }

    async fn list_password_links(
        &self,
        site: &SiteId,
    ) -> Result<Vec<PasswordLinkRecord>, DeskStoreError> {
        let rows = self.query_rows(SELECT_LINKS_BY_SITE, &[&site.as_str()]).await?;
        rows.iter().map(link_from_row).collect()
    }

    async fn use_password_link(
        &self,
        token_hash: LinkTokenHash,
        password_hash: String,
    ) -> Result<u32, DeskStoreError> {
        // A lost answer is not checked. The person then signs in with the new password.
        let changed = self.query_row(USE_LINK, &[&token_hash.as_slice(), &password_hash]).await?;
        token_generation_from_row(&changed.ok_or(DeskStoreError::Missing("link"))?, 0)
    }
}

fn link_from_row(row: &Row) -> Result<PasswordLinkRecord, DeskStoreError> {
    let is_invitation: bool = row.get(3);
    Ok(PasswordLinkRecord {
        site: row.get::<_, &str>(0).parse().map_err(damaged_error)?,
        account: AgentId::from_uuid(row.get(1)),
        token_hash: row.get::<_, &[u8]>(2).try_into().map_err(damaged_error)?,
        purpose: if is_invitation { LinkPurpose::Invitation } else { LinkPurpose::Reset },
        token_generation: token_generation_from_row(row, 4)?,
        expires_at: Timestamp::from_millis(row.get::<_, i64>(5).cast_unsigned()),
    })
}
