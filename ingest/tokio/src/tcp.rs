//! Accepts TCP connections and dispatches them to the protocol handler.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use rustls::{AlertDescription, CertificateError};
use socket2::{SockRef, TcpKeepalive};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};
use tokio_rustls::TlsAcceptor;
use tracing::Instrument;
use vigil_ingest::{InputKind, Transport};

use crate::control::{ConnectionSlot, Job};
use crate::limits::HANDSHAKE_SECONDS;
use crate::proxy::{self, ProxyError};
use crate::{drain, forward, relp, stream, wef};

/// Idle time before TCP keepalive probes start.
const KEEPALIVE: Duration = Duration::from_secs(60);
/// Delay after a failed accept, for example when too many files are open.
const PAUSE: Duration = Duration::from_millis(200);

/// Accepts connections until stopped, then waits for them to finish.
pub(crate) async fn listen(listener: Arc<TcpListener>, transport: Transport, mut job: Job) {
    let mut connections = JoinSet::new();
    loop {
        let mut stop = job.clone();
        tokio::select! {
            biased;
            () = stop.stopping() => break,
            Some(_) = connections.join_next() => {}
            accepted = listener.accept() => match accepted {
                Ok((stream, peer)) => admit(stream, peer, transport, &mut job, &mut connections),
                Err(error) => {
                    job.note(&format!("cannot accept a connection: {error}"));
                    sleep(PAUSE).await;
                }
            },
        }
    }
    // A socket that the next settings use stays open, and keeps its waiting connections.
    if let Some(listener) = Arc::into_inner(listener) {
        for (stream, peer) in close(listener, job.connections_max()) {
            admit(stream, peer, transport, &mut job, &mut connections);
        }
    }
    while connections.join_next().await.is_some() {}
}

/// Closes a socket, and returns the connections that were waiting there. Their senders may already have written.
fn close(listener: TcpListener, most: usize) -> Vec<(TcpStream, SocketAddr)> {
    let Ok(listener) = listener.into_std() else { return Vec::new() };
    let accept = || {
        let (stream, peer) = listener.accept().ok()?;
        stream.set_nonblocking(true).ok()?;
        Some((TcpStream::from_std(stream).ok()?, peer))
    };
    std::iter::from_fn(accept).take(most).collect()
}

fn admit(stream: TcpStream, peer: SocketAddr, transport: Transport, job: &mut Job, connections: &mut JoinSet<()>) {
    job.changed();
    let Some(place) = job.place() else { return turn_away(job) };
    let span = tracing::debug_span!("connection", source = job.source().spec.name, client = %peer);
    connections.spawn(connect(stream, peer, transport, job.clone(), place).instrument(span));
}

/// Returns the address of the sender, which a proxy may have to name. `None` means that the connection is refused.
async fn sender(stream: &mut TcpStream, peer: SocketAddr, job: &Job) -> Option<SocketAddr> {
    if !job.source().spec.proxy_protocol {
        return Some(peer);
    }
    let header = tokio::select! {
        biased;
        header = timeout(Duration::from_secs(HANDSHAKE_SECONDS), proxy::read_sender(stream)) => header,
        () = drain::grace_period(job.clone()) => return None,
    };
    let why = match header {
        Ok(Ok(sender)) => return Some(sender.unwrap_or(peer)),
        // Health checks connect and leave.
        Ok(Err(ProxyError::Closed | ProxyError::Io(_))) => return None,
        Ok(Err(error)) => error.to_string(),
        Err(_) => format!("it took longer than {HANDSHAKE_SECONDS} s"),
    };
    job.counts().turn_away(1, &format!("no PROXY header from {}: {why}", peer.ip()), job.now());
    None
}

fn turn_away(job: &Job) {
    let limit = job.connections_max();
    tracing::debug!(source = job.source().spec.name, limit, "turned a connection away: too many are open");
    let setting = if limit < job.source().spec.connections { "the limit of open files" } else { "`connections`" };
    job.counts().turn_away(1, &format!("{limit} connections are open already; raise {setting}"), job.now());
}

async fn connect(mut stream: TcpStream, peer: SocketAddr, transport: Transport, job: Job, _place: ConnectionSlot) {
    tracing::debug!("accepted a connection");
    // Best effort: without keepalive, a dead peer is merely noticed later.
    let _ = SockRef::from(&stream).set_tcp_keepalive(&TcpKeepalive::new().with_time(KEEPALIVE));
    let Some(peer) = sender(&mut stream, peer, &job).await else { return };
    if transport != Transport::Tls {
        return serve_connection(stream, peer, job).await;
    }
    let config = job.tls().expect("a source that listens by TLS was started with a certificate");
    let handshake = timeout(Duration::from_secs(HANDSHAKE_SECONDS), TlsAcceptor::from(config).accept(stream));
    let greeted = tokio::select! {
        greeted = handshake => greeted,
        () = drain::grace_period(job.clone()) => return,
    };
    match greeted {
        Ok(Ok(stream)) if job.source().spec.input_kind == InputKind::Wef => wef::serve(stream, peer, job).await,
        Ok(Ok(stream)) => serve_connection(stream, peer, job).await,
        Ok(Err(error)) => {
            tracing::debug!(%error, "the TLS handshake failed");
            let hint = likely_cause(&error).map(|cause| format!("; {cause}")).unwrap_or_default();
            job.note(&format!("no TLS with {}: {error}{hint}", peer.ip()));
        }
        Err(_) => job.note(&format!("no TLS with {}: it took longer than {HANDSHAKE_SECONDS} s", peer.ip())),
    }
}

/// Explains the failures of a handshake that follow from a mistake in setting up a sender.
fn likely_cause(error: &std::io::Error) -> Option<&'static str> {
    match error.get_ref()?.downcast_ref::<rustls::Error>()? {
        rustls::Error::InvalidMessage(_) => Some("the sender may not be using TLS"),
        rustls::Error::AlertReceived(AlertDescription::UnknownCA | AlertDescription::BadCertificate) => {
            Some("the sender does not trust `tls_cert`, or expects another name in it")
        }
        rustls::Error::InvalidCertificate(CertificateError::UnknownIssuer | CertificateError::Other(_)) => {
            Some("the sender needs a certificate of X.509 version 3 that an authority in `client_ca` has issued")
        }
        _ => None,
    }
}

async fn serve_connection<S>(stream: S, peer: SocketAddr, job: Job)
where
    S: tokio::io::AsyncRead + tokio::io::AsyncWrite + Unpin + Send,
{
    match job.source().spec.input_kind {
        InputKind::Forward => forward::serve(stream, peer, job).await,
        InputKind::Relp => relp::serve(stream, peer, job).await,
        _ => stream::read(stream, peer, job).await,
    }
    tracing::debug!("a connection ended");
}
