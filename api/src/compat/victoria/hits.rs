//! `/select/logsql/hits`: counts events per time bucket.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use serde::Serialize;
use vigil_model::Timestamp;

use super::args::Args;
use super::refused::Refused;
use super::{query_parameters, range_parameters};
use crate::app::App;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::reply;
use crate::http::routes::Routes;
use crate::limits::HISTOGRAM_FIELDS_MAX;
use crate::routes::discover::{Histogram, Series, pipe, read_distance, read_step};
use crate::schemas::common::{extra_filters_parameter, plain_error, timeout_parameter};
use crate::schemas::{AnyObject, json_text};

pub(super) fn routes(api: &mut Routes) {
    api.get_or_post("/select/logsql/hits", Need::Read, hits, |op| {
        op.id("logsqlHits").summary("VictoriaLogs: count events over time");
        op.with(query_parameters).with(range_parameters).with(extra_filters_parameter).with(timeout_parameter);
        op.query("step").default("1d");
        op.query("offset");
        op.query("field").about("Field to split the counts by; repeatable");
        op.query("fields_limit").integer().min(0);
        op.response(200).json::<AnyObject>().about("Counts per time bucket").example(json_text!({
            "hits": [{ "fields": {}, "timestamps": ["2026-01-31T00:00:00Z"], "values": [12], "total": 12 }]
        }));
        op.responses(&[400, 429, 503], plain_error);
    });
}

#[derive(Serialize)]
struct Hits {
    hits: Vec<Group>,
}

/// One series, with only its non-empty buckets.
#[derive(Serialize)]
struct Group {
    fields: BTreeMap<String, String>,
    timestamps: Vec<String>,
    values: Vec<u64>,
    total: u64,
}

/// Returns counts per `step`, by default per day.
async fn hits(State(app): State<Arc<App>>, request: Request) -> Result<Response, Refused> {
    let mut args = Args::read_filter(app, request).await?;
    let step = read_step(&mut args.params, "step")?.unwrap_or(Timestamp::DAY);
    let offset = read_distance(&mut args.params, "offset")?.unwrap_or(0);
    let fields = fields(&mut args)?;
    let most = args.params.read::<usize>("fields_limit")?.filter(|most| *most > 0).unwrap_or(usize::MAX);
    let answer = args.answer([pipe(&fields, step, offset)]).await?;
    let series = Histogram::of(&answer.answer.rows, &fields).into_series(most);
    let hits = series.into_iter().map(|series| group(series, &fields)).collect();
    Ok(reply::json(StatusCode::OK, &Hits { hits }))
}

fn fields(args: &mut Args) -> Result<Vec<String>, Failure> {
    let fields: BTreeSet<String> =
        args.params.take_all("field").into_iter().filter(|field| !field.is_empty()).collect();
    match fields.len() <= HISTOGRAM_FIELDS_MAX {
        true => Ok(fields.into_iter().collect()),
        false => Err(Failure::parameter("field", format!("names more than {HISTOGRAM_FIELDS_MAX} fields"))),
    }
}

/// Converts a series. The one that sums up all remaining groups has no fields.
fn group(series: Series, fields: &[String]) -> Group {
    let values = series.values.unwrap_or_default();
    Group {
        fields: fields.iter().cloned().zip(values).collect(),
        timestamps: series.counts.keys().map(|start| Timestamp(*start).to_string()).collect(),
        values: series.counts.into_values().collect(),
        total: series.total,
    }
}
