//! Looks up block headers in a store.

use std::ops::Range;

use vigil_model::{BlockRef, Hash, LogNumber, SignedHeader, Timestamp};

use crate::archive::Stretch;
use crate::subtrees::{Leaves, Subtrees, TreeError};
use crate::{LogHead, LogStore, StoreError};

/// Returns how many blocks of a log were sealed before `time`. Seal times are monotonic. A pruned block counts as sealed
/// with the last one of its summary.
pub fn sealed_before(store: &dyn LogStore, log: LogNumber, blocks: u64, time: Timestamp) -> Result<u64, StoreError> {
    let mut low = 0;
    let mut high = blocks;
    while low < high {
        let middle = low + (high - low) / 2;
        let of_summary = || store.pruned(log).containing(middle).map(|summary| summary.sealed);
        let sealed = held(store, log, middle).map(|signed| signed.header.sealed);
        let sealed = sealed.or_else(|error| of_summary().ok_or(error))?;
        if sealed.time() < time { low = middle + 1 } else { high = middle }
    }
    Ok(low)
}

/// Returns a header that must be stored locally.
pub fn held(store: &dyn LogStore, log: LogNumber, seq: u64) -> Result<SignedHeader, StoreError> {
    store.header(BlockRef { log, seq })?.ok_or_else(|| gone(store, log, seq))
}

/// Returns the position of blocks in their log, as an archive states it. `tree` caches what is read of that log.
pub fn stretch(
    store: &dyn LogStore,
    head: &LogHead,
    tree: &mut Subtrees,
    seqs: Range<u64>,
) -> Result<Stretch, StoreError> {
    let failed = |error| match error {
        TreeError::Absent { seq } => gone(store, head.number, seq),
        TreeError::Unreadable { cause, .. } => cause,
    };
    let leaves = Leaves::new(store, head.number);
    let before = tree.peaks(&leaves, seqs.start).map_err(failed)?;
    let previous = match seqs.start.checked_sub(1) {
        Some(seq) => leaves.header_hash(seq).map_err(failed)?,
        None => Hash::ZERO,
    };
    Ok(Stretch { log: head.log, cluster: head.cluster, previous, before, until: seqs.end })
}

fn gone(store: &dyn LogStore, log: LogNumber, seq: u64) -> StoreError {
    StoreError::Corrupt {
        what: "header".to_owned(),
        log: store.log_id(log).map_or_else(String::new, |log| log.to_string()),
        seq,
        why: "it is gone".to_owned(),
    }
}
