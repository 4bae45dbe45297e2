//! Looks up block headers in the store.

use std::ops::Range;

use vigil_crdt::archive::Stretch;
use vigil_crdt::subtrees::{Leaves, Subtrees, TreeError};
use vigil_crdt::{BlockEntry, LogHead, LogStore, StoreError};
use vigil_index_tantivy::BodySpan;
use vigil_model::{BlockRef, Class, Hash, LogNumber, SignedHeader, Timestamp};

/// Returns how many blocks of a log were sealed before `time`. Seal times are monotonic. A pruned block counts as sealed
/// with the last one of its summary.
pub(crate) fn sealed_before(
    store: &dyn LogStore,
    log: LogNumber,
    blocks: u64,
    time: Timestamp,
) -> Result<u64, StoreError> {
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
pub(crate) fn held(store: &dyn LogStore, log: LogNumber, seq: u64) -> Result<SignedHeader, StoreError> {
    store.header(BlockRef { log, seq })?.ok_or_else(|| gone(store, log, seq))
}

/// Returns the position of blocks in their log, as an archive states it. `tree` caches what is read of that log.
pub(crate) fn stretch(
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

/// Returns the seal time of a log's newest block.
pub(crate) fn sealed(head: &LogHead) -> Timestamp {
    head.sealed.time()
}

/// Returns the time spans of an entry's bodies according to the header; all times if the header is unreadable.
pub(crate) fn spans(store: &dyn LogStore, entry: &BlockEntry) -> Vec<BodySpan> {
    // Under retention most entries have lost their bodies; reading their headers would cost more every day.
    if entry.bodies.is_empty() {
        return Vec::new();
    }
    let header = store.header(entry.block).ok().flatten();
    let sealed = header.as_ref().map(|header| Timestamp::from_millis(header.header.sealed.millis() as i64));
    let span = |class: Class| {
        let body = header.as_ref().and_then(|header| header.header.bodies.iter().find(|body| body.class == class));
        let (first, last) = body.map_or((Timestamp::MIN, Timestamp::MAX), |body| (body.first, body.last));
        let sealed = if body.is_some() { sealed } else { None };
        BodySpan { block: entry.block, class, local_seq: entry.local_seq, sealed, first, last }
    };
    entry.bodies.iter().map(|(class, _, _)| span(*class)).collect()
}
