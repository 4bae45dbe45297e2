//! Decides when each stored filter is searched for late events, and over which event times.
//!
//! A search only reads the time range of events that arrived since the last one, so its cost does not grow with the
//! store. Every hit writes permanent control records on all members, so matching events that keep arriving are erased
//! in growing batches.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use vigil_crdt::LogStore;
use vigil_model::{Class, RequestId, Timestamp};
use vigil_query::TimeRange;

use crate::base::clock::Instant;
use crate::base::follower::LogFollower;
use crate::base::headers::spans;

/// The pause after a hit is the time for which events have kept arriving, divided by this.
const PAUSE_DIVISOR: u32 = 4;
const PAUSE_MAX: Duration = Duration::from_secs(60 * 60);
/// After this long without a hit, the pause is reset to zero.
const QUIET: Duration = Duration::from_secs(2 * 60 * 60);

/// For how long incomplete searches keep events from leaving the disk.
const RELEASE_AFTER: Duration = Duration::from_secs(24 * 60 * 60);

/// The outcome of a search.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Search {
    Empty,
    Found,
    /// The time range is searched again, with the same growing pauses.
    Incomplete,
}

#[derive(Default)]
pub(super) struct Schedule {
    /// The last local sequence number accounted for.
    seen: u64,
    filters: BTreeMap<RequestId, Filter>,
}

struct Filter {
    unsearched: Option<TimeRange>,
    /// The last local sequence number that a search has covered.
    searched_up_to: u64,
    hits: Option<Hits>,
    /// When the first of the searches ended that have all been incomplete since.
    incomplete_since: Option<Instant>,
}

/// A series of searches that found events or were incomplete.
#[derive(Clone, Copy)]
struct Hits {
    first: Instant,
    last: Instant,
}

impl Hits {
    fn next_search_at(self) -> Instant {
        let pause = (self.last - self.first) / PAUSE_DIVISOR;
        self.last + pause.min(PAUSE_MAX)
    }
}

impl Schedule {
    /// Tracks these filters from now on; a new one first searches all times. Returns the local sequence numbers whose
    /// event times [`Schedule::arrived`] needs.
    pub(super) fn advance(&mut self, durable: u64, kept: impl Iterator<Item = RequestId>) -> Range<u64> {
        let mut known = std::mem::take(&mut self.filters);
        let after = if known.is_empty() { durable } else { self.seen };
        let new = || Filter { unsearched: Some(TimeRange::ALL), searched_up_to: 0, hits: None, incomplete_since: None };
        self.filters = kept.map(|id| (id, known.remove(&id).unwrap_or_else(new))).collect();
        let up_to_date = self.filters.values_mut().filter(|filter| filter.unsearched.is_none());
        up_to_date.for_each(|filter| filter.searched_up_to = self.seen);
        self.seen = durable;
        after + 1..durable + 1
    }

    pub(super) fn is_empty(&self) -> bool {
        self.filters.is_empty()
    }

    /// Returns the local sequence number up to which all filters have been searched.
    pub(super) fn searched_up_to(&self) -> u64 {
        let of_filter = |filter: &Filter| if filter.unsearched.is_some() { filter.searched_up_to } else { self.seen };
        self.filters.values().map(of_filter).min().unwrap_or(u64::MAX)
    }

    pub(super) fn arrived(&mut self, times: Option<TimeRange>) {
        for filter in self.filters.values_mut() {
            filter.unsearched = filter.unsearched.into_iter().chain(times).reduce(union);
        }
    }

    pub(super) fn unsearched(&self, request: &RequestId) -> Option<TimeRange> {
        self.filters.get(request)?.unsearched
    }

    /// Returns the event times to search now, if any.
    pub(super) fn due(&self, request: &RequestId, now: Instant) -> Option<TimeRange> {
        let filter = self.filters.get(request)?;
        if filter.hits.is_some_and(|hits| now < hits.next_search_at()) {
            return None;
        }
        filter.unsearched
    }

