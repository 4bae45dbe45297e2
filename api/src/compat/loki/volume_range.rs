//! `index/volume_range`: like `index/volume`, over time.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::extract::{Request, State};
use axum::response::Response;
use vigil_query::{Bucket, GroupKey, TIME_FIELD};

use super::args::Args;
use super::cells;
use super::envelope::{LabelSet, Series, result};
use super::groups::Size;
use super::refused::Refused;
use super::time;
use super::volume::VolumeRequest;
use crate::app::App;
use crate::http::failure::Failure;
use crate::limits::HISTOGRAM_BUCKETS_MAX;

/// Returns a matrix, largest series first. Each bucket is stamped with its end time.
pub(super) async fn volume_range(State(app): State<Arc<App>>, request: Request) -> Result<Response, Refused> {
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
