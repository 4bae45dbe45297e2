//! Summarizes the bodies of each log in segments, so that a retention pass reads only the headers that matter.
//!
//! Expired bodies may lie anywhere in a log, after a held event or one that is dated ahead. Reading all headers, and the
//! bodies that a guard protects, in every pass would cost more the more a node stores.

use std::collections::BTreeMap;
use std::ops::Range;

use vigil_crdt::{LogHead, LogStore};
use vigil_model::ranges::{self, Ranges};
use vigil_model::{BlockRef, Class, LogId, Timestamp};

use super::guards::{Guards, Protection};
use crate::bodies::BodyInfo;
use crate::numberings::{Numbering, Numberings};

/// Number of blocks in a segment.
const SEGMENT_BLOCKS: u64 = 256;

/// The summaries of all logs. They stay valid while the guards do not change.
#[derive(Default)]
pub struct Survey {
    guards_version: String,
    logs: BTreeMap<(LogId, Class), Segments>,
}

/// The summaries of one class of a log, by the first seq of their segment.
#[derive(Default)]
pub(crate) struct Segments(BTreeMap<u64, Segment>);

/// A summary of the bodies in consecutive blocks.
#[derive(Clone)]
pub(crate) struct Segment {
    seqs: Range<u64>,
    holdings: Holdings,
    /// Totals of the stored bodies.
    pub(crate) stored: Amount,
    /// The earliest event time in a stored body.
    pub(crate) first: Timestamp,
    /// The lowest [`BodyInfo::aged_from`] among the bodies that are not known to be protected.
    pub(crate) oldest_unprotected: Timestamp,
    /// Whether a body is neither dropped nor known to be protected.
    pub(crate) has_evictable: bool,
    pub(crate) last_body: Option<Body>,
    /// The seq of the last body that is not dropped.
    pub(crate) last_kept: Option<u64>,
    /// The bodies that were found protected, by seq.
    protected: BTreeMap<u64, Protection>,
}

/// Which of the seqs in a segment are in each state. Their numbers would not do: one body may arrive while another is found missing.
#[derive(Clone, PartialEq, Eq)]
struct Holdings {
    finished: Ranges,
    dropped: Ranges,
    missing: Ranges,
}

/// What a survey of one of this node's own logs needs in order to announce the expiry of bodies that are dropped already.
pub(crate) struct OwnLog<'a> {
    /// The seqs that have expired on all nodes.
    pub(crate) expired: &'a [Range<u64>],
    /// The seqs that are in cold storage.
    pub(crate) archived: Ranges,
}

/// A number of records and their uncompressed size.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Amount {
    pub records: u64,
    pub bytes: u64,
}

/// A body that retention may still have to deal with.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Body {
    pub(crate) info: BodyInfo,
    pub(crate) presence: Presence,
    /// Whether it is known to be protected.
    pub(crate) is_protected: bool,
}

/// Whether a body is on this disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Presence {
    Stored,
    /// It has not arrived.
    Missing,
    /// It was deleted here, but is of this node's own log and has yet to expire on the other nodes.
    Dropped,
}

/// One class of one log during a pass.
pub(crate) struct LogSurvey<'a> {
    pub(crate) store: &'a dyn LogStore,
    guards: &'a Guards,
    pub(crate) head: &'a LogHead,
    pub(crate) class: Class,
    dropped: Ranges,
    archived: Ranges,
    /// The seqs that need no more attention.
    finished: Ranges,
    segments: Segments,
    /// The numbering of metrics that was looked up last.
    numbering: Option<Numbering>,
    /// The start of the numbering whose guards were checked last, and their verdict.
    checked_numbering: Option<(u64, Option<Protection>)>,
}

impl Segment {
    pub(crate) fn has_missing(&self) -> bool {
        !self.holdings.missing.is_empty()
    }

    /// Forgets the protections that must be checked again, given the present `holdings`. Returns whether there were any.
    fn drop_outdated_protections(&mut self, holdings: &Holdings, now: Timestamp) -> bool {
        // A body that has arrived may turn out not to match the guard that protected it while it was missing.
        let has_same_missing = self.holdings.missing == holdings.missing;
        let before = self.protected.len();
        self.protected.retain(|_, protection| protection.until > now && (protection.was_read || has_same_missing));
        self.protected.len() < before
    }
}

impl Amount {
    pub(crate) fn add(&mut self, other: Amount) {
        self.records += other.records;
        self.bytes += other.bytes;
    }
}

impl Body {
    /// Returns what deleting it frees.
    pub(crate) fn stored(&self) -> Amount {
        match self.presence {
            Presence::Stored => Amount { records: self.info.records, bytes: self.info.bytes },
            Presence::Missing | Presence::Dropped => Amount::default(),
        }
    }
}

