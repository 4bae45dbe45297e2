//! The indicators of one list.

use std::collections::BTreeMap;

use vigil_model::Timestamp;

use super::indicator::{Indicator, Observable};
use crate::networks::Networks;

/// Indicators, each with the time at which it expires.
#[derive(Default)]
pub(super) struct Table {
    networks: Networks<Timestamp>,
    domains: BTreeMap<Box<str>, Timestamp>,
    hashes: BTreeMap<Box<str>, Timestamp>,
    urls: BTreeMap<Box<str>, Timestamp>,
}

impl Table {
    pub(super) fn add(&mut self, indicator: Indicator, until: Timestamp) {
        let expiry = match indicator {
            Indicator::Network(network) => self.networks.entry(network, until),
            Indicator::Domain(domain) => self.domains.entry(domain.into()).or_insert(until),
            Indicator::Hash(hash) => self.hashes.entry(hash.into()).or_insert(until),
            Indicator::Url(url) => self.urls.entry(url.into()).or_insert(until),
        };
        *expiry = until.max(*expiry);
    }

    /// Returns the number of indicators.
    pub(super) fn len(&self) -> usize {
        self.networks.len() + self.domains.len() + self.hashes.len() + self.urls.len()
    }

    /// Whether the value itself, an enclosing network, a parent domain or the URL's host was listed at a time.
    pub(super) fn has(&self, seen: &Observable, at: Timestamp) -> bool {
        let is_valid = |until: &Timestamp| at < *until;
        match seen {
            Observable::Address(address) => self.networks.around(*address).any(is_valid),
            Observable::Hash(hash) => self.hashes.get(hash.as_str()).is_some_and(is_valid),
            Observable::Domain(domain) => parents(domain).filter_map(|name| self.domains.get(name)).any(is_valid),
            Observable::Url(url, host) => {
                self.urls.get(url.as_str()).is_some_and(is_valid)
                    || host.as_ref().is_some_and(|host| self.has(host, at))
            }
        }
    }
}

/// Yields a domain and all its parent domains.
fn parents(domain: &str) -> impl Iterator<Item = &str> {
    std::iter::successors(Some(domain), |name| name.split_once('.').map(|(_, above)| above))
}
