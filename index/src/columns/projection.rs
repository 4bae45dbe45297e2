//! Gives steps the few columns of a row that they depend on, without rebuilding its record.

use std::collections::BTreeSet;

use bumpalo::Bump;
use vigil_columns::{Column, ColumnError, Columns, Templates};
use vigil_model::common::{Candidate, Reading};
use vigil_model::{EventId, Timestamp, Value};
use vigil_query::RowSet;
use vigil_query::stream::{STREAM_FIELDS, Stream};

use super::excerpts::Excerpts;
use super::field::Field;
use super::group::{Grouped, row_numbers};
use super::{ColumnBatch, Inputs};
use crate::Reservation;
use crate::limits::ANSWER_BYTES_MAX;
use crate::row::{ID, TIME, is_reserved};
use crate::value::Cell;

/// The [`Inputs`] of a plan in the selected rows of some columns.
pub(crate) struct Projection<'a> {
    inputs: &'a Inputs,
    /// The fields that all rows have alike.
    constants: Vec<(&'a str, Cell<'a>)>,
    fields: Vec<(&'a str, Field<'a>)>,
    times: Option<&'a [i64]>,
    has_ids: bool,
    memory: Reservation,
}

impl<'a> Projection<'a> {
    /// Decodes the inputs. Texts that must be rebuilt go into `arena`.
    pub(crate) fn read(
        inputs: &'a Inputs,
        batch: &ColumnBatch<'a>,
        selected: &RowSet,
        arena: &'a Bump,
    ) -> Result<Projection<'a>, ColumnError> {
        let ColumnBatch { columns, supervisor, .. } = *batch;
        let has_times = inputs.names.contains(TIME) || !inputs.time_buckets.is_empty();
        let mut projection = Projection {
            inputs,
            constants: Vec::new(),
            fields: Vec::new(),
            times: has_times.then(|| columns.times()).transpose()?,
            has_ids: inputs.has_id(),
            memory: supervisor.reserve(0),
        };
        let whole = whole_fields(inputs, columns, arena)?;
        let mut wanted: Vec<_> = whole.iter().map(|name| (*name, None)).collect();
        if let Some((excerpts, sources)) = &inputs.excerpts {
            let others = sources.iter().map(String::as_str).filter(|name| !whole.contains(name));
            wanted.extend(others.map(|name| (name, Some(excerpts))));
        }
        for (name, excerpts) in wanted.into_iter().take_while(|_| !supervisor.is_stopped()) {
            let Some(first) = columns.named(name).next() else { continue };
            if first.is_in_every_row() && first.entries() == 1 {
                projection.constants.push((name, Cell::Model(first.list()?.get(0))));
                continue;
            }
            let mut field = Field { codes: vec![0; columns.rows()], values: vec![None] };
            columns.named(name).try_for_each(|column| fill(&mut field, column, selected, excerpts, arena))?;
            projection.memory.grow(field.bytes());
            projection.fields.push((name, field));
        }
        Ok(projection)
    }

    /// Replaces `cells` with the columns of a selected row.
    #[inline]
    pub(crate) fn load(&self, row: usize, id: Option<EventId>, cells: &mut Vec<(&'a str, Cell<'a>)>) {
        cells.clear();
        cells.extend(self.fields.iter().filter_map(|(name, field)| Some((*name, field.cell(row)?))));
        cells.extend_from_slice(&self.constants);
        if let Some(times) = self.times {
            cells.push((TIME, Cell::Model(Value::Time(Timestamp(times[row])))));
        }
        if let Some(id) = id.filter(|_| self.has_ids) {
            cells.push((ID, Cell::Id(id)));
        }
    }

    /// Returns rows that stand for all `selected` ones, each with the number of rows that have the same inputs.
    /// A row counts as many times as its weight says, or once if there are none.
    pub(crate) fn distinct(&self, selected: &RowSet, weights: Option<&[u16]>) -> Vec<(usize, u64)> {
        let count = selected.len();
        let weight = |row: usize| weights.map_or(1, |weights| u64::from(weights[row]));
        let rarely_repeats = |(_, field): &(&str, Field<'_>)| field.values.len() > count;
        if self.has_ids || self.inputs.names.contains(TIME) || self.fields.iter().any(rarely_repeats) {
            return selected.iter().map(|row| (row, weight(row))).collect();
        }
        let rows = row_numbers(selected);
        let mut grouped = self.fields.iter().fold(Grouped::one(&rows), |grouped, (_, field)| grouped.split_by(field));
        if let Some(times) = self.times {
            for buckets in &self.inputs.time_buckets {
                grouped = grouped.split_by_time(times, *buckets);
            }
        }
        let mut totals = vec![0; grouped.slots()];
        selected.iter().for_each(|row| totals[grouped.slot_of(row)] += weight(row));
        grouped.groups().iter().map(|group| (group.sample, totals[group.slot])).collect()
    }
}

