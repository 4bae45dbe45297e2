//! Stream framing: a length and compression flag, followed by the bytes.
//!
//! ```text
//! varint  length of what follows × 2 + coded
//! coded:  varint raw length ‖ zstd with the wire dictionary        plain:  the bytes
//!    or:  0 ‖ varint raw length ‖ zstd that continues the stream's history (`history.rs`)
//! ```
//!
//! The zstd frame with the dictionary has no content size, checksum or dictionary id. Varints are LEB128 of at most 5
//! bytes. A frame is at most 1 MiB, also after decompression; lengths are checked before allocating. Frames of 48 bytes
//! to 32 KiB are compressed with the dictionary if that makes them shorter. `gossip/libp2p/dictionary/1.zdict` (16 KiB)
//! was trained by `examples/dictionary.rs` on announcements with 0 to 8 events.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use futures::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, BufReader};
use vigil_model::limits::WIRE_FRAME_BYTES_MAX;

use crate::compression::{Packer, Unpacker};
use crate::history::{HistoryPacker, HistoryUnpacker};

/// Maximum size of a varint: lengths are below 2^35.
const VARINT_BYTES_MAX: usize = 5;
/// Begins a frame that is compressed against the history. No raw length does, because empty frames are plain.
const WITH_HISTORY: u8 = 0;
/// A frame is counted in steps of about one packet.
const COUNTED_BYTES: usize = 1024;
/// Size of the read buffer.
const READ_BYTES: usize = 64 * 1024;

/// The read half of a stream of any transport.
pub(crate) type ReadHalf = Box<dyn AsyncRead + Send + Unpin>;
/// The write half of a stream of any transport.
pub(crate) type WriteHalf = Box<dyn AsyncWrite + Send + Unpin>;

/// A frame to send.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outgoing {
    /// It is compressed by itself if it is small.
    Whole(Vec<u8>),
    /// They are compressed against the stream's earlier sections, and arrive joined as one frame. Only for a peer that
    /// [reads groups](crate::LinkInfo::reads_groups).
    Sections(Vec<Vec<u8>>),
}

impl Outgoing {
    pub(crate) fn len(&self) -> usize {
        match self {
            Outgoing::Whole(frame) => frame.len(),
            Outgoing::Sections(sections) => sections.iter().map(Vec::len).sum(),
        }
    }
}

/// A frame as it is written to its stream.
pub struct EncodedFrame(Vec<u8>);

impl EncodedFrame {
    /// Returns its size on the wire.
    pub fn bytes(&self) -> usize {
        self.0.len()
    }
}

/// Compresses the frames of one stream. All of them must be sent, in the same order.
#[derive(Default)]
pub struct FrameEncoder {
    packer: Packer,
    history: Box<HistoryPacker>,
}

impl FrameEncoder {
    /// # Panics
    /// When the frame is longer than `WIRE_FRAME_BYTES_MAX`.
    ///
    /// # Errors
    /// When zstd fails. The stream must then end.
    pub fn encode(&mut self, frame: &Outgoing) -> io::Result<EncodedFrame> {
        let mut out = Vec::new();
        self.put(&mut out, frame)?;
        Ok(EncodedFrame(out))
    }

    fn put(&mut self, out: &mut Vec<u8>, frame: &Outgoing) -> io::Result<()> {
        match frame {
            Outgoing::Whole(frame) => self.put_whole(out, frame),
            Outgoing::Sections(sections) => {
                assert!(frame.len() <= WIRE_FRAME_BYTES_MAX, "the sender keeps to the limit");
                put_coded(out, &[WITH_HISTORY], frame.len(), &self.history.pack(sections)?);
            }
        }
        Ok(())
    }

    fn put_whole(&mut self, out: &mut Vec<u8>, frame: &[u8]) {
        assert!(frame.len() <= WIRE_FRAME_BYTES_MAX, "the sender keeps to the limit");
        match self.packer.pack(frame) {
            Some(packed) => put_coded(out, &[], frame.len(), packed),
            None => put_plain(out, frame),
        }
    }
}

