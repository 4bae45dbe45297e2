//! Evaluates metric queries: runs the leaves of the plan sequentially and computes the rest from their results.

use axum::response::Response;
use vigil_backend::run_blocking;
use vigil_index::{Reservation, Row, Supervisor};
use vigil_model::Timestamp;
use vigil_query::logql::{self, Gather, Metric};
use vigil_query::series::{Matrix, Steps};
use vigil_query::{Filter, TimeRange};

use super::args::{Args, metric_failure};
use super::cells::Cells;
use super::fields;
use crate::http::failure::Failure;

/// Rows that are gathered before other requests get a turn. One row may count for every step.
const ROWS_PER_TURN: usize = 32;
/// Memory of a sample while it is rendered: two numbers as values, and as JSON.
const RENDERED_SAMPLE_BYTES: usize = 96;

/// Makes the response from the series and the warnings. It may leave off once the supervisor is stopped.
pub(super) type Render = fn(Matrix, Vec<String>, &Supervisor) -> Response;

/// Returns a time range that covers all windows of the expression.
fn times_read(metric: &Metric, steps: &Steps) -> TimeRange {
    let windows = |length: i64, offset: i64| TimeRange {
        from: Timestamp(steps.start.saturating_sub(offset).saturating_sub(length)),
        to: Timestamp(steps.end.saturating_sub(offset).saturating_add(1)),
    };
    match metric {
        Metric::Range(aggregation) => windows(aggregation.range.length, aggregation.range.offset),
        Metric::Vector(aggregation) => times_read(&aggregation.inner, steps),
        Metric::LabelReplace(replace) => times_read(&replace.inner, steps),
        Metric::Binary(binary) => {
            let left = times_read(&binary.left, steps);
            let right = times_read(&binary.right, steps);
            TimeRange { from: left.from.min(right.from), to: left.to.max(right.to) }
        }
        Metric::Constant(_) | Metric::Literal(_) => windows(0, 0),
    }
}

/// Responds with the series at these steps.
pub(super) async fn respond(
    args: &Args,
    text: &str,
    metric: &Metric,
    steps: Steps,
    render: Render,
) -> Result<Response, Failure> {
    let seen = times_read(metric, &steps);
    let labels = fields::known(args, text, seen, Filter::All).await?;
    let plan = logql::plan(metric, steps, &labels, args.now.0).map_err(metric_failure)?;
    let supervisor = args.app.backend.search().supervise_query();
    let _cancel = supervisor.stop_on_drop();
    let mut leaves = Vec::new();
    let mut reservations = Vec::new();
    let mut warnings = Vec::new();
    for leaf in &plan.leaves {
        let mut gather = leaf.gather();
        let mut next = Some(&leaf.query);
        let mut memory = supervisor.reserve(0);
        while let Some(query) = next {
            let answered = args.whole(query.clone()).await?;
            args.deadline.limit(add_rows(&mut gather, &answered.rows, &mut memory)).await??;
            warnings.extend(answered.warnings);
            next = gather.next_query();
        }
        leaves.push(gather.finish());
        reservations.push(memory);
    }
    warnings.sort();
    // Many samples take a while, so this runs on a blocking thread.
    let computing = run_blocking(move || {
        let matrix = logql::evaluate_until(&plan, &leaves, &|| supervisor.is_stopped());
        drop((leaves, reservations));
        supervisor.check()?;
        rendered(matrix.map_err(metric_failure)?, warnings, render, &supervisor)
    });
    let computed = args.deadline.limit(computing).await?;
    computed.map_err(|error| Failure::Internal(format!("cannot evaluate the metric query: {error}")))?
}

/// Gathers the rows of a leaf. It yields now and then, so that a timeout or a disconnect can end it.
async fn add_rows(gather: &mut Gather<'_>, rows: &[Row], memory: &mut Reservation) -> Result<(), Failure> {
    for turn in rows.chunks(ROWS_PER_TURN) {
        turn.iter().try_for_each(|row| gather.add(&Cells(row))).map_err(metric_failure)?;
        memory.set(gather.bytes());
        memory.supervisor().check()?;
        tokio::task::yield_now().await;
    }
    Ok(())
}

fn rendered(
    matrix: Matrix,
    warnings: Vec<String>,
    render: Render,
    supervisor: &Supervisor,
) -> Result<Response, Failure> {
    let samples: usize = matrix.series.iter().map(|series| series.samples.len()).sum();
    let _memory = supervisor.reserve(samples * RENDERED_SAMPLE_BYTES);
    let response = render(matrix, warnings, supervisor);
    supervisor.check()?;
    Ok(response)
}
