//! Accounts, each within its site.

use super::{StatementResult, map_constraint_violation};
use crate::desk::DeskStoreError;
use crate::sql_common::{role_from_name, role_name};
use crate::sqlite::error::invalid_column_error;
use frontdesk_core::ids::{AgentId, InvalidId, SiteId};
use frontdesk_core::site::AgentAccount;
use rusqlite::{Connection, OptionalExtension, Row, params};
use std::collections::BTreeMap;
use uuid::Uuid;

const SELECT_ACCOUNTS_BY_SITE: &str = "SELECT id, site, email, role, profile, disabled, generation
    FROM accounts WHERE site = ?1 ORDER BY email";
const SELECT_ACCOUNT_BY_ID: &str = "SELECT id, site, email, role, profile, disabled, generation
    FROM accounts WHERE site = ?1 AND id = ?2";
const SELECT_ACCOUNT_BY_EMAIL: &str = "SELECT id, site, email, role, profile, disabled, generation,
    password_hash FROM accounts WHERE site = ?1 AND email = ?2";
const INSERT_ACCOUNT: &str =
    "INSERT INTO accounts (id, site, email, role, profile, disabled, password_hash)
    VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)";
const UPDATE_ACCOUNT: &str = "UPDATE accounts SET role = ?3, profile = ?4, disabled = ?5,
    generation = generation + (role <> ?3 OR disabled < ?5) WHERE site = ?1 AND id = ?2";
const UPDATE_PASSWORD_HASH: &str = "UPDATE accounts SET password_hash = ?3,
    generation = generation + (password_hash <> ?3) WHERE site = ?1 AND id = ?2";
const INCREMENT_GENERATION: &str = "UPDATE accounts SET generation = generation + 1
    WHERE site = ?1 AND id = ?2 RETURNING generation";
const SELECT_GENERATIONS: &str =
    "SELECT id, generation FROM accounts WHERE site = ?1 AND generation > 0";

pub(super) fn list_accounts(
    connection: &Connection,
    site: &SiteId,
) -> rusqlite::Result<Vec<AgentAccount>> {
    connection
        .prepare_cached(SELECT_ACCOUNTS_BY_SITE)?
        .query_map([site.as_str()], account_from_row)?
        .collect()
}

pub(super) fn find_account_by_id(
    connection: &Connection,
    site: &SiteId,
    id: AgentId,
) -> rusqlite::Result<Option<AgentAccount>> {
    connection
        .prepare_cached(SELECT_ACCOUNT_BY_ID)?
        .query_row(params![site.as_str(), id.as_bytes()], account_from_row)
        .optional()
}

pub(super) fn find_account_and_password_hash(
    connection: &Connection,
    site: &SiteId,
    email: &str,
) -> rusqlite::Result<Option<(AgentAccount, String)>> {
    connection
        .prepare_cached(SELECT_ACCOUNT_BY_EMAIL)?
        .query_row(params![site.as_str(), email], |row| Ok((account_from_row(row)?, row.get(7)?)))
        .optional()
}

pub(super) fn add_account(
    connection: &Connection,
    account: &AgentAccount,
    password_hash: &str,
) -> StatementResult<()> {
    let added = connection.prepare_cached(INSERT_ACCOUNT)?.execute(params![
        account.id.as_bytes(),
        account.site.as_str(),
        account.email,
        role_name(account.role),
        profile_to_json(account)?,
        account.disabled,
        password_hash,
    ]);
    map_constraint_violation(added.map(drop), "account", "site")
}

pub(super) fn change_account(
    connection: &Connection,
    account: &AgentAccount,
) -> StatementResult<()> {
    let changed = connection.prepare_cached(UPDATE_ACCOUNT)?.execute(params![
        account.site.as_str(),
        account.id.as_bytes(),
        role_name(account.role),
        profile_to_json(account)?,
        account.disabled,
    ])?;
    Ok(if changed == 0 { Err(DeskStoreError::Missing("account")) } else { Ok(()) })
}

/// The stored form of the profile.
fn profile_to_json(account: &AgentAccount) -> rusqlite::Result<String> {
    serde_json::to_string(&account.profile)
        .map_err(|e| rusqlite::Error::ToSqlConversionFailure(Box::new(e)))
}

pub(super) fn set_password_hash(
    connection: &Connection,
    site: &SiteId,
    id: AgentId,
    password_hash: &str,
) -> StatementResult<()> {
    let changed = connection.prepare_cached(UPDATE_PASSWORD_HASH)?.execute(params![
        site.as_str(),
        id.as_bytes(),
        password_hash
    ])?;
    Ok(if changed == 0 { Err(DeskStoreError::Missing("account")) } else { Ok(()) })
}

pub(super) fn revoke_account_tokens(
    connection: &Connection,
    site: &SiteId,
    id: AgentId,
) -> StatementResult<u32> {
    let ended = connection
        .prepare_cached(INCREMENT_GENERATION)?
        .query_row(params![site.as_str(), id.as_bytes()], |row| row.get(0))
        .optional()?;
    Ok(ended.ok_or(DeskStoreError::Missing("account")))
}

pub(super) fn list_token_generations(
    connection: &Connection,
    site: &SiteId,
) -> rusqlite::Result<BTreeMap<AgentId, u32>> {
    let generation_from_row =
        |row: &Row<'_>| Ok((AgentId::from_uuid(Uuid::from_bytes(row.get(0)?)), row.get(1)?));
    connection
        .prepare_cached(SELECT_GENERATIONS)?
        .query_map([site.as_str()], generation_from_row)?
        .collect()
}

pub(super) fn account_from_row(row: &Row<'_>) -> rusqlite::Result<AgentAccount> {
    let (site, role): (String, String) = (row.get(1)?, row.get(3)?);
    let profile = row.get_ref(4)?.as_str().map_err(|e| invalid_column_error(4, e))?;
    Ok(AgentAccount {
        id: AgentId::from_uuid(Uuid::from_bytes(row.get(0)?)),
        site: site.parse().map_err(|e: InvalidId| invalid_column_error(1, e))?,
        email: row.get(2)?,
        role: role_from_name(&role),
        profile: serde_json::from_str(profile).map_err(|e| invalid_column_error(4, e))?,
        disabled: row.get(5)?,
        token_generation: row.get(6)?,
    })
}
