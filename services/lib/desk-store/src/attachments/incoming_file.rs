//! The content of a file that is still being uploaded.

use super::error::AttachmentError;
use bytes::Bytes;
use futures::stream::{self, BoxStream};
use futures::{StreamExt as _, TryStreamExt as _};
use std::io;
use tokio::fs::File;
use tokio::io::{AsyncWriteExt as _, BufWriter};

/// Small chunks are collected up to this size, because each write needs a blocking thread.
const WRITE_BUFFER_BYTES: usize = 64 * 1024;

/// Chunks of any size, which may arrive slowly. An error means that the file is incomplete.
pub struct IncomingFile<'a>(BoxStream<'a, io::Result<Bytes>>);

impl<'a> IncomingFile<'a> {
    pub fn from_chunks(chunks: BoxStream<'a, io::Result<Bytes>>) -> Self {
        Self(chunks)
    }

    pub(crate) async fn next_chunk(&mut self) -> Result<Option<Bytes>, AttachmentError> {
        self.0.try_next().await.map_err(|_| AttachmentError::Interrupted)
    }

    /// Writes the whole content to `file`, without syncing it.
    pub(crate) async fn write_to_file(
        mut self,
        file: std::fs::File,
    ) -> Result<File, AttachmentError> {
        let mut writer = BufWriter::with_capacity(WRITE_BUFFER_BYTES, File::from_std(file));
        while let Some(chunk) = self.next_chunk().await? {
            writer.write_all(&chunk).await?;
        }
        writer.flush().await?;
        Ok(writer.into_inner())
    }
}

impl From<Bytes> for IncomingFile<'_> {
    fn from(bytes: Bytes) -> Self {
        Self(stream::iter([Ok(bytes)]).boxed())
    }
}
