//! The connection to a directory, on which every answer is checked for its size and depth.
//!
//! The client library reads only from a socket, and parses whatever arrives, even before TLS has begun. So TLS ends here,
//! and the library gets the checked messages through a pair of local sockets.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use rustls::ClientConfig;
use rustls::pki_types::ServerName;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, BufReader};
use tokio::net::{TcpStream, UnixStream};
use tokio::task::JoinSet;
use tokio_rustls::TlsConnector;
use ureq::http::Uri;

use super::{ber, responses};
use crate::limits::{LDAP_ANSWER_BYTES_MAX, LDAP_DEPTH_MAX};

const LDAP_PORT: u16 = 389;
const LDAPS_PORT: u16 = 636;
/// The request of RFC 4511, section 4.14.1, as message 1.
const START_TLS: &[u8] = b"\x30\x1d\x02\x01\x01\x77\x18\x80\x161.3.6.1.4.1.1466.20037";

#[derive(Debug, thiserror::Error)]
pub(super) enum LinkError {
    #[error(transparent)]
    Io(#[from] io::Error),
    #[error("the server refuses StartTLS")]
    StartTlsRefused,
    #[error("an answer has more than {LDAP_ANSWER_BYTES_MAX} bytes")]
    TooLarge,
    #[error("an answer is malformed, or nested more than {LDAP_DEPTH_MAX} levels deep")]
    Malformed,
}

/// Connects, and returns the socket for the library. The connection lasts as long as `tasks`.
pub(super) async fn open(
    url: &str,
    tls: Option<Arc<ClientConfig>>,
    tasks: &mut JoinSet<()>,
) -> Result<std::os::unix::net::UnixStream, LinkError> {
    let url: Uri = url.parse().map_err(io::Error::other)?;
    let host = url.host().unwrap_or_default().trim_matches(['[', ']']);
    let begins_with_tls = url.scheme_str() == Some("ldaps");
    let port = url.port_u16().unwrap_or(if begins_with_tls { LDAPS_PORT } else { LDAP_PORT });
    let mut server = TcpStream::connect((host, port)).await?;
    let (ours, theirs) = UnixStream::pair()?;
    if let Some(tls) = tls {
        if !begins_with_tls {
            start_tls(&mut server).await?;
        }
        let name = ServerName::try_from(host.to_owned()).map_err(io::Error::other)?;
        tasks.spawn(relay(TlsConnector::from(tls).connect(name, server).await?, ours));
    } else {
        tasks.spawn(relay(server, ours));
    }
    Ok(theirs.into_std()?)
}

async fn start_tls(server: &mut TcpStream) -> Result<(), LinkError> {
    server.write_all(START_TLS).await?;
    let answer = read_message(server, &AtomicUsize::new(0)).await?;
    if responses::is_extended_success(&answer) { Ok(()) } else { Err(LinkError::StartTlsRefused) }
}

/// Runs until either side fails or closes. The library then reports a broken connection.
async fn relay(server: impl AsyncRead + AsyncWrite, mut library: UnixStream) {
    let (from_server, to_server) = tokio::io::split(server);
    let (from_library, to_library) = library.split();
    // Bytes since the last request. The library keeps all entries of a search in memory.
    let received = AtomicUsize::new(0);
    let ended = tokio::select! {
        ended = pass_requests(from_library, to_server, &received) => ended,
        ended = pass_answers(BufReader::new(from_server), to_library, &received) => ended,
    };
    match ended {
        Ok(()) => {}
        Err(LinkError::Io(error)) if error.kind() == io::ErrorKind::UnexpectedEof => {}
        Err(error) => tracing::warn!(%error, "the connection to the LDAP directory has ended"),
    }
}

async fn pass_requests(
    mut library: impl AsyncRead + Unpin,
    mut server: impl AsyncWrite + Unpin,
    received: &AtomicUsize,
) -> Result<(), LinkError> {
    let mut buffer = [0; 4_096];
    loop {
        let length = library.read(&mut buffer).await?;
        if length == 0 {
            return Ok(());
        }
        received.store(0, Ordering::Relaxed);
        server.write_all(&buffer[..length]).await?;
        server.flush().await?;
    }
}

async fn pass_answers(
    mut server: impl AsyncRead + Unpin,
    mut library: impl AsyncWrite + Unpin,
    received: &AtomicUsize,
) -> Result<(), LinkError> {
    loop {
        let message = read_message(&mut server, received).await?;
        library.write_all(&message).await?;
    }
}

/// Reads exactly one message, and adds its size to `received`.
async fn read_message(server: &mut (impl AsyncRead + Unpin), received: &AtomicUsize) -> Result<Vec<u8>, LinkError> {
    let mut message = Vec::new();
    let content_bytes = loop {
        message.push(server.read_u8().await?);
        if let Some((length, _)) = ber::header(&message) {
            break length;
        }
    };
    let header_bytes = message.len();
    let bytes = content_bytes.saturating_add(header_bytes);
    if received.fetch_add(bytes, Ordering::Relaxed).saturating_add(bytes) > LDAP_ANSWER_BYTES_MAX {
        return Err(LinkError::TooLarge);
    }
    message.resize(bytes, 0);
    server.read_exact(&mut message[header_bytes..]).await?;
    if ber::is_shallow(&message) { Ok(message) } else { Err(LinkError::Malformed) }
}
