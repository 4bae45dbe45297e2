//! The JSON form of queries: a typed tree for programs that build them.
//!
//! A tree is parsed as if it were printed as VQL and parsed again, so both forms follow the same rules. The format is
//! described in `docs/guides/json-query.md`.

mod filter;
mod node;
mod pipe;
mod stats;
mod test;
mod write;

use serde_json::Value;
use vigil_model::Timestamp;

use crate::limits::{PIPES_MAX, QUERY_BYTES_MAX};
use crate::parse::Parser;
use crate::{Number, ParseError, Query, TimeRange};
use crate::{columns, period};
use node::{Node, Result};

/// An error in a JSON query.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message} (at {path:?})")]
pub struct JsonError {
    /// JSON pointer to the offending part, such as `/pipes/1/sort/0`. Empty for the whole query.
    pub path: String,
    /// A one-line description of the error.
    pub message: String,
    /// A one-line suggestion for fixing it.
    pub hint: Option<String>,
}

/// Parses a query from JSON text. Relative times are resolved against `now`.
///
/// The text may have at most [`QUERY_BYTES_MAX`] bytes. This is the entry point for tests and `tests/fuzz/`.
pub fn parse_json(text: &str, now: Timestamp) -> Result<Query> {
    let whole = |message: String| JsonError { path: String::new(), message, hint: None };
    if text.len() > QUERY_BYTES_MAX {
        return Err(whole(format!("query of {} bytes; the limit is {QUERY_BYTES_MAX}", text.len())));
    }
    let value: Value = serde_json::from_str(text).map_err(|error| whole(format!("invalid JSON: {error}")))?;
    from_json(&value, now)
}

/// Parses a query from a JSON value. Relative times are resolved against `now`.
pub fn from_json(value: &Value, now: Timestamp) -> Result<Query> {
    query(&Node::root(value, now))
}

/// Converts a query to JSON that parses back to the same query for any `now`. The oracle for tests and `tests/fuzz/`.
pub fn to_json(query: &Query) -> Value {
    write::query(query)
}

/// Parses `{"time": {"from", "to"}, "filter": …, "pipes": […]}`. All keys are optional.
fn query(node: &Node<'_>) -> Result<Query> {
    let object = node.object(&["time", "filter", "pipes"])?;
    let filter = match object.get("filter") {
        Some(node) => filter::checked(&node)?,
        None => crate::Filter::All,
    };
    let mut pipes = Vec::new();
    for node in object.get("pipes").map_or(Ok(Vec::new()), |node| node.list())? {
        pipes.extend(pipe::checked(&node)?);
        if pipes.len() > PIPES_MAX {
            return node.fail(format!("more than {PIPES_MAX} pipes"), "join some of them");
        }
    }
    columns::resolve(&mut pipes);
    let requested = object.get("time").map_or(Ok(TimeRange::ALL), |node| time_range(&node))?;
    Ok(Query { time: filter.time_range().intersect(&requested), filter, pipes })
}

fn time_range(node: &Node<'_>) -> Result<TimeRange> {
    let object = node.object(&["from", "to"])?;
    let bound = |key, open| object.get(key).map_or(Ok(open), |node| time(&node));
    Ok(TimeRange { from: bound("from", TimeRange::ALL.from)?, to: bound("to", TimeRange::ALL.to)? })
}

/// Parses a date, a time, `now` or `now-5m`. A date means its start.
fn time(node: &Node<'_>) -> Result<Timestamp> {
    let text = node.text()?;
    let moment = match text.strip_prefix("now") {
        Some("") => Some(node.now),
        Some(shift) => {
            duration(shift.strip_prefix('+').unwrap_or(shift)).map(|nanos| Timestamp(node.now.0.saturating_add(nanos)))
        }
        None => period::read_with_year(&text).map(|period| period.start),
    };
    moment.map_or_else(|| node.fail("invalid time", "write 2026-08-01T12:00:00Z, 2026-08-01, now or now-5m"), Ok)
}

fn duration(text: &str) -> Option<i64> {
    match Number::duration(text)? {
        Number::Int(nanos) => Some(nanos),
        Number::Float(_) => None,
    }
}

/// Parses all of the VQL `text` with `read`. Errors are reported at `node`.
fn reread<T>(node: &Node<'_>, text: &str, read: impl FnOnce(&mut Parser<'_>) -> crate::parse::Result<T>) -> Result<T> {
    let mut parser = Parser::new(text, node.now);
    let result = read(&mut parser).and_then(|value| {
        parser.skip_space();
        match parser.peek() {
            None => Ok(value),
            Some(_) => parser.fail(parser.here(), "unexpected trailing input", "remove it"),
        }
    });
    result.map_err(|error| error_at(node, text, error))
}

/// Converts a VQL error into an error at `node`, quoting the offending text.
fn error_at(node: &Node<'_>, text: &str, error: ParseError) -> JsonError {
    let near = crate::error::shown(text.get(error.span).unwrap_or_default());
    let message = if near.is_empty() { error.message } else { format!("{} (`{near}`)", error.message) };
    JsonError { path: node.path.clone(), message, hint: error.hint }
}
