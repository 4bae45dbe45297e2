//! Collects what only the node knows of the guard rails: its ports, and its peers' and administrators' addresses.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use vigil_actions::protocol::{Context, Protected, Protection};

use super::Desk;
use crate::base::clock;
use crate::base::subsystem::Foundation;
use crate::base::worker::{Next, Outcome, Worker};

const RESOLVE_INTERVAL: Duration = Duration::from_secs(30);

pub(super) struct Protections {
    ports: Vec<u16>,
    /// The last known addresses of peers that advertise a host name. A site that is cut off may have no DNS.
    resolved: Mutex<BTreeMap<String, Vec<IpAddr>>>,
}

impl Protections {
    pub(super) fn new(foundation: &Foundation) -> Protections {
        let peer_port = foundation.rows.listen.port();
        let bulk_port = peer_port.saturating_add(1);
        Protections { ports: vec![foundation.settings.http.port(), peer_port, bulk_port], resolved: Mutex::default() }
    }
}

impl Desk {
    pub(super) fn context(&self) -> Context {
        let mut peers: BTreeSet<IpAddr> = self.protections.resolved.lock().values().flatten().copied().collect();
        let mut peer_names = Vec::new();
        for (node, advertised) in self.members.contacts() {
            peer_names.extend(advertised.iter().filter_map(|address| name_in(address)));
            peers.extend(advertised.iter().filter_map(|address| address_in(address)));
            // Behind a NAT or a relay, a peer's packets come from another address than it advertises.
            peers.extend(address_in(&self.rows.tracker.seen(&node).path));
        }
        let protect = |address: IpAddr, reason| Protected { network: address.to_canonical().into(), reason };
        let mut protected: Vec<Protected> = peers.into_iter().map(|peer| protect(peer, Protection::Peer)).collect();
        let ports = self.ports();
        let book = self.book.lock();
        let administrators = book.administrators(clock::now().millis());
        protected.extend(administrators.map(|address| protect(address, Protection::Administrator)));
        Context { protected, ports, peer_names }
    }

    /// Includes those of the sources, or an isolated node would lose the events that are sent to it.
    fn ports(&self) -> Vec<u16> {
        let sources = self.rows.shared.sources.read().clone();
        let enabled = sources.all().filter(|source| source.spec.enabled);
        let mut ports = self.protections.ports.clone();
        ports.extend(enabled.flat_map(|source| &source.spec.listen).map(|listen| listen.address.port()));
        ports
    }
}

/// Looks up the peers' host names in the background, so that no action waits for DNS.
pub(super) struct PeerResolver(pub(super) Arc<Desk>);

impl Worker for PeerResolver {
    async fn round(&mut self) -> Outcome {
        let names = host_names(&self.0);
        let mut found = BTreeMap::new();
        for name in &names {
            if let Ok(sockets) = tokio::net::lookup_host(name).await {
                found.insert(name.clone(), sockets.map(|socket| socket.ip()).collect());
            }
        }
        let mut resolved = self.0.protections.resolved.lock();
        resolved.retain(|name, _| names.contains(name));
        resolved.append(&mut found);
        Ok(Next::Poll(RESOLVE_INTERVAL))
    }
}

/// A host without an executor needs none.
fn host_names(desk: &Desk) -> BTreeSet<String> {
    if matches!(desk.socket.try_exists(), Ok(false)) && desk.protections.resolved.lock().is_empty() {
        return BTreeSet::new();
    }
    desk.members.contacts().into_values().flatten().filter(|address| address_in(address).is_none()).collect()
}

/// Finds the host name in `logs.example:7701`.
fn name_in(text: &str) -> Option<String> {
    let (host, _) = text.rsplit_once(':').filter(|_| address_in(text).is_none())?;
    Some(host.trim_end_matches('.').to_ascii_lowercase())
}

/// Finds the IP address in `192.0.2.1:7701`, `quic relayed by 192.0.2.1:7701` or `/ip4/192.0.2.1/udp/7701`.
fn address_in(text: &str) -> Option<IpAddr> {
    text.split([' ', '/']).find_map(|word| word.parse().map(|socket: SocketAddr| socket.ip()).or(word.parse()).ok())
}
