//! The `[cluster]` settings. All processes can share one file; flags select the process.

use frontdesk_rpc::tls::{TlsError, TlsFiles, TlsIdentity};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;

/// A founder of the presence group.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct VoterSettings {
    /// An id must never be reused for another voter.
    #[schemars(range(min = 1, max = 999))]
    pub(crate) id: u64,
    /// The name with which the `presence` process or the node starts.
    pub(crate) name: String,
    /// `host:port` of its internal listener.
    pub(crate) address: String,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct ClusterSettingsSection {
    /// Unique in the cluster: `[a-z0-9-]`, at most 51 bytes. `--name` overrides it.
    pub(crate) name: String,
    /// The address for the other processes. `--internal-listen` overrides it.
    pub(crate) listen: SocketAddr,
    /// `host:port` that other processes use, if it differs from `listen`. `--advertise` overrides
    /// it. A process that is listed in `voters` uses its address there by default.
    pub(crate) advertise: String,
    /// Plain HTTP for `/livez`, `/readyz`, `/metrics` and the debug pages. `--health-listen`
    /// overrides it. Without it, a process of a cluster serves none of them, and `frontdesk dev`
    /// uses a free loopback port.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) health_listen: Option<SocketAddr>,
    /// The `presence` processes or nodes that vote at the first start: 1, 3 or 5. Do not change them
    /// later.
    pub(crate) voters: Vec<VoterSettings>,
    /// A `presence` process or a node that is no voter adds itself to the group when it starts.
    pub(crate) auto_join: bool,
    /// How long a stop waits for other processes to take over this one's shards.
    #[schemars(range(min = 1, max = 600))]
    pub(crate) drain_seconds: u64,
    /// A process without heartbeats for this many seconds counts as dead.
    #[schemars(range(min = 1, max = 60))]
    pub(crate) node_ttl_seconds: u64,
    /// Certificates for connections between processes. Without them anybody who can reach the
    /// internal port has full access.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) tls: Option<TlsFiles>,
    /// Lets a process start without `tls` although other machines can reach `listen`. Set it only
    /// if something else, such as a service mesh, keeps everybody else away from that port.
    pub(crate) allow_without_tls: bool,
}

impl Default for ClusterSettingsSection {
    fn default() -> Self {
        Self {
            name: String::new(),
            listen: SocketAddr::from((Ipv4Addr::LOCALHOST, 7100)),
            advertise: String::new(),
            health_listen: None,
            voters: Vec::new(),
            auto_join: false,
            drain_seconds: 15,
            node_ttl_seconds: 3,
            tls: None,
            allow_without_tls: false,
        }
    }
}

impl ClusterSettingsSection {
    /// The internal port has no other check than its certificates. A private address is not enough,
    /// because every machine of that network could then read the data of all sites.
    pub(crate) fn check_port_is_protected(&self) -> Result<(), String> {
        let is_local = self.listen.ip().to_canonical().is_loopback();
        if is_local || self.tls.is_some() || self.allow_without_tls {
            return Ok(());
        }
        Err(format!(
            "anybody who reaches the internal port {} would have full access: set cluster.tls \
             (`frontdesk cluster certificates` creates the files), or set \
             cluster.allow_without_tls = true if something else protects the port",
            self.listen
        ))
    }

    /// The address that other processes use. `listen_address` is the listener's actual address.
    pub(crate) fn advertised_address(&self, listen_address: SocketAddr) -> Arc<str> {
        if !self.advertise.is_empty() {
            return Arc::from(self.advertise.as_str());
        }
        match self.own_founder_entry() {
            Some(founder) => Arc::from(founder.address.as_str()),
            None => Arc::from(listen_address.to_string()),
        }
    }

    pub(crate) fn own_founder_entry(&self) -> Option<&VoterSettings> {
        self.voters.iter().find(|voter| voter.name == self.name)
    }

    pub(crate) fn voter_addresses(&self) -> Vec<Arc<str>> {
        self.voters.iter().map(|voter| Arc::from(voter.address.as_str())).collect()
    }
}

/// `None` if no certificates are configured for connections between processes.
pub(crate) fn load_cluster_tls(
    section: &ClusterSettingsSection,
) -> Result<Option<TlsIdentity>, TlsError> {
    let Some(files) = section.tls.clone() else { return Ok(None) };
    if files.ca.is_none() {
        return Err(TlsError::NoAuthority);
    }
    TlsIdentity::load_certificates(files).map(Some)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reachable_internal_port_needs_tls_or_an_explicit_setting() {
        let is_accepted = |listen: &str, rest: &str| {
            let text = format!("listen = '{listen}:7100'\n{rest}");
            let section: ClusterSettingsSection = toml::from_str(&text).unwrap();
            section.check_port_is_protected().is_ok()
        };

        assert!(is_accepted("127.0.0.2", "") && is_accepted("[::1]", ""));
        for listen in ["0.0.0.0", "[::]", "10.0.0.1", "203.0.113.7"] {
            assert!(!is_accepted(listen, ""), "{listen}");
            assert!(is_accepted(listen, "allow_without_tls = true"), "{listen}");
            assert!(is_accepted(listen, "tls = { cert = 'c', key = 'k', ca = 'a' }"), "{listen}");
        }
    }
}
