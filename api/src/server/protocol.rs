//! Serves one connection with HTTP/1.1 or HTTP/2, as the client chooses, and closes it when idle.

use std::convert::Infallible;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::response::Response;
use hyper::Request;
use hyper::body::Incoming;
use hyper::server::conn::{http1, http2};
use hyper::service::{Service, service_fn};
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use vigil_signin::sso::ClientChain;

use crate::Stop;
use crate::auth::access::{Connection, Socket};
use crate::limits::{HTTP2_CONNECTION_BYTES_MAX, HTTP2_HEADERS_BYTES_MAX, HTTP2_STREAM_BYTES_MAX, HTTP2_STREAMS_MAX};
use crate::server::activity::{self, Busy};
use crate::server::write_timeout::WriteTimeout;

/// Start of the HTTP/2 preface; no HTTP/1.1 method has this name.
const PREFACE: &[u8] = b"PRI";
/// Polling interval while only part of the preface has arrived.
const PREFACE_PAUSE: Duration = Duration::from_millis(5);
/// Maximum number of polls. A slower client is treated as HTTP/1.1, which has its own header timeout.
const PREFACE_PEEKS: usize = 200;

/// The HTTP version of a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Version {
    One,
    Two,
}

impl Version {
    /// Returns the version negotiated in the TLS handshake.
    pub(crate) fn agreed(protocol: Option<&[u8]>) -> Version {
        if protocol == Some(b"h2") { Version::Two } else { Version::One }
    }

    /// Detects the version from the client's first bytes. Returns `None` if it sends nothing within the timeout.
    pub(crate) async fn detect(stream: &TcpStream, time_limit: Duration) -> Option<Version> {
        tokio::time::timeout(time_limit, listen(stream)).await.ok().flatten()
    }
}

async fn listen(stream: &TcpStream) -> Option<Version> {
    let mut head = [0; PREFACE.len()];
    for _ in 0..PREFACE_PEEKS {
        let received = match stream.peek(&mut head).await.ok()? {
            0 => return None,
            count => &head[..count],
        };
        if received == PREFACE {
            return Some(Version::Two);
        }
        if !PREFACE.starts_with(received) {
            return Some(Version::One);
        }
        // Data is already available, so another peek would return immediately.
        tokio::time::sleep(PREFACE_PAUSE).await;
    }
    Some(Version::One)
}

/// Serves connections.
#[derive(Clone)]
pub(crate) struct ConnectionServer {
    router: Router,
    one: http1::Builder,
    two: http2::Builder<TokioExecutor>,
    time_limit: Duration,
    socket: Option<Socket>,
    chain: Option<ClientChain>,
}

impl ConnectionServer {
    /// Creates a server for this router. Clients that are silent for the timeout `time_limit` are disconnected.
    pub(crate) fn new(router: Router, time_limit: Duration, socket: Option<Socket>) -> ConnectionServer {
        let mut one = http1::Builder::new();
        // Without a timer, hyper would wait forever for the request headers.
        one.timer(TokioTimer::new()).header_read_timeout(time_limit);
        let mut two = http2::Builder::new(TokioExecutor::new());
        two.timer(TokioTimer::new())
            .max_concurrent_streams(HTTP2_STREAMS_MAX)
            .initial_connection_window_size(HTTP2_CONNECTION_BYTES_MAX)
            .initial_stream_window_size(HTTP2_STREAM_BYTES_MAX)
            .max_header_list_size(HTTP2_HEADERS_BYTES_MAX)
            // Pings detect a dead client during a long-lived streaming response.
            .keep_alive_interval(time_limit)
            .keep_alive_timeout(time_limit);
        ConnectionServer { router, one, two, time_limit, socket, chain: None }
    }

    /// Returns a copy for one connection, with the client's certificate chain if any.
    pub(crate) fn for_client(&self, chain: Option<ClientChain>) -> ConnectionServer {
        ConnectionServer { chain, ..self.clone() }
    }

    /// Serves one connection until it closes, or until the node stops and in-flight requests have finished.
    pub(crate) async fn serve<S>(
        &self,
        stream: S,
        version: Version,
        connection: Connection,
        busy: &Arc<Busy>,
        stop: Stop,
    ) where
        S: AsyncRead + AsyncWrite + Send + Unpin + 'static,
    {
        let stream = WriteTimeout::new(stream, Arc::clone(busy), self.time_limit);
        let ended = match version {
            Version::One => self.serve_http1(stream, connection, busy, stop).await,
            Version::Two => self.serve_http2(stream, connection, busy, stop).await,
        };
        if let Err(error) = ended {
            tracing::debug!(%error, "a connection broke");
        }
    }

    async fn serve_http1<S>(
        &self,
        stream: WriteTimeout<S>,
        connection: Connection,
        busy: &Arc<Busy>,
        mut stop: Stop,
    ) -> hyper::Result<()>
    where
        S: AsyncRead + AsyncWrite + Send + Unpin + 'static,
    {
        let service = service_fn(|request: Request<Incoming>| self.answer(request, connection, busy));
        // Loki's tail endpoint upgrades to a WebSocket.
        let mut served = pin!(self.one.serve_connection(TokioIo::new(stream), service).with_upgrades());
        tokio::select! {
            ended = &mut served => ended,
            () = stop.stopped() => {
                served.as_mut().graceful_shutdown();
                served.await
            }
        }
    }

    async fn serve_http2<S>(
        &self,
        stream: WriteTimeout<S>,
        connection: Connection,
        busy: &Arc<Busy>,
        mut stop: Stop,
    ) -> hyper::Result<()>
    where
        S: AsyncRead + AsyncWrite + Send + Unpin + 'static,
    {
        let service = service_fn(|request: Request<Incoming>| self.answer(request, connection, busy));
        let mut served = pin!(self.two.serve_connection(TokioIo::new(stream), service));
        tokio::select! {
            ended = &mut served => return ended,
            () = stop.stopped() => {}
            () = busy.idle(self.time_limit) => {}
        }
        served.as_mut().graceful_shutdown();
        served.await
    }

    /// Handles one request. It counts as in progress until its response has been sent.
    fn answer(
        &self,
        request: Request<Incoming>,
        connection: Connection,
        busy: &Arc<Busy>,
    ) -> impl Future<Output = Result<Response, Infallible>> + Send + use<> {
        let answer = TowerToHyperService::new(self.router.clone()).call(self.marked(request, connection));
        let under_way = busy.begin();
        async move { answer.await.map(|answer| answer.map(|body| activity::until_end(body, under_way))) }
    }

    /// Adds the connection details to the request's extensions.
    fn marked(&self, mut request: Request<Incoming>, connection: Connection) -> Request<Incoming> {
        request.extensions_mut().insert(connection);
        if let Some(socket) = &self.socket {
            request.extensions_mut().insert(socket.clone());
        }
        if let Some(chain) = &self.chain {
            request.extensions_mut().insert(chain.clone());
        }
        request
    }
}
