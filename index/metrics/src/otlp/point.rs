//! Translates one data point into the samples of one or more series.

use vigil_ingest::protocols::otlp::metrics::{
    Buckets, DataPoint, Exemplar, ExplicitHistogram, ExponentialHistogram, PointValue, Summary,
};
use vigil_promql::{Bucket, Histogram, Label, LabelSet, Layout, METRIC_NAME, ResetHint, STALE};

use super::Failure;
use super::names::labels_of;
use super::target::Target;
use crate::push::{Collector, HistogramError, PushError, SCHEMAS, Wholeness, check_histogram, merge_buckets};
use crate::{Point, SeriesIndex};

/// The zero threshold that Prometheus gives a histogram without one.
const DEFAULT_ZERO_THRESHOLD: f64 = 1e-128;
/// The characters that OpenMetrics allows in the labels of an exemplar.
const EXEMPLAR_CHARS_MAX: usize = 128;

/// Adds the samples of a point, and returns their time. Nothing is added of an invalid point.
pub(super) fn add(
    collector: &mut Collector<'_>,
    name: &str,
    target: &Target,
    point: DataPoint,
) -> Result<i64, Failure> {
    if point.time_unix_nano == 0 {
        return Err(Failure::NoTime);
    }
    let mut labels = labels_of(point.attributes)?;
    // As in Prometheus, an attribute of the point wins over one of its resource.
    for (name, value) in &target.promoted {
        labels.entry(name.clone()).or_insert_with(|| value.clone());
    }
    let identity = &target.identity;
    labels.remove(METRIC_NAME);
    labels.retain(|name, _| !identity.contains_key(name));
    let mut writer = PointWriter {
        collector,
        name,
        labels,
        identity,
        time: millis(point.time_unix_nano),
        start_time: millis(point.start_time_unix_nano),
        is_stale: point.has_no_recorded_value,
    };
    match point.value {
        PointValue::Number(None) if !writer.is_stale => return Err(Failure::NoValue),
        PointValue::Number(value) => {
            let series = writer.float("", None, value.unwrap_or(STALE))?;
            writer.exemplars(series, &point.exemplars)?;
        }
        PointValue::Histogram(histogram) => writer.classic_histogram(&histogram, point.exemplars)?,
        PointValue::ExponentialHistogram(_) if writer.is_stale => {
            writer.float("", None, STALE)?;
        }
        PointValue::ExponentialHistogram(histogram) => writer.native_histogram(&histogram, &point.exemplars)?,
        PointValue::Summary(summary) => writer.summary(&summary)?,
    }
    Ok(writer.time)
}

fn millis(nanos: u64) -> i64 {
    (nanos / 1_000_000).cast_signed()
}

/// What the samples of one point have in common.
struct PointWriter<'a, 'c> {
    collector: &'a mut Collector<'c>,
    name: &'a str,
    /// The attributes of the point, except those that `identity` replaces.
    labels: LabelSet,
    identity: &'a LabelSet,
    time: i64,
    start_time: i64,
    is_stale: bool,
}

impl PointWriter<'_, '_> {
    /// Adds the series with this suffix of the name. `extra` replaces an attribute of the same name.
    fn series(&mut self, suffix: &str, extra: Option<Label<'_>>) -> Result<SeriesIndex, PushError> {
        let name = format!("{}{suffix}", self.name);
        let all = self.labels.iter().chain(self.identity);
        let mut labels: Vec<Label<'_>> = all.map(|(name, value)| (&**name, &**value)).collect();
        if let Some(extra) = extra {
            labels.retain(|(name, _)| *name != extra.0);
            labels.push(extra);
        }
        labels.push((METRIC_NAME, &name));
        Ok(self.collector.add_series(&mut labels)?.expect("the labels have distinct names, and a metric name"))
    }

    fn float(&mut self, suffix: &str, extra: Option<Label<'_>>, value: f64) -> Result<SeriesIndex, PushError> {
        let series = self.series(suffix, extra)?;
        let value = if self.is_stale { STALE } else { value };
        self.collector.add_float(Point { series, time: self.time, value, start_time: self.start_time })?;
        Ok(series)
    }

    fn summary(&mut self, summary: &Summary) -> Result<(), PushError> {
        self.float("_sum", None, summary.sum)?;
        self.float("_count", None, summary.count as f64)?;
        for quantile in &summary.quantiles {
            self.float("", Some(("quantile", &number_label(quantile.quantile))), quantile.value)?;
        }
        Ok(())
    }

