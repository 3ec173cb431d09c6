//! Lets only one cluster write to a database.
//!
//! A second installation with the first one's database URL has a presence group of its own, and
//! would believe that it owns every conversation. So before a process opens its storage or joins the
//! cluster, it compares its group with the owner that each database names (`settle_ownership`). If
//! they differ, it waits and writes nothing, not even a migration. It never decides by itself that
//! the other cluster is gone, because that one may only be cut off.
//!
//! An operator decides that, with `take_over_databases`. The group first gets a new id and higher
//! epochs. One transaction in each database then stores both, and ends all sessions. A process of
//! the former cluster may be frozen meanwhile. When it wakes up, its sessions are gone, and each new
//! one is rejected by the `OwnerGuard`. `follow_ownership` then ends the process. If the command is
//! killed between two databases, each cluster has one of them, and running it again completes it.

use frontdesk_core::format::DataFormat;
use frontdesk_core::ids::Epoch;
use frontdesk_presence_core::{
    ForeignDatabase, Ownership, PresenceAction, StoredOwner, choose_epoch_offset, judge_ownership,
};
use frontdesk_rpc::api::cluster_view::ClusterView;
use frontdesk_rpc::api::voter::Voter as _;
use frontdesk_rpc::{ApiError, ClusterClient};
use frontdesk_store::postgres::ownership::{OwnedDatabase, OwnerChange};
use frontdesk_store::postgres::{OwnerGuard, PostgresOpenError};
use std::time::Duration;
use tokio::time::sleep;

/// The pause between two comparisons of a running process.
const COMPARISON_PAUSE: Duration = Duration::from_secs(1);

#[derive(Debug, thiserror::Error)]
pub enum OwnershipError {
    #[error(
        "{database} {reason}. This cluster writes nothing to it. Correct the URL, or, if this \
         cluster is to replace the other one, run `frontdesk ctl take-over-database`"
    )]
    Foreign { database: &'static str, reason: ForeignDatabase },
    #[error(transparent)]
    Database(#[from] PostgresOpenError),
    #[error("the presence group does not answer: {0}")]
    Group(#[from] ApiError),
}

/// Succeeds if the group may use all databases. It changes nothing.
pub async fn inspect_ownership(
    cluster: &ClusterClient,
    databases: &[Box<dyn OwnedDatabase>],
) -> Result<(), OwnershipError> {
    let owners = read_owners(databases).await?;
    let view = cluster.any_voter_client().read_cluster_view().await?;
    judge_all(databases, &owners, &view).map(drop)
}

/// Like `inspect_ownership`, and then stores the group's id in the guard and in each database.
pub async fn settle_ownership(
    cluster: &ClusterClient,
    databases: &[Box<dyn OwnedDatabase>],
    guard: &OwnerGuard,
) -> Result<(), OwnershipError> {
    let owners = read_owners(databases).await?;
    let view = read_view_with_identity(cluster).await?;
    let verdicts = judge_all(databases, &owners, &view)?;

    // While format 1 is active, the epochs alone tie a database to its group.
    let Some(identity) = view.identity else { return Ok(()) };
    guard.set_own_group(Some(identity.id));
    for ((database, seen), verdict) in databases.iter().zip(&owners).zip(verdicts) {
        if verdict != Ownership::Named {
            database.write_owner(seen, identity.id, OwnerChange::Adopt).await?;
            tracing::info!(group = %identity.id, "{} now belongs to this cluster", database.name());
        }
    }
    Ok(())
}

/// Settles the ownership again whenever the group's id or a database's id changes. Returns once
/// another group has taken a database over.
pub async fn follow_ownership(
    cluster: &ClusterClient,
    databases: &[Box<dyn OwnedDatabase>],
    guard: &OwnerGuard,
) -> OwnershipError {
    let mut views = cluster.watch_cluster_view();
    loop {
        let has_new_id =
            |view: &ClusterView| view.identity.is_some_and(|own| Some(own.id) != guard.own_group());
        tokio::select! {
            biased;
            () = guard.wait_for_mismatch() => {}
            true = async { views.wait_for(|view| has_new_id(view)).await.is_ok() } => {}
        }

        while let Err(error) = settle_ownership(cluster, databases, guard).await {
            // Epochs may differ for a moment while shards move, but an id never does.
            if let OwnershipError::Foreign { reason: ForeignDatabase::OtherGroup(_), .. } = error {
                return error;
            }
            tracing::warn!(
                event = "cluster.owner_check_failed",
                %error,
                "failed to confirm that the database belongs to this cluster, retrying"
            );
            sleep(COMPARISON_PAUSE).await;
        }
        sleep(COMPARISON_PAUSE).await;
    }
}

/// Gives the databases to this group, and fences their former owner. It needs format 2.
pub async fn take_over_databases(
    cluster: &ClusterClient,
    databases: &[Box<dyn OwnedDatabase>],
) -> Result<(), OwnershipError> {
    let owners = read_owners(databases).await?;
    let mut view = read_view_with_identity(cluster).await?;
    // A voter of version 0.1 could not read the action.
    if view.identity.is_some() {
        let epoch_offset = choose_epoch_offset(&owners);
        cluster.propose_action(PresenceAction::RenewIdentity { epoch_offset }).await?;
        view = cluster.any_voter_client().read_cluster_view().await?;
    }
    let identity = view.identity.ok_or_else(|| ApiError::unavailable("format 2 is not active"))?;

    let change = OwnerChange::TakeOver(Epoch::new(identity.epoch_offset));
    for (database, seen) in databases.iter().zip(&owners) {
        database.write_owner(seen, identity.id, change).await?;
    }
    Ok(())
}

async fn read_owners(
    databases: &[Box<dyn OwnedDatabase>],
) -> Result<Vec<StoredOwner>, PostgresOpenError> {
    let mut owners = Vec::new();
    for database in databases {
        owners.push(database.read_owner().await?);
    }
    Ok(owners)
}

/// A new group takes the format of its first member, and gets its identity with that. But no process
/// may join before it has compared this identity, so the format is activated here.
async fn read_view_with_identity(cluster: &ClusterClient) -> Result<ClusterView, ApiError> {
    let view = cluster.any_voter_client().read_cluster_view().await?;
    if view != ClusterView::default() {
        return Ok(view);
    }
    cluster.propose_action(PresenceAction::ActivateFormat { format: DataFormat::NEWEST }).await?;
    cluster.any_voter_client().read_cluster_view().await
}

fn judge_all(
    databases: &[Box<dyn OwnedDatabase>],
    owners: &[StoredOwner],
    view: &ClusterView,
) -> Result<Vec<Ownership>, OwnershipError> {
    let placed = view.journal_epochs();
    let mut verdicts = Vec::new();
    for (database, stored) in databases.iter().zip(owners) {
        let verdict = judge_ownership(stored, view.identity, &placed)
            .map_err(|reason| OwnershipError::Foreign { database: database.name(), reason })?;
        verdicts.push(verdict);
    }
    Ok(verdicts)
}
