//! Queries the metrics of a node with PromQL.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::Client;

impl Client {
    /// Calls a route of Prometheus's API, such as `labels`, and returns the body. Panics unless it succeeds.
    #[track_caller]
    pub fn prometheus(&self, route: &str, parameters: &[(&str, &str)]) -> Value {
        let answer = self.get(&format!("/api/v1/{route}"), parameters).expect("the node is reachable");
        assert_eq!(answer.status, 200, "{route} {parameters:?}: {}", answer.text);
        answer.json()
    }

    /// Evaluates a query now, and returns a line such as `up{job="node"} 1` for each series, sorted.
    #[track_caller]
    pub fn promql(&self, query: &str) -> Vec<String> {
        vector_lines(&self.prometheus("query", &[("query", query)]))
    }

    /// Like [`Client::promql`], at a time in milliseconds since 1970.
    #[track_caller]
    pub fn promql_at(&self, query: &str, time: i64) -> Vec<String> {
        let seconds = (time as f64 / 1000.0).to_string();
        vector_lines(&self.prometheus("query", &[("query", query), ("time", &seconds)]))
    }
}

fn vector_lines(body: &Value) -> Vec<String> {
    assert_eq!(body["data"]["resultType"], "vector", "{body}");
    let mut lines: Vec<String> = body["data"]["result"].as_array().expect("a list").iter().map(line).collect();
    lines.sort();
    lines
}

fn line(series: &Value) -> String {
    let mut labels: BTreeMap<String, String> = serde_json::from_value(series["metric"].clone()).expect("labels");
    let name = labels.remove("__name__").unwrap_or_default();
    let labels: Vec<String> = labels.iter().map(|(name, value)| format!("{name}={value:?}")).collect();
    let value = series["value"][1].as_str().map_or_else(|| series["histogram"][1].to_string(), str::to_owned);
    format!("{name}{{{}}} {value}", labels.join(", "))
}
