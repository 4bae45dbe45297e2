//! Packs: consecutive bodies of one log and class, stored as one set of columns.
//!
//! A pack compresses better than its members, and a query reads it at once. It takes the place of its first member's
//! row. The row of every other member is a stub, so each stored body still has its key:
//!
//! ```text
//! pack: version u8 = 5 │ flags u8 = 0 │ class u8 │ records u32 │ raw length u32
//!       │ members u16 │ members × { seq minus that of the first u8 │ records u16 │ seed 32 }
//!       │ blocks of columns, with their table (`stored/parts.rs`)
//! stub: version u8 = 6 │ seq minus that of the pack u8
//! ```
//! Packs never leave the store. Their members have no erased records, and no other body of the class lies between
//! them. Whatever changes or removes a member first [`split`]s its pack, so the rest of the store deals with single
//! bodies only. Old values of a body can therefore remain under the keys of the [`PACK_BLOCKS_MAX`] blocks up to its
//! own.

mod cache;
mod merge;

use std::ops::Range;

use vigil_columns::{BodyColumns, Member};
use vigil_model::limits::{PACK_BLOCKS_MAX, PACK_BYTES_MAX, PACK_RECORDS_MAX};
use vigil_model::{BlockRef, BodyRef, Class, Reader, Records, SaltSeed};

pub(crate) use cache::PackCache;
pub(crate) use merge::Merger;

use crate::engine::{Engine, EngineError, Op, Table};
use crate::error::BlockError;
use crate::rows;
use crate::stored::{self, Codec, Front, Layout, Parts, cut_off};

const PACK: u8 = 5;
const STUB: u8 = 6;
const MEMBER_BYTES: usize = 35;

const _: () = assert!(PACK_BLOCKS_MAX - 1 <= u8::MAX as u64, "one byte holds the distance to the first member");

/// If the row of the body at `seq` is a pack or a stub, returns the seq of the pack.
pub(crate) fn pack_seq(seq: u64, row: &[u8]) -> Option<u64> {
    match row {
        [PACK, ..] => Some(seq),
        [STUB, distance] => seq.checked_sub(u64::from(*distance)),
        _ => None,
    }
}

/// Whether the row is a stub, whose records are in an earlier row.
pub(crate) fn is_stub(row: &[u8]) -> bool {
    matches!(row, [STUB, _])
}

/// A decoded body without erased records.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PlainBody {
    pub(crate) seq: u64,
    pub(crate) seed: SaltSeed,
    pub(crate) records: Records,
}

/// A pack whose head was checked.
pub(crate) struct StoredPack<'a> {
    front: Front,
    members: Vec<Member>,
    seeds: Vec<SaltSeed>,
    parts: Parts<&'a [u8]>,
}

