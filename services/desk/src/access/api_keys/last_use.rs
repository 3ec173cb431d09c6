//! The table that remembers when each key was last used.

use crate::shared::store::DeskStore;
use frontdesk_core::ids::SiteId;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::access::identity::sign_in_settings::ApiKeyId;
use frontdesk_desk_store::desk::StoreResult;
use frontdesk_desk_store::sql;
use std::collections::BTreeMap;

impl DeskStore {
    pub(super) async fn put_key_use(
        &self,
        site: &SiteId,
        id: ApiKeyId,
        at: Timestamp,
    ) -> StoreResult<()> {
        let insert = sql!(
            "INSERT INTO api_key_uses (site, key_id, used_at) VALUES ($1, $2, $3)
            ON CONFLICT (site, key_id) DO UPDATE SET used_at = $3",
            site,
            id.0,
            at,
        );
        self.execute(insert).await
    }

    pub(super) async fn list_key_uses(
        &self,
        site: &SiteId,
    ) -> StoreResult<BTreeMap<ApiKeyId, Timestamp>> {
        let select = sql!("SELECT key_id, used_at FROM api_key_uses WHERE site = $1", site);
        let uses = self.fetch_all(select, |row| Ok((ApiKeyId(row.read()?), row.read()?))).await?;
        Ok(uses.into_iter().collect())
    }

    pub(super) async fn remove_key_use(&self, site: &SiteId, id: ApiKeyId) -> StoreResult<()> {
        self.execute(sql!("DELETE FROM api_key_uses WHERE site = $1 AND key_id = $2", site, id.0))
            .await
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::shared::store::TestDeskStore;
    use frontdesk_desk_store::conformance::desk::add_sites;
    use frontdesk_store::conformance::sample_data::site_id;

    frontdesk_desk_store::test_on_both_databases!(crate::DESK_SCHEMAS; key_has_one_last_use);

    async fn key_has_one_last_use(desk: &mut TestDeskStore) {
        add_sites(desk, &["one", "two"]).await;
        let id = ApiKeyId(1);
        let at = Timestamp::from_millis;
        for (site, millis) in [("one", 1), ("one", 2), ("two", 3)] {
            assert_eq!(desk.put_key_use(&site_id(site), id, at(millis)).await, Ok(()));
        }
        assert_eq!(desk.remove_key_use(&site_id("two"), id).await, Ok(()));
        assert_eq!(desk.list_key_uses(&site_id("one")).await, Ok([(id, at(2))].into()));
        assert_eq!(desk.list_key_uses(&site_id("two")).await, Ok([].into()));
    }
}
