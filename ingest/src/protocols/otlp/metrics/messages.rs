//! The messages of data points, which are decoded whole from protobuf or JSON.

use data_encoding::HEXLOWER;
use prost::Message;
use serde::Deserialize;

use super::{
    DataPoint, Exemplar, ExplicitHistogram, ExponentialHistogram, MetricKind, PointValue, Summary, as_texts, sized,
};
use crate::Refusal;
use crate::protocols::otlp::messages::{KeyValue, decode};
use crate::protocols::otlp::{Encoding, json};

/// The bit of `flags` that marks the end of a series.
const NO_RECORDED_VALUE: u32 = 1;

/// `opentelemetry.proto.metrics.v1.NumberDataPoint`.
#[derive(Clone, PartialEq, Message, Deserialize)]
#[serde(rename_all = "camelCase", default)]
struct NumberPoint {
    #[prost(message, repeated, tag = "7")]
    #[serde(deserialize_with = "json::list")]
    attributes: Vec<KeyValue>,
    #[prost(fixed64, tag = "2")]
    #[serde(deserialize_with = "json::whole")]
    start_time_unix_nano: u64,
    #[prost(fixed64, tag = "3")]
    #[serde(deserialize_with = "json::whole")]
    time_unix_nano: u64,
    #[prost(double, optional, tag = "4")]
    #[serde(deserialize_with = "json::double")]
    as_double: Option<f64>,
    #[prost(sfixed64, optional, tag = "6")]
    #[serde(deserialize_with = "json::some_whole")]
    as_int: Option<i64>,
    #[prost(message, repeated, tag = "5")]
    #[serde(deserialize_with = "json::list")]
    exemplars: Vec<ExemplarMessage>,
    #[prost(uint32, tag = "8")]
    #[serde(deserialize_with = "json::whole")]
    flags: u32,
}

/// `opentelemetry.proto.metrics.v1.HistogramDataPoint`.
#[derive(Clone, PartialEq, Message, Deserialize)]
#[serde(rename_all = "camelCase", default)]
struct HistogramPoint {
    #[prost(message, repeated, tag = "9")]
    #[serde(deserialize_with = "json::list")]
    attributes: Vec<KeyValue>,
    #[prost(fixed64, tag = "2")]
    #[serde(deserialize_with = "json::whole")]
    start_time_unix_nano: u64,
    #[prost(fixed64, tag = "3")]
    #[serde(deserialize_with = "json::whole")]
    time_unix_nano: u64,
    #[prost(fixed64, tag = "4")]
    #[serde(deserialize_with = "json::whole")]
    count: u64,
    #[prost(double, optional, tag = "5")]
    #[serde(deserialize_with = "json::double")]
    sum: Option<f64>,
    #[prost(fixed64, repeated, tag = "6")]
    #[serde(deserialize_with = "json::counts")]
    bucket_counts: Vec<u64>,
    #[prost(double, repeated, tag = "7")]
    #[serde(deserialize_with = "json::doubles")]
    explicit_bounds: Vec<f64>,
    #[prost(message, repeated, tag = "8")]
    #[serde(deserialize_with = "json::list")]
    exemplars: Vec<ExemplarMessage>,
    #[prost(uint32, tag = "10")]
    #[serde(deserialize_with = "json::whole")]
    flags: u32,
}

