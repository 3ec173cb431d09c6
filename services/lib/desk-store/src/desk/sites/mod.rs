//! Sites. Their settings have a version, which every change must name.

mod site_rows;
#[cfg(test)]
mod tests;

use super::database::DeskDatabase;
use super::error::{DeskStoreError, StoreResult, confirm_if_unanswered};
use super::{FeatureTables, Row, Statement, as_json, as_list};
use crate::sql;
use frontdesk_core::format::DataFormat;
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_core::sites::configuration::site_marks::SiteMark;
use frontdesk_runtime::changes::{ChangeTopic, ChangedSites, MAX_PRELOADED_SITES};
use std::collections::BTreeSet;

pub(super) const TABLES: FeatureTables = FeatureTables {
    schema: Some(frontdesk_store::schema!(
        "sites",
        "2-add-marks.sql" => DataFormat::FIRST,
        "3-index-unmarked-sites.sql" => DataFormat::FIRST,
        "4-index-marks-by-site.sql" => DataFormat::FIRST
    )),
    personal_data: &[],
};

/// A site that is being deleted still has its row, and no reader may find it.
const LIVE_SITES: &str = "sites WHERE id NOT IN (SELECT id FROM deleted_sites)";
/// The sites that may have one of the marks `$1`.
const HAS_MARK: &str = "id IN (SELECT site FROM site_marks WHERE mark = ANY($1)
    UNION SELECT id FROM sites WHERE marked_version <> version)";

/// A value and its version.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Versioned<T> {
    /// 1 for a new value. Rises by one with each change.
    pub version: u64,
    pub value: T,
}

pub struct PageOfSites {
    pub sites: Vec<SiteConfig>,
    /// `None` on the last page.
    pub next_after: Option<SiteId>,
}

impl DeskDatabase {
    /// An installation may have very many, so no start and no regular work may call this.
    pub async fn list_sites(&self) -> StoreResult<Vec<Versioned<SiteConfig>>> {
        self.fetch_all(sql!("SELECT version, settings FROM {LIVE_SITES} ORDER BY id"), read_site)
            .await
    }

    pub async fn list_first_sites(&self) -> StoreResult<Vec<Versioned<SiteConfig>>> {
        let select = sql!(
            "SELECT version, settings FROM {LIVE_SITES} ORDER BY id LIMIT {MAX_PRELOADED_SITES}"
        );
        self.fetch_all(select, read_site).await
    }

    /// Leaves out the platform's record.
    pub async fn list_page_of_sites(
        &self,
        after: Option<&SiteId>,
        limit: u32,
    ) -> StoreResult<PageOfSites> {
        let select = sql!(
            "SELECT settings FROM {LIVE_SITES} AND id > $1 AND id <> $2 ORDER BY id LIMIT $3",
            after.map_or("", SiteId::as_str),
            SiteId::platform(),
            limit + 1,
        );
        let mut sites: Vec<SiteConfig> = self.fetch_all(select, Row::read_json).await?;

        let mut next_after = None;
        if sites.len() > limit as usize {
            sites.pop();
            next_after = sites.last().map(|last| last.id.clone());
        }
        Ok(PageOfSites { sites, next_after })
    }

    /// The first ones that have one of the marks, and perhaps others.
    pub async fn list_marked_sites(&self, marks: &[SiteMark]) -> StoreResult<Vec<SiteConfig>> {
        let select = sql!(
            "SELECT settings FROM {LIVE_SITES} AND {HAS_MARK} LIMIT {MAX_PRELOADED_SITES}",
            as_list(marks.iter().map(ToString::to_string))
        );
        self.fetch_all(select, Row::read_json).await
    }

    /// All that have the mark, and perhaps others.
    pub async fn list_marked_site_ids(&self, mark: &SiteMark) -> StoreResult<BTreeSet<SiteId>> {
        let select =
            sql!("SELECT id FROM {LIVE_SITES} AND {HAS_MARK}", as_list([mark.to_string()]));
        Ok(self.fetch_all(select, Row::read).await?.into_iter().collect())
    }

    /// Leaves out deleted sites.
    pub async fn list_changed_sites(
        &self,
        changed: &ChangedSites,
    ) -> StoreResult<Vec<Versioned<SiteConfig>>> {
        let ChangedSites::Only(ids) = changed else { return self.list_sites().await };
        let select =
            sql!("SELECT version, settings FROM {LIVE_SITES} AND id = ANY($1)", as_list(ids));
        self.fetch_all(select, read_site).await
    }

    pub async fn list_site_versions(&self) -> StoreResult<Vec<(SiteId, u64)>> {
        let select = sql!("SELECT id, version FROM {LIVE_SITES}");
        self.fetch_all(select, |row| Ok((row.read()?, row.read()?))).await
    }

    /// Leaves out the sites that do not exist.
    pub async fn find_site_versions(
        &self,
        ids: &BTreeSet<SiteId>,
    ) -> StoreResult<Vec<(SiteId, u64)>> {
        let select = sql!("SELECT id, version FROM {LIVE_SITES} AND id = ANY($1)", as_list(ids));
        self.fetch_all(select, |row| Ok((row.read()?, row.read()?))).await
    }

