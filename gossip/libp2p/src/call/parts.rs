//! The frames of a call, and the division of messages into them.

use std::io;

use crate::frames::{FrameReader, FrameWriter, ReadHalf, invalid};
use crate::limits::CALL_PART_BYTES;
use crate::shared::Shared;

/// The caller acknowledges this many parts at once.
pub(super) const PARTS_PER_ACKNOWLEDGEMENT: usize = 4;
/// A shorter frame fits into one packet anyway.
const COMPRESSED_BYTES_MIN: usize = 1_024;

/// The first byte of a frame.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Tag {
    Kind = 0,
    More = 1,
    Last = 2,
    Read = 3,
    Done = 4,
    Busy = 5,
    UnknownKind = 6,
    Failed = 7,
}

impl Tag {
    fn of(byte: u8) -> Option<Tag> {
        let all = [Tag::Kind, Tag::More, Tag::Last, Tag::Read, Tag::Done, Tag::Busy, Tag::UnknownKind, Tag::Failed];
        all.into_iter().find(|tag| *tag as u8 == byte)
    }
}

/// Returns a reader that accepts a tag and one part in each frame.
pub(super) fn reader(stream: ReadHalf) -> FrameReader {
    FrameReader::new(stream, 1 + CALL_PART_BYTES)
}

/// Reads a frame. The end of the stream is an error, since a complete call ends with a frame that says so.
pub(super) async fn read(reader: &mut FrameReader) -> io::Result<(Tag, Vec<u8>)> {
    let ended = || io::Error::new(io::ErrorKind::UnexpectedEof, "the stream ended early");
    let mut frame = reader.next().await?.ok_or_else(ended)?;
    let tag = frame.first().copied().and_then(Tag::of).ok_or_else(|| invalid("a frame of an unknown type".into()))?;
    frame.remove(0);
    Ok((tag, frame))
}

/// Buffers a frame.
pub(super) fn add(writer: &mut FrameWriter, tag: Tag, bytes: &[u8]) {
    let frame = [&[tag as u8], bytes].concat();
    if frame.len() < COMPRESSED_BYTES_MIN { writer.add_plain(&frame) } else { writer.add(&frame) }
}

/// Sends the buffered frames within the bandwidth limit.
pub(super) async fn flush(shared: &Shared, writer: &mut FrameWriter) -> io::Result<()> {
    let turn = shared.call_turn.lock().await;
    shared.limiter.pass(writer.waiting()).await;
    drop(turn);
    writer.flush().await
}

/// Divides a message into parts. An empty message has one.
pub(super) fn split(message: &[u8]) -> impl Iterator<Item = (Tag, &[u8])> {
    let leading_parts = message.len().saturating_sub(1) / CALL_PART_BYTES;
    let (leading, last) = message.split_at(leading_parts * CALL_PART_BYTES);
    leading.chunks(CALL_PART_BYTES).map(more).chain([(Tag::Last, last)])
}

fn more(part: &[u8]) -> (Tag, &[u8]) {
    (Tag::More, part)
}

/// Adds a part to a message that may have `max` bytes.
pub(super) fn append(message: &mut Vec<u8>, part: &[u8], max: usize) -> io::Result<()> {
    if message.len() + part.len() > max {
        return Err(invalid(format!("a message of more than {max} bytes")));
    }
    message.extend_from_slice(part);
    Ok(())
}

/// Returns the error for a frame that may not come at this point.
pub(super) fn unexpected(tag: Tag) -> io::Error {
    invalid(format!("an unexpected frame of type {tag:?}"))
}
