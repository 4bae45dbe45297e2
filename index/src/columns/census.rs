//! Computes `field_names` and `facets` column by column. If all rows are selected, the summary has most of the answer.

mod totals;

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::ops::Range;

use vigil_columns::{Column, ColumnError, Columns, Kind};
use vigil_model::{Value, roles};
use vigil_query::common::{Reference, message_names};
use vigil_query::logsql::{LogsqlPipe, MESSAGE, STREAM, STREAM_ID, TIME_COPY, time_copy};
use vigil_query::stream::{self, SOURCE, STREAM_FIELDS, Stream};
use vigil_query::{Pipe, RowSet, list_paths};

use super::field::{Constant, Field};
use super::{ColumnBatch, rows};
use crate::gather::{Facets, Gatherer};
use crate::plan::{Head, Plan};
use crate::row::is_reserved;
use crate::value::Cell;

/// Each list of stream labels takes a pass over the rows. With more lists, rebuilding the rows is faster.
const LABEL_LISTS_MAX: usize = 64;

/// The form in which `field_names` or `facets` sees the events.
#[derive(Clone, Debug)]
pub(crate) enum Census {
    /// As they are stored, with these common fields copied to their plain names.
    Stored { copies: Vec<(String, String)> },
    /// As the rows of LogsQL.
    Logsql,
}

impl Census {
    /// Returns `None` for any other query, and if other steps come first.
    pub(crate) fn of(plan: &Plan) -> Option<Census> {
        let Head::Gather(head @ (Pipe::FieldNames | Pipe::Facets(_))) = &plan.head else { return None };
        match (&plan.steps[..], head) {
            ([], _) => Some(Census::Stored { copies: Vec::new() }),
            ([Pipe::Copy(copies)], _) if are_common_fields(copies) => Some(Census::Stored { copies: copies.clone() }),
            ([Pipe::Logsql(LogsqlPipe::Row)], Pipe::Facets(_)) => Some(Census::Logsql),
            ([Pipe::Logsql(LogsqlPipe::RowShape), copy], Pipe::FieldNames) if *copy == time_copy() => {
                Some(Census::Logsql)
            }
            _ => None,
        }
    }

    /// Whether [`Census::add`] can read these columns. Events that bring LogsQL's own fields must be rebuilt.
    pub(crate) fn suits(&self, columns: &Columns) -> bool {
        let lacks = |name| columns.named(name).next().is_none();
        let is_usual = |lists: Column<'_>| lists.kind() == Kind::Text && lists.entries() <= LABEL_LISTS_MAX;
        match self {
            Census::Stored { .. } => true,
            Census::Logsql => {
                [STREAM, STREAM_ID, TIME_COPY].into_iter().all(lacks) && columns.named(STREAM_FIELDS).all(is_usual)
            }
        }
    }

    /// Adds the `selected` rows. On an error, nothing is added.
    pub(crate) fn add(
        &self,
        batch: &ColumnBatch<'_>,
        selected: &RowSet,
        gatherer: &mut Gatherer,
    ) -> Result<(), ColumnError> {
        if selected.is_empty() {
            return Ok(());
        }
        match gatherer {
            Gatherer::FieldNames(names) => {
                self.count(batch, selected, None)?.iter().for_each(|found| names.add_name(&found.name, found.rows));
            }
            Gatherer::Facets(facets) => {
                for found in self.count(batch, selected, Some(facets))? {
                    facets.add_value(&found.name, &found.text, found.rows);
                }
                facets.add_events(selected.len() as u64);
            }
            _ => unreachable!("the gatherer was made for this plan"),
        }
        Ok(())
    }

    fn count<'a>(
        &'a self,
        batch: &ColumnBatch<'a>,
        selected: &RowSet,
        facets: Option<&Facets>,
    ) -> Result<Vec<Found<'a>>, ColumnError> {
        let mut tally = Tally { batch, facets, found: Vec::with_capacity(batch.columns.all().count()) };
        match self {
            Census::Stored { copies } => tally.add_stored(copies, selected)?,
            Census::Logsql => tally.add_logsql(selected)?,
        }
        Ok(tally.found)
    }
}

/// Whether the pairs copy distinct common fields to their plain names.
fn are_common_fields(copies: &[(String, String)]) -> bool {
    copies.iter().enumerate().all(|(n, copy @ (from, into))| {
        matches!(Reference::of(from), Reference::Common(field) if field.name() == into) && !copies[..n].contains(copy)
    })
}

