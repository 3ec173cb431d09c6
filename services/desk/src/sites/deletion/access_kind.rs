//! The deletion of a site, for the erasure log.

use crate::access::removals::{AccessFacts, AccessKind, LoggedFacts};
use crate::shared::error::DeskError;
use crate::shared::store::DeskStore;
use async_trait::async_trait;
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_runtime::clock::{Clock as _, SystemClock};
use serde_json::Value;

pub(crate) struct DeletedSite;

#[async_trait]
impl AccessKind for DeletedSite {
    fn name(&self) -> &'static str {
        "deleted_site"
    }

    fn has_restrictions(&self) -> bool {
        true
    }

    fn is_of_deleted_site(&self) -> bool {
        true
    }

    async fn read_facts(&self, _: &DeskStore, site: &SiteConfig) -> Result<AccessFacts, DeskError> {
        Ok(AccessFacts::from([(site.id.to_string(), Value::Null)]))
    }

    async fn remove_again(
        &self,
        store: &DeskStore,
        site: &SiteId,
        _: &LoggedFacts,
    ) -> Result<(), DeskError> {
        Ok(store.mark_site_as_deleted(site, SystemClock.now()).await?)
    }
}
