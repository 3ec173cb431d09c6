//! Spares the leader the plan while nothing has changed. It asks several times a second, and a plan
//! compares each shard with each node.

use super::cluster_nodes::ClusterNode;
use super::command::PresenceAction;
use super::placement::{RoleShard, ShardPlacement};
use super::plan::plan_placement;
use super::state::PresenceState;
use frontdesk_core::time::Timestamp;

/// All that the plan reads, as it was when the plan last had nothing to do.
#[derive(Debug, Default)]
pub struct SettledPlacement {
    nodes: Vec<ClusterNode>,
    placements: Vec<(RoleShard, ShardPlacement)>,
    voter_addresses: Vec<String>,
}

impl SettledPlacement {
    /// Answers as [`plan_placement`] does.
    pub fn plan_changes(
        &mut self,
        state: &PresenceState,
        voter_addresses: &[&str],
        now: Timestamp,
    ) -> Vec<PresenceAction> {
        if self.is_unchanged(state, voter_addresses) {
            return Vec::new();
        }

        let actions = plan_placement(state, voter_addresses, now);
        // A move can time out, although the state stays the same.
        let is_moving = state.all_placements().any(|(_, one)| one.pending_move.is_some());
        if actions.is_empty() && !is_moving {
            self.nodes = state.all_nodes().cloned().collect();
            self.placements = state.all_placements().map(|(at, one)| (at, one.clone())).collect();
            self.voter_addresses = voter_addresses.iter().map(ToString::to_string).collect();
        }
        actions
    }

    fn is_unchanged(&self, state: &PresenceState, voter_addresses: &[&str]) -> bool {
        self.voter_addresses == voter_addresses
            && state.all_nodes().eq(&self.nodes)
            && state.all_placements().eq(self.placements.iter().map(|(at, one)| (*at, one)))
    }
}
