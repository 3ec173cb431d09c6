//! Decides whether a lost disk would leave one machine a usable backup.
//!
//! A restore needs a backup, the encryption key and the erasure log, and by default all three are in
//! the data folder. Only the server knows where they really are, because a service or a container
//! has variables and mounts that an operator's shell lacks. So the server decides, and stores each
//! risk as an entry of Health. The page, the checklist of a new site and `doctor` all read those.

use crate::settings::FrontdeskSettings;
use crate::shared::clock::now;
use crate::shared::os::disks::PathStorage;
use frontdesk_desk_core::team::health::DiskLossRisk;
use frontdesk_desk_store::desk::{DeskDatabase, StoreResult};
use frontdesk_runtime::Job;
use frontdesk_runtime::tasks::spawn_blocking;
use std::path::{Path, PathBuf};
use std::time::Duration;
use strum::IntoEnumIterator as _;

/// A disk can be mounted, and the key rotated, while the server runs.
const CHECK_INTERVAL: Duration = Duration::from_secs(60);
/// A network file system that is away never answers.
const DISK_DEADLINE: Duration = Duration::from_secs(5);

#[derive(Debug, Clone)]
enum StoragePlace {
    Nowhere,
    Path(PathBuf),
    /// A bucket, or a variable, which the operator fills from a store of their own.
    OffMachine,
}

/// The places of everything that a restore needs.
#[derive(Clone)]
pub(crate) struct DiskLossCheck {
    /// The data of `dev` is a demo, so it has no risks.
    is_demo: bool,
    data: PathBuf,
    backups: StoragePlace,
    encryption_key: StoragePlace,
    erasure_log: StoragePlace,
    saved_key_id: Option<String>,
    database: DeskDatabase,
}

impl DiskLossCheck {
    pub(crate) fn new(settings: &FrontdeskSettings, database: DeskDatabase) -> Self {
        let backup = &settings.backup;
        let backups = if backup.enabled {
            folder_or_bucket(backup.folder.clone(), backup.s3.is_some())
        } else {
            StoragePlace::Nowhere
        };
        let log = settings.complete_desk_settings().erasure_log;
        Self {
            is_demo: settings.serve.domain.is_empty(),
            data: settings.data.clone(),
            backups,
            encryption_key: find_key_place(settings),
            erasure_log: folder_or_bucket(log.folder, log.s3.is_some()),
            saved_key_id: backup.saved_key_id.clone(),
            database,
        }
    }

    pub(crate) fn into_job(self) -> Job {
        Job::every("backup.disk_loss", CHECK_INTERVAL, move || {
            let check = self.clone();
            async move { drop(check.report_risks().await) }
        })
    }

    /// Brings Health up to date, and returns the risks. After a failure, Health stays as it is.
    pub(crate) async fn report_risks(&self) -> Vec<DiskLossRisk> {
        let check = self.clone();
        let examining = spawn_blocking(move || check.examine_places());
        let Ok(Ok(mut risks)) = tokio::time::timeout(DISK_DEADLINE, examining).await else {
            tracing::debug!("failed to examine the places of the backups, retrying in a minute");
            return Vec::new();
        };

        if let Err(error) = self.store_risks(&mut risks).await {
            tracing::debug!(%error, "failed to store the risks of a lost disk, retrying in a minute");
        }
        risks
    }

    fn examine_places(&self) -> Vec<DiskLossRisk> {
        if self.is_demo {
            return Vec::new();
        }
        DiskLossRisk::iter().filter(|&risk| self.is_lost_with_data(risk)).collect()
    }

    fn is_lost_with_data(&self, risk: DiskLossRisk) -> bool {
        let place = match risk {
            DiskLossRisk::Backups => &self.backups,
            DiskLossRisk::EncryptionKey => &self.encryption_key,
            DiskLossRisk::ErasureLog => &self.erasure_log,
        };
        let storage = match place {
            StoragePlace::Nowhere => return true,
            StoragePlace::OffMachine => return false,
            StoragePlace::Path(path) => PathStorage::of_path(path),
        };

        // A key in memory is a copy that a store has put there, as Kubernetes does with a secret.
        let is_only_in_memory = storage.is_temporary && risk != DiskLossRisk::EncryptionKey;
        is_only_in_memory || storage.shares_disk_with(&PathStorage::of_path(&self.data))
    }

    /// Drops the risk of a key that the operator has saved elsewhere.
    async fn store_risks(&self, risks: &mut Vec<DiskLossRisk>) -> StoreResult<()> {
        if self.saved_key_id.is_some()
            && self.saved_key_id == self.database.find_active_key_id().await?
        {
            risks.retain(|risk| *risk != DiskLossRisk::EncryptionKey);
        }

        for risk in DiskLossRisk::iter() {
            let subject = risk.subject();
            if risks.contains(&risk) {
                // Nothing has failed, so the entry causes neither a banner nor a notice.
                self.database.report_working(&subject, now()).await;
            } else if self.database.find_health_entry(&subject).await?.is_some() {
                self.database.remove_health_entry(&subject).await?;
            }
        }
        Ok(())
    }
}

fn folder_or_bucket(folder: Option<PathBuf>, has_bucket: bool) -> StoragePlace {
    if has_bucket {
        return StoragePlace::OffMachine;
    }
    folder.map_or(StoragePlace::Nowhere, StoragePlace::Path)
}

fn find_key_place(settings: &FrontdeskSettings) -> StoragePlace {
    let encryption = &settings.encryption;
    let file: &Path = match (&encryption.secret_file, &encryption.secret, &settings.file) {
        (Some(secret_file), _, _) => secret_file,
        (None, None, _) => &settings.data,
        (None, Some(_), Some(settings_file))
            if std::env::var_os("FRONTDESK_ENCRYPTION__SECRET").is_none() =>
        {
            settings_file
        }
        (None, Some(_), _) => return StoragePlace::OffMachine,
    };
    StoragePlace::Path(file.into())
}

/// For the announcement of a start. Empty without risks.
pub(crate) fn ask_for_safe_place(risks: &[DiskLossRisk]) -> String {
    if risks.is_empty() {
        return String::new();
    }

    let mut text = String::from(
        "\n  Choose a place for your backups, because a lost disk would now leave no usable one:\n\n",
    );
    for &risk in risks {
        text += &format!("  - {}\n", frontdesk_desk::disk_loss_advice(risk));
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_risk_has_advice_and_is_found_by_its_subject() {
        for risk in DiskLossRisk::iter() {
            assert_ne!(frontdesk_desk::disk_loss_advice(risk), "", "{risk}");
            assert_eq!(DiskLossRisk::of_subject(&risk.subject()), Some(risk));
        }
    }
}
