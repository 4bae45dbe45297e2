//! Adds selected rows to an aggregation: groups them by their codes, then feeds each function.

use vigil_columns::ColumnError;
use vigil_model::{Timestamp, Value};
use vigil_query::{GroupKey, RowSet};

use super::ColumnBatch;
use super::field::{Constant, Field};
use super::group::{Grouped, TimeBuckets, row_numbers};
use super::operands::Input;
use super::plan::{ColumnPlan, Operand};
use super::sink::Sink;
use crate::Posting;
use crate::gather::Gatherer;
use crate::groups::BATCH_KEYS;
use crate::value::Cell;

/// Adds all rows of a posting without reading them, if their number and times suffice and they are in one group.
pub(crate) fn add_posting(plan: &ColumnPlan, posting: &Posting, gatherer: &mut Gatherer) -> bool {
    let is_one_bucket = |key: &GroupKey| {
        TimeBuckets::of(key).is_some_and(|buckets| buckets.around(posting.first.0).contains(&posting.last.0))
    };
    if !plan.reads_no_field() || !plan.by.iter().all(is_one_bucket) {
        return false;
    }
    let mut sink = Sink::of(gatherer);
    sink.see_times(posting.first, posting.last);
    let time = Some(Cell::Model(Value::Time(posting.first)));
    let rows = u64::from(posting.rows);
    if let Some(slot) = sink.group(&vec![time; plan.by.len()], rows) {
        for (number, task) in plan.tasks.iter().enumerate() {
            match task.operand {
                Operand::TimeSpan => sink.add_span(slot, number, [posting.first, posting.last]),
                _ => sink.add(slot, number, None, rows),
            }
        }
    }
    true
}

/// Adds the `selected` rows. On an error, nothing is added.
pub(crate) fn add_columns(
    plan: &ColumnPlan,
    batch: &ColumnBatch<'_>,
    selected: &RowSet,
    gatherer: &mut Gatherer,
) -> Result<(), ColumnError> {
    let mut sink = Sink::of(gatherer);
    let constants = plan.by.iter().map(|key| constant(key, batch)).collect::<Result<Vec<_>, _>>()?;
    if plan.only_counts() && !sink.sees_times() && add_counts(plan, &constants, batch, selected, &mut sink)? {
        return Ok(());
    }
    let ColumnBatch { columns, supervisor, .. } = *batch;
    // A query may have thousands of keys and functions, and each gets its own copy of a field.
    let mut memory = supervisor.reserve(0);
    let mut keys = Vec::new();
    let mut inputs = Vec::new();
    for (key, constant) in plan.by.iter().zip(constants).take_while(|_| !supervisor.is_stopped()) {
        let key =
            constant.map_or_else(|| Key::read(key, batch, selected), |Constant(value)| Ok(Key::Constant(value)))?;
        if let Key::Field(field) = &key {
            memory.grow(field.bytes());
        }
        keys.push(key);
    }
    let rows = row_numbers(selected);
    let grouped = keys.iter().fold(Grouped::one(&rows), |grouped, key| match key {
        Key::Constant(_) => grouped,
        Key::Field(field) => grouped.split_by(field),
        Key::Time(times, buckets) => grouped.split_by_time(times, *buckets),
    });
    for task in plan.tasks.iter().take_while(|_| !supervisor.is_stopped()) {
        let input = Input::read(task, batch, selected, &grouped)?;
        memory.grow(input.bytes());
        inputs.push(input);
    }
    if supervisor.is_stopped() {
        return Ok(());
    }
    if sink.sees_times() {
        let times = columns.times()?;
        rows.iter().map(|row| Timestamp(times[usize::from(*row)])).for_each(|time| sink.see_times(time, time));
    }
    let groups = grouped.groups();
    let rows_by_group = if inputs.iter().any(Input::needs_rows) { grouped.rows_by_group(&groups) } else { Vec::new() };
    let mut cells = Vec::with_capacity(keys.len());
    let mut start = 0;
    let held_before = sink.held();
    let mut growth = supervisor.reserve(0);
    for group in &groups {
        if supervisor.is_stopped() {
            break;
        }
        cells.clear();
        cells.extend(keys.iter().map(|key| key.cell(group.sample)));
        if let Some(slot) = sink.group(&cells, group.size as u64) {
            let rows = rows_by_group.get(start..start + group.size).unwrap_or_default();
            for (task, input) in inputs.iter_mut().enumerate().take_while(|_| !supervisor.is_stopped()) {
                input.add_to(&mut sink, slot, task, group, rows);
            }
        }
        start += group.size;
        growth.set(sink.held().saturating_sub(held_before));
    }
    Ok(())
}

/// Counts rows without grouping them one by one, if they differ in at most one field. Returns whether it did.
fn add_counts<'a>(
    plan: &'a ColumnPlan,
    constants: &[Option<Constant<'a>>],
    batch: &ColumnBatch<'a>,
    selected: &RowSet,
    sink: &mut Sink<'_>,
) -> Result<bool, ColumnError> {
    let mut cells: Vec<_> = constants.iter().map(|constant| constant.as_ref()?.0.map(Cell::Model)).collect();
    let mut varying = (0..constants.len()).filter(|key| constants[*key].is_none());
    match (varying.next(), varying.next()) {
        (None, _) => sink.count(&cells, plan.tasks.len(), selected.len() as u64),
        (Some(key), None) if TimeBuckets::of(&plan.by[key]).is_none() => {
            let counts = Field::counts(&plan.by[key].field, batch, selected)?;
            let held_before = sink.held();
            let mut growth = batch.supervisor.reserve(0);
            for counts in counts.chunks(BATCH_KEYS).take_while(|_| !batch.supervisor.is_stopped()) {
                sink.count_all(&mut cells, key, plan.tasks.len(), counts);
                growth.set(sink.held() - held_before);
            }
        }
        _ => return Ok(false),
    }
    Ok(true)
}

/// Returns a value that stands for the key of every row, if the summary shows that there is one.
fn constant<'a>(key: &'a GroupKey, batch: &ColumnBatch<'a>) -> Result<Option<Constant<'a>>, ColumnError> {
    let Some(buckets) = TimeBuckets::of(key) else { return Field::constant(&key.field, batch) };
    let span = batch.columns.time_span()?.filter(|(first, last)| buckets.around(*first).contains(last));
    Ok(span.map(|(first, _)| Constant(Some(Value::Time(Timestamp(first))))))
}

/// What rows are grouped by.
enum Key<'a> {
    Constant(Option<Value<'a>>),
    Field(Field<'a>),
    Time(&'a [i64], TimeBuckets),
}

impl<'a> Key<'a> {
    fn read(key: &'a GroupKey, batch: &ColumnBatch<'a>, selected: &RowSet) -> Result<Key<'a>, ColumnError> {
        match TimeBuckets::of(key) {
            Some(buckets) => Ok(Key::Time(batch.columns.times()?, buckets)),
            None => Field::read(&key.field, batch, selected).map(Key::Field),
        }
    }

    fn cell(&self, row: usize) -> Option<Cell<'a>> {
        match self {
            Key::Constant(value) => value.map(Cell::Model),
            Key::Field(field) => field.cell(row),
            Key::Time(times, _) => Some(Cell::Model(Value::Time(Timestamp(times[row])))),
        }
    }
}
