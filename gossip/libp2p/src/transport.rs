//! The shell's handle to the transport.

use std::net::{SocketAddr, UdpSocket};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use libp2p::identity;
use tokio::sync::{Mutex, Semaphore, mpsc, watch};
use tokio::time::Instant;
use vigil_gossip::{Goodbye, Link};
use vigil_model::NodeId;

use crate::address::{node_of, quic_address};
use crate::bulk::{self, Bulk};
use crate::call::{CallError, ReplyReader};
use crate::command::Command;
use crate::driver::{Driver, MemberMap, State, deepest};
use crate::frames::Outgoing;
use crate::join;
use crate::limiter::Limiter;
use crate::limits::{ANNOUNCEMENT_BYTES_MAX, CALLS_SERVED_MAX, TRANSPORT_EVENTS_MAX};
use crate::lock::lock;
use crate::members::Members;
use crate::network;
use crate::queue::Ending;
use crate::range::RangeReader;
use crate::registry::Registry;
use crate::shared::{Protocols, Shared};
use crate::types::{
    DialFailure, LaneChoice, LinkInfo, LinkStats, StreamError, TransportConfig, TransportError, TransportEvent,
};

/// Capacity of the driver's command queue. Senders wait when it is full.
const COMMANDS_MAX: usize = 256;
/// How often to let the system pick a port. The port after it may be in use, or another program may be quicker.
const PICKS_MAX: usize = 32;
/// A closed connection drains for three probe timeouts, which is three seconds if its peer has never answered.
const DRAINING_MAX: Duration = Duration::from_secs(15);
const DRAINING_POLL: Duration = Duration::from_millis(20);

/// Whether the driver still runs.
enum Phase {
    Running,
    /// With the address on which it has listened.
    Stopped(Option<SocketAddr>),
}

/// Moves bytes between this node and the other members. Cheap to clone; the transport stops when the last clone is
/// dropped.
#[derive(Clone)]
pub struct Transport {
    shared: Arc<Shared>,
    members: Members,
    wanted: Arc<watch::Sender<MemberMap>>,
    stop: Arc<watch::Sender<bool>>,
    phase: watch::Receiver<Phase>,
}

impl Transport {
    /// Starts listening and runs until [`Transport::stop`]. Must be called inside a tokio runtime.
    ///
    /// The caller must drain the events; otherwise links and streams are not read.
    ///
    /// # Errors
    /// See [`TransportError`].
    pub fn start(config: TransportConfig) -> Result<(Transport, mpsc::Receiver<TransportEvent>), TransportError> {
        if std::env::var_os("SSLKEYLOGFILE").is_some() {
            return Err(TransportError::KeyLog);
        }
        // An error means that a provider is already installed, which is fine.
        rustls::crypto::aws_lc_rs::default_provider().install_default().ok();
        let keys = keys(&config)?;
        let me = node_of(&keys.public().to_peer_id()).expect("an Ed25519 key");
        let protocols = Protocols::new(&config.cluster);
        let members = Members::default();
        let mut swarm = network::swarm(&config, &keys, &members, &protocols)?;
        let socket = listen(&config, |address| {
            let refused = |error| TransportError::Listen { address: config.listen, why: deepest(&error) };
            swarm.listen_on(quic_address(address)).map(drop).map_err(refused)
        })?;

        let (commands, command_receiver) = mpsc::channel(COMMANDS_MAX);
        let (events, event_receiver) = mpsc::channel(TRANSPORT_EVENTS_MAX);
        let limiter = Limiter::new(config.bandwidth);
        let registry = Registry::default();
        let bulk_port = socket.as_ref().and_then(|socket| socket.local_addr().ok()).map_or(0, |address| address.port());
        let bulk = match socket {
            Some(socket) => Some(
                Bulk::new(socket, &keys, &config.cluster, members.clone(), config.silence)
                    .map_err(|error| TransportError::Identity(error.to_string()))?,
            ),
            None => None,
        };
        let start = Instant::now();
        let lane = config.lane;
        let shared = Arc::new(Shared {
            me,
            protocols,
            registry,
            limiter,
            call_turn: Mutex::default(),
            calls_served: Arc::new(Semaphore::new(CALLS_SERVED_MAX)),
            start,
            lane,
            bulk,
            bulk_port,
            commands,
            events,
        });
        let (wanted, wants) = watch::channel(MemberMap::new());
        let (stop, stops) = watch::channel(false);
        let (set_phase, phase) = watch::channel(Phase::Running);
        let driver = Driver {
            swarm,
            shared: shared.clone(),
            members: members.clone(),
            commands: command_receiver,
            wanted: wants,
            stop: stops,
            state: State::new(bulk_port != 0, config.discovery.finds_members(), &config.cluster),
        };
        tokio::spawn(Bulk::run(shared.clone()));
        tokio::spawn(async move {
            set_phase.send_replace(Phase::Stopped(driver.run().await));
        });
        Ok((Transport { shared, members, wanted: Arc::new(wanted), stop: Arc::new(stop), phase }, event_receiver))
    }

    /// Returns this node's id.
    pub fn me(&self) -> NodeId {
        self.shared.me
    }

    /// Sets the members and their addresses (`host:port` or multiaddress). Members without a link are dialled
    /// indefinitely; links to removed members end with [`Goodbye::Removed`].
    pub fn set_members(&self, mut members: MemberMap) {
        members.remove(&self.shared.me);
        self.wanted.send_replace(members);
    }

    /// Names members that were removed before this process started, so that they too are told when they connect.
    pub fn set_removed(&self, removed: impl IntoIterator<Item = NodeId>) {
        self.members.add_former(removed);
    }