    fn classic_histogram(
        &mut self,
        histogram: &ExplicitHistogram,
        mut exemplars: Vec<Exemplar>,
    ) -> Result<(), Failure> {
        let ExplicitHistogram { count, sum, bounds, bucket_counts } = histogram;
        if !bounds.is_sorted_by(|a, b| a < b) || bounds.iter().any(|bound| bound.is_nan()) {
            return Err(HistogramError::Bounds.into());
        }
        // Only the end of a series may come with bounds and without counts.
        let needs_counts = !bounds.is_empty() && !self.is_stale;
        if needs_counts && bucket_counts.len() != bounds.len() + 1 {
            return Err(HistogramError::Buckets.into());
        }
        // The point that ends a series usually has no sum, although the earlier ones had.
        if sum.is_some() || self.is_stale {
            self.float("_sum", None, sum.unwrap_or(STALE))?;
        }
        self.float("_count", None, *count as f64)?;
        exemplars.sort_by(|a, b| a.value.total_cmp(&b.value));
        let mut later_exemplars = exemplars.as_slice();
        let mut cumulative = 0.0;
        for (index, bound) in bounds.iter().enumerate().filter(|(_, bound)| **bound < f64::INFINITY) {
            cumulative += bucket_counts.get(index).map_or(0.0, |count| *count as f64);
            let series = self.float("_bucket", Some(("le", &number_label(*bound))), cumulative)?;
            let within = later_exemplars.iter().take_while(|exemplar| exemplar.value <= *bound).count();
            self.exemplars(series, &later_exemplars[..within])?;
            later_exemplars = &later_exemplars[within..];
        }
        let series = self.float("_bucket", Some(("le", "+Inf")), *count as f64)?;
        Ok(self.exemplars(series, later_exemplars)?)
    }

    fn native_histogram(&mut self, given: &ExponentialHistogram, exemplars: &[Exemplar]) -> Result<(), Failure> {
        if given.scale < *SCHEMAS.start() {
            return Err(HistogramError::Schema(given.scale.into()).into());
        }
        let schema = given.scale.min(*SCHEMAS.end());
        let halvings = given.scale.abs_diff(schema);
        let zero_threshold = if given.zero_threshold == 0.0 { DEFAULT_ZERO_THRESHOLD } else { given.zero_threshold };
        let value = Histogram {
            layout: Layout::Exponential { schema: schema as i8, zero_threshold },
            count: given.count as f64,
            sum: given.sum.unwrap_or_default(),
            zero_count: given.zero_count as f64,
            positive: native_buckets(&given.positive, halvings)?,
            negative: native_buckets(&given.negative, halvings)?,
            hint: ResetHint::Unknown,
        };
        check_histogram(&value, Wholeness::Integers)?;
        let series = self.series("", None)?;
        self.collector.add_histogram(Point { series, time: self.time, value, start_time: self.start_time })?;
        Ok(self.exemplars(series, exemplars)?)
    }

    fn exemplars(&mut self, series: SeriesIndex, exemplars: &[Exemplar]) -> Result<(), PushError> {
        for exemplar in exemplars {
            let ids = [("trace_id", exemplar.trace_id.as_str()), ("span_id", exemplar.span_id.as_str())];
            let ids = ids.into_iter().filter(|(_, id)| !id.is_empty());
            // Of two labels with one name the later wins, so the ids come last.
            let attributes = exemplar.attributes.iter().map(|(name, value)| (name.as_str(), value.as_str()));
            let mut labels: Vec<Label<'_>> = attributes.chain(ids.clone()).collect();
            let chars: usize = labels.iter().map(|(name, value)| name.chars().count() + value.chars().count()).sum();
            if chars > EXEMPLAR_CHARS_MAX {
                labels = ids.collect();
            }
            let time = if exemplar.time_unix_nano == 0 { self.time } else { millis(exemplar.time_unix_nano) };
            self.collector.add_exemplar(series, &labels, time, exemplar.value)?;
        }
        Ok(())
    }
}

fn native_buckets(given: &Buckets, halvings: u32) -> Result<Vec<Bucket>, HistogramError> {
    let mut buckets = Vec::new();
    // OpenTelemetry numbers a bucket by its lower bound, and Prometheus by its upper one.
    for (index, count) in (i64::from(given.offset) + 1..).zip(&given.bucket_counts) {
        if *count > 0 {
            let index = i32::try_from(index).map_err(|_| HistogramError::Index)?;
            buckets.push(Bucket { index, count: *count as f64 });
        }
    }
    merge_buckets(&mut buckets, halvings);
    Ok(buckets)
}

/// Formats the value of `le` or `quantile`: as short as possible, and without an exponent.
fn number_label(number: f64) -> String {
    if number == f64::NEG_INFINITY { "-Inf".to_owned() } else { number.to_string() }
}