impl<'a> StoredPack<'a> {
    /// Parses the row of the body `first`.
    pub(crate) fn parse(first: BodyRef, row: &'a [u8]) -> Result<StoredPack<'a>, BlockError> {
        let mut reader = Reader(row);
        let front = Front::parse(&mut reader)?;
        if front.version != PACK || front.class != first.class {
            return Err(BlockError::damaged(format!("its pack at seq {} is gone", first.block.seq)));
        }
        let count = usize::from(reader.u16().ok_or_else(cut_off)?);
        let mut table = Reader(reader.take(MEMBER_BYTES * count).ok_or_else(cut_off)?);
        let parts = Parts::parse(row, reader)?;
        let mut members = Vec::with_capacity(count);
        let mut seeds = Vec::with_capacity(count);
        let mut end = 0;
        while let (Some(distance), Some(records), Some(seed)) = (table.u8(), table.u16(), table.array()) {
            let start = end;
            end += usize::from(records);
            members.push(Member { seq: first.block.seq + u64::from(distance), rows: start..end, holes: Vec::new() });
            seeds.push(SaltSeed(seed));
        }
        if end != front.count as usize {
            return Err(BlockError::damaged("the members do not add up to their pack"));
        }
        Ok(StoredPack { front, members, seeds, parts })
    }

    pub(crate) fn columns(self, codec: &'static dyn Codec) -> Result<BodyColumns, BlockError> {
        let columns = self.parts.columns(self.front.count, self.front.raw_len, codec)?;
        Ok(BodyColumns { columns, members: self.members })
    }

    /// Decodes all members.
    pub(crate) fn bodies(&self, codec: &'static dyn Codec) -> Result<Vec<PlainBody>, BlockError> {
        let columns = self.parts.columns(self.front.count, self.front.raw_len, codec)?;
        let records = columns.records(0..columns.rows())?;
        let body = |(member, seed): (&Member, &SaltSeed)| PlainBody {
            seq: member.seq,
            seed: *seed,
            records: records.slice(member.rows.clone()),
        };
        Ok(self.members.iter().zip(&self.seeds).map(body).collect())
    }
}

/// Whether one pack can hold these records and bytes, in blocks from `seqs.start` to `seqs.end` inclusive.
fn fits(seqs: Range<u64>, records: usize, bytes: usize) -> bool {
    seqs.end - seqs.start < PACK_BLOCKS_MAX && fits_size(records, bytes)
}

/// Whether one pack can hold these records and bytes.
fn fits_size(records: usize, bytes: usize) -> bool {
    records <= PACK_RECORDS_MAX && bytes <= PACK_BYTES_MAX
}

/// Encodes a pack of two or more bodies, and checks that it decodes to them: it will be their only copy.
fn encode(first: BodyRef, bodies: &[PlainBody], codec: &'static dyn Codec) -> Option<Vec<u8>> {
    let mut all = Records::new();
    bodies.iter().for_each(|body| all.append(&body.records));
    let count = all.len();
    let raw_len = all.bytes().len();
    assert!(fits(first.block.seq..bodies.last()?.seq, count, raw_len), "a pack keeps its limits");
    let mut head = Front { version: PACK, class: first.class, count: count as u32, raw_len: raw_len as u32 }.to_bytes();
    head.extend_from_slice(&(bodies.len() as u16).to_le_bytes());
    for body in bodies {
        head.push((body.seq - first.block.seq) as u8);
        head.extend_from_slice(&(body.records.len() as u16).to_le_bytes());
        head.extend_from_slice(&body.seed.0);
    }
    let pack = stored::put_blocks(head, &vigil_columns::encode(&all)?, codec);
    let decoded = StoredPack::parse(first, &pack).and_then(|pack| pack.bodies(codec));
    decoded.is_ok_and(|decoded| decoded == bodies).then_some(pack)
}

/// Returns the row of each of these consecutive bodies of the log and class of `of`: a pack and its stubs if possible.
fn rows_of(of: BodyRef, bodies: &[PlainBody], codec: &'static dyn Codec) -> Vec<Vec<u8>> {
    if let [first, _, ..] = bodies
        && let Some(pack) = encode(at_seq(of, first.seq), bodies, codec)
    {
        let stubs = bodies[1..].iter().map(|body| vec![STUB, (body.seq - first.seq) as u8]);
        return std::iter::once(pack).chain(stubs).collect();
    }
    bodies.iter().map(|body| encode_single(of.class, body, codec)).collect()
}

/// Encodes one body, as frames unless its columns decode to it.
fn encode_single(class: Class, body: &PlainBody, codec: &'static dyn Codec) -> Vec<u8> {
    let encode = |layout| stored::encode(class, &body.records, &body.seed.into(), layout, codec).0;
    let is_exact = |row: &Vec<u8>| stored::decode(class, row, codec).is_ok_and(|(_, records)| records == body.records);
    let row = encode(Layout::Any);
    if is_exact(&row) { row } else { encode(Layout::Frames) }
}

pub(crate) fn at_seq(of: BodyRef, seq: u64) -> BodyRef {
    BodyRef { block: BlockRef { seq, ..of.block }, ..of }
}

/// Returns the writes that split a pack so that none spans the bounds of the `apart` blocks from `at` on: 0 to cut
/// before a body, 1 to store it singly.
///
/// A damaged pack is removed instead. None of its members can be read, and once they are repaired, it would be a copy
/// that erasures miss.
pub(crate) fn split<E: Engine>(
    engine: &E,
    codec: &'static dyn Codec,
    at: BodyRef,
    apart: u64,
) -> Result<Vec<Op<'static>>, EngineError> {
    let rewrite = |seq, row| Op::rewrite(Table::Body(at.class), rows::block_key(at_seq(at, seq).block), row);
    let Some(first) = nearest_pack(engine, at)? else { return Ok(Vec::new()) };
    let cut = Cut { seq: at.block.seq, apart };
    let bodies_to_rewrite = |row: &[u8]| {
        let pack = StoredPack::parse(first, row)?;
        let is_on_one_side = pack.members.iter().all(|member| cut.side(member.seq) == cut.side(first.block.seq));
        if is_on_one_side { Ok(Vec::new()) } else { pack.bodies(codec) }
    };
    let Some(Ok(bodies)) = read_row(engine, first, bodies_to_rewrite)? else {
        if first == at {
            // The caller replaces or keeps this row itself.
            return Ok(Vec::new());
        }
        // A stub that points to itself keeps the key, and reads as damaged.
        return Ok(vec![rewrite(first.block.seq, vec![STUB, 0])]);
    };
    let mut ops = Vec::new();
    for part in bodies.chunk_by(|a, b| cut.keeps_together(a.seq, b.seq)) {
        for (body, row) in part.iter().zip(rows_of(at, part, codec)) {
            ops.push(rewrite(body.seq, row));
        }
    }
    Ok(ops)
}

