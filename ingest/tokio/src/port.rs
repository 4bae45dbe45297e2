//! Opens listening sockets.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;

use socket2::{Domain, Protocol, Socket, Type};
use tokio::net::{TcpListener, UdpSocket};
use vigil_ingest::{Listen, Transport};

use crate::SpareSockets;
use crate::limits::SOCKET_BUFFER_BYTES;

/// Length of the kernel's queue of connections waiting to be accepted.
const BACKLOG: i32 = 1_024;

/// An open socket. It can pass to a new listener without being closed.
#[derive(Clone)]
pub(crate) enum Port {
    Datagrams(Arc<UdpSocket>),
    Streams(Arc<TcpListener>),
}

/// Identifies a socket by whether it is UDP and by its requested address.
pub(crate) type PortKey = (bool, SocketAddr);

pub(crate) fn key(listen: &Listen) -> PortKey {
    (listen.transport == Transport::Udp, listen.address)
}

impl Port {
    /// Opens a socket. Must be called within a tokio runtime.
    pub(crate) fn open(listen: &Listen) -> io::Result<Port> {
        if listen.transport == Transport::Udp { datagrams(listen.address) } else { streams(listen.address) }
    }

    /// Like [`Port::open`], but takes over a spare socket with this address if there is one.
    pub(crate) fn take_or_open(listen: &Listen, spare: &mut SpareSockets) -> io::Result<Port> {
        if listen.transport != Transport::Udp
            && let Some(listener) = spare.remove(&listen.address)
        {
            return Ok(Port::Streams(Arc::new(TcpListener::from_std(listener)?)));
        }
        Port::open(listen)
    }

    /// Returns the bound address.
    pub(crate) fn address(&self) -> io::Result<SocketAddr> {
        match self {
            Port::Datagrams(socket) => socket.local_addr(),
            Port::Streams(listener) => listener.local_addr(),
        }
    }
}

fn datagrams(address: SocketAddr) -> io::Result<Port> {
    let socket = Socket::new(Domain::for_address(address), Type::DGRAM, Some(Protocol::UDP))?;
    // The kernel caps this size; a smaller buffer is not an error.
    let _ = socket.set_recv_buffer_size(SOCKET_BUFFER_BYTES);
    socket.set_nonblocking(true)?;
    socket.bind(&address.into())?;
    Ok(Port::Datagrams(Arc::new(UdpSocket::from_std(socket.into())?)))
}

fn streams(address: SocketAddr) -> io::Result<Port> {
    let socket = Socket::new(Domain::for_address(address), Type::STREAM, Some(Protocol::TCP))?;
    // A restart must not wait for the previous process's connections.
    socket.set_reuse_address(true)?;
    socket.set_nonblocking(true)?;
    socket.bind(&address.into())?;
    socket.listen(BACKLOG)?;
    Ok(Port::Streams(Arc::new(TcpListener::from_std(socket.into())?)))
}
