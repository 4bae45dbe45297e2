//! `index/volume_range`: like `index/volume`, over time.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::extract::{Request, State};
use axum::response::Response;
use vigil_query::{Bucket, GroupKey, TIME_FIELD};

use super::args::Args;
use super::envelope::{LabelSet, Series, result};
use super::groups::Size;
use super::refused::Refused;
use super::volume::VolumeRequest;
use super::{cells, limit_parameter, optional_query, range_parameters, step_parameter, time, volume_parameters};
use crate::app::App;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::routes::Routes;
use crate::limits::HISTOGRAM_BUCKETS_MAX;
use crate::schemas::common::plain_error;
use crate::schemas::{AnyObject, json_text};

pub(super) fn routes(api: &mut Routes) {
    api.get_or_form("/loki/api/v1/index/volume_range", Need::Read, volume_range, |op| {
        op.id("lokiVolumeRange").summary("Loki: get the log volume over time");
        op.with(optional_query).with(range_parameters).with(step_parameter).with(limit_parameter);
        op.with(volume_parameters);
        op.response(200).json::<AnyObject>().about("A matrix, largest series first").example(json_text!({
            "status": "success",
            "data": {
                "resultType": "matrix",
                "result": [{ "metric": { "level": "error" }, "values": [[1769860800, "12"]] }], "stats": {}
            }
        }));
        op.responses(&[400, 429, 504], plain_error);
    });
}

/// Returns a matrix, largest series first. Each bucket is stamped with its end time.
async fn volume_range(State(app): State<Arc<App>>, request: Request) -> Result<Response, Refused> {
    let mut args = Args::read(app, request).await?;
    let requested = VolumeRequest::read(&mut args).await?;
    let width = time::step(&mut args.params, &requested.range)?;
    let bucket = bucket(&requested, width)?;
    let answered = requested.answer(&args, Some(bucket)).await?;
    let mut series: BTreeMap<LabelSet, BTreeMap<i64, u64>> = BTreeMap::new();
    for row in &answered.rows {
        let Some(at) = cells::time(row).map(|start| bucket_end(start, width, requested.range.to.0)) else { continue };
        for labels in requested.series(row) {
            *series.entry(labels).or_default().entry(at).or_default() += Size::of(row).bytes;
        }
    }
    let mut series: Vec<(LabelSet, BTreeMap<i64, u64>)> = series.into_iter().collect();
    series.sort_by_key(|(_, buckets)| std::cmp::Reverse(buckets.values().sum::<u64>()));
    series.truncate(requested.limit);
    let values = |buckets: BTreeMap<i64, u64>| {
        buckets.into_iter().map(|(at, bytes)| (time::seconds(at), bytes.to_string())).collect()
    };
    let matrix: Vec<Series> =
        series.into_iter().map(|(metric, buckets)| Series { metric, values: values(buckets) }).collect();
    Ok(result("matrix", matrix, answered.warnings))
}

/// Returns a bucket's timestamp as Loki does: its last millisecond, or the end of the range.
fn bucket_end(start: i64, width: i64, end: i64) -> i64 {
    const MILLISECOND: i64 = 1_000_000;
    let next = start.saturating_add(width);
    if next < end { next - MILLISECOND } else { end }
}

/// Returns the group key for buckets aligned to multiples of their width.
fn bucket(requested: &VolumeRequest, width: i64) -> Result<GroupKey, Failure> {
    let length = requested.range.to.0.saturating_sub(requested.range.from.0).max(0);
    if length / width > HISTOGRAM_BUCKETS_MAX as i64 {
        let why = format!("makes more than {HISTOGRAM_BUCKETS_MAX} buckets; use a longer step");
        return Err(Failure::parameter("step", why));
    }
    Ok(GroupKey { field: TIME_FIELD.to_owned(), bucket: Some(Bucket::Time { width, offset: 0 }) })
}
