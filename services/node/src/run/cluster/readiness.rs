//! The checks that decide whether a member of the cluster is ready, and ways to combine them.

use crate::health_listener::check_journal_is_readable;
use frontdesk_gateway::ReadinessCheck;
use frontdesk_presence_core::NodeRole;
use frontdesk_rpc::ClusterClient;
use frontdesk_store::journal::Journal;
use futures::FutureExt as _;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use tokio::sync::watch;

/// A readiness check: succeeds once the presence group knows this process.
fn check_cluster_joined(joined: &watch::Receiver<bool>) -> Result<(), String> {
    if *joined.borrow() {
        Ok(())
    } else {
        Err("this process has not joined the cluster yet".into())
    }
}

pub(super) fn cluster_joined_readiness_check(cluster: &ClusterClient) -> ReadinessCheck {
    let has_joined = cluster.watch_joined();
    Arc::new(move || std::future::ready(check_cluster_joined(&has_joined)).boxed())
}

pub(super) fn journal_readiness_check(journal: Arc<dyn Journal>) -> ReadinessCheck {
    Arc::new(move || {
        let journal = journal.clone();
        async move { check_journal_is_readable(&*journal).await }.boxed()
    })
}

/// Reports the first failure.
pub(super) fn require_both(first: ReadinessCheck, second: ReadinessCheck) -> ReadinessCheck {
    Arc::new(move || {
        let first_result = first();
        let second = second.clone();
        async move {
            first_result.await?;
            second().await
        }
        .boxed()
    })
}

pub(super) fn only_until_first_success(check: ReadinessCheck) -> ReadinessCheck {
    let has_succeeded = Arc::new(AtomicBool::new(false));
    Arc::new(move || {
        let check = check.clone();
        let has_succeeded = has_succeeded.clone();
        async move {
            if !has_succeeded.load(Ordering::Relaxed) {
                check().await?;
                has_succeeded.store(true, Ordering::Relaxed);
            }
            Ok(())
        }
        .boxed()
    })
}

/// A readiness check: succeeds if every shard of a role has a live owner.
pub(super) fn check_all_shards_owned(
    cluster: &ClusterClient,
    role: NodeRole,
) -> Result<(), String> {
    let view = cluster.watch_cluster_view().borrow().clone();
    let shards = frontdesk_core::cluster::shard::ShardId::all();
    let ownerless_count = shards.filter(|shard| view.shard_owner(role, *shard).is_none()).count();
    if ownerless_count == 0 {
        Ok(())
    } else {
        Err(format!("{ownerless_count} shards of {} have no owner", role.as_str()))
    }
}
