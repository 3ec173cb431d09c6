//! The access that API keys give, for the erasure log.

use crate::access::removals::{
    AccessFacts, AccessKind, LoggedFact, LoggedFacts, change_site_again,
};
use crate::shared::error::DeskError;
use crate::shared::store::DeskStore;
use async_trait::async_trait;
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::access::identity::sign_in_settings::ApiKeyId;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use serde_json::Value;

/// The name of the fact that counts the site's keys. A restore loses the newest keys, and without
/// their count, their tokens would pass as newer than a gateway's cache, and their ids be reused.
const LAST_ID: &str = "last_id";

/// A key never changes, so its fact has no value.
pub(crate) struct UnrevokedApiKeys;

#[async_trait]
impl AccessKind for UnrevokedApiKeys {
    fn name(&self) -> &'static str {
        "api_keys"
    }

    async fn read_facts(&self, _: &DeskStore, site: &SiteConfig) -> Result<AccessFacts, DeskError> {
        let keys = site.sign_in.api_keys.iter().map(|key| (key.id.to_string(), Value::Null));
        let count = (LAST_ID.to_owned(), site.sign_in.last_api_key_id.0.into());
        Ok(keys.chain([count]).collect())
    }

    async fn remove_again(
        &self,
        store: &DeskStore,
        site: &SiteId,
        logged: &LoggedFacts,
    ) -> Result<(), DeskError> {
        change_site_again(store, site, |config| {
            let count = logged.get(LAST_ID).and_then(LoggedFact::new_value).unwrap_or_default();
            config.sign_in.last_api_key_id = config.sign_in.last_api_key_id.max(count);

            for (name, fact) in logged {
                if *fact == LoggedFact::Removed
                    && let Ok(id) = name.parse::<u32>()
                {
                    config.sign_in.revoke_api_key(ApiKeyId(id));
                }
            }
            Ok(Vec::new())
        })
        .await
    }
}
