//! The whole replicated state: it applies commands and returns replies and changes.

use super::agent_presence::{AgentPresence, check_agent_profile};
use super::agent_view::AgentView;
use super::cluster_nodes::{ClusterNode, ClusterNodes, NodeRole};
use super::command::{
    AgentKey, AppliedPresenceCommand, PresenceAction, PresenceCommand, PresenceReply, RequestId,
};
use super::database_owner::GroupIdentity;
use super::limits::MAX_AGENTS;
use super::placement::{PlacementTable, RoleShard, ShardMove, ShardPlacement};
use super::recent_requests::RecentRequests;
use super::rejection::PresenceRejection;
use frontdesk_core::format::DataFormat;
use frontdesk_core::ids::{AgentId, Epoch, NodeId, SiteId};
use frontdesk_core::time::Timestamp;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use uuid::Uuid;

/// The whole state of the presence group. Equal logs lead to equal states, even if the state was
/// stored and loaded in between.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "StoredPresenceState", into = "StoredPresenceState")]
pub struct PresenceState {
    /// The latest time of any command since the clock was last set back.
    latest_time: Timestamp,
    agents: BTreeMap<AgentKey, AgentPresence>,
    /// The next deadline of each agent. Computed from `agents`.
    deadlines: BTreeSet<(Timestamp, AgentKey)>,
    nodes: ClusterNodes,
    placements: PlacementTable,
    requests: RecentRequests,
    active_format: DataFormat,
    identity: Option<GroupIdentity>,
}

/// The state as snapshots store it.
#[derive(Serialize, Deserialize)]
struct StoredPresenceState {
    latest_time: Timestamp,
    agents: Vec<AgentPresence>,
    nodes: Vec<ClusterNode>,
    #[serde(default)]
    former_nodes: VecDeque<NodeId>,
    placements: Vec<(RoleShard, ShardPlacement)>,
    requests: RecentRequests,
    active_format: DataFormat,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    identity: Option<GroupIdentity>,
}

impl PresenceState {
    /// Applies the log entry at `index`. Everything that is due by its time happens first.
    pub fn apply_command(
        &mut self,
        index: u64,
        command: PresenceCommand,
    ) -> AppliedPresenceCommand {
        let mut changed_agents = BTreeSet::new();
        let mut changed_shards = Vec::new();
        if self.latest_time.is_far_ahead_of(command.proposed_at) {
            self.set_time_back(command.proposed_at, &mut changed_agents, &mut changed_shards);
        }
        // Commands that were proposed together may reach the log in any order.
        self.latest_time = self.latest_time.max(command.proposed_at);
        self.apply_agent_deadlines(&mut changed_agents);
        let subject = choose_reply_content(&command.action);
        let removed_site = if let PresenceAction::RemoveSite { site } = &command.action {
            Some(site.clone())
        } else {
            None
        };

        let outcome = match self.requests.find_outcome(command.request) {
            Some(outcome) => outcome,
            None => {
                let outcome = self.apply_action(
                    index,
                    command.request,
                    command.action,
                    &mut changed_agents,
                    &mut changed_shards,
                );
                self.requests.remember_outcome(command.request, outcome);
                if self.identity.is_none() && self.active_format >= DataFormat::SECOND {
                    self.identity = Some(GroupIdentity::from_request(command.request, 0));
                }
                outcome
            }
        };
        let applied = AppliedPresenceCommand {
            reply: self.build_reply(outcome, subject),
            changed_agents: changed_agents
                .iter()
                .filter_map(|key| self.find_agent(key).cloned())
                .collect(),
            changed_shards: self.collect_placements(&changed_shards),
        };

        // Only now, so that the erased views replace the copies in other processes.
        if let Some(site) = removed_site {
            self.agents.retain(|key, _| key.site != site);
            self.deadlines.retain(|(_, key)| key.site != site);
        }
        applied
    }

    /// When the state changes next although nothing else happens; `None` if never.
    pub fn next_deadline(&self) -> Option<Timestamp> {
        self.deadlines.first().map(|(at, _)| *at)
    }

    /// The latest time of any command since the clock was last set back.
    pub fn latest_time(&self) -> Timestamp {
        self.latest_time
    }

    /// The newest format that processes may write.
    pub fn active_format(&self) -> DataFormat {
        self.active_format
    }

    /// `None` until format 2 is active.
    pub fn identity(&self) -> Option<GroupIdentity> {
        self.identity
    }

    /// `None` if the agent has never connected.
    pub fn find_agent(&self, key: &AgentKey) -> Option<&Arc<AgentView>> {
        self.agents.get(key).map(AgentPresence::agent_view)
    }

