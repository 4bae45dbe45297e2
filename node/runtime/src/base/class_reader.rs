//! Reads the records of one class from the log, for state that is computed from them.

use std::collections::VecDeque;
use std::ops::RangeInclusive;

use vigil_crdt::headers::sealed_before;
use vigil_crdt::{BlockEntry, LogHead, LogStore, StoreError};
use vigil_model::{BlockRef, Class, EventId, Record, Timestamp};

use crate::base::follower::LogFollower;
use crate::base::headers::spans;

pub(crate) const DAY_MS: i64 = 86_400_000;

/// Pause between two attempts to read the bodies that were unreadable.
const RETRY_EVERY_MS: i64 = 2_000;
/// An attempt ends after this many failures, and the next one goes on with the other bodies.
const RETRY_FAILURES_MAX: usize = 16;
/// With this many unreadable bodies, the reader waits at the next one instead of reading on.
const UNREADABLE_MAX: usize = 100_000;

/// Takes a record, with the local sequence number of its block and its id.
type Visitor<'a> = &'a mut dyn FnMut(u64, EventId, &Record<'_>);

/// Visits each record of a class once.
///
/// Waiting for the repair of an unreadable body would hold back every later acknowledgement. The reader goes on, and
/// visits that body's records as soon as it can read them. No state that is built from them depends on their order.
pub(crate) struct ClassReader {
    class: Class,
    follower: LogFollower,
    /// In the order in which they are tried again.
    unreadable: VecDeque<BlockEntry>,
    retried_at: Option<Timestamp>,
}

impl ClassReader {
    /// Returns a reader at the start of the log.
    pub(crate) fn new(class: Class) -> ClassReader {
        ClassReader { class, follower: LogFollower::default(), unreadable: VecDeque::new(), retried_at: None }
    }

    /// Visits the records within these local sequence numbers, and returns a reader for those after them. Skips the
    /// records written before `from` that concern events before `from`.
    pub(crate) fn replay(
        class: Class,
        store: &dyn LogStore,
        local_seqs: RangeInclusive<u64>,
        from: Timestamp,
        take: Visitor<'_>,
    ) -> Result<ClassReader, StoreError> {
        let (first, upto) = local_seqs.into_inner();
        let mut reader = ClassReader::since(class, store, first, from);
        reader.replay_upto(store, upto, from, take)?;
        Ok(reader)
    }

    /// Returns a reader for a [replay](ClassReader::replay) in pieces, from the local sequence number `first` on.
    pub(crate) fn since(class: Class, store: &dyn LogStore, first: u64, from: Timestamp) -> ClassReader {
        // No record is dated more than a few minutes after its block.
        let first = first_sealed_since(store, from.plus_millis(-DAY_MS)).max(first);
        ClassReader { follower: LogFollower::after(first - 1), ..ClassReader::new(class) }
    }

    /// Replays the next piece, which ends with the local sequence number `upto`.
    pub(crate) fn replay_upto(
        &mut self,
        store: &dyn LogStore,
        upto: u64,
        from: Timestamp,
        take: Visitor<'_>,
    ) -> Result<(), StoreError> {
        let class = self.class;
        self.read_blocks(store, upto, |entry| is_recent(store, class, entry, from), take)?;
        self.follower = LogFollower::after(upto);
        Ok(())
    }

    /// Visits the new records up to the local sequence number `upto`, and those that have become readable.
    pub(crate) fn follow(
        &mut self,
        store: &dyn LogStore,
        upto: u64,
        now: Timestamp,
        take: Visitor<'_>,
    ) -> Result<(), StoreError> {
        self.retry(store, now, take);
        self.read_blocks(store, upto, |_| true, take)
    }

    /// Visits the records of the bodies that have become readable, if an attempt is due.
    pub(crate) fn retry(&mut self, store: &dyn LogStore, now: Timestamp, take: Visitor<'_>) {
        if self.unreadable.is_empty() || !is_retry_due(&mut self.retried_at, now) {
            return;
        }
        let mut failed = Vec::new();
        while failed.len() < RETRY_FAILURES_MAX
            && let Some(entry) = self.unreadable.pop_front()
        {
            match visit(store, self.class, &entry, take) {
                Ok(()) => {
                    tracing::info!(local_seq = entry.local_seq, "{} records are readable again", self.class.name())
                }
                Err(_) => failed.push(entry),
            }
        }
        self.unreadable.extend(failed);
    }

    /// Returns the last local sequence number that the reader has passed.
    pub(crate) fn position(&self) -> u64 {
        self.follower.position()
    }

    /// Returns the lowest local sequence number whose records are still to be visited because they were unreadable.
    pub(crate) fn first_unreadable(&self) -> Option<u64> {
        self.unreadable.iter().map(|entry| entry.local_seq).min()
    }

    fn read_blocks(
        &mut self,
        store: &dyn LogStore,
        upto: u64,
        is_wanted: impl Fn(&BlockEntry) -> bool,
        take: Visitor<'_>,
    ) -> Result<(), StoreError> {
        while let Some(entries) = self.follower.next_blocks(store, upto)? {
            for entry in entries {
                if !entry.classes().has(self.class) || !is_wanted(&entry) {
                    continue;
                }
                let Err(error) = visit(store, self.class, &entry, take) else { continue };
                if self.unreadable.len() >= UNREADABLE_MAX {
                    self.follower = LogFollower::after(entry.local_seq - 1);
                    return Err(error);
                }
                tracing::warn!(%error, local_seq = entry.local_seq, "cannot read {} records; the decisions among \
                    them take effect on this node once they are readable", self.class.name());
                self.unreadable.push_back(entry);
            }
        }
        Ok(())
    }
}

/// Returns whether it is time for another attempt to read what was unreadable, and if so, notes the attempt.
pub(crate) fn is_retry_due(retried_at: &mut Option<Timestamp>, now: Timestamp) -> bool {
    // A range, because the clock may have been set back.
    if retried_at.is_some_and(|at| (at..at.plus_millis(RETRY_EVERY_MS)).contains(&now)) {
        return false;
    }
    *retried_at = Some(now);
    true
}

fn visit(store: &dyn LogStore, class: Class, entry: &BlockEntry, take: Visitor<'_>) -> Result<(), StoreError> {
    visit_block(store, class, entry.block, &mut |id, record| take(entry.local_seq, id, record))
}

/// Visits the records of one block. It has none if they were deleted, and gets a new entry if they arrive later.
#[expect(clippy::disallowed_methods, reason = "audit events and findings stay on every full member")]
pub(crate) fn visit_block(
    store: &dyn LogStore,
    class: Class,
    block: BlockRef,
    take: &mut dyn FnMut(EventId, &Record<'_>),
) -> Result<(), StoreError> {
    let Some(log) = store.log_id(block.log) else { return Ok(()) };
    let Some((_, records)) = store.body(block, class)? else { return Ok(()) };
    for (offset, record) in (0..).zip(records.iter()) {
        let Some(record) = record else { continue };
        take(EventId { log, seq: block.seq, class, offset }, &record);
    }
    Ok(())
}

fn is_recent(store: &dyn LogStore, class: Class, entry: &BlockEntry, from: Timestamp) -> bool {
    let span = spans(store, entry).into_iter().find(|span| span.class == class);
    span.is_none_or(|span| span.last >= from) || sealed(store, entry.block) >= Some(from)
}

/// Returns when a block was sealed.
pub(crate) fn sealed(store: &dyn LogStore, block: BlockRef) -> Option<Timestamp> {
    let header = store.header(block).ok().flatten();
    // Headers have millisecond precision; round up, because events from that millisecond also precede the seal.
    header.map(|header| Timestamp::from_millis(header.header.sealed.millis() as i64 + 1))
}

/// Returns a local sequence number before which no block was sealed since `time`. Reading from the first block would
/// take longer every day.
fn first_sealed_since(store: &dyn LogStore, time: Timestamp) -> u64 {
    let first_of = |head: LogHead| {
        let seq = sealed_before(store, head.number, head.seq + 1, time).ok()?;
        let seq = store.pruned(head.number).next_kept(seq);
        store.header_local_seq(BlockRef { log: head.number, seq }).ok()?
    };
    // Read first, because blocks keep arriving.
    let end = store.last_local_seq() + 1;
    store
        .log_heads()
        .into_iter()
        .filter(|head| crate::base::headers::sealed(head) >= time)
        // With a damaged header, everything is read.
        .map(|head| first_of(head).unwrap_or(1))
        .fold(end, u64::min)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use vigil_crdt::Commit;
    use vigil_crdt::memory::{MemoryDisk, MemoryStore};
    use vigil_crdt::testing::{Author, records};

    use super::*;
    use crate::base::damage_for_tests::Damage;

    #[test]
    fn unreadable_findings_are_visited_once_they_are_readable() {
        let disk = MemoryDisk::new();
        let store = MemoryStore::open(disk.clone()).expect("an empty disk");
        let mut author = Author::new(1, 1);
        for local_seq in 1..=4 {
            let blocks = vec![author.seal(Class::Findings, &records(0..1)).pack(&store, local_seq)];
            store.commit(&Commit { blocks, ..Commit::default() }, true).expect("there is room");
        }
        // One is met while the log is read back, the other while it is followed.
        let damages = [0, 2].map(|seq| Damage::to_body(&disk, &store, seq, Class::Findings));
        let mut replayed = Vec::new();
        let reader = ClassReader::replay(Class::Findings, &store, 1..=2, Timestamp(0), &mut |local_seq, _, _| {
            replayed.push(local_seq)
        });
        let mut reader = reader.expect("one damaged body does not stop it");
        assert_eq!(replayed, [2]);

        let mut follow_at = |seconds: i64| {
            let mut visited = Vec::new();
            let now = Timestamp::from_millis(seconds * 1_000);
            reader.follow(&store, 4, now, &mut |local_seq, _, _| visited.push(local_seq)).expect("it goes on");
            (visited, reader.first_unreadable())
        };
        assert_eq!(follow_at(0), (vec![4], Some(1)));
        assert_eq!(follow_at(10), (vec![], Some(1)));
        damages.into_iter().for_each(Damage::repair);
        assert_eq!(follow_at(20), (vec![1, 3], None));
        assert_eq!(follow_at(30), (vec![], None));
    }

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
