//! Determines the client address of a request. A proxy in front of the gateway sends it in
//! `X-Forwarded-For`. Any client can send that header too, so it is trusted only from proxies that
//! the settings name.

use axum::http::{HeaderMap, HeaderName};
use frontdesk_core::ids::SiteId;
use frontdesk_core::limits::{LoadTestPass, Requester};
use frontdesk_core::principal::Principal;
use frontdesk_core::public_addresses::is_public_address;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::outbound::NetworkRange;
use frontdesk_telemetry::{LogLimit, WorkCause, metric_catalog};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::OnceLock;
use std::time::Duration;
use uuid::Uuid;

const FORWARDED_FOR: HeaderName = HeaderName::from_static("x-forwarded-for");
const PROXY_WARNING_INTERVAL: Duration = Duration::from_secs(600);

/// The address that a request came from, and the pass that it has shown if it is a load test's.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct PeerAddress {
    pub(crate) ip: IpAddr,
    pub(crate) pass: Option<LoadTestPass>,
    /// The bot whose budgets replace those of the network, once its key is verified.
    pub(crate) relay: Option<Uuid>,
}

/// Nobody knows who has opened a socket. Its requests may prove that later.
#[derive(Debug, Default)]
pub(crate) struct SocketIdentity {
    pub(crate) pass: OnceLock<LoadTestPass>,
    pub(crate) relay: OnceLock<Uuid>,
}

impl SocketIdentity {
    pub(crate) fn apply_to(&self, peer: PeerAddress) -> PeerAddress {
        let pass = self.pass.get().copied().or(peer.pass);
        PeerAddress { pass, relay: self.relay.get().copied(), ..peer }
    }
}

impl Default for PeerAddress {
    fn default() -> Self {
        Self::from_ip(Ipv4Addr::UNSPECIFIED.into())
    }
}

impl PeerAddress {
    pub(crate) fn from_ip(ip: IpAddr) -> Self {
        Self { ip, pass: None, relay: None }
    }

    pub(crate) fn with_relay(self, relay: Option<Uuid>) -> Self {
        Self { relay, ..self }
    }

    /// The client address of a request that arrived from this peer: the nearest address that is not
    /// a trusted proxy. Each proxy appends the address of its own peer at the right.
    pub(crate) fn resolve_forwarded_client(
        self,
        trusted_proxies: &[NetworkRange],
        headers: &HeaderMap,
    ) -> Self {
        let entries = headers
            .get_all(FORWARDED_FOR)
            .into_iter()
            // Bytes that are not text cannot be an address.
            .flat_map(|value| value.to_str().unwrap_or("?").split(','))
            .map(str::trim)
            .filter(|entry| !entry.is_empty());

        let mut nearest = self;
        for entry in entries.rev() {
            if !nearest.is_in_networks(trusted_proxies) {
                nearest.report_untrusted_proxy();
                break;
            }
            match parse_forwarded_address(entry) {
                Some(address) => nearest = Self::from_ip(address),
                // Everything further left may be invented, so the request counts for the proxy.
                None => break,
            }
        }
        nearest
    }

    /// Only a private address causes a warning. Otherwise anybody on the internet could make the
    /// log ask the operator to trust them.
    fn report_untrusted_proxy(self) {
        static WARNINGS: LogLimit = LogLimit::new();

        metric_catalog::GATEWAY_UNTRUSTED_PROXY_REQUESTS.increment(1);
        if !is_public_address(self.ip)
            && WARNINGS.admit_line_every(PROXY_WARNING_INTERVAL).is_some()
        {
            tracing::warn!(
                event = "gateway.untrusted_proxy",
                proxy = %self.ip,
                "ignoring X-Forwarded-For, so all clients of this proxy share one rate limit; \
                 if the proxy is yours, add it to gateway.trusted_proxies"
            );
        }
    }

    /// A client at this address who has shown no token.
    pub(crate) fn anonymous_requester(self) -> Requester {
        Requester::from_address(self.ip).with_pass(self.pass).with_relay(self.relay)
    }

    /// A client at this address whose token has been verified.
    pub(crate) fn signed_in_requester(self, principal: &Principal) -> Requester {
        let mut requester = self.anonymous_requester().with_site(principal.site.clone());
        // One key works for all sellers of a platform, so the budgets of one person would not do.
        if !principal.is_operator() {
            requester = requester.with_person(principal.id);
        }
        if principal.agent_id().is_some() { requester.into_staff() } else { requester }
    }

    pub(crate) fn work_cause(self) -> WorkCause {
        if self.pass.is_some() { WorkCause::LoadTest } else { WorkCause::Demand }
    }

    /// The pass has let the request through the limits that act before its site is known, so the
    /// request must not go on to any other site.
    pub(crate) fn check_pass_covers_site(self, site: &SiteId) -> Result<(), ApiError> {
        if self.pass.is_some_and(|pass| !pass.covers_site(site)) {
            return Err(ApiError::Forbidden("the load test's pass is for another site".into()));
        }
        Ok(())
    }

    /// Whether the address is in one of these networks.
    pub(crate) fn is_in_networks(self, networks: &[NetworkRange]) -> bool {
        networks.iter().any(|network| network.contains(self.ip))
    }
}

impl From<SocketAddr> for PeerAddress {
    fn from(socket: SocketAddr) -> Self {
        Self::from_ip(socket.ip().to_canonical())
    }
}

