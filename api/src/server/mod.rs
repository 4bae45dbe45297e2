//! Serves the router with connection limits, idle timeouts and graceful shutdown.

pub(crate) mod activity;
pub(crate) mod connection_slots;
pub(crate) mod protocol;
pub(crate) mod tls;
pub(crate) mod tls_detection;
mod waiting;
pub(crate) mod write_timeout;

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use hyper_util::server::graceful::{GracefulShutdown, Watcher};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::task::JoinSet;
use vigil_backend::{Backend, ExplanationQueue};
use vigil_signin::sso::ClientChain;

use crate::app::App;
use crate::auth::access::{Connection, Socket};
use crate::limits::CONNECTIONS_REFUSED_MAX;
use crate::router::{app, routed};
use crate::routes::local_accounts::recovery::{self, Recovered, RecoveryOrder, RecoveryRefused};
use crate::server::activity::Busy;
use crate::server::connection_slots::ConnectionSlots;
use crate::server::protocol::{ConnectionServer, Version};
use crate::server::tls::Tls;
use crate::server::tls_detection::MaybeTlsStream;
use crate::{HttpOptions, Stop};

/// Backoff when the system is out of sockets.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);
/// Minimum number of connections that may be open without a slot.
const WAITING_MIN: usize = 16;
/// How long a refused client has to read the response.
const REFUSAL_TIME: Duration = Duration::from_secs(1);
/// Response to a client when no connection slot is free.
const NO_PLACE: &[u8] = b"HTTP/1.1 503 Service Unavailable\r\ncontent-type: application/json\r\nretry-after: 1\r\n\
connection: close\r\n\r\n{\"error\":{\"code\":\"busy\",\"message\":\"all connections that this node takes are in use\",\
\"hint\":\"try again in a moment; limits.connections allows more\"}}\n";

/// Serves until `options.stop`, then stops accepting and gives in-flight requests `drain` to finish. Returns whether
/// all of them did.
pub async fn serve(listener: TcpListener, backend: Arc<dyn Backend>, options: HttpOptions, drain: Duration) -> bool {
    Server::new(backend, options).serve(listener, drain).await
}

/// One router for any number of sockets, which share limits, rates and counters.
#[derive(Clone)]
pub struct Server {
    router: Router,
    options: HttpOptions,
    places: Arc<ConnectionSlots>,
    /// `None` while the node waits to join.
    app: Option<Arc<App>>,
}

/// Options of an additional listener.
#[derive(Clone, Debug, Default)]
pub struct ListenerOptions {
    /// TLS configuration; local clients may still use plain HTTP. Without it, all clients do.
    pub tls: Option<Tls>,
    /// The source that handles events arriving on this socket, if it matches the input.
    pub source: Option<String>,
    /// Connection limit of this socket, in addition to the global limit.
    pub connections: Option<usize>,
}

impl Server {
    /// Creates a server for this node.
    pub fn new(backend: Arc<dyn Backend>, options: HttpOptions) -> Server {
        let app = app(backend, options.clone());
        let places = Arc::clone(&app.places);
        Server { router: routed(Arc::clone(&app)), options, places, app: Some(app) }
    }

    /// Creates a server for a node that waits to join a cluster. It refuses requests with 503 and the current `reason`.
    pub fn waiting_to_join(reason: watch::Receiver<String>, options: HttpOptions) -> Server {
        let places = ConnectionSlots::new(options.connections);
        Server { router: waiting::router(reason), options, places, app: None }
    }

    /// Explains the next incident of a queue, unless the server stops first. Returns whether one was due.
    pub async fn explain_next_incident(&mut self, queue: &dyn ExplanationQueue) -> bool {
        let Some(app) = &self.app else { return false };
        tokio::select! {
            () = self.options.stop.stopped() => false,
            was_due = crate::explain::automatic::explain_next(app, queue) => was_due,
        }
    }

    /// Resets an administrator's account. The caller must have checked that the system's user `uid` controls the node.
    pub async fn recover_admin(&self, order: &RecoveryOrder, uid: u32) -> Result<Recovered, RecoveryRefused> {
        let not_ready = || RecoveryRefused { message: "the node is not ready".to_owned(), hint: String::new() };
        Ok(recovery::recover(self.app.as_ref().ok_or_else(not_ready)?, order, uid).await?)
    }

    /// Like [`serve`], on the node's main socket.
    pub async fn serve(&self, listener: TcpListener, drain: Duration) -> bool {
        let tls = self.options.tls.clone();
        self.run(listener, drain, tls, None, None).await
    }

    /// Like [`serve`], on an additional socket. The caller must ensure that plain HTTP is not exposed to untrusted
    /// networks.
    pub async fn serve_further(&self, listener: TcpListener, further: ListenerOptions, drain: Duration) -> bool {
        let loopback = listener.local_addr().is_ok_and(|local| local.ip().is_loopback());
        let socket = Socket { loopback, source: further.source.map(Arc::from) };
        self.run(listener, drain, further.tls, Some(socket), further.connections).await
    }

    /// Like [`serve`], on a socket that has only the public status pages. Their visitors get at most half of the node's
    /// connections, so that a crowd cannot lock out the people who work on the outage.
    pub async fn serve_status_pages(&self, listener: TcpListener, tls: Option<Tls>, drain: Duration) -> bool {
        let Some(app) = &self.app else { return true };
        let public = Server { router: crate::routes::status_pages::router(Arc::clone(app)), ..self.clone() };
        public.run(listener, drain, tls, None, Some(self.options.connections.div_ceil(2))).await
    }