/// Whether LogsQL shows a stored field under its name, whatever else the event has.
fn is_plain_in_logsql(name: &str) -> bool {
    !is_reserved(name) && !roles::MESSAGE.contains(&name) && !matches!(name, STREAM_FIELDS | SOURCE)
}

/// Some rows in which a field is not empty.
struct Found<'a> {
    name: Cow<'a, str>,
    /// Their value. It may be left empty if only names are counted.
    text: Cow<'a, str>,
    rows: u64,
}

/// Counts the fields of one batch.
struct Tally<'a, 'b> {
    batch: &'b ColumnBatch<'a>,
    /// The facets so far, or `None` if only names are counted.
    facets: Option<&'b Facets>,
    found: Vec<Found<'a>>,
}

impl<'a> Tally<'a, '_> {
    fn add_stored(&mut self, copies: &'a [(String, String)], within: &RowSet) -> Result<(), ColumnError> {
        for (from, into) in copies {
            for (value, rows) in Field::counts(from, self.batch, within)? {
                self.add_value(into, value.unwrap_or(Value::Null), rows);
                self.add_paths(into, value.unwrap_or(Value::Null), rows);
            }
        }
        let is_shown = |name: &str| !is_reserved(name) && !copies.iter().any(|(_, into)| into == name);
        for column in self.batch.columns.all().filter(|column| is_shown(column.name())) {
            self.add_column(column.name(), column, within)?;
            if self.facets.is_some() && column.kind() == Kind::Other {
                for (value, rows) in rows::count_values(column, within)? {
                    self.add_paths(column.name(), value, rows);
                }
            }
        }
        Ok(())
    }

    /// Adds the values inside a list of objects to the facets.
    fn add_paths(&mut self, name: &str, value: Value<'_>, rows: u64) {
        let (Value::List(list), Some(_)) = (value, self.facets) else { return };
        for (path, text) in list_paths::leaves(name, list) {
            if self.wants(&path) {
                self.found.push(Found { name: path.into(), text: text.into(), rows });
            }
        }
    }

    fn add_logsql(&mut self, within: &RowSet) -> Result<(), ColumnError> {
        let mut not_pushed = within.clone();
        let mut without_gains = within.clone();
        for lists in self.batch.columns.named(STREAM_FIELDS) {
            for entry in 0..lists.entries() {
                let mut only = RowSet::none(lists.entries());
                only.insert_if(entry, true);
                let pushed = rows::with_entries(lists, &only, within)?;
                let stream = Stream::of(lists.list()?.get(entry).as_str());
                self.add_streams(stream, &pushed)?;
                not_pushed.subtract(&pushed);
                if stream.has_gained_fields() && !pushed.is_empty() {
                    self.add_logsql_fields(stream, &pushed)?;
                    without_gains.subtract(&pushed);
                }
            }
        }
        self.add_logsql_fields(Stream::of(None), &without_gains)?;
        self.add_streams(Stream::of(None), &not_pushed)
    }

    /// Adds the message, and the ordinary fields that the stream shows.
    fn add_logsql_fields(&mut self, stream: Stream<'_>, within: &RowSet) -> Result<(), ColumnError> {
        let columns = self.batch.columns;
        let mut without_message = within.clone();
        let other_names = message_names().filter(|name| *name != MESSAGE);
        for column in [MESSAGE].into_iter().chain(other_names).flat_map(|name| columns.named(name)) {
            let as_message = rows::filled(column, &without_message)?;
            self.add_column(MESSAGE, column, &as_message)?;
            without_message.subtract(&as_message);
            if column.name() != MESSAGE && roles::MESSAGE.contains(&column.name()) && !stream.hides(column.name()) {
                self.add_logsql_column(column, &within.without(&as_message))?;
            }
        }
        for column in columns.all().filter(|column| is_plain_in_logsql(column.name()) && !stream.hides(column.name())) {
            self.add_logsql_column(column, within)?;
        }
        Ok(())
    }

    /// Adds the remaining fields of rows that have the same list of labels.
    fn add_streams(&mut self, stream: Stream<'a>, within: &RowSet) -> Result<(), ColumnError> {
        if within.is_empty() {
            return Ok(());
        }
        if !stream.hides(SOURCE) {
            let columns = self.batch.columns;
            columns.named(SOURCE).try_for_each(|column| self.add_logsql_column(column, within))?;
        }
        if self.facets.is_none() {
            let rows = within.len() as u64;
            self.found.extend([TIME_COPY, STREAM, STREAM_ID].map(|name| Found {
                name: name.into(),
                text: Cow::default(),
                rows,
            }));
        } else if self.wants(STREAM) || self.wants(STREAM_ID) {
            for (text, rows) in count_streams(stream, self.batch, within)? {
                self.found.push(Found { name: STREAM_ID.into(), text: stream::id(&text).into(), rows });
                self.found.push(Found { name: STREAM.into(), text: text.into(), rows });
            }
        }
        Ok(())
    }

    /// LogsQL shows a list as JSON, so that even an empty one has a text.
    fn add_logsql_column(&mut self, column: Column<'a>, within: &RowSet) -> Result<(), ColumnError> {
        let name = column.name();
        let is_counted_alike =
            column.kind() != Kind::Other || self.facets.is_none() && column.filled()? == column.values();
        if is_counted_alike || !self.wants(name) {
            return self.add_column(name, column, within);
        }
        for (value, rows) in rows::count_values(column, within)? {
            if matches!(value, Value::List(_)) {
                self.found.push(Found {
                    name: name.into(),
                    text: Cell::Model(value).to_owned_value().to_flat_text().into(),
                    rows,
                });
            } else {
                self.add_value(name, value, rows);
            }
        }
        Ok(())
    }

    fn add_column(&mut self, name: &'a str, column: Column<'a>, within: &RowSet) -> Result<(), ColumnError> {
        if within.is_empty() || !self.wants(name) {
            return Ok(());
        }
        if self.facets.is_some() {
            rows::count_values(column, within)?.into_iter().for_each(|(value, rows)| self.add_value(name, value, rows));
        } else if let rows @ 1.. = rows::count_filled(column, within)? as u64 {
            self.found.push(Found { name: name.into(), text: Cow::default(), rows });
        }
        Ok(())
    }

    fn add_value(&mut self, name: &'a str, value: Value<'a>, rows: u64) {
        if !Cell::Model(value).is_empty() {
            self.found.push(Found { name: name.into(), text: text_of(value), rows });
        }
    }

    /// Whether a field can still affect the result.
    fn wants(&self, name: &str) -> bool {
        !self.batch.supervisor.is_stopped() && self.facets.is_none_or(|facets| !facets.has_left_out(name))
    }
}

