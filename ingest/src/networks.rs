//! Looks up the networks that contain an IP address, most specific first.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr};

use vigil_net::{as_ipv6, parse_cidr};

/// A network as a 128-bit prefix and its length. IPv4 is mapped into `::ffff:0:0/96`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Network {
    length: u8,
    bits: u128,
}

impl Network {
    /// Parses `10.0.0.0/8`, `fe80::/10`, or a single address. Host bits are ignored.
    pub(crate) fn read(text: &str) -> Option<Network> {
        let network = as_ipv6(parse_cidr(text.trim_ascii()).ok()?);
        Some(Network { length: network.prefix_len(), bits: network.addr().to_bits() })
    }

    fn of(address: IpAddr, length: u8) -> Network {
        Network { length, bits: bits(address) & mask(length) }
    }
}

/// Parses a range such as `10.0.0.0-10.0.0.9` into the networks that cover it exactly.
pub(crate) fn range(text: &str) -> Option<Vec<Network>> {
    let (from, to) = text.split_once('-')?;
    let from = address(from)?;
    let to = address(to)?;
    if from.is_ipv4() != to.is_ipv4() {
        return None;
    }
    let mut from = bits(from);
    let to = bits(to);
    let mut networks = Vec::new();
    while from <= to {
        // Take the largest block that the start's alignment and the remaining range allow.
        let left = (to - from).checked_add(1).map_or(128, u128::ilog2);
        let size = from.trailing_zeros().min(left);
        networks.push(Network { length: (128 - size) as u8, bits: from });
        let Some(next) = 1_u128.checked_shl(size).and_then(|addresses| from.checked_add(addresses)) else { break };
        from = next;
    }
    Some(networks).filter(|networks| !networks.is_empty())
}

fn bits(address: IpAddr) -> u128 {
    match address {
        IpAddr::V4(address) => address.to_ipv6_mapped().to_bits(),
        IpAddr::V6(address) => address.to_bits(),
    }
}

fn mask(length: u8) -> u128 {
    u128::MAX.checked_shl(128 - u32::from(length)).unwrap_or(0)
}

/// A map from networks to values.
#[derive(Debug)]
pub(crate) struct Networks<T> {
    /// The prefix lengths in use, longest first.
    lengths: Vec<u8>,
    held: BTreeMap<Network, T>,
}

impl<T> Default for Networks<T> {
    fn default() -> Networks<T> {
        Networks { lengths: Vec::new(), held: BTreeMap::new() }
    }
}

impl<T> Networks<T> {
    /// Returns the value of a network, inserting `new` if there is none.
    pub(crate) fn entry(&mut self, network: Network, new: T) -> &mut T {
        if let Err(place) = self.lengths.binary_search_by(|length| network.length.cmp(length)) {
            self.lengths.insert(place, network.length);
        }
        self.held.entry(network).or_insert(new)
    }

    /// Returns the values of all networks that contain the address, most specific first.
    pub(crate) fn around(&self, address: IpAddr) -> impl Iterator<Item = &T> {
        self.lengths.iter().filter_map(move |length| self.held.get(&Network::of(address, *length)))
    }

    /// Returns the number of networks.
    pub(crate) fn len(&self) -> usize {
        self.held.len()
    }
}

/// Parses an address. An IPv4-mapped IPv6 address is returned as IPv4.
pub(crate) fn address(text: &str) -> Option<IpAddr> {
    // Fast path: most texts are too long to be addresses.
    const ADDRESS_BYTES_MAX: usize = 45;
    let text = text.trim_ascii();
    if !(2..=ADDRESS_BYTES_MAX).contains(&text.len()) {
        return None;
    }
    text.parse::<IpAddr>().ok().map(|address| address.to_canonical())
}

/// Whether an address may be publicly routable.
pub(crate) fn is_public(address: IpAddr) -> bool {
    match address.to_canonical() {
        IpAddr::V4(address) => is_public_v4(address),
        IpAddr::V6(address) => {
            let head = address.segments()[0];
            let local = head & 0xfe00 == 0xfc00 || head & 0xffc0 == 0xfe80;
            !(local || address.is_loopback() || address.is_unspecified() || address.is_multicast())
        }
    }
}

fn is_public_v4(address: Ipv4Addr) -> bool {
    let [a, b, ..] = address.octets();
    let carrier = a == 100 && (64..128).contains(&b);
    !(carrier
        || a == 0
        || a >= 240
        || address.is_private()
        || address.is_loopback()
        || address.is_link_local()
        || address.is_multicast())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn forms() {
        for text in ["10.0.0.0/8", "::/0", "fe80::1", " 1.2.3.4 ", "1.2.3.4/32", "::ffff:1.2.3.4/104"] {
            assert!(Network::read(text).is_some(), "{text}");
        }
        for text in ["", "10.0.0.0/33", "10.0.0/8", "1.2.3.4/", "host/8", "::1/129", "1.2.3.4/-1"] {
            assert!(Network::read(text).is_none(), "{text}");
        }
        let public = |text: &str| is_public(address(text).expect("an address"));
        assert!(["8.8.8.8", "2001:4860::1", "::ffff:8.8.8.8"].into_iter().all(public));
        let local = ["10.1.1.1", "127.0.0.1", "169.254.1.1", "100.64.0.1", "::1", "fe80::1", "fd00::1", "224.0.0.1"];
        assert!(!local.into_iter().chain(["0.0.0.0", "255.255.255.255", "::ffff:192.168.1.1"]).any(public));
    }

    #[test]
    fn ranges_are_networks() {
        let networks =
            |text| range(text).map(|found| found.iter().map(|network| network.length - 96).collect::<Vec<_>>());
        assert_eq!(networks("10.0.0.0-10.0.0.255"), Some(vec![24]));
        assert_eq!(networks("10.0.0.1 - 10.0.0.6"), Some(vec![32, 31, 31, 32]));
        assert_eq!(networks("10.0.0.7-10.0.0.7"), Some(vec![32]));
        assert_eq!(range("::-ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff").map(|found| found.len()), Some(1));
        for text in ["10.0.0.9-10.0.0.1", "10.0.0.0-::1", "a-b", "10.0.0.0"] {
            assert_eq!(range(text), None, "{text}");
        }
    }

    proptest! {
        #[test]
        fn lookup_matches_a_linear_search_of_networks(
            networks in proptest::collection::btree_map((any::<u8>(), 0_u8..=32), any::<u16>(), 0..20), address in any::<[u8; 2]>(),
        ) {
            let mut held = Networks::default();
            let address = Ipv4Addr::new(address[0] % 4, address[1], 0, 1);
            let mut naive = BTreeMap::new();
            for ((first, length), value) in &networks {
                let network = Ipv4Addr::new(first % 4, 0, 0, 0);
                let read = Network::read(&format!("{network}/{length}")).expect("a network");
                held.entry(read, *value);
                let shift = 32 - u32::from(*length);
                let same = |address: Ipv4Addr| address.to_bits().checked_shr(shift).unwrap_or(0);
                if same(address) == same(network) {
                    naive.entry(std::cmp::Reverse(*length)).or_insert(*value);
                }
            }
            let found: Vec<u16> = held.around(IpAddr::V4(address)).copied().collect();
            prop_assert_eq!(found, naive.into_values().collect::<Vec<_>>());
        }
    }
}
