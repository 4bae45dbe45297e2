//! Decodes Prometheus's protobuf format, the only one with native histograms.
//!
//! A response is a sequence of `io.prometheus.client.MetricFamily` messages, each preceded by its length. Lists stay
//! encoded until they are iterated over, since their elements take far more memory than bytes.

use std::borrow::Cow;

use vigil_ingest::protocols::wire::{Malformed, Message, Wire};
use vigil_promql::{Histogram, ResetHint};

use super::{SyntaxError, TextLabel, add_label};
use crate::MetricType;
use crate::remote_write::HistogramMessage;

/// Why a response cannot be decoded.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ProtobufError {
    #[error(transparent)]
    Malformed(#[from] Malformed),
    #[error(transparent)]
    Syntax(#[from] SyntaxError),
    #[error("{0}")]
    Histogram(String),
}

type Result<T> = std::result::Result<T, ProtobufError>;

/// The metrics of one name.
pub(crate) struct Family<'t> {
    pub(crate) name: &'t str,
    pub(crate) help: &'t str,
    pub(crate) unit: &'t str,
    pub(crate) metric_type: MetricType,
    fields: Fields<'t>,
}

/// A counter, gauge, summary or histogram with one set of labels.
pub(crate) struct Metric<'t> {
    pub(crate) labels: Vec<TextLabel<'t>>,
    pub(crate) time: Option<i64>,
    /// Since when it has been counting.
    pub(crate) start_time: Option<i64>,
    metric_type: MetricType,
    /// The message of its type.
    content: Fields<'t>,
}

/// A quantile of a summary, or a bucket of a classic histogram.
pub(crate) struct Part<'t> {
    pub(crate) bound: f64,
    pub(crate) value: f64,
    pub(crate) exemplar: Option<Exemplar<'t>>,
}

pub(crate) struct Exemplar<'t> {
    pub(crate) labels: Vec<TextLabel<'t>>,
    pub(crate) value: f64,
    pub(crate) time: Option<i64>,
}

impl<'t> Family<'t> {
    /// Takes the family at the start of `rest`.
    pub(crate) fn take(rest: &mut &'t [u8]) -> Result<Family<'t>> {
        let mut delimited = Message(rest);
        let length = usize::try_from(delimited.varint()?).map_err(|_| Malformed::Cut)?;
        let (bytes, following) = delimited.0.split_at_checked(length).ok_or(Malformed::Cut)?;
        *rest = following;

        let fields = Fields::of(bytes)?;
        let name = fields.text(1)?;
        if name.is_empty() {
            return Err(SyntaxError::Expected("a metric name").into());
        }
        let metric_type = match fields.integer(3) {
            0 => MetricType::Counter,
            1 => MetricType::Gauge,
            2 => MetricType::Summary,
            3 => MetricType::Unknown,
            4 => MetricType::Histogram,
            5 => MetricType::GaugeHistogram,
            _ => return Err(SyntaxError::Expected("a type such as counter, gauge, histogram or summary").into()),
        };
        Ok(Family { name, help: fields.text(2)?, unit: fields.text(5)?, metric_type, fields })
    }

    pub(crate) fn metrics(&self) -> impl Iterator<Item = Result<Metric<'t>>> {
        self.fields.messages(4).map(|fields| Metric::of(fields?, self.metric_type))
    }
}

impl<'t> Metric<'t> {
    fn of(fields: Fields<'t>, metric_type: MetricType) -> Result<Metric<'t>> {
        let (content_field, start_time_field) = match metric_type {
            MetricType::Gauge => (2, None),
            MetricType::Counter => (3, Some(3)),
            MetricType::Summary => (4, Some(4)),
            MetricType::Histogram | MetricType::GaugeHistogram => (7, Some(15)),
            _ => (5, None),
        };
        let content = fields.message(content_field)?.unwrap_or_default();
        let start_time = match start_time_field {
            Some(number) => content.time(number)?,
            None => None,
        };
        let time = Some(fields.integer(6).cast_signed()).filter(|time| *time != 0);
        Ok(Metric { labels: fields.labels()?, time, start_time, metric_type, content })
    }

    /// Returns the value of a counter, a gauge or an untyped metric.
    pub(crate) fn value(&self) -> f64 {
        self.content.double(1)
    }

    /// Returns the exemplar of a counter.
    pub(crate) fn exemplar(&self) -> Result<Option<Exemplar<'t>>> {
        self.content.message(2)?.map(Exemplar::of).transpose()
    }

    /// Returns the number of observations in a summary or histogram.
    pub(crate) fn count(&self) -> f64 {
        self.content.count()
    }

    pub(crate) fn sum(&self) -> f64 {
        self.content.double(2)
    }

