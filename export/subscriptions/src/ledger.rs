//! Lends the batches of one subscription to its readers. Times are those of a monotonic clock.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::failures::Failures;
use crate::limits::{ENDED_LEASES_MAX, LEASE_MAX, READER_BATCHES_MAX, SET_ASIDE_MAX};
use crate::{Claim, Position, Progress};

/// A reader that has lost its batches gets none for as long as it has been overdue, within these bounds. So the other
/// readers get them first, and copies do not pile up in its connection.
const PAUSE_MIN: Duration = Duration::from_secs(1);
const PAUSE_MAX: Duration = Duration::from_secs(300);

/// Identifies a reader within one [`Ledger`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ReaderId(u64);

/// Identifies a batch within one [`Ledger`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BatchId(pub u64);

/// Why an acknowledgement changed nothing.
#[derive(Debug, PartialEq, Eq, thiserror::Error, Serialize, Deserialize)]
pub enum AcknowledgeError {
    #[error("the node does not know this batch, or no longer does")]
    UnknownBatch,
    #[error("`count` exceeds the {0} events of the batch")]
    TooMany(usize),
}

#[derive(Default)]
struct Reader {
    lease: Duration,
    /// When it loses its batches. Each acknowledgement moves this, since the other batches wait in line meanwhile.
    deadline: Duration,
    /// When it first lost batches after its last acknowledgement.
    overdue_since: Option<Duration>,
    paused_until: Option<Duration>,
}

impl Reader {
    fn pause(&mut self, now: Duration) {
        let overdue = now.saturating_sub(*self.overdue_since.get_or_insert(now));
        self.paused_until = Some(now + overdue.clamp(PAUSE_MIN, PAUSE_MAX));
    }

    /// A late acknowledgement shows that the reader is only slow. With the same lease, it would get copies faster than
    /// it can process them, and never reach newer events.
    fn note_acknowledgement(&mut self, is_late: bool, now: Duration) {
        if let Some(since) = self.overdue_since.take().filter(|_| is_late) {
            let needed = self.lease + now.saturating_sub(since);
            self.lease = (needed * 2).min(LEASE_MAX);
        }
        self.paused_until = None;
        self.deadline = now + self.lease;
    }
}

struct Lease {
    id: BatchId,
    reader: ReaderId,
    claim: Claim,
    /// Number of events that [`Progress`] counts already.
    counted_events: usize,
    uncounted_gaps: usize,
}

/// The position of a subscription, its readers and their batches.
#[derive(Default)]
pub struct Ledger {
    pub progress: Progress,
    readers: BTreeMap<ReaderId, Reader>,
    leases: Vec<Lease>,
    /// Kept so that a late or repeated acknowledgement succeeds. Oldest first.
    ended: VecDeque<Lease>,
    last_id: u64,
    failures: Failures,
}

impl Ledger {
    pub fn new(progress: Progress) -> Ledger {
        Ledger { progress, ..Ledger::default() }
    }

    /// Sets after how many failures an event is set aside; `None` for never.
    pub fn set_aside_after(&mut self, failures: Option<u32>) {
        self.failures.set_limit(failures);
    }

    /// Replaces the progress, even by an earlier one. The batches that are lent can no longer be acknowledged.
    pub fn reset(&mut self, progress: Progress) {
        self.progress = progress;
        self.leases.clear();
        self.ended.clear();
    }

    /// Returns how many events the next batch may have, if the reader asks for `wanted`.
    pub fn batch_events(&self, wanted: usize) -> usize {
        if self.failures.lends_singly() { wanted.min(1) } else { wanted }
    }

    /// Adds a reader, which loses its batches if it acknowledges none for `lease`.
    pub fn join(&mut self, lease: Duration) -> ReaderId {
        self.last_id += 1;
        self.readers.insert(ReaderId(self.last_id), Reader { lease, ..Reader::default() });
        ReaderId(self.last_id)
    }

    /// Removes a reader, and frees its batches.
    pub fn leave(&mut self, reader: ReaderId) {
        self.readers.remove(&reader);
        self.note_failure(|lease| lease.reader == reader);
        self.end_leases(|lease| lease.reader == reader);
    }

