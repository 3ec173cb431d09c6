//! Backs up one machine on a schedule. The names in the target are the schedule's only memory, so it
//! survives restarts. It must never remove anything that has another kind of name.
//!
//! Two servers may use one target by mistake, such as a restored copy that keeps the original's
//! settings. Each would take the other's backup for its own, and so skip its own and remove its older
//! ones. A backup that appears while this server runs is therefore neither counted nor removed, and
//! Health reports it.

use frontdesk_core::health_kind::HealthKind;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::team::health::{DiskLossRisk, HealthSubject, ScheduledSuccess};
use frontdesk_desk_store::desk::{DeskDatabase, StoreResult};
use frontdesk_desk_store::s3::{BackupBucket, S3Settings};
use frontdesk_desk_store::sqlite::backup::{BackupError, BackupTarget};
use frontdesk_runtime::Restartable;
use frontdesk_runtime::clock::Clock;
use frontdesk_telemetry::metric_catalog;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;

/// The longest pause between two looks at the target, and the pause after a failure.
const CHECK_INTERVAL: Millis = Millis::from_mins(15);
const SITE_POLL_INTERVAL: Millis = Millis::from_secs(1);
const SHARED_TARGET: &str = "another server writes its backups to the same place: give that server \
    its own backup.folder or backup.s3.prefix, and move its backups there";
const NAME_FORMAT: &str = "frontdesk-%Y-%m-%dT%H-%M-%SZ";

#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct BackupSettings {
    /// `false` turns scheduled backups off. They are also off without `folder` or `s3`.
    pub(crate) enabled: bool,
    /// The folder for the backups. No other server may use it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) folder: Option<PathBuf>,
    /// A bucket for the backups, instead of a folder. No other server may use its prefix.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) s3: Option<S3Settings>,
    /// The time between two backups.
    #[schemars(range(min = 1, max = 365 * 24))]
    pub(crate) interval_hours: u32,
    /// The number of backups to keep. The target needs room for one more.
    #[schemars(range(min = 1, max = 1_000))]
    pub(crate) keep: usize,
    /// Before a new version changes the data, it makes a backup in `upgrade-backups` in the data
    /// folder. This backup stays for 7 days.
    pub(crate) before_upgrade: bool,
    /// Confirms that you keep a copy of the encryption key away from this machine, so that `doctor`
    /// and Health stop warning about it. It is the id that `frontdesk encryption status` shows as
    /// active, so the warning returns after a rotation.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) saved_key_id: Option<String>,
}

impl Default for BackupSettings {
    fn default() -> Self {
        Self {
            enabled: true,
            folder: None,
            s3: None,
            interval_hours: 24,
            keep: 7,
            before_upgrade: true,
            saved_key_id: None,
        }
    }
}

impl BackupSettings {
    /// Checks the settings, and sends no request.
    pub(crate) fn open_target(&self) -> Result<Option<BackupTarget>, String> {
        match (&self.folder, &self.s3) {
            (folder, None) => Ok(folder.clone().map(BackupTarget::Folder)),
            (None, Some(s3)) => match BackupBucket::open(s3) {
                Ok(bucket) => Ok(Some(BackupTarget::Bucket(bucket.into()))),
                Err(error) => Err(error.to_string().replace("attachments.s3", "backup.s3")),
            },
            _ => Err("backup.folder and backup.s3 are both set: remove one of them".into()),
        }
    }
}

pub(crate) struct BackupSchedule {
    pub(crate) target: Option<BackupTarget>,
    pub(crate) settings: BackupSettings,
    pub(crate) data: PathBuf,
    pub(crate) database: DeskDatabase,
    pub(crate) clock: Arc<dyn Clock>,
}

/// The backups that this server counts as its own: those that it has found at its start, and those
/// that it has made since.
#[derive(Default)]
struct OwnBackups {
    first_listed_at: Option<Timestamp>,
    /// Those that are newer than the first listing.
    newer: BTreeSet<Timestamp>,
    /// Whether the last listing had a backup of another server.
    is_target_shared: bool,
}

