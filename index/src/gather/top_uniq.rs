//! The `top` and `uniq` pipes: count the distinct combinations of values of some fields.

use std::cmp::Reverse;
use std::sync::Arc;

use vigil_query::common::column_name;
use vigil_query::{Function, GroupKey, Stat, StatFunction, Stats, TimeRange, Top, Uniq};

use crate::gather::Source;
use crate::groups::Groups;
use crate::{OwnedValue, Row};

/// Counts per combination of values.
#[derive(Clone, Debug)]
pub(crate) struct Ranked {
    groups: Groups,
    limit: usize,
    /// Whether to sort by count, descending, instead of by value.
    by_hits: bool,
    /// Whether the count is shown.
    shows_hits: bool,
    /// Whether to count rows in which all of the fields are missing or empty.
    takes_empty: bool,
    names: Vec<Arc<str>>,
}

impl Ranked {
    /// Creates the aggregator for `top`. A missing value counts as a value.
    pub(crate) fn top(top: &Top, time: &TimeRange) -> Ranked {
        Ranked {
            limit: usize::try_from(top.limit).unwrap_or(usize::MAX),
            by_hits: true,
            shows_hits: true,
            takes_empty: true,
            ..Ranked::of(&top.by, &top.hits, time)
        }
    }

    /// Creates the aggregator for `uniq`, which skips rows whose fields are all missing or empty. Results are sorted by
    /// value, or by descending count if counts are shown.
    pub(crate) fn uniq(uniq: &Uniq, time: &TimeRange) -> Ranked {
        Ranked {
            limit: uniq.limit.map_or(usize::MAX, |limit| usize::try_from(limit).unwrap_or(usize::MAX)),
            by_hits: uniq.hits.is_some(),
            shows_hits: uniq.hits.is_some(),
            ..Ranked::of(&uniq.by, uniq.hits.as_deref().unwrap_or("hits"), time)
        }
    }

    fn of(by: &[String], hits: &str, time: &TimeRange) -> Ranked {
        let count = Stat { function: StatFunction::of(Function::Count, []), only_if: None, name: hits.to_owned() };
        let stats = Stats { functions: vec![count], by: by.iter().map(GroupKey::plain).collect() };
        Ranked {
            groups: Groups::new(&stats, time),
            limit: usize::MAX,
            by_hits: false,
            shows_hits: false,
            takes_empty: false,
            names: by.iter().map(|name| column_name(name)).chain([hits]).map(Arc::from).collect(),
        }
    }

    #[inline]
    pub(crate) fn add(&mut self, row: &dyn Source) {
        let is_there = |key: &GroupKey| row.cell(&key.field).is_some_and(|cell| !cell.is_empty());
        if self.takes_empty || self.groups.by().iter().any(is_there) {
            self.groups.add(row);
        }
    }

    /// Returns the underlying groups, whose only task (index 0) counts rows, and whether rows with all fields missing
    /// or empty must be skipped, as in [`Ranked::add`].
    pub(crate) fn groups(&mut self) -> (&mut Groups, bool) {
        (&mut self.groups, !self.takes_empty)
    }

    /// See [`Groups::held`].
    pub(crate) fn held(&self) -> usize {
        self.groups.held()
    }

    pub(crate) fn merge(&mut self, other: Ranked) {
        self.groups.merge(other.groups);
    }

    pub(crate) fn into_rows(self) -> (Vec<Row>, Option<String>) {
        let (mut table, reason) = self.groups.into_table();
        if !self.takes_empty && self.names.len() == 1 {
            // Without fields there are no distinct values.
            table.clear();
        }
        if self.by_hits {
            table.sort_by_key(|values| Reverse(count_of(values)));
        }
        table.truncate(self.limit);
        let shown = self.names.len() - usize::from(!self.shows_hits);
        let row = |values: Vec<OwnedValue>| Row::new(self.names[..shown].iter().cloned().zip(values));
        (table.into_iter().map(row).collect(), reason)
    }
}

/// Returns the count, which is the last value of a row.
fn count_of(values: &[OwnedValue]) -> i64 {
    match values.last() {
        Some(OwnedValue::Int(count)) => *count,
        _ => unreachable!("a count is a whole number"),
    }
}
