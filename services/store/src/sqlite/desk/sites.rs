//! Sites. Their settings are stored as JSON with a version, which every change must name.

use super::{StatementResult, map_constraint_violation};
use crate::desk::{DeskStoreError, Versioned};
use crate::sqlite::error::invalid_column_error;
use frontdesk_core::ids::SiteId;
use frontdesk_core::site::SiteConfig;
use rusqlite::{Connection, OptionalExtension, Row, TransactionBehavior, params};

const SELECT_ALL_SITES: &str = "SELECT version, settings FROM sites ORDER BY id";
const SELECT_SITE_BY_ID: &str = "SELECT version, settings FROM sites WHERE id = ?1";
const SELECT_SITE_BY_KEY: &str = "SELECT version, settings FROM sites WHERE key = ?1";
const SELECT_SITE_VERSION: &str = "SELECT version FROM sites WHERE id = ?1";
const UPSERT_SITE: &str = "INSERT INTO sites (id, version, key, settings) VALUES (?1, ?2, ?3, ?4)
    ON CONFLICT (id) DO UPDATE SET version = excluded.version, key = excluded.key,
        settings = excluded.settings";

pub(super) fn list_sites(connection: &Connection) -> rusqlite::Result<Vec<Versioned<SiteConfig>>> {
    connection.prepare_cached(SELECT_ALL_SITES)?.query_map([], site_from_row)?.collect()
}

pub(super) fn find_site_by_id(
    connection: &Connection,
    id: &SiteId,
) -> rusqlite::Result<Option<Versioned<SiteConfig>>> {
    connection.prepare_cached(SELECT_SITE_BY_ID)?.query_row([id.as_str()], site_from_row).optional()
}

pub(super) fn find_site_by_widget_key(
    connection: &Connection,
    key: &str,
) -> rusqlite::Result<Option<Versioned<SiteConfig>>> {
    connection.prepare_cached(SELECT_SITE_BY_KEY)?.query_row([key], site_from_row).optional()
}

pub(super) fn put_site_if_unchanged(
    connection: &mut Connection,
    site: &SiteConfig,
    expected_version: u64,
) -> StatementResult<u64> {
    let transaction = connection.transaction_with_behavior(TransactionBehavior::Immediate)?;
    let written = write_site_if_unchanged(&transaction, site, expected_version)?;
    if written.is_ok() {
        transaction.commit()?;
    }
    Ok(written)
}

/// Must run in a transaction.
pub(super) fn write_site_if_unchanged(
    transaction: &Connection,
    site: &SiteConfig,
    expected_version: u64,
) -> StatementResult<u64> {
    let stored: Option<i64> = transaction
        .prepare_cached(SELECT_SITE_VERSION)?
        .query_row([site.id.as_str()], |row| row.get(0))
        .optional()?;
    let version = stored.unwrap_or(0).cast_unsigned();
    if version != expected_version {
        return Ok(Err(DeskStoreError::VersionConflict {
            entity: "site",
            stored_version: version,
        }));
    }
    let settings = serde_json::to_string(site)
        .map_err(|e| rusqlite::Error::ToSqlConversionFailure(Box::new(e)))?;
    let next = version + 1;
    let put = transaction.prepare_cached(UPSERT_SITE)?.execute(params![
        site.id.as_str(),
        next.cast_signed(),
        site.widget_key,
        settings
    ]);
    map_constraint_violation(put.map(|_| next), "site key", "site")
}

fn site_from_row(row: &Row<'_>) -> rusqlite::Result<Versioned<SiteConfig>> {
    let version: i64 = row.get(0)?;
    let settings = row.get_ref(1)?.as_str().map_err(|e| invalid_column_error(1, e))?;
    let value = serde_json::from_str(settings).map_err(|e| invalid_column_error(1, e))?;
    Ok(Versioned { version: version.cast_unsigned(), value })
}
