//! Gathers samples of metrics, and writes them as an OTLP request in JSON.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use crate::commands::demo::world::Second;

/// OTLP's number for sums that never restart.
const CUMULATIVE: u8 = 2;

/// The metrics of one source. As in Prometheus, those whose names end in `_total` are counters.
#[derive(Default)]
pub(super) struct Export {
    metrics: BTreeMap<String, Metric>,
}

struct Metric {
    help: &'static str,
    points: Vec<Value>,
}

/// A series. Its name has its unit already.
pub(super) struct Series<'a> {
    pub(super) name: &'a str,
    pub(super) help: &'static str,
    pub(super) labels: &'a [(&'a str, &'a str)],
}

impl Export {
    pub(super) fn add(&mut self, series: &Series<'_>, second: Second, value: f64) {
        let new_metric = || Metric { help: series.help, points: Vec::new() };
        let metric = self.metrics.entry(series.name.to_owned()).or_insert_with(new_metric);
        let time = format!("{second}000000000");
        metric.points.push(json!({"attributes": attributes(series.labels), "timeUnixNano": time, "asDouble": value}));
    }

    /// Returns the body of the request, or nothing if there are no samples.
    pub(super) fn into_body(self, job: &str, instance: &str) -> Vec<u8> {
        if self.metrics.is_empty() {
            return Vec::new();
        }
        let metrics: Vec<Value> = self.metrics.into_iter().map(|(name, metric)| metric.into_json(&name)).collect();
        let resource = json!({"attributes": attributes(&[("service.name", job), ("service.instance.id", instance)])});
        let request = json!({"resourceMetrics": [{"resource": resource, "scopeMetrics": [{"metrics": metrics}]}]});
        request.to_string().into_bytes()
    }
}

impl Metric {
    fn into_json(self, name: &str) -> Value {
        let mut metric = json!({"name": name, "description": self.help});
        if name.ends_with("_total") {
            metric["sum"] =
                json!({"isMonotonic": true, "aggregationTemporality": CUMULATIVE, "dataPoints": self.points});
        } else {
            metric["gauge"] = json!({"dataPoints": self.points});
        }
        metric
    }
}

pub(super) fn attributes(pairs: &[(&str, &str)]) -> Value {
    pairs.iter().map(|(key, value)| json!({"key": key, "value": {"stringValue": value}})).collect()
}
