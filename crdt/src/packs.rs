//! Packs: consecutive bodies of one log and class, stored together as columns (`docs/formats/pack.md`).
//!
//! A pack compresses better than its members, and is divided into pieces of like records, of which a query reads only
//! the blocks that it needs. Its *head* takes the place of its first member's row. The row of every other member is a
//! *stub* that points to the head, and may carry a *fragment* of the pieces. So each stored body still has its key, and
//! there are no other keys.
//!
//! Packs never leave the store. Their members have no erased records, and no other body of the class lies between
//! them. Whatever changes or removes a member first [`split`]s its pack, so the rest of the store deals with single
//! bodies only. Old values of a body can therefore remain under the keys of the [`PACK_BLOCKS_MAX`] blocks on either
//! side of its own.

mod cache;
mod encode;
mod fragments;
mod head;
mod merge;
mod split;

use vigil_model::limits::PACK_BLOCKS_MAX;
use vigil_model::{BlockRef, BodyRef, Records, SaltSeed};

pub(crate) use cache::PackCache;
pub(crate) use fragments::PackError;
pub(crate) use head::StoredPack;
pub(crate) use merge::Merger;
pub(crate) use split::split;

use crate::engine::{Engine, EngineError, Table};
use crate::rows;

/// The first byte of a row. No single flipped bit turns a stub into a head.
const HEAD: u8 = 13;
const STUB: u8 = 6;
const STUB_WITH_FRAGMENT: u8 = 14;
/// A pack of store formats 5 and 6: one piece, in the row of the head.
const UNDIVIDED: u8 = 5;

const _: () = assert!(PACK_BLOCKS_MAX - 1 <= u8::MAX as u64, "one byte holds the distance to the first member");

/// If the row of the body at `seq` belongs to a pack, returns the seq of its head.
pub(crate) fn pack_seq(seq: u64, row: &[u8]) -> Option<u64> {
    match row {
        [HEAD | UNDIVIDED, ..] => Some(seq),
        _ if is_stub(row) => seq.checked_sub(u64::from(row[1])),
        _ => None,
    }
}

/// Whether the row is a stub, whose pack begins in an earlier row.
pub(crate) fn is_stub(row: &[u8]) -> bool {
    matches!(row, [STUB, _] | [STUB_WITH_FRAGMENT, _, _, ..])
}

/// A decoded body without erased records.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PlainBody {
    pub(crate) seq: u64,
    pub(crate) seed: SaltSeed,
    pub(crate) records: Records,
}

pub(crate) fn at_seq(of: BodyRef, seq: u64) -> BodyRef {
    BodyRef { block: BlockRef { seq, ..of.block }, ..of }
}

/// Reads the row of a body that is about to be replaced. One that the engine finds damaged counts as absent.
fn read_row<E: Engine, T>(engine: &E, at: BodyRef, read: impl FnOnce(&[u8]) -> T) -> Result<Option<T>, EngineError> {
    match engine.read_uncached(Table::Body(at.class), &rows::block_key(at.block), read) {
        Err(error) if error.damaged => Ok(None),
        read => read,
    }
}

#[cfg(test)]
mod tests;
