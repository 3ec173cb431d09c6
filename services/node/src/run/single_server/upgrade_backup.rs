//! Backs up the data folder before this program upgrades it, and removes such backups after a week.

use super::error::SingleServerError;
use crate::settings::FrontdeskSettings;
use crate::shared::desk_schemas::all_desk_schemas;
use frontdesk_desk_store::desk::MigrationError;
use frontdesk_desk_store::sqlite::backup::BackupTarget;
use frontdesk_desk_store::sqlite::find_outdated_state;
use frontdesk_runtime::Job;
use frontdesk_store::sqlite::SqliteOpenError;
use std::path::PathBuf;
use std::time::Duration;

const UPGRADE_BACKUPS_FOLDER: &str = "upgrade-backups";
/// Erasures do not reach a backup, so it must not stay for ever.
const BACKUP_LIFETIME: Duration = Duration::from_secs(7 * 24 * 3_600);
const EXPIRY_INTERVAL: Duration = Duration::from_secs(3_600);

/// Also rejects a folder that is too new. The caller has locked it, and has written nothing yet.
pub(super) async fn back_up_before_upgrade(
    settings: &FrontdeskSettings,
) -> Result<(), SingleServerError> {
    let state =
        find_outdated_state(&settings.data, &all_desk_schemas()).map_err(|error| match error {
            SqliteOpenError::Migration { source: MigrationError::NewerFormat(_), .. } => {
                SingleServerError::TooOld(error)
            }
            _ => error.into(),
        })?;
    let Some(name) = state.filter(|_| settings.backup.before_upgrade) else { return Ok(()) };

    let target = BackupTarget::Folder(settings.data.join(UPGRADE_BACKUPS_FOLDER));
    let path = target.location().join(&name);
    tracing::info!(path = %path.display(), "making a backup before the upgrade");
    // A backup replaces only one of the same state. Repeated starts with a failing migration thus
    // neither fill the disk nor displace the backup from before the first migration.
    target.remove_backup(&format!("{name}.partial")).await?;
    target.remove_backup(&name).await?;
    Ok(target.add_backup(&settings.data, &name, crate::shared::clock::now()).await?)
}

pub(super) fn expiry_job(data: PathBuf) -> Job {
    Job::every("backup.expiry", EXPIRY_INTERVAL, move || expire_upgrade_backups(data.clone()))
}

async fn expire_upgrade_backups(data: PathBuf) {
    let target = BackupTarget::Folder(data.join(UPGRADE_BACKUPS_FOLDER));
    for name in target.list_names().await.unwrap_or_default() {
        let metadata = tokio::fs::metadata(target.location().join(&name)).await;
        let age = metadata.ok().and_then(|folder| folder.modified().ok()?.elapsed().ok());
        if age > Some(BACKUP_LIFETIME)
            && let Err(error) = target.remove_backup(&name).await
        {
            tracing::warn!(
                event = "backup.not_removed",
                %error,
                "cannot remove the backup of an earlier upgrade, delete its folder"
            );
        }
    }
}
