//! Represents an agent who polls, so that presence hears nothing of a single poll.

use super::recorded_accesses::RecordedAccesses;
use crate::live::agents::agent_profiles::remove_closed_connection;
use crate::live::frames::codec::WireFormat;
use crate::live::frames::outbox::Outbox;
use crate::live::registry::ReaderConnection;
use crate::live::state::LiveState;
use frontdesk_core::ids::{AgentId, ConnectionId};
use frontdesk_core::principal::Principal;
use frontdesk_presence_core::AgentProfile;
use frontdesk_proto::client_errors::CloseCode;
use std::sync::Arc;
use uuid::Uuid;

/// The one connection that presence knows of an agent who polls this gateway.
pub(crate) struct AgentStandIn {
    pub(crate) shared: Arc<LiveState>,
    pub(crate) reader: Arc<ReaderConnection>,
    agent: AgentId,
    /// Shared by the polls, so that not each of them writes to the audit log.
    pub(crate) recorded_accesses: RecordedAccesses,
}

impl AgentStandIn {
    pub(crate) fn new(
        shared: Arc<LiveState>,
        principal: Principal,
        agent: AgentId,
        profile: &AgentProfile,
    ) -> Self {
        let outbox = Arc::new(Outbox::new(WireFormat::Json));
        outbox.request_close(CloseCode::ClientSilent);
        let id = ConnectionId::from_uuid(Uuid::now_v7());
        let reader = Arc::new(ReaderConnection::new(id, principal, outbox));
        shared.registry.agent_connections.add_agent_connection(&reader, profile);
        Self { shared, reader, agent, recorded_accesses: RecordedAccesses::default() }
    }
}

impl Drop for AgentStandIn {
    fn drop(&mut self) {
        self.shared.registry.agent_connections.remove_agent_connection(&self.reader);
        let shared = self.shared.clone();
        let reader = self.reader.clone();
        let agent = self.agent;
        // The task ends when presence has answered or the gateway stops.
        self.shared.tasks.spawn("gateway.agent_disconnect", async move {
            remove_closed_connection(&shared, &reader, agent).await;
        });
    }
}
