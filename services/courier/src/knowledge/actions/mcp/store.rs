//! Remembers the writes that have left for an MCP server, so that no courier sends one again.

use crate::shared::store::CourierStore;
use frontdesk_core::ids::SiteId;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_store::desk::{FeatureTables, StoreResult};
use frontdesk_desk_store::sql;
use frontdesk_store::schema;
use sha2::{Digest as _, Sha256};

pub(crate) const TABLES: FeatureTables =
    FeatureTables { schema: Some(schema!("started_tool_calls")), personal_data: &[] };

/// Far longer than the ten minutes in which a confirmed action may be called.
const KEPT_FOR: Millis = Millis::from_mins(24 * 60);

impl CourierStore {
    /// True only for the first caller with this `run`. Also forgets the site's old calls.
    pub(super) async fn claim_tool_call(
        &self,
        site: &SiteId,
        run: &str,
        now: Timestamp,
    ) -> StoreResult<bool> {
        let delete = sql!(
            "DELETE FROM started_tool_calls WHERE site = $1 AND started_at < $2",
            site,
            now - KEPT_FOR,
        );
        self.execute(delete).await?;

        let id = Sha256::digest(run).to_vec();
        let insert = sql!(
            "INSERT INTO started_tool_calls (site, id, started_at) VALUES ($1, $2, $3)
            ON CONFLICT (site, id) DO NOTHING",
            site,
            id,
            now,
        );
        Ok(self.count_changed_rows(insert).await? == 1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::shared::store::CourierTestStore;
    use frontdesk_desk_store::conformance::desk::add_sites;

    #[tokio::test]
    async fn write_is_claimed_once_also_after_a_crash() {
        let mut store = CourierTestStore::on_sqlite(crate::COURIER_SCHEMAS).await;
        add_sites(&store, &["shop"]).await;
        let site: SiteId = "shop".parse().unwrap();
        let now = Timestamp::ZERO + KEPT_FOR;

        assert!(store.claim_tool_call(&site, "a", now).await.unwrap());
        store.crash_and_reopen().await;

        assert!(!store.claim_tool_call(&site, "a", now + Millis::from_mins(10)).await.unwrap());
        assert!(store.claim_tool_call(&site, "b", now).await.unwrap());
    }
}
