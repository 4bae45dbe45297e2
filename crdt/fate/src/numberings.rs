//! Finds the numberings of metrics in a log.
//!
//! A sample is nothing without the definition of its series, which lies in an earlier body of its numbering. So the
//! bodies of a numbering stay or go together.

use std::ops::Range;
use std::time::Duration;

use vigil_crdt::{LogHead, LogStore};
use vigil_metrics::rows;
use vigil_model::{BlockRef, Class, Timestamp, ranges};

use crate::bodies::{Bodies, BodyInfo};

/// How long after its first record a numbering of series can get another: until the end of the hour, and as long as a
/// write that began by then may take.
pub const NUMBERING_TIME_MAX: Duration = Duration::from_secs(65 * 60);

/// The stored bodies of one numbering.
#[derive(Clone, Debug)]
pub(crate) struct Numbering {
    /// From its start to the start of the next one, or to the end of the log.
    pub(crate) seqs: Range<u64>,
    pub(crate) bodies: Vec<BodyInfo>,
    /// Stands for all bodies: it has the seq and seal time of the last, and the times of all samples.
    pub(crate) whole: BodyInfo,
    /// The latest time from which one of its bodies ages.
    pub(crate) aged_from: Timestamp,
    /// Whether its author may still add samples.
    pub(crate) is_open: bool,
    /// Whether some of its bodies have yet to arrive.
    pub(crate) is_incomplete: bool,
}

/// A stored body, and the seq at which its numbering begins.
#[derive(Clone, Copy)]
struct Probe {
    seq: u64,
    numbering: u64,
}

/// One log, as far as a head describes it.
pub struct Numberings<'a> {
    pub store: &'a dyn LogStore,
    pub head: &'a LogHead,
    pub now: Timestamp,
}

impl Numberings<'_> {
    /// Returns the numbering that a block lies in, if one of its bodies from there on is readable here.
    pub(crate) fn containing(&self, seq: u64) -> Option<Numbering> {
        let probe = self.probe(seq).filter(|probe| probe.numbering <= seq)?;
        let next = self.next_numbering(probe);
        let seqs = probe.numbering..next.unwrap_or(self.head.seq + 1);
        let stored = Bodies::from(self.store, self.head.number, Class::Metrics, seqs.start);
        let listed = stored.take_while(|body| body.seq < seqs.end);
        let bodies: Vec<BodyInfo> =
            listed.filter_map(|body| BodyInfo::read(self.store, self.head, Class::Metrics, body.seq)).collect();
        let whole = bodies.iter().copied().reduce(|earlier, body| BodyInfo {
            first: earlier.first.min(body.first),
            last: earlier.last.max(body.last),
            ..body
        })?;
        Some(Numbering {
            aged_from: bodies.iter().map(BodyInfo::aged_from).max()?,
            is_open: next.is_none() && self.may_grow(whole.sealed),
            is_incomplete: ranges::touches(&self.head.missing[usize::from(Class::Metrics.number())], &seqs),
            whole: BodyInfo { last: rows::last_sample_time(whole.last), ..whole },
            seqs,
            bodies,
        })
    }

    /// Returns the seq after the numbering that a block lies in.
    pub fn end_of(&self, seq: u64) -> Option<u64> {
        self.containing(seq).map(|numbering| numbering.seqs.end)
    }

    /// Returns the highest seq up to `until` before which bodies can go without leaving a sample undefined.
    pub fn boundary_before(&self, until: u64) -> u64 {
        if let Some(probe) = self.probe(until) {
            return until.min(probe.numbering);
        }
        let listed = |seq: &u64| BodyInfo::read(self.store, self.head, Class::Metrics, *seq).is_some();
        let last = (0..until.min(self.head.seq + 1)).rev().find(listed).and_then(|seq| self.containing(seq));
        last.filter(|last| last.is_open).map_or(until, |last| last.seqs.start)
    }

    /// Returns the first body from `from` on that tells its numbering. Erased and damaged ones do not.
    fn probe(&self, mut from: u64) -> Option<Probe> {
        let log = self.head.number;
        loop {
            let seq = *self.store.sequences(log, Class::Metrics, from, 1).ok()?.first()?;
            let body = self.store.body(BlockRef { log, seq }, Class::Metrics).ok().flatten();
            if let Some(numbering) = body.and_then(|(_, records)| rows::numbering_of_body(&records)) {
                return Some(Probe { seq, numbering: numbering.min(seq) });
            }
            from = seq + 1;
        }
    }

    /// Returns where the next numbering begins. Numberings never overlap, so a binary search finds it.
    fn next_numbering(&self, within: Probe) -> Option<u64> {
        let mut next = None;
        let mut unknown = within.seq + 1..self.head.seq + 1;
        while !unknown.is_empty() {
            let middle = unknown.start.midpoint(unknown.end);
            match self.probe(middle) {
                Some(probe) if probe.numbering <= within.numbering => unknown.start = probe.seq + 1,
                Some(probe) => {
                    next = Some(probe.numbering.max(unknown.start));
                    unknown.end = middle.min(probe.numbering);
                }
                None => unknown.end = middle,
            }
        }
        next
    }

    /// Whether the last numbering of the log may get more bodies, given when the last one was sealed.
    fn may_grow(&self, sealed: Timestamp) -> bool {
        let log = self.head.log;
        let continues = |other: &LogHead| {
            other.log.node == log.node && other.previous_epoch.as_ref().is_some_and(|it| it.epoch == log.epoch)
        };
        self.now < sealed.plus(NUMBERING_TIME_MAX) && !self.store.log_heads().iter().any(continues)
    }
}
