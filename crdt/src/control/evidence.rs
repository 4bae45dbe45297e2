//! State derived from the records about erasures, holds, retention, cold storage, documents and checkpoints.
//!
//! Each part is a join: adding records is idempotent and commutative. A record that changes no rights is therefore
//! applied incrementally, without recomputation. Clones share their data.

use std::ops::Range;

use vigil_model::ranges::{self, Ranges};
use vigil_model::{Class, LogId};

use super::checkpoint::Checkpoints;
use super::cold_storage::ColdObjects;
use super::coverage::Coverages;
use super::fold::{Control, Key, StoredRecord};
use super::hold::Holds;
use super::late_blocks::LateBlocks;
use super::losses::Losses;
use super::placement::PlacementRules;
use super::recoveries::Recoveries;
use super::resolve::counts;
use super::retention::Retired;
use super::roles::IgnoredChanges;
use super::storage_policy::StoragePolicies;
use super::tables::Tables;
use super::waivers::Compaction;
use super::{Documents, Erasures, Op};

/// All state derived from these records.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Evidence {
    pub erasures: Erasures,
    pub holds: Holds,
    pub late_blocks: LateBlocks,
    pub retired: Retired,
    pub recoveries: Recoveries,
    pub storage_policies: StoragePolicies,
    pub placement_rules: PlacementRules,
    pub losses: Losses,
    pub coverages: Coverages,
    pub tables: Tables,
    pub documents: Documents,
    pub cold_objects: ColdObjects,
    pub checkpoints: Checkpoints,
    pub compaction: Compaction,
    pub ignored: IgnoredChanges,
}

impl Evidence {
    /// Computes the state from all records that count.
    pub(super) fn of(control: &Control) -> Evidence {
        let mut evidence = Evidence::default();
        let rights = control.rights();
        for (key, record) in control.records.iter().filter(|(key, _)| counts(control, rights, &key.0)) {
            match rights.terms.permits(&key.0, &record.op) {
                true => evidence.add(key, record),
                false => evidence.ignored.add(key, record),
            }
        }
        evidence
    }

    /// Adds a record that counts.
    pub(super) fn add(&mut self, key: &Key, record: &StoredRecord) {
        match &*record.op {
            Op::Erase { .. } | Op::Erased { .. } => self.erasures.add(key, record),
            Op::Hold { .. } | Op::Release { .. } => self.holds.add(key, record),
            Op::Stored { .. } | Op::Stolen { .. } => self.late_blocks.add(key, record),
            Op::Retire { .. } | Op::Expire { .. } => drop(self.retired.add(record)),
            Op::Recover { .. } => {
                self.retired.add(record);
                self.recoveries.add(record);
            }
            Op::Storage { .. } => self.storage_policies.add(key, record),
            Op::Place { .. } | Op::Assign { .. } => self.placement_rules.add(key, record),
            Op::AcceptLoss { .. } | Op::WithdrawLoss { .. } => self.losses.add(record),
            Op::Coverage { .. } => self.coverages.add(key, record),
            Op::Table { .. } => self.tables.add(key, record),
            Op::Change { .. } | Op::Activate { .. } => self.documents.add(key, record),
            Op::ColdObjects { .. } | Op::ReplaceObjects { .. } => self.cold_objects.add(record),
            Op::Checkpoint { .. } | Op::Witness { .. } => self.checkpoints.add(key, record),
            Op::AllowCompaction | Op::Waive { .. } => self.compaction.add(key, record),
            _ => {}
        }
    }
}

impl Control {
    /// Returns the erasure requests and their receipts. Cheap to clone.
    pub fn erasures(&self) -> &Erasures {
        &self.evidence().erasures
    }

    /// The legal holds.
    pub fn holds(&self) -> &Holds {
        &self.evidence().holds
    }

    /// Returns the seq below which bodies of this log and class are retired on all nodes.
    pub fn retired(&self, log: &LogId, class: Class) -> u64 {
        let marked = self.evidence().retired.below(log, class);
        if self.ended_objects(log, class).is_empty() {
            return marked;
        }
        ranges::containing(&self.expired(log, class), 0).map_or(0, |prefix| prefix.end)
    }

    /// Returns all seqs at which bodies of this log and class are retired on all nodes.
    pub fn expired(&self, log: &LogId, class: Class) -> Ranges {
        let marked = self.evidence().retired.all(log, class);
        match self.ended_objects(log, class) {
            [] => marked,
            ended => ranges::union(&marked, ended),
        }
    }

    /// Whether all bodies of this log and class at these seqs are retired on all nodes.
    pub fn has_expired(&self, log: &LogId, class: Class, seqs: &Range<u64>) -> bool {
        ranges::containing(&self.expired(log, class), seqs.start).is_some_and(|expired| seqs.end <= expired.end)
    }

    /// Whether `other` has the same retention marks.
    pub fn has_marks_of(&self, other: &Control) -> bool {
        let (ours, theirs) = (self.evidence(), other.evidence());
        ours.retired == theirs.retired
            && ours.recoveries.has_originals_of(&theirs.recoveries)
            && self.has_end_marks_of(other)
    }

    /// Returns each log and class of which bodies are retired on all nodes.
    pub fn marked(&self) -> impl Iterator<Item = (LogId, Class)> {
        let is_unmarked = |(log, class): &(LogId, Class)| self.evidence().retired.all(log, *class).is_empty();
        self.evidence().retired.keys().chain(self.logs_with_ended_objects().filter(is_unmarked))
    }
}
