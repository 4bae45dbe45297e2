//! Opens the TCP connection to a target.

use std::io;
use std::net::{IpAddr, SocketAddr, ToSocketAddrs};
use std::sync::Arc;
use std::time::Duration;

use futures::stream::{FuturesUnordered, StreamExt};
use rustix::io::Errno;
use tokio::net::TcpStream;
use tokio::sync::Semaphore;

use crate::base::task::blocking;

/// The head start of each address of a host before the next one is tried too.
const NEXT_ADDRESS_AFTER: Duration = Duration::from_millis(250);

#[derive(Debug, thiserror::Error)]
pub(super) enum ConnectError {
    #[error("cannot look up the host: {0}")]
    Lookup(#[source] io::Error),
    #[error("cannot connect: {0}")]
    Connect(#[source] io::Error),
}

/// Connects to the first address of the host that answers.
pub(super) async fn connect(host: &str, port: u16, lookups: &Arc<Semaphore>) -> Result<TcpStream, ConnectError> {
    let addresses = look_up(host, port, lookups).await.map_err(ConnectError::Lookup)?;
    connect_to_any(addresses).await.map_err(ConnectError::Connect)
}

/// Connects to the first of these addresses that answers. If none does, an error that tells of the target is preferred
/// to one such as this host's lack of IPv6.
pub(crate) async fn connect_to_any(addresses: Vec<SocketAddr>) -> io::Result<TcpStream> {
    let mut waiting = addresses.into_iter();
    let mut attempts = FuturesUnordered::new();
    let mut failure: Option<io::Error> = None;
    loop {
        attempts.extend(waiting.next().map(TcpStream::connect));
        match tokio::time::timeout(NEXT_ADDRESS_AFTER, attempts.next()).await {
            Ok(Some(Ok(stream))) => return Ok(stream),
            Ok(Some(Err(error))) => failure = failure.filter(|earlier| !is_local(earlier)).or(Some(error)),
            Ok(None) => return Err(failure.unwrap_or_else(|| io::ErrorKind::NotFound.into())),
            Err(_still_trying) => {}
        }
    }
}

/// Whether the error says that this host cannot, or may not, use a socket.
pub(crate) fn is_local(error: &io::Error) -> bool {
    const LOCAL: [Errno; 8] = [
        Errno::MFILE,
        Errno::NFILE,
        Errno::NOBUFS,
        Errno::NOMEM,
        Errno::ADDRNOTAVAIL,
        Errno::AFNOSUPPORT,
        Errno::ACCESS,
        Errno::PERM,
    ];
    Errno::from_io_error(error).is_some_and(|errno| LOCAL.contains(&errno))
}

async fn look_up(host: &str, port: u16, lookups: &Arc<Semaphore>) -> io::Result<Vec<SocketAddr>> {
    if let Ok(address) = host.parse::<IpAddr>() {
        return Ok(vec![SocketAddr::new(address, port)]);
    }
    // The thread keeps the permit even after the scrape has timed out. Otherwise a name server that does not answer
    // would take all the threads on which queries and writes depend.
    let permit = lookups.clone().acquire_owned().await;
    let host = host.to_owned();
    let found = blocking(move || {
        let _permit = permit;
        (host.as_str(), port).to_socket_addrs().map(Iterator::collect)
    });
    found.await.map_err(io::Error::other)?
}
