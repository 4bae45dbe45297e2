//! The registry of Vigil's own metrics, which `GET /metrics` fills and encodes.
//!
//! A part of the node keeps its counters as it likes, and adds them to [`Metrics`] when a scrape asks. Nothing
//! is global, and a series disappears with the peer or source that it describes.

use std::collections::BTreeMap;
use std::time::Duration;

use prometheus::TextEncoder;
use prometheus::proto::{self, LabelPair, Metric, MetricFamily, MetricType};

/// The metrics of one scrape, by name.
#[derive(Debug, Default)]
pub struct Metrics {
    families: BTreeMap<&'static str, MetricFamily>,
}

/// Names and values of labels, in the order in which they are written.
pub type Labels<'a> = &'a [(&'static str, &'a str)];

impl Metrics {
    /// The content type of [`Metrics::into_text`].
    pub const CONTENT_TYPE: &str = "text/plain; version=0.0.4; charset=utf-8";

    /// Adds a value that can rise and fall.
    pub fn gauge(&mut self, name: &'static str, help: &str, value: impl MetricValue) {
        self.labelled_gauge(name, help, &[], value);
    }

    /// Adds a value that only rises while the process runs. Its name ends in `_total`.
    pub fn counter(&mut self, name: &'static str, help: &str, value: impl MetricValue) {
        self.labelled_counter(name, help, &[], value);
    }

    /// Adds one series of a gauge.
    pub fn labelled_gauge(&mut self, name: &'static str, help: &str, labels: Labels<'_>, value: impl MetricValue) {
        let mut gauge = proto::Gauge::default();
        gauge.set_value(value.into_f64());
        self.add(name, help, MetricType::GAUGE, labels, Metric::from_gauge(gauge));
    }

    /// Adds one series of a counter.
    pub fn labelled_counter(&mut self, name: &'static str, help: &str, labels: Labels<'_>, value: impl MetricValue) {
        let mut counter = proto::Counter::default();
        counter.set_value(value.into_f64());
        let mut series = Metric::default();
        series.set_counter(counter);
        self.add(name, help, MetricType::COUNTER, labels, series);
    }

    /// Adds one series of a histogram, in seconds.
    pub fn histogram(&mut self, name: &'static str, help: &str, labels: Labels<'_>, durations: &DurationHistogram) {
        let mut series = Metric::default();
        series.set_histogram(durations.to_proto());
        self.add(name, help, MetricType::HISTOGRAM, labels, series);
    }

    /// Encodes the metrics in the Prometheus text format, sorted by name.
    pub fn into_text(self) -> String {
        let families: Vec<MetricFamily> = self.families.into_values().collect();
        let mut text = TextEncoder::new().encode_to_string(&families).expect("every family has a name and a series");
        // `promtool` refuses a gauge with a counter's suffix. Released names stay, and the encoder lacks `untyped`.
        let gauges = families.iter().filter(|family| family.get_field_type() == MetricType::GAUGE);
        for name in gauges.map(MetricFamily::name).filter(|name| name.ends_with("_total")) {
            text = text.replace(&format!("# TYPE {name} gauge"), &format!("# TYPE {name} untyped"));
        }
        text
    }

    fn add(&mut self, name: &'static str, help: &str, kind: MetricType, labels: Labels<'_>, mut series: Metric) {
        let family = self.families.entry(name).or_insert_with(|| new_family(name, help, kind));
        debug_assert_eq!(family.get_field_type(), kind, "{name} is reported with two types");
        series.set_label(labels.iter().map(|(name, value)| label_pair(name, value)).collect());
        family.mut_metric().push(series);
    }
}

fn new_family(name: &str, help: &str, kind: MetricType) -> MetricFamily {
    let mut family = MetricFamily::default();
    family.set_name(name.to_owned());
    family.set_help(help.to_owned());
    family.set_field_type(kind);
    family
}

fn label_pair(name: &str, value: &str) -> LabelPair {
    let mut pair = LabelPair::default();
    pair.set_name(name.to_owned());
    pair.set_value(value.to_owned());
    pair
}

/// What a metric can report: a number, a flag as 0 or 1, or a duration in seconds.
pub trait MetricValue {
    /// Returns the value as Prometheus stores it.
    fn into_f64(self) -> f64;
}

impl MetricValue for u64 {
    fn into_f64(self) -> f64 {
        self as f64
    }
}

impl MetricValue for i64 {
    fn into_f64(self) -> f64 {
        self as f64
    }
}

impl MetricValue for usize {
    fn into_f64(self) -> f64 {
        self as f64
    }
}

impl MetricValue for bool {
    fn into_f64(self) -> f64 {
        f64::from(self)
    }
}

impl MetricValue for Duration {
    fn into_f64(self) -> f64 {
        // One division rounds once, so that 99.008 s is written as that.
        self.as_nanos() as f64 / 1e9
    }
}

/// Counts durations in buckets.
#[derive(Clone, Debug)]
pub struct DurationHistogram {
    /// Inclusive upper bounds in seconds, ascending.
    bounds: &'static [f64],
    /// For each bound, the durations that exceed the previous bound but not this one.
    counts: Vec<u64>,
    count: u64,
    sum: Duration,
}

impl DurationHistogram {
    /// Creates an empty histogram with these ascending upper bounds, in seconds.
    pub fn new(bounds: &'static [f64]) -> DurationHistogram {
        debug_assert!(bounds.is_sorted());
        DurationHistogram { bounds, counts: vec![0; bounds.len()], count: 0, sum: Duration::ZERO }
    }

    /// Counts one duration.
    pub fn observe(&mut self, took: Duration) {
        let seconds = took.into_f64();
        if let Some(bucket) = self.bounds.iter().position(|bound| seconds <= *bound) {
            self.counts[bucket] += 1;
        }
        self.count += 1;
        self.sum = self.sum.saturating_add(took);
    }

    /// Returns how many durations were counted.
    pub fn count(&self) -> u64 {
        self.count
    }

    fn to_proto(&self) -> proto::Histogram {
        let mut buckets = Vec::with_capacity(self.bounds.len());
        let mut cumulative = 0;
        for (bound, count) in self.bounds.iter().zip(&self.counts) {
            cumulative += count;
            let mut bucket = proto::Bucket::default();
            bucket.set_upper_bound(*bound);
            bucket.set_cumulative_count(cumulative);
            buckets.push(bucket);
        }
        // The encoder adds the bucket `+Inf` from the count.
        let mut histogram = proto::Histogram::default();
        histogram.set_bucket(buckets);
        histogram.set_sample_count(self.count);
        histogram.set_sample_sum(self.sum.into_f64());
        histogram
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn series_of_one_name_are_grouped_and_label_values_are_escaped() {
        let mut metrics = Metrics::default();
        metrics.labelled_counter("b_total", "B.", &[("source", "a\"b\\c\nd"), ("door", "http")], 1_u64);
        metrics.gauge("a", "A.", true);
        metrics.labelled_counter("b_total", "B.", &[("source", "x"), ("door", "file")], 5_000_000_000_u64);
        let expected = r#"# HELP a A.
# TYPE a gauge
a 1
# HELP b_total B.
# TYPE b_total counter
b_total{source="a\"b\\c\nd",door="http"} 1
b_total{source="x",door="file"} 5000000000
"#;
        assert_eq!(metrics.into_text(), expected);
    }
}
