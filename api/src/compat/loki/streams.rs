//! Reads the lines of a log query page by page, up to the limit.

use axum::http::HeaderMap;
use vigil_index::limits::ROWS_HELD_MAX;
use vigil_query::logql::LogLine;
use vigil_query::{Pipe, SortKey, TIME_FIELD};

use super::args::{Args, Selection};
use super::cells::Cells;
use crate::compat::gaps::warnings;
use crate::http::failure::Failure;
use crate::routes::query::Pager;

/// Limit, direction and spacing of the requested lines.
#[derive(Clone, Copy, Debug)]
pub(super) struct Wanted {
    /// Maximum number of lines.
    pub(super) limit: usize,
    /// Oldest line first.
    pub(super) forward: bool,
    /// Minimum time between two lines, in nanoseconds.
    pub(super) interval: u64,
}

/// Whether the client requests categorized labels.
pub(super) fn categorize(headers: &HeaderMap) -> bool {
    let wishes = headers.get_all("x-loki-response-encoding-flags").iter().filter_map(|value| value.to_str().ok());
    wishes.flat_map(|wishes| wishes.split(',')).any(|wish| wish.trim() == "categorize-labels")
}

/// Returns the lines in order, and any warnings.
pub(super) async fn read(
    args: &Args,
    selection: &Selection,
    wanted: Wanted,
) -> Result<(Vec<LogLine>, Vec<String>), Failure> {
    let plan = selection.plan();
    let mut query = plan.events;
    // With an interval, the number of rows needed is unknown.
    let rows = (wanted.interval == 0).then_some(wanted.limit as u64);
    if wanted.forward {
        // Lines with equal timestamps keep the order in which they were written.
        let keys = [TIME_FIELD, "_id"].map(|field| SortKey { field: field.to_owned(), descending: false });
        query.pipes.push(Pipe::Sort(keys.to_vec()));
        query.pipes.extend(rows.map(Pipe::Limit));
    }
    query.pipes.push(plan.lines);
    let mut pager = Pager::new(args.permitted(query)?, args.now, rows);
    let mut lines = Vec::<LogLine>::new();
    let mut notes = Vec::new();
    let mut seen = 0;
    while lines.len() < wanted.limit && seen < ROWS_HELD_MAX {
        let Some(answer) = pager.next(&args.app, args.deadline).await? else { return Ok((lines, notes)) };
        seen += answer.answer.rows.len();
        args.gaps.note(&answer);
        notes.extend(warnings(&answer));
        for line in answer.answer.rows.iter().filter_map(|row| LogLine::of(&Cells(row))) {
            let is_due = lines.last().is_none_or(|last| last.time.abs_diff(line.time) >= wanted.interval);
            if is_due && lines.len() < wanted.limit {
                lines.push(line);
            }
        }
    }
    if lines.len() < wanted.limit {
        notes.push(format!("only the first {seen} lines were examined; use a shorter time range or interval"));
    }
    Ok((lines, notes))
}
