//! Spreads the pieces of a pack over the rows of its stubs, and reads ranges of them back.

use std::borrow::Cow;
use std::cell::OnceCell;
use std::ops::Range;
use std::rc::Rc;

use vigil_model::BodyRef;

use super::{STUB, STUB_WITH_FRAGMENT};
use crate::engine::{Engine, EngineError, Table};
use crate::error::BlockError;
use crate::rows;
use crate::stored::PartBytes;

/// An engine reads about this much at once anyway.
const FRAGMENT_BYTES_MIN: usize = 16 << 10;
/// Enough for the directory of a usual piece, which follows its table. Many queries read nothing else.
const DIRECTORY_BYTES: usize = 3 << 10;
/// The range of a whole fragment.
pub(super) const WHOLE: Range<usize> = 0..usize::MAX;

/// Why a pack cannot be read.
#[derive(Debug, thiserror::Error)]
pub(crate) enum PackError {
    #[error(transparent)]
    Engine(#[from] EngineError),
    #[error(transparent)]
    Damaged(#[from] BlockError),
}

/// Returns the length of all fragments but the last.
pub(super) fn fragment_len(bytes: usize, stubs: usize) -> usize {
    bytes.div_ceil(stubs).max(FRAGMENT_BYTES_MIN)
}

/// Returns the row of a stub that lies `distance` blocks after its head.
pub(super) fn stub(distance: u64, fragment: &[u8]) -> Vec<u8> {
    let version = if fragment.is_empty() { STUB } else { STUB_WITH_FRAGMENT };
    [&[version, distance as u8], fragment].concat()
}

/// Returns the fragment in the row of a stub. Only the checksums of the pieces tell whether it is the right one.
pub(super) fn fragment_of(stub: &[u8]) -> Vec<u8> {
    excerpt_of(stub, WHOLE)
}

fn excerpt_of(stub: &[u8], range: Range<usize>) -> Vec<u8> {
    let fragment = stub.get(2..).unwrap_or_default();
    fragment.get(range.start..range.end.min(fragment.len())).unwrap_or_default().to_vec()
}

/// Reads as much of a range as the fragment has.
pub(super) fn read_fragment(engine: &impl Engine, at: BodyRef, range: Range<usize>) -> Result<Vec<u8>, EngineError> {
    let excerpt = engine.read(Table::Body(at.class), &rows::block_key(at.block), |stub| excerpt_of(stub, range))?;
    Ok(excerpt.unwrap_or_default())
}

/// Reads a range of the fragment with a given number.
type Load = Box<dyn Fn(usize, Range<usize>) -> Result<Vec<u8>, EngineError>>;

/// The fragments of a pack, each loaded on first use.
pub(super) struct Fragments {
    len: usize,
    loaded: Vec<OnceCell<Vec<u8>>>,
    load: Load,
}

impl Fragments {
    pub(super) fn lazy(len: usize, count: usize, load: Load) -> Fragments {
        Fragments { len, loaded: vec![OnceCell::new(); count], load }
    }

    pub(super) fn loaded(len: usize, all: Vec<Vec<u8>>) -> Fragments {
        Fragments { len, loaded: all.into_iter().map(OnceCell::from).collect(), load: Box::new(|_, _| Ok(Vec::new())) }
    }

    /// Returns as much of a range as the fragment at its start holds.
    fn front_of(&self, range: Range<usize>) -> Result<&[u8], BlockError> {
        let cut_off = || BlockError::damaged("a fragment of its pack is missing or cut off");
        let number = range.start / self.len;
        let cell = self.loaded.get(number).ok_or_else(cut_off)?;
        let fragment = match cell.get() {
            Some(fragment) => fragment,
            None => {
                let fragment = (self.load)(number, WHOLE).map_err(|error| BlockError::damaged(error.why))?;
                cell.get_or_init(|| fragment)
            }
        };
        let start = range.start % self.len;
        fragment.get(start..self.len.min(start + range.len())).ok_or_else(cut_off)
    }

    /// Copies the start of a range without loading its whole fragment. Returns nothing if that is loaded already.
    fn peek(&self, range: Range<usize>) -> Result<Vec<u8>, BlockError> {
        let number = range.start / self.len;
        if self.loaded.get(number).is_none_or(|cell| cell.get().is_some()) {
            return Ok(Vec::new());
        }
        let start = range.start % self.len;
        (self.load)(number, start..self.len.min(start + range.len())).map_err(|error| BlockError::damaged(error.why))
    }

    fn read(&self, range: Range<usize>) -> Result<Cow<'_, [u8]>, BlockError> {
        let mut bytes = Cow::Borrowed(self.front_of(range.clone())?);
        while bytes.len() < range.len() {
            let next = self.front_of(range.start + bytes.len()..range.end)?;
            bytes.to_mut().extend_from_slice(next);
        }
        Ok(bytes)
    }
}

/// The blocks of one piece.
pub(super) struct PieceBytes {
    fragments: Rc<Fragments>,
    /// Where its table lies in the joined fragments. The blocks follow.
    table: Range<usize>,
    /// Any number of bytes from the start of the table.
    front: Vec<u8>,
}

impl PieceBytes {
    pub(super) fn open(fragments: Rc<Fragments>, table: Range<usize>) -> Result<PieceBytes, BlockError> {
        let front = fragments.peek(table.start..table.end + DIRECTORY_BYTES)?;
        Ok(PieceBytes { fragments, table, front })
    }

    pub(super) fn table(&self) -> Result<Vec<u8>, BlockError> {
        self.bytes(0..self.table.len()).map(Cow::into_owned)
    }

    /// Reads a range that is counted from the start of the table.
    fn bytes(&self, range: Range<usize>) -> Result<Cow<'_, [u8]>, BlockError> {
        match self.front.get(range.clone()) {
            Some(bytes) => Ok(Cow::Borrowed(bytes)),
            None => self.fragments.read(self.table.start + range.start..self.table.start + range.end),
        }
    }
}

impl PartBytes for PieceBytes {
    fn read(&self, range: Range<usize>) -> Result<Cow<'_, [u8]>, BlockError> {
        self.bytes(self.table.len() + range.start..self.table.len() + range.end)
    }
}
