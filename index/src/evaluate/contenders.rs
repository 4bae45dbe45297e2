//! Finds the rows of some columns that can enter a sorted result, so that only their records are rebuilt.

use std::collections::BinaryHeap;

use bumpalo::Bump;
use vigil_columns::ColumnError;
use vigil_model::Timestamp;
use vigil_query::{RowSet, SortKey};

use super::selected::KeyOf;
use super::{Evaluator, Gathered, Partial};
use crate::columns::{ColumnBatch, Projection, all_sort_after, rows_up_to};
use crate::order::{OrderKey, Place, Tie, sort_key_size};
use crate::plan::{Head, ReadingOrder};
use crate::row::is_reserved;
use crate::table::sort_key;
use crate::view::View;

/// What is known of the order of rows before any step has run.
enum Leading<'a> {
    Time { descending: bool },
    Field(&'a str),
    Unknown,
}

impl Evaluator {
    /// Removes the rows that their first sort key alone keeps out of the result, so that the filter need not test them.
    pub(super) fn drop_outranked(
        &self,
        batch: &ColumnBatch<'_>,
        rows: RowSet,
        partial: &Partial,
    ) -> Result<RowSet, ColumnError> {
        let Gathered::Rows(kept) = &partial.gathered else { return Ok(rows) };
        match (self.leading(), kept.last()) {
            (Leading::Time { descending }, last) => {
                let start = self.start.time().unwrap_or(Timestamp::MAX).0;
                let range = match last.map(|last| last.key().time.0) {
                    Some(last) if descending => last..=start,
                    Some(last) => i64::MIN..=last,
                    None => i64::MIN..=start,
                };
                let covers = |(first, last)| range.contains(&first) && range.contains(&last);
                if batch.columns.time_span()?.is_none_or(covers) {
                    return Ok(rows);
                }
                let times = batch.columns.times()?;
                Ok(rows.without(&RowSet::passing_numbers(times, |time| !range.contains(&time))))
            }
            (Leading::Field(name), Some(last)) if all_sort_after(name, &last.place.sorted[0], batch)? => {
                Ok(rows.cleared())
            }
            _ => Ok(rows),
        }
    }

    /// Returns, in ascending order, at least the `selected` rows that can affect the result.
    pub(super) fn contenders(
        &self,
        batch: &ColumnBatch<'_>,
        selected: &RowSet,
        key_of: KeyOf<'_>,
        partial: &mut Partial,
    ) -> Result<Vec<usize>, ColumnError> {
        let (Head::Rows(head), Gathered::Rows(kept)) = (&self.plan.head, &partial.gathered) else {
            return Ok(selected.iter().collect());
        };
        let last = kept.last().map(|last| last.place.clone());
        let mut rows = selected.clone();
        if let Some(start) = self.start.time() {
            let times = batch.columns.times()?;
            rows = rows.filtered(|row| times[row] < start.0 || self.start.admits(&key_of(row)));
        }
        match (self.leading(), &last) {
            (Leading::Time { descending }, _) if self.steps.is_empty() => {
                rows = first_by_time(rows, batch.columns.times()?, self.wanted, descending);
            }
            (Leading::Field(name), Some(last)) => rows.intersect(&rows_up_to(name, &last.sorted[0], batch, &rows)?),
            _ => {}
        }
        let is_decided = rows.is_empty() || self.steps.is_empty() && rows.len() <= self.wanted;
        let Some(inputs) = self.inputs.as_ref().filter(|_| !is_decided && !self.plan.makes_rows()) else {
            return Ok(rows.iter().collect());
        };
        let arena = Bump::new();
        let projection = Projection::read(inputs, batch, &rows, &arena)?;
        let leaders = Leaders { heap: BinaryHeap::new(), wanted: self.wanted, last, bytes: 0 };
        let keys = rows.iter().collect::<Vec<_>>().into_iter().rev().map(|row| (row, key_of(row)));
        Ok(self.rank(&projection, keys, &head.sort, leaders, partial))
    }

    /// Runs the steps on the sort's inputs alone, and returns the leading rows in ascending order.
    fn rank(
        &self,
        projection: &Projection<'_>,
        rows: impl Iterator<Item = (usize, OrderKey)>,
        sort: &[SortKey],
        mut leaders: Leaders,
        partial: &mut Partial,
    ) -> Vec<usize> {
        let mut memory = self.supervisor.reserve(0);
        let mut cells = Vec::new();
        for (row, key) in rows.take_while(|_| !self.supervisor.is_stopped()) {
            let place = |sorted| Place { sorted, tie: Tie::of(key, sort), part: 0 };
            if sort.is_empty() && !leaders.admits(&place(Vec::new())) {
                continue;
            }
            projection.load(row, Some(key.id(self.class)), &mut cells);
            self.steps.run(View::cells(&partial.scratch, &cells), &mut |view| {
                leaders.offer(place(sort_key(sort, &|name| view.get(name))), row);
            });
            memory.set(leaders.bytes);
            partial.scratch.reset();
        }
        let mut rows: Vec<usize> = leaders.heap.into_iter().map(|(_, row)| row).collect();
        rows.sort_unstable();
        rows
    }

    fn leading(&self) -> Leading<'_> {
        let Head::Rows(head) = &self.plan.head else { return Leading::Unknown };
        match (self.order, head.sort.first()) {
            (ReadingOrder::Any, Some(key)) if self.steps.is_empty() && !is_reserved(&key.field) => {
                Leading::Field(&key.field)
            }
            (ReadingOrder::Any, _) => Leading::Unknown,
            (order, _) => Leading::Time { descending: order == ReadingOrder::NewestFirst },
        }
    }
}

/// Returns the first `count` rows by time, and any others with the time of the last of them.
fn first_by_time(rows: RowSet, times: &[i64], count: usize, descending: bool) -> RowSet {
    if rows.len() <= count {
        return rows;
    }
    // The complement reverses the order, and cannot overflow.
    let position = |row: usize| if descending { !times[row] } else { times[row] };
    let mut positions: Vec<i64> = rows.iter().map(position).collect();
    let last = *positions.select_nth_unstable(count.saturating_sub(1)).1;
    rows.filtered(|row| position(row) <= last)
}

/// The first rows of one batch in sort order.
struct Leaders {
    heap: BinaryHeap<(Place, usize)>,
    wanted: usize,
    /// The last place of the result so far, if that is full.
    last: Option<Place>,
    /// Size of the sort keys in the heap.
    bytes: usize,
}

impl Leaders {
    fn admits(&self, place: &Place) -> bool {
        let own_last = self.heap.peek().filter(|_| self.heap.len() >= self.wanted).map(|(place, _)| place);
        own_last.or(self.last.as_ref()).is_none_or(|last| place < last)
    }

    fn offer(&mut self, place: Place, row: usize) {
        if !self.admits(&place) {
            return;
        }
        self.bytes += sort_key_size(&place.sorted);
        self.heap.push((place, row));
        if self.heap.len() > self.wanted
            && let Some((dropped, _)) = self.heap.pop()
        {
            self.bytes -= sort_key_size(&dropped.sorted);
        }
    }
}
