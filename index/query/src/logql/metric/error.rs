//! Errors of metric queries.

use crate::limits::LOGQL_WINDOWS_MAX;
use crate::series::SeriesError;

/// Reason why a metric query cannot be evaluated.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum MetricError {
    /// A stage failed on a line, and the query does not handle such lines.
    #[error("pipeline error {0}; add | __error__=\"\" after the stage to skip such lines")]
    Pipeline(String),
    /// The caller asked to stop.
    #[error("the query was cancelled")]
    Stopped,
    /// Each event would be counted in too many windows.
    #[error(
        "every event would be in {windows} windows; the limit is {LOGQL_WINDOWS_MAX}: use a larger step or a shorter range"
    )]
    Windows {
        /// Number of windows per event.
        windows: u64,
    },
    /// An operation on series failed.
    #[error(transparent)]
    Series(#[from] SeriesError),
}