/// Adds the values of a column to a field, at least those of the selected rows.
fn fill<'a>(
    field: &mut Field<'a>,
    column: Column<'a>,
    selected: &RowSet,
    excerpts: Option<&Excerpts>,
    arena: &'a Bump,
) -> Result<(), ColumnError> {
    let Some(templates) = column.templates().filter(|_| !column.has_dictionary()) else {
        return field.fill_from(column, Reading::Any, selected).map(drop);
    };
    let rows =
        column.rows()?.iter().map(|row| usize::from(*row)).enumerate().filter(|(_, row)| selected.contains(*row));
    match excerpts {
        Some(excerpts) => excerpts.fill(field, templates, rows, arena),
        None => fill_texts(field, templates, rows, arena),
    }
}

/// Rebuilds the texts of `rows`, which are ascending pairs of a text's number and its row.
pub(super) fn fill_texts<'a>(
    field: &mut Field<'a>,
    templates: Templates<'a>,
    rows: impl Iterator<Item = (usize, usize)> + Clone,
    arena: &'a Bump,
) -> Result<(), ColumnError> {
    let mut builder = templates.builder_for(rows.clone().map(|(entry, _)| entry))?;
    let mut bytes = Vec::new();
    for (entry, row) in rows {
        bytes.clear();
        builder.append(entry, &mut bytes);
        field.codes[row] = field.add(Value::Str(text_in(arena, &bytes)?));
    }
    Ok(())
}

/// Copies a rebuilt text into the arena. Damaged templates could yield any bytes, and gigabytes of them.
pub(super) fn text_in<'a>(arena: &'a Bump, bytes: &[u8]) -> Result<&'a str, ColumnError> {
    let text = simdutf8::basic::from_utf8(bytes).ok().filter(|_| arena.allocated_bytes() <= ANSWER_BYTES_MAX);
    Ok(arena.alloc_str(text.ok_or(ColumnError::Malformed("the rebuilt texts are not valid"))?))
}

/// Returns the stored fields whose whole values matter in these columns.
pub(crate) fn whole_fields<'a>(
    inputs: &'a Inputs,
    columns: &'a Columns,
    arena: &'a Bump,
) -> Result<BTreeSet<&'a str>, ColumnError> {
    let mut names = if inputs.reads_stream { label_names(columns, arena)? } else { BTreeSet::new() };
    names.extend(inputs.names.iter().map(String::as_str));
    for field in &inputs.common {
        for candidate in field.candidates() {
            names.insert(candidate.name);
            if serves_every_row(candidate, columns)? {
                break;
            }
        }
    }
    names.retain(|name| !is_reserved(name));
    Ok(names)
}

/// Whether a dictionary shows that the candidate yields a value in every row.
pub(super) fn serves_every_row(candidate: &Candidate, columns: &Columns) -> Result<bool, ColumnError> {
    let full = columns.named(candidate.name).find(|column| column.is_in_every_row() && column.has_dictionary());
    let Some(column) = full else { return Ok(false) };
    let list = column.list()?;
    Ok((0..column.entries()).all(|entry| candidate.reading.read(list.get(entry)).is_some()))
}

/// Returns the fields that are a label of the stream of any row.
fn label_names<'a>(columns: &'a Columns, arena: &'a Bump) -> Result<BTreeSet<&'a str>, ColumnError> {
    let mut names: BTreeSet<&str> = Stream::of(None).labels().collect();
    for column in columns.named(STREAM_FIELDS) {
        let list = column.list()?;
        for value in (0..column.entries()).map(|entry| list.get(entry)) {
            let text = value.as_str().unwrap_or_else(|| arena.alloc_str(&value.to_string()));
            names.extend(Stream::of(Some(text)).labels());
        }
    }
    Ok(names)
}
