//! Deletes the bodies that retention has chosen. The shell finds them; they go a few ranges of one log at a time.
//!
//! Unlike dropping on an edge node, this does not ask who else holds the bodies, applies to any author, and includes
//! missing bodies. Peers learn what is gone, so it is neither requested nor brought back. For expired bodies of its own
//! logs the node also writes a permanent mark, so that the other nodes delete them too.

use std::collections::{BTreeMap, BTreeSet};

use vigil_crdt::Retired;
use vigil_crdt::control::{ExpiredRange, Op};
use vigil_crdt::limits::{EXPIRE_RANGES_MAX, RETIRE_POSITIONS_MAX};
use vigil_model::ranges::{self, Ranges};
use vigil_model::{Class, ClassSet, LogId};

use crate::clock::Elapsed;
use crate::effect::{Effect, Effects};
use crate::node::Node;

/// Maximum number of queued jobs; the shell proposes any others again at its next pass.
const WAITING_MAX: usize = 4_096;
/// Maximum number of ranges deleted in one step, so that the shell's other work on the disk gets its turn.
const STEP_RANGES_MAX: usize = 32;
/// Minimum milliseconds between marks: they stay in the log permanently, and floors are gossiped anyway.
const MARK_EVERY_MS: u64 = 6 * 60 * 60 * 1_000;
/// The same while ranges above the floor are unmarked. Gossip has room for only a few of those.
const MARK_RANGES_EVERY_MS: u64 = 60 * 60 * 1_000;

/// Why bodies are retired.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum RetireWhy {
    /// They expired under an age rule or their author's mark. Bodies of this node's logs then go on all nodes.
    Age,
    /// Their class exceeds its size. Applies only to this node.
    Size,
    /// The disk is nearly full. Applies only to this node and only to data classes.
    FreeDisk,
    /// Cold storage has them. Applies only to this node, and only to a prefix of a data class.
    Archived,
    /// Their keepers have confirmed them. Only the state machine chooses this.
    HandedOver,
}

/// What is retired, and why.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Job {
    why: RetireWhy,
    log: LogId,
    class: Class,
}

/// Pending retirements.
#[derive(Debug, Default)]
pub(crate) struct Retiring {
    wanted: BTreeMap<Job, Ranges>,
    /// The job of which the shell is doing a step.
    under_way: Option<Job>,
    /// Whether the legal holds have changed since that step began.
    step_predates_holds: bool,
    /// Expired seqs of our own logs that no mark covers yet.
    unmarked: BTreeMap<(LogId, Class), Ranges>,
    /// When the last mark was written; `None` if the next one need not wait.
    marked_at: Option<Elapsed>,
    /// The classes of our own logs in which bodies have expired since the start, under the present legal holds.
    expiring: BTreeSet<(LogId, Class)>,
}

impl Retiring {
    pub(crate) fn is_busy(&self) -> bool {
        self.under_way.is_some()
    }

    /// Whether such a retirement is queued or under way.
    pub(crate) fn has_job(&self, why: RetireWhy, log: LogId, class: Class) -> bool {
        let job = Job { why, log, class };
        self.under_way == Some(job) || self.wanted.contains_key(&job)
    }

    /// Lets the next mark be written at once.
    pub(crate) fn end_pause(&mut self) {
        self.marked_at = None;
    }

    /// The first expiry in a class takes its backlog, such as what a released hold had kept, so its mark does not wait.
    /// Ending the pause at the release itself would spend that mark on whatever had expired before.
    fn end_pause_for_backlog(&mut self, log: LogId, class: Class) {
        if !self.step_predates_holds && self.expiring.insert((log, class)) {
            self.end_pause();
        }
    }
}

impl Node {
    /// Returns the seqs of a log's class that have expired on all nodes, or will once this node has written its mark.
    pub fn expired(&self, log: &LogId, class: Class) -> Ranges {
        let unmarked = self.retiring.unmarked.get(&(*log, class)).map_or(&[][..], Vec::as_slice);
        ranges::union(&self.control.expired(log, class), unmarked)
    }

    /// Whether bodies that were chosen for deletion are not gone yet.
    pub fn is_retiring(&self) -> bool {
        self.retiring.is_busy() || !self.retiring.wanted.is_empty()
    }

    /// Returns when a mark is due: not while more is being retired, and never if this node may not write.
    pub(crate) fn mark_due_at(&self) -> Option<Elapsed> {
        let Retiring { under_way, unmarked, marked_at, .. } = &self.retiring;
        if unmarked.is_empty() || under_way.is_some() || !self.own_records_count() {
            return None;
        }
        let has_ranges = unmarked.values().any(|seqs| seqs.last().is_some_and(|last| last.start > 0));
        let interval = if has_ranges { MARK_RANGES_EVERY_MS } else { MARK_EVERY_MS };
        Some(marked_at.map_or(Elapsed::default(), |at| at.plus_millis(interval)))
    }

