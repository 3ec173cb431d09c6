//! Keeps the blocks of visitors. The audit log cannot be erased, so it never gets a block's reason
//! or the visitor's name.

pub(crate) mod store;
#[cfg(test)]
mod store_tests;

use crate::audit::site_change_audit_entry;
use crate::blocks::store::VisitorBlockRemoval;
use crate::error::DeskError;
use crate::service::DeskService;
use frontdesk_core::audit::{AuditAction, AuditAuthor, AuditEntry};
use frontdesk_core::ids::{SiteId, VisitorId};
use frontdesk_core::limits::visitor_block::VisitorBlockRecord;
use serde_json::json;

/// At about 1.5 KiB each at most, a list stays below 1 MiB.
pub(crate) const MAX_LISTED_BLOCKS: u32 = 500;

impl DeskService {
    pub(crate) async fn store_visitor_block(
        &self,
        block: VisitorBlockRecord,
        author: AuditAuthor,
    ) -> Result<(), DeskError> {
        self.write_audit_entry(block_audit_entry(&block, AuditAction::BLOCK_VISITOR, author))
            .await?;
        Ok(self.store.put_visitor_block(block).await?)
    }

    pub(crate) async fn delete_visitor_block(
        &self,
        site: &SiteId,
        visitor: VisitorId,
        author: AuditAuthor,
    ) -> Result<VisitorBlockRecord, DeskError> {
        let block = self.store.find_visitor_block(site, visitor, author.at).await?;
        let block = block.ok_or(DeskError::NotFound("block"))?;
        self.write_audit_entry(block_audit_entry(&block, AuditAction::LIFT_VISITOR_BLOCK, author))
            .await?;
        self.remove_blocks(site, VisitorBlockRemoval::OfVisitor(visitor)).await?;
        Ok(block)
    }

    pub(crate) async fn remove_blocks(
        &self,
        site: &SiteId,
        removal: VisitorBlockRemoval,
    ) -> Result<(), DeskError> {
        Ok(self.store.remove_visitor_blocks(site, removal).await?)
    }
}

fn block_audit_entry(
    block: &VisitorBlockRecord,
    action: AuditAction,
    author: AuditAuthor,
) -> AuditEntry {
    let details = json!({ "conversation": block.details.conversation, "ends_at": block.ends_at });
    let entry = site_change_audit_entry(&block.site, action, author, &details);
    AuditEntry { subject: block.visitor.to_string(), ..entry }
}
