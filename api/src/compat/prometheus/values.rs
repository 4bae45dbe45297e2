//! Writes times, floats, histograms and series in the JSON of Prometheus.

use std::fmt;

use serde::ser::SerializeMap;
use serde::{Serialize, Serializer};
use vigil_promql::{BucketRange, Histogram, QueryResult, Series, Value};

/// A time in milliseconds, written as a number of seconds.
pub(super) struct Seconds(pub(super) i64);

impl Serialize for Seconds {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if self.0 % 1000 == 0 {
            serializer.serialize_i64(self.0 / 1000)
        } else {
            serializer.serialize_f64(self.0 as f64 / 1000.0)
        }
    }
}

/// A float, written as a string because JSON has neither NaN nor infinities.
pub(super) struct Float(pub(super) f64);

impl fmt::Display for Float {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let is_extreme = self.0.is_finite() && self.0 != 0.0 && !(1e-6..1e21).contains(&self.0.abs());
        if !is_extreme {
            return Value::Float(self.0).fmt(f);
        }
        let scientific = format!("{:e}", self.0);
        let (digits, power) = scientific.split_once('e').ok_or(fmt::Error)?;
        let (sign, power) = power.strip_prefix('-').map_or(('+', power), |power| ('-', power));
        write!(f, "{digits}e{sign}{power:0>2}")
    }
}

impl Serialize for Float {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

/// The `data` of a query. `time` is the time of a scalar or a string.
pub(super) struct ResultData<'a> {
    pub(super) result: &'a QueryResult,
    pub(super) time: i64,
}

impl Serialize for ResultData<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let time = Seconds(self.time);
        match self.result {
            QueryResult::Scalar(number) => typed(serializer, "scalar", (time, Float(*number))),
            QueryResult::String(text) => typed(serializer, "string", (time, text)),
            QueryResult::Vector(series) => typed(serializer, "vector", List(series.iter().map(InstantSeries))),
            QueryResult::Matrix(series) => typed(serializer, "matrix", List(series.iter().map(RangeSeries))),
        }
    }
}

/// Writes the type first, because Grafana reads the answer as a stream.
fn typed<S: Serializer>(serializer: S, result_type: &str, result: impl Serialize) -> Result<S::Ok, S::Error> {
    let mut map = serializer.serialize_map(Some(2))?;
    map.serialize_entry("resultType", result_type)?;
    map.serialize_entry("result", &result)?;
    map.end()
}

/// The items of an iterator, written without collecting them.
struct List<I>(I);

impl<I: Iterator<Item: Serialize> + Clone> Serialize for List<I> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self.0.clone())
    }
}

struct InstantSeries<'a>(&'a Series<Value>);

impl Serialize for InstantSeries<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut map = serializer.serialize_map(None)?;
        map.serialize_entry("metric", &self.0.labels)?;
        if let Some(sample) = floats(self.0).next() {
            map.serialize_entry("value", &sample)?;
        }
        if let Some(sample) = histograms(self.0).next() {
            map.serialize_entry("histogram", &sample)?;
        }
        map.end()
    }
}

struct RangeSeries<'a>(&'a Series<Value>);

impl Serialize for RangeSeries<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut map = serializer.serialize_map(None)?;
        map.serialize_entry("metric", &self.0.labels)?;
        if floats(self.0).next().is_some() {
            map.serialize_entry("values", &List(floats(self.0)))?;
        }
        if histograms(self.0).next().is_some() {
            map.serialize_entry("histograms", &List(histograms(self.0)))?;
        }
        map.end()
    }
}

fn floats(series: &Series<Value>) -> impl Iterator<Item = (Seconds, Float)> + Clone {
    series.samples.iter().filter_map(|(time, value)| match value {
        Value::Float(float) => Some((Seconds(*time), Float(*float))),
        Value::Histogram(_) => None,
    })
}

fn histograms(series: &Series<Value>) -> impl Iterator<Item = (Seconds, NativeHistogram<'_>)> + Clone {
    series.samples.iter().filter_map(|(time, value)| match value {
        Value::Float(_) => None,
        Value::Histogram(histogram) => Some((Seconds(*time), NativeHistogram(histogram))),
    })
}

struct NativeHistogram<'a>(&'a Histogram);

impl Serialize for NativeHistogram<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let entry = |bucket: BucketRange| {
            (boundary_rule(&bucket), Float(bucket.lower), Float(bucket.upper), Float(bucket.count))
        };
        let buckets: Vec<_> = self.0.bucket_ranges().map(entry).collect();
        let mut map = serializer.serialize_map(None)?;
        map.serialize_entry("count", &Float(self.0.count))?;
        map.serialize_entry("sum", &Float(self.0.sum))?;
        if !buckets.is_empty() {
            map.serialize_entry("buckets", &buckets)?;
        }
        map.end()
    }
}

/// Returns Prometheus's code for the bounds that belong to a bucket.
fn boundary_rule(bucket: &BucketRange) -> u8 {
    match (bucket.includes_lower, bucket.includes_upper) {
        (false, true) => 0,
        (true, false) => 1,
        (false, false) => 2,
        (true, true) => 3,
    }
}

#[cfg(test)]
mod tests {
    use expect_test::expect;
    use vigil_promql::{Bucket, LabelSet};

    use super::*;

    #[test]
    fn floats_have_an_exponent_only_at_the_extremes() {
        let floats = [0.0, -2.5, 1e-6, 1e20, 1.5e-7, -1e21, 1e300, f64::NAN, f64::INFINITY, f64::NEG_INFINITY];
        expect!["0 -2.5 0.000001 100000000000000000000 1.5e-07 -1e+21 1e+300 NaN +Inf -Inf"]
            .assert_eq(&floats.map(|float| Float(float).to_string()).join(" "));
    }

    #[test]
    fn floats_and_histograms_of_a_series_are_listed_separately() {
        let buckets = vec![Bucket { index: 1, count: 1.0 }];
        let histogram = Histogram {
            count: 3.0,
            zero_count: 1.0,
            positive: buckets.clone(),
            negative: buckets,
            ..Histogram::default()
        };
        let samples = vec![(1_000, Value::Float(7.0)), (2_500, histogram.into())];
        let result = QueryResult::Matrix(vec![Series { labels: LabelSet::new(), samples }]);
        expect![[r#"{"resultType":"matrix","result":[{"metric":{},"values":[[1,"7"]],"histograms":[[2.5,{"count":"3","sum":"0","buckets":[[1,"-2","-1","1"],[3,"-0","0","1"],[0,"1","2","1"]]}]]}]}"#]]
            .assert_eq(&serde_json::to_string(&ResultData { result: &result, time: 0 }).unwrap());
    }
}
