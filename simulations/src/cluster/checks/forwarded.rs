//! Checks that every acknowledged event reaches the forwarder's target, or is named in a true gap.
//!
//! Not verified: events beyond the end of a removed member's log, and the content of what is sent.

use std::collections::BTreeSet;

use vigil_crdt::LogStore;
use vigil_model::{BlockRef, Class, EventId, LogId, ranges};

use super::dropped::has;
use crate::checkers::{CheckResult, ensure};
use crate::cluster::Cluster;
use crate::cluster::process::Process;

impl Cluster<'_> {
    pub(super) fn check_forwarded(&self) -> CheckResult {
        let receipts = self.answers.values().flatten();
        for receipt in receipts.filter(|receipt| receipt.placed.class == Class::Logs) {
            let (log, placed) = (receipt.log, receipt.placed);
            let id = |offset| EventId { log, seq: placed.seq, class: placed.class, offset };
            let has_arrived = |offset| self.combined.outside.events.contains_key(&id(offset));
            if (placed.first..placed.first + placed.count).all(has_arrived) || placed.seq >= self.counted_blocks(&log) {
                continue;
            }
            let block = || format!("{} seq {}", self.log_name(&log), placed.seq);
            let is_named = self.combined.gaps.contains(&(log, placed.seq));
            ensure(is_named, "an acknowledged event is forwarded or named in a gap", block)?;
            ensure(!self.is_held(&log, placed.seq), "no member holds the events of a gap", block)?;
        }
        Ok(())
    }

    pub(super) fn check_forwarded_once(&self, events: &[EventId]) -> CheckResult {
        let repeated = events.iter().find(|id| self.combined.outside.events.get(id) != Some(&1));
        ensure(repeated.is_none(), "a connected cluster forwards each event once", || format!("{repeated:?}"))
    }

    /// Returns the blocks whose log events no member holds, unless that loss is already accepted.
    pub(crate) fn unaccepted_losses(&self) -> BTreeSet<(LogId, u64)> {
        let founder = self.founder();
        let mut lost = BTreeSet::new();
        for extent in founder.store.log_extents(Class::Logs) {
            let absent = ranges::clip(&extent.absent, 0..self.counted_blocks(&extent.log));
            let unaccepted = ranges::subtract(&absent, founder.node.control().lost(&extent.log, Class::Logs));
            for seq in unaccepted.into_iter().flatten() {
                let header = founder.store.header(BlockRef { log: extent.number, seq }).ok().flatten();
                if header.is_some_and(|it| it.header.body(Class::Logs).is_some()) && !self.is_held(&extent.log, seq) {
                    lost.insert((extent.log, seq));
                }
            }
        }
        lost
    }

    /// Whether a member holds the log events of a block.
    pub(super) fn is_held(&self, log: &LogId, seq: u64) -> bool {
        self.counted().iter().any(|(_, process)| has(&process.store, log, seq, Class::Logs))
    }

    fn counted_blocks(&self, log: &LogId) -> u64 {
        let held = self.sites[0].synced.get(log).copied().unwrap_or_default();
        held.min(self.founder().node.control().bound(log).unwrap_or(u64::MAX))
    }

    fn founder(&self) -> &Process {
        self.sites[0].process.as_ref().expect("all members run once they are in sync")
    }
}
