//! Both ends of a pull: a dedicated stream with one request and the response frames.
//!
//! The requester sends one frame (≤ 4 KiB, a postcard `gossip::Pull`), and keeps its half of the stream open for as
//! long as it wants data. The response is block frames (`crdt/src/transfer.rs`) followed by an end frame: tag 0 ‖
//! postcard (next u64, `End`). A stream without the end frame was aborted.

use std::io;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use tokio::sync::OwnedSemaphorePermit;
use tokio::time::{Instant, timeout};
use vigil_gossip::Link;
use vigil_model::limits::WIRE_FRAME_BYTES_MAX;

use crate::frames::{EncodedFrame, FrameReader, FrameWriter};
use crate::lane::LaneKind;
use crate::lock::lock;
use crate::registry::OpenLink;
use crate::shared::Shared;
use crate::types::StreamError;

/// Inactivity timeout of a pull stream. The other side may have to read from a slow disk or wait for capacity in its
/// own queues.
const STALL: Duration = Duration::from_secs(60);
/// How often a pull reports that it is still receiving.
const PROGRESS: Duration = Duration::from_secs(2);
/// Timeout for a peer to send its request on a stream that it opened.
pub(crate) const REQUEST: Duration = Duration::from_secs(10);
/// Maximum request size. A `Pull` is under a hundred bytes.
pub(crate) const REQUEST_BYTES_MAX: usize = 4 * 1024;
/// Small frames are batched into writes of this size.
const BATCH_BYTES: usize = 64 * 1024;

/// Reads the response frames of a pull.
///
/// Reads ahead no further than the stream window, so a slow reader applies backpressure to the sender. Dropping it ends
/// the pull.
pub struct RangeReader {
    link: Arc<OpenLink>,
    shared: Arc<Shared>,
    reader: FrameReader,
    /// Held open, because the peer treats a closed writer as the reader having gone away.
    _writer: FrameWriter,
    lane: LaneKind,
    bytes: u64,
    waited: Duration,
    reported_at: Instant,
}

impl RangeReader {
    pub(crate) async fn ask(
        shared: Arc<Shared>,
        link: Arc<OpenLink>,
        request: &[u8],
    ) -> Result<RangeReader, StreamError> {
        let (lane, (read, write)) = shared.open_range(&link).await?;
        let reader = FrameReader::new(read, WIRE_FRAME_BYTES_MAX);
        let mut writer = FrameWriter::new(write);
        writer.add(request);
        within(writer.flush()).await?;
        Ok(RangeReader {
            link,
            shared,
            reader,
            _writer: writer,
            lane,
            bytes: 0,
            waited: Duration::ZERO,
            reported_at: Instant::now(),
        })
    }

    /// Returns the next frame, or `None` when the peer has finished.
    ///
    /// # Errors
    /// [`StreamError::Malformed`] is a fault of the peer; the others are not.
    pub async fn next(&mut self) -> Result<Option<Vec<u8>>, StreamError> {
        self.next_with_progress(|| ()).await
    }

    /// Like [`RangeReader::next`], and calls `on_progress` every few seconds while bytes arrive. On a thin link that
    /// many pulls share, one frame can take minutes.
    ///
    /// # Errors
    /// As [`RangeReader::next`].
    pub async fn next_with_progress(&mut self, on_progress: impl Fn()) -> Result<Option<Vec<u8>>, StreamError> {
        let requested_at = Instant::now();
        let mut received_at = requested_at;
        let wire_bytes = self.reader.wire_bytes.clone();
        let mut reading = pin!(self.reader.next());
        while received_at.elapsed() < STALL {
            let read = timeout(PROGRESS, &mut reading).await;
            let bytes = wire_bytes.take();
            self.bytes += bytes;
            self.link.received.fetch_add(bytes, Ordering::Relaxed);
            if bytes > 0 {
                received_at = Instant::now();
                if received_at >= self.reported_at + PROGRESS {
                    self.reported_at = received_at;
                    on_progress();
                }
            }
            if let Ok(frame) = read {
                self.waited += requested_at.elapsed();
                return frame.map_err(stream_error);
            }
        }
        self.waited += requested_at.elapsed();
        Err(StreamError::Stalled(STALL.as_secs()))
    }
}

