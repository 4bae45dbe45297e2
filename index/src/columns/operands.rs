//! Reads what an aggregate function needs of some columns, and adds it group by group.

use vigil_columns::{ColumnError, Kind, List};
use vigil_model::{Timestamp, Value};
use vigil_query::RowSet;

use super::field::{Field, lengths, sources};
use super::group::{Group, Grouped};
use super::plan::{ColumnTask, Operand};
use super::sink::{Sink, Slot};
use super::{ColumnBatch, rows};
use crate::value::Cell;

/// The input of one function.
pub(super) struct Input<'a> {
    values: Values<'a>,
    /// The rows that pass its `if`, if it has one.
    only: Option<RowSet>,
}

/// An [`Operand`] in all rows.
enum Values<'a> {
    AllRows,
    /// The number of rows of each slot that pass the `if`.
    Counts(Vec<u16>),
    /// See [`integer_totals`].
    Totals(Vec<(i128, u64)>),
    Times(&'a [i64]),
    Lengths(Vec<u32>),
    /// With the occurrences of each code in the current group; all 0 between groups.
    Field(Field<'a>, Vec<u32>),
}

impl<'a> Input<'a> {
    pub(super) fn read(
        task: &'a ColumnTask,
        batch: &ColumnBatch<'a>,
        selected: &RowSet,
        grouped: &Grouped<'_>,
    ) -> Result<Input<'a>, ColumnError> {
        let only = task.only_if.as_ref().map(|matcher| matcher.select(batch, selected)).transpose()?;
        let included = only.as_ref().unwrap_or(selected);
        let of_field = |name| {
            let field = Field::read(name, batch, included)?;
            let counts = vec![0; field.values.len()];
            Ok(Values::Field(field, counts))
        };
        let values = match &task.operand {
            Operand::Rows if only.is_none() => Values::AllRows,
            Operand::Rows => {
                let mut counts = vec![0; grouped.slots()];
                included.iter().for_each(|row| counts[grouped.slot_of(row)] += 1);
                Values::Counts(counts)
            }
            Operand::TimeSpan => Values::Times(batch.columns.times()?),
            Operand::Lengths(names) => Values::Lengths(lengths(names, batch.columns, included)?),
            Operand::Sum(name) => match integer_totals(name, batch, included, grouped)? {
                Some(totals) => Values::Totals(totals),
                None => of_field(name)?,
            },
            Operand::Field(name) => of_field(name)?,
        };
        Ok(Input { values, only })
    }

    pub(super) fn bytes(&self) -> usize {
        match &self.values {
            Values::Field(field, _) => field.bytes(),
            Values::Lengths(lengths) => size_of_val(&lengths[..]),
            Values::Counts(counts) => size_of_val(&counts[..]),
            Values::Totals(totals) => size_of_val(&totals[..]),
            Values::AllRows | Values::Times(_) => 0,
        }
    }

    /// Whether [`Input::add_to`] reads the list of a group's rows.
    pub(super) fn needs_rows(&self) -> bool {
        !matches!(self.values, Values::AllRows | Values::Counts(_) | Values::Totals(_))
    }

    /// Adds the rows of a group to one of its tasks.
    pub(super) fn add_to(&mut self, sink: &mut Sink<'_>, slot: Slot, task: usize, group: &Group, rows: &[u16]) {
        let included = rows
            .iter()
            .map(|row| usize::from(*row))
            .filter(|row| self.only.as_ref().is_none_or(|only| only.contains(*row)));
        match &mut self.values {
            Values::AllRows => sink.add(slot, task, None, group.size as u64),
            Values::Counts(counts) => sink.add(slot, task, None, u64::from(counts[group.slot])),
            Values::Totals(totals) => sink.add_total(slot, task, totals[group.slot].0, totals[group.slot].1),
            Values::Times(times) => {
                let spans = included.map(|row| [Timestamp(times[row]); 2]);
                if let Some(span) = spans.reduce(|[first, last], [time, _]| [first.min(time), last.max(time)]) {
                    sink.add_span(slot, task, span);
                }
            }
            Values::Lengths(lengths) => {
                // To a sum of lengths, so many bytes are the same as so many texts of one byte.
                let bytes = included.map(|row| u64::from(lengths[row])).sum();
                sink.add(slot, task, Some(Cell::Model(Value::Str("."))), bytes);
            }
            Values::Field(field, _) if field.values.len() > rows.len() => {
                included.for_each(|row| sink.add(slot, task, field.cell(row), 1));
            }
            Values::Field(field, counts) => {
                // Values repeat within the group, so each is added once, with its count.
                included.for_each(|row| counts[usize::from(field.codes[row])] += 1);
                for (value, count) in field.values.iter().zip(counts) {
                    sink.add(slot, task, value.map(Cell::Model), u64::from(std::mem::take(count)));
                }
            }
        }
    }
}

/// Returns the sum and the count of a field's values in each slot, or `None` unless one column of integers has them all.
fn integer_totals(
    name: &str,
    batch: &ColumnBatch<'_>,
    included: &RowSet,
    grouped: &Grouped<'_>,
) -> Result<Option<Vec<(i128, u64)>>, ColumnError> {
    let mut columns = sources(name, batch.columns).map(|(column, _)| column);
    let only = columns.next().filter(|column| column.kind() == Kind::Integer && columns.next().is_none());
    let Some(column) = only else { return Ok(None) };
    let List::Integers(numbers) = column.list()? else { return Ok(None) };
    let mut totals = vec![(0, 0); grouped.slots()];
    rows::each_entry(column, included, |row, entry| {
        let (sum, count) = &mut totals[grouped.slot_of(row)];
        *sum += i128::from(numbers[entry]);
        *count += 1;
    })?;
    Ok(Some(totals))
}