impl Survey {
    /// Starts surveying a class of a log. `own` is for this node's own logs under an age rule.
    pub(crate) fn open<'a>(
        &mut self,
        store: &'a dyn LogStore,
        guards: &'a Guards,
        head: &'a LogHead,
        class: Class,
        own: Option<OwnLog<'_>>,
    ) -> LogSurvey<'a> {
        if self.guards_version != guards.version() {
            *self = Survey { guards_version: guards.version().to_owned(), logs: BTreeMap::new() };
        }
        let dropped = head.dropped_seqs(class);
        // A dropped body of an own log still needs attention until its expiry is marked for the other nodes.
        let unmarked = own.as_ref().map(|own| ranges::subtract(&dropped, own.expired)).unwrap_or_default();
        let finished = ranges::union(&ranges::subtract(&dropped, &unmarked), &store.pruned(head.number).waived());
        let segments = self.logs.remove(&(head.log, class)).unwrap_or_default();
        let archived = own.map(|own| own.archived).unwrap_or_default();
        LogSurvey {
            store,
            guards,
            head,
            class,
            dropped,
            archived,
            finished,
            segments,
            numbering: None,
            checked_numbering: None,
        }
    }

    /// Keeps what was learned about a log for the next pass.
    pub(crate) fn close(&mut self, mut log: LogSurvey<'_>) {
        log.segments.0.retain(|start, _| next_segment(&log.finished, *start) == *start);
        if !log.segments.0.is_empty() {
            self.logs.insert((log.head.log, log.class), log.segments);
        }
    }
}

/// Returns the start of the first segment from `start` on that is not `finished` throughout.
fn next_segment(finished: &[Range<u64>], start: u64) -> u64 {
    let first = ranges::containing(finished, start).map_or(start, |range| range.end);
    first - first % SEGMENT_BLOCKS
}

