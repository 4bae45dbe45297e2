//! Reads the header of the PROXY protocol, version 1 or 2, with which a load balancer names the real sender.

use std::net::SocketAddr;

use proxy_header::{Error, ParseConfig, ProxyHeader};
use tokio::io::AsyncReadExt;
use tokio::net::TcpStream;

/// The longest header of version 2.
const HEADER_BYTES_MAX: usize = 16 + u16::MAX as usize;

/// Why a connection has no valid header.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ProxyError {
    #[error("it closed the connection")]
    Closed,
    #[error("it sent other data; with `proxy_protocol`, every sender must connect through the proxy")]
    Invalid,
    #[error(transparent)]
    Io(#[from] std::io::Error),
}

/// Consumes the header and nothing more. Returns `None` for a connection of the proxy itself.
pub(crate) async fn read_sender(stream: &mut TcpStream) -> Result<Option<SocketAddr>, ProxyError> {
    let mut header = Vec::new();
    let mut buffer = [0; 512];
    while header.len() < HEADER_BYTES_MAX {
        let consumed = header.len();
        let seen = stream.peek(&mut buffer).await?;
        if seen == 0 {
            return Err(ProxyError::Closed);
        }
        header.extend_from_slice(&buffer[..seen]);
        match ProxyHeader::parse(&header, ParseConfig::default()) {
            Ok((parsed, length)) => {
                let remaining = length.checked_sub(consumed).ok_or(ProxyError::Invalid)?;
                stream.read_exact(&mut buffer[..remaining]).await?;
                return Ok(parsed.proxied_address().map(|address| address.source));
            }
            Err(Error::BufferTooShort) => stream.read_exact(&mut buffer[..seen]).await?,
            Err(_) => break,
        };
    }
    Err(ProxyError::Invalid)
}
