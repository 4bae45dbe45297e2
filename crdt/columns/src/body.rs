//! A body as a log store hands it to queries.
//!
//! The records of the bodies in a pack, its *members*, are numbered throughout by their *position*. They are divided
//! among *pieces*, each of which is one set of columns. Within a piece they keep their order, so a member is one range
//! of rows in each. The *map* names the piece of every position, and is read only when a row's id is needed.

use std::cell::OnceCell;
use std::ops::{Range, RangeInclusive};
use std::sync::Arc;

use vigil_model::bytes::{MASK_BYTES, mask};
use vigil_model::{Records, Timestamp};

use crate::{ColumnError, Columns, PackSummary, Result, cached};

const WRONG_MAP: ColumnError = ColumnError::Malformed("the map does not match the pieces");

/// The content of a body, in the form that is cheapest to read.
pub enum BodyData {
    Rows(Arc<Records>),
    Columns(Box<BodyColumns>),
}

/// One body within columns.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Member {
    /// Its index among the members.
    pub number: usize,
    /// Seq of its block.
    pub seq: u64,
    /// The positions of its records that are not erased.
    pub positions: Range<usize>,
    /// Ascending offsets of its erased records.
    pub holes: Vec<u32>,
}

impl Member {
    /// Returns the offset in the body of the record at one of its positions.
    #[inline]
    pub fn offset_of(&self, position: usize) -> u32 {
        let without_holes = (position - self.positions.start) as u32;
        self.holes.iter().fold(without_holes, |offset, hole| offset + u32::from(*hole <= offset))
    }

    /// Returns the position of the record at `offset`, or `None` if it was erased or does not exist.
    pub fn position_of(&self, offset: u32) -> Option<usize> {
        let holes_before = self.holes.binary_search(&offset).err()?;
        let position = self.positions.start + offset as usize - holes_before;
        self.positions.contains(&position).then_some(position)
    }
}

/// What is known of a piece without opening it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outline {
    /// No row is earlier.
    pub first: Timestamp,
    /// No row is later.
    pub last: Timestamp,
    /// Where the rows of each member end.
    pub ends: Vec<u16>,
}

impl Outline {
    /// Returns the rows of a member.
    #[inline]
    pub fn rows_of(&self, member: &Member) -> Range<usize> {
        let start = member.number.checked_sub(1).map_or(0, |before| self.ends[before]);
        usize::from(start)..usize::from(self.ends[member.number])
    }
}

/// Provides the pieces of a pack.
pub trait PieceSource {
    /// Opens the columns of a piece.
    fn open(&self, piece: usize) -> Result<Columns>;
    /// Returns the piece of each position.
    fn map(&self) -> Result<Vec<u8>>;
    /// Opens the summary of the pack, if it has one.
    fn summary(&self) -> Result<Option<PackSummary>> {
        Ok(None)
    }
}

/// The source of a single piece.
struct Undivided<F> {
    rows: usize,
    open: F,
}

impl<F: Fn() -> Result<Columns>> PieceSource for Undivided<F> {
    fn open(&self, _: usize) -> Result<Columns> {
        (self.open)()
    }

    fn map(&self) -> Result<Vec<u8>> {
        Ok(vec![0; self.rows])
    }
}

/// Where a record is stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Location {
    pub piece: usize,
    pub row: usize,
}

/// The columns of a body. If it is in a pack, they hold its neighbours too.
pub struct BodyColumns {
    /// The bodies that may be read from these columns, by ascending seq. They are of one log and class.
    pub members: Vec<Member>,
    outlines: Vec<Outline>,
    source: Box<dyn PieceSource>,
    map: OnceCell<Vec<u8>>,
}

impl BodyColumns {
    /// Each outline must have an end for each member.
    pub fn new(members: Vec<Member>, outlines: Vec<Outline>, source: Box<dyn PieceSource>) -> BodyColumns {
        BodyColumns { members, outlines, source, map: OnceCell::new() }
    }

    /// Creates columns of a single piece.
    pub fn undivided(members: Vec<Member>, open: impl Fn() -> Result<Columns> + 'static) -> BodyColumns {
        let rows = members.last().map_or(0, |member| member.positions.end);
        let ends = members.iter().map(|member| member.positions.end as u16).collect();
        let outline = Outline { first: Timestamp::MIN, last: Timestamp::MAX, ends };
        BodyColumns::new(members, vec![outline], Box::new(Undivided { rows, open }))
    }

    /// Returns the member with this seq.
    pub fn member(&self, seq: u64) -> Option<&Member> {
        // Seqs rarely have gaps.
        let distance = seq.checked_sub(self.members.first()?.seq)?;
        let guessed = self.members.get(distance as usize).filter(|member| member.seq == seq);
        guessed.or_else(|| self.members.get(self.members.binary_search_by_key(&seq, |member| member.seq).ok()?))
    }

    /// Returns the outline of each piece.
    pub fn outlines(&self) -> &[Outline] {
        &self.outlines
    }

    /// Opens the summary of the pack, if it has one. It also covers bodies that were removed from the members.
    pub fn summary(&self) -> Result<Option<PackSummary>> {
        self.source.summary()
    }

