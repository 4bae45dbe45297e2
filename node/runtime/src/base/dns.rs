//! Asks one DNS server over UDP, and over TCP if the answer does not fit.

use std::io;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::time::Duration;

use hickory_proto::op::{Message, MessageType, OpCode, Query};
use hickory_proto::rr::{Name, RecordType};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpStream, UdpSocket};
use tokio::time::{Instant, timeout_at};

/// One lost packet is no failure.
const RESEND_AFTER: Duration = Duration::from_secs(1);
/// A server sends only 512 to a client that does not offer more.
const DATAGRAM_BYTES_MAX: usize = 4_096;
/// The flag TC, in the third byte of a message.
const TRUNCATED: u8 = 0b10;

#[derive(Debug, thiserror::Error)]
pub(crate) enum DnsError {
    #[error("the question is invalid: {0}")]
    Question(String),
    #[error("this node cannot open a socket: {0}")]
    Socket(#[source] io::Error),
    #[error("cannot connect to the name server: {0}")]
    Connect(#[source] io::Error),
    #[error("no answer from the name server: {0}")]
    Exchange(#[source] io::Error),
    #[error("the answer over TCP is malformed")]
    Malformed,
}

/// An encoded question with a random id.
pub(crate) struct DnsQuestion {
    id: u16,
    bytes: Vec<u8>,
}

impl DnsQuestion {
    /// The name is a full one, whether or not it ends with a dot.
    pub(crate) fn new(name: &str, record_type: RecordType) -> Result<DnsQuestion, DnsError> {
        let mut name = Name::from_ascii(name).map_err(invalid)?;
        name.set_fqdn(true);
        let id = u16::from_be_bytes(vigil_encryption::random().map_err(invalid)?);
        let mut question = Message::new(id, MessageType::Query, OpCode::Query);
        question.metadata.recursion_desired = true;
        question.add_query(Query::query(name, record_type));
        Ok(DnsQuestion { id, bytes: question.to_vec().map_err(invalid)? })
    }

    /// Asks until the server answers, so the caller needs a time limit.
    pub(crate) async fn ask(&self, server: SocketAddr) -> Result<Message, DnsError> {
        if let Some(answer) = over_udp(server, self.id, &self.bytes).await? {
            return Ok(answer);
        }
        let bytes = over_tcp(server, &self.bytes).await.map_err(DnsError::Exchange)?;
        answer_to(self.id, &bytes).ok_or(DnsError::Malformed)
    }
}

fn invalid(error: impl std::fmt::Display) -> DnsError {
    DnsError::Question(error.to_string())
}

fn answer_to(id: u16, bytes: &[u8]) -> Option<Message> {
    let message = Message::from_vec(bytes).ok()?;
    (message.metadata.id == id && message.metadata.message_type == MessageType::Response).then_some(message)
}

/// Returns `None` if the answer is truncated.
async fn over_udp(server: SocketAddr, id: u16, question: &[u8]) -> Result<Option<Message>, DnsError> {
    let any = if server.is_ipv4() { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() };
    let socket = UdpSocket::bind(SocketAddr::new(any, 0)).await.map_err(DnsError::Socket)?;
    socket.connect(server).await.map_err(DnsError::Connect)?;
    let mut received = vec![0; DATAGRAM_BYTES_MAX];
    loop {
        socket.send(question).await.map_err(DnsError::Exchange)?;
        let resend_at = Instant::now() + RESEND_AFTER;
        while let Ok(length) = timeout_at(resend_at, socket.recv(&mut received)).await {
            let datagram = &received[..length.map_err(DnsError::Exchange)?];
            // It may end in the middle of a record, so only its header is read.
            if datagram.starts_with(&id.to_be_bytes()) && datagram.get(2).is_some_and(|flags| flags & TRUNCATED != 0) {
                return Ok(None);
            }
            if let Some(answer) = answer_to(id, datagram) {
                return Ok(Some(answer));
            }
        }
    }
}

async fn over_tcp(server: SocketAddr, question: &[u8]) -> io::Result<Vec<u8>> {
    let mut stream = TcpStream::connect(server).await?;
    let length = u16::try_from(question.len()).map_err(io::Error::other)?;
    stream.write_all(&[&length.to_be_bytes(), question].concat()).await?;
    let mut answer = vec![0; stream.read_u16().await?.into()];
    stream.read_exact(&mut answer).await?;
    Ok(answer)
}
