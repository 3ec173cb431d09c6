//! The table of seen origins.

use crate::shared::store::DeskStore;
use frontdesk_core::ids::SiteId;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_store::desk::StoreResult;
use frontdesk_desk_store::sql;

const LATEST_FIRST: &str = "FROM seen_origins WHERE site = $1 ORDER BY seen_at DESC, origin";

impl DeskStore {
    /// Adds or updates an origin, and then keeps the `max_count` latest of the site.
    pub(crate) async fn put_seen_origin(
        &self,
        site: &SiteId,
        origin: String,
        seen_at: Timestamp,
        max_count: u32,
    ) -> StoreResult<()> {
        let insert = sql!(
            "INSERT INTO seen_origins (site, origin, seen_at) VALUES ($1, $2, $3)
            ON CONFLICT (site, origin) DO UPDATE SET seen_at = $3",
            site,
            origin,
            seen_at,
        );

        self.execute(insert).await?;
        let delete = sql!(
            "DELETE FROM seen_origins
            WHERE site = $1 AND origin NOT IN (SELECT origin {LATEST_FIRST} LIMIT $2)",
            site,
            max_count,
        );
        self.execute(delete).await
    }

    pub(crate) async fn list_seen_origins(
        &self,
        site: &SiteId,
    ) -> StoreResult<Vec<(String, Timestamp)>> {
        let select = sql!("SELECT origin, seen_at {LATEST_FIRST}", site);
        self.fetch_all(select, |row| Ok((row.read()?, row.read()?))).await
    }
}
