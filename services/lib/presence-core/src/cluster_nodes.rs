//! The nodes of the cluster and their roles.
//!
//! This module does not detect dead nodes. `PresenceAction::RemoveNode` reports them.

use super::limits::{MAX_ADDRESS_BYTES, MAX_FORMER_NODES, MAX_NODES};
use super::rejection::PresenceRejection;
use frontdesk_core::cluster::delivery_key::DeliveryKey;
use frontdesk_core::format::DataFormat;
use frontdesk_core::ids::{InvalidId, NodeId};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use strum::IntoStaticStr;

/// Hexadecimal digits of the incarnation, which ends the id of a node.
const INCARNATION_DIGITS: usize = 12;

/// The id of a process: the node's name, and an incarnation that differs with each start, such as a
/// random number. Its value means nothing: the Raft log decides which start is the latest. Fails if
/// the name is not a slug or is longer than 51 bytes. Only the lowest 48 bits of the incarnation
/// are used.
pub fn build_node_id(name: &str, incarnation: u64) -> Result<NodeId, InvalidId> {
    format!("{name}-{:012x}", incarnation & 0xffff_ffff_ffff).parse()
}

/// The node's name without its incarnation. Returns the whole id if there is no incarnation.
pub fn node_name(node: &NodeId) -> &str {
    match node.as_str().rsplit_once('-') {
        Some((name, incarnation))
            if incarnation.len() == INCARNATION_DIGITS
                && incarnation
                    .bytes()
                    .all(|b| b.is_ascii_digit() || (b'a'..=b'f').contains(&b)) =>
        {
            name
        }
        _ => node.as_str(),
    }
}

/// A role that a node has in the cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[derive(Serialize, Deserialize, IntoStaticStr, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum NodeRole {
    /// Serves the connections of clients.
    Gateway,
    /// Owns shards of conversations.
    Sessions,
    /// Keeps the order of waiting conversations, for shards of sites.
    Queueing,
    /// Matches conversations with agents, for shards of sites.
    Routing,
    /// Stores configuration and accounts.
    Desk,
    /// Follows conversations for search, email and webhooks, for shards of sites.
    Courier,
    /// Matches questions with articles, and calls models.
    Assistant,
}

impl NodeRole {
    /// The roles that own shards.
    pub const SHARDED: [Self; 4] = [Self::Sessions, Self::Queueing, Self::Routing, Self::Courier];

    /// A client cannot open a connection and write while one of these has no node.
    pub const NEEDED_BY_CLIENTS: [Self; 3] = [Self::Gateway, Self::Sessions, Self::Desk];

    /// The stored name.
    pub fn as_str(self) -> &'static str {
        self.into()
    }
}

/// A node that has joined and is not dead.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClusterNode {
    pub id: NodeId,
    pub roles: BTreeSet<NodeRole>,
    pub draining: bool,
    /// `host:port` for other processes; empty within one process.
    pub address: Arc<str>,
    /// Set for a gateway that receives deliveries through Redis.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub delivery_key: Option<DeliveryKey>,
    pub newest_format: DataFormat,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct ClusterNodes {
    nodes: BTreeMap<NodeId, ClusterNode>,
    /// Nodes that were removed or replaced, oldest first.
    former_nodes: VecDeque<NodeId>,
}

impl ClusterNodes {
    pub(super) fn from_nodes(nodes: Vec<ClusterNode>, former_nodes: VecDeque<NodeId>) -> Self {
        Self { nodes: nodes.into_iter().map(|m| (m.id.clone(), m)).collect(), former_nodes }
    }

    pub(super) fn former_nodes(&self) -> &VecDeque<NodeId> {
        &self.former_nodes
    }

    pub(super) fn all_nodes(&self) -> impl Iterator<Item = &ClusterNode> {
        self.nodes.values()
    }

    pub(super) fn has_never_had_nodes(&self) -> bool {
        self.nodes.is_empty() && self.former_nodes.is_empty()
    }

    pub(super) fn has_role(&self, node: &NodeId, role: NodeRole) -> bool {
        self.nodes.get(node).is_some_and(|m| m.roles.contains(&role))
    }

    /// Checks whether the node may get shards of this role.
    pub(super) fn check_may_own_shards(
        &self,
        node: &NodeId,
        role: NodeRole,
    ) -> Result<(), PresenceRejection> {
        if !NodeRole::SHARDED.contains(&role) || !self.has_role(node, role) {
            return Err(PresenceRejection::UnknownNode);
        }
        match self.nodes.get(node) {
            Some(cluster_node) if cluster_node.draining => Err(PresenceRejection::Draining),
            _ => Ok(()),
        }
    }

