//! Connects the roles of a cluster to PostgreSQL and to the store of uploaded files.

use super::error::ClusterRoleError;
use super::role_process::RoleProcess;
use crate::ctl::activate_format_if_all_know_it;
use crate::keys::encryption_reload::EncryptionKeyReloader;
use crate::run::certificate_expiry::watch_certificate_expiry;
use crate::settings::FrontdeskSettings;
use crate::shared::desk_schemas::all_desk_schemas;
use crate::shared::process_role::ProcessRole;
use frontdesk_desk_store::attachments::{AttachmentStore, MigratingAttachments};
use frontdesk_desk_store::desk::DeskDatabase;
use frontdesk_desk_store::postgres::PostgresAttachments;
use frontdesk_desk_store::s3::S3Attachments;
use frontdesk_rpc::ClusterClient;
use frontdesk_runtime::Supervisor;
use frontdesk_store::migrations::MigrationError;
use frontdesk_store::postgres::{OwnerGuard, PostgresJournal, PostgresOpenError, PostgresSettings};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout_at};

/// How long a start waits for the database. Databases and processes are often started together, and
/// orchestrators restart a failed process with growing delays.
pub(super) const DATABASE_WAIT_LIMIT: Duration = Duration::from_secs(60);
/// Pause between two attempts.
const DATABASE_RETRY_DELAY: Duration = Duration::from_secs(1);

/// Each store is open if a role of the process uses it. The roles of a node share them.
#[derive(Default)]
pub(super) struct MemberStorage {
    pub(super) journal: Option<Arc<PostgresJournal>>,
    pub(super) desk_tables: Option<DeskDatabase>,
    pub(super) files: Option<Arc<dyn AttachmentStore>>,
}

impl MemberStorage {
    /// Each of their sessions must pass `guard`. `None` if the process is asked to stop meanwhile.
    pub(super) async fn open_for_roles(
        process: &mut RoleProcess,
        cluster: &ClusterClient,
        guard: OwnerGuard,
    ) -> Result<Option<Self>, ClusterRoleError> {
        let postgres =
            PostgresSettings { owner_guard: Some(guard), ..process.settings.postgres.clone() };
        let settings = FrontdeskSettings { postgres, ..process.settings.clone() };
        let role = process.role;
        let tasks = process.server.tasks.clone();

        let opening = async {
            let mut storage = Self::default();
            if role.includes(ProcessRole::Sessions) {
                let open = async |settings: &_| PostgresJournal::open(settings).await.map(Arc::new);
                storage.journal = Some(open_database(cluster, &settings.postgres, open).await?);
            }
            if role.uses_desk_tables() {
                storage.desk_tables = Some(open_desk_store(cluster, &settings, &tasks).await?);
            }
            if role.uses_files() {
                storage.files = Some(open_attachment_store(cluster, &settings).await?);
            }
            Ok(storage)
        };
        process.wait_for_stop_signal_or(opening).await.transpose()
    }
}

/// Runs `open`, and waits while the database is unreachable.
///
/// A migration may need a format that is not active, because the installation has skipped the
/// version that added it. If no older process is left, as after a stop of the whole cluster, this
/// activates that format. An upgrade from any version is therefore one step.
pub(super) async fn open_database<T>(
    cluster: &ClusterClient,
    settings: &PostgresSettings,
    open: impl AsyncFn(&PostgresSettings) -> Result<T, PostgresOpenError>,
) -> Result<T, PostgresOpenError> {
    let give_up_at = Instant::now() + DATABASE_WAIT_LIMIT;
    loop {
        let active_format = frontdesk_rpc::active_format();
        let settings = PostgresSettings { active_format, ..settings.clone() };
        let opened =
            retry_while_postgres_unreachable(DATABASE_WAIT_LIMIT, || open(&settings)).await;
        let Err(PostgresOpenError::Migration(MigrationError::InactiveFormat(needed))) = opened
        else {
            return opened;
        };

        // The group still lists killed processes for a few seconds, and other voters may start later.
        while let Err(error) = activate_format_if_all_know_it(cluster, needed).await {
            tracing::info!(%error, "waiting to activate the data format that a migration needs");
            if Instant::now() >= give_up_at {
                return opened;
            }
            sleep(DATABASE_RETRY_DELAY).await;
        }
    }
}

