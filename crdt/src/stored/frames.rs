//! The row layout of a body: frames of consecutive records.
//!
//! ```text
//! frame: record lengths varint … │ record bytes …
//! ```
//! An erased record has length 0.

use std::ops::Range;

use vigil_model::limits::{
    BLOCK_RECORDS_MAX, BODY_BYTES_MAX, ENCODED_BODY_BYTES_MAX, FRAME_BYTES_MAX, FRAME_RECORDS_MAX,
};
use vigil_model::{Hole, Reader, Records, put_varint};

use super::parts::{self, Codec, Parts, ROW_BYTES};
use super::{Front, slots};
use crate::error::{BlockError, PartError};

/// A frame ends at a record limit or a byte limit; in the latter case, two adjacent frames together exceed that limit.
const FRAMES_MAX: usize = BLOCK_RECORDS_MAX / FRAME_RECORDS_MAX + 2 * BODY_BYTES_MAX / FRAME_BYTES_MAX + 1;

const _: () = assert!(
    Front::BYTES
        + slots::SLOTS_BYTES_MAX
        + 2
        + ROW_BYTES * FRAMES_MAX
        + 8
        + plain_bytes_max(BLOCK_RECORDS_MAX as u32, BODY_BYTES_MAX as u32)
        <= ENCODED_BODY_BYTES_MAX,
    "the longest body fits, whatever of it was erased and nothing of it compressed"
);

/// Returns the maximum size of all frames: each length is at most three bytes of varint.
pub(super) const fn plain_bytes_max(count: u32, raw_len: u32) -> usize {
    raw_len as usize + 3 * count as usize
}

/// Appends the frames of `records` to a head.
pub(super) fn put(head: Vec<u8>, records: &Records, codec: &dyn Codec) -> Vec<u8> {
    let frame = |range: Range<usize>| {
        let raw = range.clone().filter_map(|n| records.raw(n));
        let mut plain = Vec::new();
        raw.clone().for_each(|raw| put_varint(&mut plain, raw.len() as u64));
        raw.for_each(|raw| plain.extend_from_slice(raw));
        (range.len() as u16, plain)
    };
    parts::put(head, bounds(records).into_iter().map(frame), codec)
}

/// Splits a body into frames. Erased records count with their former length. Older releases accept no other split.
fn bounds(records: &Records) -> Vec<Range<usize>> {
    let mut bounds = Vec::with_capacity(records.len() / FRAME_RECORDS_MAX + 1);
    let mut start = 0;
    let mut bytes = 0;
    let mut holes = records.holes().iter().peekable();
    for (n, raw) in records.iter_raw().enumerate() {
        let hole = holes.next_if(|hole| hole.offset as usize == n);
        let length = hole.map_or(raw.len(), |hole| hole.length as usize);
        if n > start && (n - start == FRAME_RECORDS_MAX || bytes + length > FRAME_BYTES_MAX) {
            bounds.push(start..n);
            start = n;
            bytes = 0;
        }
        bytes += length;
    }
    bounds.push(start..records.len());
    bounds
}

/// Decodes all frames. Returns `None` if their records do not fit the holes.
pub(super) fn records(
    parts: &Parts<&[u8]>,
    holes: Vec<Hole>,
    codec: &dyn Codec,
) -> Result<Option<Records>, BlockError> {
    let mut bytes = Vec::new();
    let mut ends = Vec::new();
    for (n, row) in parts.rows.iter().enumerate() {
        let plain = parts.plain(n, codec)?;
        split(&plain, row.records, &mut bytes, &mut ends)
            .ok_or(BlockError::Part { number: n, source: PartError::RecordLengths })?;
    }
    Ok(Records::with_holes(bytes, ends, holes).ok())
}

/// Appends the records of a frame.
fn split(plain: &[u8], count: u16, bytes: &mut Vec<u8>, ends: &mut Vec<u32>) -> Option<()> {
    let mut reader = Reader(plain);
    let mut end = bytes.len() as u32;
    for _ in 0..count {
        end = end.checked_add(u32::try_from(reader.varint()?).ok()?)?;
        ends.push(end);
    }
    bytes.extend_from_slice(reader.0);
    (bytes.len() == end as usize).then_some(())
}
