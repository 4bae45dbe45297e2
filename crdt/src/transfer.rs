//! The wire encoding of a block, or of some of its bodies.
//!
//! ```text
//! version u8 = 1 │ parts u8: 1 with the header, 0 bodies only, 2 with a summary and the header
//! summary: first seq u64 │ length u16 │ the summary of the waived blocks before this one, as stored (`rows.rs`)
//! with:    header length u16 │ header, signature included
//! without: node 32 │ epoch 16 │ seq u64
//! bodies u8 │ bodies × { class u8 │ form u8 │ length u32 │ bytes }
//! ```
//! A body is sent encoded, in its stored form, or plain if the transport compresses the whole frame: `seed 32 ‖ records
//! u16 ‖ lengths varint … ‖ records`. Decoding checks limits first and validates only the structure; whether the bytes
//! are a valid body that matches the header is checked later ([`crate::LogStore::decode`], [`crate::body::verify`]).
//!
//! A block frame is the payload of an announcement on the sync stream and of a frame on a range stream, unless the
//! sender saves bandwidth with a [`BlockGroup`].
//!
//! Archives store frames with a header (`docs/internals/formats/archive.md`). Numbers are little-endian. Form 1 is
//! encoded and form 2 is plain; a body with erased records is always encoded. Classes are in ascending order. If the
//! header is present, it must list every body in the frame, but some or all of its bodies may be omitted. Without the
//! header there is at least one body.
//!
//! These limits are checked before anything is copied: 1 MiB per frame, 5 KiB per header, 304 KiB per body on the wire,
//! and 1,024 records and 256 KiB of record bytes in a plain body. The parser rejects truncation, trailing bytes, an
//! unknown version, class or form, inconsistent lengths and non-minimal varints. Every accepted frame therefore
//! re-encodes to the same bytes.
//!
//! Decoding checks no signature, and neither the header's link to the previous one nor its author's membership.

mod group;

use std::sync::Arc;

use vigil_model::limits::{
    BLOCK_RECORDS_MAX, BODY_BYTES_MAX, ENCODED_BODY_BYTES_MAX, HEADER_BYTES_MAX, WIRE_FRAME_BYTES_MAX,
};
use vigil_model::{
    Class, ClassSet, Epoch, HeaderError, LogId, NodeId, Reader, Records, SaltSeed, SignedHeader, put_varint,
};

pub use self::group::BlockGroup;
use crate::Summary;

const VERSION: u8 = 1;
const WITH_HEADER: u8 = 1;
const BODIES_ONLY: u8 = 0;
const WITH_SUMMARY: u8 = 2;
const ENCODED: u8 = 1;
const PLAIN: u8 = 2;
/// Each length of a plain body is at most three bytes of varint.
const PLAIN_BODY_BYTES_MAX: usize = 32 + 2 + 3 * BLOCK_RECORDS_MAX + BODY_BYTES_MAX;

const _: () = assert!(PLAIN_BODY_BYTES_MAX <= ENCODED_BODY_BYTES_MAX, "a plain body is no longer than an encoded one");

/// A body on the wire.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum WireBody {
    /// The stored form, as returned by [`crate::LogStore::encoded`].
    Encoded(Vec<u8>),
    /// Uncompressed records.
    Plain {
        /// The seed of their salts.
        seed: SaltSeed,
        records: Records,
    },
}

impl WireBody {
    /// Returns the wire size without the class, form and length fields. Approximate for a plain body.
    pub fn bytes(&self) -> usize {
        match self {
            WireBody::Encoded(bytes) => bytes.len(),
            WireBody::Plain { records, .. } => 34 + records.bytes().len() + 2 * records.len(),
        }
    }
}

/// One block, or some bodies of one whose header the receiver holds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BlockFrame {
    /// The log. Matches the header, if present.
    pub log: LogId,
    /// The block's seq. Matches the header, if present.
    pub seq: u64,
    /// The header: well formed, but its signature is not yet checked.
    pub header: Option<SignedHeader>,
    /// Stands for the blocks just before the header. It has a waiver for this log, whose signature is not yet checked.
    pub waived: Option<Arc<Summary>>,
    /// Bodies sorted by class. If there is a header, only bodies that it lists.
    pub bodies: Vec<(Class, WireBody)>,
}