    /// Queues the retirement of a log's bodies of a class.
    pub(crate) fn retire(
        &mut self,
        why: RetireWhy,
        log: LogId,
        class: Class,
        seqs: &[std::ops::Range<u64>],
        effects: &mut Effects,
    ) {
        let seqs = ranges::clip(seqs, 0..self.holdings.blocks(&log));
        let exempt_classes = match why {
            RetireWhy::Age | RetireWhy::Size => ClassSet::one(Class::Control),
            RetireWhy::FreeDisk | RetireWhy::Archived | RetireWhy::HandedOver => ClassSet::ALWAYS,
        };
        if exempt_classes.has(class) || seqs.is_empty() || self.retiring.wanted.len() >= WAITING_MAX {
            return;
        }
        let wanted = self.retiring.wanted.entry(Job { why, log, class }).or_default();
        *wanted = ranges::union(wanted, &seqs);
        self.retire_next(effects);
    }

    /// Handles a change of the legal holds. Retirements that have not begun were chosen without it, and what a release
    /// frees is marked without the usual pause.
    pub(crate) fn holds_changed(&mut self) {
        self.retiring.wanted.clear();
        self.retiring.expiring.clear();
        self.retiring.step_predates_holds = true;
    }

    /// Handles the outcome of a step. If the store failed, the shell's next pass retries.
    pub(crate) fn retired(&mut self, retired: Option<&Retired>, effects: &mut Effects) {
        let Job { why, log, class } = self.retiring.under_way.take().expect("only what was asked for is retired");
        if let Some(retired) = retired {
            self.holdings.retired(log, class, retired);
            self.reopening.deleted_at = self.durable_local_seq;
            self.end_handover(log, class);
            if why == RetireWhy::Age && log.node == self.log().node && !self.is_restricted() {
                self.note_unmarked(log, class, retired);
                self.retiring.end_pause_for_backlog(log, class);
            }
            self.choose_reported(&log, class);
            self.show(log, 0, None);
            self.space.hurry();
        }
        self.retire_next(effects);
    }

    fn note_unmarked(&mut self, log: LogId, class: Class, retired: &Retired) {
        let cleared: Ranges = retired.cleared.iter().map(|cleared| cleared.seqs.clone()).collect();
        let marked = self.control.expired(&log, class);
        let mut expired = ranges::union(&self.expired(&log, class), &cleared);
        // Whole ranges are kept, so that a prefix stays one: earlier releases understand only those.
        expired.retain(|range| !ranges::subtract(std::slice::from_ref(range), &marked).is_empty());
        if !expired.is_empty() {
            self.retiring.unmarked.insert((log, class), expired);
        }
    }

    /// See [`crate::holdings::Holdings::choose_reported`].
    pub(crate) fn choose_reported(&mut self, log: &LogId, class: Class) {
        let expired = self.expired(log, class);
        self.holdings.choose_reported(log, class, &expired);
    }

    pub(crate) fn retire_next(&mut self, effects: &mut Effects) {
        if self.retiring.is_busy() || self.reopening.is_under_way() {
            return;
        }
        let Some((job, mut seqs)) = self.retiring.wanted.pop_first() else { return };
        if seqs.len() > STEP_RANGES_MAX {
            self.retiring.wanted.insert(job, seqs.split_off(STEP_RANGES_MAX));
        }
        self.retiring.under_way = Some(job);
        self.retiring.step_predates_holds = false;
        effects.push(Effect::Retire { why: job.why, log: job.log, class: job.class, seqs });
    }

    /// Writes marks for the expired parts of our own logs, once all queued retirements are done.
    pub(crate) fn mark_retired(&mut self, effects: &mut Effects) {
        if self.mark_due_at().is_none_or(|due| due > self.clock.elapsed()) {
            return;
        }
        self.retiring.marked_at = Some(self.clock.elapsed());
        // Prefixes get the record that earlier releases understand too.
        let mut prefixes = Vec::new();
        let mut later = Vec::new();
        for ((log, class), expired) in std::mem::take(&mut self.retiring.unmarked) {
            for seqs in expired {
                match seqs.start {
                    0 => prefixes.push((log, class, seqs.end)),
                    _ => later.push(ExpiredRange { log, class, seqs }),
                }
            }
        }
        for positions in prefixes.chunks(RETIRE_POSITIONS_MAX) {
            effects.push(Effect::Author(Box::new(Op::Retire { positions: positions.to_vec() })));
        }
        for ranges in later.chunks(EXPIRE_RANGES_MAX) {
            effects.push(Effect::Author(Box::new(Op::Expire { ranges: ranges.to_vec() })));
        }
    }
}
