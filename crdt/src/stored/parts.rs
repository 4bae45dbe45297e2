//! The parts of a stored body or pack, which are compressed and checked individually.
//!
//! ```text
//! parts u16
//! table: parts × { records u16 │ plain length u32 │ stored length u32 │ codec u8 │ checksum 8 }
//! checksum 8 over everything before it, from the first byte of the head
//! the stored bytes of each part
//! ```
//! The checksum of a part covers its number and its stored bytes. Only frames have a
//! count of records; for blocks of columns it is 0.

use std::borrow::Cow;
use std::ops::Range;
use std::rc::Rc;

use vigil_columns::{BlockSource, BodyColumns, ColumnError, Columns, Member};
use vigil_model::{Cause, Reader};

use super::cut_off;
use crate::error::{BlockError, PartError};

pub(super) const ROW_BYTES: usize = 19;
const RAW: u8 = 0;
/// The directory of a piece stays uncompressed if all blocks together are this many times as large.
const RAW_DIRECTORY_RATIO: usize = 64;
/// Likewise for a part of a pack's head, and the stored pieces.
const RAW_HEAD_RATIO: usize = 128;
/// A part stays uncompressed unless that saves more than one byte in this many.
const SAVING_MIN: usize = 32;
/// After a short prefix, BLAKE3 hashes the first chunks one at a time. At these sizes, a joined copy is faster.
const JOINED_BYTES: Range<usize> = 4 * 1024..32 * 1024;

pub(crate) type Checksum = [u8; 8];

/// How the checksums of a table and its parts are computed.
#[derive(Clone, Copy)]
pub(crate) enum Check {
    /// See [`checksum`]. Bodies have it, and the packs of store formats up to 8.
    Blake3,
    /// CRC-32C and the length. Queries check everything that they read, and this takes a fifth of the time.
    Crc,
}

impl Check {
    fn of(self, parts: &[&[u8]]) -> Checksum {
        match self {
            Check::Blake3 => checksum(parts),
            Check::Crc => {
                let crc = parts.iter().fold(0, |crc, part| crc32c::crc32c_append(crc, part));
                let len: usize = parts.iter().map(|part| part.len()).sum();
                ((len as u64) << 32 | u64::from(crc)).to_le_bytes()
            }
        }
    }
}

/// Returns a prefix of the hash of the concatenated `parts`.
pub(crate) fn checksum(parts: &[&[u8]]) -> Checksum {
    let mut hasher = blake3::Hasher::new();
    if parts.len() > 1 && JOINED_BYTES.contains(&parts.iter().map(|part| part.len()).sum::<usize>()) {
        hasher.update(&parts.concat());
    } else {
        for part in parts {
            hasher.update(part);
        }
    }
    *hasher.finalize().as_bytes().first_chunk().expect("a hash is longer than a checksum")
}

/// A compression codec for parts. Pure; each engine supplies its own.
pub trait Codec: Send + Sync {
    /// The codec's id in the table, which must never change. 0 is reserved for uncompressed parts.
    fn number(&self) -> u8;

    /// Appends the compressed form of `plain` to `out`. Returns false on failure, in which case the appended bytes are
    /// meaningless.
    fn compress(&self, plain: &[u8], out: &mut Vec<u8>) -> bool;

    /// Replaces the content of `plain` with exactly `plain_len` decompressed bytes, or describes what is wrong with
    /// `stored`. The length has been checked against the limits.
    fn decompress(&self, stored: &[u8], plain_len: usize, plain: &mut Vec<u8>) -> Result<(), Cause>;
}

/// Stores parts uncompressed.
#[derive(Clone, Copy, Debug, Default)]
pub struct RawCodec;

impl Codec for RawCodec {
    fn number(&self) -> u8 {
        RAW
    }

    fn compress(&self, _: &[u8], _: &mut Vec<u8>) -> bool {
        false
    }

    fn decompress(&self, stored: &[u8], _: usize, plain: &mut Vec<u8>) -> Result<(), Cause> {
        plain.clear();
        plain.extend_from_slice(stored);
        Ok(())
    }
}

/// Appends blocks of columns to a head.
pub(crate) fn put_blocks(head: Vec<u8>, blocks: &[Vec<u8>], codec: &dyn Codec) -> Vec<u8> {
    put(head, blocks.iter().map(|block| (0, block)), codec)
}

/// Appends the parts of a pack's head, given the stored size of its pieces.
pub(crate) fn put_head_parts(head: Vec<u8>, parts: &[Vec<u8>], pieces_len: usize, codec: &dyn Codec) -> Vec<u8> {
    let codec_of = |n: usize| if parts[n].len() * RAW_HEAD_RATIO <= pieces_len { &RawCodec } else { codec };
    put_each(head, parts.iter().map(|part| (0, part)), Check::Crc, codec_of)
}