    /// Adds a role to a node. Returns the older incarnations that this ends.
    ///
    /// An incarnation that joins for the first time is the latest. One that has been a member
    /// before may return only while no other incarnation is alive.
    pub(super) fn join_node(
        &mut self,
        node: &NodeId,
        role: NodeRole,
        address: &Arc<str>,
        delivery_key: Option<DeliveryKey>,
        newest_format: DataFormat,
    ) -> Result<Vec<NodeId>, PresenceRejection> {
        if address.len() > MAX_ADDRESS_BYTES {
            return Err(PresenceRejection::TooLong);
        }

        let name = node_name(node);
        let other_incarnations: Vec<NodeId> =
            self.nodes.keys().filter(|m| *m != node && node_name(m) == name).cloned().collect();
        if !other_incarnations.is_empty() && self.former_nodes.contains(node) {
            return Err(PresenceRejection::StaleNode);
        }
        if self.nodes.len() - other_incarnations.len() >= MAX_NODES
            && !self.nodes.contains_key(node)
        {
            return Err(PresenceRejection::LimitReached);
        }

        for other in &other_incarnations {
            self.remove_node(other);
        }

        let cluster_node = self.nodes.entry(node.clone()).or_insert_with(|| ClusterNode {
            id: node.clone(),
            roles: BTreeSet::new(),
            draining: false,
            address: address.clone(),
            delivery_key,
            newest_format,
        });
        cluster_node.roles.insert(role);
        cluster_node.address = address.clone();
        Ok(other_incarnations)
    }

    pub(super) fn mark_node_draining(&mut self, node: &NodeId) -> Result<(), PresenceRejection> {
        self.nodes.get_mut(node).ok_or(PresenceRejection::UnknownNode)?.draining = true;
        Ok(())
    }

    pub(super) fn remove_node(&mut self, node: &NodeId) {
        if self.nodes.remove(node).is_none() || self.former_nodes.contains(node) {
            return;
        }
        if self.former_nodes.len() >= MAX_FORMER_NODES {
            self.former_nodes.pop_front();
        }
        self.former_nodes.push_back(node.clone());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn join(nodes: &mut ClusterNodes, node: &NodeId) -> Result<Vec<NodeId>, PresenceRejection> {
        nodes.join_node(node, NodeRole::Gateway, &"".into(), None, DataFormat::FIRST)
    }

    #[test]
    fn node_name_omits_the_incarnation() {
        let node = build_node_id("gw-1", 0x0192_aaaa_bbbb).expect("a slug");
        assert_eq!(node.as_str(), "gw-1-0192aaaabbbb");
        assert_eq!(node_name(&node), "gw-1");
        let plain: NodeId = "gateway-2".parse().expect("a slug");
        assert_eq!(node_name(&plain), "gateway-2");
    }

    #[test]
    fn later_start_replaces_the_earlier_whatever_its_number() {
        let old = build_node_id("a", 9).expect("ok");
        let new = build_node_id("a", 2).expect("ok");
        let mut nodes = ClusterNodes::default();
        assert_eq!(join(&mut nodes, &old), Ok(vec![]));
        assert_eq!(join(&mut nodes, &new), Ok(vec![old.clone()]));
        assert_eq!(join(&mut nodes, &old), Err(PresenceRejection::StaleNode));
        assert!(!nodes.has_role(&old, NodeRole::Gateway));
    }

    #[test]
    fn removed_node_returns_only_while_its_name_is_free() {
        let old = build_node_id("a", 9).expect("ok");
        let new = build_node_id("a", 2).expect("ok");
        let mut nodes = ClusterNodes::default();
        join(&mut nodes, &old).expect("joins");
        nodes.remove_node(&old);
        join(&mut nodes, &new).expect("joins");
        assert_eq!(join(&mut nodes, &old), Err(PresenceRejection::StaleNode));
        nodes.remove_node(&new);
        assert_eq!(join(&mut nodes, &old), Ok(vec![]));
    }

    #[test]
    fn only_staying_nodes_of_a_role_own_shards() {
        let node = build_node_id("a", 1).expect("ok");
        let mut nodes = ClusterNodes::default();
        let may = |nodes: &ClusterNodes| nodes.check_may_own_shards(&node, NodeRole::Sessions);
        assert_eq!(may(&nodes), Err(PresenceRejection::UnknownNode));
        join(&mut nodes, &node).expect("joins");
        assert_eq!(may(&nodes), Err(PresenceRejection::UnknownNode));
        nodes.join_node(&node, NodeRole::Sessions, &"".into(), None, DataFormat::FIRST).unwrap();
        assert_eq!(may(&nodes), Ok(()));
        nodes.mark_node_draining(&node).expect("drains");
        assert_eq!(may(&nodes), Err(PresenceRejection::Draining));
    }
}
