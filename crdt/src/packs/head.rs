//! Parses the head of a pack, and opens its pieces.

use std::ops::Range;
use std::rc::Rc;
use std::sync::Arc;

use vigil_columns::{BodyColumns, ColumnError, Columns, Member, Outline, PackSummary, PieceSource};
use vigil_model::{BodyRef, Cause, Reader, SaltSeed, Timestamp};

use super::fragments::{Fragments, PackError, PieceBytes, WHOLE, excerpt_of, read_fragment};
use super::{HEAD, PlainBody, UNDIVIDED, is_head};
use crate::engine::Engine;
use crate::error::BlockError;
use crate::stored::{Check, Checksum, Codec, Front, Parts, cut_off};

/// The parts of a head.
const MAP: usize = 0;
const SUMMARY: usize = 1;

/// Where a piece lies in the joined fragments.
#[derive(Clone)]
pub(super) struct Extent {
    /// The table of its blocks, which follow it.
    pub(super) table: Range<usize>,
    /// The table's checksum. It ties the piece to this head, since a split may replace fragments under a reader.
    pub(super) checksum: Checksum,
    /// Size of its records.
    pub(super) raw_len: u32,
}

/// The part of a head that describes the pieces.
#[derive(Clone, Default)]
pub(super) struct PieceTable {
    pub(super) fragment_len: usize,
    pub(super) extents: Vec<Extent>,
    pub(super) outlines: Vec<Outline>,
}

impl PieceTable {
    pub(super) fn put(&self, out: &mut Vec<u8>) {
        out.extend((self.fragment_len as u32).to_le_bytes());
        out.extend((self.extents.len() as u16).to_le_bytes());
        for (extent, outline) in self.extents.iter().zip(&self.outlines) {
            out.extend((extent.table.start as u32).to_le_bytes());
            out.extend((extent.table.end as u32).to_le_bytes());
            out.extend(extent.checksum);
            out.extend(extent.raw_len.to_le_bytes());
            out.extend(outline.first.0.to_le_bytes());
            out.extend(outline.last.0.to_le_bytes());
            out.extend(outline.ends.iter().flat_map(|end| end.to_le_bytes()));
        }
    }

    fn parse(reader: &mut Reader<'_>, members: usize) -> Option<PieceTable> {
        let fragment_len = reader.u32().filter(|len| *len > 0)? as usize;
        let mut pieces = PieceTable { fragment_len, ..PieceTable::default() };
        for _ in 0..reader.u16()? {
            let table = reader.u32()? as usize..reader.u32()? as usize;
            pieces.extents.push(Extent { table, checksum: reader.array()?, raw_len: reader.u32()? });
            let first = Timestamp(reader.i64()?);
            let last = Timestamp(reader.i64()?);
            let (ends, _) = reader.take(2 * members)?.as_chunks();
            pieces.outlines.push(Outline { first, last, ends: ends.iter().copied().map(u16::from_le_bytes).collect() });
        }
        Some(pieces)
    }
}

/// A pack whose head was checked.
pub(crate) struct StoredPack {
    first: BodyRef,
    /// Size of all records.
    pub(super) raw_len: u32,
    pub(super) members: Vec<Member>,
    seeds: Vec<SaltSeed>,
    /// `None` for an undivided pack.
    pieces: Option<PieceTable>,
    /// The map and the summary, or the blocks of an undivided pack. The map is in the head, so that a query can tell
    /// which rows it has evaluated even if the pack is split meanwhile.
    parts: Parts<Rc<[u8]>>,
    codec: &'static dyn Codec,
}

impl StoredPack {
    /// Parses the row of the body `first`.
    pub(crate) fn parse(first: BodyRef, row: &[u8], codec: &'static dyn Codec) -> Result<StoredPack, BlockError> {
        let mut reader = Reader(row);
        let front = Front::parse(&mut reader)?;
        if !is_head(row) || front.class != first.class {
            return Err(BlockError::damaged(format!("its pack at seq {} is gone", first.block.seq)));
        }
        let (members, seeds) = parse_members(first.block.seq, front.version, &mut reader).ok_or_else(cut_off)?;
        let pieces = match front.version {
            UNDIVIDED => None,
            _ => Some(PieceTable::parse(&mut reader, members.len()).ok_or_else(cut_off)?),
        };
        let check = if front.version == HEAD { Check::Crc } else { Check::Blake3 };
        let parts = Parts::parse(row, reader, check)?.to_shared();
        if members.last().is_none_or(|last| last.positions.end != front.count as usize) {
            return Err(BlockError::damaged("the members do not add up to their pack"));
        }
        Ok(StoredPack { first, raw_len: front.raw_len, members, seeds, pieces, parts, codec })
    }

    fn stubs(&self) -> impl Iterator<Item = u64> {
        self.members[1..].iter().map(|member| member.seq)
    }