    /// Opens a piece, which reads its directory.
    pub fn piece(&self, number: usize) -> Result<Piece<'_>> {
        let columns = self.source.open(number)?;
        if self.outlines[number].ends.last().is_none_or(|end| usize::from(*end) != columns.rows()) {
            return Err(ColumnError::Malformed("the columns have another count of rows than the head"));
        }
        Ok(Piece { columns, body: self, number, positions: OnceCell::new() })
    }

    fn map(&self) -> Result<&[u8]> {
        Ok(cached(&self.map, || self.source.map())?)
    }

    /// Returns the piece of each of a member's positions.
    pub fn pieces_of(&self, member: &Member) -> Result<&[u8]> {
        self.map()?.get(member.positions.clone()).ok_or(WRONG_MAP)
    }

    /// Finds a record. Returns `None` if it was erased or does not exist.
    pub fn locate(&self, seq: u64, offset: u32) -> Result<Option<Location>> {
        let Some(member) = self.member(seq) else { return Ok(None) };
        let Some(position) = member.position_of(offset) else { return Ok(None) };
        let (before, rest) = self.pieces_of(member)?.split_at(position - member.positions.start);
        let rows_before = before.iter().filter(|piece| **piece == rest[0]).count();
        let piece = usize::from(rest[0]);
        let mut rows = self.outlines.get(piece).ok_or(WRONG_MAP)?.rows_of(member);
        Ok(Some(Location { piece, row: rows.nth(rows_before).ok_or(WRONG_MAP)? }))
    }

    /// Rebuilds some records of a member from only their pieces. Returns `None` if one was erased or does not exist.
    pub fn records_at(&self, seq: u64, offsets: RangeInclusive<u32>) -> Result<Option<Records>> {
        let locations: Option<Vec<Location>> = offsets.map(|offset| self.locate(seq, offset)).collect::<Result<_>>()?;
        let Some(locations) = locations else { return Ok(None) };
        let of_pieces = self.rebuild(|piece| {
            locations.iter().filter(|location| location.piece == piece).map(|location| location.row).collect()
        })?;
        let mut unread: Vec<_> = of_pieces.iter().map(Records::iter_raw).collect();
        let records: Vec<&[u8]> = locations.iter().filter_map(|location| unread[location.piece].next()).collect();
        Ok(Some(join(&records)))
    }

    /// Rebuilds the chosen rows of each piece.
    fn rebuild(&self, rows_of: impl Fn(usize) -> Vec<usize>) -> Result<Vec<Records>> {
        let rebuild = |piece| {
            let rows = rows_of(piece);
            if rows.is_empty() { Ok(Records::new()) } else { self.piece(piece)?.columns.records(rows) }
        };
        (0..self.outlines.len()).map(rebuild).collect()
    }

    /// Rebuilds the remaining records of each of these members, which must ascend.
    pub fn records(&self, members: &[Member]) -> Result<Vec<Records>> {
        let of_pieces =
            self.rebuild(|piece| members.iter().flat_map(|member| self.outlines[piece].rows_of(member)).collect())?;
        let mut unread: Vec<_> = of_pieces.iter().map(Records::iter_raw).collect();
        let mut bodies = Vec::new();
        for member in members {
            let next = |piece: &u8| unread.get_mut(usize::from(*piece))?.next();
            let records: Option<Vec<&[u8]>> = self.pieces_of(member)?.iter().map(next).collect();
            bodies.push(join(&records.ok_or(WRONG_MAP)?));
        }
        Ok(bodies)
    }
}

/// Copies records, none of which is erased, into one batch.
pub(crate) fn join(records: &[&[u8]]) -> Records {
    let mut end = 0;
    let ends = records.iter().map(|record| {
        end += record.len() as u32;
        end
    });
    Records::from_parts(records.concat(), ends.collect()).expect("no record is empty")
}

/// An open piece. Its rows are in the order of their ids.
pub struct Piece<'a> {
    pub columns: Columns,
    body: &'a BodyColumns,
    number: usize,
    positions: OnceCell<Vec<u32>>,
}

impl Piece<'_> {
    /// Returns the ids of the rows. The first call reads the map.
    pub fn ids(&self) -> Result<RowIds<'_>> {
        let find = || {
            let mut positions = Vec::with_capacity(self.columns.rows());
            let own = self.number as u8;
            let (chunks, rest) = self.body.map()?.as_chunks::<MASK_BYTES>();
            for (chunk, start) in chunks.iter().zip((0..).step_by(MASK_BYTES)) {
                let mut found = mask(chunk, |piece| piece == own);
                while found != 0 {
                    positions.push(start + found.trailing_zeros());
                    found &= found - 1;
                }
            }
            let numbered = rest.iter().zip(chunks.as_flattened().len() as u32..);
            positions.extend(numbered.filter(|(piece, _)| **piece == own).map(|(_, position)| position));
            if positions.len() == self.columns.rows() { Ok(positions) } else { Err(WRONG_MAP) }
        };
        Ok(RowIds { members: &self.body.members, positions: cached(&self.positions, find)? })
    }
}

/// Tells which event a row of a piece is.
#[derive(Clone, Copy)]
pub struct RowIds<'a> {
    members: &'a [Member],
    positions: &'a [u32],
}

impl RowIds<'_> {
    /// Returns the seq and the offset of a row, which must belong to one of [`BodyColumns::members`].
    #[inline]
    pub fn of(&self, row: usize) -> (u64, u32) {
        let position = self.positions[row] as usize;
        let member = &self.members[self.members.partition_point(|member| member.positions.end <= position)];
        (member.seq, member.offset_of(position))
    }
}
