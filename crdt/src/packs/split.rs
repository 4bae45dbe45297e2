//! Splits a pack before one of its members is changed or removed.

use std::ops::RangeInclusive;

use vigil_model::BodyRef;

use super::encode::rows_of;
use super::fragments::stub;
use super::{
    FAR_STUB_WITH_FRAGMENT, PackError, PlainBody, STUB_WITH_FRAGMENT, StoredPack, at_seq, blocks_max, is_head, is_stub,
    pack_seq, read_row,
};
use crate::engine::{Engine, EngineError, Op, Table};
use crate::rows;
use crate::stored::{Codec, StoredBody};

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
    let cut = Cut { seq: at.block.seq, apart };
    let Some(first) = nearest_pack(engine, at)? else { return remove_headless(engine, at, cut) };
    if first == at && apart == 0 {
        return Ok(Vec::new());
    }
    let first_seq = first.block.seq;
    let Some(Ok(pack)) = read_row(engine, first, |row| StoredPack::parse(first, row, codec))? else {
        let mut ops = remove_fragments(engine, first, first_seq..=at.block.seq)?;
        ops.push(blank(first));
        return Ok(ops);
    };
    if !cut.divides(&pack) {
        return remove_headless(engine, at, cut);
    }
    match pack.bodies(engine, 0..pack.members.len()) {
        Ok(bodies) => Ok(encode_parts(at, &bodies, cut, codec)),
        Err(PackError::Engine(error)) if !error.damaged => Err(error),
        Err(_) => remove_members(engine, first, &pack),
    }
}

/// The [`split`] of an intact pack, encoded while other writes go on.
pub(super) struct PreparedSplit {
    first: BodyRef,
    head: Vec<u8>,
    pub(super) ops: Vec<Op<'static>>,
}

impl PreparedSplit {
    /// Returns `None` if there is nothing to encode, or if anything is amiss.
    pub(super) fn of(
        engine: &impl Engine,
        codec: &'static dyn Codec,
        at: BodyRef,
        apart: u64,
    ) -> Option<PreparedSplit> {
        let cut = Cut { seq: at.block.seq, apart };
        let first = nearest_pack(engine, at).ok()??;
        let head = read_row(engine, first, <[u8]>::to_vec).ok()??;
        let pack = StoredPack::parse(first, &head, codec).ok().filter(|pack| cut.divides(pack))?;
        let bodies = pack.bodies(engine, 0..pack.members.len()).ok()?;
        Some(PreparedSplit { first, head, ops: encode_parts(at, &bodies, cut, codec) })
    }

    /// Whether the pack is still there. Whatever changes or removes a member changes or removes the head first.
    pub(super) fn is_current(&self, engine: &impl Engine) -> Result<bool, EngineError> {
        Ok(read_row(engine, self.first, |row| row == self.head)? == Some(true))
    }
}

fn encode_parts(of: BodyRef, bodies: &[PlainBody], cut: Cut, codec: &'static dyn Codec) -> Vec<Op<'static>> {
    let mut ops = Vec::new();
    for part in bodies.chunk_by(|a, b| cut.keeps_together(a.seq, b.seq)) {
        for (body, row) in part.iter().zip(rows_of(of, part, codec)) {
            ops.push(rewrite(at_seq(of, body.seq), row));
        }
    }
    ops
}

fn rewrite(at: BodyRef, row: Vec<u8>) -> Op<'static> {
    Op::rewrite(Table::Body(at.class), rows::block_key(at.block), row)
}

/// Empties a row. A stub that points to itself keeps the key, and reads as damaged.
fn blank(at: BodyRef) -> Op<'static> {
    rewrite(at, stub(0, &[]))
}

/// Empties the rows of a damaged pack whose head is intact.
fn remove_members(engine: &impl Engine, first: BodyRef, pack: &StoredPack) -> Result<Vec<Op<'static>>, EngineError> {
    let mut ops = vec![blank(first)];
    for at in pack.members[1..].iter().map(|member| at_seq(first, member.seq)) {
        if matches!(RowKind::read(engine, at)?, RowKind::Stub(_) | RowKind::Fragment(_) | RowKind::Unreadable) {
            ops.push(blank(at));
        }
    }
    Ok(ops)
}

