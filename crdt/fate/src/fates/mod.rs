//! Tells what has become of each body that is not on this node.
//!
//! Whoever misses a body asks here: queries, lookups, backups, compaction and the search for losses. They thus agree on
//! whether it has expired, and an answer is incomplete for exactly the bodies that still exist or went too early.

mod deleted;

use std::collections::BTreeMap;

use vigil_crdt::control::Control;
use vigil_crdt::{Dropped, LogStore};
use vigil_model::ranges::{self, Ranges};
use vigil_model::{Class, LogId, NodeId, Timestamp};
use vigil_node::BodyRanges;
use vigil_query::TimeRange;

use crate::memory::{Memory, PossibleHolders};

/// What a node knows at one moment.
#[derive(Clone, Copy)]
pub struct Replica<'a> {
    pub store: &'a dyn LogStore,
    pub control: &'a Control,
    pub memory: &'a Memory,
    pub me: NodeId,
    pub now: Timestamp,
}

/// What has become of a body that is not on this node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fate {
    /// Another member may hold it, and its events count there.
    Elsewhere,
    /// An object in cold storage has it.
    Cold,
    /// The rules have deleted it, or will, on every member. No answer needs it.
    Expired,
    /// It went before its time, and no member holds it.
    Lost,
    /// An administrator has accepted its loss.
    AcceptedLoss,
}

/// Absent bodies of one log that have the same fate. The seqs may include blocks without a body of the class.
#[derive(Clone, Debug)]
pub struct Portion {
    pub log: LogId,
    pub seqs: Ranges,
    pub fate: Fate,
    /// `None` if the bodies have never arrived.
    pub deleted: Option<Deleted>,
}

/// What is known about bodies that this node has deleted.
#[derive(Clone, Debug)]
pub struct Deleted {
    /// All that it has deleted of their log and class.
    pub dropped: Dropped,
    /// The members that may still hold them.
    pub holders: Vec<NodeId>,
    /// Whether they would count as expired if all members said that they have deleted them too.
    awaits_answers: bool,
}

/// The absent bodies of one class.
#[derive(Default)]
pub struct Fates {
    pub portions: Vec<Portion>,
    /// Deleted bodies that were not judged, because they have no events of the asked times.
    of_other_times: Vec<(LogId, Ranges)>,
}

impl Fates {
    /// Returns the bodies with one of these fates.
    pub fn with<'f>(&'f self, fates: &'f [Fate]) -> impl Iterator<Item = (LogId, Ranges)> + 'f {
        self.portions.iter().filter(|it| fates.contains(&it.fate)).map(|it| (it.log, it.seqs.clone()))
    }

    /// Returns the bodies that an answer about the asked times does not need.
    pub fn needless(&self) -> impl Iterator<Item = (LogId, Ranges)> + '_ {
        self.with(&[Fate::Expired]).chain(self.of_other_times.iter().cloned())
    }
}

impl Replica<'_> {
    /// Returns the fate of every body of a class that is not on this node, and may have events of these times.
    pub fn fates(&self, class: Class, time: &TimeRange) -> Fates {
        let deleted = self.store.dropped().into_iter().filter(|(_, of, _)| *of == class);
        let mut deleted: BTreeMap<_, _> = deleted.map(|(number, _, dropped)| (number, dropped)).collect();
        let mut fates = Fates::default();
        for extent in self.store.log_extents(class) {
            let log = extent.log;
            let mut missing = extent.absent;
            if let Some(dropped) = deleted.remove(&extent.number) {
                missing = ranges::subtract(&missing, &dropped.ranges());
                if dropped.time_spans().any(|(first, last)| time.overlaps(first, last)) {
                    fates.portions.extend(self.fates_of_deleted(log, class, &dropped));
                } else {
                    let seqs = ranges::subtract(&dropped.ranges(), &self.cold(log, class));
                    fates.of_other_times.push((log, seqs));
                }
            }
            if !missing.is_empty() {
                fates.portions.extend(self.fates_of_missing(log, class, missing));
            }
        }
        fates
    }

    /// Returns the seqs whose bodies are in cold storage. An object stays until its last block has expired.
    fn cold(&self, log: LogId, class: Class) -> Ranges {
        ranges::subtract(&self.control.archived(&log, class), &self.control.expired(&log, class))
    }

    /// Judges bodies that have never arrived.
    fn fates_of_missing(&self, log: LogId, class: Class, mut seqs: Ranges) -> Vec<Portion> {
        let may_outlast_mark = self.control.may_protect(&self.memory.policy, class);
        let expired = match may_outlast_mark {
            true => self.control.recovered(&log, class).to_vec(),
            false => self.control.expired(&log, class),
        };
        let known = [
            (Fate::Cold, self.cold(log, class)),
            (Fate::Expired, expired),
            (Fate::AcceptedLoss, self.control.lost(&log, class).to_vec()),
        ];
        let mut portions = Vec::new();
        for (fate, with_fate) in known {
            portions.push(Portion { log, seqs: ranges::common(&seqs, &with_fate), fate, deleted: None });
            seqs = ranges::subtract(&seqs, &with_fate);
        }
        portions.push(Portion { log, seqs, fate: Fate::Elsewhere, deleted: None });
        portions.retain(|portion| !portion.seqs.is_empty());
        portions
    }

    /// Returns the fate of what this node has deleted, for the logs and classes that are wanted.
    pub fn deleted(&self, is_wanted: impl Fn(LogId, Class, &Dropped) -> bool) -> Vec<(Class, Portion)> {
        let mut all = Vec::new();
        for (number, class, dropped) in self.store.dropped() {
            if let Some(log) = self.store.log_id(number).filter(|log| is_wanted(*log, class, &dropped)) {
                all.extend(self.fates_of_deleted(log, class, &dropped).into_iter().map(|portion| (class, portion)));
            }
        }
        all
    }

    /// Returns the members whose reports may show that deleted bodies are gone everywhere. See [`Memory::floors`].
    pub fn possible_holders(&self) -> PossibleHolders {
        let mut all = PossibleHolders::new();
        for (number, class, dropped) in self.store.dropped() {
            let Some(log) = self.store.log_id(number) else { continue };
            let holders = self.holders_by_rules(log, class, &dropped);
            if !holders.is_empty() {
                all.insert((log, class), holders);
            }
        }
        all
    }

    /// Returns the deleted bodies about which the members should be asked. See [`Memory::note_unheld`].
    pub fn doubtful(&self) -> Vec<BodyRanges> {
        let mut all: BTreeMap<(LogId, Class), Ranges> = BTreeMap::new();
        for (class, portion) in self.deleted(|_, _, _| true) {
            if portion.deleted.is_some_and(|deleted| deleted.awaits_answers) {
                let seqs = all.entry((portion.log, class)).or_default();
                *seqs = ranges::union(seqs, &portion.seqs);
            }
        }
        all.into_iter().map(|((log, class), seqs)| BodyRanges { log, class, seqs }).collect()
    }
}

/// Whether this node has deleted events of a class and time that are not in cold storage, expired or not.
pub fn has_deleted(store: &dyn LogStore, control: &Control, class: Class, time: &TimeRange) -> bool {
    store.dropped().into_iter().any(|(number, of, dropped)| {
        let is_asked = of == class && dropped.time_spans().any(|(first, last)| time.overlaps(first, last));
        let is_cold = |log: LogId| ranges::subtract(&dropped.ranges(), &control.archived(&log, class)).is_empty();
        is_asked && store.log_id(number).is_some_and(|log| !is_cold(log))
    })
}