    pub async fn find_site(&self, id: &SiteId) -> StoreResult<Option<Versioned<SiteConfig>>> {
        let select = sql!("SELECT version, settings FROM {LIVE_SITES} AND id = $1", id);
        self.fetch_optional(select, read_site).await
    }

    pub async fn find_site_by_widget_key(
        &self,
        key: &str,
    ) -> StoreResult<Option<Versioned<SiteConfig>>> {
        let select = sql!("SELECT version, settings FROM {LIVE_SITES} AND key = $1", key);
        self.fetch_optional(select, read_site).await
    }

    /// Also while its data is still being deleted.
    pub async fn is_site_deleted(&self, id: &SiteId) -> StoreResult<bool> {
        let select = sql!("SELECT id FROM deleted_sites WHERE id = $1", id);
        Ok(self.fetch_optional(select, |_| Ok(())).await?.is_some())
    }

    /// Stores a site whose present version is `expected_version` (0 for a new one). Returns the new
    /// version.
    ///
    /// # Errors
    /// `VersionConflict` if the site has another version, `Taken` if another site has the key.
    /// `Unavailable` if the stored site has settings that this program does not know.
    pub async fn put_site_if_unchanged(
        &self,
        site: SiteConfig,
        expected_version: u64,
    ) -> StoreResult<u64> {
        let written = self.put_site_together_with(&site, expected_version, Vec::new()).await;
        let version = expected_version.saturating_add(1);
        let is_stored = async {
            Ok(self.find_site(&site.id).await? == Some(Versioned { version, value: site }))
        };
        confirm_if_unanswered(written, is_stored).await.map(|()| version)
    }

    /// Like `put_site_if_unchanged`, and runs `other_changes` in the same transaction. The caller
    /// must check a lost answer.
    pub async fn put_site_together_with(
        &self,
        site: &SiteConfig,
        expected_version: u64,
        mut other_changes: Vec<Statement>,
    ) -> StoreResult<()> {
        let put =
            put_site_statement(site, expected_version).changing(&site.id, ChangeTopic::Settings);
        other_changes.insert(0, put.or_taken("site key").or_missing("site"));
        other_changes.extend(put_marks_statements(site));
        let rejection = match self.transaction(other_changes).await {
            Err(rejection @ (DeskStoreError::Missing("site") | DeskStoreError::Taken(_))) => {
                rejection
            }
            written => return written.map(drop),
        };
        if expected_version == 0 && self.is_site_deleted(&site.id).await? {
            return Err(DeskStoreError::Taken("the name of a deleted site"));
        }

        // If several callers add the same site, one may conflict with the winner's key before it
        // sees the winner's site. It gets the version conflict, like the others.
        let select = sql!("SELECT version, format FROM sites WHERE id = $1", site.id);
        let stored = self.fetch_optional(select, |row| Ok((row.read()?, DataFormat(row.read()?))));
        let (stored_version, format) = stored.await?.unwrap_or((0, DataFormat::FIRST));
        format.check_is_known().map_err(|error| DeskStoreError::Unavailable(error.to_string()))?;
        Err(match rejection {
            DeskStoreError::Taken(_) if stored_version == expected_version => rejection,
            _ => DeskStoreError::VersionConflict { entity: "site", stored_version },
        })
    }
}

fn put_site_statement(site: &SiteConfig, expected_version: u64) -> Statement {
    let id = &site.id;
    let key = &site.widget_key;
    let settings = as_json(site);
    let format = site.needed_format().0;
    match expected_version {
        0 => sql!(
            "INSERT INTO sites (id, version, marked_version, key, settings, format)
            SELECT $1::text, 1, 1, $2::text, $3::text, $4::bigint
            WHERE NOT EXISTS (SELECT 1 FROM deleted_sites WHERE id = $1)
            ON CONFLICT (id) DO NOTHING",
            id,
            key,
            settings,
            format,
        ),
        _ => sql!(
            "UPDATE sites SET version = version + 1, marked_version = version + 1, key = $2,
                settings = $3, format = $5
            WHERE id = $1 AND version = $4 AND format <= $6",
            id,
            key,
            settings,
            expected_version,
            format,
            DataFormat::NEWEST.0,
        ),
    }
}

fn put_marks_statements(site: &SiteConfig) -> Vec<Statement> {
    let mut statements = vec![sql!("DELETE FROM site_marks WHERE site = $1", site.id)];
    let marks = site.list_marks();
    if !marks.is_empty() {
        statements.push(sql!(
            "INSERT INTO site_marks (site, mark) SELECT $1::text, unnest($2::text[])",
            site.id,
            as_list(marks.iter().map(ToString::to_string))
        ));
    }
    statements
}

fn read_site(row: &mut Row) -> StoreResult<Versioned<SiteConfig>> {
    Ok(Versioned { version: row.read()?, value: row.read_json()? })
}
