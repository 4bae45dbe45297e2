//! Translates a log query into a filter, which the index can prune by, and a pipeline for the remaining stages.

mod labels;
mod level;
mod line;
mod regex;
mod test;

use super::ast::{LogQuery, StageKind};
use super::pipeline::{ERROR, ERROR_DETAILS, Output, Pipeline};
use crate::{Filter, Pipe, Query, TimeRange};

pub(super) use labels::is_label;
pub use labels::{DETECTED_LEVEL, Labels, Lookup, SERVICE_NAME, UNKNOWN_SERVICE, label_of};
pub use level::level_of;

/// A log query, ready to run.
#[derive(Clone, Debug, PartialEq)]
pub struct LogPlan {
    /// Selects the events whose lines pass all stages, without modifying them.
    pub events: Query,
    /// Converts such an event to a row for [`LogLine::of`](super::LogLine::of). Sorting and limits go before it.
    pub lines: Pipe,
}

/// Translates a log query over the range `time`. `now` is the current time for templates, in nanoseconds since 1970.
pub fn translate(query: &LogQuery, time: TimeRange, labels: &Labels, now: i64) -> LogPlan {
    let (filter, stages) = split(query, labels);
    let pipe = |stages, output| Pipe::Logql(Box::new(Pipeline::new(stages, output, labels, now)));
    let last_filter = stages.iter().rposition(|stage| matches!(stage, StageKind::Line(_) | StageKind::Label(_)));
    let pipes = last_filter.map(|last| pipe(stages[..=last].to_vec(), Output::Nothing)).into_iter().collect();
    LogPlan { events: Query { time, filter, pipes }, lines: pipe(stages, Output::Line) }
}

/// Returns a filter for the selector and for all tests on unmodified data, and the remaining stages.
pub(super) fn split(query: &LogQuery, labels: &Labels) -> (Filter, Vec<StageKind>) {
    let mut filter = query.matchers.iter().fold(Filter::All, |all, test| all.and(test::matcher(test, labels, true)));
    let mut rest: Vec<StageKind> = Vec::new();
    for stage in query.stages.iter().map(|stage| &stage.kind) {
        match stage {
            StageKind::Line(test) if !rest.iter().any(StageKind::changes_line) => {
                filter = filter.and(line::filter(test, labels));
            }
            StageKind::Label(test) if rest.is_empty() => filter = filter.and(test::label_filter(test, labels)),
            // Grafana appends this to most queries; before the first parser there is no error to drop.
            StageKind::Drop(picks) if rest.is_empty() && picks.iter().all(|pick| is_error_label(&pick.label)) => {}
            _ => rest.push(stage.clone()),
        }
    }
    (filter, rest)
}

fn is_error_label(label: &str) -> bool {
    matches!(label, ERROR | ERROR_DETAILS)
}
