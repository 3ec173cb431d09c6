//! Decides which network addresses belong to the public internet. A site must not use a webhook to
//! reach the operator's network or a cloud's metadata service.

use core::net::{IpAddr, Ipv4Addr, Ipv6Addr};

/// Networks with their prefix lengths, from the registry of special-purpose addresses.
const SPECIAL_IPV4_NETWORKS: [([u8; 4], u32); 15] = [
    ([0, 0, 0, 0], 8),
    ([10, 0, 0, 0], 8),
    // Shared by providers; some clouds have their metadata service here.
    ([100, 64, 0, 0], 10),
    ([127, 0, 0, 0], 8),
    // Azure's host agent, which only looks public.
    ([168, 63, 129, 16], 32),
    ([169, 254, 0, 0], 16),
    ([172, 16, 0, 0], 12),
    ([192, 0, 0, 0], 24),
    ([192, 0, 2, 0], 24),
    ([192, 88, 99, 0], 24),
    ([192, 168, 0, 0], 16),
    ([198, 18, 0, 0], 15),
    ([198, 51, 100, 0], 24),
    ([203, 0, 113, 0], 24),
    // Multicast, reserved and broadcast.
    ([224, 0, 0, 0], 3),
];

pub fn is_public_address(address: IpAddr) -> bool {
    match address {
        IpAddr::V4(address) => is_public_ipv4(address),
        IpAddr::V6(address) => is_public_ipv6(address),
    }
}

fn is_public_ipv4(address: Ipv4Addr) -> bool {
    let contains_address = |&(first, prefix): &([u8; 4], u32)| {
        (address.to_bits() ^ u32::from_be_bytes(first)).leading_zeros() >= prefix
    };
    !SPECIAL_IPV4_NETWORKS.iter().any(contains_address)
}

fn is_public_ipv6(address: Ipv6Addr) -> bool {
    match address.segments() {
        // NAT64 forwards to the IPv4 address at the end.
        [0x64, 0xff9b, 0, 0, 0, 0, high, low] => {
            is_public_ipv4(Ipv4Addr::from_bits((u32::from(high) << 16) | u32::from(low)))
        }
        // Teredo and other protocols, documentation, and 6to4.
        [0x2001, 0..0x200 | 0xdb8, ..] | [0x2002 | 0x3fff, ..] => false,
        // Global unicast. Mapped, local and multicast addresses are outside of it.
        [first, ..] => (0x2000..0x4000).contains(&first),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn local_and_special_addresses_are_not_public() {
        let addresses = "0.0.0.0 10.1.2.3 100.100.100.200 127.9.9.9 168.63.129.16 169.254.169.254 \
            172.31.255.255 192.0.0.192 192.168.0.1 198.19.0.1 224.0.0.1 255.255.255.255 \
            :: ::1 ::7f00:1 ::ffff:127.0.0.1 ::ffff:8.8.8.8 64:ff9b::a00:1 64:ff9b:1::1 2001::1 \
            2002:7f00:1:: fd00:ec2::254 fe80::1 fec0::1 ff02::1";
        for text in addresses.split(' ') {
            assert!(!is_public_address(text.parse().unwrap()), "{text}");
        }
    }

    #[test]
    fn neighbours_of_special_networks_are_public() {
        let addresses = "9.255.255.255 11.0.0.0 100.128.0.0 168.63.129.17 172.15.255.255 \
            172.32.0.0 223.255.255.255 64:ff9b::808:808 2001:4860::8888 2a00:1450::1";
        for text in addresses.split(' ') {
            assert!(is_public_address(text.parse().unwrap()), "{text}");
        }
    }
}
