//! The private servers that the operator opens to sites.
//!
//! A site chooses many addresses itself, and can read what some of them answer: a crawl even
//! publishes it. If the operator could only open a whole address, allowing a local model would also
//! open every other port of that machine to the crawler of every site. So an entry names a host, a
//! port and the purposes, and a request must match all three, and the site if the entry has one.

use super::network_range::{InvalidNetworkRange, NetworkRange};
use frontdesk_core::ids::SiteId;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::net::IpAddr;
use std::str::FromStr;
use url::Host;

/// A server without a public address that sites may reach.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PrivateEndpoint {
    /// A name such as `models.internal`, an address, or a range such as `10.20.0.0/16`.
    #[schemars(with = "String")]
    pub host: PrivateHost,
    /// The server's port. 0 opens every port of the host.
    pub port: u16,
    /// The features that may connect to it.
    pub purposes: Vec<OutboundPurpose>,
    /// The only site that may reach it. All sites if absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub site: Option<SiteId>,
}

/// The feature for which a site connects to a server. `webhooks` includes cards and actions.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum OutboundPurpose {
    Webhooks,
    Models,
    Mailboxes,
    Channels,
    Websites,
    Imports,
    Pushes,
}

impl OutboundPurpose {
    const ALL: [Self; 7] = [
        Self::Webhooks,
        Self::Models,
        Self::Mailboxes,
        Self::Channels,
        Self::Websites,
        Self::Imports,
        Self::Pushes,
    ];
}

impl PrivateEndpoint {
    /// Opens all of this machine for every purpose, which suits only trials and tests.
    pub fn all_of_this_machine() -> Vec<Self> {
        let open_range = |range| Self {
            host: PrivateHost::Network(range),
            port: 0,
            purposes: OutboundPurpose::ALL.to_vec(),
            site: None,
        };
        NetworkRange::loopback_ranges().into_iter().map(open_range).collect()
    }

    pub(super) fn is_open_to(&self, site: &SiteId, purpose: OutboundPurpose, port: u16) -> bool {
        (self.port == 0 || self.port == port)
            && self.purposes.contains(&purpose)
            && self.site.as_ref().is_none_or(|only| only == site)
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub enum PrivateHost {
    Network(NetworkRange),
    /// The operator trusts whatever address this name has. Another name for that address is closed.
    Name(String),
}

impl PrivateHost {
    /// `name` is the host as the site wrote it, and `address` is one that it stands for.
    pub(super) fn covers(&self, name: &str, address: IpAddr) -> bool {
        match self {
            Self::Network(range) => range.contains(address),
            Self::Name(own) => own.eq_ignore_ascii_case(name),
        }
    }
}

impl FromStr for PrivateHost {
    type Err = InvalidNetworkRange;

    fn from_str(text: &str) -> Result<Self, InvalidNetworkRange> {
        match (text.parse::<NetworkRange>(), Host::parse(text)) {
            (Ok(range), _) => Ok(Self::Network(range)),
            (Err(_), Ok(Host::Domain(name))) if !name.contains('*') => Ok(Self::Name(name)),
            (Err(error), _) => Err(error),
        }
    }
}

impl TryFrom<String> for PrivateHost {
    type Error = InvalidNetworkRange;

    fn try_from(text: String) -> Result<Self, InvalidNetworkRange> {
        text.parse()
    }
}

impl From<PrivateHost> for String {
    fn from(host: PrivateHost) -> Self {
        match host {
            PrivateHost::Network(range) => range.to_string(),
            PrivateHost::Name(name) => name,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::OutboundPurpose::{Models, Websites};
    use super::*;
    use crate::outbound::{OutboundClient, OutboundError};
    use reqwest::Method;
    use std::io::{BufRead as _, BufReader, Write as _};
    use std::net::TcpListener;

    /// Answers on its first connection for as long as that stays open, and returns its port.
    fn start_server() -> u16 {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let port = listener.local_addr().unwrap().port();
        std::thread::spawn(move || {
            let (stream, _) = listener.accept().unwrap();
            for line in BufReader::new(&stream).lines().map_while(Result::ok) {
                if line.is_empty() {
                    (&stream).write_all(b"HTTP/1.1 204 No Content\r\n\r\n").unwrap();
                }
            }
        });
        port
    }

    async fn fetch_root(
        client: &OutboundClient,
        host: &str,
        port: u16,
    ) -> Result<(), OutboundError> {
        let url = format!("http://{host}:{port}").parse().unwrap();
        client.read_answer(client.start_request(Method::GET, url)?, 0).await.map(drop)
    }

    #[tokio::test]
    async fn private_endpoint_opens_one_port_for_one_purpose_and_site() {
        let shop: SiteId = "shop".parse().unwrap();
        let tea: SiteId = "tea".parse().unwrap();
        for (listed, host) in
            [("127.0.0.1", "127.0.0.1"), ("127.0.0.0/8", "localhost"), ("localhost", "localhost")]
        {
            let port = start_server();
            let endpoint = PrivateEndpoint {
                host: listed.parse().unwrap(),
                port,
                purposes: vec![Models],
                site: Some(shop.clone()),
            };
            let client = OutboundClient::new(vec![endpoint], None).unwrap();
            let allowed = client.for_site(&shop, Models);

            // This leaves an open connection, which none of the others may take from a pool.
            assert_eq!(fetch_root(&allowed, host, port).await, Ok(()), "{listed}");
            assert!(allowed.resolve_allowed(host, port).await.is_ok(), "{listed}");

            for (other, port) in [
                (allowed, port - 1),
                (client.for_site(&shop, Websites), port),
                (client.for_site(&tea, Models), port),
                (client, port),
            ] {
                let rejected = Some(OutboundError::RejectedAddress);
                assert_eq!(fetch_root(&other, host, port).await.err(), rejected, "{listed}");
                assert_eq!(other.resolve_allowed(host, port).await.err(), rejected, "{listed}");
            }
        }
    }

    #[test]
    fn host_has_no_port_and_no_pattern() {
        for text in ["", "models:8091", "http://models", "*.internal", "10.0.0.7/8", "10.0.0"] {
            assert!(text.parse::<PrivateHost>().is_err(), "{text}");
        }
    }
}
