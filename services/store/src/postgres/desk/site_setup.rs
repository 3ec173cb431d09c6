//! The history of configurations, images and seen origins on PostgreSQL.

use super::row_decoding::damaged_error;
use super::{PostgresDesk, map_constraint_violation, site_version_conflict};
use crate::desk::DeskStoreError;
use crate::postgres::connection_pool::QueryParams;
use crate::postgres::error::StatementError;
use crate::site_setup::{
    ConfigChange, SiteSetupStore, StoredConfigVersion, parse_image_names, statements, version_range,
};
use crate::sql_common::role_name;
use async_trait::async_trait;
use frontdesk_core::ids::SiteId;
use frontdesk_core::site::AgentAccount;
use frontdesk_core::site::history::ConfigVersion;
use frontdesk_core::site::images::{ImageId, ImageKey};
use frontdesk_core::time::Timestamp;
use serde_json::{Value, json};
use tokio_postgres::Row;

/// Every part joins the updated site, so nothing is written if the site has another version.
const COMMIT_CHANGE: &str = "WITH updated AS (
        UPDATE sites SET version = version + 1, settings = $3
        WHERE id = $1 AND version = $2 RETURNING id
    ), given AS (
        SELECT updated.id AS site, account.* FROM updated, json_to_recordset($4::text::json)
        AS account (id uuid, email text, role text, profile text, disabled boolean, hash text)
    ), changed AS (
        UPDATE accounts SET role = given.role, profile = given.profile, disabled = given.disabled,
            generation = generation + CASE WHEN accounts.role <> given.role
                OR (given.disabled AND NOT accounts.disabled) THEN 1 ELSE 0 END
        FROM given WHERE given.hash IS NULL AND accounts.site = given.site AND accounts.id = given.id
    ), added AS (
        INSERT INTO accounts (id, site, email, role, profile, disabled, password_hash)
        SELECT id, site, email, role, profile, disabled, hash FROM given WHERE hash IS NOT NULL
    )
    INSERT INTO config_versions (site, version, size, summary, document)
    SELECT id, $5::bigint, octet_length($7::text), $6::text, $7::text FROM updated
    RETURNING version";

impl PostgresDesk {
    async fn execute_setup_statement(
        &self,
        sql: &'static str,
        params: QueryParams<'_>,
    ) -> Result<(), DeskStoreError> {
        let executed = self.pool.query_rows(sql, params).await;
        executed.map(drop).map_err(|failure| map_constraint_violation(failure, "name"))
    }

    async fn select_names_with_times(
        &self,
        sql: &'static str,
        site: &SiteId,
    ) -> Result<Vec<(String, Timestamp)>, DeskStoreError> {
        let rows = self.query_rows(sql, &[&site.as_str()]).await?;
        let time = |row: &Row| Timestamp::from_millis(row.get::<_, i64>(1).cast_unsigned());
        Ok(rows.iter().map(|row| (row.get(0), time(row))).collect())
    }
}

