//! Lists the stored bodies of one class of a log, from its floor on, using only their headers.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;

use vigil_crdt::{LogHead, LogStore};
use vigil_model::{BlockRef, Class, LogId, LogNumber};

use super::plan::BodyInfo;

/// Number of seqs read per page.
const PAGE: usize = 256;

/// A paging iterator over bodies.
pub(crate) struct Bodies<'a> {
    store: &'a dyn LogStore,
    log: LogNumber,
    class: Class,
    page: VecDeque<u64>,
    from: u64,
    done: bool,
}

impl<'a> Bodies<'a> {
    /// Iterates over a class of a log, starting at seq `from`.
    pub(crate) fn from(store: &'a dyn LogStore, log: LogNumber, class: Class, from: u64) -> Bodies<'a> {
        Bodies { store, log, class, page: VecDeque::new(), from, done: false }
    }

    fn turn(&mut self) {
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
            Ok(None) | Err(_) => true,
        };
        let seqs = self.from.max(floor(&head, self.class))..u64::MAX;
        arrived(&head, self.class, seqs).filter(may_have_body).take(PAGE).collect()
    }
}

/// Returns a body's metadata from its header; `None` if the header is unreadable or lists no such body.
fn front(store: &dyn LogStore, block: BlockRef, class: Class) -> Option<BodyInfo> {
    let signed = store.header(block).ok()??;
    let body = signed.header.body(class)?;
    Some(BodyInfo {
        seq: block.seq,
        first: body.first,
        last: body.last,
        records: u64::from(body.count),
        bytes: u64::from(body.raw_len),
    })
}

/// The bodies within `seqs` that have arrived, dropped ones included. Only headers are read, so a damaged body counts
/// too.
pub(crate) fn listed(
    store: &dyn LogStore,
    head: &LogHead,
    class: Class,
    seqs: Range<u64>,
) -> impl Iterator<Item = BodyInfo> {
    arrived(head, class, seqs).filter_map(move |seq| front(store, BlockRef { log: head.number, seq }, class))
}

/// The `seqs` of a log at which no body of the class is missing.
fn arrived(head: &LogHead, class: Class, seqs: Range<u64>) -> impl Iterator<Item = u64> {
    let missing = &head.missing[usize::from(class.number())];
    (seqs.start..seqs.end.min(head.seq + 1)).filter(|seq| !missing.iter().any(|gap| gap.contains(seq)))
}

impl Iterator for Bodies<'_> {
    type Item = BodyInfo;

    fn next(&mut self) -> Option<BodyInfo> {
        if self.page.is_empty() && !self.done {
            self.turn();
        }
        let seq = self.page.pop_front()?;
        Some(front(self.store, BlockRef { log: self.log, seq }, self.class).unwrap_or(BodyInfo::unknown(seq)))
    }
}

/// Returns the first seq from which bodies of a class are retained.
pub(crate) fn floor(head: &LogHead, class: Class) -> u64 {
    head.dropped.get(&class).map_or(0, |dropped| dropped.floor)
}

/// Stored bytes for each class of each log, updated incrementally.
#[derive(Default)]
pub(super) struct Totals(BTreeMap<(LogId, Class), Total>);

#[derive(Default)]
struct Total {
    floor: u64,
    until: u64,
    /// The ranges of missing bodies that the count has passed over.
    gaps: Vec<Range<u64>>,
    bytes: u64,
}

impl Total {
    /// Returns those of the `missing` ranges that start within the part already counted.
    fn passed<'a>(&self, missing: &'a [Range<u64>]) -> &'a [Range<u64>] {
        &missing[..missing.partition_point(|gap| gap.start < self.until)]
    }

    /// Returns whether the count must start over: all of it was dropped, or a body within it arrived or was lost.
    fn is_outdated(&self, floor: u64, missing: &[Range<u64>]) -> bool {
        floor >= self.until || self.passed(missing) != self.gaps.as_slice()
    }
}

impl Totals {
    /// Returns the current total for a class of a log.
    pub(super) fn of(&mut self, store: &dyn LogStore, head: &LogHead, class: Class) -> u64 {
        let (floor, missing) = (floor(head, class), &head.missing[usize::from(class.number())]);
        let total = self.0.entry((head.log, class)).or_default();
        if total.is_outdated(floor, missing) {
            *total = Total { floor, until: floor, ..Total::default() };
        }
        let dropped: u64 = listed(store, head, class, total.floor..floor).map(|front| front.bytes).sum();
        (total.floor, total.bytes) = (floor, total.bytes.saturating_sub(dropped));
        for front in Bodies::from(store, head.number, class, total.until.max(floor)).take_while(BodyInfo::is_known) {
            total.until = front.seq + 1;
            total.bytes += front.bytes;
        }
        total.gaps = total.passed(missing).to_vec();
        total.bytes
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bodies_are_recounted_only_after_a_change_in_the_counted_part() {
        let total = Total { floor: 0, until: 20, gaps: vec![3..5, 8..9], bytes: 1 };
        assert!(!total.is_outdated(0, &[3..5, 8..9]));
        assert!(!total.is_outdated(2, &[3..5, 8..9, 20..30]), "newer bodies are counted when they arrive");
        assert!(total.is_outdated(0, &[4..5, 8..9]), "a body arrived");
        assert!(total.is_outdated(0, &[]), "all arrived");
        assert!(total.is_outdated(0, &[3..5, 8..9, 12..13]), "a body was lost");
        assert!(total.is_outdated(20, &[3..5, 8..9]), "all were dropped");
    }
}
