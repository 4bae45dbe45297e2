//! Chooses the bodies to delete: by age and marks, and by size, oldest first across logs.

use std::collections::VecDeque;
use std::ops::Range;
use std::time::Duration;

use vigil_model::Timestamp;
use vigil_model::ranges::{self, Ranges};

use super::survey::{Amount, Body, LogSurvey, Presence, Segment};
use crate::bodies::has_body_from;
use crate::numberings::NUMBERING_TIME_MAX;

/// An expired body waits for an earlier one that expires within this time, or a tenth of the age if that is less.
/// Senders whose clocks differ a little would otherwise cut a log into thousands of ranges.
const WAIT_MAX: Duration = Duration::from_secs(24 * 60 * 60);

/// The bodies chosen for deletion from one class of a log.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Selection {
    pub(crate) seqs: Ranges,
    /// What deleting them frees.
    pub(crate) amount: Amount,
    /// The seq of the first of these bodies.
    pub(crate) first_seq: Option<u64>,
    /// The seq after the last body that stays. A range starts there, so that it adjoins what was deleted before it.
    start: u64,
}

impl Selection {
    /// Leaves out the bodies that went early and have not expired. A range may span them, but they would then count as deleted
    /// by a rule, and the loss of their copies as their expiry.
    pub(crate) fn spare_early(&mut self, log: &LogSurvey<'_>, cutoff: Cutoff, marked: &[Range<u64>]) {
        let Some(dropped) = log.head.dropped.get(&log.class) else { return };
        let mut young = ranges::subtract(&ranges::common(&self.seqs, &dropped.early()), marked);
        young.retain(|seqs| has_body_from(log.store, log.head, log.class, seqs.clone(), cutoff.before));
        self.seqs = ranges::subtract(&self.seqs, &young);
    }

    fn keep(&mut self, seq: u64) {
        self.start = seq + 1;
    }

    fn take(&mut self, body: &Body) {
        let end = body.info.seq + 1;
        match self.seqs.last_mut() {
            Some(last) if last.start == self.start => last.end = end,
            _ => self.seqs.push(self.start..end),
        }
        self.amount.add(body.stored());
        self.first_seq.get_or_insert(body.info.seq);
    }
}

/// An age rule at one moment.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Cutoff {
    /// Bodies older than this have expired.
    before: Timestamp,
    /// Bodies older than this expire soon.
    soon: Timestamp,
}

impl Cutoff {
    /// Nothing expires.
    pub(crate) const NEVER: Cutoff = Cutoff { before: Timestamp::MIN, soon: Timestamp::MIN };

    pub(crate) fn of(age: Duration, now: Timestamp) -> Cutoff {
        let before = now.minus(age);
        Cutoff { before, soon: before.plus((age / 10).min(WAIT_MAX)) }
    }

    fn is_worth_waiting_for(&self, body: &Body) -> bool {
        !body.is_protected && body.info.aged_from() < self.soon
    }
}

/// Whether guards are consulted for bodies that are not known to be protected.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum GuardCheck {
    Full,
    /// For forecasts, which should not read bodies.
    KnownOnly,
}

/// Selects the unprotected bodies that have expired or that their author has `marked`. Ends early if `is_stopping`.
pub(crate) fn expired(
    log: &mut LogSurvey<'_>,
    cutoff: Cutoff,
    marked: &[Range<u64>],
    check: GuardCheck,
    is_stopping: &dyn Fn() -> bool,
) -> Selection {
    let has_age_rule = cutoff.before > Timestamp::MIN;
    let until = if has_age_rule { u64::MAX } else { marked.last().map_or(0, |last| last.end) };
    let mut expiry = Expiry { cutoff, marked, check, is_waiting: false, selection: Selection::default() };
    for seqs in log.segments(until) {
        if is_stopping() {
            break;
        }
        let segment = log.summary(&seqs);
        if !expiry.may_take_from(segment, &seqs) {
            expiry.skip(segment);
            continue;
        }
        let mut bodies = log.bodies(&seqs);
        for body in &mut bodies {
            expiry.decide(log, body);
        }
        // With the protections that were found, so that the next pass can skip the segment.
        log.summarize(&seqs, &bodies);
    }
    expiry.selection
}

/// A walk through the bodies of a log, in ascending order, that selects the expired ones.
struct Expiry<'m> {
    cutoff: Cutoff,
    marked: &'m [Range<u64>],
    check: GuardCheck,
    /// Whether expired bodies wait for an earlier one that expires soon; see [`WAIT_MAX`].
    is_waiting: bool,
    selection: Selection,
}

