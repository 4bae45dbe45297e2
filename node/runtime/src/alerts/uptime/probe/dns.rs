//! The DNS probe: asks one server over UDP, and over TCP if the answer does not fit.

use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::time::Duration;

use hickory_proto::op::{Message, MessageType, OpCode, Query, ResponseCode};
use hickory_proto::rr::{Name, RecordType};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpStream, UdpSocket};
use tokio::time::{Instant, timeout_at};
use vigil_uptime::Dns;

use super::{Attempt, ProbeError, first_success};
use crate::base::cluster::identity;

/// One lost packet is no failure.
const RESEND_AFTER: Duration = Duration::from_secs(1);
/// A server sends only 512 to a client that does not offer more.
const DATAGRAM_BYTES_MAX: usize = 4_096;
/// The flag TC, in the third byte of a message.
const TRUNCATED: u8 = 0b10;

impl Attempt<'_> {
    pub(super) async fn ask(&mut self, dns: &Dns) -> Result<(), ProbeError> {
        let record_type: RecordType = dns.record.parse().map_err(invalid)?;
        let mut name = Name::from_ascii(&dns.name).map_err(invalid)?;
        name.set_fqdn(true);
        let id = u16::from_be_bytes(identity::random().map_err(invalid)?);
        let mut question = Message::new(id, MessageType::Query, OpCode::Query);
        question.metadata.recursion_desired = true;
        question.add_query(Query::query(name, record_type));
        let question = question.to_vec().map_err(invalid)?;

        let servers = self.resolve(&dns.server.host, dns.server.port).await?;
        let question = &question;
        let attempts = servers.into_iter().map(|server| async move {
            let answer = exchange(server, id, question).await?;
            let code = answer.metadata.response_code;
            if code != ResponseCode::NoError {
                return Err(ProbeError::Wrong(format!("the server answers: {code}")));
            }
            let records = answer.answers.iter().filter(|record| record.record_type() == record_type);
            let values: Vec<String> = records.map(|record| record.data.to_string()).collect();
            dns.judge(&values).map_err(ProbeError::Wrong)?;
            Ok(answer.answers.len())
        });
        let records = first_success(attempts.collect()).await?;
        self.note("probe_dns_answer_rrs", records as f64);
        Ok(())
    }
}

fn invalid(error: impl std::fmt::Display) -> ProbeError {
    ProbeError::Request(error.to_string())
}

async fn exchange(server: SocketAddr, id: u16, question: &[u8]) -> Result<Message, ProbeError> {
    if let Some(answer) = over_udp(server, id, question).await? {
        return Ok(answer);
    }
    let bytes = over_tcp(server, question).await.map_err(ProbeError::Exchange)?;
    answer_to(id, &bytes).ok_or_else(|| ProbeError::Wrong("the answer over TCP is malformed".to_owned()))
}

fn answer_to(id: u16, bytes: &[u8]) -> Option<Message> {
    let message = Message::from_vec(bytes).ok()?;
    (message.metadata.id == id && message.metadata.message_type == MessageType::Response).then_some(message)
}

/// Returns `None` if the answer is truncated.
async fn over_udp(server: SocketAddr, id: u16, question: &[u8]) -> Result<Option<Message>, ProbeError> {
    let any = if server.is_ipv4() { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() };
    let socket = UdpSocket::bind(SocketAddr::new(any, 0)).await.map_err(ProbeError::Socket)?;
    socket.connect(server).await.map_err(ProbeError::Connect)?;
    let mut received = vec![0; DATAGRAM_BYTES_MAX];
    loop {
        socket.send(question).await.map_err(ProbeError::Exchange)?;
        let resend_at = Instant::now() + RESEND_AFTER;
        while let Ok(length) = timeout_at(resend_at, socket.recv(&mut received)).await {
            let datagram = &received[..length.map_err(ProbeError::Exchange)?];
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

async fn over_tcp(server: SocketAddr, question: &[u8]) -> std::io::Result<Vec<u8>> {
    let mut stream = TcpStream::connect(server).await?;
    let length = u16::try_from(question.len()).map_err(std::io::Error::other)?;
    stream.write_all(&[&length.to_be_bytes(), question].concat()).await?;
    let mut answer = vec![0; stream.read_u16().await?.into()];
    stream.read_exact(&mut answer).await?;
    Ok(answer)
}
