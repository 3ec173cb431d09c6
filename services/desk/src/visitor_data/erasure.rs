//! Erases a visitor's data on request, and deletes files.

use super::visitor_search::is_proven_selector;
use super::{MAX_FAILURES, VisitorDataService};
use crate::audit;
use crate::blocks::store::VisitorBlockRemoval;
use frontdesk_core::audit::AuditAuthor;
use frontdesk_core::conversation::ErasedReason;
use frontdesk_core::ids::{AttachmentId, ConversationId, SiteId};
use frontdesk_core::site::privacy::{ErasedDataRemnants, PendingErasure};
use frontdesk_proto::v1;
use frontdesk_rpc::{ApiError, AttachmentFilter, Desk as _};
use frontdesk_store::attachments::measure_file_operation;

impl VisitorDataService {
    /// Erases a visitor's data, after writing `author` to the audit log. Without `author` it
    /// only counts.
    pub(super) async fn erase_or_count_visitor_data(
        &self,
        site: &SiteId,
        selector: &str,
        author: Option<AuditAuthor>,
    ) -> Result<v1::EraseVisitorResponse, ApiError> {
        let found = self.find_visitors_with_conversations(site, selector).await?;
        let mut response = v1::EraseVisitorResponse {
            visitor_ids: found.keys().map(ToString::to_string).collect(),
            ..Default::default()
        };
        for summary in found.values().flatten() {
            response.conversation_count += u32::from(!summary.erased);
            response.attachment_count +=
                self.list_conversation_files(site, summary.id).await?.len() as u32;
        }
        let Some(author) = author else { return Ok(response) };
        for (visitor, conversations) in &found {
            let entry = audit::visitor_erasure_audit_entry(
                site,
                *visitor,
                author.clone(),
                conversations.len(),
            );
            self.desk.write_audit_entry(entry).await?;
            // Otherwise a blocked visitor could get free by typing another person's address.
            if is_proven_selector(selector, conversations) {
                self.desk.remove_blocks(site, VisitorBlockRemoval::OfVisitor(*visitor)).await?;
            }
        }
        // Includes conversations that are erased already, because their erasure may be unfinished.
        let erasure = |summary| PendingErasure::of_conversation(summary, ErasedReason::Request);
        let erasures: Vec<_> = found.values().flatten().map(erasure).collect();
        self.remember_erasures(&erasures).await?;
        let remnants = self.run_erasures(&erasures).await.map_err(|error| {
            ApiError::unavailable(format!(
                "the erasure is not complete, Frontdesk continues it in the background: {error}"
            ))
        })?;
        response.remains_until_vacuum = remnants == ErasedDataRemnants::UntilVacuum;
        Ok(response)
    }

    pub(super) async fn list_conversation_files(
        &self,
        site: &SiteId,
        conversation: ConversationId,
    ) -> Result<Vec<AttachmentId>, ApiError> {
        let filter = AttachmentFilter::InConversation(conversation);
        let files = self.desk.list_attachment_records(site, filter).await?;
        Ok(files.into_iter().map(|file| file.id).collect())
    }

    /// Deletes the contents of files before their records, so that no content is left without a
    /// record. A file that cannot be deleted does not prevent the deletion of the others.
    pub(super) async fn delete_files_and_records(
        &self,
        site: &SiteId,
        files: Vec<AttachmentId>,
    ) -> Result<u32, ApiError> {
        let (mut deleted, mut failures) = (Vec::new(), 0);
        for id in files {
            let deletion =
                measure_file_operation("delete", id, self.attachment_store.remove_file(site, id));
            match deletion.await {
                Ok(()) => deleted.push(id),
                Err(_) => failures += 1,
            }
            if failures == MAX_FAILURES {
                break;
            }
        }
        let count = deleted.len() as u32;
        if count > 0 {
            self.desk.remove_attachment_records(site, deleted).await?;
        }
        if failures > 0 {
            return Err(ApiError::unavailable("the attachment store cannot delete all files"));
        }
        Ok(count)
    }
}