impl Expiry<'_> {
    /// Whether the headers of a segment must be read, judging by its summary.
    fn may_take_from(&self, segment: &Segment, seqs: &Range<u64>) -> bool {
        let has_expired = segment.oldest_unprotected < self.cutoff.before;
        let has_deletable = segment.oldest_unprotected < Timestamp::MAX || segment.has_missing();
        has_expired || (has_deletable && !ranges::overlapping(self.marked, seqs).is_empty())
    }

    /// Keeps all bodies of a segment.
    fn skip(&mut self, segment: &Segment) {
        if let Some(last) = &segment.last_body {
            self.selection.keep(last.info.seq);
            self.is_waiting = self.cutoff.is_worth_waiting_for(last);
        }
    }

    /// Whether all bodies that must go together with this one have expired or are marked.
    fn is_numbering_due(&self, log: &mut LogSurvey<'_>, body: &Body) -> bool {
        if self.check == GuardCheck::KnownOnly || body.is_protected {
            return true;
        }
        if log.is_archived_metrics(body) {
            // Its numbering cannot be looked up here, so it waits until even the longest one would have expired.
            return body.info.sealed.plus(NUMBERING_TIME_MAX) < self.cutoff.before
                || ranges::containing(self.marked, body.info.seq).is_some();
        }
        let Some(numbering) = log.numbering(body) else { return true };
        // Marks grow from the front, so the last body stands for all.
        numbering.aged_from < self.cutoff.before || ranges::containing(self.marked, numbering.whole.seq).is_some()
    }

    /// Takes or keeps the next body.
    fn decide(&mut self, log: &mut LogSurvey<'_>, body: &mut Body) {
        let is_marked = ranges::containing(self.marked, body.info.seq).is_some();
        let has_expired = body.info.aged_from() < self.cutoff.before;
        let is_due = (is_marked || (has_expired && !self.is_waiting)) && self.is_numbering_due(log, body);

        if is_marked && body.presence == Presence::Missing {
            // Its author no longer has it, and giving up on it destroys nothing.
            body.is_protected = false;
        } else if is_due && self.check == GuardCheck::Full {
            // This may read the body, so it is done only for one that would otherwise go.
            log.check_guards(body);
        }
        if is_due && !body.is_protected {
            self.selection.take(body);
            return;
        }

        self.selection.keep(body.info.seq);
        // An expired body that stays neither begins nor ends a wait.
        if !has_expired {
            self.is_waiting = self.cutoff.is_worth_waiting_for(body);
        }
    }
}

/// Walks through the bodies of a log that may be deleted for their size, in ascending order.
pub(crate) struct Eviction<'s, 'a> {
    log: &'s mut LogSurvey<'a>,
    /// Seqs that are deleted anyway.
    expired: &'s [Range<u64>],
    /// Bodies from this seq on must stay.
    until: u64,
    segments: VecDeque<Range<u64>>,
    /// The segment being read, and the position of its next body.
    current: Range<u64>,
    bodies: Vec<Body>,
    next: usize,
    pub(crate) selection: Selection,
}

impl<'s, 'a> Eviction<'s, 'a> {
    pub(crate) fn new(log: &'s mut LogSurvey<'a>, expired: &'s [Range<u64>], until: u64) -> Eviction<'s, 'a> {
        let segments = log.segments(until).collect();
        let selection = Selection::default();
        Eviction { log, expired, until, segments, current: 0..0, bodies: Vec::new(), next: 0, selection }
    }

    /// Moves to the next body that is not known to be protected, and returns its age.
    fn peek(&mut self) -> Option<Timestamp> {
        loop {
            let Some(body) = self.bodies.get(self.next) else {
                self.next_segment()?;
                continue;
            };
            let seq = body.info.seq;
            if seq >= self.until {
                return None;
            }
            let is_gone = body.presence == Presence::Dropped || ranges::containing(self.expired, seq).is_some();
            if is_gone {
                // A selected range may span it.
                self.next += 1;
            } else if body.is_protected {
                self.selection.keep(seq);
                self.next += 1;
            } else {
                return Some(body.info.aged_from());
            }
        }
    }

    fn next_segment(&mut self) -> Option<()> {
        self.finish_segment();
        self.current = self.segments.pop_front()?;
        let segment = self.log.summary(&self.current);
        if segment.has_evictable {
            self.bodies = self.log.bodies(&self.current);
        } else if let Some(seq) = segment.last_kept {
            self.selection.keep(seq);
        }
        Some(())
    }

    fn finish_segment(&mut self) {
        let bodies = std::mem::take(&mut self.bodies);
        self.next = 0;
        if !bodies.is_empty() {
            self.log.summarize(&self.current, &bodies);
        }
    }

    /// Selects the body that [`Eviction::peek`] found, with the rest of its numbering. Returns the bytes freed.
    fn take(&mut self) -> u64 {
        let body = self.bodies[self.next];
        let last = self.log.numbering(&body).map_or(body.info.seq, |numbering| numbering.whole.seq);
        if last >= self.until {
            self.until = body.info.seq;
            return 0;
        }
        let mut freed = self.take_body();
        while last > body.info.seq && self.peek().is_some() && self.bodies[self.next].info.seq <= last {
            freed += self.take_body();
        }
        freed
    }

    /// Selects the body that [`Eviction::peek`] found, unless it is protected. Returns the bytes freed.
    fn take_body(&mut self) -> u64 {
        let body = &mut self.bodies[self.next];
        self.log.check_guards(body);
        if body.is_protected {
            // The next `peek` passes it.
            return 0;
        }
        self.next += 1;
        self.selection.take(body);
        body.stored().bytes
    }
}

/// Selects the oldest unprotected bodies of these logs until `excess` bytes are freed. Returns the bytes freed.
pub(crate) fn evict_oldest(logs: &mut [Eviction<'_, '_>], excess: u64, is_stopping: &dyn Fn() -> bool) -> u64 {
    let mut freed = 0;
    while freed < excess && !is_stopping() {
        let candidates = logs.iter_mut().filter_map(|log| Some((log.peek()?, log)));
        let Some((_, oldest)) = candidates.min_by_key(|(aged_from, _)| *aged_from) else { break };
        freed += oldest.take();
    }
    logs.iter_mut().for_each(|log| log.finish_segment());
    freed
}

#[cfg(test)]
mod tests;
