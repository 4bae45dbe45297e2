//! Runs Jaeger's search fixtures from a checkout against a new node: `jaeger_fixtures CHECKOUT`.
//!
//! Each search goes through both versions of the API, and must return exactly the spans of the expected traces.

use std::collections::BTreeSet;
use std::io::{Write, stdout};
use std::path::Path;
use std::process::ExitCode;

use anyhow::{Context, Result, ensure};
use serde_json::Value;
use vigil_model::Timestamp;
use vigil_tests::{Client, NodeProcess};

const FIXTURES: &str = "internal/storage/integration/fixtures";
/// The name of each parameter in a fixture, in the classic API and in version 3.
const PARAMETERS: [[&str; 3]; 8] = [
    ["ServiceName", "service", "query.serviceName"],
    ["OperationName", "operation", "query.operationName"],
    ["Tags", "tags", "query.attributes"],
    ["StartTimeMin", "start", "query.startTimeMin"],
    ["StartTimeMax", "end", "query.startTimeMax"],
    ["DurationMin", "minDuration", "query.durationMin"],
    ["DurationMax", "maxDuration", "query.durationMax"],
    ["NumTraces", "limit", "query.searchDepth"],
];

fn main() -> Result<ExitCode> {
    let checkout = std::env::args().nth(1).context("usage: jaeger_fixtures CHECKOUT")?;
    let folder = Path::new(&checkout).join(FIXTURES);
    let cases: Vec<Value> = serde_json::from_slice(&std::fs::read(folder.join("queries.json"))?)?;
    let data = tempfile::tempdir()?;
    let node = NodeProcess::start(&data.path().join("data"));
    let client = node.client();
    let expected = cases.iter().map(|case| store(&client, &folder, case)).collect::<Result<Vec<_>>>()?;

    let mut passed = 0;
    for (case, expected) in cases.iter().zip(&expected) {
        let classic = search(&client, "/jaeger/api/traces", 1, &case["Query"])?;
        let v3 = search(&client, "/jaeger/api/v3/traces", 2, &case["Query"])?;
        if !expected.is_empty() && classic == *expected && v3 == *expected {
            passed += 1;
        } else {
            writeln!(stdout(), "{}: expected {expected:?}, found {classic:?} and {v3:?}", case["Caption"])?;
        }
    }
    writeln!(stdout(), "{passed} / {}", cases.len())?;
    Ok(if passed > 0 && passed == cases.len() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Sends the traces that a case expects, and returns their spans.
fn store(client: &Client, folder: &Path, case: &Value) -> Result<BTreeSet<String>> {
    let mut spans = BTreeSet::new();
    for name in case["ExpectedFixtures"].as_array().into_iter().flatten().filter_map(Value::as_str) {
        let request = std::fs::read(folder.join(format!("traces/{name}.json")))?;
        let answer = client.post("/v1/traces", &[("content-type", "application/json")], &request)?;
        ensure!(answer.status == 200, "{name}: {}", answer.text);
        spans.extend(spans_in(&serde_json::from_slice(&request)?));
    }
    Ok(spans)
}

fn search(client: &Client, path: &str, column: usize, query: &Value) -> Result<BTreeSet<String>> {
    let mut parameters = Vec::new();
    for names in PARAMETERS {
        let text = match &query[names[0]] {
            Value::Null => continue,
            Value::String(time) if matches!(names[column], "start" | "end") => {
                (time.parse::<Timestamp>()?.0 / 1_000).to_string()
            }
            Value::String(text) => text.clone(),
            nanos if names[0].starts_with("Duration") => format!("{nanos}ns"),
            other => other.to_string(),
        };
        parameters.push((names[column], text));
    }
    let parameters: Vec<(&str, &str)> = parameters.iter().map(|(name, text)| (*name, text.as_str())).collect();
    Ok(spans_in(&client.get(path, &parameters)?.json()))
}

/// Returns `TRACE/SPAN` for each span in OTLP or in Jaeger's form.
fn spans_in(json: &Value) -> BTreeSet<String> {
    let id = |names: [&str; 2]| names.into_iter().find_map(|name| json[name].as_str());
    if let (Some(trace), Some(span)) = (id(["traceId", "traceID"]), id(["spanId", "spanID"])) {
        return [format!("{trace}/{span}")].into();
    }
    match json {
        Value::Array(items) => items.iter().flat_map(spans_in).collect(),
        Value::Object(members) => members.values().flat_map(spans_in).collect(),
        _ => BTreeSet::new(),
    }
}
