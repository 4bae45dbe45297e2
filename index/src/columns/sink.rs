//! Feeds groups of rows to an aggregator. Rows that are equal in all queried fields are added at once.

use vigil_model::{Timestamp, Value};

use crate::gather::{FieldValues, Gatherer};
use crate::groups::Groups;
use crate::value::Cell;

/// Keys of more fields are looked up one by one.
const BATCHED_PARTS_MAX: usize = 4;

/// The interface of an aggregator for adding groups instead of single rows.
pub(super) enum Sink<'a> {
    /// Groups. With `skips_empty`, rows in which every key is missing or empty are ignored.
    Groups { groups: &'a mut Groups, skips_empty: bool },
    /// The values of one field.
    Values(&'a mut FieldValues),
}

/// A handle to a group, for adding values.
#[derive(Clone, Copy)]
pub(super) struct Slot(usize);

impl<'a> Sink<'a> {
    /// The aggregator must be that of a [`ColumnPlan`](super::ColumnPlan).
    pub(super) fn of(gatherer: &'a mut Gatherer) -> Sink<'a> {
        match gatherer {
            Gatherer::Groups(groups) => Sink::Groups { groups, skips_empty: false },
            Gatherer::Ranked(ranked) => {
                let (groups, skips_empty) = ranked.groups();
                Sink::Groups { groups, skips_empty }
            }
            Gatherer::FieldValues(values) => Sink::Values(values),
            Gatherer::FieldNames(_) | Gatherer::Facets(_) => unreachable!("these take only rows"),
        }
    }

    /// Whether [`Sink::see_times`] must be called.
    pub(super) fn sees_times(&self) -> bool {
        matches!(self, Sink::Groups { groups, .. } if groups.sees_times())
    }

    /// Records the first and last time of some rows.
    pub(super) fn see_times(&mut self, first: Timestamp, last: Timestamp) {
        if let Sink::Groups { groups, .. } = self
            && groups.sees_times()
        {
            groups.see_times(first, last);
        }
    }

    /// Returns the group for `rows` rows with these key cells, or `None` if no values are to be added to it.
    pub(super) fn group(&mut self, cells: &[Option<Cell<'_>>], rows: u64) -> Option<Slot> {
        let is_there = |cell: &Option<Cell<'_>>| cell.is_some_and(|cell| !cell.is_empty());
        match self {
            Sink::Groups { skips_empty: true, .. } if !cells.iter().any(is_there) => None,
            Sink::Groups { groups, .. } => {
                let slot = groups.slot(cells);
                if slot.is_none() {
                    groups.refuse(rows);
                }
                slot.map(Slot)
            }
            Sink::Values(values) => {
                if let [Some(cell)] = cells
                    && !cell.is_empty()
                {
                    values.add_value(cell.text(&mut String::new()), rows);
                }
                None
            }
        }
    }

    /// Adds `rows` rows to the group with these key cells, each of whose `tasks` only counts.
    pub(super) fn count(&mut self, cells: &[Option<Cell<'_>>], tasks: usize, rows: u64) {
        if let Some(slot) = self.group(cells, rows) {
            (0..tasks).for_each(|task| self.add(slot, task, None, rows));
        }
    }

    /// Like [`Sink::count`] for each of these values in place of the key cell at `varying`.
    pub(super) fn count_all<'v>(
        &mut self,
        cells: &mut [Option<Cell<'v>>],
        varying: usize,
        tasks: usize,
        counts: &[(Option<Value<'v>>, u64)],
    ) {
        let counts = counts.iter().filter(|(_, rows)| *rows > 0).map(|(value, rows)| (value.map(Cell::Model), *rows));
        // The keys of a batch are not accounted for, so they must be short.
        if let Sink::Groups { groups, skips_empty: false } = self
            && cells.len() <= BATCHED_PARTS_MAX
        {
            return groups.count_all(cells, varying, counts);
        }
        for (cell, rows) in counts {
            cells[varying] = cell;
            self.count(cells, tasks, rows);
        }
    }

    /// Adds the earliest and the latest time of some rows to `min(_time)` or `max(_time)`.
    pub(super) fn add_span(&mut self, slot: Slot, task: usize, span: [Timestamp; 2]) {
        span.into_iter().for_each(|time| self.add(slot, task, Some(Cell::Model(Value::Time(time))), 1));
    }

    /// Adds `count` integers with this sum to a task of a group.
    pub(super) fn add_total(&mut self, slot: Slot, task: usize, total: i128, count: u64) {
        let Sink::Groups { groups, .. } = self else { unreachable!("values have no groups") };
        groups.add_total(slot.0, task, total, count);
    }

    /// Returns the bytes that the aggregator has taken.
    pub(super) fn held(&self) -> usize {
        match self {
            Sink::Groups { groups, .. } => groups.held(),
            Sink::Values(values) => values.held(),
        }
    }

    /// Adds `rows` rows whose field is `cell` to a task of a group.
    #[inline]
    pub(super) fn add(&mut self, slot: Slot, task: usize, cell: Option<Cell<'_>>, rows: u64) {
        match self {
            _ if rows == 0 => {}
            Sink::Groups { groups, .. } => groups.add_value(slot.0, task, cell, rows),
            Sink::Values(_) => unreachable!("values have no groups"),
        }
    }
}