impl OwnBackups {
    /// Returns the own backups among `names` with their times, the newest first.
    fn select(&mut self, names: Vec<String>, now: Timestamp) -> Vec<(Timestamp, String)> {
        let is_first_listing = self.first_listed_at.is_none();
        let first_listed_at = *self.first_listed_at.get_or_insert(now);
        self.is_target_shared = false;

        let mut own = Vec::new();
        for name in names {
            let Some(time) = parse_backup_name(name.trim_end_matches(".partial")) else { continue };
            if time > first_listed_at && is_first_listing {
                self.newer.insert(time);
            }
            if time > first_listed_at && !self.newer.contains(&time) {
                self.is_target_shared = true;
            } else if time <= now {
                // A backup from the future, made under a wrong clock, must not displace newer ones.
                own.push((time, name));
            }
        }
        own.sort_by(|a, b| b.cmp(a));
        own
    }

    /// Returns the name for a backup that this server makes now.
    fn name_next(&mut self, now: Timestamp) -> String {
        let name = backup_name(now);
        self.newer.extend(parse_backup_name(&name));
        name
    }
}

impl Restartable for BackupSchedule {
    /// May be aborted at any point. The next start removes an unfinished backup.
    async fn run(&mut self) {
        let Some(target) = self.target.as_ref().filter(|_| self.settings.enabled) else {
            return self.forget_earlier_target().await;
        };

        let name = target.location().display().to_string();
        let subject = HealthSubject { name, ..HealthSubject::of_server(HealthKind::Backup) };
        let earlier = self.database.find_health_entry(&subject).await.ok().flatten();
        if earlier.is_none() {
            self.forget_earlier_target().await;
        }
        let mut last_backup_at = earlier.and_then(|entry| Some(entry.last_success?.at));
        self.publish_gauges(last_backup_at);

        // A server that starts on a new disk must not replace real backups with empty ones.
        while !self.database.list_first_sites().await.is_ok_and(|sites| !sites.is_empty()) {
            tokio::time::sleep(SITE_POLL_INTERVAL.to_duration()).await;
        }

        let mut own = OwnBackups::default();
        loop {
            let result = self.back_up_if_due(target, &mut own, &mut last_backup_at).await;
            self.publish_gauges(last_backup_at);

            let mut pause = CHECK_INTERVAL;
            if let Err(error) = result {
                let words = advise_on_failure(&error);
                tracing::error!(event = "backup.failed", "{words}");
                self.database.report_broken(&subject, &words, self.clock.now()).await;
            } else if own.is_target_shared {
                tracing::error!(event = "backup.failed", "{SHARED_TARGET}");
                self.database.report_broken(&subject, SHARED_TARGET, self.clock.now()).await;
            } else if let Some(at) = last_backup_at {
                pause = pause.min((at + self.interval()).since(self.clock.now()));
                let success = ScheduledSuccess { at, next_due_at: at + self.patience() };
                self.database.report_scheduled_success(&subject, success).await;
            }
            tokio::time::sleep(pause.to_duration()).await;
        }
    }
}

impl BackupSchedule {
    fn interval(&self) -> Millis {
        Millis::from_mins(60 * u64::from(self.settings.interval_hours))
    }

    /// A backup that is due has half an interval to finish.
    fn patience(&self) -> Millis {
        Millis::new(self.interval().get() * 3 / 2)
    }

    async fn forget_earlier_target(&self) {
        if let Err(error) = self.remove_targets_from_health().await {
            tracing::debug!(%error, "failed to remove an earlier backup target from Health");
        }
    }

    async fn remove_targets_from_health(&self) -> StoreResult<()> {
        for entry in self.database.list_health_of_all_sites().await? {
            if is_backup_target(&entry.subject) {
                self.database.remove_health_entry(&entry.subject).await?;
            }
        }
        Ok(())
    }

    async fn back_up_if_due(
        &self,
        target: &BackupTarget,
        own: &mut OwnBackups,
        last_backup_at: &mut Option<Timestamp>,
    ) -> Result<(), BackupError> {
        let now = self.clock.now();
        // A target that rejects removals must still get its backups.
        let pruned = self.prune_backups(target, own, last_backup_at).await;
        if last_backup_at.is_some_and(|at| now < at + self.interval()) {
            return pruned;
        }
        let name = own.name_next(now);
        let added = target.add_backup(&self.data, &name, now).await;
        if added.is_ok() {
            *last_backup_at = Some(now);
            let location = target.location().display().to_string();
            tracing::info!(name, location, "made a backup");
        }
        added.and(self.prune_backups(target, own, last_backup_at).await)
    }