    /// Sends a frame. `counted` is reported in [`TransportEvent::Sent`] once the frame has been written. Returns false
    /// if the link is closed or ending. If its queue is full, the link is ended.
    ///
    /// # Panics
    /// When `tag` is 0, or the frame with its tag is longer than `WIRE_FRAME_BYTES_MAX`.
    pub fn send(&self, link: Link, tag: u8, bytes: &[u8], counted: u32) -> bool {
        assert_ne!(tag, crate::greeting::TRANSPORT_TAG, "the transport keeps this tag to itself");
        self.send_tagged(link, Outgoing::Whole([&[tag], bytes].concat()), counted)
    }

    /// Like [`Transport::send`], for a frame whose first byte is its tag.
    pub fn send_tagged(&self, link: Link, frame: Outgoing, counted: u32) -> bool {
        self.shared.registry.get(link).is_some_and(|open| open.queue.push(frame, counted))
    }

    /// Requests a range from a peer on a dedicated stream.
    ///
    /// # Errors
    /// When the link is gone or no stream can be opened.
    pub async fn pull(&self, link: Link, request: &[u8]) -> Result<RangeReader, StreamError> {
        let open = self.shared.registry.get(link).ok_or(StreamError::NoLink)?;
        RangeReader::ask(self.shared.clone(), open, request).await
    }

    /// Sends a member a request of the named kind on a dedicated stream. Waits while too many calls to it are open.
    ///
    /// # Errors
    /// See [`CallError`].
    pub async fn call(&self, member: NodeId, kind: &str, request: &[u8]) -> Result<ReplyReader, CallError> {
        ReplyReader::ask(&self.shared, member, kind, request).await
    }

    /// Whether a link to the member is open.
    pub fn is_linked(&self, member: &NodeId) -> bool {
        self.shared.registry.reported_link_to(member).is_some()
    }

    /// Publishes an announcement by gossip, if enabled. Best effort: it may be lost. Returns false if the transport is
    /// busy or the announcement is too long.
    pub fn publish(&self, bytes: Vec<u8>) -> bool {
        bytes.len() <= ANNOUNCEMENT_BYTES_MAX && self.shared.commands.try_send(Command::Publish(bytes)).is_ok()
    }

    /// Ends a link: sends the queued frames, then the reason.
    pub fn hang_up(&self, link: Link, why: Goodbye) {
        if let Some(open) = self.shared.registry.get(link) {
            open.queue.end(Ending::Goodbye(why));
        }
    }

    /// Sends a join request to a node of another cluster, trying each address in turn. Returns the responding node, its
    /// address and its response.
    ///
    /// # Errors
    /// The failure of each address.
    pub async fn join(
        &self,
        addresses: &[String],
        pinned: Option<NodeId>,
        request: &[u8],
    ) -> Result<(NodeId, String, Vec<u8>), Vec<DialFailure>> {
        join::join(&self.shared, addresses, pinned, request).await
    }

    /// Returns a link's traffic statistics, or `None` if it is closed.
    pub fn stats(&self, link: Link) -> Option<LinkStats> {
        let open = self.shared.registry.get(link)?;
        let (stream_rate, bulk_rate) = lock(&open.meter).rates();
        Some(LinkStats {
            waiting: open.queue.bytes() as u64,
            sent: open.sent.load(Ordering::Relaxed),
            received: open.received.load(Ordering::Relaxed),
            stream_rate,
            bulk_rate,
        })
    }

    /// Returns the open links.
    pub fn links(&self) -> Vec<LinkInfo> {
        self.shared.registry.all().iter().map(|open| open.info()).collect()
    }

    /// Sends a goodbye on every link and stops. Takes less than four seconds. The ports may stay in use for a few more.
    pub async fn stop(&self) {
        self.stop.send_replace(true);
        self.phase.clone().wait_for(|phase| matches!(phase, Phase::Stopped(_))).await.ok();
    }

    /// Stops, and waits until this process can listen on the same ports again.
    pub async fn stop_and_free_ports(&self) {
        self.stop().await;
        let Phase::Stopped(Some(main)) = *self.phase.borrow() else { return };
        // Without a bulk lane this is port 0, which is always free.
        let bulk = SocketAddr::new(main.ip(), self.shared.bulk_port);
        // libp2p does not tell when its endpoint has closed the socket.
        let deadline = Instant::now() + DRAINING_MAX;
        while [main, bulk].iter().any(|address| UdpSocket::bind(address).is_err()) {
            if Instant::now() >= deadline {
                return tracing::warn!(%main, "the peer port is still in use after the transport has stopped");
            }
            tokio::time::sleep(DRAINING_POLL).await;
        }
    }
}

/// Opens the main port through `listen_on`, and returns the socket of the bulk lane.
fn listen(
    config: &TransportConfig,
    mut listen_on: impl FnMut(SocketAddr) -> Result<(), TransportError>,
) -> Result<Option<UdpSocket>, TransportError> {
    let mut picks_left = if config.listen.port() == 0 { PICKS_MAX } else { 1 };
    loop {
        picks_left -= 1;
        let (address, bulk_socket) = match config.lane {
            LaneChoice::Streams => (config.listen, None),
            LaneChoice::Auto | LaneChoice::Bulk => match bulk::bind_beside(config.listen) {
                Some((address, socket)) => (address, Some(socket)),
                None if picks_left > 0 => continue,
                None => (config.listen, None),
            },
        };
        let result = listen_on(address);
        if result.is_ok() || picks_left == 0 {
            return result.map(|()| bulk_socket);
        }
    }
}

fn keys(config: &TransportConfig) -> Result<identity::Keypair, TransportError> {
    let mut secret = config.secret;
    identity::Keypair::ed25519_from_bytes(&mut secret).map_err(|error| TransportError::Identity(error.to_string()))
}
