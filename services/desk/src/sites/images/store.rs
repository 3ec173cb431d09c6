//! The table of images. Changes of an unknown image are ignored.

use crate::shared::store::DeskStore;
use frontdesk_core::ids::SiteId;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::sites::images::{ImageId, ImageKey};
use frontdesk_desk_store::desk::{Row, Statement, StoreResult};
use frontdesk_desk_store::sql;
use frontdesk_runtime::changes::ChangeTopic;

impl DeskStore {
    pub(crate) async fn put_image(
        &self,
        site: &SiteId,
        key: ImageKey,
        content: Vec<u8>,
        used_at: Timestamp,
    ) -> StoreResult<()> {
        let insert = sql!(
            "INSERT INTO site_images (site, name, used_at, content) VALUES ($1, $2, $3, $4)
            ON CONFLICT (site, name) DO UPDATE SET used_at = $3, content = $4",
            site,
            key.to_string(),
            used_at,
            content,
        );
        self.execute(announce_if_picture(insert, site, key)).await
    }

    /// Searches all sites, because images are public and a key determines its content.
    pub(crate) async fn find_image(&self, key: ImageKey) -> StoreResult<Option<Vec<u8>>> {
        let select =
            sql!("SELECT content FROM site_images WHERE name = $1 LIMIT 1", key.to_string());
        self.fetch_optional(select, Row::read).await
    }

    /// Each with the time of its last use. Omits the pictures of agents and of articles.
    pub(crate) async fn list_uploaded_images(
        &self,
        site: &SiteId,
    ) -> StoreResult<Vec<(ImageId, Timestamp)>> {
        let select = sql!(
            "SELECT name, used_at FROM site_images WHERE site = $1 AND name NOT LIKE 'agent:%'
            AND name NOT IN (SELECT image FROM article_pictures WHERE site = $1)
            ORDER BY used_at DESC, name",
            site,
        );
        self.fetch_all(select, |row| Ok((row.read_name()?, row.read()?))).await
    }

    pub(crate) async fn mark_image_used(
        &self,
        site: &SiteId,
        id: ImageId,
        used_at: Timestamp,
    ) -> StoreResult<()> {
        let update = sql!(
            "UPDATE site_images SET used_at = $3 WHERE site = $1 AND name = $2",
            site,
            id.to_string(),
            used_at,
        );
        self.execute(update).await
    }

    pub(crate) async fn remove_image(&self, site: &SiteId, key: ImageKey) -> StoreResult<()> {
        let name = key.to_string();
        let delete = sql!("DELETE FROM site_images WHERE site = $1 AND name = $2", site, name);
        self.execute(announce_if_picture(delete, site, key)).await
    }
}

/// Only the picture of an agent changes under the same key.
fn announce_if_picture(statement: Statement, site: &SiteId, key: ImageKey) -> Statement {
    match key {
        ImageKey::AgentPicture(_) => statement.changing(site, ChangeTopic::Accounts),
        ImageKey::Uploaded(_) => statement,
    }
}
