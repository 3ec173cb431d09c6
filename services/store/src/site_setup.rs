//! The interface of the tables behind the settings pages: the history of a site's configuration,
//! its images, and the origins that have loaded its widget.

use crate::desk::{DeskStoreError, Versioned};
use async_trait::async_trait;
use frontdesk_core::ids::SiteId;
use frontdesk_core::site::history::ConfigVersion;
use frontdesk_core::site::images::{ImageId, ImageKey};
use frontdesk_core::site::{AgentAccount, SiteConfig};
use frontdesk_core::time::Timestamp;

/// A version with its whole document.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StoredConfigVersion {
    pub version: ConfigVersion,
    /// JSON.
    pub document: String,
}

/// Everything that a new version of a document changes.
#[derive(Debug, Clone)]
pub struct ConfigChange {
    /// The new configuration, with the version of the site that it replaces. The widget key must
    /// not change.
    pub site: Versioned<SiteConfig>,
    /// As for `DeskStore::change_account`.
    pub changed_accounts: Vec<AgentAccount>,
    /// Each with the hash of its password.
    pub new_accounts: Vec<(AgentAccount, String)>,
    pub history_entry: StoredConfigVersion,
}

/// A part of `DeskStore`.
#[async_trait]
pub trait SiteSetupStore: Send + Sync + 'static {
    /// Stores all of a change or nothing.
    ///
    /// # Errors
    /// `VersionConflict` if the site has another version. `Taken` if the address of a new account
    /// or the number of the history entry is in use.
    async fn commit_config_change(&self, change: ConfigChange) -> Result<(), DeskStoreError>;

    /// Without a number: the newest.
    async fn find_config_version(
        &self,
        site: &SiteId,
        number: Option<u32>,
    ) -> Result<Option<StoredConfigVersion>, DeskStoreError>;

    /// Versions below `before`, newest first.
    async fn list_config_versions(
        &self,
        site: &SiteId,
        before: u32,
        limit: u32,
    ) -> Result<Vec<ConfigVersion>, DeskStoreError>;

    /// Keeps the newest versions within both limits, and always the very newest.
    async fn remove_old_config_versions(
        &self,
        site: &SiteId,
        max_count: u32,
        max_document_bytes: u32,
    ) -> Result<(), DeskStoreError>;

    /// Adds or replaces an image.
    async fn put_image(
        &self,
        site: &SiteId,
        key: ImageKey,
        content: Vec<u8>,
        used_at: Timestamp,
    ) -> Result<(), DeskStoreError>;

    /// Searches all sites, because images are public and a key determines its content.
    async fn find_image(&self, key: ImageKey) -> Result<Option<Vec<u8>>, DeskStoreError>;

    /// Each with the time of its last use, the latest first. Omits the pictures of agents.
    async fn list_uploaded_images(
        &self,
        site: &SiteId,
    ) -> Result<Vec<(ImageId, Timestamp)>, DeskStoreError>;

    /// An unknown image is ignored.
    async fn mark_image_used(
        &self,
        site: &SiteId,
        id: ImageId,
        used_at: Timestamp,
    ) -> Result<(), DeskStoreError>;

    /// An unknown image is ignored.
    async fn remove_image(&self, site: &SiteId, key: ImageKey) -> Result<(), DeskStoreError>;

    /// Adds or updates an origin, and then keeps the `max_count` latest of the site.
    async fn put_seen_origin(
        &self,
        site: &SiteId,
        origin: String,
        seen_at: Timestamp,
        max_count: u32,
    ) -> Result<(), DeskStoreError>;

    /// The latest first.
    async fn list_seen_origins(
        &self,
        site: &SiteId,
    ) -> Result<Vec<(String, Timestamp)>, DeskStoreError>;
}

/// Statements that SQLite and PostgreSQL both understand. SQLite numbers the parameters in the
/// order of their first appearance, so they must appear in ascending order.
pub(crate) mod statements {
    pub(crate) const SELECT_VERSION_IN_RANGE: &str = "SELECT summary, document FROM config_versions
        WHERE site = $1 AND version BETWEEN $2 AND $3 ORDER BY version DESC LIMIT 1";
    pub(crate) const SELECT_VERSIONS_BEFORE: &str = "SELECT summary FROM config_versions
        WHERE site = $1 AND version < $2 ORDER BY version DESC LIMIT $3";
    pub(crate) const DELETE_OLD_VERSIONS: &str = "DELETE FROM config_versions
        WHERE site = $1 AND version IN (SELECT version FROM (
            SELECT version, row_number() OVER newer AS place,
                CAST(sum(size) OVER newer AS bigint) AS total
            FROM config_versions WHERE site = $1 WINDOW newer AS (ORDER BY version DESC)
        ) AS ranked WHERE place > 1 AND (place > $2 OR total > $3))";
    pub(crate) const UPSERT_IMAGE: &str = "INSERT INTO site_images (site, name, used_at, content)
        VALUES ($1, $2, $3, $4) ON CONFLICT (site, name)
        DO UPDATE SET used_at = excluded.used_at, content = excluded.content";
    pub(crate) const SELECT_IMAGE: &str = "SELECT content FROM site_images WHERE name = $1 LIMIT 1";
    pub(crate) const SELECT_UPLOADED_IMAGES: &str = "SELECT name, used_at FROM site_images
        WHERE site = $1 AND name NOT LIKE 'agent:%' ORDER BY used_at DESC, name";
    pub(crate) const MARK_IMAGE_USED: &str =
        "UPDATE site_images SET used_at = $1 WHERE site = $2 AND name = $3";
    pub(crate) const DELETE_IMAGE: &str = "DELETE FROM site_images WHERE site = $1 AND name = $2";
    pub(crate) const UPSERT_ORIGIN: &str = "INSERT INTO seen_origins (site, origin, seen_at)
        VALUES ($1, $2, $3) ON CONFLICT (site, origin) DO UPDATE SET seen_at = excluded.seen_at";
    pub(crate) const DELETE_OLD_ORIGINS: &str = "DELETE FROM seen_origins
        WHERE site = $1 AND origin NOT IN (SELECT origin FROM seen_origins
            WHERE site = $1 ORDER BY seen_at DESC, origin LIMIT $2)";
    pub(crate) const SELECT_ORIGINS: &str =
        "SELECT origin, seen_at FROM seen_origins WHERE site = $1 ORDER BY seen_at DESC, origin";
}

/// The lowest and highest version for `SELECT_VERSION_IN_RANGE`.
pub(crate) fn version_range(number: Option<u32>) -> (i64, i64) {
    number.map_or((0, i64::MAX), |number| (number.into(), number.into()))
}

/// Reads the rows of `SELECT_UPLOADED_IMAGES`.
pub(crate) fn parse_image_names(
    rows: Vec<(String, Timestamp)>,
) -> Result<Vec<(ImageId, Timestamp)>, DeskStoreError> {
    let parse = |(name, used_at): (String, Timestamp)| match name.parse() {
        Ok(id) => Ok((id, used_at)),
        Err(_) => Err(DeskStoreError::Damaged(format!("{name:?} is not the name of an image"))),
    };
    rows.into_iter().map(parse).collect()
}
