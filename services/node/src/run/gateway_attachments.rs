//! Gives the gateway access to stored files. Clients only learn that the store is unavailable; its
//! address and error messages go to the log.

use async_trait::async_trait;
use frontdesk_core::ids::{AttachmentId, SiteId};
use frontdesk_desk_store::attachments::{
    AttachmentError, AttachmentStore, IncomingFile, measure_file_operation,
    report_failed_file_operation,
};
use frontdesk_gateway::{AttachmentBlobs, FileChunks};
use frontdesk_rpc::ApiError;
use futures::{StreamExt as _, TryStreamExt as _};
use std::sync::Arc;

pub(crate) struct GatewayAttachments(pub(crate) Arc<dyn AttachmentStore>);

fn attachment_error_to_unavailable(_: AttachmentError) -> ApiError {
    ApiError::unavailable("the attachment store is unavailable")
}

#[async_trait]
impl AttachmentBlobs for GatewayAttachments {
    async fn store_file(
        &self,
        site: &SiteId,
        id: AttachmentId,
        chunks: FileChunks<'_>,
    ) -> Result<(), ApiError> {
        let storing = self.0.store_file(site, id, IncomingFile::from_chunks(chunks));
        measure_file_operation("put", id, storing).await.map_err(attachment_error_to_unavailable)
    }

    async fn open_file(
        &self,
        site: &SiteId,
        id: AttachmentId,
    ) -> Result<Option<FileChunks<'static>>, ApiError> {
        let opened = measure_file_operation("get", id, self.0.open_file(site, id)).await;
        let file = opened.map_err(attachment_error_to_unavailable)?;
        let report = move |error: &_| report_failed_file_operation("get", id, error);
        Ok(file.map(|file| file.chunks.inspect_err(report).boxed()))
    }

    async fn delete_file(&self, site: &SiteId, id: AttachmentId) -> Result<(), ApiError> {
        measure_file_operation("delete", id, self.0.remove_file(site, id))
            .await
            .map_err(attachment_error_to_unavailable)
    }
}
