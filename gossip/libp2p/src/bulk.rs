//! The bulk lane: a separate QUIC endpoint on the next port, with BBR and large windows.
//!
//! It uses the same identity and libp2p-style certificates, so TLS authenticates the node's key. Connections from
//! non-members are closed after the handshake.
//!
//! For a dialled address, the bulk lane is on the next port. A peer that dialled in is reached at its IP address and
//! the port in its `Hello`.

use std::collections::BTreeMap;
use std::net::{SocketAddr, UdpSocket};
use std::sync::{Arc, Mutex, OnceLock, Weak};
use std::time::Duration;

use futures::future::BoxFuture;
use libp2p::{PeerId, identity};
use quinn::crypto::rustls::{QuicClientConfig, QuicServerConfig};
use quinn::{Connection, Endpoint, IdleTimeout, VarInt};
use tokio::sync::Semaphore;
use tokio::time::timeout;
use vigil_model::{ClusterId, NodeId};

use crate::accept::serve;
use crate::address::{node_of, peer_of, socket_of};
use crate::lane::{Halves, Lane};
use crate::lock::lock;
use crate::members::Members;
use crate::registry::OpenLink;
use crate::shared::Shared;
use crate::types::StreamError;

/// Receive windows per stream and per connection: enough for 80 MB/s at 200 ms.
const STREAM_WINDOW: u32 = 16 * 1024 * 1024;
const CONNECTION_WINDOW: u32 = 32 * 1024 * 1024;
const STREAMS_MAX: u32 = 64;
/// Requested socket buffer size. The operating system may grant less.
const SOCKET_BYTES: usize = 4 * 1024 * 1024;
/// Maximum number of concurrent handshakes; more are refused.
const HANDSHAKES: usize = 64;
const HANDSHAKE: Duration = Duration::from_secs(5);

/// The endpoint and its connections, one to each peer.
pub(crate) struct Bulk {
    /// `None` once it is closed. Every handle keeps the socket open.
    endpoint: Mutex<Option<Endpoint>>,
    keys: identity::Keypair,
    alpn: Vec<u8>,
    transport: Arc<quinn::TransportConfig>,
    members: Members,
    connections: Mutex<BTreeMap<NodeId, Connection>>,
    shared: OnceLock<Weak<Shared>>,
}

