//! Keeps the content of uploaded files in memory.

use crate::deps::{AttachmentBlobs, FileChunks};
use async_trait::async_trait;
use bytes::Bytes;
use frontdesk_core::ids::{AttachmentId, SiteId};
use frontdesk_rpc::ApiError;
use futures::{StreamExt as _, stream};
use std::collections::HashMap;
use std::sync::Mutex;

#[derive(Default)]
pub(crate) struct FakeAttachmentBlobs(pub(crate) Mutex<HashMap<AttachmentId, Vec<Bytes>>>);

#[async_trait]
impl AttachmentBlobs for FakeAttachmentBlobs {
    /// Keeps the chunks of an interrupted upload.
    async fn store_file(
        &self,
        _: &SiteId,
        id: AttachmentId,
        mut chunks: FileChunks<'_>,
    ) -> Result<(), ApiError> {
        while let Some(chunk) = chunks.next().await {
            let chunk = chunk.map_err(|_| ApiError::unavailable("interrupted"))?;
            self.0.lock().unwrap().entry(id).or_default().push(chunk);
        }
        Ok(())
    }

    async fn open_file(
        &self,
        _: &SiteId,
        id: AttachmentId,
    ) -> Result<Option<FileChunks<'static>>, ApiError> {
        let chunks = self.0.lock().unwrap().get(&id).cloned();
        Ok(chunks.map(|chunks| stream::iter(chunks).map(Ok).boxed()))
    }

    async fn delete_file(&self, _: &SiteId, id: AttachmentId) -> Result<(), ApiError> {
        self.0.lock().unwrap().remove(&id);
        Ok(())
    }
}
