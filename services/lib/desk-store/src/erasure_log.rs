//! A folder or a bucket outside the database, with one small file for each erasure and each removal of
//! access. Files are only added, so any number of processes may share it.

use crate::s3::{BackupBucket, S3Settings};
use crate::sqlite::backup::list_local_folder;
use frontdesk_core::ids::AuditId;
use frontdesk_runtime::tasks::spawn_blocking;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

const FILE_ENDING: &str = ".json";

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct ErasureLogSettings {
    /// A folder that all `desk` processes share. No other installation may use it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub folder: Option<PathBuf>,
    /// A bucket instead of a folder. No other installation may use its prefix.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub s3: Option<S3Settings>,
}

impl ErasureLogSettings {
    /// Checks the settings, and sends no request.
    pub fn open_log(&self) -> Result<Option<ErasureLog>, String> {
        match (&self.folder, &self.s3) {
            (folder, None) => Ok(folder.clone().map(ErasureLog::Folder)),
            (None, Some(s3)) => match BackupBucket::open(s3) {
                Ok(bucket) => Ok(Some(ErasureLog::Bucket(bucket.into()))),
                Err(error) => {
                    Err(error.to_string().replace("attachments.s3", "desk.erasure_log.s3"))
                }
            },
            _ => Err("desk.erasure_log has both folder and s3: remove one of them".into()),
        }
    }
}

pub enum ErasureLog {
    Folder(PathBuf),
    Bucket(Box<BackupBucket>),
}

impl ErasureLog {
    /// The path or the URL, for messages.
    pub fn location(&self) -> String {
        match self {
            Self::Folder(folder) => folder.display().to_string(),
            Self::Bucket(bucket) => bucket.url(),
        }
    }

    /// Lets a restore tell a log without entries from one that is lost. A bucket has no folders.
    pub async fn create_folder(&self) -> io::Result<()> {
        let Self::Folder(folder) = self else { return Ok(()) };
        let folder = folder.clone();
        spawn_blocking(move || fs::create_dir_all(folder)).await?
    }

    /// Ignores files with other names.
    pub async fn list_entries(&self) -> io::Result<BTreeSet<AuditId>> {
        let names = match self {
            Self::Folder(folder) => list_local_folder(folder).await?,
            Self::Bucket(bucket) => bucket.list_folder("").await?,
        };
        Ok(names.iter().filter_map(|name| name.strip_suffix(FILE_ENDING)?.parse().ok()).collect())
    }

    pub async fn read_entry(&self, id: AuditId) -> io::Result<Vec<u8>> {
        match self {
            Self::Folder(folder) => tokio::fs::read(folder.join(entry_file_name(id))).await,
            Self::Bucket(bucket) => bucket.read_small_file(&entry_file_name(id)).await,
        }
    }

    pub async fn write_entry(&self, id: AuditId, content: Vec<u8>) -> io::Result<()> {
        let name = entry_file_name(id);
        match self {
            Self::Folder(folder) => {
                let folder = folder.clone();
                spawn_blocking(move || write_durably(&folder, &name, &content)).await?
            }
            Self::Bucket(bucket) => bucket.write_small_file(&name, content).await,
        }
    }
}

fn entry_file_name(id: AuditId) -> String {
    format!("{id}{FILE_ENDING}")
}

/// A reader sees the whole file or none. Only its owner may read it.
fn write_durably(folder: &Path, name: &str, content: &[u8]) -> io::Result<()> {
    fs::create_dir_all(folder)?;
    let mut file = tempfile::NamedTempFile::new_in(folder)?;
    file.write_all(content)?;
    file.as_file().sync_all()?;

    file.persist(folder.join(name))?;
    File::open(folder)?.sync_all()
}
