//! Addresses and networks, written as `192.0.2.7` or `10.0.0.0/8`.

use std::fmt;
use std::net::IpAddr;
use std::str::FromStr;

use ipnet::{IpNet, Ipv6Net};
use serde::{Deserialize, Serialize};

/// The bits before the IPv4 address in `::ffff:192.0.2.1`.
const MAPPED_PREFIX: u8 = 96;

/// A network without host bits. An IPv4-mapped address becomes IPv4, which is how its packets travel.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Network(IpNet);

/// A text that is not a [`Network`].
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error("`{0}` is not an address or a network such as 10.0.0.0/8")]
pub struct InvalidNetwork(String);

/// Parses a network or a single address as it is written, with its host bits and in its own family.
pub fn parse_cidr(text: &str) -> Result<IpNet, InvalidNetwork> {
    // The parser of `ipnet` accepts `010.0.0.0`, which other programs read as octal.
    let parse = || match text.split_once('/') {
        Some((address, prefix)) => IpNet::new(address.parse().ok()?, prefix.parse().ok()?).ok(),
        None => text.parse::<IpAddr>().ok().map(IpNet::from),
    };
    parse().ok_or_else(|| InvalidNetwork(text.to_owned()))
}

/// Drops the host bits, and maps IPv4 into `::ffff:0:0/96`, so that the addresses in events have one order.
pub fn as_ipv6(network: IpNet) -> Ipv6Net {
    match network.trunc() {
        IpNet::V4(v4) => Ipv6Net::new_assert(v4.addr().to_ipv6_mapped(), MAPPED_PREFIX + v4.prefix_len()),
        IpNet::V6(v6) => v6,
    }
}

impl Network {
    /// Parses a network that is an exception to a rule, such as a trusted proxy. `/0` is refused, since it would leave
    /// nothing of the rule. The prefix of an IPv4-mapped address counts the bits of IPv4.
    pub fn parse_exception(text: &str) -> Result<Network, InvalidNetwork> {
        let written = parse_cidr(text)?;
        if written.prefix_len() == written.max_prefix_len() {
            return Ok(written.addr().into());
        }
        match IpNet::new(written.addr().to_canonical(), written.prefix_len()) {
            Ok(network) if network.prefix_len() > 0 => Ok(Network(network.trunc())),
            _ => Err(InvalidNetwork(text.to_owned())),
        }
    }

    /// The first address.
    pub fn address(self) -> IpAddr {
        self.0.network()
    }

    pub fn mask(self) -> IpAddr {
        self.0.netmask()
    }

    pub fn prefix(self) -> u8 {
        self.0.prefix_len()
    }

    pub fn is_single_address(self) -> bool {
        self.prefix() == self.0.max_prefix_len()
    }

    pub fn contains(self, address: IpAddr) -> bool {
        self.0.contains(&address.to_canonical())
    }

    /// Whether all of `other` is in this network.
    pub fn covers(self, other: Network) -> bool {
        self.0.contains(&other.0)
    }

    pub fn overlaps(self, other: Network) -> bool {
        self.covers(other) || other.covers(self)
    }
}

impl From<IpAddr> for Network {
    fn from(address: IpAddr) -> Network {
        Network(address.to_canonical().into())
    }
}

impl FromStr for Network {
    type Err = InvalidNetwork;

    fn from_str(text: &str) -> Result<Network, InvalidNetwork> {
        let written = parse_cidr(text)?;
        let address = written.addr().to_canonical();
        let dropped_bits = if address == written.addr() { 0 } else { MAPPED_PREFIX };
        let prefix = written.prefix_len().checked_sub(dropped_bits).ok_or_else(|| InvalidNetwork(text.to_owned()))?;
        Ok(Network(IpNet::new_assert(address, prefix).trunc()))
    }
}

impl fmt::Display for Network {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.is_single_address() { self.address().fmt(out) } else { self.0.fmt(out) }
    }
}

impl TryFrom<String> for Network {
    type Error = InvalidNetwork;

    fn try_from(text: String) -> Result<Network, InvalidNetwork> {
        text.parse()
    }
}

impl From<Network> for String {
    fn from(network: Network) -> String {
        network.to_string()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn network(text: &str) -> Network {
        text.parse().unwrap()
    }

    #[test]
    fn a_network_has_one_form() {
        for (text, form) in [
            ("10.1.2.3/8", "10.0.0.0/8"),
            ("10.1.2.3/32", "10.1.2.3"),
            ("::ffff:10.1.2.3", "10.1.2.3"),
            ("::ffff:10.1.2.3/104", "10.0.0.0/8"),
            ("2001:DB8::1/64", "2001:db8::/64"),
            ("::/0", "::/0"),
        ] {
            assert_eq!(network(text).to_string(), form);
        }
        for text in ["", "host/8", "10.0.0.0/", "10.0.0.0/33", "010.0.0.0/8", "::/129", "::ffff:10.0.0.0/8"] {
            assert!(text.parse::<Network>().is_err(), "{text}");
        }
    }

    #[test]
    fn a_mapped_address_belongs_to_ipv4() {
        let address = "::ffff:10.0.0.1".parse().unwrap();
        assert!(network("10.0.0.0/8").contains(address));
        assert!(!network("::/0").contains(address));
        assert_eq!(as_ipv6(parse_cidr("10.1.2.3/8").unwrap()).to_string(), "::ffff:10.0.0.0/104");
    }

    #[test]
    fn an_exception_is_not_for_everybody() {
        for text in ["0.0.0.0/0", "::/0", "::ffff:0.0.0.0/96"] {
            assert!(Network::parse_exception(text).is_err(), "{text}");
        }
        assert_eq!(Network::parse_exception("::ffff:10.0.0.1/8"), Ok(network("10.0.0.0/8")));
        assert_eq!(Network::parse_exception("::ffff:10.0.0.1"), Ok(network("10.0.0.1")));
    }
}
