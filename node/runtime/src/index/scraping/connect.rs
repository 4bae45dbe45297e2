//! Opens the TCP connection to a target.

use std::io;
use std::net::{IpAddr, SocketAddr, ToSocketAddrs};
use std::sync::Arc;
use std::time::Duration;

use futures::stream::{FuturesUnordered, StreamExt};
use rustix::io::Errno;
use tokio::net::TcpStream;
use tokio::sync::Semaphore;
use vigil_uptime::{NetworkPolicy, Refused};

use crate::base::task::blocking;

/// The head start of each address of a host before the next one is tried too.
const NEXT_ADDRESS_AFTER: Duration = Duration::from_millis(250);

#[derive(Debug, thiserror::Error)]
pub(super) enum ConnectError {
    #[error("cannot look up the host: {0}")]
    Lookup(#[source] io::Error),
    #[error("cannot connect: {0}")]
    Connect(#[source] io::Error),
    #[error("{}", describe(*.0))]
    Refused(#[from] Refused),
}

/// The policy's own messages name the settings of uptime checks.
fn describe(refused: Refused) -> String {
    match refused {
        Refused::NotAllowed(address) => format!("{address} is not in this node's `scrape.allow`"),
        Refused::Denied(address) => format!("{address} is in this node's `scrape.deny`"),
        Refused::Protected(address) => {
            format!(
                "{address} is a link-local or metadata address, which `scrape.allow` must list by a range of its own"
            )
        }
        Refused::NoHost(_) => refused.to_string(),
    }
}

/// Connects to the first address of the host that the policy permits and that answers.
pub(super) async fn connect(
    host: &str,
    port: u16,
    lookups: &Arc<Semaphore>,
    policy: Option<&NetworkPolicy>,
) -> Result<TcpStream, ConnectError> {
    let mut addresses = look_up(host, port, lookups).await.map_err(ConnectError::Lookup)?;
    if let Some(policy) = policy {
        addresses = permitted(addresses, policy)?;
    }
    connect_to_any(addresses).await.map_err(ConnectError::Connect)
}

/// Fails if the policy refuses all addresses.
fn permitted(mut addresses: Vec<SocketAddr>, policy: &NetworkPolicy) -> Result<Vec<SocketAddr>, Refused> {
    let first_refusal = addresses.iter().find_map(|address| policy.permit(address.ip()).err());
    addresses.retain(|address| policy.permit(address.ip()).is_ok());
    match first_refusal {
        Some(refusal) if addresses.is_empty() => Err(refusal),
        _ => Ok(addresses),
    }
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
