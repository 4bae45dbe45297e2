//! Handles discovered peers and addresses, and gossiped announcements.

use libp2p::multiaddr::Protocol;
use libp2p::swarm::{ConnectionId, FromSwarm, NetworkBehaviour, NewExternalAddrCandidate};
use libp2p::{Multiaddr, PeerId, gossipsub, identify, kad, mdns, relay};
use vigil_model::NodeId;

use super::Driver;
use crate::address::{is_relayed, node_of, peer_of, socket_of};
use crate::announcement::Validation;
use crate::discovery::FindingEvent;
use crate::limits::MEMBER_ADDRESSES_MAX;
use crate::types::TransportEvent;

/// Maximum number of relays through which this node is reachable and tries to reach others.
const RELAYS_MAX: usize = 3;

/// A member that acts as a relay.
pub(super) struct Relay {
    pub(super) address: Multiaddr,
    /// The connection that holds the reservation.
    pub(super) connection: ConnectionId,
}

impl Driver {
    pub(super) fn on_finding(&mut self, event: FindingEvent) {
        match event {
            FindingEvent::Mdns(mdns::Event::Discovered(found)) => {
                found.into_iter().for_each(|(peer, address)| self.found(&peer, address));
            }
            FindingEvent::Kademlia(kad::Event::OutboundQueryProgressed {
                result: kad::QueryResult::GetClosestPeers(result),
                ..
            }) => self.on_closest(result),
            FindingEvent::Gossipsub(gossipsub::Event::Message { propagation_source, message_id, message }) => {
                self.on_announcement(propagation_source, message_id, message.data);
            }
            FindingEvent::RelayClient(relay::client::Event::ReservationReqAccepted { relay_peer_id, .. }) => {
                tracing::debug!(relay = %relay_peer_id, "relay reservation accepted");
            }
            other => tracing::trace!(event = ?other, "finding"),
        }
    }

    /// Records a discovered address if it is a member's. TLS verifies the identity later.
    fn found(&mut self, peer: &PeerId, address: Multiaddr) {
        if !self.members.contains(peer) {
            return;
        }
        let now = self.now();
        if let Some(node) = node_of(peer) {
            self.state.dialler.found(&node, address.to_string(), now);
        }
    }

    fn on_closest(&mut self, result: kad::GetClosestPeersResult) {
        let peers = match result {
            Ok(found) => found.peers,
            Err(kad::GetClosestPeersError::Timeout { peers, .. }) => peers,
        };
        for peer in peers {
            peer.addrs.into_iter().take(MEMBER_ADDRESSES_MAX).for_each(|address| self.found(&peer.peer_id, address));
        }
    }

    /// Handles a member's report of its listen addresses and protocols.
    pub(super) fn on_identified(&mut self, peer: PeerId, connection: ConnectionId, info: identify::Info) {
        tracing::debug!(%peer, agent = %info.agent_version, "identified");
        let finding = &mut self.swarm.behaviour_mut().finding;
        if let Some(kademlia) = finding.kademlia.as_mut() {
            for address in info.listen_addrs.into_iter().take(MEMBER_ADDRESSES_MAX) {
                kademlia.inner().add_address(&peer, address);
            }
        }
        // The swarm withholds an observed address that is also the listen address, since `offer_as_relay` confirmed it.
        let is_direct =
            self.state.connections.get(&connection).is_some_and(|known| socket_of(&known.address).is_some());
        if is_direct && let Some(dcutr) = finding.dcutr.as_mut() {
            let candidate = NewExternalAddrCandidate { addr: &info.observed_addr };
            dcutr.on_swarm_event(FromSwarm::NewExternalAddrCandidate(candidate));
        }
        if info.protocols.contains(&relay::HOP_PROTOCOL_NAME) && finding.relay_client.is_enabled() {
            self.use_relay(peer, connection);
        }
    }

    /// A relay must advertise an address, although nodes that request a reservation already know it.
    pub(super) fn offer_as_relay(&mut self, address: Multiaddr) {
        if self.swarm.behaviour().finding.relay_server.is_enabled() {
            self.swarm.add_external_address(address);
        }
    }

    /// Requests a relay reservation, so that members behind other NATs can reach this node.
    fn use_relay(&mut self, peer: PeerId, connection: ConnectionId) {
        let Some(known) = self.state.connections.get(&connection) else { return };
        let full = self.state.relays.len() >= RELAYS_MAX || self.state.relays.contains_key(&peer);
        if full || !known.member || is_relayed(&known.address) {
            return;
        }
        let mut address = known.address.clone();
        if !address.iter().any(|part| matches!(part, Protocol::P2p(_))) {
            address.push(Protocol::P2p(peer));
        }
        if let Err(error) = self.swarm.listen_on(address.clone().with(Protocol::P2pCircuit)) {
            return tracing::debug!(%error, "relay reservation failed");
        }
        self.state.relays.insert(peer, Relay { address, connection });
    }

    /// Returns the relayed addresses of a member, for use when the direct ones fail.
    pub(super) fn relayed_ways(&self, node: &NodeId) -> Vec<Multiaddr> {
        let Some(peer) = peer_of(node) else { return Vec::new() };
        let others = self.state.relays.iter().filter(|(relay, _)| **relay != peer);
        others.map(|(_, relay)| relay.address.clone().with(Protocol::P2pCircuit).with(Protocol::P2p(peer))).collect()
    }

    /// Queries the other members for the address of an unreachable one.
    pub(super) fn seek(&mut self, node: &NodeId) {
        if let Some(kademlia) = self.swarm.behaviour_mut().finding.kademlia.as_mut()
            && let Some(peer) = peer_of(node)
        {
            kademlia.inner().get_closest_peers(peer);
        }
    }

    /// An announcement is only a hint: if the shell is busy, it is dropped and not forwarded.
    fn on_announcement(&mut self, source: PeerId, id: gossipsub::MessageId, bytes: Vec<u8>) {
        let outcome = Validation::new(self.shared.commands.clone(), source, id);
        let link = node_of(&source).and_then(|node| self.state.links.get(&node)).map(|current| current.open.link);
        if let Some(link) = link {
            self.hint(TransportEvent::Announcement { link, bytes, outcome });
        }
    }

    pub(super) fn publish(&mut self, bytes: Vec<u8>) {
        let topic = self.state.topic.clone();
        if let Some(gossipsub) = self.swarm.behaviour_mut().finding.gossipsub.as_mut()
            && let Err(error) = gossipsub.inner().publish(topic, bytes)
        {
            tracing::debug!(%error, "cannot publish an announcement");
        }
    }

    pub(super) fn judge(&mut self, source: &PeerId, id: &gossipsub::MessageId, outcome: gossipsub::MessageAcceptance) {
        if let Some(gossipsub) = self.swarm.behaviour_mut().finding.gossipsub.as_mut() {
            gossipsub.inner().report_message_validation_result(id, source, outcome);
        }
    }
}
