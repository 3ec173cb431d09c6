//! Remembers when each key was last used, without a write for each call.

use super::ApiKeys;
use crate::store::DeskStore;
use frontdesk_core::ids::SiteId;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::identity::sign_in_settings::ApiKeyId;
use frontdesk_desk_store::desk::StoreResult;
use frontdesk_desk_store::sql;
use std::collections::BTreeMap;
use std::time::Duration;

/// Each desk stores a key's use at most once in this time.
pub(crate) const KEY_USE_INTERVAL: Duration = Duration::from_secs(60);
/// At about 100 bytes each, 1 MB.
pub(super) const MAX_RECENTLY_USED_KEYS: u64 = 10_000;

impl ApiKeys {
    pub(super) async fn record_key_use(&self, site: &SiteId, id: ApiKeyId, now: Timestamp) {
        let key = (site.clone(), id.0);
        if self.recently_used_keys.get(&key).is_some() {
            return;
        }
        self.recently_used_keys.put(key, ());
        if let Err(error) = self.store.put_key_use(site, id, now).await {
            tracing::warn!(
                event = "desk.key_use_not_recorded",
                %site,
                %error,
                "failed to store the last use of an API key, accepting the key"
            );
        }
    }
}

impl DeskStore {
    async fn put_key_use(&self, site: &SiteId, id: ApiKeyId, at: Timestamp) -> StoreResult<()> {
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
    use crate::store::TestStore;
    use frontdesk_desk_store::conformance::desk::add_sites;
    use frontdesk_store::conformance::sample_data::site_id;

    frontdesk_desk_store::test_on_both_databases!(crate::DESK_SCHEMAS; key_has_one_last_use);

    async fn key_has_one_last_use(desk: &mut TestStore) {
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
