//! The history of configurations, images and seen origins on SQLite.

use super::{SqliteDesk, StatementResult, accounts, map_constraint_violation, sites};
use crate::desk::DeskStoreError;
use crate::site_setup::{
    ConfigChange, SiteSetupStore, StoredConfigVersion, parse_image_names, statements, version_range,
};
use crate::sqlite::error::invalid_column_error;
use async_trait::async_trait;
use frontdesk_core::ids::SiteId;
use frontdesk_core::site::history::ConfigVersion;
use frontdesk_core::site::images::{ImageId, ImageKey};
use frontdesk_core::time::Timestamp;
use rusqlite::{Connection, OptionalExtension, Params, Row, TransactionBehavior, params};

const INSERT_VERSION: &str = "INSERT INTO config_versions (site, version, size, summary, document)
    VALUES (?1, ?2, ?3, ?4, ?5)";

impl SqliteDesk {
    async fn execute_setup_statement(
        &self,
        sql: &'static str,
        params: impl Params + Send + 'static,
    ) -> Result<(), DeskStoreError> {
        self.run_change_on_thread(move |connection| {
            let executed = connection.prepare_cached(sql)?.execute(params);
            map_constraint_violation(executed.map(drop), "name", "site")
        })
        .await
    }

    async fn select_names_with_times(
        &self,
        sql: &'static str,
        site: &SiteId,
    ) -> Result<Vec<(String, Timestamp)>, DeskStoreError> {
        let site = site.to_string();
        self.run_query_on_thread(move |connection| {
            connection.prepare_cached(sql)?.query_map([site], name_with_time_from_row)?.collect()
        })
        .await
    }
}

#[async_trait]
impl SiteSetupStore for SqliteDesk {
    async fn commit_config_change(&self, change: ConfigChange) -> Result<(), DeskStoreError> {
        self.run_change_on_thread(move |connection| {
            let transaction =
                connection.transaction_with_behavior(TransactionBehavior::Immediate)?;
            let written = write_config_change(&transaction, &change)?;
            if written.is_ok() {
                transaction.commit()?;
            }
            Ok(written)
        })
        .await
    }

    async fn find_config_version(
        &self,
        site: &SiteId,
        number: Option<u32>,
    ) -> Result<Option<StoredConfigVersion>, DeskStoreError> {
        let (site, (lowest, highest)) = (site.to_string(), version_range(number));
        self.run_query_on_thread(move |connection| {
            let mut statement = connection.prepare_cached(statements::SELECT_VERSION_IN_RANGE)?;
            let found = statement.query_row((site, lowest, highest), |row| {
                Ok(StoredConfigVersion { version: version_from_row(row)?, document: row.get(1)? })
            });
            found.optional()
        })
        .await
    }

    async fn list_config_versions(
        &self,
        site: &SiteId,
        before: u32,
        limit: u32,
    ) -> Result<Vec<ConfigVersion>, DeskStoreError> {
        let params = (site.to_string(), before, limit);
        self.run_query_on_thread(move |connection| {
            connection
                .prepare_cached(statements::SELECT_VERSIONS_BEFORE)?
                .query_map(params, version_from_row)?
                .collect()
        })
        .await
    }

    async fn remove_old_config_versions(
        &self,
        site: &SiteId,
        max_count: u32,
        max_document_bytes: u32,
    ) -> Result<(), DeskStoreError> {
        let params = (site.to_string(), max_count, max_document_bytes);
        self.execute_setup_statement(statements::DELETE_OLD_VERSIONS, params).await
    }

    async fn put_image(
        &self,
        site: &SiteId,
        key: ImageKey,
        content: Vec<u8>,
        used_at: Timestamp,
    ) -> Result<(), DeskStoreError> {
        let params =
            (site.to_string(), key.to_string(), used_at.as_millis().cast_signed(), content);
        self.execute_setup_statement(statements::UPSERT_IMAGE, params).await
    }

    async fn find_image(&self, key: ImageKey) -> Result<Option<Vec<u8>>, DeskStoreError> {
        self.run_query_on_thread(move |connection| {
            connection
                .prepare_cached(statements::SELECT_IMAGE)?
                .query_row([key.to_string()], |row| row.get(0))
                .optional()
        })
        .await
    }

    async fn list_uploaded_images(
        &self,
        site: &SiteId,
    ) -> Result<Vec<(ImageId, Timestamp)>, DeskStoreError> {
        let rows = self.select_names_with_times(statements::SELECT_UPLOADED_IMAGES, site).await?;
        parse_image_names(rows)
    }

    async fn mark_image_used(
        &self,
        site: &SiteId,
        id: ImageId,
        used_at: Timestamp,
    ) -> Result<(), DeskStoreError> {
        let params = (used_at.as_millis().cast_signed(), site.to_string(), id.to_string());
        self.execute_setup_statement(statements::MARK_IMAGE_USED, params).await
    }

    async fn remove_image(&self, site: &SiteId, key: ImageKey) -> Result<(), DeskStoreError> {
        let params = (site.to_string(), key.to_string());
        self.execute_setup_statement(statements::DELETE_IMAGE, params).await
    }

    async fn put_seen_origin(
        &self,
        site: &SiteId,
        origin: String,
        seen_at: Timestamp,
        max_count: u32,
    ) -> Result<(), DeskStoreError> {
        let params = (site.to_string(), origin, seen_at.as_millis().cast_signed());
        self.execute_setup_statement(statements::UPSERT_ORIGIN, params).await?;
        let params = (site.to_string(), max_count);
        self.execute_setup_statement(statements::DELETE_OLD_ORIGINS, params).await
    }

    async fn list_seen_origins(
        &self,
        site: &SiteId,
    ) -> Result<Vec<(String, Timestamp)>, DeskStoreError> {
        self.select_names_with_times(statements::SELECT_ORIGINS, site).await
    }
}

/// The caller must roll its transaction back after a refusal.
fn write_config_change(connection: &Connection, change: &ConfigChange) -> StatementResult<()> {
    let site = &change.site.value;
    if let Err(refusal) = sites::write_site_if_unchanged(connection, site, change.site.version)? {
        return Ok(Err(refusal));
    }
    let changed = change.changed_accounts.iter().map(|a| accounts::change_account(connection, a));
    let added =
        change.new_accounts.iter().map(|(a, hash)| accounts::add_account(connection, a, hash));
    for written in changed.chain(added) {
        if let Err(refusal) = written? {
            return Ok(Err(refusal));
        }
    }
    let StoredConfigVersion { version, document } = &change.history_entry;
    let summary = serde_json::to_string(version)
        .map_err(|e| rusqlite::Error::ToSqlConversionFailure(Box::new(e)))?;
    let inserted = connection.prepare_cached(INSERT_VERSION)?.execute(params![
        site.id.as_str(),
        version.number,
        (document.len() as u64).cast_signed(),
        summary,
        document
    ]);
    map_constraint_violation(inserted.map(drop), "address or version", "site")
}

fn version_from_row(row: &Row<'_>) -> rusqlite::Result<ConfigVersion> {
    let summary = row.get_ref(0)?.as_str().map_err(|e| invalid_column_error(0, e))?;
    serde_json::from_str(summary).map_err(|e| invalid_column_error(0, e))
}

fn name_with_time_from_row(row: &Row<'_>) -> rusqlite::Result<(String, Timestamp)> {
    Ok((row.get(0)?, Timestamp::from_millis(row.get::<_, i64>(1)?.cast_unsigned())))
}
