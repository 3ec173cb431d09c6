//! Maps agents to their connections.

use super::FanOutResult;
use super::reader_connection::ReaderConnection;
use crate::live::frames::codec::SharedPushEncoder;
use crate::live::frames::outbox::{FollowSignal, FrameDurability, PushOutcome};
use frontdesk_core::ids::{AgentId, ConversationId, SiteId};
use frontdesk_presence_core::AgentProfile;
use frontdesk_telemetry::traces;
use parking_lot::Mutex;
use std::collections::HashMap;
use std::sync::Arc;

type SiteAgentKey = (SiteId, AgentId);

#[derive(Clone)]
pub(crate) struct AgentConnection {
    pub(crate) reader: Arc<ReaderConnection>,
    /// The agent's profile from `desk`.
    pub(crate) profile: AgentProfile,
    /// Whether presence may lack this connection or its profile. Not set after a Hello, which
    /// repeats its own call.
    pub(crate) needs_registration: bool,
    /// Presence knows the stand-in of a poll, and never the poll itself.
    is_poll: bool,
}

/// All connections of agents, by agent.
#[derive(Default)]
pub(crate) struct AgentConnections {
    connections_by_agent: Mutex<HashMap<SiteAgentKey, Vec<AgentConnection>>>,
}

impl AgentConnections {
    /// Adds an agent's connection. Does nothing for a visitor's.
    pub(crate) fn add_agent_connection(
        &self,
        reader: &Arc<ReaderConnection>,
        profile: &AgentProfile,
    ) {
        self.insert_connection(reader, profile, false);
    }

    pub(crate) fn add_agent_poll(&self, reader: &Arc<ReaderConnection>, profile: &AgentProfile) {
        self.insert_connection(reader, profile, true);
    }

    fn insert_connection(
        &self,
        reader: &Arc<ReaderConnection>,
        profile: &AgentProfile,
        is_poll: bool,
    ) {
        if let Some(agent) = reader.principal.agent_id() {
            let key = (reader.principal.site.clone(), agent);
            let connected = AgentConnection {
                reader: reader.clone(),
                profile: profile.clone(),
                needs_registration: false,
                is_poll,
            };
            self.connections_by_agent.lock().entry(key).or_default().push(connected);
        }
    }

    /// Replaces the agent's profile. Returns whether the connection still exists.
    pub(crate) fn set_agent_profile(
        &self,
        reader: &ReaderConnection,
        profile: &AgentProfile,
        needs_registration: bool,
    ) -> bool {
        let Some(agent) = reader.principal.agent_id() else { return false };
        let mut connections_by_agent = self.connections_by_agent.lock();
        let connections = connections_by_agent.get_mut(&(reader.principal.site.clone(), agent));
        let mut connections = connections.into_iter().flatten();
        let found = connections.find(|c| c.reader.connection_id == reader.connection_id);
        let Some(connected) = found else { return false };
        connected.profile = profile.clone();
        connected.needs_registration = needs_registration;
        true
    }

    /// The connections that presence must know.
    pub(crate) fn list_agent_connections(&self) -> Vec<AgentConnection> {
        self.connections_by_agent
            .lock()
            .values()
            .flatten()
            .filter(|c| !c.is_poll)
            .cloned()
            .collect()
    }

    pub(crate) fn remove_agent_connection(&self, reader: &ReaderConnection) {
        let Some(agent) = reader.principal.agent_id() else {
            return;
        };
        let key = (reader.principal.site.clone(), agent);
        let mut connections_by_agent = self.connections_by_agent.lock();
        if let Some(readers) = connections_by_agent.get_mut(&key) {
            readers.retain(|c| c.reader.connection_id != reader.connection_id);
            if readers.is_empty() {
                connections_by_agent.remove(&key);
            }
        }
    }

    /// Sends an encoded frame, which may be empty, to all connections of an agent. They also start
    /// to follow `assigned_conversation`.
    pub(crate) fn notify_local_agent_connections(
        &self,
        site: &SiteId,
        agent: AgentId,
        frame: &[u8],
        assigned_conversation: Option<ConversationId>,
    ) -> FanOutResult {
        let mut result = FanOutResult::default();
        let connections_by_agent = self.connections_by_agent.lock();
        let Some(readers) = connections_by_agent.get(&(site.clone(), agent)) else {
            return result;
        };

        let mut shared = SharedPushEncoder::new(frame);
        for AgentConnection { reader, .. } in readers {
            if !frame.is_empty() {
                match shared.get_or_encode_push(reader.outbox.format()) {
                    Some(encoded_frame) => {
                        if let Some(trace) = traces::current_trace_context() {
                            reader.trace_next_delivery(trace);
                        }
                        let queued =
                            reader.outbox.push_frame(encoded_frame, FrameDurability::Durable)
                                == PushOutcome::Queued;
                        result.queued_count += u64::from(queued);
                    }
                    None => result.is_undecodable = true,
                }
            }
            if let Some(id) = assigned_conversation {
                reader.outbox.signal_connection_task(FollowSignal::FollowConversation(id));
            }
        }
        result
    }

    /// The agents that are connected to this gateway.
    pub(crate) fn connected_agents(&self) -> Vec<SiteAgentKey> {
        self.connections_by_agent.lock().keys().cloned().collect()
    }

    pub(crate) fn is_agent_connected(&self, site: &SiteId, agent: AgentId) -> bool {
        self.connections_by_agent.lock().contains_key(&(site.clone(), agent))
    }
}