    /// Notes the newest backup. Then removes unfinished ones, and those beyond the number to keep.
    async fn prune_backups(
        &self,
        target: &BackupTarget,
        own: &mut OwnBackups,
        last_backup_at: &mut Option<Timestamp>,
    ) -> Result<(), BackupError> {
        let names = target.list_names().await?;
        let mut kept = vec![];
        let mut unwanted = vec![];
        for (time, name) in own.select(names, self.clock.now()) {
            let is_wanted = !name.ends_with(".partial") && kept.len() < self.settings.keep;
            if is_wanted && target.has_manifest(&name).await? {
                kept.push(time);
            } else {
                unwanted.push(name);
            }
        }

        *last_backup_at = kept.first().copied();
        let mut removed = Ok(());
        for name in unwanted {
            removed = removed.and(target.remove_backup(&name).await);
        }
        removed
    }

    fn publish_gauges(&self, last_backup_at: Option<Timestamp>) {
        let seconds = last_backup_at.map_or(0, |at| at.as_millis() / 1_000);
        let is_overdue = last_backup_at.is_none_or(|at| at + self.patience() < self.clock.now());
        metric_catalog::BACKUP_LAST_SUCCESS_TIMESTAMP_SECONDS.set(seconds as f64);
        metric_catalog::BACKUP_OVERDUE.set(f64::from(is_overdue));
    }
}

pub(crate) fn is_backup_target(subject: &HealthSubject) -> bool {
    subject.kind == HealthKind::Backup && DiskLossRisk::of_subject(subject).is_none()
}

fn advise_on_failure(error: &BackupError) -> String {
    match error.full_location() {
        Some(path) => format!(
            "{} has no room for a backup: free some space there, or lower backup.keep",
            path.display()
        ),
        None => {
            format!(
                "backups fail: check backup.folder or backup.s3, its permissions, \
                 and ReadWritePaths under systemd ({error})"
            )
        }
    }
}

pub(crate) fn backup_name(at: Timestamp) -> String {
    let time = jiff::Timestamp::from_millisecond(at.as_millis().cast_signed()).unwrap_or_default();
    time.strftime(NAME_FORMAT).to_string()
}

fn parse_backup_name(name: &str) -> Option<Timestamp> {
    let time = jiff::civil::DateTime::strptime(NAME_FORMAT, name).ok()?;
    let millis = jiff::tz::Offset::UTC.to_timestamp(time).ok()?.as_millisecond();
    millis.try_into().ok().map(Timestamp::from_millis)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn day(number: u64) -> Timestamp {
        Timestamp::from_millis(number * 86_400_000)
    }

    fn select_days(own: &mut OwnBackups, listed: &[u64], today: u64) -> Vec<Timestamp> {
        let names = listed.iter().map(|number| backup_name(day(*number))).collect();
        own.select(names, day(today)).into_iter().map(|(time, _)| time).collect()
    }

    #[test]
    fn backup_of_another_server_is_neither_counted_nor_removed() {
        let mut own = OwnBackups::default();
        assert_eq!(select_days(&mut own, &[1], 2), [day(1)]);
        own.name_next(day(3));

        assert_eq!(select_days(&mut own, &[1, 3, 4], 5), [day(3), day(1)]);
        assert!(own.is_target_shared);

        select_days(&mut own, &[1, 3], 5);
        assert!(!own.is_target_shared);
    }

    #[test]
    fn backup_that_was_made_under_a_wrong_clock_is_no_other_servers() {
        let mut own = OwnBackups::default();

        assert_eq!(select_days(&mut own, &[1, 4], 2), [day(1)]);
        assert_eq!(select_days(&mut own, &[1, 4], 5), [day(4), day(1)]);
        assert!(!own.is_target_shared);
    }
}
