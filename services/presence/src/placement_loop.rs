//! Maintains nodes and shard placement, on the leader only. It removes dead nodes, moves shards to
//! their planned nodes, and completes interrupted membership changes. `presence-core` calculates
//! the plan.

use crate::PresenceGroup;
use frontdesk_presence_core::{
    PresenceAction, PresenceRejection, PresenceReply, RequestId, SettledPlacement,
};
use frontdesk_runtime::clock::Clock;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{MissedTickBehavior, interval};
use uuid::Uuid;

/// Interval of checking the nodes: a twelfth of their timeout.
const CHECK_INTERVAL: Duration = Duration::from_millis(250);
/// A membership change that is still incomplete after this many checks counts as interrupted.
const MAX_CHECKS_PER_MEMBERSHIP_CHANGE: u32 = 20;

/// Runs until the group ends or the task is aborted.
pub(crate) async fn run_placement_loop(group: PresenceGroup, clock: Arc<dyn Clock>, ttl: Duration) {
    let mut leadership = group.subscribe_leadership();
    let mut check_timer = interval(CHECK_INTERVAL);
    check_timer.set_missed_tick_behavior(MissedTickBehavior::Delay);

    let mut checks_during_change = 0;
    let mut settled = SettledPlacement::default();
    loop {
        if leadership.wait_for(|is_leader| *is_leader).await.is_err() {
            return;
        }

        let mut members = group.subscribe_node_changes();
        tokio::select! {
            _ = check_timer.tick() => {}
            // A new node gets shards at once.
            _ = members.changed() => {}
        }

        remove_dead_nodes(&group, ttl).await;
        apply_placement_plan(&group, &mut settled, &*clock).await;
        #[cfg(feature = "next-format")]
        if frontdesk_rpc::is_format_active(frontdesk_core::format::DataFormat::NEWEST) {
            propose_action(&group, PresenceAction::NextFormat).await;
        }

        checks_during_change = if group.read_group_status().membership_changing {
            checks_during_change + 1
        } else {
            0
        };

        if checks_during_change > MAX_CHECKS_PER_MEMBERSHIP_CHANGE {
            checks_during_change = 0;
            if let Err(error) = group.finish_membership_change().await {
                tracing::warn!(
                    event = "presence.voter_change_failed",
                    %error,
                    "failed to finish an interrupted change of voters, retrying"
                );
            }
        }
    }
}

async fn remove_dead_nodes(group: &PresenceGroup, ttl: Duration) {
    for node in group.silent_nodes(ttl) {
        tracing::warn!(
            event = "cluster.node_declared_dead",
            %node,
            ?ttl,
            "node sent no heartbeat in time, removing it from the cluster"
        );
        propose_action(group, PresenceAction::RemoveNode { node }).await;
    }
}

async fn apply_placement_plan(
    group: &PresenceGroup,
    settled: &mut SettledPlacement,
    clock: &dyn Clock,
) {
    let now = clock.now();
    let voters = group.read_group_status().voters;
    let addresses = Vec::from_iter(voters.iter().map(|voter| voter.address.as_str()));
    for action in group.read_local_state(|state| settled.plan_changes(state, &addresses, now)) {
        match &action {
            PresenceAction::AssignShards { role, shards, node } => {
                let role = role.as_str();
                let shards = shards.len();
                tracing::info!(role, shards, %node, "assigning shards");
            }
            PresenceAction::MoveShards { role, shards, to, .. } => {
                tracing::info!(role = role.as_str(), shards = shards.len(), %to, "moving shards");
            }
            _ => {}
        }
        propose_action(group, action).await;
    }
}

/// A failed action is planned again at the next check.
async fn propose_action(group: &PresenceGroup, action: PresenceAction) {
    let name = action.action_name();
    let request = RequestId::from_uuid(Uuid::now_v7());
    match group.propose_action(request, action).await {
        Ok(PresenceReply::Rejected(
            PresenceRejection::UnknownNode | PresenceRejection::Draining,
        )) => {
            tracing::debug!(action = name, "node left before the planned change, planning again");
        }
        Ok(PresenceReply::Rejected(rejection)) => tracing::warn!(
            event = "placement.change_rejected",
            action = name,
            %rejection,
            "presence group failed to place shards, planning again"
        ),
        Ok(_) => {}
        Err(error) => tracing::warn!(
            event = "placement.change_failed",
            action = name,
            %error,
            "failed to remove a dead node or to place shards, retrying"
        ),
    }
}
