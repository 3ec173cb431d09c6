//! Applies the placement to a role: it acquires assigned shards, releases lost ones, and reports
//! when a moving shard is ready for its next owner.

use super::{AcquireError, ShardHost};
use crate::ClusterClient;
use crate::api::cluster_view::ClusterView;
use crate::metrics::{ShardMoveStep, record_shard_move};
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::{Epoch, NodeId};
use frontdesk_presence_core::{NodeRole, PresenceAction, PresenceReply};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::timeout;

/// Pause before a failed acquisition or an unconfirmed release is repeated.
const RETRY_PAUSE: Duration = Duration::from_millis(300);
/// Longest wait for a change of the placement. Without changes there is nothing to do.
const IDLE_WAIT: Duration = Duration::from_secs(60);
/// After this many rejections in a row (3 s) the cause is no longer a delayed update.
const REJECTIONS_BEFORE_ERROR: u32 = 10;
/// Rejections between two log entries: one entry a minute.
const REJECTIONS_PER_LOG_ENTRY: u32 = 200;

/// Runs until the task is aborted. Aborting releases no shards.
pub async fn follow_placement(
    cluster: Arc<ClusterClient>,
    role: NodeRole,
    host: Arc<dyn ShardHost>,
) {
    let mut follower = PlacementFollower::new(cluster.clone(), role, host);
    let mut view = cluster.watch_cluster_view();
    loop {
        let seen = view.borrow_and_update().clone();
        let wait = if follower.apply_placement(&seen).await { IDLE_WAIT } else { RETRY_PAUSE };
        match timeout(wait, view.changed()).await {
            Ok(Ok(())) | Err(_) => {}
            Ok(Err(_)) => return,
        }
    }
}

struct PlacementFollower {
    cluster: Arc<ClusterClient>,
    role: NodeRole,
    host: Arc<dyn ShardHost>,
    /// Owned shards and their epochs.
    owned_shards: BTreeMap<ShardId, Epoch>,
    /// Assigned shards that were rejected because of an outdated epoch. They are tried again after
    /// all others, because one such shard prevents the acquisition of all.
    rejected_shards: BTreeMap<ShardId, Epoch>,
    /// Consecutive acquisitions that were rejected because of an outdated epoch.
    outdated_rejections: u32,
}

impl PlacementFollower {
    fn new(cluster: Arc<ClusterClient>, role: NodeRole, host: Arc<dyn ShardHost>) -> Self {
        let (owned_shards, rejected_shards) = Default::default();
        Self { cluster, role, host, owned_shards, rejected_shards, outdated_rejections: 0 }
    }

    fn record_move(&self, step: ShardMoveStep, shards: usize) {
        record_shard_move(self.role, step, shards, self.owned_shards.len());
    }

    /// Applies the placement. Returns whether all steps succeeded.
    async fn apply_placement(&mut self, view: &ClusterView) -> bool {
        let steps =
            plan_placement_steps(view, self.role, self.cluster.own_node_id(), &self.owned_shards);
        if !steps.release.is_empty() {
            tracing::info!(
                role = self.role.as_str(),
                shards = steps.release.len(),
                "releasing shards"
            );
            self.host.release_shards(&steps.release).await;
            self.owned_shards.retain(|shard, _| !steps.release.contains(shard));
            self.record_move(ShardMoveStep::Released, steps.release.len());
        }

        let acquired = steps.acquire.is_empty() || self.acquire_shards(steps.acquire).await;
        let reported = steps.report_released.is_empty()
            || self.report_released_shards(steps.report_released).await;
        acquired && reported
    }

