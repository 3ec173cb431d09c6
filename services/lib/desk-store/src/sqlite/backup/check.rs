//! Compares a backup with its manifest. It changes nothing.

use super::files;
use super::manifest::{self, BackupDatabaseInfo, BackupManifest, ManifestFileEntry};
use super::{BackupError, file_error};
use std::collections::BTreeMap;
use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

/// Reads every byte of a backup and returns its manifest.
///
/// # Errors
/// The folder is not a backup, is newer than this program, or has changed since it was written.
pub fn check_backup(backup: &Path) -> Result<BackupManifest, BackupError> {
    let manifest = read_manifest(backup)?;
    let found = files::build_manifest_entries(backup)?;
    compare_files(backup, &manifest.files, &found)?;
    let BackupDatabaseInfo { journal_format, desk_format, contents } =
        BackupDatabaseInfo::inspect_databases(backup)?;
    let formats = (manifest.journal_format, manifest.desk_format);
    if formats != (journal_format, desk_format) || manifest.contents != contents {
        let path = backup.join(manifest::MANIFEST_FILE_NAME);
        return Err(BackupError::damaged_error(
            &path,
            "its counts or formats differ from the databases",
        ));
    }
    Ok(manifest)
}

pub(super) fn read_manifest(backup: &Path) -> Result<BackupManifest, BackupError> {
    let path = backup.join(manifest::MANIFEST_FILE_NAME);
    let text = match fs::read(&path) {
        Err(e) if matches!(e.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => {
            let reason = "is not a backup: it has no manifest.json";
            return Err(BackupError::Usage { path: backup.to_owned(), reason });
        }
        text => text.map_err(file_error(&path))?,
    };
    parse_manifest(path, &text)
}

/// Parses the text of the manifest at `path`.
pub(super) fn parse_manifest(path: PathBuf, text: &[u8]) -> Result<BackupManifest, BackupError> {
    let value: serde_json::Value = serde_json::from_slice(text)
        .map_err(|e| BackupError::damaged_error(&path, e.to_string()))?;
    // The format is checked first, because the other fields of a newer manifest may be different.
    let format = value.get("format").and_then(serde_json::Value::as_u64);
    let format = format.and_then(|format| u32::try_from(format).ok());
    match format {
        Some(found) if found > manifest::BACKUP_FORMAT => {
            Err(BackupError::NewerFormat { path, found, supported: manifest::BACKUP_FORMAT })
        }
        Some(_) => serde_json::from_value(value)
            .map_err(|e| BackupError::damaged_error(&path, e.to_string())),
        None => Err(BackupError::damaged_error(&path, "the field `format` is missing")),
    }
}

fn compare_files(
    backup: &Path,
    written: &[ManifestFileEntry],
    found: &[ManifestFileEntry],
) -> Result<(), BackupError> {
    let mut found: BTreeMap<&str, &ManifestFileEntry> =
        found.iter().map(|f| (f.path.as_str(), f)).collect();
    for file in written {
        let path = backup.join(&file.path);
        match found.remove(file.path.as_str()) {
            None => return Err(BackupError::damaged_error(&path, "it is missing")),
            Some(present) if present.size_bytes != file.size_bytes => {
                let reason =
                    format!("it has {} bytes instead of {}", present.size_bytes, file.size_bytes);
                return Err(BackupError::damaged_error(&path, reason));
            }
            Some(present) if present.sha256 != file.sha256 => {
                let reason = "its checksum differs from the manifest";
                return Err(BackupError::damaged_error(&path, reason));
            }
            Some(_) => {}
        }
    }

    match found.keys().next() {
        Some(path) => {
            Err(BackupError::damaged_error(&backup.join(path), "it is not in the manifest"))
        }
        None => Ok(()),
    }
}
