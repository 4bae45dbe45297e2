//! Tells queries what this node lacks of the logs of a cluster to which it no longer belongs.
//!
//! A node keeps those logs when it leaves, or is restored without its key. Their control records then no longer count,
//! so nothing else knows that some of their bodies were on other members or in cold storage.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use parking_lot::Mutex;
use vigil_backend::{Missing, MissingKind};
use vigil_crdt::control::{ColdObject, Op, load_log};
use vigil_crdt::{LogHead, LogStore, StoreError};
use vigil_fate::{Stretch, stretches};
use vigil_model::ranges::{self, Ranges};
use vigil_model::{Class, LogId, Timestamp};
use vigil_query::TimeRange;

use crate::base::clock;
use crate::base::cluster::identity::has_left;
use crate::base::cluster::members::Members;
use crate::base::subsystem::Foundation;
use crate::crdt::retention::RetentionTracker;

/// The logs of other clusters in this node's store.
pub(crate) struct FormerCluster {
    store: Arc<dyn LogStore>,
    members: Arc<Members>,
    retention: Arc<RetentionTracker>,
    /// A node that has left keeps the events that it had. A restored one stands in for the whole cluster.
    has_left: bool,
    /// By class, from its first query on. No body of these logs arrives later.
    absent: Mutex<BTreeMap<Class, Arc<[Absent]>>>,
}

/// Unexpired events that are not on this disk.
struct Absent {
    log: LogId,
    stretch: Stretch,
    place: Place,
}

/// Where they were when this node last belonged to their cluster.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Place {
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

impl FormerCluster {
    pub(crate) fn new(foundation: &Foundation, retention: Arc<RetentionTracker>) -> FormerCluster {
        FormerCluster {
            store: foundation.store.clone(),
            members: foundation.members.clone(),
            retention,
            has_left: has_left(&foundation.settings.data_dir).unwrap_or(false),
            absent: Mutex::default(),
        }
    }

    /// Returns what a query of `class` and `time` lacks of those logs.
    pub(crate) fn missing(&self, class: Class, time: &TimeRange) -> Vec<Missing> {
        let absent = match self.absent(class) {
            Ok(absent) => absent,
            Err(error) => return vec![self.missing_because(&format!("its records cannot be read: {error}"))],
        };
        let outlived =
            self.retention.lifetimes().of_events(class).map_or(Timestamp::MIN, |age| clock::now().minus(age));
        let matters = |Absent { log, stretch, .. }: &&Absent| {
            time.overlaps(stretch.first, stretch.last) && stretch.last >= outlived && self.is_former(log)
        };
        let describe = |place: Place| {
            let here = absent.iter().filter(|it| it.place == place).filter(matters);
            self.describe(place, &Vec::from_iter(here.map(|it| &it.stretch)))
        };
        [Place::OtherMembers, Place::ColdStorage].into_iter().filter_map(describe).collect()
    }

    fn is_former(&self, log: &LogId) -> bool {
        log.node != self.members.me() && self.members.snapshot().member(&log.node).is_none()
    }

    fn absent(&self, class: Class) -> Result<Arc<[Absent]>, StoreError> {
        let mut known = self.absent.lock();
        if let Some(absent) = known.get(&class) {
            return Ok(absent.clone());
        }
        let mut heads = self.store.log_heads();
        heads.retain(|head| self.is_former(&head.log));
        let records = FormerRecords::read(&*self.store, &heads, class)?;
        let mut absent = self.in_cold_storage(&records, class);
        if !self.has_left {
            absent.extend(heads.iter().flat_map(|head| self.on_other_members(&records, head, class)));
        }
        Ok(known.entry(class).or_insert(absent.into()).clone())
    }

    fn in_cold_storage(&self, records: &FormerRecords, class: Class) -> Vec<Absent> {
        let mut absent = Vec::new();
        for object in records.objects.values() {
            let ColdObject { log, from, until, records: events, first, last, .. } = *object;
            let blocks = from..until;
            let unexpired = ranges::subtract(std::slice::from_ref(&blocks), records.expired(&log));
            let not_here = match self.store.log_head(&log).filter(|head| until <= head.seq + 1) {
                Some(head) if self.has_left => head.dropped_seqs(class),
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
        stretches(&*self.store, head, class, &seqs).into_iter().map(absent).collect()
    }

    fn describe(&self, place: Place, stretches: &[&Stretch]) -> Option<Missing> {
        let first = stretches.iter().map(|stretch| stretch.first).min()?;
        let last = stretches.iter().map(|stretch| stretch.last).max()?;
        let whereabouts = match place {
            Place::ColdStorage => {
                "are in its cold storage; query a member, or extract them with: vigil export --blocks"
            }
            Place::OtherMembers => "were only on its other members; query a member, or restore their backups too",
        };
        Some(Missing {
            behind_events: Some(stretches.iter().map(|stretch| stretch.events).sum()),
            oldest_missing: Some(first.to_string()),
            ..self.missing_because(&format!("events from {first} to {last} {whereabouts}"))
        })
    }

    fn missing_because(&self, why: &str) -> Missing {
        Missing {
            node: self.members.my_name(),
            reason: format!("former_cluster: this node no longer belongs to the cluster whose logs it has, and {why}"),
            kind: MissingKind::NoHolder,
            ..Missing::default()
        }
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
