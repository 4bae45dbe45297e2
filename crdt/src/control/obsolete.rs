//! Finds the routine records whose removal would change nothing that members derive from the control log.
//!
//! Nodes write these by themselves, day after day. All other records are *lasting*, and stay.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use vigil_model::{Hash, LogId, NodeId};

use super::fold::{Control, Key, StoredRecord, last_of};
use super::retention::Retired;
use super::{Op, RecordPosition};
use crate::Waiver;

/// Tells whether any of these blocks of a log has an event that still exists somewhere.
pub type HasEvents<'a> = dyn FnMut(&LogId, Range<u64>) -> bool + 'a;

impl Op {
    /// Whether a record of this kind can become obsolete.
    pub fn is_routine(&self) -> bool {
        matches!(
            self,
            Op::Retire { .. }
                | Op::Expire { .. }
                | Op::ColdObjects { .. }
                | Op::Checkpoint { .. }
                | Op::Witness { .. }
                | Op::Waive { .. }
        )
    }
}

impl Control {
    /// Returns the obsolete records of an author. Any of them may go, whichever others do.
    pub fn obsolete_records(&self, author: &NodeId, has_events: &mut HasEvents<'_>) -> BTreeSet<RecordPosition> {
        let is_candidate = |(key, record): &(&Key, &StoredRecord)| key.0.log.node == *author && record.op.is_routine();
        let mut routine: Vec<_> = self.counted().filter(is_candidate).map(|(key, record)| (key.0, record)).collect();
        routine.sort_by_key(|(place, record)| Reverse((record.at, *place)));

        let needed_for_proofs = needed_for_proofs(&routine, has_events);
        let id = |waiver: &Waiver| (waiver.log, waiver.seqs.start, waiver.seqs.end, waiver.by);
        // Those in force that no later record has stated.
        let mut unstated: BTreeSet<_> = self.waivers().into_iter().map(id).collect();
        let mut later_marks = Retired::default();
        let mut obsolete = BTreeSet::new();
        for (place, record) in routine {
            let is_needed = match &*record.op {
                Op::Retire { .. } | Op::Expire { .. } => later_marks.add(record),
                Op::ColdObjects { objects } => {
                    !objects.iter().all(|it| self.has_expired(&it.log, it.class, &(it.from..it.until)))
                }
                Op::Waive { waivers } => waivers.iter().filter(|waiver| unstated.remove(&id(waiver))).count() > 0,
                Op::Checkpoint { .. } | Op::Witness { .. } => needed_for_proofs.contains(&place),
                _ => true,
            };
            if !is_needed {
                obsolete.insert(place);
            }
        }

        let logs: BTreeSet<LogId> = obsolete.iter().map(|place| place.log).collect();
        for place in logs.iter().flat_map(|log| self.needed_for_order(log)) {
            obsolete.remove(&place);
        }
        obsolete
    }

    /// Returns the first seq of a log after all its admissions and changes of role.
    pub fn end_of_admissions(&self, log: &LogId) -> u64 {
        let records = self.access.range(start_of(log, 0)..last_of(log));
        let admissions = records.filter(|(_, record)| matches!(*record.op, Op::Admit { .. } | Op::SetRole { .. }));
        admissions.last().map_or(0, |((place, _), _)| place.seq + 1)
    }

    /// Returns the records of a log that the causal order needs.
    ///
    /// A record names only the heads that its author had seen, and those imply the rest. So the first record of a log
    /// that had seen a lasting one stays: whatever follows it still comes after the lasting one.
    fn needed_for_order(&self, log: &LogId) -> Vec<RecordPosition> {
        // For each log, the number of blocks that the records so far had seen.
        let mut followed = BTreeMap::from([(*log, u64::MAX)]);
        let mut needed = Vec::new();
        for (key, record) in self.records.range(start_of(log, 0)..last_of(log)) {
            let mut is_needed = needed.is_empty() || self.is_anchor(key, record);
            let mut heads = record.seen.to_vec();
            while let Some((other, blocks)) = heads.pop() {
                let from = followed.get(&other).copied().unwrap_or(0);
                if blocks <= from {
                    continue;
                }
                followed.insert(other, blocks);
                // What has not arrived may be lasting.
                is_needed |= self.awaits(&other, blocks - 1);
                for (key, record) in self.records.range(start_of(&other, from)..start_of(&other, blocks)) {
                    is_needed |= self.is_anchor(key, record);
                    heads.extend(record.seen.iter().copied());
                }
            }
            if is_needed {
                needed.push(key.0);
            }
        }
        needed
    }

    /// Whether a record is lasting, or the last of its log, which tells a newcomer that the log has arrived.
    fn is_anchor(&self, key: &Key, record: &StoredRecord) -> bool {
        !record.op.is_routine() || self.records.last_below(&last_of(&key.0.log)).is_some_and(|(last, _)| last == key)
    }
}

/// Returns the checkpoints and witness records of one author that stay, among them the latest for each log.
///
/// Someone may have exported any checkpoint, so it stays while it covers an event. Of the witness records, a proof
/// needs only the first that covers its event.
fn needed_for_proofs(
    records: &[(RecordPosition, &StoredRecord)],
    has_events: &mut HasEvents<'_>,
) -> BTreeSet<RecordPosition> {
    let mut by_log: BTreeMap<(LogId, bool), BTreeSet<(u64, RecordPosition)>> = BTreeMap::new();
    for (place, record) in records {
        let (Op::Checkpoint { positions } | Op::Witness { positions, .. }) = &*record.op else { continue };
        let is_checkpoint = matches!(*record.op, Op::Checkpoint { .. });
        for (log, blocks, _) in positions {
            by_log.entry((*log, is_checkpoint)).or_default().insert((*blocks, *place));
        }
    }
    let mut needed = BTreeSet::new();
    for ((log, is_checkpoint), statements) in by_log {
        needed.extend(statements.last().map(|(_, place)| *place));
        let mut from = 0;
        let mut covers_event = false;
        for (blocks, place) in statements {
            covers_event = (covers_event && is_checkpoint) || has_events(&log, from..blocks);
            if covers_event {
                needed.insert(place);
            }
            from = blocks;
        }
    }
    needed
}

fn start_of(log: &LogId, seq: u64) -> Key {
    (RecordPosition { log: *log, seq, offset: 0 }, Hash::ZERO)
}
