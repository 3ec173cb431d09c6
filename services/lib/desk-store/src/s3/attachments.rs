//! Stores each uploaded file as one object. A single request writes it, so that a key always leads
//! to a complete file.
//!
//! An upload is first collected in a temporary file. S3 needs the size and hash in advance and ends
//! slow requests. A multipart upload would keep 5 MiB in memory for each slow client.

use super::bucket_client::BucketClient;
use super::settings::{S3Settings, S3SettingsError};
use crate::attachments::{AttachmentBody, AttachmentError, AttachmentStore, IncomingFile};
use async_trait::async_trait;
use frontdesk_core::ids::{AttachmentId, SiteId};
use futures::{StreamExt as _, TryStreamExt as _};
use object_store::path::Path;
use object_store::{Error, ObjectStoreExt as _};
use std::io;
use std::time::Duration;
use tokio::fs::File;
use tokio::io::{AsyncReadExt as _, AsyncSeekExt as _};
use tokio::sync::Semaphore;
use tokio::task::spawn_blocking;
use tokio::time::timeout;

/// Time limit for sending a complete file to the store, with all attempts.
const UPLOAD_TIMEOUT: Duration = Duration::from_secs(55);
/// Time limit until a download begins, with all attempts.
const DOWNLOAD_START_TIMEOUT: Duration = Duration::from_secs(20);
/// Time limit of a removal, with all attempts. Gateways wait 5 s.
const REMOVAL_TIMEOUT: Duration = Duration::from_millis(4_500);
/// Bytes of complete files that are in memory while they are sent. A larger file is sent alone.
const MAX_SENDING_BYTES: u32 = 64 * 1024 * 1024;
/// The folder within the prefix. It has the same name as in a local folder, so that one can be
/// copied into the other.
const FILES_FOLDER: &str = "files";

/// Any number of processes may use the same bucket.
pub struct S3Attachments {
    bucket_client: BucketClient,
    /// One permit for each byte.
    sending_bytes: Semaphore,
}

impl S3Attachments {
    /// Sends no request, so an unreachable object store does not prevent a start.
    pub fn open(settings: &S3Settings) -> Result<Self, S3SettingsError> {
        Ok(Self {
            bucket_client: BucketClient::new(settings)?,
            sending_bytes: Semaphore::new(MAX_SENDING_BYTES as usize),
        })
    }

    /// Keys begin with the last byte of the id, which is random, because stores distribute objects
    /// by the beginning of their keys.
    fn object_key(&self, site: &SiteId, id: AttachmentId) -> Path {
        let id_suffix = format!("{:02x}", id.as_bytes()[15]);
        self.bucket_client.object_key([FILES_FOLDER, site.as_str(), &id_suffix, &id.to_string()])
    }

    async fn send_complete_file(&self, key: &Path, mut file: File) -> io::Result<()> {
        let size = file.stream_position().await?;
        let permits = u32::try_from(size).unwrap_or(u32::MAX).min(MAX_SENDING_BYTES);
        let _permits = self.sending_bytes.acquire_many(permits).await.map_err(io::Error::other)?;
        let mut bytes = vec![0; usize::try_from(size).map_err(io::Error::other)?];
        file.rewind().await?;
        file.read_exact(&mut bytes).await?;
        self.bucket_client.store.put(key, bytes.into()).await.map(drop).map_err(io::Error::other)
    }
}

/// A file without a name, of which nothing remains after a crash.
fn create_temporary_file() -> io::Result<std::fs::File> {
    tempfile::tempfile().map_err(|error| {
        let folder = std::env::temp_dir();
        let text =
            format!("cannot create a temporary file in {} (TMPDIR): {error}", folder.display());
        io::Error::new(error.kind(), text)
    })
}

/// Limits the time of a whole operation.
async fn with_time_limit<T>(
    limit: Duration,
    operation: impl Future<Output = io::Result<T>>,
) -> io::Result<T> {
    match timeout(limit, operation).await {
        Ok(result) => {
            result.map_err(|error| io::Error::new(error.kind(), describe_error_with_causes(&error)))
        }
        Err(_) => Err(io::Error::new(io::ErrorKind::TimedOut, "no answer in time")),
    }
}

/// An error with its causes. The library's own text ends at `error sending request`.
pub(super) fn describe_error_with_causes(error: &dyn std::error::Error) -> String {
    let mut text = error.to_string();
    let mut next_cause = error.source();
    while let Some(cause) = next_cause {
        let cause_text = cause.to_string();
        if !text.contains(&cause_text) {
            text = format!("{text}: {cause_text}");
        }
        next_cause = cause.source();
    }
    text
}

/// Whether the store reports that this file does not exist. A missing bucket, or a "not found" of
/// another server, does not count.
pub(super) fn is_missing_object_error(error: &Error) -> bool {
    matches!(error, Error::NotFound { .. }) && s3_error_code(error).as_deref() == Some("NoSuchKey")
}

/// The store's code for a rejection, such as `AccessDenied`.
pub(super) fn s3_error_code(error: &Error) -> Option<String> {
    let text = error.to_string();
    let (_, rest) = text.split_once("<Code>")?;
    rest.split_once("</Code>").map(|(code, _)| code.to_owned())
}

#[async_trait]
impl AttachmentStore for S3Attachments {
    async fn store_file(
        &self,
        site: &SiteId,
        id: AttachmentId,
        content: IncomingFile<'_>,
    ) -> Result<(), AttachmentError> {
        let file = spawn_blocking(create_temporary_file).await.map_err(io::Error::other)??;
        let file = content.write_to_file(file).await?;
        let key = self.object_key(site, id);
        Ok(with_time_limit(UPLOAD_TIMEOUT, self.send_complete_file(&key, file)).await?)
    }

    async fn open_file(
        &self,
        site: &SiteId,
        id: AttachmentId,
    ) -> Result<Option<AttachmentBody>, AttachmentError> {
        let key = self.object_key(site, id);
        let download = with_time_limit(DOWNLOAD_START_TIMEOUT, async {
            match self.bucket_client.store.get(&key).await {
                Ok(object) => Ok(Some(object)),
                Err(error) if is_missing_object_error(&error) => Ok(None),
                Err(error) => Err(io::Error::other(error)),
            }
        });
        let Some(object) = download.await? else { return Ok(None) };
        let size_bytes = object.meta.size;
        let chunks = object.into_stream().map_err(io::Error::other).boxed();
        Ok(Some(AttachmentBody { size_bytes, chunks }))
    }

    async fn remove_file(&self, site: &SiteId, id: AttachmentId) -> Result<(), AttachmentError> {
        let key = self.object_key(site, id);
        let removal = with_time_limit(REMOVAL_TIMEOUT, async {
            match self.bucket_client.store.delete(&key).await {
                Err(error) if !is_missing_object_error(&error) => Err(io::Error::other(error)),
                _ => Ok(()),
            }
        });
        removal.await?;
        Ok(())
    }
}
