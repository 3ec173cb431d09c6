//! Keeps a running process's encryption keys up to date, and reports which ones it has.

use super::encryption::{EncryptionSettings, KeyStartError};
use crate::shared::clock::now;
use frontdesk_desk_store::desk::{
    DeskDatabase, HeldKeys, KEY_REPORT_INTERVAL, KeyRotationError, UnreadableSecret,
};
use frontdesk_runtime::Supervisor;
use frontdesk_telemetry::WorkCause;
use futures::FutureExt as _;
use std::path::PathBuf;
use std::time::Duration;
use tokio::time::{Instant, sleep};

const RELOAD_INTERVAL: Duration = Duration::from_secs(2);
/// A single failure may be a file that somebody is just writing.
const FAILURES_BEFORE_LOG: u64 = 2;

#[derive(Clone)]
pub(crate) struct EncryptionKeyReloader {
    pub(crate) database: DeskDatabase,
    pub(crate) settings: EncryptionSettings,
    pub(crate) data: PathBuf,
    pub(crate) process: String,
    /// The last list that was valid.
    pub(crate) keys: String,
}

impl EncryptionKeyReloader {
    /// Returns when the database can decrypt its secrets.
    pub(crate) async fn start_reloading(self, tasks: &Supervisor) -> Result<(), KeyStartError> {
        self.settings.require_fitting_key(&self.database, &self.data).await?;
        self.database.load_encryption_keys(&self.keys, now()).await?;
        // In a new database, another process may just have activated another key.
        self.settings.require_fitting_key(&self.database, &self.data).await?;
        let reported = self.report_keys(None).await?;

        let stop = tasks.stop_token();
        let reloading = move || {
            let endless = self.clone().keep_reloading(reported.clone());
            stop.clone().run_until_cancelled_owned(endless).map(drop)
        };
        tasks.spawn_restarting("process.encryption_keys", reloading);
        Ok(())
    }

    async fn keep_reloading(mut self, mut reported: HeldKeys) {
        let mut reported_at = Instant::now();
        let mut failures = 0;
        loop {
            sleep(RELOAD_INTERVAL).await;
            // The roles report a database that is away.
            let Ok(problem) = WorkCause::Periodic.apply_to(self.reload_keys()).await else {
                continue;
            };
            failures = if problem.is_some() { failures + 1 } else { 0 };
            if let Some(error) = problem.filter(|_| failures == FAILURES_BEFORE_LOG) {
                tracing::error!(
                    event = "encryption.reload_failed",
                    %error,
                    "cannot reload the encryption keys, keeping the previous ones until a restart"
                );
            }

            let is_due = reported_at.elapsed() >= KEY_REPORT_INTERVAL.to_duration();
            if (is_due || self.database.held_keys() != reported)
                && let Ok(held) =
                    WorkCause::Periodic.apply_to(self.report_keys(Some(&reported))).await
            {
                reported = held;
                reported_at = Instant::now();
            }
        }
    }

    /// Returns the problem of a list that it does not use.
    async fn reload_keys(&mut self) -> Result<Option<String>, KeyRotationError> {
        let problem = match self.settings.find_secret(&self.data) {
            Ok(Some(keys)) => match self.database.load_encryption_keys(&keys, now()).await {
                Ok(()) => {
                    self.keys = keys;
                    return Ok(None);
                }
                Err(error @ KeyRotationError::Store(_)) => return Err(error),
                Err(error) => error.to_string(),
            },
            Ok(None) => "the key file in the data folder is missing or damaged".to_owned(),
            Err(error) => error.to_string(),
        };
        self.database.load_encryption_keys(&self.keys, now()).await?;
        Ok(Some(problem))
    }

    async fn report_keys(&self, reported: Option<&HeldKeys>) -> Result<HeldKeys, KeyRotationError> {
        let held = self.database.held_keys();
        self.database.report_held_keys(&self.process, now()).await?;
        if reported != Some(&held) && !self.database.has_active_key().await? {
            let needed_key = self.database.find_active_key_id().await?.unwrap_or_default();
            tracing::error!(event = "encryption.wrong_key", %needed_key, "{UnreadableSecret}");
        } else if reported.is_some_and(|reported| *reported != held) {
            tracing::info!(in_use = %held.in_use, accepted = ?held.usable, "reloaded the encryption keys");
        }
        Ok(held)
    }
}