/// Why the bulk lane cannot be set up.
#[derive(Debug, thiserror::Error)]
pub(crate) enum SetupError {
    #[error(transparent)]
    Certificate(#[from] libp2p::tls::certificate::GenError),
    #[error(transparent)]
    CipherSuite(#[from] quinn::crypto::rustls::NoInitialCipherSuite),
    #[error(transparent)]
    Socket(#[from] std::io::Error),
}

impl Bulk {
    /// Listens on the socket.
    pub(crate) fn new(
        socket: UdpSocket,
        keys: &identity::Keypair,
        cluster: &ClusterId,
        members: Members,
        silence: Duration,
    ) -> Result<Bulk, SetupError> {
        let alpn = format!("vigil-bulk/1/{}", &cluster.to_string()[..16]).into_bytes();
        let mut tls = libp2p::tls::make_server_config(keys)?;
        tls.alpn_protocols = vec![alpn.clone()];
        let crypto = QuicServerConfig::try_from(tls)?;
        let transport = Arc::new(tuned(silence));
        let mut server = quinn::ServerConfig::with_crypto(Arc::new(crypto));
        server.transport_config(transport.clone());
        let endpoint =
            Endpoint::new(quinn::EndpointConfig::default(), Some(server), socket, Arc::new(quinn::TokioRuntime))?;
        let endpoint = Mutex::new(Some(endpoint));
        let keys = keys.clone();
        let connections = Mutex::default();
        let shared = OnceLock::new();
        Ok(Bulk { endpoint, keys, alpn, transport, members, connections, shared })
    }

    /// Accepts connections until [`Bulk::close`].
    pub(crate) async fn run(shared: Arc<Shared>) {
        let Some(bulk) = &shared.bulk else { return };
        bulk.shared.set(Arc::downgrade(&shared)).ok();
        let Some(endpoint) = lock(&bulk.endpoint).clone() else { return };
        let handshakes = Arc::new(Semaphore::new(HANDSHAKES));
        while let Some(incoming) = endpoint.accept().await {
            let Ok(place) = handshakes.clone().try_acquire_owned() else {
                incoming.refuse();
                continue;
            };
            let shared = shared.clone();
            tokio::spawn(async move {
                let accepted = async { incoming.accept().ok()?.await.ok() };
                let connection = timeout(HANDSHAKE, accepted).await.ok().flatten();
                drop(place);
                if let Some(connection) = connection
                    && let Some(bulk) = &shared.bulk
                {
                    bulk.welcome(connection);
                }
            });
        }
    }

    /// Closes all connections, and lets go of the socket.
    pub(crate) fn close(&self) {
        if let Some(endpoint) = lock(&self.endpoint).take() {
            endpoint.close(VarInt::from_u32(0), b"stopping");
        }
        lock(&self.connections).clear();
    }

    /// Closes the connection to a peer.
    pub(crate) fn drop_peer(&self, node: &NodeId) {
        if let Some(connection) = lock(&self.connections).remove(node) {
            connection.close(VarInt::from_u32(2), b"removed");
        }
    }

    /// Registers a connection if the peer is a member, and returns the peer's key.
    fn welcome(&self, connection: Connection) -> Option<NodeId> {
        let Some(peer) = peer_at(&connection).filter(|peer| self.members.contains(peer)) else {
            connection.close(VarInt::from_u32(1), b"not a member");
            return None;
        };
        let node = node_of(&peer)?;
        lock(&self.connections).insert(node, connection.clone());
        if let Some(shared) = self.shared.get().and_then(Weak::upgrade) {
            tokio::spawn(answer(shared, node, connection));
        }
        Some(node)
    }

    async fn connection(&self, link: &OpenLink) -> Result<Connection, StreamError> {
        let open = lock(&self.connections).get(&link.node).cloned();
        if let Some(open) = open.filter(|open| open.close_reason().is_none()) {
            return Ok(open);
        }
        let broken = |error: &dyn std::fmt::Display| StreamError::Broken(format!("bulk lane: {error}"));
        let address = address_of(link).ok_or(StreamError::NoLink)?;
        let config = self.client(link).map_err(|error| broken(&error))?;
        let endpoint = lock(&self.endpoint).clone().ok_or(StreamError::NoLink)?;
        let connecting = endpoint.connect_with(config, address, "l").map_err(|error| broken(&error))?;
        let connected = timeout(HANDSHAKE, connecting).await.map_err(|_| broken(&"no answer"))?;
        let connection = connected.map_err(|error| broken(&error))?;
        self.welcome(connection.clone()).filter(|node| *node == link.node).ok_or(StreamError::NoLink)?;
        Ok(connection)
    }

    fn client(&self, link: &OpenLink) -> Result<quinn::ClientConfig, SetupError> {
        let peer = peer_of(&link.node);
        let mut tls = libp2p::tls::make_client_config(&self.keys, peer)?;
        tls.alpn_protocols = vec![self.alpn.clone()];
        let crypto = QuicClientConfig::try_from(tls)?;
        let mut config = quinn::ClientConfig::new(Arc::new(crypto));
        config.transport_config(self.transport.clone());
        Ok(config)
    }
}

impl Lane for Bulk {
    fn open<'a>(&'a self, link: &'a OpenLink) -> BoxFuture<'a, Result<Halves, StreamError>> {
        Box::pin(async move {
            let connection = self.connection(link).await?;
            let opened = timeout(HANDSHAKE, connection.open_bi()).await;
            let (write, read) = opened
                .map_err(|_| StreamError::Broken("bulk lane: no stream".into()))?
                .map_err(|error| StreamError::Broken(error.to_string()))?;
            Ok((Box::new(read) as _, Box::new(write) as _))
        })
    }
}

/// Serves pulls on a connection until it closes.
async fn answer(shared: Arc<Shared>, node: NodeId, connection: Connection) {
    let Some(bulk) = &shared.bulk else { return };
    while let Ok((write, read)) = connection.accept_bi().await {
        if !peer_of(&node).is_some_and(|peer| bulk.members.contains(&peer)) {
            connection.close(VarInt::from_u32(2), b"removed");
            break;
        }
        tokio::spawn(serve(shared.clone(), node, (Box::new(read), Box::new(write))));
    }
    let mut connections = lock(&bulk.connections);
    if connections.get(&node).is_some_and(|current| current.stable_id() == connection.stable_id()) {
        connections.remove(&node);
    }
}

/// Returns the address of the peer's bulk lane. If this node dialled, it is the port after the dialled one, because a
/// forwarded port may differ from the one that the peer knows.
pub(crate) fn address_of(link: &OpenLink) -> Option<SocketAddr> {
    let mut address = socket_of(&link.address)?;
    let port = if link.dialled { address.port().checked_add(1)? } else { link.bulk_port };
    address.set_port(port);
    (link.bulk_port != 0).then_some(address)
}

fn peer_at(connection: &Connection) -> Option<PeerId> {
    let certificates =
        connection.peer_identity()?.downcast::<Vec<rustls::pki_types::CertificateDer<'static>>>().ok()?;
    Some(libp2p::tls::certificate::parse(certificates.first()?).ok()?.peer_id())
}

fn tuned(silence: Duration) -> quinn::TransportConfig {
    let mut config = quinn::TransportConfig::default();
    config
        .congestion_controller_factory(Arc::new(quinn::congestion::BbrConfig::default()))
        .stream_receive_window(VarInt::from_u32(STREAM_WINDOW))
        .receive_window(VarInt::from_u32(CONNECTION_WINDOW))
        .send_window(u64::from(CONNECTION_WINDOW))
        .max_concurrent_bidi_streams(VarInt::from_u32(STREAMS_MAX))
        .max_concurrent_uni_streams(VarInt::from_u32(0))
        .datagram_receive_buffer_size(None)
        .max_idle_timeout(IdleTimeout::try_from(silence).ok())
        .keep_alive_interval(Some(silence / 3));
    config
}

/// Binds the bulk lane's socket on the port after `listen`, and returns it with the main address. For port 0, the system
/// picks that address. Returns `None` if either port is taken.
pub(crate) fn bind_beside(listen: SocketAddr) -> Option<(SocketAddr, UdpSocket)> {
    let main = UdpSocket::bind(listen).and_then(|socket| socket.local_addr()).ok()?;
    let socket = UdpSocket::bind(SocketAddr::new(listen.ip(), main.port().checked_add(1)?)).ok()?;
    let buffers = socket2::SockRef::from(&socket);
    buffers.set_recv_buffer_size(SOCKET_BYTES).ok();
    buffers.set_send_buffer_size(SOCKET_BYTES).ok();
    Some((main, socket))
}
