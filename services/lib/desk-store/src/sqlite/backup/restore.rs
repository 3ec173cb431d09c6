//! Restores a data folder from a checked backup.

use super::files::{self, PartialFolder};
use super::manifest::BackupManifest;
use super::{BackupError, check_backup, file_error};
use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

/// Creates the data folder `data` from a backup. The folder must not exist, or must be empty.
///
/// # Errors
/// The errors of `check_backup`, and any content in `data`. After an error, `data` is unchanged.
pub fn restore_backup(backup: &Path, data: &Path) -> Result<BackupManifest, BackupError> {
    require_empty_folder(data)?;
    // This comes before the long check, so that a restore that is killed always leaves a trace.
    let partial_folder = PartialFolder::create_partial_folder(data)?;
    let manifest = check_backup(backup)?;
    for file in &manifest.files {
        let from = backup.join(&file.path);
        let to = partial_folder.partial_path().join(&file.path);
        if !files::copy_file(&from, &to)? {
            return Err(BackupError::damaged_error(&from, "it is missing"));
        }
    }
    partial_folder.move_into_place()?;
    Ok(manifest)
}

/// The folder that a restore into `data` has left, or is still filling.
pub fn find_unfinished_restore(data: &Path) -> Option<PathBuf> {
    files::partial_path_of(data).filter(|folder| folder.exists())
}

pub(super) fn require_empty_folder(data: &Path) -> Result<(), BackupError> {
    let usage_error = |reason| Err(BackupError::Usage { path: data.to_owned(), reason });
    match fs::read_dir(data) {
        Ok(mut entries) => match entries.next() {
            None => Ok(()),
            Some(_) => usage_error("is not empty: restore the backup into a new folder"),
        },
        Err(e) if e.kind() == ErrorKind::NotFound => Ok(()),
        Err(e) if e.kind() == ErrorKind::NotADirectory => usage_error("is not a folder"),
        Err(e) => Err(file_error(data)(e)),
    }
}
