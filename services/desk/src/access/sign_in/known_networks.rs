//! Remembers the networks from which each account has signed in. The audit log is the lasting
//! record: a process reads it when an account is throttled, to learn of sign-ins before its start
//! and through other processes.

use crate::access::sign_in::throttle::typed_account_name;
use crate::shared::store::DeskStore;
use frontdesk_core::limits::Network;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::access::audit::{AuditAction, AuditQuery, MAX_PAGE_ENTRIES};
use frontdesk_desk_core::sites::configuration::AgentAccount;
use frontdesk_desk_store::desk::DeskStoreError;
use parking_lot::Mutex;
use std::collections::HashMap;
use std::net::IpAddr;

/// Each network has its own allowance of wrong passwords, so this also limits guessing.
const MAX_NETWORKS_PER_ACCOUNT: usize = 8;
/// Older sign-ins are not read from the audit log.
const MAX_RESTORED_SIGN_IN_AGE: Millis = Millis::from_mins(30 * 24 * 60);

/// Contains only existing accounts. The latest network comes first.
#[derive(Debug, Default)]
pub(crate) struct KnownNetworks(Mutex<HashMap<String, Vec<Network>>>);

impl KnownNetworks {
    /// The network of the address, if the account has signed in from it.
    pub(crate) fn find_known_network(&self, account_name: &str, address: &str) -> Option<Network> {
        let network = parse_network(address)?;
        self.0.lock().get(account_name)?.contains(&network).then_some(network)
    }

    pub(crate) fn remember_sign_in(&self, account: &AgentAccount, address: &str) {
        let Some(network) = parse_network(address) else { return };
        let account_name = typed_account_name(account.site.as_str(), &account.email);
        let mut accounts = self.0.lock();
        let networks = accounts.entry(account_name).or_default();
        networks.retain(|known| *known != network);
        networks.insert(0, network);
        networks.truncate(MAX_NETWORKS_PER_ACCOUNT);
    }

    pub(crate) async fn restore_from_audit_log(
        &self,
        store: &DeskStore,
        account: &AgentAccount,
        now: Timestamp,
    ) -> Result<(), DeskStoreError> {
        let from = now.as_millis().saturating_sub(MAX_RESTORED_SIGN_IN_AGE.get());
        let query = AuditQuery {
            from: Some(Timestamp::from_millis(from)),
            action: Some(AuditAction::SIGN_IN),
            subject: Some(account.id.to_string()),
            limit: MAX_PAGE_ENTRIES,
            ..AuditQuery::query_for_site(account.site.clone())
        };
        for sign_in in store.list_audit_entries(query).await?.iter().rev() {
            self.remember_sign_in(account, &sign_in.author.network_address);
        }
        Ok(())
    }
}

fn parse_network(address: &str) -> Option<Network> {
    address.parse::<IpAddr>().ok().map(Network::from)
}
