//! Tests of spans on real nodes: input, lookup, statistics, and the rules that apply to all records.

mod input;
mod lifecycle;
mod lookup;
mod statistics;

use serde_json::Value;
use vigil_tests::Client;
use vigil_tests::spans::Span;

/// 2026-01-31T12:00:00Z in seconds since 1970.
const NOON: u64 = 1_769_860_800;

/// Returns a trace in which `web` calls a server.
fn call(trace: u128, server: &str, second: u64) -> [Span; 2] {
    let root = Span::root(trace, "web", second);
    let child = root.child(2, server);
    [root, child]
}

fn vql(client: &Client, query: &str) -> Value {
    client.get("/v1/query", &[("q", query), ("class", "traces")]).expect("reachable").json()["rows"].take()
}

fn promql(client: &Client, query: &str, second: u64) -> Vec<String> {
    client.promql_at(query, second as i64 * 1_000)
}
