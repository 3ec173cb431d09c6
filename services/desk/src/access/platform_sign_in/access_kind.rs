//! The platform ids of accounts, for the erasure log.

use crate::access::removals::{AccessFacts, AccessKind, LoggedFact, LoggedFacts, digest_of};
use crate::shared::error::DeskError;
use crate::shared::store::DeskStore;
use async_trait::async_trait;
use frontdesk_core::format::DataFormat;
use frontdesk_core::ids::{AgentId, SiteId};
use frontdesk_desk_core::sites::configuration::SiteConfig;
use serde_json::{Value, json};

pub(crate) struct LinkedPlatformIds;

fn name_of_fact(account: AgentId, platform_id: &str) -> String {
    format!("{account} {}", digest_of(&json!(platform_id)))
}

#[async_trait]
impl AccessKind for LinkedPlatformIds {
    fn name(&self) -> &'static str {
        "platform_ids"
    }

    fn needed_format(&self) -> DataFormat {
        DataFormat::SECOND
    }

    async fn read_facts(
        &self,
        store: &DeskStore,
        site: &SiteConfig,
    ) -> Result<AccessFacts, DeskError> {
        let linked = store.list_platform_ids(&site.id).await?;
        Ok(linked.iter().map(|(account, id)| (name_of_fact(*account, id), Value::Null)).collect())
    }

    async fn remove_again(
        &self,
        store: &DeskStore,
        site: &SiteId,
        logged: &LoggedFacts,
    ) -> Result<(), DeskError> {
        for (account, platform_id) in store.list_platform_ids(site).await? {
            if logged.get(&name_of_fact(account, &platform_id)) == Some(&LoggedFact::Removed) {
                store.replace_platform_id(site, account, None).await?;
            }
        }
        Ok(())
    }
}