#[async_trait]
impl SiteSetupStore for PostgresDesk {
    async fn commit_config_change(&self, change: ConfigChange) -> Result<(), DeskStoreError> {
        let (site, entry) = (&change.site.value.id, &change.history_entry);
        let params: QueryParams<'_> = &[
            &site.as_str(),
            &change.site.version.cast_signed(),
            &serde_json::to_string(&change.site.value).map_err(damaged_error)?,
            &accounts_to_json(&change).map_err(damaged_error)?,
            &i64::from(entry.version.number),
            &serde_json::to_string(&entry.version).map_err(damaged_error)?,
            &entry.document,
        ];
        match self.pool.query_row(COMMIT_CHANGE, params).await {
            Ok(Some(_)) => Ok(()),
            Ok(None) => Err(site_version_conflict(self.load_site_version(site.as_str()).await?)),
            Err(StatementError::OutcomeUnknown(reason)) => {
                let stored = self.find_config_version(site, Some(entry.version.number)).await?;
                let is_stored = stored.as_ref() == Some(entry);
                if is_stored { Ok(()) } else { Err(DeskStoreError::Unavailable(reason)) }
            }
            Err(failure) => Err(map_constraint_violation(failure, "address or version")),
        }
    }

    async fn find_config_version(
        &self,
        site: &SiteId,
        number: Option<u32>,
    ) -> Result<Option<StoredConfigVersion>, DeskStoreError> {
        let (lowest, highest) = version_range(number);
        let params: QueryParams<'_> = &[&site.as_str(), &lowest, &highest];
        let Some(row) = self.query_row(statements::SELECT_VERSION_IN_RANGE, params).await? else {
            return Ok(None);
        };
        Ok(Some(StoredConfigVersion { version: version_from_row(&row)?, document: row.get(1) }))
    }

    async fn list_config_versions(
        &self,
        site: &SiteId,
        before: u32,
        limit: u32,
    ) -> Result<Vec<ConfigVersion>, DeskStoreError> {
        let params: QueryParams<'_> = &[&site.as_str(), &i64::from(before), &i64::from(limit)];
        let rows = self.query_rows(statements::SELECT_VERSIONS_BEFORE, params).await?;
        rows.iter().map(version_from_row).collect()
    }

    async fn remove_old_config_versions(
        &self,
        site: &SiteId,
        max_count: u32,
        max_document_bytes: u32,
    ) -> Result<(), DeskStoreError> {
        let params: QueryParams<'_> =
            &[&site.as_str(), &i64::from(max_count), &i64::from(max_document_bytes)];
        self.execute_setup_statement(statements::DELETE_OLD_VERSIONS, params).await
    }

    async fn put_image(
        &self,
        site: &SiteId,
        key: ImageKey,
        content: Vec<u8>,
        used_at: Timestamp,
    ) -> Result<(), DeskStoreError> {
        let params: QueryParams<'_> =
            &[&site.as_str(), &key.to_string(), &used_at.as_millis().cast_signed(), &content];
        self.execute_setup_statement(statements::UPSERT_IMAGE, params).await
    }

    async fn find_image(&self, key: ImageKey) -> Result<Option<Vec<u8>>, DeskStoreError> {
        let row = self.query_row(statements::SELECT_IMAGE, &[&key.to_string()]).await?;
        Ok(row.map(|row| row.get(0)))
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
        let params: QueryParams<'_> =
            &[&used_at.as_millis().cast_signed(), &site.as_str(), &id.to_string()];
        self.execute_setup_statement(statements::MARK_IMAGE_USED, params).await
    }

    async fn remove_image(&self, site: &SiteId, key: ImageKey) -> Result<(), DeskStoreError> {
        let params: QueryParams<'_> = &[&site.as_str(), &key.to_string()];
        self.execute_setup_statement(statements::DELETE_IMAGE, params).await
    }

    async fn put_seen_origin(
        &self,
        site: &SiteId,
        origin: String,
        seen_at: Timestamp,
        max_count: u32,
    ) -> Result<(), DeskStoreError> {
        let params: QueryParams<'_> =
            &[&site.as_str(), &origin, &seen_at.as_millis().cast_signed()];
        self.execute_setup_statement(statements::UPSERT_ORIGIN, params).await?;
        let params: QueryParams<'_> = &[&site.as_str(), &i64::from(max_count)];
        self.execute_setup_statement(statements::DELETE_OLD_ORIGINS, params).await
    }

    async fn list_seen_origins(
        &self,
        site: &SiteId,
    ) -> Result<Vec<(String, Timestamp)>, DeskStoreError> {
        self.select_names_with_times(statements::SELECT_ORIGINS, site).await
    }
}

/// The accounts for `COMMIT_CHANGE`. Only new ones have a hash.
fn accounts_to_json(change: &ConfigChange) -> serde_json::Result<String> {
    let to_json = |(account, hash): (&AgentAccount, Option<&String>)| {
        Ok(json!({
            "id": account.id.to_string(),
            "email": account.email,
            "role": role_name(account.role),
            "profile": serde_json::to_string(&account.profile)?,
            "disabled": account.disabled,
            "hash": hash,
        }))
    };
    let changed = change.changed_accounts.iter().map(|account| (account, None));
    let added = change.new_accounts.iter().map(|(account, hash)| (account, Some(hash)));
    let accounts: serde_json::Result<Vec<Value>> = changed.chain(added).map(to_json).collect();
    serde_json::to_string(&accounts?)
}

fn version_from_row(row: &Row) -> Result<ConfigVersion, DeskStoreError> {
    serde_json::from_str(row.get(0)).map_err(damaged_error)
}