/// An error in decoding a block frame.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum FrameError {
    /// The format version is newer than this program.
    #[error("block frame version {0} is not known here; a newer node sent it")]
    Version(u8),
    /// A size limit is exceeded.
    #[error("oversized block frame: {0}")]
    Oversized(&'static str),
    /// The input is truncated or not canonical.
    #[error("malformed block frame: {0}")]
    Malformed(&'static str),
    /// The header is invalid.
    #[error("malformed block frame: {0}")]
    Header(#[from] HeaderError),
}

const CUT_OFF: FrameError = FrameError::Malformed("cut off");

impl BlockFrame {
    /// Creates a frame with a header and some of its bodies, sorted by class.
    pub fn block(header: SignedHeader, bodies: Vec<(Class, WireBody)>) -> BlockFrame {
        BlockFrame { log: header.header.log, seq: header.header.seq, header: Some(header), waived: None, bodies }
    }

    /// Creates a backfill frame: bodies, sorted by class, whose header the receiver holds.
    pub fn backfill(log: LogId, seq: u64, bodies: Vec<(Class, WireBody)>) -> BlockFrame {
        BlockFrame { log, seq, header: None, waived: None, bodies }
    }

    /// Adds the [transferable](crate::PrunedHeaders::transferable) summary that ends at this block, if there is one.
    #[must_use]
    pub fn after(self, waived: Option<&Summary>) -> BlockFrame {
        BlockFrame { waived: waived.cloned().map(Arc::new), ..self }
    }

    /// Whether it has a summary whose waiver is not signed by the node that it names.
    pub fn has_forged_waiver(&self) -> bool {
        self.waived.iter().flat_map(|summary| &summary.waiver).any(|waiver| !waiver.is_authentic())
    }

    /// The classes of the bodies in it.
    pub fn classes(&self) -> ClassSet {
        self.bodies.iter().map(|(class, _)| *class).collect()
    }

    /// Returns about how many bytes its header and bodies take.
    pub fn bytes(&self) -> usize {
        let header = self.header.as_ref().map_or(0, |header| header.bytes().len());
        header + self.bodies.iter().map(|(_, body)| body.bytes()).sum::<usize>()
    }

    /// Returns the wire encoding.
    pub fn encode(&self) -> Vec<u8> {
        let length: usize = self.bodies.iter().map(|(_, body)| body.bytes() + 16).sum();
        let mut out = Vec::with_capacity(512 + length);
        out.push(VERSION);
        self.put_place(&mut out);
        out.push(self.bodies.len() as u8);
        assert!(self.bodies.is_sorted_by(|(a, _), (b, _)| a < b), "classes rise");
        for (class, body) in &self.bodies {
            out.push(class.number());
            put_body(&mut out, body);
        }
        assert!(out.len() <= WIRE_FRAME_BYTES_MAX, "a block within its limits fits a frame");
        out
    }

    fn put_place(&self, out: &mut Vec<u8>) {
        let Some(header) = &self.header else {
            out.push(BODIES_ONLY);
            out.extend_from_slice(&self.log.node.0);
            out.extend_from_slice(&self.log.epoch.0);
            return out.extend_from_slice(&self.seq.to_le_bytes());
        };
        assert_eq!((header.header.log, header.header.seq), (self.log, self.seq), "the header is that of the block");
        assert!(header.bytes().len() <= HEADER_BYTES_MAX, "a header keeps its limits");
        out.push(if self.waived.is_some() { WITH_SUMMARY } else { WITH_HEADER });
        if let Some(summary) = &self.waived {
            let bytes = summary.encode();
            out.extend_from_slice(&summary.seqs.start.to_le_bytes());
            out.extend_from_slice(&(bytes.len() as u16).to_le_bytes());
            out.extend(bytes);
        }
        out.extend_from_slice(&(header.bytes().len() as u16).to_le_bytes());
        out.extend_from_slice(header.bytes());
    }

    /// Parses the output of [`BlockFrame::encode`]. Rejects trailing bytes.
    pub fn decode(bytes: &[u8]) -> Result<BlockFrame, FrameError> {
        if bytes.len() > WIRE_FRAME_BYTES_MAX {
            return Err(FrameError::Oversized("the frame"));
        }
        let mut reader = Reader(bytes);
        match reader.u8().ok_or(CUT_OFF)? {
            VERSION => {}
            version => return Err(FrameError::Version(version)),
        }
        let mut frame = get_place(&mut reader)?;
        for _ in 0..reader.u8().ok_or(CUT_OFF)? {
            frame.bodies.push(get_body(&mut reader)?);
        }
        frame.check(&reader)?;
        Ok(frame)
    }

    fn check(&self, rest: &Reader<'_>) -> Result<(), FrameError> {
        let listed = |class: Class| self.header.as_ref().is_none_or(|header| header.header.body(class).is_some());
        let faults = [
            (!rest.is_empty(), "bytes are left over"),
            (!self.bodies.is_sorted_by(|(a, _), (b, _)| a < b), "classes are not sorted"),
            (!self.bodies.iter().all(|(class, _)| listed(*class)), "the header lists no such body"),
            (self.header.is_none() && self.bodies.is_empty(), "neither header nor body"),
        ];
        match faults.iter().find(|(wrong, _)| *wrong) {
            Some((_, why)) => Err(FrameError::Malformed(why)),
            None => Ok(()),
        }
    }
}

fn put_body(out: &mut Vec<u8>, body: &WireBody) {
    let form = if matches!(body, WireBody::Encoded(_)) { ENCODED } else { PLAIN };
    out.extend_from_slice(&[form, 0, 0, 0, 0]);
    let start = out.len();
    match body {
        WireBody::Encoded(bytes) => out.extend_from_slice(bytes),
        WireBody::Plain { seed, records } => put_plain(out, seed, records),
    }
    let length = out.len() - start;
    assert!(length <= ENCODED_BODY_BYTES_MAX, "a body keeps its limits");
    out[start - 4..start].copy_from_slice(&(length as u32).to_le_bytes());
}

fn put_plain(out: &mut Vec<u8>, seed: &SaltSeed, records: &Records) {
    assert!((1..=BLOCK_RECORDS_MAX).contains(&records.len()), "a body holds 1 to 1,024 records");
    out.extend_from_slice(&seed.0);
    out.extend_from_slice(&(records.len() as u16).to_le_bytes());
    records.iter_raw().for_each(|raw| put_varint(out, raw.len() as u64));
    out.extend_from_slice(records.bytes());
}

fn get_place(reader: &mut Reader<'_>) -> Result<BlockFrame, FrameError> {
    match reader.u8().ok_or(CUT_OFF)? {
        WITH_HEADER => get_block(reader),
        WITH_SUMMARY => {
            let summary = get_summary(reader).ok_or(FrameError::Malformed("the summary is invalid"))?;
            let frame = get_block(reader)?;
            if summary.seqs.end != frame.seq || summary.waiver.as_ref().is_none_or(|waiver| waiver.log != frame.log) {
                return Err(FrameError::Malformed("the summary has no waiver for the blocks before the header"));
            }
            Ok(frame.after(Some(&summary)))
        }
        BODIES_ONLY => get_backfill(reader).ok_or(CUT_OFF),
        _ => Err(FrameError::Malformed("unknown parts")),
    }
}

fn get_block(reader: &mut Reader<'_>) -> Result<BlockFrame, FrameError> {
    let length = usize::from(reader.u16().ok_or(CUT_OFF)?);
    if length > HEADER_BYTES_MAX {
        return Err(FrameError::Oversized("the header"));
    }
    let header = SignedHeader::decode(reader.take(length).ok_or(CUT_OFF)?)?;
    Ok(BlockFrame::block(header, Vec::new()))
}

fn get_summary(reader: &mut Reader<'_>) -> Option<Summary> {
    let start = reader.u64()?;
    let length = usize::from(reader.u16()?);
    Summary::decode(start, Reader(reader.take(length)?))
}

fn get_backfill(reader: &mut Reader<'_>) -> Option<BlockFrame> {
    let log = LogId { node: NodeId(reader.array()?), epoch: Epoch(reader.array()?) };
    Some(BlockFrame::backfill(log, reader.u64()?, Vec::new()))
}

fn get_body(reader: &mut Reader<'_>) -> Result<(Class, WireBody), FrameError> {
    let class = Class::from_number(reader.u8().ok_or(CUT_OFF)?).ok_or(FrameError::Malformed("unknown class"))?;
    let form = reader.u8().ok_or(CUT_OFF)?;
    let length = reader.u32().ok_or(CUT_OFF)? as usize;
    if length > ENCODED_BODY_BYTES_MAX {
        return Err(FrameError::Oversized("a body"));
    }
    let bytes = reader.take(length).ok_or(CUT_OFF)?;
    match form {
        ENCODED => Ok((class, WireBody::Encoded(bytes.to_vec()))),
        PLAIN => Ok((class, get_plain(bytes)?)),
        _ => Err(FrameError::Malformed("unknown form of a body")),
    }
}

fn get_plain(bytes: &[u8]) -> Result<WireBody, FrameError> {
    let mut reader = Reader(bytes);
    let seed = SaltSeed(reader.array().ok_or(CUT_OFF)?);
    let count = usize::from(reader.u16().ok_or(CUT_OFF)?);
    if !(1..=BLOCK_RECORDS_MAX).contains(&count) {
        return Err(FrameError::Oversized("the number of records"));
    }
    let mut ends = Vec::with_capacity(count);
    let mut end = 0u64;
    for _ in 0..count {
        end = reader.varint().and_then(|length| end.checked_add(length)).ok_or(CUT_OFF)?;
        ends.push(u32::try_from(end).map_err(|_| FrameError::Oversized("a record"))?);
    }
    if reader.0.len() > BODY_BYTES_MAX {
        return Err(FrameError::Oversized("a body"));
    }
    let records = Records::from_parts(reader.0.to_vec(), ends);
    let records = records.map_err(|_| FrameError::Malformed("the record lengths do not fit"))?;
    Ok(WireBody::Plain { seed, records })
}

#[cfg(test)]
mod tests;