    /// Returns whether all shards are acquired.
    async fn acquire_shards(&mut self, assigned_shards: Vec<(ShardId, Epoch)>) -> bool {
        let assigned_count = assigned_shards.len();
        let is_rejected =
            |(shard, epoch): &(ShardId, Epoch)| self.rejected_shards.get(shard) == Some(epoch);
        let (rejected, others): (Vec<_>, Vec<_>) =
            assigned_shards.into_iter().partition(is_rejected);
        let shards = if others.is_empty() {
            self.rejected_shards.clear();
            rejected
        } else {
            others
        };
        let count = shards.len();
        let assigned_epochs: BTreeMap<ShardId, Epoch> = shards.iter().copied().collect();
        tracing::info!(role = self.role.as_str(), shards = count, "acquiring shards");

        match self.host.acquire_shards(&shards).await {
            Ok(()) => {
                self.outdated_rejections = 0;
                self.owned_shards.extend(shards);
                self.record_move(ShardMoveStep::Acquired, count);
                count == assigned_count
            }
            Err(AcquireError::OutdatedEpoch { shard, epoch }) => {
                self.outdated_rejections = self.outdated_rejections.saturating_add(1);
                let assigned_epoch = assigned_epochs.get(&shard).copied().unwrap_or_default();
                self.rejected_shards.insert(shard, assigned_epoch);
                log_outdated_epoch(self.outdated_rejections, shard, assigned_epoch, epoch);
                false
            }
            Err(error) => {
                tracing::warn!(
                    event = "placement.acquire_failed",
                    %error,
                    "failed to acquire shards, retrying"
                );
                self.record_move(ShardMoveStep::AcquireFailed, count);
                false
            }
        }
    }

    async fn report_released_shards(&self, shards: Vec<(ShardId, Epoch)>) -> bool {
        let role = self.role;
        let node = self.cluster.own_node_id().clone();
        let release = PresenceAction::ReleaseShards { role, node, shards };
        match self.cluster.propose_action(release).await {
            Ok(PresenceReply::Shards(released_shards)) => {
                tracing::debug!(
                    shards = released_shards.len(),
                    "reported released shards to the presence group"
                );
                self.record_move(ShardMoveStep::ReleaseReported, released_shards.len());
                true
            }
            Ok(reply) => {
                tracing::warn!(
                    event = "placement.release_rejected",
                    %reply,
                    "unexpected reply from the presence group to released shards, retrying"
                );
                false
            }
            Err(error) => {
                tracing::warn!(
                    event = "placement.release_failed",
                    %error,
                    "failed to report released shards to the presence group, retrying"
                );
                false
            }
        }
    }
}

/// Logs that the journal has a higher epoch than the placement.
///
/// The journal decides: the process with the higher epoch owns the shard. This process must never
/// raise an epoch itself. Otherwise two presence groups that share a database by mistake would take
/// the shards from each other forever.
fn log_outdated_epoch(
    rejections: u32,
    shard: ShardId,
    assigned_epoch: Epoch,
    journal_epoch: Epoch,
) {
    if rejections < REJECTIONS_BEFORE_ERROR {
        tracing::info!(shard = shard.get(), "shard has a newer owner, not acquiring it");
    } else if (rejections - REJECTIONS_BEFORE_ERROR).is_multiple_of(REJECTIONS_PER_LOG_ENTRY) {
        tracing::error!(
            event = "placement.epochs_outdated",
            shard = shard.get(),
            assigned_epoch = assigned_epoch.get(),
            journal_epoch = journal_epoch.get(),
            rejections,
            "presence group and journal disagree, not serving this shard: run frontdesk doctor"
        );
    }
}

/// The steps that the placement requires of this node.
#[derive(Debug, Default, PartialEq, Eq)]
struct PlacementSteps {
    /// Shards to release. They may already have another owner.
    release: Vec<ShardId>,
    acquire: Vec<(ShardId, Epoch)>,
    /// Moving shards to report as released, with the epoch under which they were owned.
    report_released: Vec<(ShardId, Epoch)>,
}

