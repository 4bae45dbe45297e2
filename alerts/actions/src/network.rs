//! An address or a network, in the one form in which it is compared and blocked.

use std::fmt;
use std::net::IpAddr;
use std::str::FromStr;

use ipnet::{IpNet, Ipv4Net};
use serde::{Deserialize, Serialize};

use crate::InvalidAction;

/// The bits before the IPv4 address in `::ffff:192.0.2.1`.
const MAPPED_PREFIX: u8 = 96;

/// A network without host bits. An IPv4-mapped address becomes IPv4, which is how its packets travel.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Network(IpNet);

impl Network {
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

    pub fn overlaps(self, other: Network) -> bool {
        self.0.contains(&other.0) || other.0.contains(&self.0)
    }
}

impl From<IpAddr> for Network {
    fn from(address: IpAddr) -> Network {
        Network(address.to_canonical().into())
    }
}

impl FromStr for Network {
    type Err = InvalidAction;

    fn from_str(text: &str) -> Result<Network, InvalidAction> {
        let invalid = || InvalidAction::malformed(text, "an address or network, such as 192.0.2.7 or 2001:db8::/64");
        let Some((address, prefix)) = text.split_once('/') else {
            return text.parse::<IpAddr>().map(Network::from).map_err(|_| invalid());
        };
        let address: IpAddr = address.parse().map_err(|_| invalid())?;
        let prefix: u8 = prefix.parse().map_err(|_| invalid())?;
        let network = match address.to_canonical() {
            IpAddr::V4(mapped) if address.is_ipv6() => {
                let prefix = prefix.checked_sub(MAPPED_PREFIX).ok_or_else(invalid)?;
                Ipv4Net::new(mapped, prefix).map(IpNet::V4)
            }
            _ => IpNet::new(address, prefix),
        };
        network.map(|network| Network(network.trunc())).map_err(|_| invalid())
    }
}

impl fmt::Display for Network {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.is_single_address() { self.address().fmt(out) } else { self.0.fmt(out) }
    }
}

impl TryFrom<String> for Network {
    type Error = InvalidAction;

    fn try_from(text: String) -> Result<Network, InvalidAction> {
        text.parse()
    }
}

impl From<Network> for String {
    fn from(network: Network) -> String {
        network.to_string()
    }
}
