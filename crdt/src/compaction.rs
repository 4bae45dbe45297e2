//! Chooses the blocks that a member waives, so that every member can prune them (ADR 39).

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use vigil_model::ranges::{self, Ranges};
use vigil_model::{BlockRef, Class, Header, LogId, NodeId, Timestamp};

use crate::control::{Control, RecordPosition};
use crate::limits::{PRUNE_NEWEST_KEPT, SUMMARIES_MAX, WAIVER_RUN_MIN};
use crate::{LogHead, LogStore, Summary};

/// What a member knows when it looks for blocks to waive.
pub struct Survey<'a> {
    pub store: &'a dyn LogStore,
    pub control: &'a Control,
    /// The bodies that this node has deleted, and that have expired on all members.
    pub expired: BTreeMap<(LogId, Class), Ranges>,
    /// Blocks that were sealed since then stay.
    pub cutoff: Timestamp,
    /// Ends the survey early, with less to waive.
    pub is_stopping: &'a dyn Fn() -> bool,
}

impl Survey<'_> {
    /// Returns the runs for which `me` should sign a waiver, by log and seq. A run includes the waived blocks next to
    /// it, so its waiver replaces theirs.
    pub fn runs_to_waive(&self, me: &NodeId) -> Vec<(LogId, Range<u64>)> {
        let mut heads = self.store.log_heads();
        // A member that is away must not hold up the logs of others. If two sign for a while, their runs merge.
        let recent = heads.iter().filter(|head| head.sealed.time() >= self.cutoff);
        let present: BTreeSet<NodeId> = recent.map(|head| head.log.node).chain([*me]).collect();
        heads.retain(|head| self.is_waived_by(me, head, &present));
        heads.sort_by_key(|head| head.log);
        let waivers = self.control.waivers();
        let restated = self.control.waivers_to_restate(me, self.cutoff).into_iter();
        let mut chosen: Vec<_> = restated.map(|waiver| (waiver.log, waiver.seqs.clone())).collect();
        for of_author in heads.chunk_by(|a, b| a.log.node == b.log.node) {
            let author = of_author[0].log.node;
            let obsolete = self.control.obsolete_records(&author, &mut |log, seqs| self.has_events(log, seqs));
            for head in of_author {
                let waived: Ranges = waivers.iter().filter(|it| it.log == head.log).map(|it| it.seqs.clone()).collect();
                let needless = self.needless(head, self.open_seqs(me, head, &obsolete), &obsolete);
                chosen.extend(new_runs(&waived, &needless).into_iter().map(|seqs| (head.log, seqs)));
            }
        }
        chosen.sort_by_key(|(log, seqs)| (*log, seqs.start, Reverse(seqs.end)));
        chosen.dedup_by(|(log, seqs), (earlier_log, earlier)| log == earlier_log && seqs.end <= earlier.end);
        chosen
    }

    fn is_waived_by(&self, me: &NodeId, head: &LogHead, present: &BTreeSet<NodeId>) -> bool {
        let is_of_cluster = self.control.log_cluster(&head.log) == Some(head.cluster);
        // The headers of a forked log are evidence.
        let is_forked = self.control.fork(&head.log).is_some();
        is_of_cluster && !is_forked && self.control.waiver_signer(&head.log.node, present) == Some(*me)
    }

    /// Returns the seqs of a log that have no use apart from their own bodies.
    fn open_seqs(&self, me: &NodeId, head: &LogHead, obsolete: &BTreeSet<RecordPosition>) -> Ranges {
        let log = &head.log;
        // A newcomer takes another member's word only once it knows why, for which it needs the admissions.
        let first = if log.node == *me { 0 } else { self.control.end_of_admissions(log) };
        let counted = self.control.bound(log).unwrap_or(u64::MAX).min(head.seq + 1);
        let inner = first.max(1)..counted.saturating_sub(PRUNE_NEWEST_KEPT);

        // Objects in cold storage are checked against the headers.
        let mut pinned: Ranges = Class::ALL.into_iter().flat_map(|class| self.control.archived(log, class)).collect();
        // The root that a checkpoint states can be computed only if no summary spans its end.
        for checkpoint in self.control.checkpoints().iter().filter(|it| !obsolete.contains(&it.place)) {
            let ends = checkpoint.positions.iter().filter(|(of, _, _)| of == log).map(|(_, blocks, _)| *blocks);
            pinned.extend(ends.map(|end| end..end.saturating_add(1)));
        }
        ranges::subtract(&ranges::normalise(vec![inner]), &ranges::normalise(pinned))
    }

    /// Returns those of the `open` seqs whose bodies have all expired or are obsolete.
    fn needless(&self, head: &LogHead, open: Ranges, obsolete: &BTreeSet<RecordPosition>) -> Ranges {
        let pruned = self.store.pruned(head.number);
        let is_old = |summary: &&Summary| summary.waiver.is_some() || summary.sealed.time() < self.cutoff;
        let summaries = pruned.summaries().iter().filter(is_old).filter(|it| !self.may_have_had_events(head, it));
        let mut needless: Ranges = summaries.flat_map(|summary| ranges::clip(&open, summary.seqs.clone())).collect();

        let with_records = obsolete.iter().filter(|place| place.log == head.log).map(|place| place.seq..place.seq + 1);
        let with_events = Class::ALL.into_iter().flat_map(|class| self.expired(&head.log, class).iter().cloned());
        let candidates = ranges::normalise(with_records.chain(with_events).collect());
        let candidates = ranges::common(&candidates, &open);
        for seq in ranges::subtract(&candidates, &pruned.ranges()).into_iter().flatten() {
            let Some(header) = self.header(head, seq) else { continue };
            if header.sealed.time() >= self.cutoff || (self.is_stopping)() {
                break;
            }
            let records = header.body(Class::Control).map_or(0, |body| body.count);
            let is_obsolete = |offset| obsolete.contains(&RecordPosition { log: head.log, seq, offset });
            if self.lists_events(&header) || !(0..records).all(is_obsolete) {
                continue;
            }
            match needless.last_mut() {
                Some(run) if run.end == seq => run.end += 1,
                _ => needless.push(seq..seq + 1),
            }
        }
        ranges::normalise(needless)
    }

    /// Whether these blocks may have an event that has not expired.
    fn has_events(&self, log: &LogId, seqs: Range<u64>) -> bool {
        let Some(head) = self.store.log_head(log) else { return true };
        let pruned = self.store.pruned(head.number);
        let mut seq = seqs.start;
        while seq < seqs.end {
            let (has_events, next) = match pruned.containing(seq) {
                Some(summary) => (self.may_have_had_events(&head, summary), summary.seqs.end),
                None => (self.header(&head, seq).is_none_or(|header| self.lists_events(&header)), seq + 1),
            };
            if has_events || (self.is_stopping)() {
                return true;
            }
            seq = next;
        }
        false
    }

    fn lists_events(&self, header: &Header) -> bool {
        let mut classes = header.bodies.iter().map(|body| body.class).filter(|class| *class != Class::Control);
        classes.any(|class| ranges::containing(self.expired(&header.log, class), header.seq).is_none())
    }

    /// Headers that were pruned without a waiver listed only dropped bodies, which other members may still hold.
    fn may_have_had_events(&self, head: &LogHead, summary: &Summary) -> bool {
        let is_unexpired = |class| {
            let dropped = ranges::clip(&head.dropped_seqs(class), summary.seqs.clone());
            !ranges::subtract(&dropped, self.expired(&head.log, class)).is_empty()
        };
        summary.waiver.is_none() && Class::ALL.into_iter().any(is_unexpired)
    }

    fn expired(&self, log: &LogId, class: Class) -> &[Range<u64>] {
        self.expired.get(&(*log, class)).map_or(&[], Vec::as_slice)
    }

    fn header(&self, head: &LogHead, seq: u64) -> Option<Header> {
        Some(self.store.header(BlockRef { log: head.number, seq }).ok()??.header)
    }
}

/// Joins needless seqs with the ranges of the waivers, which are sorted, and returns the runs that have no waiver yet.
fn new_runs(waived: &[Range<u64>], needless: &[Range<u64>]) -> Ranges {
    let mut room = SUMMARIES_MAX.saturating_sub(waived.len());
    let mut runs = ranges::union(waived, needless);
    runs.retain(|run| match ranges::overlapping(waived, run) {
        [] if run.end - run.start < WAIVER_RUN_MIN || room == 0 => false,
        [] => {
            room -= 1;
            true
        }
        earlier => !earlier.contains(run),
    });
    runs
}

#[cfg(test)]
mod tests;