fn plan_placement_steps(
    view: &ClusterView,
    role: NodeRole,
    own_node: &NodeId,
    owned_shards: &BTreeMap<ShardId, Epoch>,
) -> PlacementSteps {
    let mut steps = PlacementSteps::default();
    for shard in ShardId::all() {
        let owned_epoch = owned_shards.get(&shard).copied();
        let placement = view.shard_placement(role, shard).filter(|p| p.owner == *own_node);
        let is_kept =
            placement.is_some_and(|p| Some(p.epoch) == owned_epoch && p.pending_move.is_none());
        if owned_epoch.is_some() && !is_kept {
            steps.release.push(shard);
        }

        match placement {
            Some(placement) if placement.pending_move.is_some() => {
                steps.report_released.push((shard, placement.epoch))
            }
            Some(placement) if owned_epoch != Some(placement.epoch) => {
                steps.acquire.push((shard, placement.epoch))
            }
            _ => {}
        }
    }
    steps
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{ChannelPool, ClusterSettings};
    use async_trait::async_trait;
    use frontdesk_core::time::Timestamp;
    use frontdesk_presence_core::{PlacedBy, RoleShard, ShardMove, ShardPlacement};

    fn node_id(name: &str) -> NodeId {
        name.parse().unwrap()
    }

    fn shard_id(n: u16) -> ShardId {
        ShardId::new(n).unwrap()
    }

    fn view_with_placements(places: &[(u16, &str, u64, Option<&str>)]) -> ClusterView {
        let placed = places.iter().map(|(n, owner, epoch, to)| {
            let moving = to.map(|to| ShardMove {
                to: node_id(to),
                requested_at: Timestamp::ZERO,
                placed_by: PlacedBy::Plan,
            });
            let role_shard = RoleShard { role: NodeRole::Sessions, shard: shard_id(*n) };
            let placement =
                ShardPlacement::new_planned_placement(node_id(owner), Epoch::new(*epoch));
            (role_shard, ShardPlacement { pending_move: moving, ..placement })
        });
        ClusterView::new(Vec::new(), placed.collect())
    }

    #[test]
    fn assigned_shards_are_acquired_and_lost_ones_released() {
        let seen =
            view_with_placements(&[(1, "me", 5, None), (2, "other", 9, None), (3, "me", 7, None)]);
        let owned = BTreeMap::from([(shard_id(2), Epoch::new(4)), (shard_id(3), Epoch::new(6))]);
        let steps = plan_placement_steps(&seen, NodeRole::Sessions, &node_id("me"), &owned);
        let acquire = vec![(shard_id(1), Epoch::new(5)), (shard_id(3), Epoch::new(7))];
        let release = vec![shard_id(2), shard_id(3)];
        assert_eq!(
            steps,
            PlacementSteps { release, acquire, report_released: vec![] },
            "a new epoch must be acquired again"
        );
    }

    /// Shard 1 has another owner.
    struct HostWithLostShard;

    #[async_trait]
    impl ShardHost for HostWithLostShard {
        async fn acquire_shards(&self, shards: &[(ShardId, Epoch)]) -> Result<(), AcquireError> {
            match shards.iter().find(|(shard, _)| *shard == shard_id(1)) {
                Some((shard, _)) => {
                    Err(AcquireError::OutdatedEpoch { shard: *shard, epoch: Epoch::new(9) })
                }
                None => Ok(()),
            }
        }

        async fn release_shards(&self, _: &[ShardId]) {}
    }

    #[tokio::test]
    async fn lost_shard_does_not_prevent_acquisition_of_others() {
        let settings = ClusterSettings {
            node: node_id("me"),
            roles: vec![],
            address: "".into(),
            voter_addresses: vec![],
        };
        let (cluster, tasks) =
            ClusterClient::start_client(settings, Arc::new(ChannelPool::new(None)));
        let mut follower =
            PlacementFollower::new(cluster, NodeRole::Sessions, Arc::new(HostWithLostShard));
        let seen = view_with_placements(&[(1, "me", 5, None), (2, "me", 5, None)]);
        assert!(!follower.apply_placement(&seen).await);
        assert!(!follower.apply_placement(&seen).await, "shard 1 must be tried again");
        assert_eq!(follower.owned_shards, BTreeMap::from([(shard_id(2), Epoch::new(5))]));
        tasks.stop().await;
    }

    #[test]
    fn moving_shard_is_released_before_it_is_reported() {
        let seen = view_with_placements(&[(1, "me", 5, Some("other"))]);
        let owned = BTreeMap::from([(shard_id(1), Epoch::new(5))]);
        let now = plan_placement_steps(&seen, NodeRole::Sessions, &node_id("me"), &owned);
        let released = vec![(shard_id(1), Epoch::new(5))];
        assert_eq!((now.release, now.report_released.clone()), (vec![shard_id(1)], released));
        // Repeated until the group has confirmed it. The shard is not acquired again.
        let again =
            plan_placement_steps(&seen, NodeRole::Sessions, &node_id("me"), &BTreeMap::new());
        assert_eq!((again.acquire, again.report_released), (vec![], now.report_released));
    }
}
