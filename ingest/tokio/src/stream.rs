//! Decodes a byte stream into events, regardless of the transport.

use std::net::SocketAddr;
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite};
use tokio::time::{Instant, sleep_until};
use vigil_ingest::limits::LINE_BYTES_MAX;
use vigil_ingest::{Decoder, InputKind};

use crate::batcher::Batcher;
use crate::control::{Job, PEER, Unfinished};
use crate::drain::Drain;
use crate::gelf::Messages;
use crate::limits::{CONTINUATION_MILLISECONDS, SOURCE_SILENT_SECONDS};

/// Size of one read, chosen to suit the decoder.
const READ_BYTES: usize = 64 * 1024;

/// Reads one connection until it closes or the job stops.
pub(crate) async fn read<S: AsyncRead + AsyncWrite + Unpin>(mut stream: S, peer: SocketAddr, job: Job) {
    let mut flow = Flow::new(job, Some(peer));
    let mut buffer = vec![0; READ_BYTES];
    while let Some(read) = flow.next(&mut stream, &mut buffer).await {
        flow.take(&buffer[..read]);
        if flow.unfinished.is_too_much(&flow.job) {
            return flow.end().await;
        }
    }
    if flow.job.is_stopping() {
        flow.drain(&mut stream, &mut buffer).await;
    }
    drop(stream);
    flow.end().await;
}

/// A decoder and its pending events.
pub(crate) struct Flow {
    job: Job,
    peer: Option<SocketAddr>,
    decoder: Decoder,
    /// Message framing, for GELF only.
    gelf: Option<Messages>,
    gather: Batcher,
    unfinished: Unfinished,
    /// When data last arrived.
    last_read: Instant,
    /// When to check whether pending lines form a complete event.
    ask: Option<Instant>,
}

impl Flow {
    pub(crate) fn new(job: Job, peer: Option<SocketAddr>) -> Flow {
        let records_sender = matches!(job.source().spec.input_kind, InputKind::Syslog | InputKind::Socket);
        let peer = if records_sender { peer } else { None };
        let gelf = (job.source().spec.input_kind == InputKind::Gelf).then(Messages::default);
        let decoder = decoder(&job, peer);
        let gather = Batcher::new(&job);
        let unfinished = Unfinished::new(&job);
        Flow { job, peer, decoder, gelf, gather, unfinished, last_read: Instant::now(), ask: None }
    }

    /// Reads the next bytes. Returns `None` at the end of the stream, after the idle timeout, or when the job stops.
    async fn next<S: AsyncRead + Unpin>(&mut self, stream: &mut S, buffer: &mut [u8]) -> Option<usize> {
        loop {
            let due = self.due();
            let room = self.gather.has_room();
            tokio::select! {
                biased;
                () = self.job.stopping() => return None,
                () = self.gather.settle() => {}
                read = stream.read(buffer), if room => return self.bytes_read(read),
                () = sleep_until(due) => {
                    if self.last_read.elapsed() >= Duration::from_secs(SOURCE_SILENT_SECONDS) {
                        self.job.note(&format!("a connection was silent for {SOURCE_SILENT_SECONDS} s and was closed"));
                        return None;
                    }
                    self.pass_time();
                }
            }
        }
    }

    /// Reads what the sender wrote before it could notice that the source stops.
    async fn drain<S: AsyncRead + AsyncWrite + Unpin>(&mut self, stream: &mut S, buffer: &mut [u8]) {
        let mut drain = Drain::announce(stream).await;
        while self.gather.make_room(&mut self.job).await
            && !self.unfinished.is_too_much(&self.job)
            && let Some(read) = drain.read(stream, buffer, &self.job).await
        {
            self.take(&buffer[..read]);
        }
    }

    fn bytes_read(&self, read: std::io::Result<usize>) -> Option<usize> {
        if let Err(error) = &read {
            self.job.note(&format!("a connection broke: {error}"));
        }
        read.ok().filter(|read| *read > 0)
    }

    /// Returns the next timer deadline.
    pub(crate) fn due(&self) -> Instant {
        let silent = self.ask.unwrap_or(self.last_read + Duration::from_secs(SOURCE_SILENT_SECONDS));
        self.gather.due().map_or(silent, |due| due.min(silent))
    }

    /// Handles timers that expired while no data arrived.
    pub(crate) fn pass_time(&mut self) {
        if self.ask.is_some_and(|ask| ask <= Instant::now()) {
            let now = self.gather.now();
            let before = self.pieces();
            self.decoder.idle(now, &mut self.gather.batch);
            self.count_unfinished(before, 0);
            self.gather.took();
            self.ask = self.decoder.awaits_part().then(|| Instant::now() + continuation());
        }
        if self.gather.due().is_some_and(|due| due <= Instant::now()) {
            self.gather.hand_on();
        }
    }

    /// Decodes received bytes.
    pub(crate) fn take(&mut self, bytes: &[u8]) {
        self.follow();
        self.last_read = Instant::now();
        self.ask = Some(self.last_read + continuation());
        let now = self.gather.now();
        let before = self.pieces();
        match &mut self.gelf {
            Some(messages) => self.decoder.feed(&messages.joined(bytes), now, &mut self.gather.batch),
            None => self.decoder.feed(bytes, now, &mut self.gather.batch),
        }
        self.count_unfinished(before, bytes.len());
        self.gather.took();
    }

    /// Returns the number of complete items: accepted, dropped or rejected.
    fn pieces(&self) -> u64 {
        let batch = &self.gather.batch;
        batch.accepted() + batch.dropped() + batch.rejects().count()
    }

    /// Accounts for `bytes` new bytes. Data since the last complete item counts as held, up to the size limit of one
    /// item.
    fn count_unfinished(&mut self, pieces_before: u64, bytes: usize) {
        let held = if self.pieces() == pieces_before { self.unfinished.own() + bytes } else { 0 };
        self.unfinished.set(held.min(LINE_BYTES_MAX));
    }

    /// Applies the current settings.
    fn follow(&mut self) {
        if self.job.changed() && !self.decoder.follow(decoder_config(&self.job, self.peer)) {
            let fresh = decoder(&self.job, self.peer);
            let now = self.gather.now();
            std::mem::replace(&mut self.decoder, fresh).finish(now, &mut self.gather.batch);
        }
    }

    /// Returns the pending events and the job.
    pub(crate) fn parts(&mut self) -> (&mut Batcher, &mut Job) {
        (&mut self.gather, &mut self.job)
    }

    /// Ends the stream and waits until all events are stored.
    pub(crate) async fn end(mut self) {
        let now = self.gather.now();
        self.decoder.finish(now, &mut self.gather.batch);
        // Events that were not stored are already counted.
        let _ = self.gather.flush(&mut self.job).await;
    }
}

fn decoder(job: &Job, peer: Option<SocketAddr>) -> Decoder {
    let mut decoder = Decoder::new(decoder_config(job, peer));
    decoder.keep_detecting();
    decoder
}

pub(crate) fn decoder_config(job: &Job, peer: Option<SocketAddr>) -> vigil_ingest::DecoderConfig {
    job.decoder_config(peer.map(|peer| (PEER, peer.ip().to_string())))
}

fn continuation() -> Duration {
    Duration::from_millis(CONTINUATION_MILLISECONDS)
}
