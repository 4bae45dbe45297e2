//! What a node must remember about its deletions, beyond what its store and the control records say.
//!
//! A hold or a keep rule takes time to reach all members. One member may delete a body just before it learns of the hold,
//! while another learns of it just in time. The first must then not take that body for expired. It cannot read the body
//! any more, so it notes all that it had deleted by then, and strikes off what no member turns out to hold.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use vigil_crdt::LogStore;
use vigil_crdt::control::{Control, StoragePolicy};
use vigil_model::ranges::{self, Ranges};
use vigil_model::{Class, ClassSet, LogId, NodeId};
use vigil_node::{BodyRanges, Node};

use crate::aged::AgedBodies;
use crate::inquiry::Unheld;
use crate::retention::ClusterView;

/// A node's knowledge about the bodies that it has deleted.
#[derive(Clone, Default)]
pub struct Memory {
    /// The node's own policy, which it may not have declared yet.
    pub policy: StoragePolicy,
    pub floors: Floors,
    unchecked: Unchecked,
    /// The bodies that no member held when all were asked.
    unheld: BTreeMap<(LogId, Class), Ranges>,
    /// What each member had deleted by a rule when it was last asked.
    deleted_by: BTreeMap<(LogId, Class), BTreeMap<NodeId, Ranges>>,
    pub(crate) aged: Arc<AgedBodies>,
}

/// The deleted bodies that were not checked against all guards in force. It is the only part worth keeping across a
/// restart. The default is always safe: it knows no guard, so that every deleted body counts as unchecked.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Unchecked {
    /// The holds that all other deleted bodies were checked against.
    holds: BTreeSet<[u8; 16]>,
    /// The same for the digest of the node's keep rules.
    keep_rules: u32,
    seqs: BTreeMap<(LogId, Class), Ranges>,
}

/// The members that may hold what a node has deleted, by log and class.
pub type PossibleHolders = BTreeMap<(LogId, Class), BTreeSet<NodeId>>;

/// The seqs below which members have reported dropping the bodies of a log.
#[derive(Clone, Default)]
pub struct Floors(BTreeMap<(LogId, Class, NodeId), u64>);

/// Whether a member would fetch bodies again that it has deleted.
#[derive(Clone, Copy)]
pub(crate) enum Deletions {
    Final,
    Revocable,
}

impl Floors {
    pub fn look_up(node: &Node, holders: &PossibleHolders) -> Floors {
        let mut floors = BTreeMap::new();
        for ((log, class), holders) in holders {
            let floor = |holder: &NodeId| ((*log, *class, *holder), node.gossip().dropped_below(holder, log, *class));
            floors.extend(holders.iter().map(floor));
        }
        Floors(floors)
    }
}

impl Memory {
    /// Starts with what an earlier process has kept.
    pub fn new(unchecked: Unchecked) -> Memory {
        Memory { unchecked, ..Memory::default() }
    }

    /// Returns what should be kept for the next process.
    pub fn unchecked(&self) -> &Unchecked {
        &self.unchecked
    }

    /// Notes what was deleted before the present guards were known. Call it before each pass, after setting the policy.
    /// Returns false if it must be called again soon, because bodies that an earlier pass has chosen are still to go.
    pub fn note_guards(&mut self, store: &dyn LogStore, view: &ClusterView) -> bool {
        let newly_guarded = self.newly_guarded(&view.control);
        if !newly_guarded.is_empty() && view.is_retiring {
            return false;
        }
        let guarded = self.guarded(&view.control);
        self.unchecked.seqs.retain(|(_, class), _| guarded.has(*class));
        for (number, class, dropped) in store.dropped().into_iter().filter(|(_, class, _)| guarded.has(*class)) {
            let Some(log) = store.log_id(number) else { continue };
            // The store forgets that bodies went early once a rule deletes those around them.
            let seqs = if newly_guarded.has(class) { dropped.ranges() } else { dropped.early() };
            let seqs = ranges::subtract(&seqs, self.unheld_seqs(log, class));
            add(&mut self.unchecked.seqs, (log, class), &seqs);
        }
        self.unchecked.holds = view.control.holds().active().map(|hold| hold.id.0).collect();
        self.unchecked.keep_rules = self.policy.keep_rules;
        true
    }

