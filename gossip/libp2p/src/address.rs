//! Converts keys and addresses to and from their libp2p forms.

use std::net::{IpAddr, SocketAddr};

use libp2p::multiaddr::Protocol;
use libp2p::{Multiaddr, PeerId, identity};
use vigil_model::NodeId;

/// Returns the peer id for a key, or `None` if the 32 bytes are not a valid public key.
pub(crate) fn peer_of(node: &NodeId) -> Option<PeerId> {
    let key = identity::ed25519::PublicKey::try_from_bytes(&node.0).ok()?;
    Some(identity::PublicKey::from(key).to_peer_id())
}

/// Returns the key embedded in an Ed25519 peer id, or `None` for other key types.
pub(crate) fn node_of(peer: &PeerId) -> Option<NodeId> {
    let bytes = peer.to_bytes();
    let key = identity::PublicKey::try_decode_protobuf(bytes.get(2..)?).ok()?;
    Some(NodeId(key.try_into_ed25519().ok()?.to_bytes()))
}

/// `/ip4/10.0.0.5/udp/7701/quic-v1`.
pub(crate) fn quic_address(socket: SocketAddr) -> Multiaddr {
    Multiaddr::from(socket.ip()).with(Protocol::Udp(socket.port())).with(Protocol::QuicV1)
}

/// Returns the socket address at the start of a QUIC address, or `None` for a relayed one.
pub(crate) fn socket_of(address: &Multiaddr) -> Option<SocketAddr> {
    if is_relayed(address) {
        return None;
    }
    let mut parts = address.iter();
    let ip: IpAddr = match parts.next()? {
        Protocol::Ip4(ip) => ip.into(),
        Protocol::Ip6(ip) => ip.into(),
        _ => return None,
    };
    match parts.next()? {
        Protocol::Udp(port) => Some(SocketAddr::new(ip, port)),
        _ => None,
    }
}

/// Whether the address goes through a relay.
pub(crate) fn is_relayed(address: &Multiaddr) -> bool {
    address.iter().any(|part| matches!(part, Protocol::P2pCircuit))
}

/// Formats an address for display: `10.0.0.5:7701`, or `relayed by 10.0.0.9:7701`.
pub(crate) fn show(address: &Multiaddr) -> String {
    if let Some(socket) = socket_of(address) {
        return socket.to_string();
    }
    let relay: Multiaddr = address.iter().take_while(|part| !matches!(part, Protocol::P2pCircuit)).collect();
    match socket_of(&relay) {
        Some(socket) => format!("relayed by {socket}"),
        None => address.to_string(),
    }
}

/// Why a peer's address cannot be dialled.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ResolveError {
    #[error("not an address: {0}")]
    Malformed(#[from] libp2p::multiaddr::Error),
    #[error(transparent)]
    Lookup(#[from] std::io::Error),
    #[error("the name has no address")]
    NoAddress,
}

/// Parses a multiaddress, or resolves `host:port`.
pub(crate) async fn resolve(text: &str) -> Result<Vec<Multiaddr>, ResolveError> {
    if text.starts_with('/') {
        return Ok(vec![text.parse()?]);
    }
    if let Ok(socket) = text.parse::<SocketAddr>() {
        return Ok(vec![quic_address(socket)]);
    }
    let found = tokio::net::lookup_host(text).await?;
    let addresses: Vec<Multiaddr> = found.map(quic_address).collect();
    if addresses.is_empty() { Err(ResolveError::NoAddress) } else { Ok(addresses) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_id_and_a_peer_id_convert_both_ways() {
        let pair = identity::Keypair::generate_ed25519();
        let node = node_of(&pair.public().to_peer_id()).expect("an Ed25519 key");
        assert_eq!(peer_of(&node), Some(pair.public().to_peer_id()));
        assert_eq!(Some(node.0), pair.public().try_into_ed25519().ok().map(|key| key.to_bytes()));
    }

    #[test]
    fn a_hashed_peer_id_has_no_node_id() {
        let hashed = PeerId::random();
        assert_eq!(node_of(&hashed), None);
    }

    #[test]
    fn addresses_are_shown_as_people_write_them() {
        let direct: Multiaddr = "/ip4/10.0.0.5/udp/7701/quic-v1".parse().expect("an address");
        let peer = identity::Keypair::generate_ed25519().public().to_peer_id();
        let relayed = direct.clone().with(Protocol::P2p(peer)).with(Protocol::P2pCircuit);
        assert_eq!(show(&direct), "10.0.0.5:7701");
        assert_eq!(show(&relayed), "relayed by 10.0.0.5:7701");
        assert!(is_relayed(&relayed) && !is_relayed(&direct));
        assert_eq!(socket_of(&relayed), None);
        assert_eq!(quic_address("[::1]:7701".parse().expect("a socket")).to_string(), "/ip6/::1/udp/7701/quic-v1");
    }

    #[tokio::test]
    async fn an_unusable_address_is_an_error() {
        assert!(matches!(resolve("/ip4/nonsense").await, Err(ResolveError::Malformed(_))));
        assert!(resolve("no-port-here").await.is_err());
        assert_eq!(resolve("127.0.0.1:9").await.expect("a socket").len(), 1);
    }
}
