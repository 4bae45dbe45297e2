//! Defines the sort order of rows.

use std::cmp::{Ordering, Reverse};

use serde::{Deserialize, Serialize};
use vigil_model::{Class, EventId, LogId, Timestamp};
use vigil_query::{SortKey, TIME_FIELD};

use crate::Row;
use crate::value::{Cell, Rank};

/// Orders events by time, then by id. The order is the same on every node.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub(crate) struct OrderKey {
    pub(crate) time: Timestamp,
    pub(crate) log: LogId,
    pub(crate) seq: u64,
    pub(crate) offset: u32,
}

impl OrderKey {
    pub(crate) fn id(&self, class: Class) -> EventId {
        EventId { log: self.log, seq: self.seq, class, offset: self.offset }
    }
}

/// One sort value of a row, with its direction. Missing values come last in either direction.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct SortValue {
    pub(crate) rank: Rank,
    pub(crate) descending: bool,
}

impl SortValue {
    #[inline]
    pub(crate) fn of(cell: Option<Cell<'_>>, descending: bool) -> SortValue {
        SortValue { rank: cell.map_or(Rank::Missing, |cell| cell.rank()), descending }
    }
}

impl Ord for SortValue {
    fn cmp(&self, other: &SortValue) -> Ordering {
        let missing = (self.rank == Rank::Missing).cmp(&(other.rank == Rank::Missing));
        let order = self.rank.cmp(&other.rank);
        missing.then(if self.descending { order.reverse() } else { order })
    }
}

impl PartialOrd for SortValue {
    fn partial_cmp(&self, other: &SortValue) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

/// Returns the key that sorts by event time. Events of one time are in write order, in the direction of that key.
pub(crate) fn time_key(keys: &[SortKey]) -> Option<&SortKey> {
    keys.iter().find(|key| key.field == TIME_FIELD)
}

/// Whether events with equal sort values are ordered oldest first.
pub(crate) fn is_oldest_first(keys: &[SortKey]) -> bool {
    time_key(keys).is_some_and(|key| !key.descending)
}

/// Orders events whose sort values are equal. All rows of a query have the same variant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Tie {
    OldestFirst(OrderKey),
    NewestFirst(Reverse<OrderKey>),
}

impl Tie {
    pub(crate) fn of(key: OrderKey, sort: &[SortKey]) -> Tie {
        if is_oldest_first(sort) { Tie::OldestFirst(key) } else { Tie::NewestFirst(Reverse(key)) }
    }
}

/// Sort position of an event's row, smallest first.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Place {
    pub(crate) sorted: Vec<SortValue>,
    pub(crate) tie: Tie,
    /// Index among the rows that the steps produced from this event.
    pub(crate) part: u32,
}

impl Place {
    pub(crate) fn key(&self) -> &OrderKey {
        let (Tie::OldestFirst(key) | Tie::NewestFirst(Reverse(key))) = &self.tie;
        key
    }
}

/// The stored form of a candidate row.
#[derive(Clone, Debug)]
pub(crate) enum Content {
    /// A copy of the record, so that a single row does not pin its body. The steps run again when the row is built.
    Record(Box<[u8]>),
    /// The row itself, if the steps produce several rows from one event.
    Row(Row),
}

/// A row that may end up in the result.
#[derive(Clone, Debug)]
pub(crate) struct Candidate {
    pub(crate) place: Place,
    pub(crate) content: Content,
}

impl Candidate {
    pub(crate) fn key(&self) -> &OrderKey {
        self.place.key()
    }

    /// Approximate memory use in bytes.
    pub(crate) fn size(&self) -> usize {
        match &self.content {
            Content::Record(bytes) => bytes.len(),
            Content::Row(row) => row.size(),
        }
    }

    /// Memory use in bytes besides [`Candidate::size`].
    pub(crate) fn overhead(&self) -> usize {
        size_of::<Candidate>() + sort_key_size(&self.place.sorted)
    }
}

/// Returns the heap bytes of a sort key.
pub(crate) fn sort_key_size(key: &[SortValue]) -> usize {
    key.iter().map(|value| size_of::<SortValue>() + value.rank.size()).sum()
}

impl PartialEq for Candidate {
    fn eq(&self, other: &Candidate) -> bool {
        self.place == other.place
    }
}

impl Eq for Candidate {}

impl Ord for Candidate {
    fn cmp(&self, other: &Candidate) -> Ordering {
        self.place.cmp(&other.place)
    }
}

impl PartialOrd for Candidate {
    fn partial_cmp(&self, other: &Candidate) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}
