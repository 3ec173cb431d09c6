//! Copies the uploaded files, and reads each one back to compare its hash.

use super::MoveError;
use super::moved_part::MovedPart;
use crate::attachments::{
    ATTACHMENTS_FOLDER, AttachmentError, AttachmentStore, COMPLETE_FILES_FOLDER, IncomingFile,
};
use crate::s3::BackupBucket;
use bytes::Bytes;
use frontdesk_core::ids::{AttachmentId, SiteId};
use frontdesk_store::postgres::move_mark::MoveStage;
use futures::stream::{self, BoxStream};
use futures::{StreamExt as _, TryStreamExt as _};
use ring::digest::{Context, SHA256};
use std::path::{Path, PathBuf};
use std::str::FromStr;
use std::{fs, io};
use tokio_util::io::ReaderStream;

/// Hides the delay to a distant bucket. The store bounds the bytes in memory.
const CONCURRENT_FILES: usize = 32;
const READ_CHUNK_BYTES: usize = 64 * 1024;

type FileContent = BoxStream<'static, io::Result<Bytes>>;

/// A file of an abandoned move might have been erased since, and nothing would remove its copy.
pub(super) async fn require_empty_bucket(bucket: &BackupBucket) -> Result<(), MoveError> {
    let sites = bucket.list_folder(COMPLETE_FILES_FOLDER).await.map_err(MoveError::ListBucket)?;
    if sites.is_empty() { Ok(()) } else { Err(MoveError::BucketNotEmpty(bucket.url())) }
}

pub(super) async fn copy_files(
    data: &Path,
    target: &dyn AttachmentStore,
    stage: MoveStage,
) -> Result<MovedPart, MoveError> {
    let mut part = MovedPart { name: "uploaded files".into(), count: 0, copied: 0 };
    for site_folder in list_folder(&data.join(ATTACHMENTS_FOLDER).join(COMPLETE_FILES_FOLDER))? {
        let site: SiteId = parse_file_name(&site_folder)?;
        for folder in list_folder(&site_folder)? {
            let mut copies = stream::iter(list_folder(&folder)?)
                .map(|path| copy_file(path, &site, target, stage))
                .buffer_unordered(CONCURRENT_FILES);
            while let Some(was_missing) = copies.try_next().await? {
                part.count += 1;
                part.copied += u64::from(was_missing);
            }
        }
    }
    Ok(part)
}

fn list_folder(folder: &Path) -> Result<Vec<PathBuf>, MoveError> {
    let paths: io::Result<Vec<PathBuf>> = fs::read_dir(folder)
        .and_then(|entries| entries.map(|entry| entry.map(|entry| entry.path())).collect());
    paths.map_err(|source| MoveError::ReadFile { path: folder.into(), source })
}

fn parse_file_name<T: FromStr>(path: &Path) -> Result<T, MoveError> {
    let id = path.file_name().and_then(|name| name.to_str()?.parse().ok());
    id.ok_or_else(|| MoveError::ForeignFile(path.into()))
}

/// Returns whether the target lacked the file.
async fn copy_file(
    path: PathBuf,
    site: &SiteId,
    target: &dyn AttachmentStore,
    stage: MoveStage,
) -> Result<bool, MoveError> {
    let id: AttachmentId = parse_file_name(&path)?;
    let read_error = |source| MoveError::ReadFile { path: path.clone(), source };
    let copy_error = |source| MoveError::CopyFile { path: path.clone(), source };
    let content = open_local_file(&path).map_err(read_error)?;
    let hash = Some(hash_content(content).await.map_err(read_error)?);

    if stage == MoveStage::Unfinished
        && hash_stored_file(target, site, id).await.map_err(copy_error)? == hash
    {
        return Ok(false);
    }

    // The pieces of an interrupted upload keep PostgreSQL from storing the file again.
    let open_upload = || open_local_file(&path).map(IncomingFile::from_chunks).map_err(read_error);
    if target.store_file(site, id, open_upload()?).await.is_err() {
        target.remove_file(site, id).await.map_err(copy_error)?;
        target.store_file(site, id, open_upload()?).await.map_err(copy_error)?;
    }

    if hash_stored_file(target, site, id).await.map_err(copy_error)? != hash {
        return Err(copy_error(io::Error::other("the copy has another checksum").into()));
    }
    Ok(true)
}

fn open_local_file(path: &Path) -> io::Result<FileContent> {
    let file = tokio::fs::File::from_std(fs::File::open(path)?);
    Ok(ReaderStream::with_capacity(file, READ_CHUNK_BYTES).boxed())
}

async fn hash_stored_file(
    target: &dyn AttachmentStore,
    site: &SiteId,
    id: AttachmentId,
) -> Result<Option<Vec<u8>>, AttachmentError> {
    let Some(file) = target.open_file(site, id).await? else { return Ok(None) };
    Ok(Some(hash_content(file.chunks).await?))
}

async fn hash_content(mut content: FileContent) -> io::Result<Vec<u8>> {
    let mut hash = Context::new(&SHA256);
    while let Some(chunk) = content.try_next().await? {
        hash.update(&chunk);
    }
    Ok(hash.finish().as_ref().to_vec())
}
