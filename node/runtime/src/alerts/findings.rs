//! Reads the records of class findings from the log, for both detection and notification.

use std::ops::RangeInclusive;

use vigil_crdt::{LogHead, LogStore, StoreError};
use vigil_model::{BlockRef, Class, EventId, Record, Timestamp};

use crate::follower::LogFollower;
use crate::headers::sealed_before;
use crate::indexing::replay::spans;
use crate::retention;

pub(super) const DAY_MS: i64 = 86_400_000;

/// Takes a record, with the local sequence number of its block and its id.
type Visitor<'a> = &'a mut dyn FnMut(u64, EventId, &Record<'_>);

/// Visits every record within these local sequence numbers. Skips those written before `from` that concern events
/// before `from`.
pub(super) fn each_finding(
    store: &dyn LogStore,
    local_seqs: RangeInclusive<u64>,
    from: Timestamp,
    take: Visitor<'_>,
) -> Result<(), StoreError> {
    let (first, upto) = local_seqs.into_inner();
    // No record is dated more than a few minutes after its block.
    let first = first_sealed_since(store, from.plus_millis(-DAY_MS)).max(first);
    follow_findings(store, &mut LogFollower::after(first - 1), upto, from, take)
}

/// Like [`each_finding`], from the position of a follower on.
pub(super) fn follow_findings(
    store: &dyn LogStore,
    follower: &mut LogFollower,
    upto: u64,
    from: Timestamp,
    take: Visitor<'_>,
) -> Result<(), StoreError> {
    while let Some(entries) = follower.next_blocks(store, upto)? {
        for entry in entries.iter().filter(|entry| entry.classes().has(Class::Findings)) {
            let span = spans(store, entry).into_iter().find(|span| span.class == Class::Findings);
            let is_recent = span.is_none_or(|span| span.last >= from) || sealed(store, entry.block) >= Some(from);
            if !is_recent {
                continue;
            }
            let Some(log) = store.log_id(entry.block.log) else { continue };
            let records = match store.body(entry.block, Class::Findings) {
                Ok(Some((_, records))) => records,
                Ok(None) => continue,
                // Waiting for its repair would hold back every later acknowledgement.
                Err(error) => {
                    tracing::warn!(%error, %log, seq = entry.block.seq, "skipping unreadable findings; \
                        acknowledgements and silences among them have no effect on this node until it restarts");
                    continue;
                }
            };
            for (offset, record) in (0..).zip(records.iter()) {
                let Some(record) = record else { continue };
                take(entry.local_seq, EventId { log, seq: entry.block.seq, class: Class::Findings, offset }, &record);
            }
        }
    }
    Ok(())
}

/// Returns the ingest time of one of this node's blocks. It is the same whenever the block is evaluated.
pub(super) fn received(store: &dyn LogStore, block: BlockRef, now: Timestamp) -> Timestamp {
    sealed(store, block).unwrap_or(now)
}

/// Returns when an event was ingested by any node, if its block header is stored locally.
pub(super) fn arrived(store: &dyn LogStore, event: &EventId) -> Option<Timestamp> {
    sealed(store, BlockRef { log: store.log_number(&event.log)?, seq: event.seq })
}

fn sealed(store: &dyn LogStore, block: BlockRef) -> Option<Timestamp> {
    let header = store.header(block).ok().flatten();
    // Headers have millisecond precision; round up, because events from that millisecond also precede the seal.
    header.map(|header| Timestamp::from_millis(header.header.sealed.millis() as i64 + 1))
}

/// Returns a local sequence number before which no block was sealed since `time`. Headers are never deleted, so reading
/// from the first one would take longer every day.
fn first_sealed_since(store: &dyn LogStore, time: Timestamp) -> u64 {
    let first_of = |head: LogHead| {
        let seq = sealed_before(store, head.number, head.seq + 1, time);
        // With a damaged header, everything is read.
        seq.and_then(|seq| store.header_local_seq(BlockRef { log: head.number, seq })).unwrap_or(Some(1))
    };
    // Read first, because blocks keep arriving.
    let end = store.last_local_seq() + 1;
    store
        .log_heads()
        .into_iter()
        .filter(|head| retention::sealed(head) >= time)
        .filter_map(first_of)
        .fold(end, u64::min)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use vigil_crdt::Commit;
    use vigil_crdt::memory::{MemoryDisk, MemoryStore};
    use vigil_crdt::testing::{Author, records};

    use super::*;

    proptest! {
        #[test]
        fn reading_starts_at_the_first_recent_block_of_any_log(
            blocks in prop::collection::vec((0usize..3, 1i64..20), 0..30), since in 0i64..200,
        ) {
            let store = MemoryStore::open(MemoryDisk::new()).expect("an empty disk");
            // Each log has its own clock, as when a peer returns with old blocks.
            let mut logs = [1, 2, 3].map(|node| (Author::new(node, 1), 0));
            let mut times = Vec::new();
            for (local_seq, (log, pause)) in (1..).zip(blocks) {
                let (author, time) = &mut logs[log];
                *time += pause;
                author.set_clock(Timestamp::from_millis(*time));
                let blocks = vec![author.seal(Class::Findings, &records(0..1)).pack(&store, local_seq)];
                store.commit(&Commit { blocks, ..Commit::default() }, true).expect("there is room");
                times.push(*time);
            }
            let expected = times.iter().position(|time| *time >= since).unwrap_or(times.len()) as u64 + 1;
            prop_assert_eq!(first_sealed_since(&store, Timestamp::from_millis(since)), expected);
        }
    }
}
