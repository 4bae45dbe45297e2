//! Replays the log into the index, block by block.

use vigil_crdt::{BlockEntry, LogStore, StoreError};
use vigil_index_tantivy::{Body, IndexError, Partitions};
use vigil_model::{Class, Records, Timestamp};

use crate::base::error::RunError;
use crate::base::follower::LogFollower;
use crate::base::headers::spans;

/// Record bytes between two commits.
const COMMIT_BYTES: u64 = 128 * 1024 * 1024;

/// Indexes the log up to the durable local sequence number `to`, and returns the number of blocks processed. Blocks
/// that no partition needs are skipped based on their headers. `progress` receives (blocks done, total blocks) and
/// returns whether to continue.
pub(crate) fn catch_up(
    partitions: &mut Partitions,
    store: &dyn LogStore,
    to: u64,
    progress: &mut dyn FnMut(u64, u64) -> bool,
) -> Result<u64, RunError> {
    let start = partitions.resume() - 1;
    let mut follower = LogFollower::after(start);
    let mut bytes = 0;
    while let Some(entries) = follower.next_blocks(store, to)? {
        for entry in &entries {
            bytes += replay(partitions, store, entry)?;
        }
        if bytes >= COMMIT_BYTES {
            partitions.commit()?;
            bytes = 0;
        }
        if !progress(follower.position() - start, to - start) {
            break;
        }
    }
    let done = follower.position() - start;
    if done > 0 {
        partitions.commit()?;
    }
    Ok(done)
}

fn replay(partitions: &mut Partitions, store: &dyn LogStore, entry: &BlockEntry) -> Result<u64, IndexError> {
    let times: Vec<_> = spans(store, entry).iter().map(|span| (span.first, span.last)).collect();
    if times.is_empty() || !partitions.wants(entry.local_seq, &times) {
        partitions.skip(entry.local_seq)?;
        return Ok(0);
    }
    let (sealed, bodies) = read(store, entry);
    let bodies: Vec<_> =
        bodies.iter().map(|(class, records)| Body { class: *class, records: records.as_ref() }).collect();
    partitions.add(entry.block, entry.local_seq, sealed, &bodies)?;
    Ok(entry.bodies.iter().map(|(_, _, raw)| u64::from(*raw)).sum())
}

/// Returns the seal time of a block and its bodies, without records where they cannot be indexed. Without the header, the
/// partition of its rows is unknown, and a partition may already hold them.
#[expect(clippy::disallowed_methods, reason = "the index covers this disk")]
fn read(store: &dyn LogStore, entry: &BlockEntry) -> (Timestamp, Vec<(Class, Option<Records>)>) {
    let report = |why: &StoreError| {
        tracing::error!(%why, "the log is damaged: the readable part is indexed, and every query reports the rest");
    };
    let header = store.header(entry.block).inspect_err(report).ok().flatten();
    let sealed = header.map(|header| Timestamp::from_millis(header.header.sealed.millis() as i64));
    let body = |class: Class| match store.body(entry.block, class).inspect_err(report) {
        // It was dropped.
        Ok(None) => None,
        Ok(Some((_, records))) if sealed.is_some() => Some((class, Some(records))),
        Ok(Some(_)) | Err(_) => Some((class, None)),
    };
    (sealed.unwrap_or_default(), entry.bodies.iter().filter_map(|(class, _, _)| body(*class)).collect())
}

#[cfg(test)]
mod tests;