    /// All agents that ever connected, by site and id.
    pub fn agents(&self) -> impl Iterator<Item = &Arc<AgentView>> {
        self.agents.values().map(AgentPresence::agent_view)
    }

    pub(super) fn agent_presences(&self) -> impl Iterator<Item = &AgentPresence> {
        self.agents.values()
    }

    /// The agents whose next deadline has come.
    pub(super) fn due_agents(&self, now: Timestamp) -> impl Iterator<Item = &AgentPresence> {
        let due = self.deadlines.iter().take_while(move |(at, _)| *at <= now);
        due.filter_map(|(_, key)| self.agents.get(key))
    }

    pub fn agents_of_site(&self, site: &SiteId) -> Vec<Arc<AgentView>> {
        let key = |id| AgentKey { site: site.clone(), agent: AgentId::from_uuid(id) };
        let of_site = self.agents.range(key(Uuid::nil())..=key(Uuid::max()));
        of_site.map(|(_, agent)| agent.agent_view().clone()).collect()
    }

    pub fn all_nodes(&self) -> impl Iterator<Item = &ClusterNode> {
        self.nodes.all_nodes()
    }

    /// Whether the node has joined in this role and is not dead.
    pub fn node_has_role(&self, node: &NodeId, role: NodeRole) -> bool {
        self.nodes.has_role(node, role)
    }

    /// The owner and epoch of every shard that was ever assigned.
    pub fn all_placements(&self) -> impl Iterator<Item = (RoleShard, &ShardPlacement)> {
        self.placements.all_placements()
    }

    /// `None` if the shard was never assigned.
    pub fn placement_of(&self, place: RoleShard) -> Option<&ShardPlacement> {
        self.placements.placement_of(place)
    }

    fn collect_placements(&self, places: &[RoleShard]) -> Vec<(RoleShard, ShardPlacement)> {
        places.iter().filter_map(|p| Some((*p, self.placement_of(*p)?.clone()))).collect()
    }

    fn apply_action(
        &mut self,
        index: u64,
        request: RequestId,
        action: PresenceAction,
        changed_agents: &mut BTreeSet<AgentKey>,
        changed_shards: &mut Vec<RoleShard>,
    ) -> Result<(), PresenceRejection> {
        let now = self.latest_time;
        let epoch = self.epoch_at(index);
        match action {
            PresenceAction::Expire => Ok(()),
            PresenceAction::JoinNode { node, role, address, delivery_key, newest_format } => {
                self.admit_node_format(newest_format)?;
                let replaced =
                    self.nodes.join_node(&node, role, &address, delivery_key, newest_format)?;
                for dead in replaced {
                    self.disconnect_gateway(&dead, changed_agents);
                }
                Ok(())
            }
            PresenceAction::ActivateFormat { format } => self.activate_format(format),
            PresenceAction::RenewIdentity { epoch_offset } => {
                let former = self.identity.ok_or(PresenceRejection::UnknownFormat)?;
                // Epochs never fall.
                let epoch_offset = epoch_offset.max(former.epoch_offset);
                self.identity = Some(GroupIdentity::from_request(request, epoch_offset));
                changed_shards.extend(self.placements.renew_epochs(self.epoch_at(index)));
                Ok(())
            }
            #[cfg(feature = "next-format")]
            PresenceAction::NextFormat => Ok(()),
            PresenceAction::DrainNode { node } => self.nodes.mark_node_draining(&node),
            PresenceAction::RemoveNode { node } => {
                self.nodes.remove_node(&node);
                self.disconnect_gateway(&node, changed_agents);
                Ok(())
            }
            PresenceAction::AssignShards { role, shards, node } => {
                self.placements.assign_shards(role, &shards, &node, epoch, &self.nodes)?;
                changed_shards.extend(shards.into_iter().map(|shard| RoleShard { role, shard }));
                Ok(())
            }
            PresenceAction::MoveShards { role, shards, to, placed_by } => {
                let shard_move = ShardMove { to, requested_at: now, placed_by };
                changed_shards.extend(self.placements.request_shard_moves(
                    role,
                    &shards,
                    shard_move,
                    &self.nodes,
                )?);
                Ok(())
            }
            PresenceAction::ReleaseShards { role, node, shards } => {
                changed_shards.extend(self.placements.hand_over_released_shards(
                    role,
                    &node,
                    &shards,
                    epoch,
                    &self.nodes,
                ));
                Ok(())
            }
            PresenceAction::Connect { key, profile, gateway, connection } => {
                check_agent_profile(&profile)?;
                if !self.nodes.has_role(&gateway, NodeRole::Gateway) {
                    return Err(PresenceRejection::UnknownNode);
                }
                if !self.agents.contains_key(&key) {
                    if self.agents.len() >= MAX_AGENTS {
                        return Err(PresenceRejection::LimitReached);
                    }
                    self.agents
                        .insert(key.clone(), AgentPresence::new(key.clone(), profile.clone(), now));
                }
                self.change_agent(key, changed_agents, |agent| {
                    agent.add_connection(profile, gateway, connection, now)
                })?
            }
            PresenceAction::Disconnect { key, gateway, connection } => {
                self.change_agent(key, changed_agents, |agent| {
                    agent.remove_matching_connections(now, |(g, c)| {
                        *g == gateway && *c == connection
                    })
                })
            }
            PresenceAction::SetStatus { key, status, reason } => {
                self.change_agent(key, changed_agents, |agent| {
                    agent.set_status(status, reason, now)
                })?
            }
            PresenceAction::SetOnCall { key, on_call } => {
                self.change_agent(key, changed_agents, |agent| agent.set_on_call(on_call, now))?
            }
            PresenceAction::Reserve { key, conversation, weight, expires_at, queue_limit } => self
                .change_agent(key, changed_agents, |agent| {
                    agent.reserve_slots(conversation, weight, queue_limit, expires_at, now)
                })?,
            PresenceAction::Confirm { key, conversation } => {
                self.change_agent(key, changed_agents, |agent| {
                    agent.confirm_reservation(conversation, now)
                })?
            }
            PresenceAction::Release { key, conversation, wrap_up, away_after_missed } => self
                .change_agent(key, changed_agents, |agent| {
                    if let Some(away_after) = away_after_missed {
                        agent.count_missed_offer(conversation, away_after, now);
                    }
                    agent.release_slots(conversation, wrap_up, now);
                }),
            PresenceAction::RemoveSite { site } => self.erase_agents_of_site(&site, changed_agents),
        }
    }

