//! Adds selected rows to an aggregation: groups them by their codes, then feeds each function.

use vigil_columns::ColumnError;
use vigil_model::{Timestamp, Value};
use vigil_query::{GroupKey, RowSet};

use super::ColumnBatch;
use super::field::Field;
use super::group::{Grouped, TimeBuckets};
use super::plan::{ColumnPlan, ColumnTask};
use super::sink::{Sink, Slot};
use crate::Posting;
use crate::gather::Gatherer;
use crate::value::Cell;

/// Adds all rows of a posting without reading them, if the query only counts them and they are in one group.
pub(crate) fn add_posting(plan: &ColumnPlan, posting: &Posting, gatherer: &mut Gatherer) -> bool {
    let is_one_bucket = |key: &GroupKey| {
        TimeBuckets::of(key).is_some_and(|buckets| buckets.around(posting.first.0).contains(&posting.last.0))
    };
    if !plan.only_counts() || !plan.by.iter().all(is_one_bucket) {
        return false;
    }
    let mut sink = Sink::of(gatherer);
    sink.see_times(posting.first, posting.last);
    let time = Some(Cell::Model(Value::Time(posting.first)));
    sink.count(&vec![time; plan.by.len()], plan.tasks.len(), u64::from(posting.rows));
    true
}

/// Adds the `selected` rows. On an error, nothing is added.
pub(crate) fn add_columns(
    plan: &ColumnPlan,
    batch: &ColumnBatch<'_>,
    selected: &RowSet,
    gatherer: &mut Gatherer,
) -> Result<(), ColumnError> {
    let ColumnBatch { columns, supervisor, .. } = *batch;
    // A query may have thousands of keys and functions, and each gets its own copy of a field.
    let mut memory = supervisor.reserve(0);
    let mut keys = Vec::new();
    let mut inputs = Vec::new();
    for key in plan.by.iter().take_while(|_| !supervisor.is_stopped()) {
        let key = Key::read(key, batch)?;
        if let Key::Field(field) = &key {
            memory.grow(field.bytes());
        }
        keys.push(key);
    }
    for task in plan.tasks.iter().take_while(|_| !supervisor.is_stopped()) {
        let input = Input::read(task, batch, selected)?;
        memory.grow(input.field.as_ref().map_or(0, Field::bytes));
        inputs.push(input);
    }
    if supervisor.is_stopped() {
        return Ok(());
    }
    let mut rows = Vec::with_capacity(selected.len());
    selected.iter().for_each(|row| rows.push(row as u16));
    let mut sink = Sink::of(gatherer);
    if sink.sees_times() {
        let times = columns.times()?;
        rows.iter().map(|row| Timestamp(times[usize::from(*row)])).for_each(|time| sink.see_times(time, time));
    }
    let grouped = keys.iter().fold(Grouped::one(&rows), |grouped, key| match key {
        Key::Field(field) if field.is_absent() => grouped,
        Key::Field(field) => grouped.split(field.values.len(), |row| u32::from(field.codes[row])),
        Key::Time(times, buckets) => grouped.split_by_time(times, *buckets),
    });
    let rows_by_group = if plan.only_counts() { Vec::new() } else { grouped.rows_by_group() };
    let mut cells = Vec::with_capacity(keys.len());
    let mut start = 0;
    for (sample, size) in grouped.samples().iter().zip(grouped.sizes()) {
        if supervisor.is_stopped() {
            break;
        }
        cells.clear();
        cells.extend(keys.iter().map(|key| key.cell(usize::from(*sample))));
        if plan.only_counts() {
            sink.count(&cells, inputs.len(), size as u64);
        } else if let Some(slot) = sink.group(&cells, size as u64) {
            let rows = &rows_by_group[start..start + size];
            for (task, input) in inputs.iter_mut().enumerate().take_while(|_| !supervisor.is_stopped()) {
                input.add_to(&mut sink, slot, task, rows);
            }
        }
        start += size;
    }
    Ok(())
}

/// What rows are grouped by.
enum Key<'a> {
    Field(Field<'a>),
    Time(&'a [i64], TimeBuckets),
}

impl<'a> Key<'a> {
    fn read(key: &'a GroupKey, batch: &ColumnBatch<'a>) -> Result<Key<'a>, ColumnError> {
        match TimeBuckets::of(key) {
            Some(buckets) => Ok(Key::Time(batch.columns.times()?, buckets)),
            None => Field::read(&key.field, batch).map(Key::Field),
        }
    }

    fn cell(&self, row: usize) -> Option<Cell<'a>> {
        match self {
            Key::Field(field) => field.cell(row),
            Key::Time(times, _) => Some(Cell::Model(Value::Time(Timestamp(times[row])))),
        }
    }
}

/// The input of one function.
struct Input<'a> {
    /// `None` for a function that only counts rows.
    field: Option<Field<'a>>,
    /// The rows that pass its `if`, if it has one.
    only: Option<RowSet>,
    /// Occurrences of each code in the current group; all 0 between groups.
    counts: Vec<u32>,
}

impl<'a> Input<'a> {
    fn read(task: &'a ColumnTask, batch: &ColumnBatch<'a>, selected: &RowSet) -> Result<Input<'a>, ColumnError> {
        let only = task.only_if.as_ref().map(|matcher| matcher.select(batch, selected)).transpose()?;
        let field = task.field.as_ref().map(|name| Field::read(name, batch)).transpose()?;
        let counts = vec![0; field.as_ref().map_or(0, |field| field.values.len())];
        Ok(Input { field, only, counts })
    }

    /// Adds the rows of a group to one of its tasks.
    fn add_to(&mut self, sink: &mut Sink<'_>, slot: Slot, task: usize, rows: &[u16]) {
        let included = rows
            .iter()
            .map(|row| usize::from(*row))
            .filter(|row| self.only.as_ref().is_none_or(|only| only.contains(*row)));
        let Some(field) = &self.field else { return sink.add(slot, task, None, included.count() as u64) };
        if field.values.len() > rows.len() {
            return included.for_each(|row| sink.add(slot, task, field.cell(row), 1));
        }
        // Values repeat within the group, so each is added once, with its count.
        included.for_each(|row| self.counts[usize::from(field.codes[row])] += 1);
        for (value, count) in field.values.iter().zip(&mut self.counts) {
            sink.add(slot, task, value.map(Cell::Model), u64::from(std::mem::take(count)));
        }
    }
}