    pub(crate) fn parts(&self) -> impl Iterator<Item = Result<Part<'t>>> {
        self.content.messages(3).map(|fields| {
            let fields = fields?;
            if self.metric_type == MetricType::Summary {
                return Ok(Part { bound: fields.double(1), value: fields.double(2), exemplar: None });
            }
            let exemplar = fields.message(3)?.map(Exemplar::of).transpose()?;
            Ok(Part { bound: fields.double(2), value: fields.count(), exemplar })
        })
    }

    /// Whether a histogram has a native form. One without observations shows that by a zero bucket or an empty span.
    pub(crate) fn is_native(&self) -> bool {
        let content = self.content;
        let has_zero_bucket = content.double(6) > 0.0 || content.integer(7) > 0 || content.double(8) > 0.0;
        let has_spans = content.last(9).is_some() || content.last(12).is_some();
        has_zero_bucket || has_spans
    }

    pub(crate) fn encoded_bytes(&self) -> usize {
        self.content.0.len()
    }

    /// Returns the native form of a histogram. Remote write has the same fields under other numbers.
    pub(crate) fn native_histogram(&self) -> Result<Histogram> {
        let has_float_counts = self.content.double(4) > 0.0;
        let mut message = HistogramMessage::default();
        for (number, value) in self.content.all() {
            let in_remote_write = match (number, has_float_counts) {
                // The count, as an integer or a float, and the sum.
                (1, false) => 1,
                (4, true) => 2,
                (2, _) => 3,
                // The count of the zero bucket in the form that is not in use.
                (7, true) | (8, false) => continue,
                // The schema, the zero bucket, and the spans and counts on both sides of it.
                (5..=14, _) => number - 1,
                _ => continue,
            };
            message.read_field(in_remote_write, value)?;
        }
        let mut histogram = message.into_histogram().map_err(|error| ProtobufError::Histogram(error.to_string()))?;
        if self.metric_type == MetricType::GaugeHistogram {
            histogram.hint = ResetHint::Gauge;
        }
        Ok(histogram)
    }

    /// Returns the first exemplars of a native histogram. Older libraries attach them only to the classic buckets.
    pub(crate) fn native_exemplars(&self, count_max: usize) -> Result<Vec<Exemplar<'t>>> {
        if self.content.last(16).is_some() {
            return self.content.messages(16).take(count_max).map(|fields| Exemplar::of(fields?)).collect();
        }
        let of_buckets = self.parts().filter_map(|part| part.map(|part| part.exemplar).transpose());
        of_buckets.take(count_max).collect()
    }
}

impl<'t> Exemplar<'t> {
    fn of(fields: Fields<'t>) -> Result<Exemplar<'t>> {
        Ok(Exemplar { labels: fields.labels()?, value: fields.double(2), time: fields.time(3)? })
    }
}

/// A well-formed message. A field that is missing has the default of its type.
#[derive(Clone, Copy, Default)]
struct Fields<'t>(&'t [u8]);

impl<'t> Fields<'t> {
    fn of(bytes: &'t [u8]) -> Result<Fields<'t>> {
        for field in Message(bytes) {
            field?;
        }
        Ok(Fields(bytes))
    }

    fn all(self) -> impl Iterator<Item = (u32, Wire<'t>)> {
        Message(self.0).flatten()
    }

    fn values(self, wanted: u32) -> impl Iterator<Item = Wire<'t>> {
        self.all().filter(move |(number, _)| *number == wanted).map(|(_, value)| value)
    }

    fn last(self, number: u32) -> Option<Wire<'t>> {
        self.values(number).last()
    }

    fn integer(self, number: u32) -> u64 {
        if let Some(Wire::Varint(integer)) = self.last(number) { integer } else { 0 }
    }

    fn double(self, number: u32) -> f64 {
        if let Some(Wire::Fixed64(bits)) = self.last(number) { f64::from_bits(bits) } else { 0.0 }
    }

    fn text(self, number: u32) -> Result<&'t str> {
        let Some(Wire::Bytes(bytes)) = self.last(number) else { return Ok("") };
        str::from_utf8(bytes).map_err(|_| SyntaxError::NotUtf8.into())
    }

    fn messages(self, number: u32) -> impl Iterator<Item = Result<Fields<'t>>> {
        self.values(number).map(|value| match value {
            Wire::Bytes(bytes) => Fields::of(bytes),
            _ => Err(Malformed::Kind.into()),
        })
    }

    fn message(self, number: u32) -> Result<Option<Fields<'t>>> {
        self.messages(number).last().transpose()
    }

    /// Reads a `google.protobuf.Timestamp` as milliseconds.
    fn time(self, number: u32) -> Result<Option<i64>> {
        let Some(time) = self.message(number)? else { return Ok(None) };
        let seconds = time.integer(1).cast_signed();
        let nanoseconds = time.integer(2).cast_signed();
        Ok(Some(seconds.saturating_mul(1_000).saturating_add(nanoseconds / 1_000_000)))
    }

    /// Reads the count of a summary, a histogram or a bucket. A float overrides the integer.
    fn count(self) -> f64 {
        let float = self.double(4);
        if float > 0.0 { float } else { self.integer(1) as f64 }
    }

    /// Reads the labels of a metric or an exemplar.
    fn labels(self) -> Result<Vec<TextLabel<'t>>> {
        let mut labels = Vec::new();
        for pair in self.messages(1) {
            let pair = pair?;
            let name = pair.text(1)?;
            if name.is_empty() {
                return Err(SyntaxError::Expected("a label name").into());
            }
            add_label(&mut labels, Cow::Borrowed(name), Cow::Borrowed(pair.text(2)?))?;
        }
        Ok(labels)
    }
}
