//! Configuration, events and errors of the transport.

use std::net::SocketAddr;
use std::time::Duration;

use tokio::sync::oneshot;
use vigil_gossip::{Goodbye, Link};
use vigil_model::{ClusterId, NodeId};

/// Selects the lane for range pulls.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum LaneChoice {
    /// libp2p streams, or the bulk lane where it measures faster.
    #[default]
    Auto,
    /// libp2p streams only.
    Streams,
    /// The bulk lane wherever the peer has one.
    Bulk,
}

/// Peer discovery options.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Discovery {
    /// Multicast DNS on the LAN.
    pub mdns: bool,
    /// Kademlia among the members.
    pub kademlia: bool,
    /// Serve as a relay for members behind NAT, and use members as relays; hole punching with it.
    pub relay: bool,
    /// Also send announcements through gossipsub.
    pub gossipsub: bool,
}

impl Discovery {
    /// Whether a member without a known address may be reachable all the same.
    pub(crate) fn finds_members(self) -> bool {
        self.mdns || self.kademlia || self.relay
    }
}

/// Startup configuration of the transport.
#[derive(Clone, Debug)]
pub struct TransportConfig {
    /// The UDP address of the peer port. The bulk lane listens on port + 1.
    pub listen: SocketAddr,
    /// The cluster id, which is part of the protocol names.
    pub cluster: ClusterId,
    /// Ed25519 secret key of the node.
    pub secret: [u8; 32],
    /// Peer discovery options.
    pub discovery: Discovery,
    /// The lane for range pulls.
    pub lane: LaneChoice,
    /// Total outgoing bandwidth to all peers in bytes per second; `None` for unlimited.
    pub bandwidth: Option<u64>,
    /// Idle time after which a link counts as dead.
    pub silence: Duration,
}

/// Describes a link.
#[derive(Clone, PartialEq, Debug)]
pub struct LinkInfo {
    pub link: Link,
    /// The authenticated peer.
    pub peer: NodeId,
    /// The peer's address, such as `10.0.0.5:7701`, or the relay in use.
    pub path: String,
    /// Whether this node dialled.
    pub dialled: bool,
    /// Whether the peer reads columnar bodies. Older releases read only frames.
    pub reads_columns: bool,
    /// Whether the peer takes summaries in place of waived blocks.
    pub reads_summaries: bool,
    /// Whether the peer reads groups of blocks, which are sent as [sections](crate::Outgoing::Sections).
    pub reads_groups: bool,
}

/// The reason why dialling an address failed.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum DialFailure {
    /// No response from the address.
    #[error("{address}: unreachable ({why})")]
    Unreachable {
        /// The dialled address.
        address: String,
        /// The system's error message.
        why: String,
    },
    /// A node with a different key responded.
    #[error("{address}: another node answers there, with key {found}; expected {expected}")]
    WrongKey {
        /// The dialled address.
        address: String,
        /// The expected key.
        expected: NodeId,
        /// The key of the responding node.
        found: String,
    },
    /// The node does not support this protocol (different cluster or version).
    #[error("{address}: the node there does not speak {protocol}")]
    Protocol {
        /// The dialled address.
        address: String,
        /// The requested protocol.
        protocol: String,
    },
    /// The node refused the link.
    #[error("{address}: the node there refuses: {goodbye:?}")]
    Refused {
        /// The dialled address.
        address: String,
        /// The reason that it gave.
        goodbye: Goodbye,
    },
    /// The node responded, but then timed out or disconnected.
    #[error("{address}: {why}")]
    Broken {
        /// The dialled address.
        address: String,
        /// Description of the failure.
        why: String,
    },
}

/// An error on a stream.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum StreamError {
    /// The link is closed; try another peer.
    #[error("the link is gone")]
    NoLink,
    /// The peer does not support the protocol.
    #[error("the peer does not speak {0}")]
    Protocol(String),
    /// The peer sent an invalid frame, which is its fault.
    #[error("malformed: {0}")]
    Malformed(String),
    /// The stream broke, or the peer closed it.
    #[error("{0}")]
    Broken(String),
    /// The stream was inactive for too long.
    #[error("no data transferred for {0} seconds")]
    Stalled(u64),
}

/// Traffic statistics of a link since it was opened.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct LinkStats {
    /// Bytes queued for sending.
    pub waiting: u64,
    /// Bytes sent on the sync stream and for pulls.
    pub sent: u64,
    /// Bytes received on the sync stream and by pulls, counted after decompression.
    pub received: u64,
    /// Recent pull throughput over streams in bytes per second; 0 if not measured.
    pub stream_rate: u64,
    /// Recent pull throughput over the bulk lane in bytes per second; 0 if not measured.
    pub bulk_rate: u64,
}

/// An error in starting the transport.
#[derive(Debug, thiserror::Error)]
pub enum TransportError {
    /// The port is taken or not allowed.
    #[error("cannot listen on {address}/udp: {why}; choose another with --listen")]
    Listen {
        /// The listen address.
        address: SocketAddr,
        /// The system's error message.
        why: String,
    },
    /// `SSLKEYLOGFILE` is set: TLS secrets would be written to a file.
    #[error("SSLKEYLOGFILE is set, and TLS secrets would be written there; unset it")]
    KeyLog,
    /// The key cannot be used, or TLS cannot be set up.
    #[error("the identity cannot be used for TLS: {0}")]
    Identity(String),
}

/// An event that the transport sends to the shell.
#[derive(Debug)]
pub enum TransportEvent {
    /// The transport is listening. `bulk` is false if the bulk lane's port is in use.
    Listening {
        /// The listen address.
        address: SocketAddr,
        /// Whether the bulk lane listens as well.
        bulk: bool,
    },
    /// A link to a member and its sync stream are open.
    Connected(LinkInfo),
    /// A link has closed.
    Disconnected {
        link: Link,
        /// The peer's reason, if it sent one.
        goodbye: Option<Goodbye>,
        /// Description of the cause.
        why: String,
    },
    /// A frame came in on the sync stream.
    Frame {
        link: Link,
        /// The frame type; never 0.
        tag: u8,
        /// The payload, without the tag.
        bytes: Vec<u8>,
    },
    /// One or more frames have been written.
    Sent {
        link: Link,
        /// The sum of their `counted` values.
        bytes: u32,
    },
    /// An announcement arrived by gossip over this link; it may originate from another member. Dropped while the shell
    /// is busy.
    Announcement {
        /// The link of the forwarding peer.
        link: Link,
        bytes: Vec<u8>,
        /// Handle for reporting whether it may be forwarded.
        outcome: crate::Validation,
    },
    /// A peer opened a stream to pull a range.
    PullRequest(crate::Serving),
    /// A member sent the request of a call.
    Call(Box<crate::IncomingCall>),
    /// A non-member sent a request to the join endpoint.
    JoinRequest {
        /// The authenticated peer.
        peer: NodeId,
        /// The peer's address.
        address: String,
        request: Vec<u8>,
        /// Channel for the response. Drop it to send none.
        answer: oneshot::Sender<Vec<u8>>,
    },
    /// A round-trip time measurement.
    RoundTrip {
        link: Link,
        /// Round-trip time in microseconds.
        micros: u64,
    },
    /// A member is currently unreachable. It is redialled indefinitely, with backoff.
    DialFailed {
        peer: NodeId,
        /// The failure of each address.
        failures: Vec<DialFailure>,
    },
}
