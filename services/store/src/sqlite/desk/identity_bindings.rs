//! Links between accounts and identities. All statements run on one thread, so nothing can change
//! in between.

use super::{StatementResult, accounts};
use crate::desk::DeskStoreError;
use frontdesk_core::identity::oidc_identity::OidcIdentity;
use frontdesk_core::ids::{AgentId, SiteId};
use frontdesk_core::site::AgentAccount;
use rusqlite::{Connection, OptionalExtension, params};
use uuid::Uuid;

const SELECT_ACCOUNT_ID: &str =
    "SELECT account FROM identity_bindings WHERE site = ?1 AND issuer = ?2 AND subject = ?3";
const SELECT_IDENTITIES: &str = "SELECT issuer, subject FROM identity_bindings
    WHERE site = ?1 AND account = ?2 ORDER BY issuer";
const INSERT_BINDING: &str = "INSERT INTO identity_bindings (site, issuer, subject, account)
    SELECT site, ?3, ?4, id FROM accounts WHERE site = ?1 AND id = ?2
    ON CONFLICT DO NOTHING";
const DELETE_BINDINGS: &str = "DELETE FROM identity_bindings WHERE site = ?1 AND account = ?2";

pub(super) fn find_account_by_identity(
    connection: &Connection,
    site: &SiteId,
    identity: &OidcIdentity,
) -> rusqlite::Result<Option<AgentAccount>> {
    let bound = connection
        .prepare_cached(SELECT_ACCOUNT_ID)?
        .query_row(params![site.as_str(), identity.issuer, identity.subject], |row| row.get(0))
        .optional()?;
    match bound {
        Some(id) => {
            accounts::find_account_by_id(connection, site, AgentId::from_uuid(Uuid::from_bytes(id)))
        }
        None => Ok(None),
    }
}

pub(super) fn list_account_identities(
    connection: &Connection,
    site: &SiteId,
    id: AgentId,
) -> rusqlite::Result<Vec<OidcIdentity>> {
    connection
        .prepare_cached(SELECT_IDENTITIES)?
        .query_map(params![site.as_str(), id.as_bytes()], |row| {
            Ok(OidcIdentity { issuer: row.get(0)?, subject: row.get(1)? })
        })?
        .collect()
}

pub(super) fn bind_identity(
    connection: &Connection,
    site: &SiteId,
    id: AgentId,
    identity: &OidcIdentity,
) -> StatementResult<()> {
    let added = connection.prepare_cached(INSERT_BINDING)?.execute(params![
        site.as_str(),
        id.as_bytes(),
        identity.issuer,
        identity.subject
    ])?;
    if added > 0 {
        return Ok(Ok(()));
    }
    if accounts::find_account_by_id(connection, site, id)?.is_none() {
        return Ok(Err(DeskStoreError::Missing("account")));
    }
    let bound = find_account_by_identity(connection, site, identity)?;
    let is_already_bound = bound.is_some_and(|account| account.id == id);
    Ok(if is_already_bound { Ok(()) } else { Err(DeskStoreError::Taken("identity")) })
}

pub(super) fn unbind_identities_and_revoke_tokens(
    connection: &mut Connection,
    site: &SiteId,
    id: AgentId,
) -> StatementResult<u32> {
    let transaction = connection.transaction()?;
    let params = params![site.as_str(), id.as_bytes()];
    transaction.prepare_cached(DELETE_BINDINGS)?.execute(params)?;
    let generation = accounts::revoke_account_tokens(&transaction, site, id)?;
    transaction.commit()?;
    Ok(generation)
}
