//! Tests the search of traces, through Vigil's own routes and those of Tempo and Jaeger.

mod jaeger;
mod ranking;
mod service_map;
mod tempo;
mod traceql;

use serde_json::{Value, json};
use vigil_tests::{Client, Cluster};

/// The second after which all traces start.
const EPOCH: u64 = 1_700_000_000;
const SECOND: u64 = 1_000_000_000;

/// Returns a span of a trace that starts `trace` seconds after [`EPOCH`]. Span 1 is the parent of all others.
fn span(trace: u64, id: u64, name: &str) -> Value {
    let start = (EPOCH + trace) * SECOND;
    json!({
        "traceId": format!("{trace:032x}"),
        "spanId": format!("{id:016x}"),
        "parentSpanId": if id == 1 { "" } else { "0000000000000001" },
        "name": name,
        "kind": 2,
        "startTimeUnixNano": start.to_string(),
        "endTimeUnixNano": (start + SECOND / id).to_string(),
    })
}

fn send(client: &Client, service: &str, spans: &[Value]) {
    let resource = json!({"attributes": [{"key": "service.name", "value": {"stringValue": service}}]});
    let request = json!({"resourceSpans": [{"resource": resource, "scopeSpans": [{"spans": spans}]}]}).to_string();
    let answer = client.post("/v1/traces", &[("content-type", "application/json")], request.as_bytes());
    assert_eq!(answer.expect("reachable").status, 200);
}

/// Starts a node with traces 1 to 3, in which `web` calls `pay`. The call of trace 2 fails.
fn shop() -> Cluster {
    let cluster = Cluster::start(1);
    let client = cluster.sites[0].client();
    let mut charges = [1, 2, 3].map(|trace| span(trace, 2, "charge"));
    charges[0]["attributes"] = json!([{"key": "code", "value": {"stringValue": "200"}}]);
    charges[1]["attributes"] = json!([{"key": "code", "value": {"intValue": "503"}}]);
    charges[1]["status"] = json!({"code": 2, "message": "declined"});
    let cause = json!({"key": "cause", "value": {"stringValue": "timeout"}});
    charges[1]["events"] =
        json!([{"name": "retry", "timeUnixNano": charges[1]["endTimeUnixNano"], "attributes": [cause]}]);
    send(&client, "pay", &charges);
    send(&client, "web", &[1, 2, 3].map(|trace| span(trace, 1, "checkout")));
    cluster
}

#[track_caller]
fn get(client: &Client, path: &str, parameters: &[(&str, &str)]) -> Value {
    let answer = client.get(path, parameters).expect("reachable");
    assert_eq!(answer.status, 200, "{path}: {}", answer.text);
    answer.json()
}

/// Returns the numbers of the traces in a list.
fn numbers(traces: &Value, key: &str) -> Vec<u64> {
    let number = |trace: &Value| u64::from_str_radix(trace[key].as_str().expect("an id"), 16).expect("a small id");
    traces.as_array().expect("a list").iter().map(number).collect()
}
