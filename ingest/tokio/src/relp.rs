//! Serves RELP. A message is acknowledged only after it is stored; the client sends all others again.

use std::net::SocketAddr;
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::time::timeout;
use vigil_ingest::Datagrams;
use vigil_ingest::protocols::relp::{Command, Frame, FrameError, SERVER_CLOSE};

use crate::NotStored;
use crate::batcher::Batcher;
use crate::control::{Job, Unfinished};
use crate::drain::Drain;
use crate::limits::SOURCE_SILENT_SECONDS;
use crate::stream::decoder_config;

/// Size of one read. Its messages are stored and acknowledged together.
const READ_BYTES: usize = 256 * 1024;
const SILENT: Duration = Duration::from_secs(SOURCE_SILENT_SECONDS);

/// Why a connection ends early.
#[derive(Debug, thiserror::Error)]
enum ConnectionError {
    #[error(transparent)]
    Frame(#[from] FrameError),
    #[error(transparent)]
    Io(#[from] std::io::Error),
    #[error(transparent)]
    NotStored(#[from] NotStored),
}

/// Serves one connection until it closes or the job stops.
pub(crate) async fn serve<S: AsyncRead + AsyncWrite + Unpin>(stream: S, peer: SocketAddr, job: Job) {
    let messages = Datagrams::new(decoder_config(&job, Some(peer)));
    let mut session = Session { stream, peer, received: Vec::new(), messages, gather: Batcher::new(&job), job };
    if let Err(why) = session.run().await {
        session.job.note(&format!("RELP from {}: {why}", peer.ip()));
    }
}

struct Session<S> {
    stream: S,
    peer: SocketAddr,
    /// Received bytes that are not yet decoded.
    received: Vec<u8>,
    messages: Datagrams,
    gather: Batcher,
    job: Job,
}

/// What follows the frames that were decoded.
#[derive(PartialEq, Eq)]
enum Next {
    MoreFrames,
    Close,
}

impl<S: AsyncRead + AsyncWrite + Unpin> Session<S> {
    async fn run(&mut self) -> Result<(), ConnectionError> {
        let mut unfinished = Unfinished::new(&self.job);
        while !unfinished.is_too_much(&self.job) {
            self.received.reserve(READ_BYTES);
            let read = tokio::select! {
                biased;
                () = self.job.stopping() => break,
                read = timeout(SILENT, self.stream.read_buf(&mut self.received)) => read,
            };
            let Ok(read) = read else { break };
            if read? == 0 {
                return if self.received.is_empty() { Ok(()) } else { Err(FrameError::Incomplete.into()) };
            }
            let mut responses = String::new();
            // The messages before a malformed frame are still stored and acknowledged.
            let next = self.decode(&mut responses);
            self.gather.flush(&mut self.job).await?;
            self.send(responses.as_bytes()).await?;
            if next? == Next::Close {
                break;
            }
            unfinished.set(self.received.len());
        }
        self.close().await;
        Ok(())
    }

    /// Decodes all whole frames, and collects their responses.
    fn decode(&mut self, responses: &mut String) -> Result<Next, FrameError> {
        if self.job.changed() {
            self.messages = Datagrams::new(decoder_config(&self.job, Some(self.peer)));
        }
        let now = self.gather.now();
        let mut rest = self.received.as_slice();
        loop {
            let (frame, after) = match Frame::split(rest) {
                Err(FrameError::Incomplete) => break,
                split => split?,
            };
            rest = after;
            responses.push_str(&frame.response());
            match frame.command {
                Command::Syslog => self.messages.take(frame.data, now, &mut self.gather.batch),
                Command::Close => return Ok(Next::Close),
                Command::Open | Command::Unknown => {}
            }
        }
        let decoded = self.received.len() - rest.len();
        self.received.drain(..decoded);
        if self.received.is_empty() {
            self.received.shrink_to(READ_BYTES);
        }
        Ok(Next::MoreFrames)
    }

    async fn send(&mut self, bytes: &[u8]) -> Result<(), ConnectionError> {
        let written = async {
            self.stream.write_all(bytes).await?;
            self.stream.flush().await
        };
        tokio::select! {
            written = timeout(SILENT, written) => Ok(written.map_err(std::io::Error::from)??),
            () = self.job.abandoned() => Err(NotStored::Abandoned.into()),
        }
    }

    /// Ends the session. Further frames are discarded, since unread bytes would reset the connection, and the client
    /// might miss the last acknowledgements.
    async fn close(&mut self) {
        // The client may have left already.
        let _ = self.send(SERVER_CLOSE).await;
        let mut drain = Drain::announce(&mut self.stream).await;
        let mut discarded = vec![0; READ_BYTES];
        while drain.read(&mut self.stream, &mut discarded, &self.job).await.is_some() {}
    }
}