fn put_coded(out: &mut Vec<u8>, marker: &[u8], raw_length: usize, packed: &[u8]) {
    let mut prefix = marker.to_vec();
    put_varint(&mut prefix, raw_length as u64);
    put_varint(out, ((prefix.len() + packed.len()) as u64) << 1 | 1);
    out.extend_from_slice(&prefix);
    out.extend_from_slice(packed);
}

fn put_plain(out: &mut Vec<u8>, frame: &[u8]) {
    put_varint(out, (frame.len() as u64) << 1);
    out.extend_from_slice(frame);
}

/// Writes frames to a stream.
pub(crate) struct FrameWriter {
    stream: WriteHalf,
    encoder: FrameEncoder,
    buffer: Vec<u8>,
}

impl FrameWriter {
    pub(crate) fn new(stream: WriteHalf) -> FrameWriter {
        FrameWriter { stream, encoder: FrameEncoder::default(), buffer: Vec::new() }
    }

    /// Buffers a frame for writing. Small frames are compressed.
    pub(crate) fn add(&mut self, frame: &[u8]) {
        self.encoder.put_whole(&mut self.buffer, frame);
    }

    /// Buffers a frame without compressing it.
    pub(crate) fn add_plain(&mut self, frame: &[u8]) {
        put_plain(&mut self.buffer, frame);
    }

    /// Buffers a frame of either kind.
    pub(crate) fn add_outgoing(&mut self, frame: &Outgoing) -> io::Result<()> {
        self.encoder.put(&mut self.buffer, frame)
    }

    /// Buffers a frame of another encoder, which then owns the stream's history.
    pub(crate) fn add_encoded(&mut self, frame: &EncodedFrame) {
        self.buffer.extend_from_slice(&frame.0);
    }

    /// Returns the number of buffered bytes.
    pub(crate) fn waiting(&self) -> usize {
        self.buffer.len()
    }

    /// Writes all buffered frames to the stream.
    pub(crate) async fn flush(&mut self) -> io::Result<()> {
        self.flush_first(self.buffer.len()).await
    }

    /// Writes this many of the buffered bytes, which may end inside a frame.
    pub(crate) async fn flush_first(&mut self, bytes: usize) -> io::Result<()> {
        self.stream.write_all(&self.buffer[..bytes]).await?;
        self.buffer.drain(..bytes);
        self.buffer.shrink_to(READ_BYTES);
        self.stream.flush().await
    }

    /// Closes the stream for writing.
    pub(crate) async fn close(&mut self) -> io::Result<()> {
        self.stream.close().await
    }
}

/// Counts the bytes that a stream delivers, also while a frame is incomplete.
#[derive(Clone, Default)]
pub(crate) struct WireBytes(Arc<AtomicU64>);

impl WireBytes {
    fn add(&self, bytes: usize) {
        self.0.fetch_add(bytes as u64, Ordering::Relaxed);
    }

    /// Returns the bytes since the last call.
    pub(crate) fn take(&self) -> u64 {
        self.0.swap(0, Ordering::Relaxed)
    }
}

/// Reads frames from a stream.
pub(crate) struct FrameReader {
    stream: BufReader<ReadHalf>,
    unpacker: Unpacker,
    history: HistoryUnpacker,
    max: usize,
    pub(crate) wire_bytes: WireBytes,
}

impl FrameReader {
    /// Frames larger than `max` bytes are rejected before they are read.
    pub(crate) fn new(stream: ReadHalf, max: usize) -> FrameReader {
        FrameReader {
            stream: BufReader::with_capacity(READ_BYTES, stream),
            unpacker: Unpacker::default(),
            history: HistoryUnpacker::default(),
            max,
            wire_bytes: WireBytes::default(),
        }
    }