impl Drop for RangeReader {
    /// Records the pull's throughput for lane selection.
    fn drop(&mut self) {
        let micros = u64::try_from(self.waited.as_micros()).unwrap_or(u64::MAX);
        lock(&self.link.meter).measured(self.lane, self.bytes, micros, self.shared.now());
    }
}

/// A peer's pull that awaits its response.
///
/// Dropping it without [`Serving::finish`] aborts the stream; the peer retries elsewhere.
pub struct Serving {
    pub(crate) link: Arc<OpenLink>,
    pub(crate) request: Vec<u8>,
    pub(crate) writer: FrameWriter,
    pub(crate) shared: Arc<Shared>,
    /// Held open until the end, because closing it signals the peer to stop.
    pub(crate) _reader: Box<FrameReader>,
    pub(crate) _place: OwnedSemaphorePermit,
}

impl Serving {
    /// Returns the link on which the pull arrived.
    pub fn link(&self) -> Link {
        self.link.link
    }

    /// Returns the request bytes.
    pub fn request(&self) -> &[u8] {
        &self.request
    }

    /// Sends a frame, waiting while the peer is not reading. Small frames are batched.
    ///
    /// # Panics
    /// When the frame is longer than `WIRE_FRAME_BYTES_MAX`.
    ///
    /// # Errors
    /// When the peer has disconnected or cancelled the pull.
    pub async fn send(&mut self, frame: &[u8]) -> Result<(), StreamError> {
        self.writer.add(frame);
        self.flush_full_batch().await
    }

    /// Like [`Serving::send`], for a caller that compresses on another thread, with one encoder for the whole response.
    ///
    /// # Errors
    /// As [`Serving::send`].
    pub async fn send_encoded(&mut self, frame: &EncodedFrame) -> Result<(), StreamError> {
        self.writer.add_encoded(frame);
        self.flush_full_batch().await
    }

    async fn flush_full_batch(&mut self) -> Result<(), StreamError> {
        if self.writer.waiting() >= BATCH_BYTES { self.flush().await } else { Ok(()) }
    }

    /// Sends the batched frames. Call this before waiting for anything else.
    ///
    /// # Errors
    /// As [`Serving::send`].
    pub async fn flush(&mut self) -> Result<(), StreamError> {
        // An earlier release sees no progress within a frame, and would give up on all pulls if they took turns.
        let turn_bytes = if self.link.info().reads_groups { self.shared.limiter.turn_bytes() } else { usize::MAX };
        while self.writer.waiting() > 0 {
            let bytes = self.writer.waiting().min(turn_bytes);
            self.shared.limiter.pass(bytes).await;
            self.link.sent.fetch_add(bytes as u64, Ordering::Relaxed);
            within(self.writer.flush_first(bytes)).await?;
        }
        Ok(())
    }

    /// Flushes and closes the stream.
    ///
    /// # Errors
    /// As [`Serving::send`].
    pub async fn finish(mut self) -> Result<(), StreamError> {
        self.flush().await?;
        within(self.writer.close()).await
    }
}

impl std::fmt::Debug for Serving {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Serving").field("link", &self.link.link).field("request", &self.request.len()).finish()
    }
}

fn stream_error(error: io::Error) -> StreamError {
    match error.kind() {
        io::ErrorKind::InvalidData => StreamError::Malformed(error.to_string()),
        _ => StreamError::Broken(error.to_string()),
    }
}

async fn within<T>(moving: impl Future<Output = io::Result<T>>) -> Result<T, StreamError> {
    match timeout(STALL, moving).await {
        Ok(moved) => moved.map_err(stream_error),
        Err(_) => Err(StreamError::Stalled(STALL.as_secs())),
    }
}
