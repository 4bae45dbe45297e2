//! The queries, their timing, and the comparison of their answers.

use std::time::{Duration, Instant};

use serde_json::{Value, json};
use vigil_tests::{Client, Usage};

use super::fleet::{INTERVAL_MS, Requests};

/// A query is repeated for this long, because CPU time is counted in hundredths of a second.
const REPEAT_FOR: Duration = Duration::from_secs(1);
const RUNS_MIN: usize = 3;
/// How far the sums of two answers may differ, relative to their size.
const TOLERANCE: f64 = 1e-9;

pub(super) struct Query {
    pub(super) name: &'static str,
    text: &'static str,
    /// Whether it is evaluated at every scrape, or only after the last.
    is_range: bool,
}

pub(super) const QUERIES: [Query; 4] = [
    Query { name: "sum by (rate)", text: "sum by (mode) (rate(node_cpu_seconds_total[5m]))", is_range: true },
    Query {
        name: "sum by (rate) of one host",
        text: r#"sum by (mode) (rate(node_cpu_seconds_total{instance="host-001.example:9100"}[5m]))"#,
        is_range: true,
    },
    Query { name: "one series", text: r#"node_load1{instance="host-001.example:9100"}"#, is_range: false },
    Query { name: "count of all series", text: r#"count({__name__=~"node_.+"})"#, is_range: false },
];

/// Returns the median wall-clock time, the average CPU time of the process `pid`, and a digest of the answer.
pub(super) fn time(query: &Query, client: &Client, pid: u32, requests: &Requests) -> anyhow::Result<Value> {
    let [start, end, step] = [requests.start, requests.end, INTERVAL_MS].map(|ms| (ms / 1_000).to_string());
    let (path, parameters) = match query.is_range {
        true => ("/api/v1/query_range", vec![("query", query.text), ("start", &start), ("end", &end), ("step", &step)]),
        false => ("/api/v1/query", vec![("query", query.text), ("time", &end)]),
    };
    time_request(client, pid, path, &parameters)
}

/// Like [`time`], for any request of Prometheus's API.
pub(super) fn time_request(
    client: &Client,
    pid: u32,
    path: &str,
    parameters: &[(&str, &str)],
) -> anyhow::Result<Value> {
    let first = client.get(path, parameters)?;
    anyhow::ensure!(first.status == 200, "{parameters:?}: HTTP {}: {}", first.status, first.text);
    let values = values(&first.json());
    anyhow::ensure!(!values.is_empty(), "{parameters:?} finds nothing: {}", first.text);

    let earlier_cpu_s = Usage::of(pid).cpu_s;
    let mut wall_ms = Vec::new();
    let begun = Instant::now();
    while wall_ms.len() < RUNS_MIN || begun.elapsed() < REPEAT_FOR {
        let sent = Instant::now();
        let answer = client.get(path, parameters)?;
        wall_ms.push(sent.elapsed().as_secs_f64() * 1_000.0);
        anyhow::ensure!(answer.status == 200, "{parameters:?}: HTTP {}: {}", answer.status, answer.text);
    }
    let cpu_ms = (Usage::of(pid).cpu_s - earlier_cpu_s) * 1_000.0 / wall_ms.len() as f64;
    wall_ms.sort_by(f64::total_cmp);
    let sum: f64 = values.iter().sum();
    Ok(json!({ "wall_ms": wall_ms[wall_ms.len() / 2], "cpu_ms": cpu_ms, "points": values.len(), "sum": sum }))
}

/// Returns the values of all points of a vector or matrix, or a 1 for each item of a listing.
fn values(answer: &Value) -> Vec<f64> {
    if let Some(items) = answer["data"].as_array() {
        return vec![1.0; items.len()];
    }
    let all_series = answer["data"]["result"].as_array().into_iter().flatten();
    let points =
        all_series.flat_map(|series| series["values"].as_array().into_iter().flatten().chain(series.get("value")));
    points.filter_map(|point| point[1].as_str()?.parse().ok()).collect()
}

/// Describes the first query whose answers differ, if both systems were measured.
pub(super) fn difference(ours: &Value, theirs: &Value) -> Option<String> {
    theirs["queries"].as_object()?.iter().find_map(|(name, expected)| {
        let found = &ours["queries"][name];
        let [sum, expected_sum] = [found, expected].map(|answer| answer["sum"].as_f64().unwrap_or(f64::NAN));
        let agrees = found["points"] == expected["points"] && (sum - expected_sum).abs() <= TOLERANCE * sum.abs();
        (!agrees).then(|| format!("the answers to `{name}` differ: Vigil {found}, Prometheus {expected}"))
    })
}
