//! The table of live connections. For each it holds the key that signed its token, the
//! generation of its account, and its API key. A connection ends when one is no longer accepted.

use crate::identity::session_basis::ConnectionCredentials;
use crate::identity::tokens::TokenIssuer;
use crate::live::frames::outbox::Outbox;
use crate::live::metrics::TransportKind;
use frontdesk_core::ids::{AgentId, ConnectionId, SiteId};
use frontdesk_core::principal::ReadableQueues;
use frontdesk_desk_core::access::identity::sign_in_settings::ApiKeyId;
use frontdesk_desk_rpc::sign_in::TokenRevocations;
use frontdesk_proto::client_errors::CloseCode;
use parking_lot::Mutex;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// The limits that a connection's caller has had since the Hello.
pub(crate) struct ConnectionLimits {
    pub(crate) site: SiteId,
    pub(crate) agent: AgentId,
    pub(crate) queues: ReadableQueues,
    pub(crate) outbox: Arc<Outbox>,
}

/// A connection as shown to operators.
pub(crate) struct ConnectionStatus {
    pub(crate) connection: ConnectionId,
    pub(crate) transport: TransportKind,
    /// `None` before the Hello, then whether it belongs to staff.
    pub(crate) is_staff: Option<bool>,
    pub(crate) connected_at: Instant,
    pub(crate) outbox: Arc<Outbox>,
}

struct ConnectionEntry {
    outbox: Arc<Outbox>,
    transport: TransportKind,
    connected_at: Instant,
    credentials: Option<ConnectionCredentials>,
}

#[derive(Default)]
pub(crate) struct ConnectionTable(Mutex<HashMap<ConnectionId, ConnectionEntry>>);

impl ConnectionTable {
    /// Adds a connection before its Hello.
    pub(crate) fn add_connection(
        &self,
        connection: ConnectionId,
        transport: TransportKind,
        outbox: &Arc<Outbox>,
    ) {
        let outbox = outbox.clone();
        let connected_at = Instant::now();
        let entry = ConnectionEntry { outbox, transport, connected_at, credentials: None };
        self.0.lock().insert(connection, entry);
    }

    /// Sets the credentials after the Hello or with a new token. Ends the connection if the key was
    /// removed after the token had been verified, because nothing else would.
    pub(crate) fn set_credentials(
        &self,
        connection: ConnectionId,
        credentials: ConnectionCredentials,
        token_issuer: &TokenIssuer,
    ) {
        if let Some(entry) = self.0.lock().get_mut(&connection) {
            if !token_issuer.accepts_key(&credentials.kid) {
                entry.outbox.request_close(CloseCode::TokenRejected);
            }
            entry.credentials = Some(credentials);
        }
    }

    /// The credentials; `None` before the Hello.
    pub(crate) fn credentials_of(&self, connection: ConnectionId) -> Option<ConnectionCredentials> {
        self.0.lock().get(&connection).and_then(|entry| entry.credentials.clone())
    }

    pub(crate) fn remove_connection(&self, connection: ConnectionId) {
        self.0.lock().remove(&connection);
    }

    pub(crate) fn outboxes(&self) -> Vec<Arc<Outbox>> {
        self.0.lock().values().map(|entry| entry.outbox.clone()).collect()
    }

    /// All connections, for operators.
    pub(crate) fn connection_statuses(&self) -> Vec<ConnectionStatus> {
        let to_status = |(connection, entry): (&ConnectionId, &ConnectionEntry)| ConnectionStatus {
            connection: *connection,
            transport: entry.transport,
            is_staff: entry.credentials.as_ref().map(|credentials| credentials.account.is_some()),
            connected_at: entry.connected_at,
            outbox: entry.outbox.clone(),
        };
        self.0.lock().iter().map(to_status).collect()
    }

    pub(crate) fn connected_sites(&self, is_wanted: impl Fn(&SiteId) -> bool) -> Vec<SiteId> {
        let entries = self.0.lock();
        let sites = entries.values().filter_map(|entry| Some(&entry.credentials.as_ref()?.site));
        let sites = BTreeSet::from_iter(sites.filter(|site| is_wanted(site)));
        sites.into_iter().cloned().collect()
    }