    /// Returns columns that read from the engine on demand. They fail like damaged ones once the pack is split.
    pub(crate) fn columns<E: Engine>(self, engine: Arc<E>) -> BodyColumns {
        let stubs: Vec<u64> = self.stubs().collect();
        let Some(table) = self.pieces else {
            return self.parts.into_undivided(self.members, self.raw_len, self.codec);
        };
        let count = stubs.len();
        let load = Box::new(move |number: usize, range| read_fragment(&*engine, self.first, stubs[number], range));
        let fragments = Rc::new(Fragments::lazy(table.fragment_len, count, load));
        let pieces = Pieces { extents: table.extents, fragments, head: self.parts, codec: self.codec };
        BodyColumns::new(self.members, table.outlines, Box::new(pieces))
    }

    /// Returns the columns in these fragments, after checking every block of them.
    ///
    /// A damaged pack must fail for all its members alike, because the repair of one removes it.
    pub(super) fn checked_columns(&self, fragments: Vec<Vec<u8>>) -> Result<BodyColumns, BlockError> {
        self.parts.check()?;
        let Some(table) = self.pieces.clone() else {
            return Ok(self.parts.clone().into_undivided(self.members.clone(), self.raw_len, self.codec));
        };
        let fragments = Rc::new(Fragments::loaded(table.fragment_len, fragments));
        let pieces = Pieces { extents: table.extents, fragments, head: self.parts.clone(), codec: self.codec };
        pieces.extents.iter().try_for_each(|extent| pieces.blocks(extent)?.check())?;
        Ok(BodyColumns::new(self.members.clone(), table.outlines, Box::new(pieces)))
    }

    /// Decodes the members with these numbers.
    pub(crate) fn bodies(&self, engine: &impl Engine, numbers: Range<usize>) -> Result<Vec<PlainBody>, PackError> {
        Ok(self.decode(self.read_fragments(engine)?, &self.members[numbers])?)
    }

    /// Returns the fragments in the rows of all members.
    pub(super) fn fragments_in(&self, rows: &[Vec<u8>]) -> Vec<Vec<u8>> {
        self.stubs().zip(&rows[1..]).map(|(seq, row)| excerpt_of(row, seq - self.first.block.seq, WHOLE)).collect()
    }

    pub(super) fn decode(&self, fragments: Vec<Vec<u8>>, members: &[Member]) -> Result<Vec<PlainBody>, BlockError> {
        let records = self.checked_columns(fragments)?.records(members)?;
        let body = |(member, records): (&Member, _)| PlainBody { seq: member.seq, seed: self.seed(member), records };
        Ok(members.iter().zip(records).map(body).collect())
    }

    pub(super) fn seed(&self, member: &Member) -> SaltSeed {
        self.seeds[member.number]
    }

    fn read_fragments(&self, engine: &impl Engine) -> Result<Vec<Vec<u8>>, PackError> {
        let mut fragments = Vec::new();
        let Some(table) = &self.pieces else { return Ok(fragments) };
        for stub in self.stubs() {
            let fragment = read_fragment(engine, self.first, stub, WHOLE)?;
            let is_last = fragment.len() < table.fragment_len;
            fragments.push(fragment);
            if is_last {
                break;
            }
        }
        Ok(fragments)
    }
}

fn parse_members(first_seq: u64, version: u8, reader: &mut Reader<'_>) -> Option<(Vec<Member>, Vec<SaltSeed>)> {
    let count = usize::from(reader.u16()?);
    let mut members = Vec::with_capacity(count);
    let mut seeds = Vec::with_capacity(count);
    let mut end = 0;
    for number in 0..count {
        let distance = if version == HEAD { reader.u16()? } else { u16::from(reader.u8()?) };
        let seq = first_seq + u64::from(distance);
        let start = end;
        end += usize::from(reader.u16()?);
        members.push(Member { number, seq, positions: start..end, holes: Vec::new() });
        seeds.push(SaltSeed(reader.array()?));
    }
    Some((members, seeds))
}

struct Pieces {
    extents: Vec<Extent>,
    fragments: Rc<Fragments>,
    head: Parts<Rc<[u8]>>,
    codec: &'static dyn Codec,
}

impl Pieces {
    fn blocks(&self, extent: &Extent) -> Result<Parts<PieceBytes>, BlockError> {
        let bytes = PieceBytes::open(self.fragments.clone(), extent.table.clone())?;
        let table = bytes.table()?;
        if !table.ends_with(&extent.checksum) {
            return Err(BlockError::damaged("a piece does not belong to its pack"));
        }
        Parts::with_table(&table, self.head.check, bytes)
    }
}

impl PieceSource for Pieces {
    fn open(&self, piece: usize) -> Result<Columns, ColumnError> {
        let extent = &self.extents[piece];
        self.blocks(extent).map_err(unreadable)?.into_columns(extent.raw_len, self.codec)
    }

    fn map(&self) -> Result<Vec<u8>, ColumnError> {
        self.head.plain(MAP, self.codec).map_err(unreadable)
    }

    fn summary(&self) -> Result<Option<PackSummary>, ColumnError> {
        let open = || PackSummary::open(&self.head.plain(SUMMARY, self.codec).map_err(unreadable)?);
        (SUMMARY < self.head.count()).then(open).transpose()
    }
}

fn unreadable(error: BlockError) -> ColumnError {
    ColumnError::Block(Cause::new(error))
}
