//! Sends syslog messages over plain TCP or TLS, and over RELP.

use std::time::Duration;

use vigil_forwarding::protocols::syslog::{self, Format, RELP_OFFER};
use vigil_forwarding::{Event, Message, Reply, SendError, Target, Verdict};
use vigil_ingest::protocols::relp::{Frame, FrameError};

use super::socket::{Dialer, Socket, SocketError};

/// How long a syslog server must stay connected after the last message, since a proxy without a server closes at once.
const SURVIVAL: Duration = Duration::from_millis(200);
/// The number of RELP messages that may wait for their responses, which must fit into the socket's buffer.
const RELP_WINDOW: usize = 1_024;
/// After this, RELP's numbers begin again at 1.
const RELP_NUMBER_MAX: usize = 999_999_999;

/// Syslog has no acknowledgement, but an orderly close comes near: a server that ends with unread bytes resets the
/// connection instead. So each request has its own connection, and is repeated unless the server closes after this node.
///
/// Each connection is opened before the last one is closed. So a request succeeds only if the server has not restarted
/// since the one before, and an empty request checks just that.
pub(super) struct Syslog {
    dialer: Dialer,
    format: Format,
    /// For the next request.
    socket: Socket,
}

impl Syslog {
    pub(super) fn connect(dialer: Dialer, format: Format) -> Result<Syslog, SendError> {
        Ok(Syslog { socket: dialer.connect()?, dialer, format })
    }
}

impl Drop for Syslog {
    fn drop(&mut self) {
        // Otherwise rsyslog logs a broken session. Nothing depends on the result.
        let _ = self.socket.end_writing().and_then(|()| self.socket.read(&mut Vec::new(), SURVIVAL));
    }
}

impl Target for Syslog {
    fn encode(&self, event: &Event<'_>) -> Result<Vec<u8>, SendError> {
        Ok(syslog::encode(event, self.format))
    }

    fn send(&mut self, messages: &[&Message<'_>]) -> Result<Reply, SendError> {
        let mut frames = Vec::new();
        messages.iter().for_each(|message| syslog::write_counted(&message.bytes, &mut frames));
        self.socket.write(&frames)?;
        let next = match silence(&mut self.socket, SURVIVAL)? {
            SocketError::TimedOut => self.dialer.connect()?,
            early_end => return Err(early_end.into()),
        };
        self.socket.end_writing()?;
        match silence(&mut self.socket, self.dialer.timeout)? {
            SocketError::Closed => self.socket = next,
            error => return Err(error.into()),
        }
        // Only now, because some servers attend to one connection at a time. A failure belongs to the next request.
        let _ = self.socket.shake_hands();
        Ok(Reply::Accepted)
    }
}

/// Listens to a server that has nothing to say, and returns how that has ended.
fn silence(socket: &mut Socket, time: Duration) -> Result<SocketError, SendError> {
    socket.read(&mut Vec::new(), time).err().ok_or(SendError::Unexpected("a syslog server"))
}

pub(super) struct Relp {
    socket: Socket,
    format: Format,
    timeout: Duration,
    last_number: usize,
    received: Vec<u8>,
}

impl Relp {
    pub(super) fn connect(dialer: &Dialer, format: Format) -> Result<Relp, SendError> {
        let socket = dialer.connect()?;
        let mut relp = Relp { socket, format, timeout: dialer.timeout, last_number: 0, received: Vec::new() };
        match relp.exchange("open", &[RELP_OFFER])?.pop() {
            Some(Verdict::Later(reason)) => Err(SendError::Later(reason)),
            _ => Ok(relp),
        }
    }

    /// Sends a command for each piece of data, and waits for all responses.
    fn exchange(&mut self, command: &str, pieces: &[&[u8]]) -> Result<Vec<Verdict>, SendError> {
        let mut frames = Vec::new();
        let mut numbers = Vec::new();
        for data in pieces {
            self.last_number = self.last_number % RELP_NUMBER_MAX + 1;
            numbers.push(self.last_number);
            syslog::write_relp(self.last_number, command, data, &mut frames);
        }
        self.socket.write(&frames)?;
        numbers.into_iter().map(|number| self.response(number)).collect()
    }

    fn response(&mut self, number: usize) -> Result<Verdict, SendError> {
        loop {
            match Frame::split(&self.received) {
                Err(FrameError::Incomplete) => self.socket.read(&mut self.received, self.timeout)?,
                Ok((frame, rest)) if frame.number == number => {
                    let verdict = syslog::relp_verdict(&frame);
                    let length = self.received.len() - rest.len();
                    self.received.drain(..length);
                    return Ok(verdict);
                }
                // Only `serverclose` has this number.
                Ok((Frame { number: 0, .. }, _)) => return Err(SocketError::Closed.into()),
                Ok(_) | Err(_) => return Err(SendError::Unexpected("a RELP server")),
            }
        }
    }
}

impl Target for Relp {
    fn encode(&self, event: &Event<'_>) -> Result<Vec<u8>, SendError> {
        Ok(syslog::encode(event, self.format))
    }

    fn send(&mut self, messages: &[&Message<'_>]) -> Result<Reply, SendError> {
        let pieces: Vec<&[u8]> = messages.iter().map(|message| message.bytes.as_slice()).collect();
        let mut verdicts = Vec::new();
        for window in pieces.chunks(RELP_WINDOW) {
            verdicts.extend(self.exchange("syslog", window)?);
        }
        Ok(Reply::Each(verdicts))
    }
}

impl Drop for Relp {
    fn drop(&mut self) {
        // Otherwise rsyslog logs a broken session. Nothing depends on the response.
        self.timeout = SURVIVAL;
        let _ = self.exchange("close", &[b""]);
    }
}
