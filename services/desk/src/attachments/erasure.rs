//! Deletes the files of erased messages and conversations, and those whose retention is over.

use super::MAX_LISTED_ATTACHMENTS;
use super::store::AttachmentListQuery;
use crate::metrics;
use crate::store::DeskStore;
use frontdesk_core::ids::{AttachmentId, ConversationId, SiteId};
use frontdesk_core::time::Timestamp;
use frontdesk_store::attachments::measure_file_operation;
use frontdesk_store::desk::{DataErasure, DeskStoreError, ErasureTarget, StoreResult};

/// Failures after which a list of deletions ends early, because the store may be unavailable.
const MAX_FAILURES: u32 = 10;

pub(super) async fn erase_files(store: DeskStore, erasure: DataErasure<'_>) -> StoreResult<()> {
    match erasure.target {
        ErasureTarget::Message { attachments, .. } => {
            delete_files_and_records(&store, erasure, attachments).await
        }
        ErasureTarget::Conversation(id, _) => {
            let files = list_conversation_files(&store, erasure.site, id).await?;
            delete_files_and_records(&store, erasure, &files).await
        }
        ErasureTarget::Expired { now, retention } => {
            let Some(cutoff) = retention.attachment_retention_cutoff(now) else { return Ok(()) };
            delete_expired_files(&store, erasure, cutoff).await
        }
        ErasureTarget::Visitor(_) | ErasureTarget::Record(_) => Ok(()),
    }
}

pub(crate) async fn list_conversation_files(
    store: &DeskStore,
    site: &SiteId,
    conversation: ConversationId,
) -> StoreResult<Vec<AttachmentId>> {
    let query = AttachmentListQuery::InConversation(conversation);
    Ok(store.list_attachment_records(site, query).await?.iter().map(|file| file.id).collect())
}

async fn delete_expired_files(
    store: &DeskStore,
    erasure: DataErasure<'_>,
    cutoff: Timestamp,
) -> StoreResult<()> {
    loop {
        let query = AttachmentListQuery::UploadedBefore(cutoff, MAX_LISTED_ATTACHMENTS);
        let list = store.list_attachment_records(erasure.site, query).await?;
        if list.is_empty() {
            return Ok(());
        }

        let files = Vec::from_iter(list.iter().map(|file| file.id));
        delete_files_and_records(store, erasure, &files).await?;
        metrics::count_erased_expired_data("attachments", files.len() as u32);
    }
}

/// Deletes the contents of files before their records, so that no content is left without a record.
/// A file that cannot be deleted does not prevent the deletion of the others.
async fn delete_files_and_records(
    store: &DeskStore,
    DataErasure { site, files, .. }: DataErasure<'_>,
    ids: &[AttachmentId],
) -> StoreResult<()> {
    let mut deleted = Vec::new();
    let mut failures = 0;
    for &id in ids {
        match measure_file_operation("delete", id, files.remove_file(site, id)).await {
            Ok(()) => deleted.push(id),
            Err(_) => failures += 1,
        }
        if failures == MAX_FAILURES {
            break;
        }
    }

    if !deleted.is_empty() {
        store.remove_attachment_records(site, &deleted).await?;
    }
    if failures > 0 {
        let reason = "the attachment store cannot delete all files";
        return Err(DeskStoreError::Unavailable(reason.into()));
    }
    Ok(())
}
