//! Packs: consecutive bodies of one log and class, stored together as columns (`docs/internals/formats/pack.md`).
//!
//! A pack compresses better than its members, and is divided into pieces of like records, of which a query reads only
//! the blocks that it needs. Its *head* takes the place of its first member's row. The row of every other member is a
//! *stub* that points to the head, and may carry a *fragment* of the pieces. So each stored body still has its key, and
//! there are no other keys.
//!
//! Packs never leave the store. Their members have no erased records, and no other body of the class lies between
//! them. Whatever changes or removes a member first [`split`]s its pack, so the rest of the store deals with single
//! bodies only. Old values of a body can therefore remain under the keys of up to [`blocks_max`] blocks on either
//! side of its own.

mod cache;
mod encode;
mod fragments;
mod growth;
mod head;
mod merge;
mod split;

use vigil_model::limits::PACK_BLOCKS_MAX;
use vigil_model::{BlockRef, BodyRef, Class, Records, SaltSeed};

pub(crate) use cache::PackCache;
pub(crate) use fragments::PackError;
pub(crate) use head::StoredPack;
pub(crate) use merge::Merger;
pub(crate) use split::split;

use crate::engine::{Engine, EngineError, Table};
use crate::limits::LOGS_PACK_BLOCKS_MAX;
use crate::rows;

/// The first byte of a row. No single flipped bit turns a stub into a head.
const HEAD: u8 = 61;
const STUB: u8 = 6;
const STUB_WITH_FRAGMENT: u8 = 14;
/// Stubs whose distance to the head takes two bytes.
const FAR_STUB: u8 = 54;
const FAR_STUB_WITH_FRAGMENT: u8 = 62;
/// A head of store formats 7 and 8.
const SHORT_HEAD: u8 = 13;
/// A pack of store formats 5 and 6: one piece, in the row of the head.
const UNDIVIDED: u8 = 5;

const _: () = assert!(LOGS_PACK_BLOCKS_MAX <= u16::MAX as u64, "two bytes hold the number of members");

/// Returns how many consecutive blocks a pack may span.
pub(crate) fn blocks_max(class: Class) -> u64 {
    if class == Class::Logs { LOGS_PACK_BLOCKS_MAX } else { PACK_BLOCKS_MAX }
}

/// If the row of the body at `seq` belongs to a pack, returns the seq of its head.
pub(crate) fn pack_seq(seq: u64, row: &[u8]) -> Option<u64> {
    if is_head(row) { Some(seq) } else { seq.checked_sub(u64::from(stub_distance(row)?)) }
}

fn is_head(row: &[u8]) -> bool {
    matches!(row, [HEAD | SHORT_HEAD | UNDIVIDED, ..])
}

/// Whether the row is a stub, whose pack begins in an earlier row.
pub(crate) fn is_stub(row: &[u8]) -> bool {
    stub_distance(row).is_some()
}

fn stub_distance(row: &[u8]) -> Option<u16> {
    match *row {
        [STUB, distance] | [STUB_WITH_FRAGMENT, distance, _, ..] => Some(u16::from(distance)),
        [FAR_STUB, low, high] | [FAR_STUB_WITH_FRAGMENT, low, high, _, ..] => Some(u16::from_le_bytes([low, high])),
        _ => None,
    }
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