    async fn run(
        &self,
        listener: TcpListener,
        drain: Duration,
        tls: Option<Tls>,
        socket: Option<Socket>,
        connections: Option<usize>,
    ) -> bool {
        let mut stop = self.options.stop.clone();
        let time_limit = self.options.time_limit;
        let connection_server = ConnectionServer::new(self.router.clone(), time_limit, socket);
        let mut run = Run {
            acceptor: Acceptor { connection_server, tls, time_limit },
            graceful: GracefulShutdown::new(),
            places: connections.map(ConnectionSlots::new).into_iter().chain([Arc::clone(&self.places)]).collect(),
            connections: JoinSet::new(),
        };
        run.accept_until(listener, &mut stop).await;
        run.drain(drain).await
    }
}

/// Returns the maximum number of sockets: those with a slot plus those waiting or being refused. The limit may derive
/// from the open file limit, so the extra ones are proportional to it.
fn sockets_max(limit: usize) -> usize {
    limit + (limit / 4).clamp(WAITING_MIN, CONNECTIONS_REFUSED_MAX)
}

/// One socket being served.
struct Run {
    acceptor: Acceptor,
    graceful: GracefulShutdown,
    /// This socket's own slots, if it has a limit, and the global slots.
    places: Arc<[Arc<ConnectionSlots>]>,
    connections: JoinSet<()>,
}

/// Shared configuration for handling accepted connections.
#[derive(Clone)]
struct Acceptor {
    connection_server: ConnectionServer,
    tls: Option<Tls>,
    time_limit: Duration,
}

impl Run {
    async fn accept_until(&mut self, listener: TcpListener, stop: &mut Stop) {
        loop {
            let accepted = tokio::select! {
                biased;
                () = stop.stopped() => return,
                accepted = listener.accept() => accepted,
            };
            match accepted {
                Ok((stream, remote)) => self.take(stream, remote, stop.clone()),
                Err(error) => {
                    tracing::warn!(%error, "cannot accept a connection");
                    tokio::time::sleep(ACCEPT_PAUSE).await;
                }
            }
            while self.connections.try_join_next().is_some() {}
            if self.is_full() {
                // A burst waits in the listen queue, where it takes no file descriptor.
                let _ = tokio::time::timeout(ACCEPT_PAUSE, self.connections.join_next()).await;
            }
        }
    }

    fn is_full(&self) -> bool {
        let limit = self.places.iter().map(|places| places.limit()).min().unwrap_or_default();
        self.connections.len() >= sockets_max(limit)
    }

    fn take(&mut self, stream: TcpStream, remote: SocketAddr, stop: Stop) {
        if self.is_full() {
            return;
        }
        // Responses are written whole, so waiting to coalesce writes would only delay them.
        let _ = stream.set_nodelay(true);
        let local = stream.local_addr().map_or(IpAddr::from([0, 0, 0, 0]), |local| local.ip());
        let connection = Connection { remote, local };
        let acceptor = self.acceptor.clone();
        let places = Arc::clone(&self.places);
        let watcher = self.graceful.watcher();
        self.connections.spawn(async move {
            let busy = Busy::new();
            let mut taken = Vec::new();
            for places in places.iter() {
                match places.take(&busy).await {
                    Some(place) => taken.push(place),
                    None => return acceptor.refuse(stream).await,
                }
            }
            tokio::select! {
                () = acceptor.handle(stream, connection, &busy, watcher, stop) => {}
                () = busy.asked_to_make_room() => {}
            }
        });
    }

    async fn drain(mut self, time: Duration) -> bool {
        let ended = tokio::time::timeout(time, self.graceful.shutdown()).await.is_ok();
        self.connections.shutdown().await;
        ended
    }
}

impl Acceptor {
    /// Responds that no slot is free, unless the socket uses TLS, whose clients could not read that.
    async fn refuse(&self, stream: TcpStream) {
        if self.tls.is_none() {
            let _ = tokio::time::timeout(REFUSAL_TIME, tls_detection::turn_away(stream, NO_PLACE)).await;
        }
    }

    /// Serves one connection. Graceful shutdown waits until `_watcher` is dropped.
    async fn handle(
        &self,
        stream: TcpStream,
        connection: Connection,
        busy: &Arc<Busy>,
        _watcher: Watcher,
        mut stop: Stop,
    ) {
        let negotiated = match &self.tls {
            None => Some(MaybeTlsStream::Plain(stream)),
            Some(tls) => tokio::select! {
                negotiated = tls_detection::negotiate(stream, tls, &connection, self.time_limit) => negotiated,
                () = stop.stopped() => None,
            },
        };
        match negotiated {
            Some(MaybeTlsStream::Tls(stream)) => {
                let version = Version::agreed(stream.get_ref().1.alpn_protocol());
                let chain = stream.get_ref().1.peer_certificates().map(|chain| ClientChain(chain.into()));
                self.connection_server.for_client(chain).serve(*stream, version, connection, busy, stop).await;
            }
            Some(MaybeTlsStream::Plain(stream)) => {
                let version = tokio::select! {
                    version = Version::detect(&stream, self.time_limit) => version,
                    () = stop.stopped() => None,
                };
                if let Some(version) = version {
                    self.connection_server.serve(stream, version, connection, busy, stop).await;
                }
            }
            None => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_burst_takes_few_sockets_beyond_a_small_limit() {
        assert_eq!([2, 64, 1_024, 65_536].map(sockets_max), [18, 80, 1_280, 65_792]);
    }
}
