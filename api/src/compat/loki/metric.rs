//! Evaluates metric queries: runs the leaves of the plan sequentially and computes the rest from their results.

use axum::response::Response;
use vigil_index::{Reservation, Row, Supervisor};
use vigil_model::Timestamp;
use vigil_query::logql::{self, Gather, Metric};
use vigil_query::series::{Matrix, Steps};
use vigil_query::{Filter, TimeRange};

use super::args::{Args, metric_failure};
use super::cells::Cells;
use super::fields;
use crate::http::failure::Failure;

/// How far before the first step to look for field names, in nanoseconds.
const FIELDS_SINCE: i64 = 3_600_000_000_000;
/// Rows that are gathered before other requests get a turn. One row may count for every step.
const ROWS_PER_TURN: usize = 32;
/// Memory of a sample while it is rendered: two numbers as values, and as JSON.
const RENDERED_SAMPLE_BYTES: usize = 96;

/// Makes the response from the series and the warnings. It may leave off once the supervisor is stopped.
pub(super) type Render = fn(Matrix, Vec<String>, &Supervisor) -> Response;

/// Responds with the series at these steps.
pub(super) async fn respond(
    args: &Args,
    text: &str,
    metric: &Metric,
    steps: Steps,
    render: Render,
) -> Result<Response, Failure> {
    let seen = TimeRange { from: Timestamp(steps.start.saturating_sub(FIELDS_SINCE)), to: Timestamp(steps.end) };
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
    let computing = tokio::task::spawn_blocking(move || {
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
