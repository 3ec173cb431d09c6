//! Ranges of network addresses in settings.

use derive_more::Display;
use ipnet::IpNet;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::net::IpAddr;
use std::str::FromStr;

/// One address or a range: `10.0.0.7`, `10.0.0.0/8`, `fd00::/8`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema, Display)]
#[serde(try_from = "String", into = "String")]
pub struct NetworkRange(IpNet);

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum InvalidNetworkRange {
    /// Neither an address nor a range.
    #[error("{0:?} is not an address or a network such as 10.0.0.0/8")]
    Malformed(String),
    /// A range that does not start with its first address, which may be a typing error.
    #[error("{given:?} is not the first address of its network: {expected}")]
    NotFirstAddress {
        given: String,
        /// The range that contains the address.
        expected: NetworkRange,
    },
}

impl NetworkRange {
    /// The addresses of this machine.
    pub fn loopback_ranges() -> Vec<Self> {
        ["127.0.0.0/8", "::1"].iter().filter_map(|range| range.parse().ok()).collect()
    }

    /// Whether the address is in the range. An IPv4-mapped IPv6 address counts as its IPv4 address.
    pub fn contains(&self, address: IpAddr) -> bool {
        self.0.contains(&address.to_canonical())
    }
}

impl FromStr for NetworkRange {
    type Err = InvalidNetworkRange;

    fn from_str(text: &str) -> Result<Self, InvalidNetworkRange> {
        let network = text.parse().or_else(|_| text.parse::<IpAddr>().map(IpNet::from));
        let network: IpNet =
            network.map_err(|_| InvalidNetworkRange::Malformed(text.to_owned()))?;
        if network.trunc() == network {
            Ok(Self(network))
        } else {
            Err(InvalidNetworkRange::NotFirstAddress {
                given: text.to_owned(),
                expected: Self(network.trunc()),
            })
        }
    }
}

impl TryFrom<String> for NetworkRange {
    type Error = InvalidNetworkRange;

    fn try_from(text: String) -> Result<Self, InvalidNetworkRange> {
        text.parse()
    }
}

impl From<NetworkRange> for String {
    fn from(network: NetworkRange) -> Self {
        network.to_string()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse_range(text: &str) -> NetworkRange {
        text.parse().unwrap()
    }

    #[test]
    fn ipv4_range_contains_mapped_ipv6_addresses() {
        let private = parse_range("10.0.0.0/8");
        assert!(private.contains("10.1.2.3".parse().unwrap()));
        assert!(private.contains("::ffff:10.1.2.3".parse().unwrap()));
        assert!(!private.contains("11.0.0.0".parse().unwrap()));
        assert!(!parse_range("::/0").contains("192.0.2.1".parse().unwrap()));
    }

    #[test]
    fn single_address_is_a_range_of_one() {
        assert_eq!(parse_range("192.0.2.1"), parse_range("192.0.2.1/32"));
        assert!(!parse_range("2001:db8::1").contains("2001:db8::2".parse().unwrap()));
    }

    #[test]
    fn malformed_ranges_are_rejected() {
        for text in ["", "/8", "10.0.0.0/33", "10.0.0", "10.0.0.0 /8", "::/129", "proxy.example"] {
            let parsed: Result<NetworkRange, _> = text.parse();
            assert_eq!(parsed, Err(InvalidNetworkRange::Malformed(text.to_owned())));
        }
        let error = "10.0.0.7/8".parse::<NetworkRange>().unwrap_err().to_string();
        assert_eq!(error, "\"10.0.0.7/8\" is not the first address of its network: 10.0.0.0/8");
    }
}
