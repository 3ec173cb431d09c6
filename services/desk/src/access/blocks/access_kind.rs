//! Blocks, for the erasure log. That log cannot be erased, so it never gets a block's reason or the
//! visitor's name.

use crate::access::removals::{AccessFacts, AccessKind, LoggedFacts};
use crate::shared::error::DeskError;
use crate::shared::store::DeskStore;
use async_trait::async_trait;
use frontdesk_core::ids::SiteId;
use frontdesk_core::limits::visitor_block::VisitorBlockRecord;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use serde_json::json;

pub(crate) struct BlockedVisitors;

#[async_trait]
impl AccessKind for BlockedVisitors {
    fn name(&self) -> &'static str {
        "blocks"
    }

    fn has_restrictions(&self) -> bool {
        true
    }

    async fn read_facts(
        &self,
        store: &DeskStore,
        site: &SiteConfig,
    ) -> Result<AccessFacts, DeskError> {
        let mut facts = AccessFacts::new();
        for mut block in store.list_visitor_blocks(&site.id, Timestamp::ZERO, u32::MAX).await? {
            block.details.visitor_name.clear();
            block.details.reason.clear();
            facts.insert(format!("{} {}", block.visitor, block.details.conversation), json!(block));
        }
        Ok(facts)
    }

    async fn remove_again(
        &self,
        store: &DeskStore,
        _: &SiteId,
        logged: &LoggedFacts,
    ) -> Result<(), DeskError> {
        for fact in logged.values() {
            let Some(block) = fact.new_value::<VisitorBlockRecord>() else { continue };
            store.put_visitor_block(block).await?;
        }
        Ok(())
    }
}
