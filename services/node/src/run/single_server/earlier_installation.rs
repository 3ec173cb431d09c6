//! Keeps a server that has lost its databases from starting as a new installation.
//!
//! Such a server would look healthy and offer its set-up link, and its backups would soon replace the
//! real ones. So a start without databases first looks for traces of an installation. It must write
//! nothing.

use crate::settings::FrontdeskSettings;
use frontdesk_desk_store::sqlite::backup::{
    BackupError, BackupTarget, ENCRYPTED_TOKEN_KEY_FILE, find_unfinished_restore,
};
use frontdesk_desk_store::sqlite::has_no_database;
use std::path::PathBuf;

/// A start creates these only after its databases. An operator may supply the keys beforehand.
const TRACES_OF_A_START: [&str; 2] = ["presence", ENCRYPTED_TOKEN_KEY_FILE];

#[derive(Debug, thiserror::Error)]
pub(crate) enum EarlierInstallation {
    #[error(
        "a restore has not finished: unless it still runs, remove {0} and run \
         `frontdesk ctl restore` again"
    )]
    UnfinishedRestore(PathBuf),
    #[error(
        "{data} has no databases, but {backup} is a backup of an earlier installation: move the \
         data folder aside unless it is empty, and run `frontdesk ctl restore`. A new installation \
         needs a folder or a prefix without backups"
    )]
    Backup { data: PathBuf, backup: PathBuf },
    #[error(
        "{0} has been used, but has lost journal.db and desk.db: move it aside, and restore a \
         backup with `frontdesk ctl restore`. A new installation needs an empty folder"
    )]
    UsedFolder(PathBuf),
    #[error(
        "a new installation must check that its place for backups has no earlier ones: correct \
         backup.folder or backup.s3 ({0})"
    )]
    UnreadableTarget(#[from] BackupError),
}

pub(super) async fn reject_start_without_its_data(
    settings: &FrontdeskSettings,
) -> Result<(), EarlierInstallation> {
    let data = &settings.data;
    if !has_no_database(data) {
        return Ok(());
    }
    if let Some(folder) = find_unfinished_restore(data) {
        return Err(EarlierInstallation::UnfinishedRestore(folder));
    }

    // A later step of the start reports wrong settings of the target.
    if let Ok(Some(target)) = settings.backup.open_target()
        && let Some(backup) = find_newest_backup(&target).await?
    {
        return Err(EarlierInstallation::Backup { data: data.clone(), backup });
    }
    if TRACES_OF_A_START.iter().any(|name| data.join(name).exists()) {
        return Err(EarlierInstallation::UsedFolder(data.clone()));
    }
    Ok(())
}

async fn find_newest_backup(target: &BackupTarget) -> Result<Option<PathBuf>, BackupError> {
    let mut names = target.list_names().await?;
    names.sort();
    for name in names.iter().rev() {
        // A folder may also hold files, and folders of other users such as lost+found.
        match target.has_manifest(name).await {
            Ok(true) => return Ok(Some(target.location().join(name))),
            Err(error) if matches!(target, BackupTarget::Bucket(_)) => return Err(error),
            Ok(false) | Err(_) => {}
        }
    }
    Ok(None)
}