    fn epoch_at(&self, index: u64) -> Epoch {
        let offset = self.identity.map_or(0, |identity| identity.epoch_offset);
        Epoch::new(offset.saturating_add(index))
    }

    fn erase_agents_of_site(
        &mut self,
        site: &SiteId,
        changed_agents: &mut BTreeSet<AgentKey>,
    ) -> Result<(), PresenceRejection> {
        let now = self.latest_time;
        for view in self.agents_of_site(site) {
            let key = AgentKey { site: site.clone(), agent: view.id };
            self.change_agent(key, changed_agents, |agent| agent.erase_agent(now))?;
        }
        Ok(())
    }

    fn admit_node_format(&mut self, newest_format: DataFormat) -> Result<(), PresenceRejection> {
        if newest_format < self.active_format {
            return Err(PresenceRejection::UnknownFormat);
        }
        if self.nodes.has_never_had_nodes() {
            self.active_format = newest_format;
        }
        Ok(())
    }

    fn activate_format(&mut self, format: DataFormat) -> Result<(), PresenceRejection> {
        if self.all_nodes().any(|node| node.newest_format < format) {
            return Err(PresenceRejection::UnknownFormat);
        }
        self.active_format = self.active_format.max(format);
        Ok(())
    }

    /// Changes one agent and updates its deadline in the index.
    fn change_agent<T>(
        &mut self,
        key: AgentKey,
        changed_agents: &mut BTreeSet<AgentKey>,
        apply_change: impl FnOnce(&mut AgentPresence) -> T,
    ) -> Result<T, PresenceRejection> {
        let agent = self.agents.get_mut(&key).ok_or(PresenceRejection::UnknownAgent)?;
        let before = agent.next_deadline();
        let revision = agent.agent_view().revision;
        let result = apply_change(agent);
        let after = agent.next_deadline();
        if before != after {
            if let Some(at) = before {
                self.deadlines.remove(&(at, key.clone()));
            }
            self.deadlines.extend(after.map(|at| (at, key.clone())));
        }

        // A command that changed nothing, such as a second confirmation, is not reported.
        if agent.agent_view().revision != revision {
            changed_agents.insert(key);
        }
        Ok(result)
    }

    /// Follows a clock that was set back. Every deadline keeps its remaining time.
    fn set_time_back(
        &mut self,
        now: Timestamp,
        changed_agents: &mut BTreeSet<AgentKey>,
        changed_shards: &mut Vec<RoleShard>,
    ) {
        let step = std::mem::replace(&mut self.latest_time, now).since(now);
        let keys: Vec<AgentKey> = self.agents.keys().cloned().collect();
        for key in keys {
            let result =
                self.change_agent(key, changed_agents, |agent| agent.set_time_back(step, now));
            debug_assert_eq!(result, Ok(()), "the key was read from the agents");
        }
        changed_shards.extend(self.placements.set_time_back(now));
    }