async fn open_desk_store(
    cluster: &ClusterClient,
    settings: &FrontdeskSettings,
    tasks: &Supervisor,
) -> Result<DeskDatabase, ClusterRoleError> {
    let secret = settings.encryption.required_secret()?;
    let open =
        async |settings: &_| DeskDatabase::open_postgres(settings, &all_desk_schemas()).await;
    let store = open_database(cluster, &settings.postgres, open).await?;
    let store = store.with_encryption_secret(&secret);

    let reloader = EncryptionKeyReloader {
        database: store.clone(),
        settings: settings.encryption.clone(),
        data: settings.data.clone(),
        process: settings.cluster.name.clone(),
        keys: secret,
    };
    reloader.start_reloading(tasks).await?;
    watch_certificate_expiry(settings, store.clone(), tasks);
    Ok(store)
}

/// Opens the store of uploaded files. This is the database or, if configured, an object store.
/// Older files are then still read from the database.
async fn open_attachment_store(
    cluster: &ClusterClient,
    settings: &FrontdeskSettings,
) -> Result<Arc<dyn AttachmentStore>, ClusterRoleError> {
    let bucket = settings.attachments.s3.as_ref().map(S3Attachments::open).transpose()?;
    let open = async |settings: &_| PostgresAttachments::open(settings).await;
    let database = open_database(cluster, &settings.postgres, open).await?;
    Ok(match bucket {
        None => Arc::new(database),
        Some(bucket) => Arc::new(MigratingAttachments::new(bucket, database)),
    })
}

pub(super) async fn retry_while_postgres_unreachable<T>(
    time_limit: Duration,
    open: impl AsyncFn() -> Result<T, PostgresOpenError>,
) -> Result<T, PostgresOpenError> {
    let until = Instant::now() + time_limit;
    loop {
        match open().await {
            Err(error @ PostgresOpenError::Unreachable(_)) if Instant::now() < until => {
                frontdesk_telemetry::warn_after_start!(
                    event = "cluster.postgres_unreachable",
                    %error,
                    "cannot reach PostgreSQL, retrying"
                );
                // The timeout only shortens the pause: the last attempt is made at `until`.
                let _ = timeout_at(until, sleep(DATABASE_RETRY_DELAY)).await;
            }
            done => return done,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::cell::Cell;

    fn unreachable_error() -> PostgresOpenError {
        PostgresOpenError::Unreachable("connection refused".into())
    }

    #[tokio::test(start_paused = true)]
    async fn start_waits_for_database_within_limit() {
        let attempts = Cell::new(0);
        let opened = retry_while_postgres_unreachable(DATABASE_WAIT_LIMIT, async || {
            attempts.set(attempts.get() + 1);
            if attempts.get() < 4 { Err(unreachable_error()) } else { Ok(attempts.get()) }
        });
        assert_eq!(opened.await.unwrap(), 4);

        let began_at = Instant::now();
        let timed_out = retry_while_postgres_unreachable(DATABASE_WAIT_LIMIT, async || {
            Err::<(), _>(unreachable_error())
        })
        .await;
        assert!(matches!(timed_out, Err(PostgresOpenError::Unreachable(_))));
        assert_eq!(began_at.elapsed(), DATABASE_WAIT_LIMIT);
    }

    #[tokio::test(start_paused = true)]
    async fn rejected_login_is_not_retried() {
        let began_at = Instant::now();
        let rejected = retry_while_postgres_unreachable(DATABASE_WAIT_LIMIT, async || {
            Err::<(), _>(PostgresOpenError::LoginRejected("password authentication failed".into()))
        });
        assert!(matches!(rejected.await, Err(PostgresOpenError::LoginRejected(_))));
        assert_eq!(began_at.elapsed(), Duration::ZERO);
    }
}
