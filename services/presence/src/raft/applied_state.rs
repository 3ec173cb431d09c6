//! The last applied state of this voter, for local reads, and notifications about its changes.

use frontdesk_core::time::Timestamp;
use frontdesk_presence_core::{
    AgentView, PresenceAction, PresenceCommand, PresenceReply, PresenceState, RoleShard,
    ShardPlacement,
};
use frontdesk_rpc::api::presence::PresenceChange;
use parking_lot::RwLock;
use std::sync::Arc;
use tokio::sync::{broadcast, watch};

/// Changes that a receiver may lag behind before it must list everything again: 0.8 s at 10,000
/// changes/s, with about 24 bytes each.
const AGENT_CHANGE_BUFFER: usize = 8_192;
/// Enough to move every shard four times.
const PLACEMENT_CHANGE_BUFFER: usize = 1_024;

/// A shard has a new owner or epoch, or will get one soon.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PlacementChange {
    pub role_shard: RoleShard,
    pub placement: ShardPlacement,
}

/// The applied state of this voter. The lock is held only for single commands and reads, never
/// across an await.
pub(crate) struct AppliedState {
    state: RwLock<PresenceState>,
    pub(super) agent_changes: broadcast::Sender<PresenceChange>,
    pub(super) placement_changes: broadcast::Sender<PlacementChange>,
    /// Counts membership changes.
    pub(super) node_changes: watch::Sender<u64>,
    pub(super) next_deadline: watch::Sender<Option<Timestamp>>,
}

impl AppliedState {
    pub(crate) fn new(state: PresenceState) -> Self {
        let deadline = state.next_deadline();
        Self {
            state: RwLock::new(state),
            agent_changes: broadcast::channel(AGENT_CHANGE_BUFFER).0,
            placement_changes: broadcast::channel(PLACEMENT_CHANGE_BUFFER).0,
            node_changes: watch::channel(0).0,
            next_deadline: watch::channel(deadline).0,
        }
    }

    /// Applies one log entry and notifies subscribers.
    pub(crate) fn apply_command(&self, index: u64, command: PresenceCommand) -> PresenceReply {
        let changes_nodes = matches!(
            command.action,
            PresenceAction::JoinNode { .. }
                | PresenceAction::DrainNode { .. }
                | PresenceAction::RemoveNode { .. }
        );

        let (applied, deadline) = {
            let mut state = self.state.write();
            let applied = state.apply_command(index, command);
            (applied, state.next_deadline())
        };
        self.notify_subscribers(applied.changed_agents, applied.changed_shards, deadline);
        if changes_nodes {
            self.node_changes.send_modify(|changes| *changes += 1);
        }
        applied.reply
    }

    /// Replaces the whole state and notifies subscribers about all of it.
    pub(crate) fn replace_state(&self, new: PresenceState) {
        let agents: Vec<_> = new.agents().cloned().collect();
        let shards: Vec<_> = new.all_placements().map(|(s, p)| (s, p.clone())).collect();
        let deadline = new.next_deadline();
        *self.state.write() = new;
        self.notify_subscribers(agents, shards, deadline);
        self.node_changes.send_modify(|changes| *changes += 1);
    }

    pub(crate) fn read_state<T>(&self, read: impl FnOnce(&PresenceState) -> T) -> T {
        read(&self.state.read())
    }

    /// Must be called after the state has changed, so that a notified subscriber reads the new
    /// state.
    fn notify_subscribers(
        &self,
        agents: Vec<Arc<AgentView>>,
        shards: Vec<(RoleShard, ShardPlacement)>,
        deadline: Option<Timestamp>,
    ) {
        // Fails if there are no subscribers, which is fine.
        for agent in agents {
            let _ = self.agent_changes.send(PresenceChange { agent });
        }
        for (role_shard, placement) in shards {
            let _ = self.placement_changes.send(PlacementChange { role_shard, placement });
        }
        self.next_deadline
            .send_if_modified(|current| std::mem::replace(current, deadline) != deadline);
    }
}
