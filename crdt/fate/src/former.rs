//! Judges the logs of a cluster to which a node no longer belongs.
//!
//! A node keeps those logs when it leaves, or is restored without its key. Their control records then no longer count,
//! so nothing else knows that some of their bodies were on other members or in cold storage. Nor do they replicate.

use std::collections::BTreeMap;
use std::ops::Range;

use vigil_crdt::control::{ColdObject, Control, Op, load_log};
use vigil_crdt::{LogHead, LogStore, StoreError};
use vigil_model::ranges::{self, Ranges};
use vigil_model::{Class, ClassSet, LogId, NodeId};

use crate::bodies::{Bodies, floor};
use crate::stretches::{Stretch, stretches};

/// How a node came to have the logs of another cluster.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Departure {
    /// It keeps the events that it had.
    Left,
    /// It stands in for the whole cluster.
    Restored,
}

/// Unexpired events that are not on this disk.
pub struct Absent {
    pub log: LogId,
    pub stretch: Stretch,
    pub place: Place,
}

/// Where they were when this node last belonged to their cluster.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Place {
    ColdStorage,
    OtherMembers,
}

/// What the control records of those logs say about one class.
#[derive(Default)]
struct FormerRecords {
    /// By log and first seq.
    objects: BTreeMap<(LogId, u64), ColdObject>,
    expired: BTreeMap<LogId, Ranges>,
}

/// What a node knows about those logs at one moment.
pub struct FormerLogs<'a> {
    pub store: &'a dyn LogStore,
    pub control: &'a Control,
    pub me: NodeId,
}

impl FormerLogs<'_> {
    fn heads(&self) -> Vec<LogHead> {
        let mut heads = self.store.log_heads();
        heads.retain(|head| head.log.node != self.me && self.control.member(&head.log.node).is_none());
        heads
    }

    /// Whether they have logs, metrics or traces on this disk, which no member of the present cluster can get.
    pub fn have_events(&self) -> bool {
        let has_body =
            |head: &LogHead, class| Bodies::from(self.store, head.number, class, floor(head, class)).next().is_some();
        self.heads()
            .iter()
            .any(|head| ClassSet::ALL.without(ClassSet::ALWAYS).iter().any(|class| has_body(head, class)))
    }

    /// Returns their unexpired events of a class that are not on this disk. It reads all their control records.
    pub fn absent(&self, class: Class, departure: Departure) -> Result<Vec<Absent>, StoreError> {
        let heads = self.heads();
        let records = FormerRecords::read(self.store, &heads, class)?;
        let mut absent = self.in_cold_storage(&records, class, departure);
        if departure == Departure::Restored {
            absent.extend(heads.iter().flat_map(|head| self.on_other_members(&records, head, class)));
        }
        Ok(absent)
    }

    fn in_cold_storage(&self, records: &FormerRecords, class: Class, departure: Departure) -> Vec<Absent> {
        let mut absent = Vec::new();
        for object in records.objects.values() {
            let ColdObject { log, from, until, records: events, first, last, .. } = *object;
            let blocks = from..until;
            let unexpired = ranges::subtract(std::slice::from_ref(&blocks), records.expired(&log));
            let not_here = match self.store.log_head(&log).filter(|head| until <= head.seq + 1) {
                Some(head) if departure == Departure::Left => head.dropped_seqs(class),
                Some(head) => head.absent_seqs(class),
                None => unexpired.clone(),
            };
            if unexpired.iter().any(|seqs| ranges::touches(&not_here, seqs)) {
                let stretch = Stretch { seqs: blocks, events, first, last };
                absent.push(Absent { log, stretch, place: Place::ColdStorage });
            }
        }
        absent
    }

    /// Bodies that were here once and have been dropped are left to retention, which reports them.
    fn on_other_members(&self, records: &FormerRecords, head: &LogHead, class: Class) -> Vec<Absent> {
        let log = head.log;
        let objects = records.objects.range((log, 0)..=(log, u64::MAX)).map(|(_, object)| object.from..object.until);
        let accounted = ranges::union(&Vec::from_iter(objects), records.expired(&log));
        let seqs = ranges::subtract(&head.missing[usize::from(class.number())], &accounted);
        let absent = |stretch| Absent { log, stretch, place: Place::OtherMembers };
        stretches(self.store, head, class, &seqs).into_iter().map(absent).collect()
    }
}

impl FormerRecords {
    fn read(store: &dyn LogStore, heads: &[LogHead], class: Class) -> Result<FormerRecords, StoreError> {
        let mut records = FormerRecords::default();
        for head in heads {
            let mut blocks = Vec::new();
            let mut damaged = Vec::new();
            load_log(store, head, &mut blocks, &mut damaged)?;
            if let Some(error) = damaged.pop() {
                return Err(error);
            }
            for entry in blocks.iter().flat_map(|block| &block.entries) {
                records.add(&entry.record.op, class);
            }
        }
        records.expired.values_mut().for_each(|seqs| *seqs = ranges::normalise(std::mem::take(seqs)));
        Ok(records)
    }

    fn add(&mut self, op: &Op, class: Class) {
        match op {
            Op::ColdObjects { objects } | Op::ReplaceObjects { objects } => {
                for object in objects.iter().filter(|object| object.class == class) {
                    if object.is_end_mark() {
                        self.expired.entry(object.log).or_default().push(object.from..object.until);
                    } else {
                        self.objects.insert((object.log, object.from), *object);
                    }
                }
            }
            Op::Retire { positions } => {
                for (log, _, blocks) in positions.iter().filter(|(_, of, _)| *of == class) {
                    self.expired.entry(*log).or_default().push(0..*blocks);
                }
            }
            Op::Expire { ranges } | Op::Recover { originals: ranges, .. } => {
                for range in ranges.iter().filter(|range| range.class == class) {
                    self.expired.entry(range.log).or_default().push(range.seqs.clone());
                }
            }
            _ => {}
        }
    }

    fn expired(&self, log: &LogId) -> &[Range<u64>] {
        self.expired.get(log).map_or(&[], Vec::as_slice)
    }
}