    pub(crate) fn close_site(&self, site: &SiteId) {
        self.close_if(CloseCode::TokenRejected, |credentials| credentials.site == *site);
    }

    /// Sites with staff connected here.
    pub(crate) fn sites_with_staff(&self) -> BTreeSet<SiteId> {
        let entries = self.0.lock();
        let accounts =
            entries.values().filter_map(|entry| entry.credentials.as_ref()?.account.as_ref());
        accounts.map(|account| account.0.clone()).collect()
    }

    /// The connections whose limits can change with the settings.
    pub(crate) fn list_connection_limits(&self) -> Vec<ConnectionLimits> {
        let to_limits = |entry: &ConnectionEntry| {
            let credentials = entry.credentials.as_ref()?;
            let (agent, queues) = credentials.queue_limit.as_deref()?.clone();
            let site = credentials.site.clone();
            Some(ConnectionLimits { site, agent, queues, outbox: entry.outbox.clone() })
        };
        self.0.lock().values().filter_map(to_limits).collect()
    }

    /// Ends connections whose key is no longer accepted.
    pub(crate) fn close_unless_key_accepted(&self, accepts_key: impl Fn(&str) -> bool) {
        self.close_if(CloseCode::TokenRejected, |credentials| !accepts_key(&credentials.kid));
    }

    fn close_if(&self, code: CloseCode, has_ended: impl Fn(&ConnectionCredentials) -> bool) {
        for entry in self.0.lock().values() {
            if entry.credentials.as_ref().is_some_and(&has_ended) {
                entry.outbox.request_close(code);
            }
        }
    }

    /// Ends connections of a site whose account has a newer generation, or whose sign-in has ended.
    pub(crate) fn close_signed_out_accounts(
        &self,
        site: &SiteId,
        revocations: &BTreeMap<AgentId, TokenRevocations>,
    ) {
        self.close_if(CloseCode::SignedOut, |credentials| {
            let Some(account) = &credentials.account else { return false };
            let (account_site, agent, generation, sign_in) = &**account;
            revocations.get(agent).filter(|_| account_site == site).is_some_and(|now| {
                now.generation > *generation || sign_in.is_some_and(|id| now.sign_ins.has_ended(id))
            })
        });
    }

    /// Sites with a bot that is connected here with an API key.
    pub(crate) fn sites_with_api_keys(&self) -> BTreeSet<SiteId> {
        let entries = self.0.lock();
        let keys =
            entries.values().filter_map(|entry| entry.credentials.as_ref()?.site_and_api_key());
        keys.map(|(site, _)| site.clone()).collect()
    }

    pub(crate) fn close_revoked_api_keys(
        &self,
        site: &SiteId,
        is_revoked: impl Fn(ApiKeyId) -> bool,
    ) {
        self.close_if(CloseCode::SignedOut, |credentials| {
            let key = credentials.site_and_api_key();
            key.is_some_and(|(key_site, id)| key_site == site && is_revoked(id))
        });
    }
}

/// How long a person stays present after a request. It covers the pause after a rejection.
pub(crate) const POLLER_LINGER: Duration = Duration::from_secs(10);

#[cfg(test)]
mod tests {
    use super::*;
    use crate::live::frames::codec::WireFormat;
    use crate::testing::{demo_site, test_token_key};
    use uuid::Uuid;

    #[test]
    fn token_of_removed_key_ends_the_connection() {
        let table = ConnectionTable::default();
        let outbox = Arc::new(Outbox::new(WireFormat::Protobuf));
        let connection = ConnectionId::from_uuid(Uuid::now_v7());
        table.add_connection(connection, TransportKind::Grpc, &outbox);
        let token_issuer = TokenIssuer::new(&[test_token_key()]).unwrap();
        for (kid, close_code) in
            [(test_token_key().kid, None), ("removed".into(), Some(CloseCode::TokenRejected))]
        {
            let credentials = ConnectionCredentials {
                site: demo_site(),
                kid: kid.into(),
                account: None,
                api_key: None,
                queue_limit: None,
            };
            table.set_credentials(connection, credentials, &token_issuer);
            assert_eq!(outbox.close_code(), close_code);
        }
    }
}
