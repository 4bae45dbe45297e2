//! Runs the pipes that are specific to LogsQL.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use vigil_model::{Value, roles};
use vigil_query::common::message_names;
use vigil_query::logsql::{LogsqlPipe, MESSAGE, STREAM, STREAM_ID};
use vigil_query::stream::{self, STREAM_FIELDS, Stream};
use vigil_query::words::words;

use super::Step;
use super::unpack_json::parse;
use crate::row::{self, is_reserved};
use crate::value::Cell;
use crate::view::View;
use crate::{OwnedValue, Row};

pub(crate) struct Logsql(pub(crate) LogsqlPipe);

impl Step for Logsql {
    fn change<'a>(&'a self, view: &mut View<'a>) -> bool {
        match &self.0 {
            LogsqlPipe::Row => as_row(view, true),
            LogsqlPipe::RowShape => as_row(view, false),
            LogsqlPipe::ArrayLen { from, into } => {
                let list = view.get(from).and_then(|cell| parse(json_text(view, cell)));
                let len = list.as_ref().and_then(serde_json::Value::as_array).map_or(0, Vec::len);
                view.set(into, Cell::Model(Value::Int(len as i64)));
            }
            LogsqlPipe::Words { from, into, unique } => {
                let mut seen = BTreeSet::new();
                let found = words(view.text(from).unwrap_or_default()).filter(|word| !unique || seen.insert(*word));
                view.set(into, Cell::Model(view.scratch().list(found.map(Value::Str))));
            }
            LogsqlPipe::Rank { .. } => unreachable!("a rank needs all rows, and is not a step"),
        }
        true
    }
}

/// Converts to a LogsQL row: time, stream and message first, then the client's fields as text. If `values` is false,
/// only the set of non-empty columns is correct, not their values.
fn as_row(view: &mut View<'_>, values: bool) {
    let scratch = view.scratch();
    // Decode once: every lookup in the view scans the record from its start.
    let mut columns = Vec::with_capacity(24);
    view.for_each(&mut |name, cell| columns.push((name, cell)));
    let get = |name: &str| columns.iter().find(|(known, _)| *known == name).map(|(_, cell)| *cell);
    let text = |name: &str| get(name).map(|cell| scratch.text_of(cell));
    let stream = Stream::of(text(STREAM_FIELDS));
    // Reuse `_stream` and `_stream_id` of an already converted row, but do not trust those of a pushed event.
    let made = |name| if stream.is_pushed() { None } else { text(name) };
    let labels = made(STREAM).unwrap_or_else(|| {
        let labels = stream.labels().filter_map(|name| Some((name, text(name).filter(|text| !text.is_empty())?)));
        if values { scratch.text(&stream::text(labels)) } else { STREAM }
    });
    let id = made(STREAM_ID).unwrap_or_else(|| if values { scratch.stream_id(labels) } else { STREAM_ID });
    let has = |name: &&str| get(name).is_some_and(|cell| !cell.is_empty());
    let message = [MESSAGE].into_iter().chain(message_names()).find(has);
    // A field with a rarer name of the message stays, because queries refer to it by that name.
    let renamed = message.filter(|name| roles::MESSAGE.contains(name));
    let as_cell = |text| Cell::Model(Value::Str(text));
    let first = [
        (row::TIME, get(row::TIME)),
        (STREAM_ID, Some(as_cell(id))),
        (STREAM, Some(as_cell(labels))),
        (MESSAGE, message.and_then(text).map(as_cell)),
    ];
    columns.retain_mut(|(name, cell)| {
        if cell.as_str().is_none() && !is_reserved(name) && (values || cell.is_empty()) {
            *cell = as_cell(json_text(view, *cell));
        }
        let is_shown = is_reserved(name) || !stream.hides(name);
        is_shown && !matches!(*name, row::TIME | STREAM | STREAM_ID | MESSAGE) && Some(*name) != renamed
    });
    columns.splice(0..0, first.into_iter().filter_map(|(name, cell)| Some((name, cell?))).collect::<Vec<_>>());
    view.keep(columns);
}

/// Returns the text of a value, using JSON for lists.
fn json_text<'a>(view: &View<'a>, cell: Cell<'a>) -> &'a str {
    match cell {
        Cell::Model(Value::List(_)) | Cell::Owned(OwnedValue::List(_)) => {
            view.scratch().text(&cell.to_owned_value().to_flat_text())
        }
        cell => view.scratch().text_of(cell),
    }
}

/// Numbers the rows from 1, separately for each combination of the values of `by`.
pub(crate) fn rank(rows: &mut [Row], by: &[String], into: &str, supervisor: &crate::Supervisor) {
    let into: Arc<str> = into.into();
    let mut counts: BTreeMap<Vec<String>, i64> = BTreeMap::new();
    for row in rows.iter_mut().take_while(|_| !supervisor.is_stopped()) {
        let key = by.iter().map(|name| row.get(name).map(OwnedValue::to_string).unwrap_or_default()).collect();
        let count = counts.entry(key).or_default();
        *count += 1;
        row.push(Arc::clone(&into), OwnedValue::Int(*count));
    }
}
