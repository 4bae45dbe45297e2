//! Computes `field_names` for a whole pack from its summary, in the usual cases.

use vigil_columns::PackSummary;
use vigil_model::common::Reading;
use vigil_model::roles;
use vigil_query::RowSet;
use vigil_query::common::{Reference, message_names};
use vigil_query::logsql::{MESSAGE, STREAM, STREAM_ID, TIME_COPY};
use vigil_query::stream::{SOURCE, STREAM_FIELDS, Stream};

use super::{Census, is_plain_in_logsql};
use crate::columns::StreamBatch;
use crate::columns::field::Field;
use crate::row::is_reserved;

/// Names, each with the number of events in which it is not empty.
type Totals<'a> = Vec<(&'a str, usize)>;

impl Census {
    /// Returns `None` if that depends on which fields occur together.
    pub(crate) fn totals<'a>(&'a self, pack: &StreamBatch<'a>) -> Option<Totals<'a>> {
        match self {
            Census::Stored { copies } => of_stored(copies, pack),
            Census::Logsql if self.suits(pack.labels.columns) => of_logsql(pack),
            Census::Logsql => None,
        }
    }
}

fn of_stored<'a>(copies: &'a [(String, String)], pack: &StreamBatch<'a>) -> Option<Totals<'a>> {
    let mut totals = filled(pack.summary, |name| !is_reserved(name) && !copies.iter().any(|(_, into)| into == name));
    for (from, into) in copies {
        totals.push((into, of_common(from, pack)?));
    }
    Some(totals)
}

fn of_common<'a>(name: &'a str, pack: &StreamBatch<'a>) -> Option<usize> {
    if let Some(field) = label(name, pack) {
        return Some(rows_where(pack.summary, |stream| is_filled(&field, stream)));
    }
    let Reference::Common(field) = Reference::of(name) else { return None };
    let candidates = field.candidates().iter();
    let is_as_stored =
        candidates.clone().all(|candidate| matches!(candidate.reading, Reading::Any | Reading::NotEmpty));
    let (_, rows) = sole_source(pack.summary, candidates.map(|candidate| candidate.name))?;
    is_as_stored.then_some(rows)
}

fn of_logsql<'a>(pack: &StreamBatch<'a>) -> Option<Totals<'a>> {
    const ADDED: [&str; 3] = [TIME_COPY, STREAM, STREAM_ID];
    let summary = pack.summary;
    if summary.fields().any(|(name, total)| total.has_empty_others || ADDED.contains(&name)) {
        return None;
    }
    let names = [MESSAGE].into_iter().chain(message_names().filter(|name| *name != MESSAGE));
    let (message, with_message) = sole_source(summary, names)?;
    let lists = label(STREAM_FIELDS, pack)?;
    if lists.values.iter().any(|list| Stream::of(list.and_then(|list| list.as_str())).has_gained_fields()) {
        return None;
    }
    let sources = label(SOURCE, pack)?;
    let hides_source = |stream| Stream::of(lists.value(stream).and_then(|list| list.as_str())).hides(SOURCE);

    let mut totals =
        filled(summary, |name| is_plain_in_logsql(name) || roles::MESSAGE.contains(&name) && name != message);
    totals.push((MESSAGE, with_message));
    // Most streams have the same list, and it is slow to search.
    let mut hides = vec![None; lists.values.len()];
    let shows_source = |stream: usize| {
        is_filled(&sources, stream)
            && !*hides[usize::from(lists.codes[stream])].get_or_insert_with(|| hides_source(stream))
    };
    totals.push((SOURCE, rows_where(summary, shows_source)));
    totals.extend(ADDED.map(|name| (name, summary.total_rows())));
    Some(totals)
}

fn filled(summary: &PackSummary, is_shown: impl Fn(&str) -> bool) -> Totals<'_> {
    summary.fields().filter(|(name, _)| is_shown(name)).map(|(name, total)| (name, total.filled)).collect()
}

/// Returns the first of these fields that occurs, and its filled rows, unless a later one may stand in for it.
fn sole_source<'n>(summary: &PackSummary, names: impl Iterator<Item = &'n str>) -> Option<(&'n str, usize)> {
    let mut present = names.filter_map(|name| Some((name, summary.field(name)?.filled)));
    present.next().filter(|(_, rows)| *rows == summary.total_rows() || present.next().is_none())
}

fn label<'a>(name: &'a str, pack: &StreamBatch<'a>) -> Option<Field<'a>> {
    let all = RowSet::all(pack.labels.columns.rows());
    if pack.knows(name) { Field::read(name, &pack.labels, &all).ok() } else { None }
}

fn is_filled(field: &Field<'_>, stream: usize) -> bool {
    field.cell(stream).is_some_and(|cell| !cell.is_empty())
}

fn rows_where(summary: &PackSummary, mut holds: impl FnMut(usize) -> bool) -> usize {
    let streams = summary.rows.iter().enumerate();
    streams.filter(|(stream, _)| holds(*stream)).map(|(_, rows)| usize::from(*rows)).sum()
}
