//! Lists the stored bodies of one class of a log, from its floor on, using only their headers.

use std::collections::VecDeque;
use std::ops::Range;

use vigil_crdt::{LogHead, LogStore};
use vigil_model::{BlockRef, Class, Header, LogNumber, Timestamp, ranges};

/// Number of seqs read per page.
const PAGE: usize = 256;

/// Metadata of one body, from its block header.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BodyInfo {
    pub seq: u64,
    /// The earliest event time in the body.
    pub first: Timestamp,
    /// The latest event time in the body.
    pub last: Timestamp,
    /// When its block was sealed.
    pub sealed: Timestamp,
    /// Number of records.
    pub records: u64,
    /// Uncompressed size of the records in bytes.
    pub bytes: u64,
}

impl BodyInfo {
    pub fn of(header: &Header, class: Class) -> Option<BodyInfo> {
        let body = header.body(class)?;
        Some(BodyInfo {
            seq: header.seq,
            first: body.first,
            last: body.last,
            sealed: header.sealed.time(),
            records: u64::from(body.count),
            bytes: u64::from(body.raw_len),
        })
    }

    /// Stands for a body whose header is unreadable or pruned, and that was sealed no later than `sealed`.
    fn unknown(seq: u64, sealed: Timestamp) -> BodyInfo {
        BodyInfo { seq, first: Timestamp::MIN, last: Timestamp::MAX, sealed, records: 0, bytes: 0 }
    }

    /// Reads a body's metadata; `None` if the block has no body of the class. If the header is unreadable, the next
    /// readable one tells how old the block is at least.
    pub fn read(store: &dyn LogStore, head: &LogHead, class: Class, seq: u64) -> Option<BodyInfo> {
        let header = |seq| store.header(BlockRef { log: head.number, seq }).ok().flatten();
        if let Some(signed) = header(seq) {
            return BodyInfo::of(&signed.header, class);
        }
        if let Some(summary) = store.pruned(head.number).containing(seq) {
            let may_have_had_body = head.dropped.get(&class).is_some_and(|dropped| dropped.contains(seq));
            return may_have_had_body.then(|| BodyInfo::unknown(seq, summary.sealed.time()));
        }
        let next = (seq + 1..=head.seq).find_map(header);
        Some(BodyInfo::unknown(seq, next.map_or(head.sealed, |next| next.header.sealed).time()))
    }

    /// Returns the time from which the body ages: that of its newest event, but no later than its arrival. A sender's
    /// clock thus cannot keep events for longer than the rules say.
    pub fn aged_from(&self) -> Timestamp {
        self.last.min(self.sealed)
    }
}

/// Whether a body within `seqs` ages from `time` or later. The latest ones are looked at first.
pub(crate) fn has_body_from(
    store: &dyn LogStore,
    head: &LogHead,
    class: Class,
    seqs: Range<u64>,
    time: Timestamp,
) -> bool {
    let seqs = seqs.start..seqs.end.min(head.seq + 1);
    seqs.rev().filter_map(|seq| BodyInfo::read(store, head, class, seq)).any(|body| body.aged_from() >= time)
}

/// A paging iterator over bodies.
pub struct Bodies<'a> {
    store: &'a dyn LogStore,
    log: LogNumber,
    class: Class,
    page: VecDeque<u64>,
    from: u64,
    done: bool,
}

impl<'a> Bodies<'a> {
    /// Iterates over a class of a log, starting at seq `from`.
    pub fn from(store: &'a dyn LogStore, log: LogNumber, class: Class, from: u64) -> Bodies<'a> {
        Bodies { store, log, class, page: VecDeque::new(), from, done: false }
    }

    fn read_next_page(&mut self) {
        let page = self.store.sequences(self.log, self.class, self.from, PAGE).unwrap_or_else(|_| self.by_headers());
        self.done = page.len() < PAGE;
        self.from = page.last().map_or(self.from, |last| last + 1);
        self.page = page.into();
    }

    /// Lists the next page without the table of bodies, in which damaged bytes stay even after a repair.
    fn by_headers(&self) -> Vec<u64> {
        let Some(head) = self.store.log_heads().into_iter().find(|head| head.number == self.log) else {
            return Vec::new();
        };
        // A block with an unreadable header is listed, so that it is not taken for the end of the log.
        let may_have_body = |seq: &u64| match self.store.header(BlockRef { log: self.log, seq: *seq }) {
            Ok(Some(signed)) => signed.header.body(self.class).is_some(),
            Ok(None) => false,
            Err(_) => true,
        };
        without(self.from..head.seq + 1, &head.absent_seqs(self.class)).filter(may_have_body).take(PAGE).collect()
    }
}

/// The bodies within `seqs` that have arrived, dropped ones included. Only headers are read, so a damaged body counts
/// too.
pub fn listed(store: &dyn LogStore, head: &LogHead, class: Class, seqs: Range<u64>) -> impl Iterator<Item = BodyInfo> {
    let absent = ranges::union(&head.missing[usize::from(class.number())], &store.pruned(head.number).ranges());
    let arrived = without(seqs.start..seqs.end.min(head.seq + 1), &absent);
    arrived.filter_map(move |seq| BodyInfo::of(&store.header(BlockRef { log: head.number, seq }).ok()??.header, class))
}

/// Whether one of these blocks has a body of the class, or neither a readable header nor a waiver.
pub fn may_list_body(store: &dyn LogStore, log: LogNumber, class: Class, seqs: &[Range<u64>]) -> bool {
    let unwaived = ranges::subtract(seqs, &store.pruned(log).waived());
    unwaived.into_iter().flatten().any(|seq| match store.header(BlockRef { log, seq }) {
        Ok(Some(signed)) => signed.header.body(class).is_some(),
        Ok(None) | Err(_) => true,
    })
}

fn without(seqs: Range<u64>, taken: &[Range<u64>]) -> impl Iterator<Item = u64> + use<> {
    ranges::subtract(&[seqs], taken).into_iter().flatten()
}

impl Iterator for Bodies<'_> {
    type Item = BodyInfo;

    fn next(&mut self) -> Option<BodyInfo> {
        if self.page.is_empty() && !self.done {
            self.read_next_page();
        }
        let seq = self.page.pop_front()?;
        let signed = self.store.header(BlockRef { log: self.log, seq }).ok().flatten();
        let info = signed.and_then(|signed| BodyInfo::of(&signed.header, self.class));
        Some(info.unwrap_or(BodyInfo::unknown(seq, Timestamp::MAX)))
    }
}

/// Returns the first seq from which bodies of a class are retained.
pub fn floor(head: &LogHead, class: Class) -> u64 {
    head.dropped.get(&class).map_or(0, |dropped| dropped.floor)
}
