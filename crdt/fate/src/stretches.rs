//! Describes bodies that are not on this disk, from their headers.

use std::ops::Range;

use vigil_crdt::{LogHead, LogStore};
use vigil_model::{Class, Timestamp};

use crate::bodies::BodyInfo;

/// Most blocks in one stretch. Shorter ones tell the times of their events more exactly.
const STRETCH_BLOCKS_MAX: u64 = 4_096;

/// Consecutive blocks of a log, of which the first and the last have a body of the class.
pub struct Stretch {
    pub seqs: Range<u64>,
    /// Bodies whose headers are pruned or damaged add nothing to it.
    pub events: u64,
    /// The earliest event time.
    pub first: Timestamp,
    /// The latest event time.
    pub last: Timestamp,
}

/// Returns the stretches that hold all bodies of a class within `seqs`. It reads each of their headers.
pub fn stretches(store: &dyn LogStore, head: &LogHead, class: Class, seqs: &[Range<u64>]) -> Vec<Stretch> {
    let mut stretches: Vec<Stretch> = Vec::new();
    for range in seqs {
        let known = range.start..range.end.min(head.seq + 1);
        for body in known.filter_map(|seq| BodyInfo::read(store, head, class, seq)) {
            let BodyInfo { seq, records, first, last, .. } = body;
            match stretches.last_mut() {
                Some(open) if open.seqs.start >= range.start && seq - open.seqs.start < STRETCH_BLOCKS_MAX => {
                    open.seqs.end = seq + 1;
                    open.events += records;
                    open.first = open.first.min(first);
                    open.last = open.last.max(last);
                }
                _ => stretches.push(Stretch { seqs: seq..seq + 1, events: records, first, last }),
            }
        }
    }
    stretches
}
