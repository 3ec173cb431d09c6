//! Links between accounts and identities.

use super::{PostgresDesk, has_no_nul, row_decoding, statement_error_to_desk_error};
use crate::desk::DeskStoreError;
use crate::postgres::connection_pool::QueryParams;
use crate::postgres::error::StatementError;
use frontdesk_core::identity::oidc_identity::OidcIdentity;
use frontdesk_core::ids::{AgentId, SiteId};
use frontdesk_core::site::AgentAccount;
use tokio_postgres::Row;

const SELECT_ACCOUNT_BY_IDENTITY: &str =
    "SELECT id, site, email, role, profile, disabled, generation
    FROM accounts WHERE id = (SELECT account FROM identity_bindings
    WHERE site = $1 AND issuer = $2 AND subject = $3)";
const SELECT_IDENTITIES: &str = "SELECT issuer, subject FROM identity_bindings
    WHERE site = $1 AND account = $2 ORDER BY issuer";
const INSERT_BINDING: &str = "INSERT INTO identity_bindings (site, issuer, subject, account)
    SELECT site, $3, $4, id FROM accounts WHERE site = $1 AND id = $2
    ON CONFLICT DO NOTHING RETURNING account";
const DELETE_BINDINGS: &str =
    "WITH removed AS (DELETE FROM identity_bindings WHERE site = $1 AND account = $2)
    UPDATE accounts SET generation = generation + 1 WHERE site = $1 AND id = $2
    RETURNING generation";

impl PostgresDesk {
    pub(super) async fn select_account_by_identity(
        &self,
        site: &SiteId,
        identity: &OidcIdentity,
    ) -> Result<Option<AgentAccount>, DeskStoreError> {
        if !has_no_nul(&identity.issuer) || !has_no_nul(&identity.subject) {
            return Ok(None);
        }
        let params: QueryParams<'_> = &[&site.as_str(), &identity.issuer, &identity.subject];
        self.query_row(SELECT_ACCOUNT_BY_IDENTITY, params)
            .await?
            .as_ref()
            .map(row_decoding::account_from_row)
            .transpose()
    }

    pub(super) async fn select_identities_of_account(
        &self,
        site: &SiteId,
        id: AgentId,
    ) -> Result<Vec<OidcIdentity>, DeskStoreError> {
        let rows = self.query_rows(SELECT_IDENTITIES, &[&site.as_str(), &id.as_uuid()]).await?;
        let identity_from_row =
            |row: &Row| OidcIdentity { issuer: row.get(0), subject: row.get(1) };
        Ok(rows.iter().map(identity_from_row).collect())
    }

    pub(super) async fn insert_identity_binding(
        &self,
        site: &SiteId,
        id: AgentId,
        identity: &OidcIdentity,
    ) -> Result<(), DeskStoreError> {
        let params: QueryParams<'_> =
            &[&site.as_str(), &id.as_uuid(), &identity.issuer, &identity.subject];
        let not_bound_error = match self.pool.query_row(INSERT_BINDING, params).await {
            Ok(Some(_)) => return Ok(()),
            Ok(None) => DeskStoreError::Taken("identity"),
            Err(failure @ StatementError::OutcomeUnknown(_)) => {
                statement_error_to_desk_error(failure)
            }
            Err(failure) => return Err(statement_error_to_desk_error(failure)),
        };
        // The link may have existed before, or the answer was lost.
        match self.select_account_by_identity(site, identity).await? {
            Some(account) if account.id == id => return Ok(()),
            _ => {}
        }
        match self.query_row(super::SELECT_ACCOUNT_BY_ID, &[&site.as_str(), &id.as_uuid()]).await? {
            None => Err(DeskStoreError::Missing("account")),
            Some(_) => Err(not_bound_error),
        }
    }

    pub(super) async fn delete_bindings_and_revoke_tokens(
        &self,
        site: &SiteId,
        id: AgentId,
    ) -> Result<u32, DeskStoreError> {
        // A lost answer is not checked, because repeating the call is harmless.
        let updated = self.query_row(DELETE_BINDINGS, &[&site.as_str(), &id.as_uuid()]).await?;
        let row = updated.ok_or(DeskStoreError::Missing("account"))?;
        row_decoding::token_generation_from_row(&row, 0)
    }
}