impl LogSurvey<'_> {
    /// Returns the seqs of each segment that begins below `until` and may have bodies.
    pub(crate) fn segments(&self, until: u64) -> impl Iterator<Item = Range<u64>> + use<> {
        let end = self.head.seq + 1;
        let finished = self.finished.clone();
        let first = next_segment(&finished, 0);
        let starts =
            std::iter::successors(Some(first), move |start| Some(next_segment(&finished, start + SEGMENT_BLOCKS)));
        let starts = starts.take_while(move |start| *start < end.min(until));
        starts.map(move |start| start..end.min(start + SEGMENT_BLOCKS))
    }

    /// Returns the totals of all stored bodies, and their earliest event time.
    pub(crate) fn total(&mut self) -> (Amount, Timestamp) {
        let mut total = Amount::default();
        let mut first = Timestamp::MAX;
        for seqs in self.segments(u64::MAX) {
            let segment = self.summary(&seqs);
            total.add(segment.stored);
            first = first.min(segment.first);
        }
        (total, first)
    }

    /// Returns the summary of a segment, which is made anew if its bodies have changed.
    pub(crate) fn summary(&mut self, seqs: &Range<u64>) -> &Segment {
        let holdings = self.holdings(seqs);
        let now = self.guards.now();
        let is_current = match self.segments.0.get_mut(&seqs.start) {
            Some(segment) => {
                let lost_protection = segment.drop_outdated_protections(&holdings, now);
                !lost_protection && segment.seqs == *seqs && segment.holdings == holdings
            }
            None => false,
        };
        if !is_current {
            let bodies = self.bodies(seqs);
            self.summarize(seqs, &bodies);
        }
        &self.segments.0[&seqs.start]
    }

    fn holdings(&self, seqs: &Range<u64>) -> Holdings {
        let within = |all: &[Range<u64>]| ranges::clip(ranges::overlapping(all, seqs), seqs.clone());
        Holdings { finished: within(&self.finished), dropped: within(&self.dropped), missing: within(self.missing()) }
    }

    fn missing(&self) -> &[Range<u64>] {
        &self.head.missing[usize::from(self.class.number())]
    }

    /// Reads the bodies of a segment from their headers.
    pub(crate) fn bodies(&self, seqs: &Range<u64>) -> Vec<Body> {
        let protected = self.segments.0.get(&seqs.start).map(|segment| &segment.protected);
        let unfinished = ranges::subtract(std::slice::from_ref(seqs), &self.finished);
        let body = |seq: u64| {
            let info = BodyInfo::read(self.store, self.head, self.class, seq)?;
            let is_protected = protected.is_some_and(|protected| protected.contains_key(&seq));
            Some(Body { info, presence: self.presence(seq), is_protected })
        };
        unfinished.into_iter().flatten().filter_map(body).collect()
    }

    fn presence(&self, seq: u64) -> Presence {
        if ranges::containing(&self.dropped, seq).is_some() {
            Presence::Dropped
        } else if ranges::containing(self.missing(), seq).is_some() {
            Presence::Missing
        } else {
            Presence::Stored
        }
    }

    /// Records the summary of a segment with these bodies.
    pub(crate) fn summarize(&mut self, seqs: &Range<u64>, bodies: &[Body]) {
        let mut protected = self.segments.0.remove(&seqs.start).map(|old| old.protected).unwrap_or_default();
        protected.retain(|seq, _| ranges::containing(&self.finished, *seq).is_none());
        let stored = || bodies.iter().filter(|body| body.presence == Presence::Stored);
        let kept = || bodies.iter().filter(|body| body.presence != Presence::Dropped);
        let unprotected = bodies.iter().filter(|body| !body.is_protected);
        let mut total = Amount::default();
        stored().for_each(|body| total.add(body.stored()));
        let segment = Segment {
            seqs: seqs.clone(),
            holdings: self.holdings(seqs),
            stored: total,
            first: stored().map(|body| body.info.first).min().unwrap_or(Timestamp::MAX),
            oldest_unprotected: unprotected.map(|body| body.info.aged_from()).min().unwrap_or(Timestamp::MAX),
            has_evictable: kept().any(|body| !body.is_protected),
            last_body: bodies.last().copied(),
            last_kept: kept().next_back().map(|body| body.info.seq),
            protected,
        };
        self.segments.0.insert(seqs.start, segment);
    }

    /// Checks whether a guard protects a body of a summarized segment, and remembers it if so.
    pub(crate) fn check_guards(&mut self, body: &mut Body) {
        if body.is_protected {
            return;
        }
        let seq = body.info.seq;
        let protection = match body.presence {
            Presence::Stored => self.protection_of_stored(body),
            // The keep rules spared it then, but a hold may have been placed since.
            Presence::Dropped if self.was_checked_when_dropped(seq) => self.guards.may_hold(self.class, &body.info),
            // It may have the definitions for samples of any time.
            Presence::Dropped if self.class == Class::Metrics => {
                let of_any_time = BodyInfo { first: Timestamp::MIN, last: Timestamp::MAX, ..body.info };
                self.guards
                    .may_protect(self.class, &of_any_time)
                    .map(|found| Protection { first: body.info.first, ..found })
            }
            Presence::Missing | Presence::Dropped => self.guards.may_protect(self.class, &body.info),
        };
        let Some(protection) = protection else { return };
        body.is_protected = true;
        tracing::trace!(log = %self.head.log, class = %self.class, seq, "a hold or a keep rule protects a due body");
        if let Some(segment) = self.segments.0.get_mut(&(seq - seq % SEGMENT_BLOCKS)) {
            segment.protected.insert(seq, protection);
        }
    }

    fn protection_of_stored(&mut self, body: &Body) -> Option<Protection> {
        let block = BlockRef { log: self.head.number, seq: body.info.seq };
        let Some(start) = self.numbering(body).map(|numbering| numbering.seqs.start) else {
            return self.guards.protecting(self.store, block, self.class, &body.info);
        };
        if self.checked_numbering.as_ref().is_none_or(|(checked, _)| *checked != start) {
            let protection = self.guards.protecting_numbering(self.store, block.log, self.numbering.as_ref()?);
            self.checked_numbering = Some((start, protection));
        }
        self.checked_numbering.as_ref()?.1.clone()
    }

    /// Returns the numbering with which a body of metrics stays or goes.
    pub(crate) fn numbering(&mut self, body: &Body) -> Option<&Numbering> {
        if self.class != Class::Metrics || body.presence != Presence::Stored {
            return None;
        }
        let seq = body.info.seq;
        if self.numbering.as_ref().is_none_or(|known| !known.seqs.contains(&seq)) {
            self.numbering = Numberings { store: self.store, head: self.head, now: self.guards.now() }.containing(seq);
        }
        self.numbering.as_ref()
    }

    /// Whether a body has metrics of this node that are only in cold storage.
    pub(crate) fn is_archived_metrics(&self, body: &Body) -> bool {
        let is_archived = ranges::containing(&self.archived, body.info.seq).is_some();
        self.class == Class::Metrics && body.presence == Presence::Dropped && is_archived
    }

    /// Edge nodes and cold storage drop the front of a log without consulting the guards.
    fn was_checked_when_dropped(&self, seq: u64) -> bool {
        let dropped = self.head.dropped.get(&self.class);
        let went_early = dropped.is_some_and(|dropped| (dropped.retired..dropped.floor).contains(&seq));
        !went_early && ranges::containing(&self.archived, seq).is_none()
    }

    /// Returns the protections of the bodies that were due for deletion.
    pub(crate) fn protections(&self) -> impl Iterator<Item = &Protection> {
        self.segments.0.values().flat_map(|segment| segment.protected.values())
    }
}
