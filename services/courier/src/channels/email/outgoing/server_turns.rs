//! Gives each SMTP server of a site its own connections. An email must never wait for a server
//! that it does not use.

use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::channels::email::mailbox::MailboxConnection;
use parking_lot::Mutex;
use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::{Instant, timeout};

/// Microsoft 365 allows no more.
const CONNECTIONS_PER_MAILBOX: usize = 3;
/// After this wait, an email gives way to others, and is planned again with fresh facts.
const TURN_PATIENCE: Duration = Duration::from_secs(5);

/// `None` stands for the operator's server.
type ServerKey = (SiteId, Option<EmailAddress>);

struct ServerLine {
    connections: Arc<Semaphore>,
    last_turn_at: Instant,
}

pub(super) struct ServerTurns {
    operator_connections: usize,
    /// Only the servers that are in use.
    lines: Mutex<HashMap<ServerKey, ServerLine>>,
}

fn to_server_key(site: &SiteId, mailbox: Option<&MailboxConnection>) -> ServerKey {
    (site.clone(), mailbox.map(|mailbox| mailbox.address.clone()))
}

impl ServerTurns {
    pub(super) fn new(operator_connections: usize) -> Self {
        Self { operator_connections, lines: Mutex::default() }
    }

    /// Whether all connections have been busy with the same emails for a while.
    pub(super) fn is_stalled(&self, site: &SiteId, mailbox: Option<&MailboxConnection>) -> bool {
        self.lines.lock().get(&to_server_key(site, mailbox)).is_some_and(|line| {
            line.connections.available_permits() == 0
                && line.last_turn_at.elapsed() >= TURN_PATIENCE
        })
    }

    /// `None` if the server stays busy.
    pub(super) async fn wait_for_turn(
        &self,
        site: &SiteId,
        mailbox: Option<&MailboxConnection>,
    ) -> Option<OwnedSemaphorePermit> {
        let key = to_server_key(site, mailbox);
        let connections = self.find_connections(&key);
        let turn = timeout(TURN_PATIENCE, connections.acquire_owned()).await.ok()?.ok()?;
        self.lines.lock().entry(key).and_modify(|line| line.last_turn_at = Instant::now());
        Some(turn)
    }

    fn find_connections(&self, key: &ServerKey) -> Arc<Semaphore> {
        let count =
            if key.1.is_some() { CONNECTIONS_PER_MAILBOX } else { self.operator_connections };
        let new_line = || ServerLine {
            connections: Arc::new(Semaphore::new(count)),
            last_turn_at: Instant::now(),
        };

        let mut lines = self.lines.lock();
        lines.retain(|_, line| Arc::strong_count(&line.connections) > 1);
        lines.entry(key.clone()).or_insert_with(new_line).connections.clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn server_is_stalled_only_while_no_connection_ends() {
        let turns = ServerTurns::new(1);
        let [site, other]: [SiteId; 2] = ["shop", "other"].map(|name| name.parse().unwrap());
        let hanging = turns.wait_for_turn(&site, None).await.unwrap();
        assert!(!turns.is_stalled(&site, None));

        assert!(turns.wait_for_turn(&site, None).await.is_none());
        assert!(turns.is_stalled(&site, None));
        assert!(turns.wait_for_turn(&other, None).await.is_some());

        drop(hanging);
        assert!(!turns.is_stalled(&site, None));
    }
}