/// Where a pack is split: before and after the `apart` blocks from `seq` on.
#[derive(Clone, Copy)]
struct Cut {
    seq: u64,
    apart: u64,
}

#[derive(PartialEq, Eq)]
enum Side {
    Before,
    Within,
    After,
}

impl Cut {
    fn side(self, seq: u64) -> Side {
        if seq < self.seq {
            Side::Before
        } else if seq < self.seq + self.apart {
            Side::Within
        } else {
            Side::After
        }
    }

    /// Whether two members stay in one pack.
    fn keeps_together(self, a: u64, b: u64) -> bool {
        if self.side(a) != self.side(b) {
            return false;
        }
        if self.apart == 0 {
            return true;
        }
        // The parts around a single body double in size with their distance from it. Otherwise erasing from one member
        // after another would encode the rest of the pack each time.
        let highest_differing_bit = |seq: u64| (seq ^ self.seq).checked_ilog2();
        highest_differing_bit(a) == highest_differing_bit(b)
    }
}

/// Returns the pack, intact or not, that may hold the body `at`: the nearest one with no single body after it.
///
/// Any row may be damaged, and stubs have no checksum. So this walks back over all rows instead of following a stub.
fn nearest_pack<E: Engine>(engine: &E, at: BodyRef) -> Result<Option<BodyRef>, EngineError> {
    let mut named_by_stubs = Vec::new();
    for seq in (at.block.seq.saturating_sub(PACK_BLOCKS_MAX - 1)..=at.block.seq).rev() {
        let key = rows::block_key(at_seq(at, seq).block);
        let row = match engine.read(Table::Body(at.class), &key, |row| RowKind::of(seq, row)) {
            Err(error) if error.damaged => Some(RowKind::Unreadable),
            read => read?,
        };
        match row {
            Some(RowKind::Single) => break,
            Some(RowKind::Pack) => return Ok(Some(at_seq(at, seq))),
            Some(RowKind::Unreadable) if named_by_stubs.contains(&seq) => return Ok(Some(at_seq(at, seq))),
            Some(RowKind::Stub(first)) => named_by_stubs.extend(first),
            Some(RowKind::Unreadable) | None => {}
        }
    }
    Ok(None)
}

/// What the row of a body appears to be.
enum RowKind {
    Single,
    Pack,
    /// With the seq that it names.
    Stub(Option<u64>),
    Unreadable,
}

impl RowKind {
    fn of(seq: u64, row: &[u8]) -> RowKind {
        match row {
            [_, _] => RowKind::Stub(pack_seq(seq, row)),
            [PACK, ..] => RowKind::Pack,
            _ if stored::StoredBody::parse(row).is_ok() => RowKind::Single,
            _ => RowKind::Unreadable,
        }
    }
}

/// Reads the row of a body. One that the engine finds damaged counts as absent.
fn read_row<E: Engine, T>(engine: &E, at: BodyRef, read: impl FnOnce(&[u8]) -> T) -> Result<Option<T>, EngineError> {
    match engine.read(Table::Body(at.class), &rows::block_key(at.block), read) {
        Err(error) if error.damaged => Ok(None),
        read => read,
    }
}

/// Whether bodies of this class are merged. Control records are few, and read only at startup.
fn is_merged(class: Class) -> bool {
    class != Class::Control
}

#[cfg(test)]
mod tests;
