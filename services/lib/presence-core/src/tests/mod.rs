//! Tests of presence: single rules, and invariants over random logs.

mod agents;
mod formats;
mod placement;
mod properties;
mod queue_limits;
mod role_spreading;

use super::*;
use frontdesk_core::format::DataFormat;
use frontdesk_core::ids::{AgentId, ConnectionId, ConversationId, NodeId};
use frontdesk_core::time::{Millis, Timestamp};
use std::sync::Arc;
use uuid::Uuid;

const START: u64 = 1_000_000;

fn at(millis: u64) -> Timestamp {
    Timestamp::from_millis(START + millis)
}

fn agent_key(n: u128) -> AgentKey {
    AgentKey {
        site: "acme".parse().expect("a slug"),
        agent: AgentId::from_uuid(Uuid::from_u128(n + 1)),
    }
}

fn conversation_id(n: u128) -> ConversationId {
    ConversationId::from_uuid(Uuid::from_u128(n + 1))
}

fn connection_id(n: u128) -> ConnectionId {
    ConnectionId::from_uuid(Uuid::from_u128(n + 1))
}

fn gateway_id(name: &str, incarnation: u64) -> NodeId {
    build_node_id(name, incarnation).expect("a slug")
}

fn agent_profile(capacity: u32) -> AgentProfile {
    AgentProfile { name: Arc::from("Ann"), capacity, ..AgentProfile::default() }
}

fn join_action(node: NodeId, role: NodeRole) -> PresenceAction {
    PresenceAction::JoinNode {
        node,
        role,
        address: "".into(),
        delivery_key: None,
        newest_format: DataFormat::NEWEST,
    }
}

/// A state with a log that numbers its entries.
#[derive(Default)]
struct PresenceLogFixture {
    state: PresenceState,
    index: u64,
}

impl PresenceLogFixture {
    fn apply_action(&mut self, millis: u64, action: PresenceAction) -> AppliedPresenceCommand {
        let request = RequestId::from_uuid(Uuid::from_u128(u128::from(self.index) + 1));
        self.index += 1;
        self.state
            .apply_command(self.index, PresenceCommand { request, proposed_at: at(millis), action })
    }

    /// An online agent with this capacity and one connection to `gw`.
    fn with_online_agent(capacity: u32) -> Self {
        let mut log = Self::default();
        log.apply_action(0, join_action(gateway_id("gw", 1), NodeRole::Gateway));
        log.connect_agent(0, capacity, 0);
        log.status(0, AgentStatus::Online);
        log
    }

    fn connect_agent(&mut self, millis: u64, capacity: u32, link: u128) -> AppliedPresenceCommand {
        let key = agent_key(0);
        let gateway = gateway_id("gw", 1);
        let connection = connection_id(link);
        let profile = agent_profile(capacity);
        self.apply_action(millis, PresenceAction::Connect { key, profile, gateway, connection })
    }

    fn disconnect_agent(&mut self, millis: u64, link: u128) -> AppliedPresenceCommand {
        let key = agent_key(0);
        let gateway = gateway_id("gw", 1);
        let connection = connection_id(link);
        self.apply_action(millis, PresenceAction::Disconnect { key, gateway, connection })
    }

    fn status(&mut self, millis: u64, status: AgentStatus) -> AppliedPresenceCommand {
        let reason = Arc::from("");
        self.apply_action(millis, PresenceAction::SetStatus { key: agent_key(0), status, reason })
    }

    fn reserve_slots(&mut self, millis: u64, n: u128, weight: u32, until: u64) -> PresenceReply {
        let key = agent_key(0);
        let conversation = conversation_id(n);
        let expires_at = at(until);
        self.apply_action(
            millis,
            PresenceAction::Reserve { key, conversation, weight, expires_at, queue_limit: None },
        )
        .reply
    }

    fn confirm_reservation(&mut self, millis: u64, n: u128) -> PresenceReply {
        let key = agent_key(0);
        let conversation = conversation_id(n);
        self.apply_action(millis, PresenceAction::Confirm { key, conversation }).reply
    }

    fn release_slots(&mut self, millis: u64, n: u128, wrap_up: Millis) -> PresenceReply {
        let key = agent_key(0);
        let conversation = conversation_id(n);
        self.apply_action(
            millis,
            PresenceAction::Release { key, conversation, wrap_up, away_after_missed: None },
        )
        .reply
    }

    fn expire_agents(&mut self, millis: u64) -> AppliedPresenceCommand {
        self.apply_action(millis, PresenceAction::Expire)
    }

    fn agent_view(&self) -> &AgentView {
        self.state.find_agent(&agent_key(0)).expect("the agent has connected")
    }
}