    fn apply_agent_deadlines(&mut self, changed_agents: &mut BTreeSet<AgentKey>) {
        let now = self.latest_time;
        while let Some((_, key)) = self.deadlines.first().filter(|(at, _)| *at <= now).cloned() {
            // `apply_deadlines` moves the agent's next deadline past `now`, so this loop ends.
            let result = self.change_agent(key, changed_agents, |agent| agent.apply_deadlines(now));
            debug_assert_eq!(result, Ok(()), "a deadline belongs to an agent");
        }
    }

    fn disconnect_gateway(&mut self, gateway: &NodeId, changed_agents: &mut BTreeSet<AgentKey>) {
        let now = self.latest_time;
        let is_connected =
            |agent: &AgentPresence| agent.agent_view().gateways.iter().any(|(g, _)| g == gateway);
        let keys: Vec<AgentKey> = self
            .agents
            .iter()
            .filter(|(_, a)| is_connected(a))
            .map(|(key, _)| key.clone())
            .collect();
        for key in keys {
            let result = self.change_agent(key, changed_agents, |agent| {
                agent.remove_matching_connections(now, |(g, _)| g == gateway)
            });
            debug_assert_eq!(result, Ok(()), "the key was read from the agents");
        }
    }

    fn build_reply(
        &self,
        outcome: Result<(), PresenceRejection>,
        subject: ReplySelection,
    ) -> PresenceReply {
        match (outcome, subject) {
            (Err(rejection), _) => PresenceReply::Rejected(rejection),
            (Ok(()), ReplySelection::Nothing) => PresenceReply::Done,
            (Ok(()), ReplySelection::Shards(shards)) => {
                PresenceReply::Shards(self.collect_placements(&shards))
            }
            (Ok(()), ReplySelection::Agent(key)) => match self.agents.get(&key) {
                Some(agent) => PresenceReply::Agent(agent.agent_view().clone()),
                None => PresenceReply::Done,
            },
        }
    }
}

/// The part of the state that the reply to a command contains.
enum ReplySelection {
    Nothing,
    Agent(AgentKey),
    Shards(Vec<RoleShard>),
}

fn choose_reply_content(action: &PresenceAction) -> ReplySelection {
    match action {
        #[cfg(feature = "next-format")]
        PresenceAction::NextFormat => ReplySelection::Nothing,
        PresenceAction::Expire
        | PresenceAction::ActivateFormat { .. }
        | PresenceAction::RenewIdentity { .. }
        | PresenceAction::JoinNode { .. }
        | PresenceAction::DrainNode { .. }
        | PresenceAction::RemoveNode { .. }
        | PresenceAction::RemoveSite { .. }
        | PresenceAction::Reserve { .. }
        | PresenceAction::Confirm { .. }
        | PresenceAction::Release { .. } => ReplySelection::Nothing,
        PresenceAction::AssignShards { role, shards, .. }
        | PresenceAction::MoveShards { role, shards, .. } => ReplySelection::Shards(
            shards.iter().map(|s| RoleShard { role: *role, shard: *s }).collect(),
        ),
        PresenceAction::ReleaseShards { role, shards, .. } => ReplySelection::Shards(
            shards.iter().map(|(s, _)| RoleShard { role: *role, shard: *s }).collect(),
        ),
        PresenceAction::Connect { key, .. }
        | PresenceAction::Disconnect { key, .. }
        | PresenceAction::SetStatus { key, .. }
        | PresenceAction::SetOnCall { key, .. } => ReplySelection::Agent(key.clone()),
    }
}

impl From<StoredPresenceState> for PresenceState {
    fn from(stored: StoredPresenceState) -> Self {
        let agents: BTreeMap<AgentKey, AgentPresence> =
            stored.agents.into_iter().map(|agent| (agent.agent_key(), agent)).collect();
        let deadlines = agents
            .iter()
            .filter_map(|(key, agent)| Some((agent.next_deadline()?, key.clone())))
            .collect();
        Self {
            latest_time: stored.latest_time,
            agents,
            deadlines,
            nodes: ClusterNodes::from_nodes(stored.nodes, stored.former_nodes),
            placements: PlacementTable::from_placements(stored.placements),
            requests: stored.requests,
            active_format: stored.active_format,
            identity: stored.identity,
        }
    }
}

impl From<PresenceState> for StoredPresenceState {
    fn from(state: PresenceState) -> Self {
        Self {
            latest_time: state.latest_time,
            agents: state.agents.into_values().collect(),
            nodes: state.nodes.all_nodes().cloned().collect(),
            former_nodes: state.nodes.former_nodes().clone(),
            placements: state
                .placements
                .all_placements()
                .map(|(place, p)| (place, p.clone()))
                .collect(),
            requests: state.requests,
            active_format: state.active_format,
            identity: state.identity,
        }
    }
}
