//! The storage format of a body (`docs/internals/formats/body.md`).
//!
//! ```text
//! head: version u8 │ flags u8 = 0 │ class u8 │ records u32 │ raw length u32 │ salts
//! parts, with their table (`parts.rs`)
//! ```
//! The parts are frames of rows in versions 1 and 2 (`frames.rs`), and blocks of [`vigil_columns`] in versions 3 and 4.
//! The odd versions store the salt seed. The even ones, for bodies with erased records, store the salts individually
//! (`slots.rs`). All stores share this format, and bodies are transferred in it.

mod frames;
mod parts;
mod slots;

use vigil_columns::{BodyColumns, Columns, Member};
use vigil_model::limits::{BLOCK_RECORDS_MAX, BODY_BYTES_MAX, ENCODED_BODY_BYTES_MAX};
use vigil_model::{Class, Hole, Reader, Records};

use crate::body::Salts;
use crate::error::BlockError;
use crate::store::EncodedBody;

pub(crate) use parts::{Check, Checksum, PartBytes, Parts, checksum, put_blocks, put_head_parts, put_piece, table_len};
pub use parts::{Codec, RawCodec};
pub(crate) use slots::erased;

const FRAMES_WITH_SEED: u8 = 1;
const FRAMES_WITH_SLOTS: u8 = 2;
const COLUMNS_WITH_SEED: u8 = 3;
const COLUMNS_WITH_SLOTS: u8 = 4;

/// Bodies with fewer records are smaller as frames.
const COLUMNAR_RECORDS_MIN: usize = 32;
/// Uncompressed size of the blocks of a columnar body. Only records without common fields come near it.
const COLUMN_BYTES_MAX: usize = 4 * BODY_BYTES_MAX;

/// The layouts that the reader of a body understands.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Layout {
    /// Frames only, which every release reads. For archives, cold storage and older peers.
    Frames,
    /// Frames and columns.
    Any,
}

/// Encodes a body. It must have at least one record and be within the block limits, and the salts must fit the records.
pub fn encode(class: Class, records: &Records, salts: &Salts, layout: Layout, codec: &dyn Codec) -> EncodedBody {
    assert!(!records.is_empty() && records.len() <= BLOCK_RECORDS_MAX, "a body holds 1 to 1,024 records");
    assert!(records.raw_len() <= BODY_BYTES_MAX as u64, "a body is sealed before it is too long");
    assert!(salts.fit(records), "salts and records are of one body");
    let head = |with_seed, with_slots| {
        let version = if matches!(salts, Salts::Seed(_)) { with_seed } else { with_slots };
        let mut out =
            Front { version, class, count: records.len() as u32, raw_len: records.raw_len() as u32 }.to_bytes();
        slots::put(&mut out, salts, records);
        out
    };
    let as_columns = || {
        let blocks = vigil_columns::encode(records)?;
        let fits = blocks.iter().map(Vec::len).sum::<usize>() <= COLUMN_BYTES_MAX;
        let body = fits.then(|| put_blocks(head(COLUMNS_WITH_SEED, COLUMNS_WITH_SLOTS), &blocks, codec));
        body.filter(|body| body.len() <= ENCODED_BODY_BYTES_MAX)
    };
    let columnar = (layout == Layout::Any && records.live() >= COLUMNAR_RECORDS_MIN).then(as_columns).flatten();
    EncodedBody(columnar.unwrap_or_else(|| frames::put(head(FRAMES_WITH_SEED, FRAMES_WITH_SLOTS), records, codec)))
}

/// Decodes untrusted bytes, checking limits before decompressing.
///
/// The caller must compare the result with the header ([`crate::body::admit`]) and store its own encoding of it, never
/// these bytes: other encodings of the same records could hide data or mislead searches.
pub fn decode(class: Class, bytes: &[u8], codec: &'static dyn Codec) -> Result<(Salts, Records), BlockError> {
    let refused = |why: &str| BlockError::Body { class, why: why.to_owned() };
    if bytes.len() > ENCODED_BODY_BYTES_MAX {
        return Err(refused("it is longer than a body may be"));
    }
    let body = StoredBody::parse(bytes)?;
    if body.class != class {
        return Err(refused("it is of another class"));
    }
    let records = body.records(codec)?;
    Ok((body.salts, records))
}

/// The fields with which every body and pack begins.
pub(crate) struct Front {
    pub(crate) version: u8,
    pub(crate) class: Class,
    /// Number of records, including erased ones.
    pub(crate) count: u32,
    /// Their size in bytes.
    pub(crate) raw_len: u32,
}

impl Front {
    const BYTES: usize = 11;

    pub(crate) fn to_bytes(&self) -> Vec<u8> {
        [&[self.version, 0, self.class.number()][..], &self.count.to_le_bytes(), &self.raw_len.to_le_bytes()].concat()
    }

