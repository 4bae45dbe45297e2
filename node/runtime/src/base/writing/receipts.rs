//! The newest receipts of requests with an idempotency key, this node's and others', which members follow.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use vigil_crdt::{IdempotencyKey, IdempotencyRow};
use vigil_model::{LogId, NodeId, Timestamp};

use crate::base::clock::Instant;
use crate::base::limits::RECENT_RECEIPT_RUNS_MAX;
use crate::base::worker::Signal;

pub(crate) type Receipt = (IdempotencyKey, IdempotencyRow);

/// Keeps the last version of each receipt in the order of arrival, and drops the oldest.
#[derive(Default)]
pub(crate) struct RecentReceipts {
    queue: Mutex<Queue>,
    pub(crate) added: Signal,
}

#[derive(Default)]
struct Queue {
    entries: BTreeMap<u64, Entry>,
    positions: BTreeMap<(IdempotencyKey, NodeId), u64>,
    next_position: u64,
    /// The runs of records that all entries list.
    runs: usize,
}

struct Entry {
    key: IdempotencyKey,
    row: IdempotencyRow,
    arrived: Instant,
}

/// Returns the seq of the block with which a receipt was written.
pub(crate) fn last_seq(row: &IdempotencyRow) -> u64 {
    row.blocks.last().map_or(0, |run| run.seq)
}

impl RecentReceipts {
    /// Adds receipts in one step, so that no follower sees only some of those of a block.
    pub(crate) fn add(&self, receipts: &[Receipt]) {
        if receipts.is_empty() {
            return;
        }
        let arrived = Instant::now();
        let mut queue = self.queue.lock();
        for (key, row) in receipts.iter().filter(|(_, row)| !row.blocks.is_empty()) {
            queue.push(Entry { key: *key, row: row.clone(), arrived });
        }
        drop(queue);
        self.added.raise();
    }

    /// Returns the wanted receipts from a position on, and moves it to the end.
    pub(crate) fn read(&self, position: &mut u64, is_wanted: impl Fn(&IdempotencyRow) -> bool) -> Vec<Receipt> {
        let queue = self.queue.lock();
        let unread = queue.entries.range(*position..).map(|(_, entry)| entry);
        *position = queue.next_position;
        unread.filter(|entry| is_wanted(&entry.row)).map(|entry| (entry.key, entry.row.clone())).collect()
    }

    /// Returns the highest [`last_seq`] of each log.
    pub(crate) fn last_seqs(&self) -> BTreeMap<LogId, u64> {
        let mut seqs: BTreeMap<LogId, u64> = BTreeMap::new();
        for Entry { row, .. } in self.queue.lock().entries.values() {
            let highest = seqs.entry(row.log).or_default();
            *highest = last_seq(row).max(*highest);
        }
        seqs
    }

    pub(crate) fn arrival(&self, key: IdempotencyKey, author: NodeId) -> Option<Instant> {
        let queue = self.queue.lock();
        Some(queue.entries.get(queue.positions.get(&(key, author))?)?.arrived)
    }

    pub(crate) fn expire(&self, before: Timestamp) {
        let mut queue = self.queue.lock();
        while let Some((&position, oldest)) = queue.entries.first_key_value()
            && oldest.row.at < before
        {
            queue.remove(position);
        }
    }
}

impl Queue {
    fn push(&mut self, entry: Entry) {
        let id = (entry.key, entry.row.log.node);
        if let Some(&earlier_version) = self.positions.get(&id) {
            self.remove(earlier_version);
        }
        self.runs += entry.row.blocks.len();
        self.positions.insert(id, self.next_position);
        self.entries.insert(self.next_position, entry);
        self.next_position += 1;
        while self.runs > RECENT_RECEIPT_RUNS_MAX
            && let Some(&oldest) = self.entries.keys().next()
        {
            self.remove(oldest);
        }
    }

    fn remove(&mut self, position: u64) {
        if let Some(entry) = self.entries.remove(&position) {
            self.positions.remove(&(entry.key, entry.row.log.node));
            self.runs -= entry.row.blocks.len();
        }
    }
}

#[cfg(test)]
mod tests {
    use vigil_crdt::PlacedBlock;
    use vigil_model::{Class, Hash};

    use super::*;

    fn receipt(seq: u64) -> Receipt {
        let hash = Hash::of("test", &seq.to_le_bytes());
        let blocks = vec![PlacedBlock { seq, hash, class: Class::Logs, first: 0, count: 1 }];
        let at = Timestamp(seq as i64);
        (hash, IdempotencyRow { body: hash, at, records: 1, complete: true, blocks, log: LogId::default() })
    }

    #[test]
    fn receipts_are_bounded_in_number_and_age_and_read_once() {
        let recent = RecentReceipts::default();
        let last = RECENT_RECEIPT_RUNS_MAX as u64;
        let receipts: Vec<Receipt> = (0..=last).map(receipt).collect();
        recent.add(&receipts);
        let mut position = 0;
        assert!(recent.read(&mut position, |_| true) == receipts[1..]);
        recent.add(&[receipt(last)]);
        assert_eq!(recent.read(&mut position, |_| true), [receipt(last)]);
        recent.expire(Timestamp(last as i64));
        assert_eq!(recent.read(&mut 0, |_| true), [receipt(last)]);
    }
}
