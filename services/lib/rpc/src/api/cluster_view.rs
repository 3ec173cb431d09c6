//! The nodes and shard owners that this process knows. The view may be outdated; this only costs an
//! extra attempt, never correctness.

use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::{Epoch, NodeId};
use frontdesk_presence_core::{ClusterNode, GroupIdentity, NodeRole, RoleShard, ShardPlacement};
use std::collections::BTreeMap;

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ClusterView {
    nodes: BTreeMap<NodeId, ClusterNode>,
    placements: BTreeMap<RoleShard, ShardPlacement>,
    /// `None` until format 2 is active.
    pub identity: Option<GroupIdentity>,
}

impl ClusterView {
    pub fn new(nodes: Vec<ClusterNode>, placements: Vec<(RoleShard, ShardPlacement)>) -> Self {
        let mut view = Self::default();
        view.apply_update(Some(nodes), placements);
        view
    }

    #[must_use]
    pub fn with_identity(self, identity: Option<GroupIdentity>) -> Self {
        Self { identity, ..self }
    }

    /// The epochs that the journal stores: those of the conversation shards.
    pub fn journal_epochs(&self) -> BTreeMap<ShardId, Epoch> {
        let of_sessions = self.placements().filter(|(place, _)| place.role == NodeRole::Sessions);
        of_sessions.map(|(place, placement)| (place.shard, placement.epoch)).collect()
    }

    pub fn nodes(&self) -> impl Iterator<Item = &ClusterNode> {
        self.nodes.values()
    }

    /// Owners of all shards that were ever assigned.
    pub fn placements(&self) -> impl Iterator<Item = (RoleShard, &ShardPlacement)> {
        self.placements.iter().map(|(role_shard, placement)| (*role_shard, placement))
    }

    pub fn find_node(&self, node: &NodeId) -> Option<&ClusterNode> {
        self.nodes.get(node)
    }

    /// Live nodes of a role, sorted by name.
    pub fn nodes_with_role(&self, role: NodeRole) -> impl Iterator<Item = &ClusterNode> {
        self.nodes.values().filter(move |m| m.roles.contains(&role))
    }

    pub fn shard_placement(&self, role: NodeRole, shard: ShardId) -> Option<&ShardPlacement> {
        self.placements.get(&RoleShard { role, shard })
    }

    /// The live owner of a shard.
    pub fn shard_owner(&self, role: NodeRole, shard: ShardId) -> Option<&ClusterNode> {
        self.find_node(&self.shard_placement(role, shard)?.owner)
    }

    /// Applies an update. `nodes` replaces all known nodes. A placement is ignored if a newer epoch
    /// is known.
    pub(crate) fn apply_update(
        &mut self,
        nodes: Option<Vec<ClusterNode>>,
        placements: Vec<(RoleShard, ShardPlacement)>,
    ) {
        if let Some(nodes) = nodes {
            self.nodes = nodes.into_iter().map(|node| (node.id.clone(), node)).collect();
        }
        for (role_shard, update) in placements {
            match self.placements.get_mut(&role_shard) {
                Some(known) if known.epoch > update.epoch => {}
                Some(known) => *known = update,
                None => drop(self.placements.insert(role_shard, update)),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wire::Wire as _;

    fn session_shard_placement(node: &str, epoch: u64) -> (RoleShard, ShardPlacement) {
        let role_shard = RoleShard { role: NodeRole::Sessions, shard: ShardId::new(7).unwrap() };
        let node = node.parse().unwrap();
        (role_shard, ShardPlacement::new_planned_placement(node, Epoch::new(epoch)))
    }

    #[test]
    fn placement_with_older_epoch_is_ignored() {
        let mut view = ClusterView::default();
        view.apply_update(None, vec![session_shard_placement("a", 5)]);
        view.apply_update(None, vec![session_shard_placement("b", 9)]);
        view.apply_update(None, vec![session_shard_placement("a", 5)]);
        let shard = ShardId::new(7).unwrap();
        assert_eq!(view.shard_placement(NodeRole::Sessions, shard).unwrap().owner.as_str(), "b");
        assert!(view.shard_owner(NodeRole::Sessions, shard).is_none(), "b is not a known node");
    }

    #[test]
    fn cluster_view_survives_protobuf_round_trip() {
        let mut view = ClusterView::default();
        view.apply_update(None, vec![session_shard_placement("a", 5)]);
        let message: frontdesk_proto::internal::ClusterView = view.to_wire();
        assert_eq!(ClusterView::from_wire(message), Ok(view));
    }
}
