//! Spreads the pieces of a pack over the rows of its stubs, and reads ranges of them back.

use std::borrow::Cow;
use std::cell::{Cell, OnceCell};
use std::ops::Range;
use std::rc::Rc;

use vigil_model::BodyRef;

use super::{FAR_STUB, FAR_STUB_WITH_FRAGMENT, STUB, STUB_WITH_FRAGMENT, at_seq};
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
    let [low, high, ..] = distance.to_le_bytes();
    let prefix: &[u8] = match (high, fragment) {
        (0, []) => &[STUB, low],
        (0, _) => &[STUB_WITH_FRAGMENT, low],
        (_, []) => &[FAR_STUB, low, high],
        (_, _) => &[FAR_STUB_WITH_FRAGMENT, low, high],
    };
    [prefix, fragment].concat()
}

/// Returns as much of a range as the fragment in the row of a stub has. Only the checksums of the pieces tell whether it
/// is the right one.
pub(super) fn excerpt_of(stub: &[u8], distance: u64, range: Range<usize>) -> Vec<u8> {
    let prefix_len = if distance <= u64::from(u8::MAX) { 2 } else { 3 };
    let fragment = stub.get(prefix_len..).unwrap_or_default();
    fragment.get(range.start..range.end.min(fragment.len())).unwrap_or_default().to_vec()
}

/// Like [`excerpt_of`], for the member `seq` of the pack that begins with `first`.
pub(super) fn read_fragment(
    engine: &impl Engine,
    first: BodyRef,
    seq: u64,
    range: Range<usize>,
) -> Result<Vec<u8>, EngineError> {
    let key = rows::block_key(at_seq(first, seq).block);
    let excerpt = engine.read(Table::Body(first.class), &key, |stub| excerpt_of(stub, seq - first.block.seq, range))?;
    Ok(excerpt.unwrap_or_default())
}

/// Reads a range of the fragment with a given number.
type Load = Box<dyn Fn(usize, Range<usize>) -> Result<Vec<u8>, EngineError>>;

/// The fragments of a pack. Most are needed for one short range, so each is loaded whole only when it is read again.
pub(super) struct Fragments {
    len: usize,
    all: Vec<Fragment>,
    load: Load,
}

#[derive(Clone, Default)]
struct Fragment {
    was_read: Cell<bool>,
    bytes: OnceCell<Vec<u8>>,
}

impl Fragments {
    pub(super) fn lazy(len: usize, count: usize, load: Load) -> Fragments {
        Fragments { len, all: vec![Fragment::default(); count], load }
    }

    pub(super) fn loaded(len: usize, all: Vec<Vec<u8>>) -> Fragments {
        let all = all.into_iter().map(|bytes| Fragment { was_read: true.into(), bytes: bytes.into() }).collect();
        Fragments { len, all, load: Box::new(|_, _| Ok(Vec::new())) }
    }

    /// Returns as much of a range as the fragment at its start holds.
    fn front_of(&self, range: Range<usize>) -> Result<Cow<'_, [u8]>, BlockError> {
        let number = range.start / self.len;
        let start = range.start % self.len;
        let end = self.len.min(start + range.len());
        let load = |range| (self.load)(number, range).map_err(|error| BlockError::damaged(error.why));
        let Some(fragment) = self.all.get(number) else { return Ok(Cow::default()) };
        let bytes = match fragment.bytes.get() {
            Some(bytes) => bytes,
            None if fragment.was_read.replace(true) => load(WHOLE).map(|bytes| fragment.bytes.get_or_init(|| bytes))?,
            None => return load(start..end).map(Cow::Owned),
        };
        Ok(bytes.get(start..end.min(bytes.len())).unwrap_or_default().into())
    }

    fn read(&self, range: Range<usize>) -> Result<Cow<'_, [u8]>, BlockError> {
        let mut bytes = self.front_of(range.clone())?;
        while bytes.len() < range.len() {
            let next = self.front_of(range.start + bytes.len()..range.end)?;
            if next.is_empty() {
                return Err(BlockError::damaged("a fragment of its pack is missing or cut off"));
            }
            bytes.to_mut().extend_from_slice(&next);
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
        let front = fragments.front_of(table.start..table.end + DIRECTORY_BYTES)?.into_owned();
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
