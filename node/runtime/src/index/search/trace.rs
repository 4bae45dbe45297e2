//! Debug events that tell why a query is slow, incomplete or refused. They describe its work, never its text.

use tracing::Span;
use vigil_backend::{QueryAnswer, QueryFailure, QueryRequest};
use vigil_index::QueryError;

use super::query_metrics::QueryTime;

/// Returns the span in which a query runs.
pub(super) fn query_span(request: &QueryRequest) -> Span {
    let permitted = &request.permitted;
    tracing::debug_span!(
        "query",
        class = permitted.class().name(),
        pipes = permitted.query().pipes.len(),
        limit = request.limit,
        next_page = request.cursor.is_some()
    )
}

/// Logs what a query read and what its answer lacks.
pub(super) fn log_answer(answered: &QueryAnswer, took: QueryTime) {
    let answer = &answered.answer;
    tracing::debug!(
        wall_ms = took.wall.as_millis(),
        cpu_ms = took.cpu.as_millis(),
        partitions = answer.stats.partitions,
        partitions_skipped = answer.stats.partitions_pruned,
        bodies_read = answer.stats.bodies_read,
        bytes_read = answer.stats.bytes_read,
        rows_read = answer.stats.rows_read,
        rows_matched = answer.stats.rows_matched,
        rows_returned = answer.rows.len(),
        complete = answer.complete,
        unreadable = answer.problems.len(),
        gaps = answered.missing.len(),
        "answered a query"
    );
}

/// Logs why a query has no answer. Only the kind of failure is named, because a message may quote the query.
pub(super) fn log_failure(failure: &QueryFailure) {
    let why = match failure {
        QueryFailure::Busy { .. } => "query.concurrency is reached",
        QueryFailure::Query(QueryError::Memory(_)) => "query.memory is used up",
        QueryFailure::Query(QueryError::Cancelled) => "its client left or its time ran out",
        QueryFailure::Query(_) => "the query or its cursor is invalid",
        QueryFailure::Erased => "the event was erased",
        QueryFailure::Absent(_) => "the event cannot be read",
        QueryFailure::Failed(_) => "an internal error",
    };
    tracing::debug!(why, "a query failed");
}
