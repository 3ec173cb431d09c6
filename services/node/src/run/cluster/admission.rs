//! Holds a process back until its databases belong to its presence group. Before that, it must neither
//! write to them nor join the cluster.
//!
//! A process that finds another cluster's database waits instead of exiting. The command that
//! resolves this needs the voters, and a node is one of them.

use super::backends::{DATABASE_WAIT_LIMIT, open_database, retry_while_postgres_unreachable};
use super::error::ClusterRoleError;
use super::role_process::RoleProcess;
use crate::health_listener::DebugPages;
use frontdesk_desk_store::postgres::check_desk_location;
use frontdesk_rpc::ClusterClient;
use frontdesk_store::postgres::ownership::list_owned_databases;
use frontdesk_store::postgres::schema_migration::check_database_is_usable;
use frontdesk_store::postgres::{OwnerGuard, PostgresOpenError, PostgresSettings};
use frontdesk_wiring::{OwnershipError, follow_ownership, settle_ownership};
use futures::FutureExt as _;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::sleep;

const RETRY_PAUSE: Duration = Duration::from_secs(1);
/// The epochs may differ for a moment while shards move, so the first rejections are not logged.
const REJECTIONS_BEFORE_LOG: u32 = 3;
/// About one entry a minute.
const REJECTIONS_PER_LOG_ENTRY: u32 = 60;

/// The databases that the roles of this process use.
pub(super) struct MemberDatabases {
    /// `None` for a role without a database.
    settings: Option<PostgresSettings>,
    guard: OwnerGuard,
}

impl MemberDatabases {
    /// Finds wrong settings at once, although no voter may run yet. `None` if the process is asked to
    /// stop meanwhile.
    pub(super) async fn check(process: &mut RoleProcess) -> Result<Option<Self>, ClusterRoleError> {
        let guard = OwnerGuard::default();
        if !process.role.uses_postgres() {
            return Ok(Some(Self { settings: None, guard }));
        }

        let mut settings = process.settings.postgres.clone();
        let uses_desk_tables = process.role.uses_desk_tables();
        if uses_desk_tables {
            process.settings.encryption.required_secret()?;
        } else {
            settings.desk_url = None;
        }

        let check = async || {
            check_database_is_usable(&settings).await?;
            if uses_desk_tables {
                check_desk_location(&settings).await?;
            }
            Ok(())
        };
        let checking = retry_while_postgres_unreachable(DATABASE_WAIT_LIMIT, check);
        let checked = process.wait_for_stop_signal_or(checking).await.transpose()?;
        Ok(checked.map(|()| Self { settings: Some(settings), guard }))
    }

    pub(super) fn guard(&self) -> OwnerGuard {
        self.guard.clone()
    }

    /// `None` if the process is asked to stop meanwhile. `/readyz` says what it waits for.
    pub(super) async fn wait_for_admission(
        &self,
        process: &mut RoleProcess,
        cluster: &ClusterClient,
    ) -> Result<Option<()>, ClusterRoleError> {
        let Some(settings) = &self.settings else { return Ok(Some(())) };
        let (obstacle, shown) =
            watch::channel("this process has not joined the cluster yet".to_owned());
        let readiness = Arc::new(move || std::future::ready(Err(shown.borrow().clone())).boxed());
        let health = process.serve_health(readiness, DebugPages::default()).await?;

        let settling = self.settle_patiently(cluster, settings, &obstacle);
        let outcome = process.wait_for_stop_signal_or(settling).await;

        health.stop().await;
        Ok(outcome.transpose()?)
    }

    async fn settle_patiently(
        &self,
        cluster: &ClusterClient,
        settings: &PostgresSettings,
        obstacle: &watch::Sender<String>,
    ) -> Result<(), PostgresOpenError> {
        let mut rejections: u32 = 0;
        loop {
            let settle = async |settings: &PostgresSettings| match settle_ownership(
                cluster,
                &list_owned_databases(settings),
                &self.guard,
            )
            .await
            {
                Err(OwnershipError::Database(error)) => Err(error),
                outcome => Ok(outcome),
            };
            let Err(error) = open_database(cluster, settings, settle).await? else {
                return Ok(());
            };

            obstacle.send_replace(error.to_string());
            if matches!(error, OwnershipError::Foreign { .. }) {
                rejections = rejections.wrapping_add(1);
                if rejections % REJECTIONS_PER_LOG_ENTRY == REJECTIONS_BEFORE_LOG {
                    tracing::error!(event = "cluster.foreign_database", "{error}");
                }
            } else {
                frontdesk_telemetry::warn_after_start!(
                    event = "cluster.join_failed",
                    %error,
                    "failed to join the cluster, retrying"
                );
            }
            sleep(RETRY_PAUSE).await;
        }
    }

    /// Returns once another cluster has taken a database over.
    pub(super) async fn wait_for_takeover(&self, cluster: &ClusterClient) -> OwnershipError {
        let Some(settings) = &self.settings else { return std::future::pending().await };
        follow_ownership(cluster, &list_owned_databases(settings), &self.guard).await
    }
}