    pub(crate) fn parse(reader: &mut Reader<'_>) -> Result<Front, BlockError> {
        let mut read = || Some((reader.array::<3>()?, reader.u32()?, reader.u32()?));
        let ([version, flags, class], count, raw_len) = read().ok_or_else(cut_off)?;
        match Class::from_number(class) {
            Some(class) if flags == 0 => Ok(Front { version, class, count, raw_len }),
            _ => Err(BlockError::damaged(format!("body class {class} flags {flags} is not known here"))),
        }
    }
}

pub(crate) fn cut_off() -> BlockError {
    BlockError::damaged("the head of the body is cut off")
}

/// A stored body whose head was checked; its parts are checked as they are read.
pub struct StoredBody<'a> {
    /// The class that the head names.
    pub class: Class,
    /// Total number of records, including erased ones.
    pub count: u32,
    /// Original size of the records in bytes.
    pub raw_len: u32,
    /// The salts from which the leaves are computed.
    pub salts: Salts,
    /// Whether the parts are blocks of columns rather than frames.
    pub is_columnar: bool,
    holes: Vec<Hole>,
    parts: Parts<&'a [u8]>,
    whole: &'a [u8],
}

impl<'a> StoredBody<'a> {
    /// Checks the head, the table and the limits, and that nothing is missing or left over.
    pub fn parse(bytes: &'a [u8]) -> Result<StoredBody<'a>, BlockError> {
        let mut reader = Reader(bytes);
        let Front { version, class, count, raw_len } = Front::parse(&mut reader)?;
        if !(FRAMES_WITH_SEED..=COLUMNS_WITH_SLOTS).contains(&version) {
            return Err(BlockError::damaged(format!("body version {version} is not known here")));
        }
        if !(1..=BLOCK_RECORDS_MAX).contains(&(count as usize)) || raw_len as usize > BODY_BYTES_MAX {
            return Err(BlockError::damaged("it claims more than a body may hold, or nothing"));
        }
        let salts = slots::get(&mut reader, version, count).ok_or_else(cut_off)?;
        let parts = Parts::parse(bytes, reader, Check::Blake3)?;
        let (salts, holes) = salts.map_err(BlockError::damaged)?;
        let is_columnar = version >= COLUMNS_WITH_SEED;
        let plain_max = if is_columnar { COLUMN_BYTES_MAX } else { frames::plain_bytes_max(count, raw_len) };
        if parts.plain_bytes() > plain_max as u64 {
            return Err(BlockError::damaged("its parts claim more than a body may hold"));
        }
        Ok(StoredBody { class, count, raw_len, salts, is_columnar, holes, parts, whole: bytes })
    }

    /// Returns the number of records that are not erased.
    pub fn live(&self) -> u32 {
        self.count - self.holes.len() as u32
    }

    /// Returns the offsets of the erased records in ascending order.
    pub fn erased(&self) -> Vec<u32> {
        self.holes.iter().map(|hole| hole.offset).collect()
    }

    /// Opens the columns of a body that [is columnar](StoredBody::is_columnar).
    pub fn columns(&self, codec: &'static dyn Codec) -> Result<Columns, BlockError> {
        assert!(self.is_columnar, "frames have no columns");
        self.parts.columns(self.live(), self.raw_len, codec)
    }

    /// Returns a columnar body, that of block `seq`, as queries read it.
    pub(crate) fn body_columns(&self, seq: u64, codec: &'static dyn Codec) -> BodyColumns {
        let member = Member { number: 0, seq, positions: 0..self.live() as usize, holes: self.erased() };
        self.parts.to_shared().into_undivided(vec![member], self.raw_len, codec)
    }

    /// Returns all records, checking every part.
    pub fn records(&self, codec: &'static dyn Codec) -> Result<Records, BlockError> {
        let records = if self.is_columnar {
            let columns = self.columns(codec)?;
            columns.records(0..columns.rows())?.insert_holes(self.holes.clone()).ok()
        } else {
            frames::records(&self.parts, self.holes.clone(), codec)?
        };
        let fits = |records: &Records| (records.len(), records.raw_len()) == (self.count as usize, self.raw_len.into());
        records.filter(fits).ok_or_else(|| BlockError::damaged("the records do not add up to the body"))
    }

    /// Returns the body in a layout that its reader understands. Every part is checked, but none is decompressed unless
    /// the layout changes.
    pub fn to_layout(&self, layout: Layout, codec: &'static dyn Codec) -> Result<EncodedBody, BlockError> {
        if self.is_columnar && layout == Layout::Frames {
            return Ok(encode(self.class, &self.records(codec)?, &self.salts, layout, codec));
        }
        self.parts.check()?;
        Ok(EncodedBody(self.whole.to_vec()))
    }
}

#[cfg(test)]
mod tests;
