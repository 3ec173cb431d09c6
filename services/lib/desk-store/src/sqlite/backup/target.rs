//! A folder or a bucket with several backups. A backup is complete exactly while it has its manifest,
//! so the manifest is written last and removed first.

use super::files::{self, PartialFolder};
use super::manifest::{BackupManifest, MANIFEST_FILE_NAME};
use super::{BackupError, check, create_backup, file_error, make, restore};
use crate::s3::BackupBucket;
use frontdesk_core::time::Timestamp;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use tokio::fs;
use tokio::sync::Mutex;

/// Holds a backup in the data folder while it is uploaded.
const UPLOAD_FOLDER: &str = "backup-upload";

/// The thread that makes or removes a backup holds this lock. The thread goes on if its caller is
/// dropped, and a restarted caller must not take its files for the remains of a crash.
static FOLDER_CHANGE: Mutex<()> = Mutex::const_new(());

pub enum BackupTarget {
    Folder(PathBuf),
    Bucket(Box<BackupBucket>),
}

impl BackupTarget {
    /// The path or the URL, for messages.
    pub fn location(&self) -> PathBuf {
        match self {
            Self::Folder(folder) => folder.clone(),
            Self::Bucket(bucket) => bucket.url().into(),
        }
    }

    /// The names of everything in the target, also of what is no backup. Waits for a running copy.
    pub async fn list_names(&self) -> Result<Vec<String>, BackupError> {
        drop(FOLDER_CHANGE.lock().await);
        let names = match self {
            Self::Folder(folder) => list_local_folder(folder).await,
            Self::Bucket(bucket) => bucket.list_folder("").await,
        };
        names.map_err(file_error(&self.location()))
    }

    pub async fn has_manifest(&self, name: &str) -> Result<bool, BackupError> {
        let files = match self {
            Self::Folder(folder) => list_local_folder(&folder.join(name)).await,
            Self::Bucket(bucket) => bucket.list_folder(name).await,
        };
        let files = files.map_err(file_error(&self.location().join(name)))?;
        Ok(files.iter().any(|file| file == MANIFEST_FILE_NAME))
    }

    pub async fn remove_backup(&self, name: &str) -> Result<(), BackupError> {
        let removed = match self {
            Self::Folder(folder) => remove_local_backup(&folder.join(name)).await,
            Self::Bucket(bucket) => bucket.remove_folder(name, MANIFEST_FILE_NAME).await,
        };
        removed.map_err(file_error(&self.location().join(name)))
    }

    /// After an error, a bucket may keep files without a manifest.
    pub async fn add_backup(
        &self,
        data: &Path,
        name: &str,
        now: Timestamp,
    ) -> Result<(), BackupError> {
        let bucket = match self {
            Self::Folder(folder) => return back_up_into(folder, data, name, now).await.map(drop),
            Self::Bucket(bucket) => bucket,
        };
        let folder = data.join(UPLOAD_FOLDER);
        // A killed server leaves its copy behind.
        remove_local_backup(&folder).await.map_err(file_error(&folder))?;

        let upload = async {
            let manifest = back_up_into(&folder, data, name, now).await?;
            let mut paths: Vec<String> = manifest.files.into_iter().map(|file| file.path).collect();
            paths.push(MANIFEST_FILE_NAME.into());
            for path in paths {
                let path = format!("{name}/{path}");
                let file = fs::File::open(folder.join(&path)).await.map_err(file_error(&folder))?;
                bucket.upload_file(file, &path).await.map_err(file_error(&self.location()))?;
            }
            Ok::<(), BackupError>(())
        };
        upload.await.and(remove_local_backup(&folder).await.map_err(file_error(&folder)))
    }
}

/// Like `restore_backup`. It blocks while it checks the files, so it is not for a server.
pub async fn restore_from_bucket(
    bucket: &BackupBucket,
    name: &str,
    data: &Path,
) -> Result<BackupManifest, BackupError> {
    restore::require_empty_folder(data)?;
    let partial_folder = PartialFolder::create_partial_folder(data)?;
    let copy = partial_folder.partial_path();
    let download = async |path: &str| {
        let source = format!("{name}/{path}");
        if !files::is_plain_relative_path(Path::new(path)) {
            return Err(BackupError::damaged_error(Path::new(&source), "it is outside the backup"));
        }
        let file = files::create_private_file(&copy.join(path)).map_err(file_error(copy))?;
        bucket.download_file(&source, file.into()).await.map_err(file_error(Path::new(&source)))
    };
    download(MANIFEST_FILE_NAME).await?;

    for file in check::read_manifest(copy)?.files {
        download(&file.path).await?;
    }
    let manifest = check::check_backup(copy)?;
    fs::remove_file(copy.join(MANIFEST_FILE_NAME)).await.map_err(file_error(copy))?;
    partial_folder.move_into_place()?;
    Ok(manifest)
}

async fn back_up_into(
    folder: &Path,
    data: &Path,
    name: &str,
    now: Timestamp,
) -> Result<BackupManifest, BackupError> {
    let parent = folder.to_owned();
    let backup = folder.join(name);
    let data = data.to_owned();
    let copy = change_folder(move || {
        std::fs::create_dir_all(&parent).map_err(file_error(&parent))?;
        make::require_room_for_backup(&data, &parent).map_err(file_error(&parent))?;
        create_backup(&data, &backup, env!("CARGO_PKG_VERSION"), now)
    });
    copy.await.map_err(file_error(folder))?
}

/// Runs `change` on another thread, after all earlier changes. Fails only if it panics.
async fn change_folder<T: Send + 'static>(
    change: impl FnOnce() -> T + Send + 'static,
) -> io::Result<T> {
    let guard = FOLDER_CHANGE.lock().await;
    let thread = tokio::task::spawn_blocking(move || {
        let _guard = guard;
        change()
    });
    thread.await.map_err(io::Error::from)
}

pub(crate) async fn list_local_folder(folder: &Path) -> io::Result<Vec<String>> {
    let mut names = Vec::new();
    let Some(mut entries) = unless_missing(fs::read_dir(folder).await)? else { return Ok(names) };
    while let Some(entry) = entries.next_entry().await? {
        names.extend(entry.file_name().into_string());
    }
    Ok(names)
}

async fn remove_local_backup(backup: &Path) -> io::Result<()> {
    let backup = backup.to_owned();
    let removal = change_folder(move || -> io::Result<()> {
        unless_missing(std::fs::remove_file(backup.join(MANIFEST_FILE_NAME)))?;
        unless_missing(std::fs::remove_dir_all(backup)).map(drop)
    });
    removal.await?
}

fn unless_missing<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        result => result.map(Some),
    }
}