/// Returns the text of each stream of the rows `within`, and its number of rows.
fn count_streams<'a>(
    stream: Stream<'a>,
    batch: &ColumnBatch<'a>,
    within: &RowSet,
) -> Result<Vec<(String, u64)>, ColumnError> {
    let mut constant = BTreeMap::new();
    let mut varying = BTreeMap::new();
    for name in stream.labels() {
        if let Some(Constant(value)) = Field::constant(name, batch)? {
            constant.insert(name, value);
        } else {
            varying.insert(name, Field::read(name, batch, within)?);
        }
    }
    let mut groups: BTreeMap<Vec<u16>, (usize, u64)> = BTreeMap::new();
    let mut key = Vec::new();
    for run in equal_runs(varying.values(), batch.columns.rows()) {
        let rows = run.clone().filter(|row| within.contains(*row)).count() as u64;
        key.clear();
        key.extend(varying.values().map(|field| field.codes[run.start]));
        if let Some((_, count)) = groups.get_mut(&key) {
            *count += rows;
        } else if rows > 0 {
            groups.insert(key.clone(), (run.start, rows));
        }
    }
    let text = |row: usize| {
        let value = |name| varying.get(name).map_or_else(|| constant[name], |field| field.value(row));
        let labels: Vec<_> = stream.labels().filter_map(|name| Some((name, text_of(value(name)?)))).collect();
        stream::text(labels.iter().filter(|(_, text)| !text.is_empty()).map(|(name, text)| (*name, &**text)))
    };
    Ok(groups.into_values().map(|(row, count)| (text(row), count)).collect())
}

/// Divides the rows into ranges within which none of the fields changes. Streams write in bursts, so there are few.
fn equal_runs<'a: 'f, 'f>(fields: impl Iterator<Item = &'f Field<'a>>, rows: usize) -> Vec<Range<usize>> {
    let mut ends_run = vec![0_u8; rows];
    ends_run[rows - 1] = 1;
    for field in fields {
        for ((ends, code), next) in ends_run.iter_mut().zip(&field.codes).zip(&field.codes[1..]) {
            *ends |= u8::from(code != next);
        }
    }
    let mut runs = Vec::new();
    let mut start = 0;
    for last in memchr::memchr_iter(1, &ends_run) {
        runs.push(start..last + 1);
        start = last + 1;
    }
    runs
}

fn text_of(value: Value<'_>) -> Cow<'_, str> {
    match value {
        Value::Str(text) => text.into(),
        other => other.to_string().into(),
    }
}
