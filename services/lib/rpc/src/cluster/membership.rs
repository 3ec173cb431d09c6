//! Keeps this process a member of the cluster: it joins, sends heartbeats, joins again if the group
//! has removed it, and leaves on shutdown.

use super::voter_clocks::VoterClocks;
use super::voters::VoterClient;
use crate::api::cluster_view::ClusterView;
use crate::api::voter::Voter as _;
use frontdesk_core::cluster::delivery_key::DeliveryKey;
use frontdesk_core::format::DataFormat;
use frontdesk_core::ids::NodeId;
use frontdesk_presence_core::{
    NodeRole, PresenceAction, PresenceRejection, PresenceReply, RequestId,
};
use frontdesk_proto::ApiError;
use frontdesk_runtime::tasks::is_any_task_stuck;
use frontdesk_telemetry::WorkCause;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, MissedTickBehavior, interval};
use uuid::Uuid;

/// Interval of heartbeats. The group removes a node after six missed intervals.
pub(super) const HEARTBEAT_INTERVAL: Duration = Duration::from_millis(500);
/// A process counts as stuck when its runtime or one of `SHARD_TASKS` stands still for this long.
pub(super) const STUCK_AFTER: Duration = Duration::from_secs(10);
const SHARD_TASKS: [&str; 3] = ["sessions.shard", "queueing.site_group", "routing.router"];

#[derive(Debug, Clone)]
pub(super) struct OwnNode {
    pub(super) node_id: NodeId,
    pub(super) roles: Vec<NodeRole>,
    pub(super) address: Arc<str>,
    pub(super) delivery_key: Option<DeliveryKey>,
}

impl OwnNode {
    /// Each role is an entry of its own in the Raft log, so a change of the leader may keep only the
    /// first ones.
    fn has_joined_partly(&self, view: &ClusterView) -> bool {
        view.find_node(&self.node_id).is_some_and(|node| node.roles.len() < self.roles.len())
    }
}

pub fn find_stuck_shard_task() -> Option<&'static str> {
    SHARD_TASKS.into_iter().find(|task| is_any_task_stuck(task, STUCK_AFTER))
}

/// Joins and sends heartbeats until the task is aborted. `joined` reports whether the group knows
/// this process.
pub(super) async fn maintain_membership(
    own_node: OwnNode,
    voters: VoterClient,
    voter_clocks: VoterClocks,
    view: watch::Receiver<Arc<ClusterView>>,
    joined: watch::Sender<bool>,
    last_turn: watch::Sender<Instant>,
) {
    let mut heartbeat_timer = interval(HEARTBEAT_INTERVAL);
    heartbeat_timer.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        heartbeat_timer.tick().await;
        last_turn.send_replace(Instant::now());
        if let Some(task) = find_stuck_shard_task() {
            tracing::error!(
                event = "cluster.shard_stuck",
                task,
                "a task is stuck, sending no heartbeat so that other processes take the shards"
            );
            continue;
        }

        let has_joined_partly = own_node.has_joined_partly(&view.borrow());
        let is_known =
            WorkCause::Periodic.apply_to(voters.report_heartbeat(&own_node.node_id)).await;
        match is_known.map(|is_known| is_known && !has_joined_partly) {
            Ok(true) => drop(joined.send_replace(true)),
            Ok(false) => {
                joined.send_replace(false);
                // A member gets work at once, and its machine's clock may be wrong.
                voter_clocks.set_clock_once().await;

                match join_cluster(&own_node, &voters).await {
                    Ok(()) => {
                        tracing::info!(node = %own_node.node_id, "joined the cluster");
                        joined.send_replace(true);
                    }
                    Err(error) => {
                        frontdesk_telemetry::warn_after_start!(
                            event = "cluster.join_failed",
                            %error,
                            "failed to join the cluster, retrying"
                        )
                    }
                }
            }
            Err(error) => frontdesk_telemetry::warn_after_start!(
                event = "cluster.heartbeat_failed",
                %error,
                "failed to send heartbeat to the presence group, retrying"
            ),
        }
    }
}

async fn join_cluster(own_node: &OwnNode, voters: &VoterClient) -> Result<(), ApiError> {
    let build_proposal = |role: NodeRole| {
        let node = own_node.node_id.clone();
        let address = own_node.address.clone();
        let delivery_key = own_node.delivery_key;
        let newest_format = DataFormat::NEWEST;
        let join = PresenceAction::JoinNode { node, role, address, delivery_key, newest_format };
        (RequestId::from_uuid(Uuid::now_v7()), join)
    };
    let proposals: Vec<_> = own_node.roles.iter().copied().map(build_proposal).collect();

    for reply in voters.propose_actions(proposals).await? {
        match reply {
            PresenceReply::Rejected(rejection @ PresenceRejection::StaleNode) => {
                return Err(ApiError::InvalidState(rejection.to_string()));
            }
            PresenceReply::Rejected(rejection) => {
                return Err(ApiError::unavailable(rejection.to_string()));
            }
            _ => {}
        }
    }
    Ok(())
}

/// Asks the group to carry out an action. Retries use the same request id, so the action takes
/// effect once.
pub(super) async fn propose_action(
    voters: &VoterClient,
    action: PresenceAction,
) -> Result<PresenceReply, ApiError> {
    voters.propose_action(RequestId::from_uuid(Uuid::now_v7()), action).await
}
