//! Copies the files of backups to and from a bucket. The HTTP client limits the time of each request.

use super::attachments::{describe_error_with_causes, s3_error_code};
use super::bucket_client::BucketClient;
use super::settings::{S3Settings, S3SettingsError};
use futures::TryStreamExt as _;
use object_store::{ObjectStore as _, ObjectStoreExt as _};
use std::io;
use tokio::fs::File;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

/// S3 takes 10,000 parts, so a file may have 156 GiB. A part has 30 s, which needs 550 KiB/s.
const PART_BYTES: u64 = 16 * 1024 * 1024;

/// All paths are below the prefix of the settings.
pub struct BackupBucket(BucketClient);

impl BackupBucket {
    /// Sends no request.
    pub fn open(settings: &S3Settings) -> Result<Self, S3SettingsError> {
        BucketClient::new(settings).map(Self)
    }

    pub(crate) fn url(&self) -> String {
        format!("{}/{}", self.0.location.url, self.key(""))
    }

    fn key(&self, path: &str) -> object_store::path::Path {
        self.0.object_key(path.split_terminator('/'))
    }

    /// The names of the files and folders directly in a folder.
    pub(crate) async fn list_folder(&self, folder: &str) -> io::Result<Vec<String>> {
        let folder = self.key(folder);
        let found = self.0.store.list_with_delimiter(Some(&folder)).await.map_err(to_io_error)?;
        let keys = found.objects.iter().map(|file| &file.location).chain(&found.common_prefixes);
        Ok(keys.filter_map(|key| key.filename().map(str::to_owned)).collect())
    }

    pub(crate) async fn write_small_file(&self, path: &str, content: Vec<u8>) -> io::Result<()> {
        self.0.store.put(&self.key(path), content.into()).await.map(drop).map_err(to_io_error)
    }

    pub(crate) async fn read_small_file(&self, path: &str) -> io::Result<Vec<u8>> {
        let file = self.0.store.get(&self.key(path)).await.map_err(to_io_error)?;
        Ok(file.bytes().await.map_err(to_io_error)?.to_vec())
    }

    pub(crate) async fn upload_file(&self, mut file: File, path: &str) -> io::Result<()> {
        let key = self.key(path);
        let mut part = read_part(&mut file).await?;
        if (part.len() as u64) < PART_BYTES {
            return self.write_small_file(path, part).await;
        }

        let mut upload = self.0.store.put_multipart(&key).await.map_err(to_io_error)?;
        let send_parts = async {
            while !part.is_empty() {
                upload.put_part(part.into()).await.map_err(to_io_error)?;
                part = read_part(&mut file).await?;
            }
            upload.complete().await.map(drop).map_err(to_io_error)
        };

        let sent = send_parts.await;
        if sent.is_err() {
            // The first error is the one to report.
            let _ = upload.abort().await;
        }
        sent
    }

    pub(crate) async fn download_file(&self, path: &str, mut file: File) -> io::Result<()> {
        let mut chunks =
            self.0.store.get(&self.key(path)).await.map_err(to_io_error)?.into_stream();
        while let Some(chunk) = chunks.try_next().await.map_err(to_io_error)? {
            file.write_all(&chunk).await?;
        }
        file.flush().await?;
        file.sync_all().await
    }

    /// Removes the file named `first_file` before the others.
    pub(crate) async fn remove_folder(&self, folder: &str, first_file: &str) -> io::Result<()> {
        let listing = self.0.store.list(Some(&self.key(folder)));
        let mut files: Vec<_> = listing.try_collect().await.map_err(to_io_error)?;
        files.sort_by_key(|file| file.location.filename() != Some(first_file));
        for file in files {
            self.0.store.delete(&file.location).await.map_err(to_io_error)?;
        }
        Ok(())
    }
}

async fn read_part(file: &mut File) -> io::Result<Vec<u8>> {
    let mut part = Vec::new();
    file.take(PART_BYTES).read_to_end(&mut part).await?;
    Ok(part)
}

fn to_io_error(error: object_store::Error) -> io::Error {
    match s3_error_code(&error) {
        // Each kind of store has its own code, such as `QuotaExceeded` or `XMinioStorageFull`.
        Some(code) if code.contains("Quota") || code.contains("StorageFull") => {
            io::ErrorKind::StorageFull.into()
        }
        Some(code) => io::Error::other(format!("the store answers {code}")),
        None => io::Error::other(describe_error_with_causes(&error)),
    }
}