/// Returns the table and the blocks of a piece of a pack.
pub(crate) fn put_piece(blocks: &[Vec<u8>], codec: &dyn Codec) -> Vec<u8> {
    // Every query reads the directory, and many read nothing else.
    let has_raw_directory = blocks[0].len() * RAW_DIRECTORY_RATIO <= blocks.iter().map(Vec::len).sum::<usize>();
    let directory_codec: &dyn Codec = if has_raw_directory { &RawCodec } else { codec };
    put_each(Vec::new(), blocks.iter().map(|block| (0, block)), Check::Crc, |n| {
        if n == 0 { directory_codec } else { codec }
    })
}

/// Returns the length of a table, from its count to its checksum.
pub(crate) fn table_len(parts: usize) -> usize {
    size_of::<u16>() + ROW_BYTES * parts + size_of::<Checksum>()
}

/// Appends parts, each given with its count of records, to a head.
pub(super) fn put(
    head: Vec<u8>,
    parts: impl ExactSizeIterator<Item = (u16, impl AsRef<[u8]>)>,
    codec: &dyn Codec,
) -> Vec<u8> {
    put_each(head, parts, Check::Blake3, |_| codec)
}

fn put_each<'c>(
    mut out: Vec<u8>,
    parts: impl ExactSizeIterator<Item = (u16, impl AsRef<[u8]>)>,
    check: Check,
    codec_of: impl Fn(usize) -> &'c dyn Codec,
) -> Vec<u8> {
    out.extend_from_slice(&u16::try_from(parts.len()).expect("parts are large or shared").to_le_bytes());
    let table = out.len();
    let table_end = out.len() + ROW_BYTES * parts.len();
    out.resize(table_end + 8, 0);
    for (n, (records, plain)) in parts.enumerate() {
        let row = put_part(&mut out, n as u16, records, plain.as_ref(), check, codec_of(n));
        out[table + ROW_BYTES * n..][..ROW_BYTES].copy_from_slice(&row);
    }
    let sum = check.of(&[&out[..table_end]]);
    out[table_end..table_end + 8].copy_from_slice(&sum);
    out
}

/// Appends the stored form of a part and returns its table row.
fn put_part(out: &mut Vec<u8>, n: u16, records: u16, plain: &[u8], check: Check, codec: &dyn Codec) -> [u8; ROW_BYTES] {
    let start = out.len();
    let shrunk = codec.compress(plain, out) && out.len() - start < plain.len() - plain.len() / SAVING_MIN;
    if !shrunk {
        out.truncate(start);
        out.extend_from_slice(plain);
    }
    let stored = &out[start..];
    let mut row = [0; ROW_BYTES];
    row[..2].copy_from_slice(&records.to_le_bytes());
    row[2..6].copy_from_slice(&(plain.len() as u32).to_le_bytes());
    row[6..10].copy_from_slice(&(stored.len() as u32).to_le_bytes());
    row[10] = if shrunk { codec.number() } else { RAW };
    row[11..].copy_from_slice(&check.of(&[&n.to_le_bytes(), stored]));
    row
}

/// One row of the table, with the part's location.
#[derive(Clone, Copy)]
pub(super) struct Row {
    pub(super) records: u16,
    plain_len: u32,
    start: usize,
    stored_len: u32,
    codec: u8,
    checksum: Checksum,
}

impl Row {
    fn parse(row: &[u8; ROW_BYTES], start: usize) -> Row {
        let u32_at = |at: usize| u32::from_le_bytes([row[at], row[at + 1], row[at + 2], row[at + 3]]);
        let [low, high, _, _, _, _, _, _, _, _, codec, checksum @ ..] = *row;
        Row {
            records: u16::from_le_bytes([low, high]),
            plain_len: u32_at(2),
            start,
            stored_len: u32_at(6),
            codec,
            checksum,
        }
    }
}

/// Parses and checks the table at `reader`, the rest of `whole` after the head.
fn parse_table(whole: &[u8], reader: &mut Reader<'_>, check: Check) -> Result<Vec<Row>, BlockError> {
    let count = usize::from(reader.u16().ok_or_else(cut_off)?);
    let (rows, _) = reader.take(count * ROW_BYTES).ok_or_else(cut_off)?.as_chunks();
    let head = &whole[..whole.len() - reader.0.len()];
    if reader.array().ok_or_else(cut_off)? != check.of(&[head]) {
        return Err(BlockError::damaged("the checksum of the body's head does not match"));
    }
    let mut start = 0;
    let parse = |row| {
        let row = Row::parse(row, start);
        start += row.stored_len as usize;
        row
    };
    Ok(rows.iter().map(parse).collect())
}

/// Provides the stored bytes that follow a table.
pub(crate) trait PartBytes {
    fn read(&self, range: Range<usize>) -> Result<Cow<'_, [u8]>, BlockError>;
}