/// `opentelemetry.proto.metrics.v1.ExponentialHistogramDataPoint`.
#[derive(Clone, PartialEq, Message, Deserialize)]
#[serde(rename_all = "camelCase", default)]
struct ExponentialPoint {
    #[prost(message, repeated, tag = "1")]
    #[serde(deserialize_with = "json::list")]
    attributes: Vec<KeyValue>,
    #[prost(fixed64, tag = "2")]
    #[serde(deserialize_with = "json::whole")]
    start_time_unix_nano: u64,
    #[prost(fixed64, tag = "3")]
    #[serde(deserialize_with = "json::whole")]
    time_unix_nano: u64,
    #[prost(fixed64, tag = "4")]
    #[serde(deserialize_with = "json::whole")]
    count: u64,
    #[prost(double, optional, tag = "5")]
    #[serde(deserialize_with = "json::double")]
    sum: Option<f64>,
    #[prost(sint32, tag = "6")]
    #[serde(deserialize_with = "json::whole")]
    scale: i32,
    #[prost(fixed64, tag = "7")]
    #[serde(deserialize_with = "json::whole")]
    zero_count: u64,
    #[prost(message, optional, tag = "8")]
    positive: Option<Buckets>,
    #[prost(message, optional, tag = "9")]
    negative: Option<Buckets>,
    #[prost(uint32, tag = "10")]
    #[serde(deserialize_with = "json::whole")]
    flags: u32,
    #[prost(message, repeated, tag = "11")]
    #[serde(deserialize_with = "json::list")]
    exemplars: Vec<ExemplarMessage>,
    #[prost(double, tag = "14")]
    #[serde(deserialize_with = "json::double_or_zero")]
    zero_threshold: f64,
}

/// Consecutive buckets of an exponential histogram.
#[derive(Clone, PartialEq, Message, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Buckets {
    /// The index of the first bucket.
    #[prost(sint32, tag = "1")]
    #[serde(deserialize_with = "json::whole")]
    pub offset: i32,
    #[prost(uint64, repeated, tag = "2")]
    #[serde(deserialize_with = "json::counts")]
    pub bucket_counts: Vec<u64>,
}

/// `opentelemetry.proto.metrics.v1.SummaryDataPoint`.
#[derive(Clone, PartialEq, Message, Deserialize)]
#[serde(rename_all = "camelCase", default)]
struct SummaryPoint {
    #[prost(message, repeated, tag = "7")]
    #[serde(deserialize_with = "json::list")]
    attributes: Vec<KeyValue>,
    #[prost(fixed64, tag = "2")]
    #[serde(deserialize_with = "json::whole")]
    start_time_unix_nano: u64,
    #[prost(fixed64, tag = "3")]
    #[serde(deserialize_with = "json::whole")]
    time_unix_nano: u64,
    #[prost(fixed64, tag = "4")]
    #[serde(deserialize_with = "json::whole")]
    count: u64,
    #[prost(double, tag = "5")]
    #[serde(deserialize_with = "json::double_or_zero")]
    sum: f64,
    #[prost(message, repeated, tag = "6")]
    #[serde(deserialize_with = "json::list")]
    quantile_values: Vec<Quantile>,
    #[prost(uint32, tag = "8")]
    #[serde(deserialize_with = "json::whole")]
    flags: u32,
}

/// The value at one quantile of a summary.
#[derive(Clone, PartialEq, Message, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Quantile {
    #[prost(double, tag = "1")]
    #[serde(deserialize_with = "json::double_or_zero")]
    pub quantile: f64,
    #[prost(double, tag = "2")]
    #[serde(deserialize_with = "json::double_or_zero")]
    pub value: f64,
}

/// `opentelemetry.proto.metrics.v1.Exemplar`.
#[derive(Clone, PartialEq, Message, Deserialize)]
#[serde(rename_all = "camelCase", default)]
struct ExemplarMessage {
    #[prost(message, repeated, tag = "7")]
    #[serde(deserialize_with = "json::list")]
    filtered_attributes: Vec<KeyValue>,
    #[prost(fixed64, tag = "2")]
    #[serde(deserialize_with = "json::whole")]
    time_unix_nano: u64,
    #[prost(double, optional, tag = "3")]
    #[serde(deserialize_with = "json::double")]
    as_double: Option<f64>,
    #[prost(sfixed64, optional, tag = "6")]
    #[serde(deserialize_with = "json::some_whole")]
    as_int: Option<i64>,
    #[prost(bytes = "vec", tag = "4")]
    #[serde(deserialize_with = "json::hexadecimal")]
    span_id: Vec<u8>,
    #[prost(bytes = "vec", tag = "5")]
    #[serde(deserialize_with = "json::hexadecimal")]
    trace_id: Vec<u8>,
}

