//! Writes files and folders durably, so that only their owner can read them.

use super::manifest::{self, ManifestFileEntry};
use super::{BackupError, file_error};
use sha2::{Digest as _, Sha256};
use std::fs::{self, DirBuilder, File, OpenOptions};
use std::io::{self, ErrorKind, Read, Write};
use std::os::unix::fs::{DirBuilderExt as _, OpenOptionsExt as _};
use std::path::{Component, Path, PathBuf};

/// Bytes copied at a time.
const CHUNK_BYTES: usize = 256 * 1024;

/// A folder that is written next to its final place. Unless it is finished, it is removed.
pub(super) struct PartialFolder {
    partial_path: PathBuf,
    final_path: PathBuf,
}

impl PartialFolder {
    /// Creates the temporary folder, which will move to `final_path`.
    pub(super) fn create_partial_folder(final_path: &Path) -> Result<Self, BackupError> {
        let partial_path = partial_path_of(final_path).ok_or_else(|| BackupError::Usage {
            path: final_path.to_owned(),
            reason: "is not a valid folder name",
        })?;
        match DirBuilder::new().mode(0o700).create(&partial_path) {
            Ok(()) => Ok(Self { partial_path, final_path: final_path.to_owned() }),
            Err(e) if e.kind() == ErrorKind::AlreadyExists => Err(BackupError::Usage {
                path: partial_path,
                reason: "is left over from an unfinished backup or restore: remove it first",
            }),
            Err(e) => Err(file_error(&partial_path)(e)),
        }
    }

    /// The temporary folder.
    pub(super) fn partial_path(&self) -> &Path {
        &self.partial_path
    }

    /// Moves the complete folder to its place, which must be free or an empty folder.
    pub(super) fn move_into_place(self) -> Result<(), BackupError> {
        sync_folder_tree(&self.partial_path).map_err(file_error(&self.partial_path))?;
        fs::rename(&self.partial_path, &self.final_path).map_err(file_error(&self.final_path))?;
        let parent = self.final_path.parent().filter(|p| !p.as_os_str().is_empty());
        let parent = parent.unwrap_or(Path::new("."));
        File::open(parent).and_then(|f| f.sync_all()).map_err(file_error(parent))
    }
}

impl Drop for PartialFolder {
    fn drop(&mut self) {
        // A finished folder was moved, so it no longer exists here.
        if let Err(e) = fs::remove_dir_all(&self.partial_path)
            && e.kind() != ErrorKind::NotFound
        {
            tracing::warn!(
                event = "journal.backup_cleanup_failed",
                path = %self.partial_path.display(),
                error = %e,
                "failed to remove unfinished backup or restore, delete its folder"
            );
        }
    }
}

pub(super) fn partial_path_of(final_path: &Path) -> Option<PathBuf> {
    let mut name = final_path.file_name()?.to_owned();
    name.push(".partial");
    Some(final_path.with_file_name(name))
}

fn sync_folder_tree(folder: &Path) -> io::Result<()> {
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        if entry.file_type()?.is_dir() {
            sync_folder_tree(&entry.path())?;
        }
    }
    File::open(folder)?.sync_all()
}

/// Creates a file that only its owner can read. Never overwrites a file.
pub(super) fn create_private_file(path: &Path) -> io::Result<File> {
    if let Some(folder) = path.parent() {
        DirBuilder::new().recursive(true).mode(0o700).create(folder)?;
    }
    OpenOptions::new().write(true).create_new(true).mode(0o600).open(path)
}

/// Copies a file. Returns `false` if it no longer exists.
pub(super) fn copy_file(from: &Path, to: &Path) -> Result<bool, BackupError> {
    let mut source = match File::open(from) {
        Ok(file) => file,
        Err(e) if e.kind() == ErrorKind::NotFound => return Ok(false),
        Err(e) => return Err(file_error(from)(e)),
    };
    let mut target = create_private_file(to).map_err(file_error(to))?;
    io::copy(&mut source, &mut target).map_err(file_error(to))?;
    target.sync_all().map_err(file_error(to))?;
    Ok(true)
}

/// Writes a whole file.
pub(super) fn write_file(path: &Path, bytes: &[u8]) -> Result<(), BackupError> {
    let mut file = create_private_file(path).map_err(file_error(path))?;
    file.write_all(bytes).and_then(|()| file.sync_all()).map_err(file_error(path))
}

/// Every file of a backup except the manifest, by path.
pub(super) fn build_manifest_entries(backup: &Path) -> Result<Vec<ManifestFileEntry>, BackupError> {
    let mut files = Vec::new();
    let mut folders = vec![PathBuf::new()];
    while let Some(folder) = folders.pop() {
        let folder_path = backup.join(&folder);
        for entry in fs::read_dir(&folder_path).map_err(file_error(&folder_path))? {
            let entry = entry.map_err(file_error(&folder_path))?;
            let path = folder.join(entry.file_name());
            let kind = entry.file_type();
            let kind = kind.map_err(file_error(&entry.path()))?;
            if kind.is_dir() {
                folders.push(path);
            } else if !kind.is_file() {
                return Err(BackupError::damaged_error(
                    &entry.path(),
                    "it is neither a file nor a folder",
                ));
            } else if path != Path::new(manifest::MANIFEST_FILE_NAME) {
                files.push(build_manifest_entry(backup, &path)?);
            }
        }
    }
    files.sort_by(|a, b| a.path.cmp(&b.path));
    Ok(files)
}

fn build_manifest_entry(backup: &Path, path: &Path) -> Result<ManifestFileEntry, BackupError> {
    let full_path = backup.join(path);
    let name = path.to_str().filter(|_| is_plain_relative_path(path));
    let name =
        name.ok_or_else(|| BackupError::damaged_error(&full_path, "its name is not valid UTF-8"))?;
    let (size_bytes, sha256) = hash_file(&full_path).map_err(file_error(&full_path))?;
    Ok(ManifestFileEntry { path: name.to_owned(), size_bytes, sha256 })
}

pub(super) fn is_plain_relative_path(path: &Path) -> bool {
    path.components().all(|part| matches!(part, Component::Normal(_)))
}

fn hash_file(path: &Path) -> io::Result<(u64, String)> {
    let mut file = File::open(path)?;
    let mut hash = Sha256::new();
    let mut length = 0;
    let mut chunk = vec![0; CHUNK_BYTES];
    loop {
        let read = file.read(&mut chunk)?;
        let Some(bytes) = chunk.get(..read).filter(|bytes| !bytes.is_empty()) else { break };
        hash.update(bytes);
        length += read as u64;
    }
    let hex = hash.finalize().iter().map(|byte| format!("{byte:02x}")).collect();
    Ok((length, hex))
}
