//! Connects the trait `Voter` with `PresenceService` of `presence.proto`.

use crate::api::cluster_view::ClusterView;
use crate::api::voter::{
    ClusterUpdate, GroupUpdateStreamFn, MembershipChange, PresenceGroupStatus, PresenceProposal,
    Voter, VoterId, VoterStatus,
};
use crate::calls::CallRoute;
use crate::cluster::VoterClient;
use crate::grpc_service;
use crate::grpc_service::stream_updates;
use crate::wire::{Wire, wire_enum, wire_oneof, wire_struct, wire_tuple, wire_wrapper};
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::{Epoch, NodeId, SiteId};
use frontdesk_core::time::Timestamp;
use frontdesk_presence_core::{
    AgentDelta, AgentKey, AgentProfile, AgentQueueLimit, AgentView, ClusterNode, GroupIdentity,
    NodeRole, PlacedBy, PresenceAction, PresenceRejection, PresenceReply, RequestId, Reservation,
    ReservationState, RoleShard, ShardMove, ShardPlacement,
};
use frontdesk_proto::convert::ConvertError;
use frontdesk_proto::internal;
use frontdesk_proto::internal::presence_service_server::PresenceService;
use futures::stream::BoxStream;
use std::sync::Arc;
use std::time::Duration;
use tonic::{Request, Response, Status};

/// Covers all attempts of a proposal: an election takes about a second.
const PROPOSE_DEADLINE: Duration = Duration::from_secs(5);
/// A list may contain 100,000 agents.
const LIST_AGENTS_DEADLINE: Duration = Duration::from_secs(5);
/// A learner may have to load a snapshot first.
const CHANGE_VOTERS_DEADLINE: Duration = Duration::from_secs(15);
const HEARTBEAT_DEADLINE: Duration = Duration::from_secs(2);

/// Keeps each message short, so that a long update does not look like a silent voter.
const MAX_AGENTS_PER_MESSAGE: usize = 1_000;

pub(crate) struct PresenceServer {
    pub(crate) role: Arc<dyn Voter>,
    pub(crate) open_updates: Arc<GroupUpdateStreamFn>,
}

grpc_service! {
    impl Voter for VoterClient {
        fn propose_action(request: RequestId, action: PresenceAction) -> PresenceReply
            => ProposeActionRequest -> PresenceReply,
            CallRoute::to_connected_process().with_deadline(PROPOSE_DEADLINE);

        fn propose_actions(proposals: Vec<PresenceProposal>) -> Vec<PresenceReply>
            => ProposeActionsRequest -> ProposeActionsResponse.replies,
            CallRoute::to_connected_process().with_deadline(PROPOSE_DEADLINE);

        fn find_agent_view(&key: AgentKey) -> Option<AgentView>
            => FindAgentViewRequest -> FindAgentViewResponse.agent,
            CallRoute::to_connected_process();

        fn list_agent_views(site: Option<SiteId>) -> Vec<Arc<AgentView>>
            => ListAgentViewsRequest -> ListAgentViewsResponse.agents,
            CallRoute::to_connected_process().with_deadline(LIST_AGENTS_DEADLINE);

        fn report_heartbeat(&node: NodeId) -> bool
            => ReportHeartbeatRequest -> ReportHeartbeatResponse.is_known,
            CallRoute::to_connected_process().with_deadline(HEARTBEAT_DEADLINE);

        fn read_cluster_view() -> ClusterView
            => ReadClusterViewRequest -> ClusterView, CallRoute::to_connected_process();

        fn read_group_status() -> PresenceGroupStatus
            => ReadGroupStatusRequest -> PresenceGroupStatus, CallRoute::to_connected_process();

        fn read_system_time() -> Timestamp
            => ReadSystemTimeRequest -> ReadSystemTimeResponse.now,
            CallRoute::to_connected_process();

        fn change_voters(change: MembershipChange) -> VoterId
            => ChangeVotersRequest -> ChangeVotersResponse.voter,
            CallRoute::to_connected_process().with_deadline(CHANGE_VOTERS_DEADLINE);
    }

    impl PresenceService for PresenceServer {
        type WatchClusterStream = BoxStream<'static, Result<internal::ClusterUpdate, Status>>;

        async fn watch_cluster(
            &self,
            request: Request<internal::WatchClusterRequest>,
        ) -> Result<Response<Self::WatchClusterStream>, Status> {
            let updates = (self.open_updates)(request.into_inner().with_agents);
            Ok(stream_updates(updates, |update| split_update(update.to_wire())))
        }
    }
}