/// Decodes a data point of a metric of this kind.
pub(super) fn data_point(kind: MetricKind, encoding: Encoding, bytes: &[u8]) -> Result<DataPoint, Refusal> {
    const WHAT: &str = "data point";
    let bytes = sized(bytes, WHAT)?;
    match kind {
        MetricKind::Gauge | MetricKind::MonotonicSum | MetricKind::Sum => of_number(decode(encoding, bytes, WHAT)?),
        MetricKind::Histogram => of_histogram(decode(encoding, bytes, WHAT)?),
        MetricKind::ExponentialHistogram => of_exponential(decode(encoding, bytes, WHAT)?),
        MetricKind::Summary => of_summary(decode(encoding, bytes, WHAT)?),
    }
}

fn of_number(point: NumberPoint) -> Result<DataPoint, Refusal> {
    Ok(DataPoint {
        attributes: as_texts(&point.attributes)?,
        start_time_unix_nano: point.start_time_unix_nano,
        time_unix_nano: point.time_unix_nano,
        has_no_recorded_value: point.flags & NO_RECORDED_VALUE != 0,
        value: PointValue::Number(number(point.as_double, point.as_int)),
        exemplars: exemplars(&point.exemplars)?,
    })
}

fn of_histogram(point: HistogramPoint) -> Result<DataPoint, Refusal> {
    let histogram = ExplicitHistogram {
        count: point.count,
        sum: point.sum,
        bounds: point.explicit_bounds,
        bucket_counts: point.bucket_counts,
    };
    Ok(DataPoint {
        attributes: as_texts(&point.attributes)?,
        start_time_unix_nano: point.start_time_unix_nano,
        time_unix_nano: point.time_unix_nano,
        has_no_recorded_value: point.flags & NO_RECORDED_VALUE != 0,
        value: PointValue::Histogram(histogram),
        exemplars: exemplars(&point.exemplars)?,
    })
}

fn of_exponential(point: ExponentialPoint) -> Result<DataPoint, Refusal> {
    let histogram = ExponentialHistogram {
        count: point.count,
        sum: point.sum,
        scale: point.scale,
        zero_count: point.zero_count,
        zero_threshold: point.zero_threshold,
        positive: point.positive.unwrap_or_default(),
        negative: point.negative.unwrap_or_default(),
    };
    Ok(DataPoint {
        attributes: as_texts(&point.attributes)?,
        start_time_unix_nano: point.start_time_unix_nano,
        time_unix_nano: point.time_unix_nano,
        has_no_recorded_value: point.flags & NO_RECORDED_VALUE != 0,
        value: PointValue::ExponentialHistogram(histogram),
        exemplars: exemplars(&point.exemplars)?,
    })
}

fn of_summary(point: SummaryPoint) -> Result<DataPoint, Refusal> {
    Ok(DataPoint {
        attributes: as_texts(&point.attributes)?,
        start_time_unix_nano: point.start_time_unix_nano,
        time_unix_nano: point.time_unix_nano,
        has_no_recorded_value: point.flags & NO_RECORDED_VALUE != 0,
        value: PointValue::Summary(Summary { count: point.count, sum: point.sum, quantiles: point.quantile_values }),
        exemplars: Vec::new(),
    })
}

fn number(as_double: Option<f64>, as_int: Option<i64>) -> Option<f64> {
    as_double.or(as_int.map(|whole| whole as f64))
}

/// Converts the exemplars that have a value. OTLP calls the others invalid.
fn exemplars(messages: &[ExemplarMessage]) -> Result<Vec<Exemplar>, Refusal> {
    let mut exemplars = Vec::new();
    for message in messages {
        let Some(value) = number(message.as_double, message.as_int) else { continue };
        exemplars.push(Exemplar {
            attributes: as_texts(&message.filtered_attributes)?,
            time_unix_nano: message.time_unix_nano,
            value,
            trace_id: id(&message.trace_id),
            span_id: id(&message.span_id),
        });
    }
    Ok(exemplars)
}

/// An id of only zeros means that there is none.
fn id(bytes: &[u8]) -> String {
    if bytes.iter().all(|byte| *byte == 0) { String::new() } else { HEXLOWER.encode(bytes) }
}
