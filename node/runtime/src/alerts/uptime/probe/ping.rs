//! The ping probe. It uses the ICMP sockets that Linux offers without privileges.

use std::io::ErrorKind;
use std::net::SocketAddr;
use std::time::Duration;

use socket2::{Domain, Protocol, Socket, Type};
use tokio::net::UdpSocket;

use super::{ProbeError, first_success};

/// One lost packet is no failure.
const RESEND_AFTER: Duration = Duration::from_secs(1);

/// Resolves once one of the addresses has replied.
pub(super) async fn echo(addresses: Vec<SocketAddr>) -> Result<(), ProbeError> {
    first_success(addresses.into_iter().map(echo_from).collect()).await
}

async fn echo_from(address: SocketAddr) -> Result<(), ProbeError> {
    let (protocol, request, reply) =
        if address.is_ipv4() { (Protocol::ICMPV4, 8, 0) } else { (Protocol::ICMPV6, 128, 129) };
    let socket = open(Domain::for_address(address), protocol).map_err(|error| match error.kind() {
        ErrorKind::PermissionDenied => ProbeError::NoPing(rustix::process::getegid().as_raw()),
        _ => ProbeError::Socket(error),
    })?;
    socket.connect(address).await.map_err(ProbeError::Connect)?;
    // The kernel fills in the checksum and the identifier, and delivers only the replies that have that identifier.
    let mut packet = [0_u8; 24];
    packet[0] = request;
    let mut received = [0_u8; 64];
    loop {
        packet[7] = packet[7].wrapping_add(1);
        socket.send(&packet).await.map_err(ProbeError::Exchange)?;
        if let Ok(length) = tokio::time::timeout(RESEND_AFTER, socket.recv(&mut received)).await
            && length.map_err(ProbeError::Exchange)? > 0
            && received[0] == reply
        {
            return Ok(());
        }
    }
}

fn open(domain: Domain, protocol: Protocol) -> std::io::Result<UdpSocket> {
    let socket = Socket::new(domain, Type::DGRAM, Some(protocol))?;
    socket.set_nonblocking(true)?;
    UdpSocket::from_std(socket.into())
}