wire_oneof!(PresenceAction in presence_action {
    Expire,
    JoinNode { node, role, address, delivery_key, newest_format },
    ActivateFormat { format },
    RenewIdentity { epoch_offset },
    DrainNode { node },
    RemoveNode { node },
    AssignShards { role, shards, node },
    MoveShards { role, shards, to, placed_by },
    ReleaseShards { role, node, shards },
    Connect { key, profile, gateway, connection },
    Disconnect { key, gateway, connection },
    SetStatus { key, status, reason },
    SetOnCall { key, on_call },
    RemoveSite { site },
    Reserve { key, conversation, weight, expires_at, queue_limit },
    Confirm { key, conversation },
    Release { key, conversation, wrap_up, away_after_missed },
} never_sent {
    // Only the leader proposes it.
    #[cfg(feature = "next-format")]
    NextFormat
});
wire_enum!(NodeRole { Gateway, Sessions, Queueing, Routing, Desk, Courier, Assistant });
wire_enum!(PlacedBy { Plan, Operator });
wire_tuple!((ShardId, Epoch) = ShardWithEpoch { shard, epoch });
wire_struct!(AgentKey { site, agent });
wire_struct!(AgentProfile {
    name,
    capacity,
    queues,
    supervisor,
    bot,
    skills,
    languages,
    queue_limits
});
wire_struct!(AgentQueueLimit { queue, max_per_agent });
wire_oneof!(PresenceReply in presence_reply { Done, Agent(value), Shards(value), Rejected(value) });
wire_struct!(AgentView {
    site,
    id,
    profile,
    status,
    status_reason,
    status_since,
    used_slots,
    reservations,
    omitted_chats,
    idle_since,
    last_assigned_at,
    missed_offers,
    on_call,
    gateways,
    revision
});
wire_struct!(Reservation { conversation, weight, state, queue_limit });
wire_oneof!(ReservationState in reservation_state { Reserved(value), Active, WrapUp(value) });
wire_tuple!((NodeId, u32) = GatewayConnections { gateway, connections });
wire_enum!(PresenceRejection {
    UnknownAgent,
    UnknownNode,
    StaleNode,
    Draining,
    NotConnected,
    NotOnline,
    NoRoom,
    QueueLimitReached,
    NoReservation,
    Expired,
    BadCapacity,
    BadWeight,
    TooLong,
    LimitReached,
    UnknownFormat
});
wire_tuple!((RequestId, PresenceAction) = PresenceProposal { request, action });
wire_struct!(PresenceGroupStatus {
    reported_by,
    leader,
    term,
    last_log_index,
    applied_index,
    snapshot_index,
    membership_changing,
    voters,
    now
});
wire_struct!(VoterStatus { id, address, can_vote, lag_entries, silent_ms });
wire_oneof!(MembershipChange in membership_change {
    AddLearner { address },
    Promote { voter },
    Remove { voter },
    TransferLeadership { voter },
});
wire_struct!(ClusterUpdate { nodes, placements, agents, active_format, identity });
wire_struct!(GroupIdentity { id, epoch_offset });
wire_tuple!((RoleShard, ShardPlacement) = PlacedShard { shard, placement });
wire_struct!(RoleShard { role, shard });
wire_struct!(ShardPlacement { owner, epoch, pending_move, placed_by });
wire_struct!(ShardMove { to, requested_at, placed_by });
wire_struct!(AgentDelta { partial_view, released });
wire_struct!(ClusterNode { id, roles, draining, address, delivery_key, newest_format });
wire_wrapper!(Vec<ClusterNode> = ClusterNodeList.nodes);
wire_wrapper!(Vec<(RoleShard, ShardPlacement)> = PlacedShardList.shards);

impl Wire<internal::ClusterView, crate::WireOwner> for ClusterView {
    fn to_wire(&self) -> internal::ClusterView {
        let placements = self.placements().map(|(shard, placement)| (shard, placement.clone()));
        internal::ClusterView {
            nodes: self.nodes().map(Wire::to_wire).collect(),
            placements: placements.map(|placed| placed.to_wire()).collect(),
            identity: self.identity.to_wire(),
        }
    }

    fn from_wire(view: internal::ClusterView) -> Result<Self, ConvertError> {
        let identity = Wire::from_wire(view.identity)?;
        let view = Self::new(Wire::from_wire(view.nodes)?, Wire::from_wire(view.placements)?);
        Ok(view.with_identity(identity))
    }
}

/// The last message has the nodes and placements, so a new owner knows all agents.
pub(super) fn split_update(mut update: internal::ClusterUpdate) -> Vec<internal::ClusterUpdate> {
    let mut agents = std::mem::take(&mut update.agents).into_iter();
    let mut messages = Vec::new();
    while agents.len() > MAX_AGENTS_PER_MESSAGE {
        messages.push(internal::ClusterUpdate {
            agents: agents.by_ref().take(MAX_AGENTS_PER_MESSAGE).collect(),
            active_format: update.active_format,
            identity: update.identity.clone(),
            ..Default::default()
        });
    }

    messages.push(internal::ClusterUpdate { agents: agents.collect(), ..update });
    messages
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_update_is_split_and_ends_with_the_nodes() {
        let update = internal::ClusterUpdate {
            nodes: Some(internal::ClusterNodeList::default()),
            placements: Vec::new(),
            agents: vec![internal::AgentDelta::default(); 2_001],
            active_format: 3,
            identity: Some(internal::GroupIdentity::default()),
        };

        let messages = split_update(update).into_iter();
        let parts =
            messages.map(|part| (part.agents.len(), part.nodes.is_some(), part.active_format));

        assert_eq!(Vec::from_iter(parts), [(1_000, false, 3), (1_000, false, 3), (1, true, 3)]);
    }
}
