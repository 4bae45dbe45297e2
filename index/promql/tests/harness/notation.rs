//! Reads the lines of a script that have a series with its points or its start times.

pub(super) use vigil_promql::notation::quoted;
use vigil_promql::notation::{Point, labels, points, split_count, split_terms};
use vigil_promql::{Engine, LabelSet, Options, Query, QueryResult};

use super::{MemoryStore, Mismatch, Result, invalid};

impl From<vigil_promql::notation::NotationError> for Mismatch {
    fn from(error: vigil_promql::notation::NotationError) -> Mismatch {
        Mismatch(error.to_string())
    }
}

pub(super) struct SeriesLine {
    pub(super) labels: LabelSet,
    /// One entry for each interval; `None` for `_`.
    pub(super) points: Vec<Option<Point>>,
}

/// A line such as `up@st _ -1m-1mx3`.
pub(super) struct StartTimesLine {
    pub(super) labels: LabelSet,
    /// For each interval, the milliseconds from the sample to its start time.
    pub(super) offsets: Vec<Option<i64>>,
}

pub(super) fn start_times_line(mut line: &str) -> Result<StartTimesLine> {
    let labels = labels(&mut line)?;
    let mut offsets = Vec::new();
    for item in line.trim_start().trim_start_matches("@st").split_whitespace().take_while(|item| !item.starts_with('#'))
    {
        let (terms, count) = split_count(item);
        if terms == "_" {
            offsets.extend(vec![None; count.unwrap_or(1)]);
            continue;
        }
        let (first, increment) = split_terms(terms);
        let first = milliseconds(first)?;
        let increment = if increment.is_empty() { 0 } else { milliseconds(increment)? };
        offsets.extend((0..=count.unwrap_or(0) as i64).map(|index| Some(first + index * increment)));
    }
    Ok(StartTimesLine { labels, offsets })
}

/// Reads a duration, which is a number in PromQL.
pub(super) fn milliseconds(text: &str) -> Result<i64> {
    let engine = Engine { storage: &MemoryStore::default(), options: Options::default(), is_cancelled: &|| false };
    let answer = Query::parse(text).ok().and_then(|query| engine.instant(&query, 0).ok());
    match answer.map(|answer| answer.result) {
        Some(QueryResult::Scalar(seconds)) => Ok((seconds * 1000.0).round() as i64),
        _ => Err(invalid("duration", text)),
    }
}

pub(super) fn series_line(line: &str) -> Result<SeriesLine> {
    let mut rest = line;
    let is_number = line.split_whitespace().next().is_some_and(|word| word.parse::<f64>().is_ok());
    let labels = if is_number { LabelSet::new() } else { labels(&mut rest)? };
    Ok(SeriesLine { labels, points: points(rest)? })
}
