//! `{"values":[{"value","hits"}]}`: the response format for lists of names and values.

use std::collections::{BTreeMap, BTreeSet};

use axum::http::StatusCode;
use axum::response::Response;
use serde::Serialize;
use vigil_index::Row;
use vigil_query::stream::STREAM_FIELDS;
use vigil_query::{Function, GroupKey, Pipe, Stat, StatFunction, Stats};

use super::args::Args;
use crate::compat::stream_labels::{self, Labels};
use crate::http::failure::Failure;
use crate::http::reply;
use crate::routes::discover::count;

/// Name of the event count column; no field has this name.
pub(super) const COUNT: &str = "_hits";

#[derive(Serialize)]
struct Names {
    values: Vec<Name>,
}

#[derive(Serialize)]
struct Name {
    value: String,
    hits: u64,
}

/// Responds with the most frequent first, then by name. If there are more than `limit`, all hits are 0, which signals
/// truncation to these clients.
pub(super) fn respond(counts: impl IntoIterator<Item = (String, u64)>, limit: Option<u64>) -> Response {
    let mut values: Vec<Name> = counts.into_iter().map(|(value, hits)| Name { value, hits }).collect();
    values.sort_by(|a, b| b.hits.cmp(&a.hits).then_with(|| a.value.cmp(&b.value)));
    let limit = limit.map_or(usize::MAX, |limit| usize::try_from(limit).unwrap_or(usize::MAX));
    if values.len() > limit {
        values.truncate(limit);
        values.iter_mut().for_each(|name| name.hits = 0);
    }
    reply::json(StatusCode::OK, &Names { values })
}

/// Returns a pipe that counts events by these fields.
pub(super) fn counted(by: impl IntoIterator<Item = String>) -> Pipe {
    let count = Stat { function: StatFunction::of(Function::Count, []), only_if: None, name: COUNT.to_owned() };
    Pipe::Stats(Stats { functions: vec![count], by: by.into_iter().map(GroupKey::plain).collect() })
}

/// Returns the event count of each stream.
pub(super) async fn streams(args: &Args) -> Result<BTreeMap<Labels, u64>, Failure> {
    let fields = stream_labels::label_fields(&args.answer([stream_labels::by_stream_fields()]).await?.answer.rows);
    streams_by(args, fields).await
}

/// Like [`streams`], but streams have only those of their labels that are among `fields`.
pub(super) async fn streams_by(args: &Args, mut fields: BTreeSet<String>) -> Result<BTreeMap<Labels, u64>, Failure> {
    fields.remove(STREAM_FIELDS);
    let answer = args.answer([counted(fields.into_iter().chain([STREAM_FIELDS.to_owned()]))]).await?;
    let mut streams = BTreeMap::new();
    for row in &answer.answer.rows {
        *streams.entry(Labels::of(row)).or_default() += count(row, COUNT);
    }
    Ok(streams)
}

/// Pairs the values of `column` with the counts in `hits`.
pub(super) fn pairs<'a>(rows: &'a [Row], column: &'a str, hits: &'a str) -> impl Iterator<Item = (String, u64)> + 'a {
    rows.iter().map(move |row| (crate::routes::discover::text(row, column), count(row, hits)))
}
