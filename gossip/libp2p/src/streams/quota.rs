//! Limits the number of connections from non-members.

use std::collections::BTreeMap;
use std::net::IpAddr;

use libp2p::swarm::ConnectionId;

use crate::limits::{STRANGERS_MAX, STRANGERS_PER_ADDRESS_MAX};

/// Connections from non-members, limited in total and per address.
#[derive(Default)]
pub(crate) struct Quota {
    strangers: BTreeMap<ConnectionId, Option<IpAddr>>,
}

impl Quota {
    /// Admits a connection, or returns false if there are too many. Relayed connections have no address and share one
    /// limit.
    pub(crate) fn admit(&mut self, connection: ConnectionId, address: Option<IpAddr>) -> bool {
        let from_there = self.strangers.values().filter(|other| **other == address).count();
        let fits = self.strangers.len() < STRANGERS_MAX && from_there < STRANGERS_PER_ADDRESS_MAX;
        if fits {
            self.strangers.insert(connection, address);
        }
        fits
    }

    /// Releases a closed connection.
    pub(crate) fn release(&mut self, connection: &ConnectionId) {
        self.strangers.remove(connection);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn connection(number: usize) -> ConnectionId {
        ConnectionId::new_unchecked(number)
    }

    #[test]
    fn one_address_cannot_use_up_the_quota_of_others() {
        let mut quota = Quota::default();
        let flood = Some(IpAddr::from([10, 0, 0, 1]));
        let let_in = (0..100).filter(|number| quota.admit(connection(*number), flood)).count();
        assert_eq!(let_in, STRANGERS_PER_ADDRESS_MAX);
        assert!(quota.admit(connection(100), Some(IpAddr::from([10, 0, 0, 2]))));
        quota.release(&connection(0));
        assert!(quota.admit(connection(101), flood), "a place that is left is taken again");
    }

    #[test]
    fn the_total_number_of_streams_is_bounded() {
        let mut quota = Quota::default();
        let address = |number: u8| Some(IpAddr::from([10, 0, 0, number]));
        let let_in = (0..200).filter(|number| quota.admit(connection(*number), address(*number as u8))).count();
        assert_eq!(let_in, STRANGERS_MAX);
    }
}