    /// Notes bodies that are about to go without being checked against the guards: those that cold storage has, and
    /// missing ones that are given up. Their author may not know a guard when it lets them expire.
    pub fn note_unread(&mut self, store: &dyn LogStore, control: &Control, bodies: &BodyRanges) {
        let BodyRanges { log, class, seqs } = bodies;
        if self.guarded(control).has(*class) {
            let dropped = store.log_head(log).map(|head| head.dropped_seqs(*class)).unwrap_or_default();
            add(&mut self.unchecked.seqs, (*log, *class), &ranges::subtract(seqs, &dropped));
        }
    }

    /// Notes the answers of all members about deleted bodies.
    pub fn note_unheld(&mut self, asked: &BodyRanges, unheld: Unheld) {
        let key = (asked.log, asked.class);
        // A body may have come back since an earlier answer.
        let unasked = ranges::subtract(self.unheld_seqs(asked.log, asked.class), &asked.seqs);
        self.unheld.insert(key, ranges::union(&unasked, &unheld.seqs));
        self.deleted_by.entry(key).or_default().extend(unheld.deleted_by);
        let still_unchecked = ranges::subtract(&self.unchecked.seqs.remove(&key).unwrap_or_default(), &unheld.seqs);
        add(&mut self.unchecked.seqs, key, &still_unchecked);
    }

    /// Returns the classes to which a hold or a keep rule of this node may apply.
    fn guarded(&self, control: &Control) -> ClassSet {
        let kept = if self.policy.keep_rules == 0 { ClassSet::NONE } else { ClassSet::ALL };
        control.holds().active().fold(kept, |classes, hold| classes.union(hold.classes))
    }

    /// Returns the classes with a guard that [`Memory::note_guards`] has yet to see.
    fn newly_guarded(&self, control: &Control) -> ClassSet {
        if ![0, self.unchecked.keep_rules].contains(&self.policy.keep_rules) {
            return ClassSet::ALL;
        }
        let new_holds = control.holds().active().filter(|hold| !self.unchecked.holds.contains(&hold.id.0));
        new_holds.fold(ClassSet::NONE, |classes, hold| classes.union(hold.classes))
    }

    pub(crate) fn unchecked_seqs(&self, control: &Control, log: LogId, class: Class) -> Ranges {
        if self.newly_guarded(control).has(class) {
            return Vec::from_iter(std::iter::once(0..u64::MAX));
        }
        self.unchecked.seqs.get(&(log, class)).cloned().unwrap_or_default()
    }

    pub(crate) fn unheld_seqs(&self, log: LogId, class: Class) -> &[Range<u64>] {
        self.unheld.get(&(log, class)).map_or(&[], Vec::as_slice)
    }

    /// Returns the seqs that some member has deleted by a rule.
    pub(crate) fn deleted_by_any(&self, log: LogId, class: Class) -> Ranges {
        let of_members = self.deleted_by.get(&(log, class)).into_iter().flat_map(BTreeMap::values);
        ranges::normalise(of_members.flatten().cloned().collect())
    }

    /// Returns the seqs that a member has deleted on purpose, and that cannot come back to it. One that only lacks a body
    /// may have lost it, or may still get it.
    ///
    /// An answer is not repeated once it has settled a doubt, so it counts only for bodies that no member could supply.
    pub(crate) fn deleted_for_good(&self, log: LogId, class: Class, member: NodeId, deletions: Deletions) -> Ranges {
        let floor = self.floors.0.get(&(log, class, member)).copied().unwrap_or(0);
        let reported = Vec::from_iter((floor > 0).then_some(0..floor));
        let answered = self.deleted_by.get(&(log, class)).and_then(|members| members.get(&member));
        let deleted = ranges::union(&reported, answered.map_or(&[], Vec::as_slice));
        let unheld = ranges::common(&deleted, self.unheld_seqs(log, class));
        match deletions {
            Deletions::Final => ranges::union(&reported, &unheld),
            Deletions::Revocable => unheld,
        }
    }
}

fn add(all: &mut BTreeMap<(LogId, Class), Ranges>, key: (LogId, Class), seqs: &[Range<u64>]) {
    if !seqs.is_empty() {
        let known = all.entry(key).or_default();
        *known = ranges::union(known, seqs);
    }
}
