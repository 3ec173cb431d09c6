//! Fuzzing of a backup's manifest. See `crate::sqlite::fuzzing`.

use super::check::parse_manifest;
use super::manifest::{BACKUP_FORMAT, MANIFEST_FILE_NAME};

/// If a manifest is accepted, it is the same after writing and reading it again.
pub fn fuzz_manifest(bytes: &[u8]) -> bool {
    let Ok(manifest) = parse_manifest(MANIFEST_FILE_NAME.into(), bytes) else { return false };
    assert!(manifest.format <= BACKUP_FORMAT, "a newer format was accepted");
    let rewritten = serde_json::to_vec(&manifest).expect("a parsed manifest can be written");
    assert_eq!(parse_manifest(MANIFEST_FILE_NAME.into(), &rewritten).ok(), Some(manifest));
    true
}