    /// Frees the batches of the readers whose time is up, and ends the pauses that are over.
    pub fn expire(&mut self, now: Duration) {
        let mut late = Vec::new();
        for (id, reader) in &mut self.readers {
            reader.paused_until.take_if(|until| *until <= now);
            if reader.deadline <= now && self.leases.iter().any(|lease| lease.reader == *id) {
                reader.pause(now);
                late.push(*id);
            }
        }
        late.iter().for_each(|reader| self.note_failure(|lease| lease.reader == *reader));
        self.end_leases(|lease| late.contains(&lease.reader));
    }

    /// Returns what the next batch must leave out: all that is acknowledged or lent.
    pub fn taken(&self) -> Position {
        let mut taken = self.progress.position.clone();
        self.leases.iter().for_each(|lease| taken.merge(lease.claim.whole()));
        taken
    }

    /// Returns the number of a reader's unacknowledged batches.
    pub fn batches_of(&self, reader: ReaderId) -> usize {
        self.leases.iter().filter(|lease| lease.reader == reader).count()
    }

    /// Whether a reader may get another batch.
    pub fn has_room(&self, reader: ReaderId) -> bool {
        let is_paused = self.readers.get(&reader).is_some_and(|reader| reader.paused_until.is_some());
        let batches_max = if self.failures.lends_singly() { 1 } else { READER_BATCHES_MAX };
        !is_paused && self.batches_of(reader) < batches_max
    }

    /// Lends a batch with this many gaps. Returns `None` if the reader has left meanwhile.
    pub fn lend(&mut self, reader: ReaderId, claim: Claim, gaps: usize, now: Duration) -> Option<BatchId> {
        let is_first = self.batches_of(reader) == 0;
        let holder = self.readers.get_mut(&reader)?;
        if is_first {
            holder.deadline = now + holder.lease;
        }
        self.last_id += 1;
        let id = BatchId(self.last_id);
        self.leases.push(Lease { id, reader, claim, counted_events: 0, uncounted_gaps: gaps });
        Some(id)
    }

    /// Acknowledges the first `count` events of a batch, or all, and frees the rest. Returns their number.
    pub fn acknowledge(&mut self, id: BatchId, count: Option<usize>, now: Duration) -> Result<usize, AcknowledgeError> {
        let lease = self.leases.iter_mut().chain(&mut self.ended).find(|lease| lease.id == id);
        let lease = lease.ok_or(AcknowledgeError::UnknownBatch)?;
        let events = lease.claim.events();
        let count = count.unwrap_or(events);
        if count > events {
            return Err(AcknowledgeError::TooMany(events));
        }
        self.progress.position.merge(&lease.claim.first(count));
        self.progress.events += count.saturating_sub(lease.counted_events) as u64;
        self.progress.gaps += std::mem::take(&mut lease.uncounted_gaps) as u64;
        if count > lease.counted_events {
            self.failures.note_passed(&lease.claim, count - lease.counted_events);
        }
        lease.counted_events = lease.counted_events.max(count);
        if let Some(reader) = self.readers.get_mut(&lease.reader) {
            reader.note_acknowledgement(self.ended.iter().any(|ended| ended.id == id), now);
        }
        if count == 0 {
            self.note_failure(|lease| lease.id == id);
        }
        self.end_leases(|lease| lease.id == id);
        Ok(count)
    }

    pub fn readers(&self) -> usize {
        self.readers.len()
    }

    /// Returns the number of events that are lent.
    pub fn in_flight(&self) -> usize {
        self.leases.iter().map(|lease| lease.claim.events()).sum()
    }

    /// Blames the oldest of these batches, because a reader works on its batches in order.
    fn note_failure(&mut self, has_failed: impl Fn(&Lease) -> bool) {
        let Some(Lease { claim, .. }) = self.leases.iter().find(|lease| has_failed(lease)) else { return };
        let Some(id) = self.failures.note_failure(claim) else { return };
        if self.progress.set_aside.len() < SET_ASIDE_MAX {
            let event = Position { incidents_until: None, ..claim.whole().without(&claim.first(0)) };
            self.progress.position.merge(&event);
            self.progress.set_aside.insert(id, event);
            self.failures.note_passed(claim, 1);
        }
    }

    fn end_leases(&mut self, ends: impl Fn(&Lease) -> bool) {
        self.ended.extend(self.leases.extract_if(.., |lease| ends(lease)));
        self.ended.drain(..self.ended.len().saturating_sub(ENDED_LEASES_MAX));
    }
}