/// Parses an entry: an address with or without a port.
fn parse_forwarded_address(entry: &str) -> Option<IpAddr> {
    let bare = || entry.parse::<IpAddr>().ok();
    let with_port = || entry.parse::<SocketAddr>().ok().map(|socket| socket.ip());
    let in_brackets = || {
        let inner = entry.strip_prefix('[')?.strip_suffix(']')?;
        inner.parse().ok().map(IpAddr::V6)
    };
    bare().or_else(with_port).or_else(in_brackets).map(|address| address.to_canonical())
}

#[cfg(test)]
mod tests {
    use super::*;
    use axum::http::HeaderValue;
    use proptest::prelude::*;

    const PROXY: &str = "10.0.0.1";
    const PROXIES: [&str; 3] = ["10.0.0.0/8", "2001:db8:1::/48", "192.0.2.9"];

    fn trusted_proxies() -> Vec<NetworkRange> {
        PROXIES.map(|text| text.parse().unwrap()).to_vec()
    }

    /// The client address of a request from `peer` with these headers.
    fn resolve_client(peer: &str, headers: &[&[u8]]) -> String {
        let mut map = HeaderMap::new();
        for value in headers {
            map.append(FORWARDED_FOR, HeaderValue::from_bytes(value).unwrap());
        }
        PeerAddress::from_ip(peer.parse().unwrap())
            .resolve_forwarded_client(&trusted_proxies(), &map)
            .ip
            .to_string()
    }

    #[test]
    fn untrusted_peer_cannot_name_another_client() {
        assert_eq!(resolve_client("203.0.113.5", &[b"198.51.100.1"]), "203.0.113.5");
        assert_eq!(resolve_client("2001:db8:2::1", &[b"198.51.100.1"]), "2001:db8:2::1");
        let mut headers = HeaderMap::new();
        headers.insert(FORWARDED_FOR, HeaderValue::from_static("198.51.100.1"));
        let peer = PeerAddress::from_ip(PROXY.parse().unwrap());
        assert_eq!(peer.resolve_forwarded_client(&[], &headers), peer);
    }

    #[test]
    fn nearest_untrusted_address_is_the_client() {
        assert_eq!(resolve_client(PROXY, &[]), PROXY);
        assert_eq!(resolve_client(PROXY, &[b"198.51.100.1"]), "198.51.100.1");
        // Entries sent by the client itself are further left.
        assert_eq!(resolve_client(PROXY, &[b"1.1.1.1, 198.51.100.1"]), "198.51.100.1");
        assert_eq!(resolve_client(PROXY, &[b"198.51.100.1, 10.9.9.9, 192.0.2.9"]), "198.51.100.1");
        assert_eq!(
            resolve_client("192.0.2.9", &[b"1.1.1.1,198.51.100.1,10.2.3.4"]),
            "198.51.100.1"
        );
        // All addresses are trusted, so the leftmost one counts.
        assert_eq!(resolve_client(PROXY, &[b"10.0.0.77, 10.0.0.2"]), "10.0.0.77");
    }

    #[test]
    fn several_headers_form_one_list() {
        assert_eq!(
            resolve_client(PROXY, &[b"1.1.1.1", b"198.51.100.1", b"10.0.0.2"]),
            "198.51.100.1"
        );
        assert_eq!(resolve_client(PROXY, &[b"198.51.100.1", b"", b" , ,"]), "198.51.100.1");
    }

    #[test]
    fn ipv4_and_ipv6_parse_with_and_without_port() {
        assert_eq!(resolve_client(PROXY, &[b"198.51.100.1:4711"]), "198.51.100.1");
        assert_eq!(resolve_client(PROXY, &[b"2001:db8:2::5"]), "2001:db8:2::5");
        assert_eq!(resolve_client(PROXY, &[b"[2001:db8:2::5]"]), "2001:db8:2::5");
        assert_eq!(resolve_client(PROXY, &[b"[2001:db8:2::5]:443"]), "2001:db8:2::5");
        assert_eq!(resolve_client("2001:db8:1::1", &[b"\t2001:DB8:2:0::5 "]), "2001:db8:2::5");
        assert_eq!(resolve_client(PROXY, &[b"::ffff:198.51.100.1"]), "198.51.100.1");
        assert_eq!(resolve_client("::ffff:10.0.0.1", &[b"198.51.100.1"]), "198.51.100.1");
    }

    #[test]
    fn malformed_entry_ends_the_search() {
        let bad: [&[u8]; 10] = [
            b"unknown",
            b"_hidden",
            b"198.51.100",
            b"198.51.100.1:",
            b"198.51.100.1:99999",
            b"[198.51.100.1]",
            b"[2001:db8:2::5",
            b"2001:db8:2::5%eth0",
            b"\"198.51.100.1\"",
            b"\xff\xfe",
        ];
        for bad in bad {
            assert_eq!(resolve_client(PROXY, &[bad]), PROXY, "{}", String::from_utf8_lossy(bad));
            assert_eq!(resolve_client(PROXY, &[b"1.1.1.1", bad, b"10.0.0.2"]), "10.0.0.2");
            assert_eq!(resolve_client(PROXY, &[bad, b"198.51.100.1"]), "198.51.100.1");
        }
    }

    proptest! {
        #[test]
        fn client_cannot_forge_the_last_hop(made_up in "[ -~]{0,60}") {
            let list = format!("{made_up}, 198.51.100.1");
            prop_assert_eq!(resolve_client(PROXY, &[list.as_bytes()]), "198.51.100.1");
            prop_assert_eq!(resolve_client("203.0.113.5", &[made_up.as_bytes()]), "203.0.113.5");
        }
    }
}
