//! `query`: evaluates an instant metric query.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::response::Response;
use vigil_query::logql::Expression;
use vigil_query::series::{Matrix, Steps};

use super::args::Args;
use super::envelope::{Sample, number, result};
use super::refused::Refused;
use super::{metric, time};
use crate::app::App;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::routes::Routes;
use crate::schemas::common::plain_error;
use crate::schemas::{AnyObject, json_text};

pub(super) fn routes(api: &mut Routes) {
    api.get_or_form("/loki/api/v1/query", Need::Read, query, |op| {
        op.id("lokiQuery").summary("Loki: run an instant query");
        op.query("query").required().about("LogQL query");
        op.query("time").about("Evaluation time; defaults to now");
        op.response(200).json::<AnyObject>().about("A vector or a scalar").example(json_text!({
            "status": "success",
            "data": {
                "resultType": "vector",
                "result": [{ "metric": { "service_name": "cart" }, "value": [1769860800, "12"] }], "stats": {}
            }
        }));
        op.responses(&[400, 429, 504], plain_error);
    });
}

/// Returns a vector or a scalar. Log queries are rejected.
async fn query(State(app): State<Arc<App>>, request: Request) -> Result<Response, Refused> {
    let mut args = Args::read(app, request).await?;
    let at = time::moment(&mut args.params, "time")?.unwrap_or(args.now);
    let (text, expression) = args.expression()?;
    let Expression::Metric(metric_query) = expression else {
        let why = "is a log query, but a metric query is required; use query_range for lines, or count_over_time to count them";
        return Err(Failure::parameter("query", why).into());
    };
    let steps = Steps::instant(at.0);
    Ok(metric::respond(&args, &text, &metric_query, steps, |matrix, warnings, _| answer(matrix, warnings)).await?)
}

fn answer(matrix: Matrix, warnings: Vec<String>) -> Response {
    let scalar = matrix.scalar;
    let samples = matrix.series.into_iter().filter_map(|series| {
        let (at, value) = series.samples.last().copied()?;
        Some(Sample { metric: series.labels, value: (time::seconds(at), number(value)) })
    });
    let mut samples: Vec<Sample> = samples.collect();
    match samples.pop_if(|_| scalar) {
        Some(sample) => result("scalar", sample.value, warnings),
        None => result("vector", samples, warnings),
    }
}
