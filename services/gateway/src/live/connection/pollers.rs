//! Keeps people present who receive over HTTP, also between two of their requests.
//!
//! A visitor's finished request keeps following its conversations for a while. All polls of an
//! agent share one stand-in connection, so that presence hears nothing of a single poll. A request
//! never depends on an entry here: on another gateway it creates a new one.

use crate::live::agents::agent_profiles::register_agent_again;
use crate::live::client::ConnectedClient;
use crate::live::client::stand_in::AgentStandIn;
use crate::live::connection_table::POLLER_LINGER;
use crate::live::state::LiveState;
use frontdesk_core::ids::{AgentId, SiteId};
use frontdesk_core::principal::Principal;
use frontdesk_presence_core::AgentProfile;
use frontdesk_proto::client_errors::CloseCode;
use parking_lot::Mutex;
use std::collections::HashMap;
use std::sync::Arc;
use tokio::time::{Instant, sleep_until};
use uuid::Uuid;

type PollerKey = (SiteId, Uuid);

enum KeptConnection {
    Visitor { _client: Arc<ConnectedClient> },
    Agent(Arc<AgentStandIn>),
}

struct PollerEntry {
    connection: KeptConnection,
    expires_at: Instant,
}

/// Has at most one entry for each person.
#[derive(Default)]
pub(crate) struct PollerTable(Mutex<HashMap<PollerKey, PollerEntry>>);

impl PollerTable {
    /// Called at the end of a poll or stream.
    pub(crate) fn keep_present(self: &Arc<Self>, client: &Arc<ConnectedClient>) {
        let connection = match client.stand_in.get() {
            Some(stand_in) => KeptConnection::Agent(stand_in.clone()),
            None if client.reader.is_visitor() => {
                KeptConnection::Visitor { _client: client.clone() }
            }
            // An agent's stream is a connection of its own, and presence has a grace period.
            None => return,
        };
        // A closed outbox drops all frames.
        client.reader.outbox.request_close(CloseCode::ClientSilent);
        insert_poller(self, &mut self.0.lock(), &client.shared, client.principal(), connection);
    }

    /// The stand-in for an agent's poll. Only the first poll registers it with presence.
    pub(crate) async fn find_or_register_stand_in(
        self: &Arc<Self>,
        client: &ConnectedClient,
        agent: AgentId,
        profile: &AgentProfile,
    ) -> Arc<AgentStandIn> {
        let shared = &client.shared;
        let principal = client.principal();
        let stand_in = {
            let mut entries = self.0.lock();
            let entry = entries.get(&(principal.site.clone(), principal.id));
            if let Some(KeptConnection::Agent(stand_in)) = entry.map(|entry| &entry.connection) {
                return stand_in.clone();
            }
            let stand_in =
                Arc::new(AgentStandIn::new(shared.clone(), principal.clone(), agent, profile));
            insert_poller(
                self,
                &mut entries,
                shared,
                principal,
                KeptConnection::Agent(stand_in.clone()),
            );
            stand_in
        };

        if let Err(error) = register_agent_again(shared, &stand_in.reader, agent, profile).await {
            tracing::warn!(
                event = "gateway.agent_connect_failed",
                %error,
                "failed to report polling agent to presence, retrying"
            );
        }
        stand_in
    }

    /// When the entry must be checked again; `None` if it has expired and is removed.
    fn remove_if_expired(&self, key: &PollerKey) -> Option<Instant> {
        let mut entries = self.0.lock();
        let now = Instant::now();
        let entry = entries.get(key)?;
        match &entry.connection {
            _ if now < entry.expires_at => Some(entry.expires_at),
            // Each running poll has a reference.
            KeptConnection::Agent(stand_in) if Arc::strong_count(stand_in) > 1 => {
                Some(now + POLLER_LINGER)
            }
            KeptConnection::Agent(_) | KeptConnection::Visitor { .. } => {
                entries.remove(key);
                None
            }
        }
    }
}

fn insert_poller(
    table: &Arc<PollerTable>,
    entries: &mut HashMap<PollerKey, PollerEntry>,
    shared: &Arc<LiveState>,
    principal: &Principal,
    connection: KeptConnection,
) {
    let key = (principal.site.clone(), principal.id);
    let entry = PollerEntry { connection, expires_at: Instant::now() + POLLER_LINGER };
    if entries.insert(key.clone(), entry).is_none() {
        // The task ends with the entry or when the gateway stops.
        shared.tasks.spawn("gateway.poller", expire_poller(table.clone(), shared.clone(), key));
    }
}

async fn expire_poller(table: Arc<PollerTable>, shared: Arc<LiveState>, key: PollerKey) {
    while let Some(check_at) = table.remove_if_expired(&key) {
        if shared.stopping.run_until_cancelled(sleep_until(check_at)).await.is_none() {
            table.0.lock().remove(&key);
            return;
        }
    }
}