/// Removes the fragments that may hold the body `at`, although no head lists it.
fn remove_headless(engine: &impl Engine, at: BodyRef, cut: Cut) -> Result<Vec<Op<'static>>, EngineError> {
    if cut.apart == 0 {
        return Ok(Vec::new());
    }
    match RowKind::read(engine, at)? {
        // It was emptied together with the rest of its pack.
        RowKind::Stub(Some(head)) if head == cut.seq => Ok(Vec::new()),
        RowKind::Stub(Some(head)) | RowKind::Fragment(Some(head)) => {
            let first = at_seq(at, head);
            // The stub is what is damaged if it names a pack that does not list it.
            let is_headless = RowKind::read(engine, first)? != RowKind::Head;
            if is_headless { remove_fragments(engine, first, head..=head) } else { Ok(Vec::new()) }
        }
        RowKind::Unreadable | RowKind::Absent => remove_fragments(engine, at, 0..=cut.seq),
        RowKind::Single | RowKind::Head | RowKind::Stub(None) | RowKind::Fragment(None) => Ok(Vec::new()),
    }
}

/// Empties the rows between `after` and the next pack that belong to one of these lost `heads`.
fn remove_fragments(
    engine: &impl Engine,
    after: BodyRef,
    heads: RangeInclusive<u64>,
) -> Result<Vec<Op<'static>>, EngineError> {
    let mut ops = Vec::new();
    let mut seq = after.block.seq + 1;
    while seq < heads.end() + blocks_max(after.class) {
        let at = at_seq(after, seq);
        seq += 1;
        match RowKind::read(engine, at)? {
            RowKind::Head => break,
            RowKind::Stub(Some(head)) | RowKind::Fragment(Some(head)) if heads.contains(&head) => ops.push(blank(at)),
            RowKind::Absent => seq = next_row(engine, at).unwrap_or(seq).max(seq),
            _ => {}
        }
    }
    Ok(ops)
}

/// Returns the seq of the log's first row from `at` on, or `u64::MAX` if there is none.
fn next_row(engine: &impl Engine, at: BodyRef) -> Result<u64, EngineError> {
    let keys = engine.keys(Table::Body(at.class), &rows::block_key(at.block), 1)?;
    let next = keys.first().and_then(|key| rows::parse_block_key(key)).filter(|next| next.log == at.block.log);
    Ok(next.map_or(u64::MAX, |next| next.seq))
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
    fn divides(self, pack: &StoredPack) -> bool {
        pack.members.iter().any(|member| self.side(member.seq) != self.side(pack.members[0].seq))
    }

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
    for seq in (at.block.seq.saturating_sub(blocks_max(at.class) - 1)..=at.block.seq).rev() {
        match RowKind::read(engine, at_seq(at, seq))? {
            RowKind::Single => break,
            RowKind::Head => return Ok(Some(at_seq(at, seq))),
            RowKind::Unreadable if named_by_stubs.contains(&seq) => return Ok(Some(at_seq(at, seq))),
            RowKind::Stub(head) | RowKind::Fragment(head) => named_by_stubs.extend(head),
            RowKind::Unreadable | RowKind::Absent => {}
        }
    }
    Ok(None)
}

/// What the row of a body appears to be.
#[derive(Clone, Copy, PartialEq, Eq)]
enum RowKind {
    Single,
    Head,
    /// With the seq that it names.
    Stub(Option<u64>),
    /// A stub with a fragment.
    Fragment(Option<u64>),
    Unreadable,
    Absent,
}

impl RowKind {
    fn read(engine: &impl Engine, at: BodyRef) -> Result<RowKind, EngineError> {
        match engine.read(Table::Body(at.class), &rows::block_key(at.block), |row| RowKind::of(at.block.seq, row)) {
            Err(error) if error.damaged => Ok(RowKind::Unreadable),
            read => Ok(read?.unwrap_or(RowKind::Absent)),
        }
    }

    fn of(seq: u64, row: &[u8]) -> RowKind {
        match row {
            [_, _] => RowKind::Stub(pack_seq(seq, row)),
            [STUB_WITH_FRAGMENT | FAR_STUB_WITH_FRAGMENT, ..] => RowKind::Fragment(pack_seq(seq, row)),
            _ if is_stub(row) => RowKind::Stub(pack_seq(seq, row)),
            _ if is_head(row) => RowKind::Head,
            _ if StoredBody::parse(row).is_ok() => RowKind::Single,
            _ => RowKind::Unreadable,
        }
    }
}
