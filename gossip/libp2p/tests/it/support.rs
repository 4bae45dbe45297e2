//! Test nodes on loopback, and helpers to wait for their events.

use std::collections::BTreeMap;
use std::net::{SocketAddr, UdpSocket};
use std::time::Duration;

use tokio::sync::mpsc;
use tokio::time::timeout;
use vigil_gossip::Link;
use vigil_gossip_libp2p::{Discovery, LaneChoice, LinkInfo, Transport, TransportConfig, TransportEvent};
use vigil_model::{ClusterId, NodeId};

/// Far longer than anything here takes, so that tests pass on slow hosts.
pub(crate) const TIME_LIMIT: Duration = Duration::from_secs(60);

/// A transport and its events.
pub(crate) struct Node {
    pub(crate) transport: Transport,
    pub(crate) events: mpsc::Receiver<TransportEvent>,
    pub(crate) address: SocketAddr,
    pub(crate) bulk: bool,
}

pub(crate) fn config(seed: u8) -> TransportConfig {
    TransportConfig {
        listen: "127.0.0.1:0".parse().expect("an address"),
        cluster: ClusterId([1; 32]),
        secret: [seed; 32],
        discovery: Discovery::default(),
        lane: LaneChoice::Streams,
        bandwidth: None,
        silence: Duration::from_secs(20),
    }
}

/// Returns a free address from this port on, whose next port is free too. Each test names a hundred ports of its own,
/// below those that the system picks, so that nobody takes them while its node is stopped.
pub(crate) fn fixed_address(first_port: u16) -> SocketAddr {
    let address = |port| SocketAddr::from(([127, 0, 0, 1], port));
    let is_free = |port| UdpSocket::bind(address(port)).is_ok();
    address((first_port..first_port + 99).find(|port| is_free(*port) && is_free(port + 1)).expect("a port is free"))
}

pub(crate) async fn start(config: TransportConfig) -> Node {
    let (transport, mut events) = Transport::start(config).expect("it starts");
    let listening = timeout(TIME_LIMIT, events.recv()).await.expect("in time").expect("it runs");
    let TransportEvent::Listening { address, bulk } = listening else { panic!("first it listens: {listening:?}") };
    Node { transport, events, address, bulk }
}

impl Node {
    pub(crate) fn id(&self) -> NodeId {
        self.transport.me()
    }

    pub(crate) fn knows(&self, others: &[&Node]) {
        let members = others.iter().map(|other| (other.id(), vec![other.address.to_string()]));
        self.transport.set_members(members.collect::<BTreeMap<_, _>>());
    }

    /// Returns the next event that `wanted` accepts, skipping the others.
    pub(crate) async fn wait<T>(&mut self, what: &str, mut wanted: impl FnMut(TransportEvent) -> Option<T>) -> T {
        let found = async {
            while let Some(event) = self.events.recv().await {
                if let Some(found) = wanted(event) {
                    return found;
                }
            }
            panic!("the transport ended while waiting for {what}");
        };
        timeout(TIME_LIMIT, found).await.unwrap_or_else(|_| panic!("no {what}"))
    }

    pub(crate) async fn connected(&mut self) -> LinkInfo {
        let wanted = |event| if let TransportEvent::Connected(info) = event { Some(info) } else { None };
        self.wait("link", wanted).await
    }

    pub(crate) async fn frame(&mut self) -> (Link, u8, Vec<u8>) {
        let wanted = |event| match event {
            TransportEvent::Frame { link, tag, bytes } => Some((link, tag, bytes)),
            _ => None,
        };
        self.wait("frame", wanted).await
    }

    pub(crate) async fn disconnected(&mut self) -> (Link, Option<vigil_gossip::Goodbye>, String) {
        let wanted = |event| match event {
            TransportEvent::Disconnected { link, goodbye, why } => Some((link, goodbye, why)),
            _ => None,
        };
        self.wait("end of a link", wanted).await
    }
}

/// Two members with a link between them.
pub(crate) async fn pair() -> (Node, Link, Node, Link) {
    pair_of(config(1), config(2)).await
}

pub(crate) async fn pair_of(one: TransportConfig, other: TransportConfig) -> (Node, Link, Node, Link) {
    let mut a = start(one).await;
    let mut b = start(other).await;
    b.knows(&[&a]);
    a.knows(&[&b]);
    let ours = a.connected().await;
    let theirs = b.connected().await;
    assert_eq!((ours.peer, theirs.peer), (b.id(), a.id()));
    (a, ours.link, b, theirs.link)
}