    pub(super) fn searched(&mut self, request: &RequestId, search: Search, now: Instant) {
        let Some(filter) = self.filters.get_mut(request) else { return };
        filter.incomplete_since = (search == Search::Incomplete).then(|| filter.incomplete_since.unwrap_or(now));
        // A search may stay incomplete until the window ends, and must not fill the disk meanwhile.
        let is_given_up = filter.incomplete_since.is_some_and(|since| now - since > RELEASE_AFTER);
        if search != Search::Incomplete || is_given_up {
            filter.searched_up_to = self.seen;
        }
        if search != Search::Incomplete {
            filter.unsearched = None;
        }
        if search != Search::Empty {
            let first = match filter.hits {
                Some(hits) if now - hits.last < QUIET => hits.first,
                _ => now,
            };
            filter.hits = Some(Hits { first, last: now });
        }
    }
}

/// Returns a range that covers all event times of these local sequence numbers; all times if the log is unreadable.
pub(super) fn event_times(store: &dyn LogStore, local_seqs: Range<u64>) -> Option<TimeRange> {
    let mut times = None;
    let mut follower = LogFollower::after(local_seqs.start - 1);
    loop {
        let entries = match follower.next_blocks(store, local_seqs.end - 1) {
            Ok(Some(entries)) => entries,
            Ok(None) => return times,
            Err(_) => return Some(TimeRange::ALL),
        };
        let bodies = entries.iter().flat_map(|entry| spans(store, entry)).filter(|body| body.class != Class::Control);
        let ranges = bodies.map(|body| TimeRange { from: body.first, to: Timestamp(body.last.0.saturating_add(1)) });
        times = ranges.chain(times).reduce(union);
    }
}

fn union(a: TimeRange, b: TimeRange) -> TimeRange {
    TimeRange { from: a.from.min(b.from), to: a.to.max(b.to) }
}

#[cfg(test)]
mod tests {
    use super::*;

    const REQUEST: RequestId = RequestId([7; 16]);

    fn times(from: u64, to: u64) -> TimeRange {
        TimeRange { from: Timestamp(from as i64), to: Timestamp(to as i64) }
    }

    #[test]
    fn events_are_released_unsearched_only_after_a_day_of_incomplete_searches() {
        let mut schedule = Schedule::default();
        let start = Instant::now();
        schedule.advance(9, [REQUEST].into_iter());
        schedule.searched(&REQUEST, Search::Found, start);
        schedule.advance(12, [REQUEST].into_iter());
        schedule.arrived(Some(times(0, 1)));
        for (hours, released) in [(48, 9), (72, 9), (73, 12)] {
            schedule.searched(&REQUEST, Search::Incomplete, start + Duration::from_hours(hours));
            assert_eq!(schedule.searched_up_to(), released, "after {hours} hours");
        }
    }

    #[test]
    fn a_steady_stream_is_erased_in_few_batches_that_leave_nothing_out() {
        let mut schedule = Schedule::default();
        let start = Instant::now();
        assert!(schedule.advance(9, [REQUEST].into_iter()).is_empty());
        schedule.searched(&REQUEST, Search::Incomplete, start);
        assert_eq!(schedule.due(&REQUEST, start), Some(TimeRange::ALL));
        schedule.searched(&REQUEST, Search::Empty, start);
        assert_eq!(schedule.due(&REQUEST, start), None, "nothing arrived");
        assert_eq!(schedule.advance(12, [REQUEST].into_iter()), 10..13);
        schedule.arrived(Some(times(0, 1)));
        assert_eq!(schedule.searched_up_to(), 9);

        let mut batches = 0;
        let mut covered = 0;
        for second in (0..86_400).step_by(5) {
            let now = start + Duration::from_secs(second);
            schedule.arrived(Some(times(second, second + 5)));
            if let Some(due) = schedule.due(&REQUEST, now) {
                assert_eq!(due, times(covered, second + 5));
                assert!(second - covered <= PAUSE_MAX.as_secs());
                schedule.searched(&REQUEST, Search::Found, now);
                batches += 1;
                covered = second + 5;
            }
        }
        assert!((24..70).contains(&batches), "{batches} requests in a day");
    }
}