    /// Returns the next frame, or `None` at the end of the stream. Fails with `InvalidData` on an invalid frame.
    pub(crate) async fn next(&mut self) -> io::Result<Option<Vec<u8>>> {
        let Some(head) = self.varint().await? else { return Ok(None) };
        let length = (head >> 1) as usize;
        let coded = head & 1 == 1;
        if length > self.max {
            return Err(invalid(format!("a frame of {length} bytes; the limit is {}", self.max)));
        }
        let mut bytes = vec![0; length];
        for chunk in bytes.chunks_mut(COUNTED_BYTES) {
            self.stream.read_exact(chunk).await?;
            self.wire_bytes.add(chunk.len());
        }
        if coded { self.unpack(&bytes).map(Some) } else { Ok(Some(bytes)) }
    }

    fn unpack(&mut self, coded: &[u8]) -> io::Result<Vec<u8>> {
        let with_history = coded.strip_prefix(&[WITH_HISTORY]);
        let mut bytes = with_history.unwrap_or(coded);
        let raw = take_varint(&mut bytes).ok_or_else(|| invalid("a coded frame without a length".into()))? as usize;
        if raw > self.max.min(WIRE_FRAME_BYTES_MAX) {
            return Err(invalid(format!("a coded frame of {raw} bytes; the limit is {}", self.max)));
        }
        if with_history.is_some() { self.history.unpack(bytes, raw) } else { self.unpacker.unpack(bytes, raw) }
    }

    /// Discards input until the peer closes the stream.
    pub(crate) async fn drain(&mut self) {
        let mut sink = [0; 4096];
        while matches!(self.stream.read(&mut sink).await, Ok(count) if count > 0) {}
    }

    async fn varint(&mut self) -> io::Result<Option<u64>> {
        let mut value = 0;
        for place in 0..VARINT_BYTES_MAX {
            let mut byte = [0];
            if self.stream.read(&mut byte).await? == 0 {
                return if place == 0 { Ok(None) } else { Err(io::ErrorKind::UnexpectedEof.into()) };
            }
            self.wire_bytes.add(1);
            value |= u64::from(byte[0] & 0x7f) << (7 * place);
            if byte[0] & 0x80 == 0 {
                return Ok(Some(value));
            }
        }
        Err(invalid("an unterminated frame length".into()))
    }
}

/// Appends a varint: seven bits per byte, least significant first.
pub(crate) fn put_varint(out: &mut Vec<u8>, mut value: u64) {
    while value >= 0x80 {
        out.push(value as u8 | 0x80);
        value >>= 7;
    }
    out.push(value as u8);
}

/// Reads a varint from the front of `bytes`.
pub(crate) fn take_varint(bytes: &mut &[u8]) -> Option<u64> {
    let mut value = 0;
    for place in 0..VARINT_BYTES_MAX {
        let (&byte, rest) = bytes.split_first()?;
        *bytes = rest;
        value |= u64::from(byte & 0x7f) << (7 * place);
        if byte & 0x80 == 0 {
            return Some(value);
        }
    }
    None
}

/// Returns an error for a protocol violation.
pub(crate) fn invalid(what: String) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, what)
}

#[cfg(test)]
mod tests {
    use futures::io::Cursor;

    use super::*;

    /// Returns deterministic pseudo-random bytes.
    fn noise(seed: u64, count: usize) -> Vec<u8> {
        let mut state = seed;
        let mut next = || {
            state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
            (state >> 33) as u8
        };
        (0..count).map(|_| next()).collect()
    }

    fn reader(bytes: Vec<u8>, max: usize) -> FrameReader {
        FrameReader::new(Box::new(Cursor::new(bytes)), max)
    }

    fn written(frames: &[Vec<u8>]) -> Vec<u8> {
        let mut writer = FrameWriter::new(Box::new(futures::io::sink()));
        frames.iter().for_each(|frame| writer.add(frame));
        std::mem::take(&mut writer.buffer)
    }

