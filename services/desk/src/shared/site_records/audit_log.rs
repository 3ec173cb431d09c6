//! Writes to the audit log, which every feature does. The feature `audit` reads it.

use super::SiteRecords;
use crate::shared::error::DeskError;
use frontdesk_conversation::content::payment_cards::mask_card_numbers_in_json;
use frontdesk_core::ids::{AuditId, SiteId};
use frontdesk_desk_core::access::audit::{
    AuditAction, AuditAuthor, AuditEntry, MAX_DETAILS_BYTES, MAX_NETWORK_ADDRESS_BYTES,
    MAX_SUBJECT_BYTES,
};
use serde_json::Value;
use uuid::Uuid;

impl SiteRecords {
    pub(crate) async fn write_audit_entry(&self, mut entry: AuditEntry) -> Result<(), DeskError> {
        self.prepare_audit_entry(&mut entry).await?;
        Ok(self.store.add_audit_entry(entry.merge_repeated_reads()).await?)
    }

    /// For entries with fresh ids. One document may change thousands of accounts, and a commit for
    /// each would outlast the call.
    pub(crate) async fn write_new_audit_entries(
        &self,
        mut entries: Vec<AuditEntry>,
    ) -> Result<(), DeskError> {
        for entry in &mut entries {
            self.prepare_audit_entry(entry).await?;
        }
        Ok(self.store.add_new_audit_entries(&entries).await?)
    }

    async fn prepare_audit_entry(&self, entry: &mut AuditEntry) -> Result<(), DeskError> {
        // The details repeat what people have typed, and nobody can correct the log afterwards.
        let mut masked = entry.details.clone();
        mask_card_numbers_in_json(&mut masked);
        if masked != entry.details && self.masks_card_numbers(&entry.site).await? {
            entry.details = masked;
        }

        let is_within_limits = entry.details.len() <= MAX_DETAILS_BYTES
            && entry.subject.len() <= MAX_SUBJECT_BYTES
            && entry.author.network_address.len() <= MAX_NETWORK_ADDRESS_BYTES;
        if !is_within_limits {
            return Err(DeskError::Invalid("the audit entry is too long".into()));
        }
        Ok(())
    }
}

/// The entry for a change that concerns the whole site.
pub(crate) fn site_change_audit_entry(
    site: &SiteId,
    action: AuditAction,
    author: AuditAuthor,
    details: &Value,
) -> AuditEntry {
    AuditEntry {
        id: AuditId::from_uuid(Uuid::now_v7()),
        site: site.clone(),
        author,
        action,
        subject: site.to_string(),
        details: details.to_string(),
    }
}
