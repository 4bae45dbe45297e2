//! A blocking TCP connection, with or without TLS.

use std::io::{self, ErrorKind, Read, Write};
use std::net::{Shutdown, TcpStream, ToSocketAddrs};
use std::sync::Arc;
use std::time::Duration;

use rustls::pki_types::ServerName;
use rustls::{ClientConfig, ClientConnection, Stream};
use vigil_forwarding::SendError;
use vigil_ingest::endpoint::Endpoint;

use crate::base::endpoint::{EndpointError, Surroundings};

#[derive(Debug, thiserror::Error)]
pub(super) enum SocketError {
    #[error("the connection to the target failed: {0}")]
    Io(#[source] io::Error),
    #[error("the target does not respond in time")]
    TimedOut,
    #[error("the target has closed the connection")]
    Closed,
}

impl From<io::Error> for SocketError {
    fn from(error: io::Error) -> SocketError {
        match error.kind() {
            ErrorKind::WouldBlock | ErrorKind::TimedOut => SocketError::TimedOut,
            // Many servers close without ending TLS first.
            ErrorKind::UnexpectedEof => SocketError::Closed,
            _ => SocketError::Io(error),
        }
    }
}

impl From<SocketError> for SendError {
    fn from(error: SocketError) -> SendError {
        SendError::transport(error)
    }
}

pub(super) struct Dialer {
    host: String,
    port: u16,
    tls: Option<Arc<ClientConfig>>,
    pub(super) timeout: Duration,
}

impl Dialer {
    pub(super) fn new(
        endpoint: &Endpoint,
        surroundings: &Surroundings,
        timeout: Duration,
    ) -> Result<Dialer, EndpointError> {
        let host = endpoint.address.host.trim_matches(['[', ']']).to_owned();
        Ok(Dialer { host, port: endpoint.address.port, tls: surroundings.tls(endpoint)?.map(Arc::new), timeout })
    }

    pub(super) fn connect(&self) -> Result<Socket, SocketError> {
        let mut connected = Err(ErrorKind::AddrNotAvailable.into());
        for address in (self.host.as_str(), self.port).to_socket_addrs()? {
            connected = connected.or_else(|_: io::Error| TcpStream::connect_timeout(&address, self.timeout));
        }
        let tcp = connected?;
        tcp.set_nodelay(true)?;
        tcp.set_read_timeout(Some(self.timeout))?;
        tcp.set_write_timeout(Some(self.timeout))?;
        let Some(config) = &self.tls else { return Ok(Socket { tcp, tls: None }) };
        let name = ServerName::try_from(self.host.clone()).map_err(io::Error::other)?;
        Ok(Socket { tcp, tls: Some(ClientConnection::new(config.clone(), name).map_err(io::Error::other)?) })
    }
}

pub(super) struct Socket {
    tcp: TcpStream,
    tls: Option<ClientConnection>,
}

impl Socket {
    /// Completes the TLS handshake, which otherwise waits for the first write.
    pub(super) fn shake_hands(&mut self) -> Result<(), SocketError> {
        self.write(&[])
    }

    pub(super) fn write(&mut self, bytes: &[u8]) -> Result<(), SocketError> {
        let Some(tls) = &mut self.tls else { return Ok(self.tcp.write_all(bytes)?) };
        let mut stream = Stream::new(tls, &mut self.tcp);
        stream.write_all(bytes)?;
        Ok(stream.flush()?)
    }

    /// Appends at least one byte to `received`.
    pub(super) fn read(&mut self, received: &mut Vec<u8>, timeout: Duration) -> Result<(), SocketError> {
        self.tcp.set_read_timeout(Some(timeout))?;
        let mut buffer = [0; 8192];
        let count = match &mut self.tls {
            Some(tls) => Stream::new(tls, &mut self.tcp).read(&mut buffer)?,
            None => self.tcp.read(&mut buffer)?,
        };
        received.extend_from_slice(&buffer[..count]);
        if count == 0 { Err(SocketError::Closed) } else { Ok(()) }
    }

    /// Tells the server that nothing more follows.
    pub(super) fn end_writing(&mut self) -> Result<(), SocketError> {
        if let Some(tls) = self.tls.as_mut().filter(|tls| !tls.is_handshaking()) {
            tls.send_close_notify();
            Stream::new(tls, &mut self.tcp).flush()?;
        }
        Ok(self.tcp.shutdown(Shutdown::Write)?)
    }
}