    #[tokio::test]
    async fn frames_of_every_size_come_back() {
        let sizes = [0, 1, 47, 48, 127, 128, 16_383, 16_384, 32 * 1024, 32 * 1024 + 1, WIRE_FRAME_BYTES_MAX];
        let frames: Vec<Vec<u8>> = sizes.iter().flat_map(|size| [noise(1, *size), vec![b'a'; *size]]).collect();
        let mut reader = reader(written(&frames), WIRE_FRAME_BYTES_MAX);
        for frame in frames {
            assert!(reader.next().await.expect("a frame") == Some(frame));
        }
        assert_eq!(reader.next().await.expect("the end"), None);
    }

    #[tokio::test]
    async fn sections_come_back_joined_between_other_frames() {
        let sizes = [1, 100, 128 << 10, 0, 300 << 10, 5, 400 << 10];
        let frames = sizes.map(|size| vec![vec![3], noise(size as u64, size), vec![b'a'; size]]);
        let mut writer = FrameWriter::new(Box::new(futures::io::sink()));
        for sections in &frames {
            writer.add_outgoing(&Outgoing::Sections(sections.clone())).unwrap();
            writer.add(&[b'b'; 100]);
        }
        let mut reader = reader(writer.buffer.clone(), WIRE_FRAME_BYTES_MAX);
        for sections in frames {
            assert!(reader.next().await.unwrap() == Some(sections.concat()));
            assert_eq!(reader.next().await.unwrap(), Some(vec![b'b'; 100]));
        }
        assert_eq!(reader.wire_bytes.take(), writer.waiting() as u64);
    }

    #[test]
    fn what_the_stream_has_carried_before_takes_few_bytes() {
        let mut encoder = FrameEncoder::default();
        let frame = Outgoing::Sections(vec![noise(1, 10_000)]);
        assert!(encoder.encode(&frame).unwrap().bytes() > 10_000);
        assert!(encoder.encode(&frame).unwrap().bytes() < 100);
    }

    #[tokio::test]
    async fn garbage_and_cut_off_frames_are_refused_without_harm() {
        for seed in 0..2_000 {
            let mut reader = reader(noise(seed, 1 + seed as usize % 300), 4_096);
            while let Ok(Some(frame)) = reader.next().await {
                assert!(frame.len() <= 4_096);
            }
        }
        let whole = written(&[vec![b'x'; 1_000], noise(3, 1_000)]);
        for cut in 1..whole.len() {
            let mut reader = reader(whole[..cut].to_vec(), WIRE_FRAME_BYTES_MAX);
            let mut frames = 0;
            while let Ok(Some(_)) = reader.next().await {
                frames += 1;
            }
            assert!(frames < 2, "a frame that is cut off is none");
        }
    }

    #[tokio::test]
    async fn lengths_are_checked_before_anything_is_held() {
        let mut plain = Vec::new();
        put_varint(&mut plain, 4_097 << 1);
        let mut bomb = Vec::new();
        let mut inside = Vec::new();
        put_varint(&mut inside, 1 << 30);
        put_varint(&mut bomb, (inside.len() as u64) << 1 | 1);
        bomb.extend(inside);
        for bytes in [plain, bomb, vec![0xff; 9]] {
            let error = reader(bytes, 4_096).next().await.expect_err("too long");
            assert_eq!(error.kind(), io::ErrorKind::InvalidData);
        }
    }

    #[tokio::test]
    async fn a_frame_that_unpacks_to_another_length_than_it_says_is_refused() {
        let packed = written(&[vec![b'a'; 1_000]]);
        let mut longer = packed.clone();
        // The raw length follows the head: 1,000 is two bytes, the first of which is changed.
        longer[1] ^= 1;
        assert_ne!(packed, longer);
        assert!(reader(longer, 4_096).next().await.is_err());
    }
}
