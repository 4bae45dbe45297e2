//! Serves Fluentd's forward protocol, including acknowledgements.
//!
//! A message with a `chunk` is acknowledged only after all its events are stored. If they cannot be stored, the
//! connection closes without an acknowledgement and the client resends them.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::UdpSocket;
use tokio::time::{Instant, sleep_until, timeout};
use vigil_ingest::protocols::forward::{ForwardError, Message, Messages, Ping, helo, pong};
use vigil_ingest::{Refusal, Writer};

use crate::NotStored;
use crate::batcher::Batcher;
use crate::control::Job;
use crate::drain::Drain;
use crate::limits::{HANDSHAKE_SECONDS, SOURCE_SILENT_SECONDS};
use crate::unpack;

/// Size of one read.
const READ_BYTES: usize = 64 * 1024;
/// Length of the handshake nonce.
const NONCE_BYTES: usize = 32;

/// Why a connection ends early.
#[derive(Debug, thiserror::Error)]
enum ConnectionError {
    #[error("cannot generate a nonce: {0}")]
    Nonce(#[from] getrandom::Error),
    #[error("the client did not prove its key in time")]
    HandshakeTimeout,
    #[error("the client left before it proved its key")]
    HandshakeAborted,
    #[error("the client does not know the key set in `secret`")]
    WrongKey,
    #[error("the connection ended within a message")]
    Truncated,
    #[error(transparent)]
    Unreadable(ForwardError),
    #[error(transparent)]
    Io(#[from] std::io::Error),
    #[error(transparent)]
    NotStored(#[from] NotStored),
}

/// Serves one connection until it closes or the job stops.
pub(crate) async fn serve<S: AsyncRead + AsyncWrite + Unpin>(stream: S, peer: SocketAddr, job: Job) {
    let mut link = Link {
        stream,
        bytes: Vec::new(),
        at: 0,
        messages: Messages::default(),
        gather: Batcher::new(&job),
        job,
        drain: None,
    };
    if let Err(why) = link.run().await {
        link.job.note(&format!("forward from {}: {why}", peer.ip()));
    }
    // Events that were not stored are already counted.
    let _ = link.gather.flush(&mut link.job).await;
}

struct Link<S> {
    stream: S,
    /// Received bytes. The next message starts at `at`.
    bytes: Vec<u8>,
    at: usize,
    messages: Messages,
    gather: Batcher,
    job: Job,
    /// Set once the source is told to stop.
    drain: Option<Drain>,
}

impl<S: AsyncRead + AsyncWrite + Unpin> Link<S> {
    async fn run(&mut self) -> Result<(), ConnectionError> {
        if let Some(key) = self.job.source().spec.secret.clone() {
            let time_limit = Duration::from_secs(HANDSHAKE_SECONDS);
            timeout(time_limit, self.greet(&key)).await.map_err(|_| ConnectionError::HandshakeTimeout)??;
        }
        let mut writer = Writer::new(self.job.decoder_config(None));
        while let Some(length) = self.next().await? {
            if self.job.changed() {
                writer = Writer::new(self.job.decoder_config(None));
            }
            let message = self.cut(length);
            self.message(&message, &mut writer).await?;
        }
        Ok(())
    }

    /// Waits for a complete message and returns its length, or `None` at the end of the stream.
    async fn next(&mut self) -> Result<Option<usize>, ConnectionError> {
        let silent = Instant::now() + Duration::from_secs(SOURCE_SILENT_SECONDS);
        loop {
            if let Some(length) =
                self.messages.next(&self.bytes[self.at..]).map_err(|broken| self.unreadable(broken))?
            {
                return Ok(Some(length));
            }
            let due = self.gather.due().unwrap_or(silent);
            let room = self.gather.has_room();
            self.bytes.drain(..std::mem::take(&mut self.at));
            if self.bytes.is_empty() {
                // The next message may be smaller and may not come soon.
                self.bytes.shrink_to(READ_BYTES);
            }
            if let Some(drain) = &mut self.drain {
                let mut buffer = vec![0; READ_BYTES];
                let Some(read) = drain.read(&mut self.stream, &mut buffer, &self.job).await else { return Ok(None) };
                self.bytes.extend_from_slice(&buffer[..read]);
                continue;
            }
            self.bytes.reserve(READ_BYTES);
            tokio::select! {
                biased;
                () = self.job.stopping() => self.drain = Some(Drain::begin()),
                () = self.gather.settle() => {}
                read = self.stream.read_buf(&mut self.bytes), if room => match read {
                    Ok(0) if self.bytes.is_empty() => return Ok(None),
                    Ok(0) => return Err(ConnectionError::Truncated),
                    Ok(_) => {}
                    Err(error) => return Err(error.into()),
                },
                () = sleep_until(due) => {
                    if silent <= Instant::now() {
                        return Ok(None);
                    }
                    self.gather.hand_on();
                }
            }
        }
    }

    fn cut(&mut self, length: usize) -> Vec<u8> {
        let begin = self.at;
        self.at += length;
        self.bytes[begin..self.at].to_vec()
    }

    fn unreadable(&mut self, broken: ForwardError) -> ConnectionError {
        let writer = Writer::new(self.job.decoder_config(None));
        writer.reject(0, Refusal::Item(broken.to_string()), b"", self.gather.now(), &mut self.gather.batch);
        ConnectionError::Unreadable(broken)
    }

    async fn message(&mut self, bytes: &[u8], writer: &mut Writer) -> Result<(), ConnectionError> {
        let mut message = match Message::read(bytes, &|packing, packed| {
            unpack::entries(packing, packed).map_err(vigil_model::Cause::new)
        }) {
            Ok(Some(message)) => message,
            Ok(None) => return Ok(()),
            Err(broken) => {
                writer.reject(0, Refusal::Item(broken.to_string()), b"", self.gather.now(), &mut self.gather.batch);
                return Ok(());
            }
        };
        let mut more = true;
        while more {
            let now = self.gather.now();
            more = message.events(writer, now, &mut self.gather.batch);
            self.gather.took();
            if !self.gather.make_room(&mut self.job).await {
                return Err(NotStored::Abandoned.into());
            }
        }
        match message.ack() {
            None => Ok(()),
            Some(ack) => {
                self.gather.flush(&mut self.job).await?;
                self.send(&ack).await
            }
        }
    }

    /// Performs the handshake in which both sides prove that they know the shared key.
    async fn greet(&mut self, key: &str) -> Result<(), ConnectionError> {
        let mut nonce = [0; NONCE_BYTES];
        getrandom::fill(&mut nonce)?;
        self.send(&helo(&nonce)).await?;
        let Some(length) = self.next().await? else {
            return Err(ConnectionError::HandshakeAborted);
        };
        let ping = Ping::read(&self.cut(length)).filter(|ping| ping.knows(&nonce, key));
        self.send(&pong(ping.as_ref(), &self.job.source().spec.name, &nonce, key)).await?;
        if ping.is_some() { Ok(()) } else { Err(ConnectionError::WrongKey) }
    }

    async fn send(&mut self, bytes: &[u8]) -> Result<(), ConnectionError> {
        let written = async {
            self.stream.write_all(bytes).await?;
            self.stream.flush().await
        };
        tokio::select! {
            written = written => Ok(written?),
            () = self.job.abandoned() => Err(NotStored::Abandoned.into()),
        }
    }
}

/// Responds to the heartbeat datagrams that older clients send to the port that they connect to.
pub(crate) async fn heartbeats(socket: Arc<UdpSocket>, mut job: Job) {
    let mut byte = [0; 2];
    loop {
        tokio::select! {
            biased;
            () = job.stopping() => return,
            received = socket.recv_from(&mut byte) => {
                // Echo only a single byte, so that this port cannot be used for amplification attacks.
                if let Ok((1, peer)) = received {
                    let _ = socket.send_to(&byte[..1], peer).await;
                }
            }
        }
    }
}
