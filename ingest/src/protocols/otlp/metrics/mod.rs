//! Decodes OTLP's `ExportMetricsServiceRequest`, in protobuf or JSON, one data point at a time. `vigil_metrics::otlp`
//! translates the points into samples.

mod header;
mod messages;

use vigil_model::limits::RECORD_BYTES_MAX;

use super::items::Items;
use super::messages::{KeyValue, resource};
use super::value::Flattener;
use super::{Encoding, Malformed, Signal, Step, Walk};
use crate::Refusal;

pub use self::messages::{Buckets, Quantile};

/// Maximum bytes of an encoded data point or resource. Decoded, it may take fifty times as much.
const MESSAGE_BYTES_MAX: usize = RECORD_BYTES_MAX;

/// The names of attributes, each with its value as text.
pub type Attributes = Vec<(String, String)>;

/// The resources of a request, each followed by its metrics. Scopes are skipped.
pub struct MetricsExport<'b> {
    encoding: Encoding,
    walk: Walk<'b>,
}

/// A part of a request.
pub enum Item<'b> {
    /// The attributes of the resource that the following metrics belong to, or why they cannot be decoded.
    Resource(Result<Attributes, Refusal>),
    Metric(Metric<'b>),
}

/// A metric, whose data points are decoded on demand.
pub struct Metric<'b> {
    pub name: String,
    pub description: String,
    /// The unit, as a code of UCUM such as `By/s`.
    pub unit: String,
    pub kind: MetricKind,
    /// It has no meaning for gauges and summaries.
    pub temporality: Temporality,
    encoding: Encoding,
    points: Items<'b>,
}

/// The type of a metric.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MetricKind {
    Gauge,
    /// A sum that only grows.
    MonotonicSum,
    /// A sum that may also fall.
    Sum,
    Histogram,
    ExponentialHistogram,
    Summary,
}

/// Since when the points of a sum or a histogram count.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Temporality {
    Unspecified,
    /// Since the previous point.
    Delta,
    /// Since a fixed start.
    Cumulative,
}

/// A data point of any type.
#[derive(Clone, Debug, PartialEq)]
pub struct DataPoint {
    pub attributes: Attributes,
    /// 0 if it is unknown.
    pub start_time_unix_nano: u64,
    pub time_unix_nano: u64,
    /// Whether it marks the end of its series, in which case its numbers mean nothing.
    pub has_no_recorded_value: bool,
    pub value: PointValue,
    pub exemplars: Vec<Exemplar>,
}

/// The numbers of a data point.
#[derive(Clone, Debug, PartialEq)]
pub enum PointValue {
    Number(Option<f64>),
    Histogram(ExplicitHistogram),
    ExponentialHistogram(ExponentialHistogram),
    Summary(Summary),
}

/// A histogram with explicit bounds.
#[derive(Clone, Debug, PartialEq)]
pub struct ExplicitHistogram {
    pub count: u64,
    pub sum: Option<f64>,
    /// The upper bounds of all buckets but the last.
    pub bounds: Vec<f64>,
    /// The observations in each bucket alone.
    pub bucket_counts: Vec<u64>,
}

/// A histogram whose bucket `i` ends at 2^((i + 1) / 2^scale).
#[derive(Clone, Debug, PartialEq)]
pub struct ExponentialHistogram {
    pub count: u64,
    pub sum: Option<f64>,
    pub scale: i32,
    pub zero_count: u64,
    pub zero_threshold: f64,
    pub positive: Buckets,
    pub negative: Buckets,
}

/// Quantiles that the sender has computed.
#[derive(Clone, Debug, PartialEq)]
pub struct Summary {
    pub count: u64,
    pub sum: f64,
    pub quantiles: Vec<Quantile>,
}

/// One of the observations of a data point.
#[derive(Clone, Debug, PartialEq)]
pub struct Exemplar {
    pub attributes: Attributes,
    pub time_unix_nano: u64,
    pub value: f64,
    /// In hexadecimal; empty if there is none.
    pub trace_id: String,
    /// In hexadecimal; empty if there is none.
    pub span_id: String,
}

impl<'b> MetricsExport<'b> {
    pub fn open(encoding: Encoding, body: &'b [u8]) -> Result<MetricsExport<'b>, Malformed> {
        Ok(MetricsExport { encoding, walk: Walk::new(Signal::Metrics, encoding, body)? })
    }

    /// Returns the next resource or metric, or `None` after the last.
    pub fn next_item(&mut self) -> Result<Option<Item<'b>>, Malformed> {
        while let Some(step) = self.walk.step()? {
            match step {
                Step::Resource(bytes) => return Ok(Some(Item::Resource(self.resource_attributes(bytes)))),
                Step::Scope(_) => {}
                Step::Record(bytes) => {
                    if let Some(metric) = header::read(self.encoding, bytes)? {
                        return Ok(Some(Item::Metric(metric)));
                    }
                }
            }
        }
        Ok(None)
    }

    fn resource_attributes(&self, bytes: &[u8]) -> Result<Attributes, Refusal> {
        as_texts(&resource(self.encoding, sized(bytes, "resource")?)?.attributes)
    }
}

impl Metric<'_> {
    /// Returns the next data point, or `None` after the last. An invalid point does not affect the others.
    pub fn next_point(&mut self) -> Option<Result<DataPoint, PointError>> {
        match self.points.next().transpose()? {
            Ok(bytes) => Some(messages::data_point(self.kind, self.encoding, bytes).map_err(PointError::Point)),
            Err(malformed) => {
                self.points = Items::none();
                Some(Err(PointError::Request(malformed)))
            }
        }
    }
}

/// Why a data point cannot be read.
#[derive(Clone, Debug)]
pub enum PointError {
    /// Only this point is invalid.
    Point(Refusal),
    /// The list of points is broken.
    Request(Malformed),
}

/// Checks that a message is small enough to decode at once.
fn sized<'b>(bytes: &'b [u8], what: &'static str) -> Result<&'b [u8], Refusal> {
    if bytes.len() > MESSAGE_BYTES_MAX {
        return Err(Refusal::Malformed { what, why: format!("it has more than {MESSAGE_BYTES_MAX} bytes") });
    }
    Ok(bytes)
}

/// Converts values to text: lists and maps to JSON, and null to the empty text.
fn as_texts(attributes: &[KeyValue]) -> Result<Attributes, Refusal> {
    let mut flattener = Flattener::default();
    let as_text = |attribute: &KeyValue| {
        let value = match &attribute.value {
            Some(any) if any.value.is_some() => flattener.plain(any)?.into_owned(),
            _ => String::new(),
        };
        Ok((String::from_utf8_lossy(&attribute.key).into_owned(), value))
    };
    attributes.iter().map(as_text).collect()
}
