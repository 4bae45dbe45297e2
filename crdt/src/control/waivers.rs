//! The records by which members agree to compact their logs, and publish the [`Waiver`]s for that.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;

use vigil_model::ranges;
use vigil_model::{LogId, NodeId, RecordBuilder, Timestamp, Value};

use super::fold::{Control, Key, StoredRecord};
use super::read::{Fields, ReadError, unpack};
use super::validate::{at_most, rises};
use super::write::kind;
use super::{ControlError, Op};
use crate::Waiver;
use crate::limits::WAIVERS_PER_RECORD_MAX;
use crate::shared_map::SharedMap;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Compaction {
    allowed_by: SharedMap<NodeId, ()>,
    /// The seqs that any waiver names, whether or not it is in force.
    named: SharedMap<LogId, Arc<[Range<u64>]>>,
}

impl Compaction {
    pub(super) fn add(&mut self, key: &Key, record: &StoredRecord) {
        match &*record.op {
            Op::AllowCompaction => self.allowed_by.insert(key.0.log.node, ()),
            Op::Waive { waivers } => {
                for of_log in waivers.chunk_by(|a, b| a.log == b.log) {
                    let seqs: Vec<_> = of_log.iter().map(|waiver| waiver.seqs.clone()).collect();
                    let known = self.named.get_or_insert_with(of_log[0].log, Arc::default);
                    *known = ranges::union(known, &seqs).into();
                }
            }
            _ => {}
        }
    }
}

impl Control {
    /// Whether a node has ever agreed to compaction. Earlier releases never do.
    pub fn allows_compaction(&self, node: &NodeId) -> bool {
        self.evidence().compaction.allowed_by.contains_key(node)
    }

    /// Whether any member has waived blocks.
    pub fn has_waivers(&self) -> bool {
        !self.evidence().compaction.named.is_empty()
    }

    /// Whether a record says that the block is waived.
    pub(super) fn is_waived(&self, log: &LogId, seq: u64) -> bool {
        self.evidence().compaction.named.get(log).is_some_and(|named| ranges::containing(named, seq).is_some())
    }

    /// Returns the member that waives an author's blocks. Removed and restricted authors decide nothing, so one full
    /// member of those `present` does it for them.
    pub fn waiver_signer(&self, author: &NodeId, present: &BTreeSet<NodeId>) -> Option<NodeId> {
        if self.is_full(author) { Some(*author) } else { present.iter().copied().find(|node| self.is_full(node)) }
    }

    /// Whether its signer may speak for the log. Another member may do so only for an author that is not a full member,
    /// or for blocks from before its promotion.
    pub fn honours(&self, Waiver { log, seqs, by, .. }: &Waiver) -> bool {
        let was_restricted = || !self.is_trusted(log, seqs.start) && !self.is_trusted(log, seqs.end - 1);
        let is_known = self.rights().members.contains_key(by);
        *by == log.node || (is_known && (!self.is_full(&log.node) || was_restricted()))
    }

    /// Returns a member's waivers in force, if it has not stated one of them since `cutoff`.
    ///
    /// Stating them again frees the old records. Those would split the run around them, whose last waiver would then
    /// split a later run, and so on for ever.
    pub fn waivers_to_restate(&self, me: &NodeId, cutoff: Timestamp) -> Vec<&Waiver> {
        let mut recent = BTreeSet::new();
        for (_, record) in self.counted().filter(|(key, record)| key.0.log.node == *me && record.at >= cutoff) {
            if let Op::Waive { waivers } = &*record.op {
                recent.extend(waivers.iter().map(|waiver| (waiver.log, waiver.seqs.start)));
            }
        }
        let mut own = self.waivers();
        own.retain(|waiver| waiver.by == *me && self.is_full(me));
        if own.iter().all(|waiver| recent.contains(&(waiver.log, waiver.seqs.start))) { Vec::new() } else { own }
    }

    /// Returns the honoured waivers that no other one covers, by log and seq. Their signatures are not checked.
    pub fn waivers(&self) -> Vec<&Waiver> {
        let mut all = Vec::new();
        for (_, record) in self.counted() {
            if let Op::Waive { waivers } = &*record.op {
                all.extend(waivers.iter().filter(|waiver| self.honours(waiver)));
            }
        }
        all.sort_by_key(|waiver| (waiver.log, waiver.seqs.start, Reverse(waiver.seqs.end)));
        all.dedup_by(|later, earlier| later.log == earlier.log && earlier.covers(&later.seqs));
        all
    }
}

/// Validates waivers against the format rules.
pub(super) fn check_waivers(waivers: &[Waiver]) -> Result<(), ControlError> {
    at_most("waivers", waivers.len(), WAIVERS_PER_RECORD_MAX)?;
    let is_sorted = rises(waivers, |waiver| (waiver.log, waiver.seqs.start));
    let is_sound = is_sorted && waivers.iter().all(Waiver::is_well_formed);
    is_sound.then_some(()).ok_or(ControlError::Malformed("the waivers are not sorted, or have an invalid range"))
}

pub(super) fn push_waivers(fields: &mut RecordBuilder, waivers: &[Waiver]) {
    fields.push("control.kind", Value::Str(kind::WAIVE));
    let mut out = Vec::with_capacity(waivers.len() * Waiver::BYTES);
    waivers.iter().for_each(|waiver| waiver.encode(&mut out));
    fields.push("control.waivers", Value::Bytes(&out));
}

pub(super) fn read_waivers(fields: &Fields<'_, '_>) -> Result<Op, ReadError> {
    Ok(Op::Waive { waivers: unpack(fields.bytes("control.waivers")?, Waiver::decode)? })
}
