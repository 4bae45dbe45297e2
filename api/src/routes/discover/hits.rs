//! `GET|POST /v1/hits`: counts events over time, optionally split by fields.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use schemars::JsonSchema;
use serde::Serialize;
use vigil_index::{OwnedValue, Row};
use vigil_model::Timestamp;
use vigil_query::{Function, Pipe, Stat, StatFunction, Stats, TIME_FIELD, TimeRange};

use super::histogram::{self, Histogram};
use super::step::{read_distance, read_step, round_step};
use super::{Overview, histogram::Series as Counts, selection_parameters};
use crate::app::App;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::reply;
use crate::http::routes::Routes;
use crate::limits::{HISTOGRAM_BUCKETS_MAX, HISTOGRAM_FIELDS_MAX};
use crate::routes::query::{Envelope, run_whole};
use crate::schemas::json_text;

const PARAMETERS: &[&str] =
    &["q", "lang", "from", "to", "step", "offset", "by", "fields_limit", "class", "extra_filters", "timeout"];
/// Default number of separate series.
const FIELDS_LIMIT: usize = 10;
const FIELDS_LIMIT_MAX: usize = 1_000;

pub(super) fn routes(api: &mut Routes) {
    api.get_or_post("/v1/hits", Need::Read, hits, |op| {
        op.id("hits").summary("Count events over time");
        op.with(selection_parameters);
        op.query("step")
            .about("Bucket width, such as `1m` or seconds; defaults to a round width that gives about 60 buckets");
        op.query("offset").about("Shifts the buckets by up to a day; with `-1h`, days begin at midnight in UTC+1");
        op.query("by").about("Field to split the counts by; repeatable");
        op.query("fields_limit")
            .integer()
            .min(0)
            .max(1_000)
            .default(10)
            .about("Number of series to return separately; the rest are merged into a last series with empty `fields`");
        op.response(200)
            .json::<Hits>()
            .about(
                "Series, largest first. Each has one bucket per step, including empty ones, up to 11,000. Without \
                 `from` and `to`, the histogram spans its events",
            )
            .example(json_text!({
                "step_s": 60.0,
                "series": [{
                    "fields": { "level": "error" }, "timestamps": ["2026-01-31T11:59:00Z"], "values": [12],
                    "total": 12
                }],
                "total": 12,
                "as_of": {
                    "frontier": "5f0c7a6a2d4ef3d8b21b6f1f1a1ab5cb3ec8cbd2a6a44d5be86ad2ee6a3b0f11", "arrival": 90,
                    "time": "2026-01-31T12:00:05Z"
                },
                "complete": true, "missing": [],
                "stats": {
                    "candidates": 3, "frames_read": 3, "rows_read": 192, "rows_matched": 12, "rows_by_columns": 0,
                    "bytes_read": 48112, "shelves": 0, "shelves_pruned": 0, "cpu_us": 0, "elapsed_ms": 1.4
                }
            }));
        op.errors(&[400, 403, 429, 504]);
    });
}

/// Response of `/v1/hits`.
#[derive(Serialize, JsonSchema)]
struct Hits {
    step_s: f64,
    series: Vec<Series>,
    total: u64,
    #[serde(flatten)]
    envelope: Envelope,
}

/// Counts of the events with these field values. Among several series, one with empty `fields` combines all remaining
/// events.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "HitSeries")]
struct Series {
    fields: BTreeMap<String, String>,
    timestamps: Vec<String>,
    values: Vec<u64>,
    total: u64,
}

/// The histogram parameters of a request.
struct Shape {
    by: Vec<String>,
    step: Option<i64>,
    /// How long after a multiple of the step each bucket begins.
    offset: i64,
    most: usize,
}

/// Returns a histogram of the matching events.
async fn hits(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let mut overview = Overview::read(app, request).await?;
    let shape = Shape::read(std::mem::take(&mut overview.params))?;
    let range = range(&overview).await?;
    let grid = Grid::new(&range, shape.step.unwrap_or_else(|| round_step(&range)), shape.offset)?;
    let permitted = overview.parsed.permitted([histogram::pipe(&shape.by, grid.step, shape.offset)])?;
    let answer = run_whole(&overview.app, permitted, overview.parsed.reference_time, overview.deadline).await?;
    let (envelope, rows, _) = Envelope::of(answer, &overview.access, overview.began.elapsed());
    Ok(reply::json(StatusCode::OK, &written(&rows, &shape, &grid, envelope)))
}

fn written(rows: &[Row], shape: &Shape, grid: &Grid, envelope: Envelope) -> Hits {
    let counted = Histogram::of(rows, &shape.by).into_series(shape.most);
    let series: Vec<Series> = counted.into_iter().map(|counts| filled(counts, &shape.by, grid)).collect();
    let total = series.iter().map(|series| series.total).sum();
    Hits { step_s: grid.step as f64 / 1e9, series, total, envelope }
}

