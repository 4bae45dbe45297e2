//! Finds the assets that the labels of an incident name.
//!
//! The name of a label says which kinds of asset it can name. Its value is then tried as it is, without the parts of a
//! URL, as an address in a network, and with or without a domain. The first of these that finds something counts.

use std::cmp::Reverse;
use std::net::IpAddr;
use std::sync::Arc;

use ipnet::IpNet;

use crate::asset::{comparable, folded, network};
use crate::entry::Entry;
use crate::limits::AFFECTED_MAX;
use crate::{Asset, Criticality, Inventory, Kind};

/// An asset that an incident is about.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Affected {
    pub asset: Asset,
    /// The label or field that names it.
    pub label: String,
    /// Whether only one of the incident's events names it, perhaps as the other end of a connection.
    pub is_related: bool,
}

/// Positions in [`Inventory::assets`], each list sorted by its key.
#[derive(Debug, Default)]
pub(crate) struct Index {
    /// Names and aliases in lower case.
    names: Vec<(String, usize)>,
    networks: Vec<(IpNet, usize)>,
}

impl Index {
    pub(crate) fn of(assets: &[Arc<Entry>]) -> Index {
        let mut index = Index::default();
        for (position, entry) in assets.iter().enumerate() {
            for name in entry.names() {
                match network(&name.value) {
                    Some(network) => index.networks.push((network, position)),
                    None => index.add_name(normalized(&name.value), position),
                }
            }
        }
        index.names.sort_unstable();
        index.networks.sort_unstable();
        index
    }

    /// A URL without a path stands for all of its site.
    fn add_name(&mut self, name: String, position: usize) {
        if name.split_once("://").is_some_and(|(_, rest)| !rest.contains('/')) {
            self.names.push((host_of(&name).to_owned(), position));
        }
        self.names.push((name, position));
    }

    fn named(&self, name: &str) -> impl Iterator<Item = usize> {
        let first = self.names.partition_point(|(known, _)| known.as_str() < name);
        self.names[first..].iter().take_while(move |(known, _)| known == name).map(|(_, position)| *position)
    }

    /// Returns the assets with a name such as `web1.example.org`, given `web1`.
    fn with_domain(&self, name: &str) -> impl Iterator<Item = usize> {
        let prefix = format!("{name}.");
        let first = self.names.partition_point(|(known, _)| *known < prefix);
        let found = self.names[first..].iter().take_while(move |(known, _)| known.starts_with(&prefix));
        found.map(|(_, position)| *position)
    }

    fn in_network(&self, network: IpNet) -> impl Iterator<Item = usize> {
        let first = self.networks.partition_point(|(known, _)| *known < network);
        self.networks[first..].iter().take_while(move |(known, _)| *known == network).map(|(_, position)| *position)
    }
}

impl Inventory {
    /// Returns the assets that these labels name, the most critical first. Among equals, hosts come before services
    /// and users, and then the order of the labels counts.
    pub fn affected<'l>(&self, labels: impl IntoIterator<Item = (&'l str, &'l str)>) -> Vec<Affected> {
        if self.is_empty() {
            return Vec::new();
        }
        let mut found: Vec<(usize, &str)> = Vec::new();
        for (label, value) in labels {
            for position in kinds_of(label, value).iter().flat_map(|kind| self.find(*kind, label, value)) {
                if found.iter().all(|(known, _)| *known != position) {
                    found.push((position, label));
                }
            }
        }
        found.sort_by_key(|(position, label)| {
            let entry = &self.assets[*position];
            // The host on which something happened matters more than one that it talked to.
            (rank(entry), entry.kind, kinds_of(label, "").is_empty())
        });
        let affected = |(position, label): (usize, &str)| Affected {
            asset: self.assets[position].asset(),
            label: label.to_owned(),
            is_related: false,
        };
        found.into_iter().take(AFFECTED_MAX).map(affected).collect()
    }

    fn find(&self, kind: Kind, label: &str, value: &str) -> Vec<usize> {
        let value = normalized(value);
        let exact = self.of_kind(kind, self.index.named(&value));
        if !exact.is_empty() {
            return exact;
        }
        if kind == Kind::User {
            let without_domain = value.rsplit('\\').next().unwrap_or(&value);
            return self.of_kind(kind, self.index.named(without_domain));
        }
        let host = host_of(&value);
        if let Ok(address) = host.parse::<IpAddr>() {
            return self.in_smallest_network(kind, address.to_canonical());
        }
        let named = self.of_kind(kind, self.index.named(host));
        // The `www` of somebody else's site is not this site's host `www`.
        let may_be_foreign = matches!(label, "target" | "url") || value.contains("://");
        if !named.is_empty() || kind != Kind::Host || may_be_foreign {
            return named;
        }
        let similar = match host.split_once('.') {
            Some((without_domain, _)) => self.of_kind(kind, self.index.named(without_domain)),
            None => self.of_kind(kind, self.index.with_domain(host)),
        };
        if similar.len() == 1 { similar } else { Vec::new() }
    }

    fn in_smallest_network(&self, kind: Kind, address: IpAddr) -> Vec<usize> {
        let networks = std::iter::successors(Some(IpNet::from(address)), IpNet::supernet);
        let mut found = networks.map(|network| self.of_kind(kind, self.index.in_network(network)));
        found.find(|positions| !positions.is_empty()).unwrap_or_default()
    }

    /// Many assets can share an alias, so only the most critical ones are returned.
    fn of_kind(&self, kind: Kind, positions: impl Iterator<Item = usize>) -> Vec<usize> {
        let mut found: Vec<usize> = positions.filter(|position| self.assets[*position].kind == kind).collect();
        found.sort_unstable_by_key(|position| (rank(&self.assets[*position]), *position));
        found.dedup();
        found.truncate(AFFECTED_MAX);
        found
    }
}

/// An asset without a criticality counts as a medium one.
fn rank(entry: &Entry) -> Reverse<Criticality> {
    Reverse(entry.criticality.value.unwrap_or(Criticality::Medium))
}

/// Returns the kinds of asset that a label can name.
fn kinds_of(label: &str, value: &str) -> &'static [Kind] {
    let label = folded(label);
    match label.as_str() {
        "host" | "hostname" | "computer" | "computername" | "node" | "nodename" => &[Kind::Host],
        "service" | "servicename" | "job" | "app" | "application" => &[Kind::Service],
        "instance" | "target" | "url" | "check" => &[Kind::Host, Kind::Service],
        "account" | "email" | "userid" | "useremail" => &[Kind::User],
        _ if label.ends_with("user") || label.ends_with("username") => &[Kind::User],
        _ if value.parse::<IpAddr>().is_ok() => &[Kind::Host],
        _ => &[],
    }
}

fn normalized(name: &str) -> String {
    comparable(name.trim_end().trim_end_matches(['.', '/']))
}

/// Returns the host at the start of a text, such as a URL or `host:port`.
fn host_of(value: &str) -> &str {
    let after_scheme = value.split_once("://").map_or(value, |(_, rest)| rest);
    let authority = after_scheme.split(['/', '?', '#', ' ']).next().unwrap_or(after_scheme);
    let authority = authority.rsplit('@').next().unwrap_or(authority);
    if let Some((address, _)) = authority.strip_prefix('[').and_then(|rest| rest.split_once(']')) {
        return address;
    }
    match authority.split_once(':') {
        Some((host, port)) if port.parse::<u16>().is_ok() => host.trim_end_matches('.'),
        _ => authority,
    }
}