impl<B: AsRef<[u8]>> PartBytes for B {
    fn read(&self, range: Range<usize>) -> Result<Cow<'_, [u8]>, BlockError> {
        Ok(Cow::Borrowed(&self.as_ref()[range]))
    }
}

/// A checked table and the stored bytes of its parts.
#[derive(Clone)]
pub(crate) struct Parts<B> {
    pub(super) rows: Vec<Row>,
    pub(crate) check: Check,
    stored: B,
}

impl<'a> Parts<&'a [u8]> {
    /// Parses the table at `reader`, the rest of `whole` after the head.
    pub(crate) fn parse(whole: &'a [u8], mut reader: Reader<'a>, check: Check) -> Result<Parts<&'a [u8]>, BlockError> {
        let rows = parse_table(whole, &mut reader, check)?;
        if rows.last().map_or(0, |last| last.start + last.stored_len as usize) != reader.0.len() {
            return Err(BlockError::damaged("the parts do not add up to the body"));
        }
        Ok(Parts { rows, check, stored: reader.0 })
    }

    /// Copies the stored bytes.
    pub(crate) fn to_shared(&self) -> Parts<Rc<[u8]>> {
        Parts { rows: self.rows.clone(), check: self.check, stored: self.stored.into() }
    }

    /// Opens the parts as the columns of `rows` records of at most `raw_len` bytes.
    pub(crate) fn columns(&self, rows: u32, raw_len: u32, codec: &'static dyn Codec) -> Result<Columns, BlockError> {
        let columns = self.to_shared().into_columns(raw_len, codec)?;
        if columns.rows() != rows as usize {
            return Err(BlockError::damaged("the columns have another count of rows than the head"));
        }
        Ok(columns)
    }
}

impl Parts<Rc<[u8]>> {
    /// Returns the parts as the only piece of these bodies.
    pub(crate) fn into_undivided(self, members: Vec<Member>, raw_len: u32, codec: &'static dyn Codec) -> BodyColumns {
        BodyColumns::undivided(members, move || self.clone().into_columns(raw_len, codec))
    }
}

impl<B: PartBytes + 'static> Parts<B> {
    /// Parses a table without a head.
    pub(crate) fn with_table(table: &[u8], check: Check, stored: B) -> Result<Parts<B>, BlockError> {
        Ok(Parts { rows: parse_table(table, &mut Reader(table), check)?, check, stored })
    }

    /// Opens the parts as the columns of records of at most `raw_len` bytes.
    pub(crate) fn into_columns(self, raw_len: u32, codec: &'static dyn Codec) -> Result<Columns, ColumnError> {
        Columns::open(Box::new(ColumnBlocks { parts: self, codec }), raw_len as usize)
    }
}

impl<B: PartBytes> Parts<B> {
    pub(crate) fn count(&self) -> usize {
        self.rows.len()
    }

    /// Returns the total size that the table claims for the uncompressed parts.
    pub(crate) fn plain_bytes(&self) -> u64 {
        self.rows.iter().map(|row| u64::from(row.plain_len)).sum()
    }

    /// Checks every part without decompressing it.
    pub(crate) fn check(&self) -> Result<(), BlockError> {
        (0..self.rows.len()).try_for_each(|n| self.stored(n).map(drop))
    }

    fn stored(&self, n: usize) -> Result<Cow<'_, [u8]>, BlockError> {
        let row = self.rows.get(n).ok_or_else(cut_off)?;
        let stored = self.stored.read(row.start..row.start + row.stored_len as usize)?;
        let is_intact = self.check.of(&[&(n as u16).to_le_bytes(), &stored]) == row.checksum;
        if is_intact { Ok(stored) } else { Err(BlockError::Part { number: n, source: PartError::Checksum }) }
    }

    /// Checks and decompresses part `n`.
    pub(crate) fn plain(&self, n: usize, codec: &dyn Codec) -> Result<Vec<u8>, BlockError> {
        let stored = self.stored(n)?;
        let row = &self.rows[n];
        let mut plain = Vec::new();
        let damaged = |source| BlockError::Part { number: n, source };
        match row.codec {
            RAW => plain = stored.into_owned(),
            number if number == codec.number() => {
                let unpacked = codec.decompress(&stored, row.plain_len as usize, &mut plain);
                unpacked.map_err(|cause| damaged(PartError::Codec(cause)))?;
            }
            number => return Err(damaged(PartError::UnknownCodec(number))),
        }
        if plain.len() == row.plain_len as usize { Ok(plain) } else { Err(damaged(PartError::Length)) }
    }
}

struct ColumnBlocks<B> {
    parts: Parts<B>,
    codec: &'static dyn Codec,
}

impl<B: PartBytes> BlockSource for ColumnBlocks<B> {
    fn count(&self) -> usize {
        self.parts.count()
    }

    fn load(&self, n: usize) -> Result<Vec<u8>, Cause> {
        self.parts.plain(n, self.codec).map_err(Cause::new)
    }
}