/// Builds a series with a bucket for every step of the range, including empty ones.
fn filled(mut counts: Counts, by: &[String], grid: &Grid) -> Series {
    for start in grid.starts() {
        counts.counts.entry(start).or_default();
    }
    let values = counts.values.unwrap_or_default();
    Series {
        fields: by.iter().cloned().zip(values).collect(),
        timestamps: counts.counts.keys().map(|start| Timestamp(*start).to_string()).collect(),
        values: counts.counts.into_values().collect(),
        total: counts.total,
    }
}

impl Shape {
    fn read(mut params: Params) -> Result<Shape, Failure> {
        let by: BTreeSet<String> = params.take_all("by").into_iter().filter(|field| !field.is_empty()).collect();
        if by.len() > HISTOGRAM_FIELDS_MAX {
            return Err(Failure::parameter("by", format!("names more than {HISTOGRAM_FIELDS_MAX} fields")));
        }
        if by.contains(TIME_FIELD) {
            return Err(Failure::parameter("by", "`_time` is already used for the buckets"));
        }
        let step = read_step(&mut params, "step")?;
        let offset = read_distance(&mut params, "offset")?.unwrap_or(0);
        if !(-Timestamp::DAY..=Timestamp::DAY).contains(&offset) {
            return Err(Failure::parameter("offset", "must be between -1d and 1d"));
        }
        let most = params.read::<usize>("fields_limit")?.unwrap_or(FIELDS_LIMIT);
        if most > FIELDS_LIMIT_MAX {
            return Err(Failure::parameter("fields_limit", format!("must be at most {FIELDS_LIMIT_MAX}")));
        }
        params.finish(PARAMETERS)?;
        Ok(Shape { by: by.into_iter().collect(), step, offset, most })
    }
}

/// A run of consecutive time buckets.
struct Grid {
    first: i64,
    step: i64,
    count: i64,
}

impl Grid {
    fn new(range: &TimeRange, step: i64, offset: i64) -> Result<Grid, Failure> {
        let first = range.from.0.saturating_sub(offset).div_euclid(step).saturating_mul(step).saturating_add(offset);
        let length = i128::from(range.to.0) - i128::from(first);
        let count = length.max(0).unsigned_abs().div_ceil(u128::from(step.unsigned_abs()));
        if count > HISTOGRAM_BUCKETS_MAX as u128 {
            let why =
                format!("there would be {count} buckets, at most {HISTOGRAM_BUCKETS_MAX} are shown; take a wider one");
            return Err(Failure::parameter("step", why));
        }
        Ok(Grid { first, step, count: count as i64 })
    }

    fn starts(&self) -> impl Iterator<Item = i64> {
        (0..self.count).map(|n| self.first.saturating_add(n.saturating_mul(self.step)))
    }
}

/// Returns the histogram's time range: that of the query, with open ends taken from its events.
async fn range(overview: &Overview) -> Result<TimeRange, Failure> {
    let requested = overview.parsed.query.time;
    if requested.from > Timestamp::MIN && requested.to < Timestamp::MAX {
        return Ok(requested);
    }
    let permitted = overview.parsed.permitted([extent()])?;
    let answer = run_whole(&overview.app, permitted, overview.parsed.reference_time, overview.deadline).await?;
    let times = answer.answer.rows.first().and_then(|row| Some((time(row, "first")?, time(row, "last")?)));
    let Some((first, last)) = times else {
        return Ok(TimeRange { from: overview.parsed.reference_time, to: overview.parsed.reference_time });
    };
    let from = if requested.from > Timestamp::MIN { requested.from } else { first };
    let to = if requested.to < Timestamp::MAX { requested.to } else { Timestamp(last.0.saturating_add(1)) };
    Ok(TimeRange { from, to })
}

/// Returns a pipe that finds the first and last event time.
fn extent() -> Pipe {
    let of_time = |function, name: &str| Stat {
        function: StatFunction::of(function, [TIME_FIELD.to_owned()]),
        only_if: None,
        name: name.to_owned(),
    };
    Pipe::Stats(Stats { functions: vec![of_time(Function::Min, "first"), of_time(Function::Max, "last")], by: vec![] })
}

fn time(row: &Row, column: &str) -> Option<Timestamp> {
    match row.get(column)? {
        OwnedValue::Time(time) => Some(*time),
        other => other.to_string().parse().ok(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn buckets_cover_the_range_and_no_more() {
        let grid = |from, to, step| {
            let grid = Grid::new(&TimeRange { from: Timestamp(from), to: Timestamp(to) }, step, 0)?;
            Ok(grid.starts().collect::<Vec<i64>>())
        };
        assert_eq!(grid(5, 25, 10), Ok(vec![0, 10, 20]));
        assert_eq!(grid(0, 20, 10), Ok(vec![0, 10]));
        assert_eq!(grid(-5, 1, 10), Ok(vec![-10, 0]));
        assert_eq!(grid(7, 7, 1), Ok(vec![]));
        let error: Result<Vec<i64>, Failure> = grid(i64::MIN, i64::MAX, 1);
        assert!(error.is_err_and(|why| why.to_string().contains("at most 11000")));
    }
}
