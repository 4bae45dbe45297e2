//! Repeats some traces without end, with fresh ids and varied times, so that repetition does not help compression.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};

use anyhow::{Context, ensure};
use serde_json::Value;
use vigil_model::Timestamp;
use vigil_tests::spans::Span;

/// 2026-01-31T12:00:00Z.
pub(super) const START: Timestamp = Timestamp::from_millis(1_769_860_800_000);
pub(super) const SPANS_PER_SECOND: u64 = 1_000;

pub(super) struct Workload {
    originals: Vec<Vec<Span>>,
    traces: usize,
    /// The number of spans so far.
    pub(super) spans: u64,
}

fn random(seed: impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    seed.hash(&mut hasher);
    hasher.finish()
}

impl Workload {
    pub(super) fn from_environment() -> anyhow::Result<Workload> {
        let originals = match std::env::var("VIGIL_BENCH_DATA") {
            Ok(path) => read_traces(&path).with_context(|| format!("cannot read {path}"))?,
            Err(_) => (1..=80).map(generated_trace).collect(),
        };
        ensure!(!originals.is_empty(), "--data has no spans");
        Ok(Workload { originals, traces: 0, spans: 0 })
    }

    /// Returns the start of the next trace.
    pub(super) fn time(&self) -> Timestamp {
        START.plus_millis((self.spans * 1_000 / SPANS_PER_SECOND) as i64)
    }

    pub(super) fn next_trace(&mut self) -> Vec<Span> {
        let number = self.traces;
        let mut spans = self.originals[number % self.originals.len()].clone();
        let earliest = spans.iter().map(|span| span.start_ns).min().unwrap_or(0);
        let fresh = |id: u64| if id == 0 { 0 } else { random((number, id)) };
        let varied = |nanos: u64| nanos + random((number, nanos)) % (nanos / 10 + 1);
        for span in &mut spans {
            span.trace = (u128::from(random((number, "high"))) << 64) | u128::from(random((number, "low")));
            span.id = fresh(span.id);
            span.parent = fresh(span.parent);
            span.start_ns = self.time().0.unsigned_abs() + varied(span.start_ns - earliest);
            span.duration_ns = varied(span.duration_ns);
        }
        self.traces += 1;
        self.spans += spans.len() as u64;
        spans
    }
}

/// Returns a binary tree of spans in ten services.
fn generated_trace(size: u64) -> Vec<Span> {
    let span = |id: u64| Span {
        id,
        parent: id / 2,
        name: format!("operation-{}", id % 7),
        start_ns: id * 300_000,
        duration_ns: 50_000_000 / id,
        ..Span::root(0, &format!("service-{}", id % 10), 0)
    };
    (1..=size).map(span).collect()
}

/// Reads a file with one OTLP request in JSON on each line, which may be compressed with zstd.
fn read_traces(path: &str) -> anyhow::Result<Vec<Vec<Span>>> {
    let bytes = std::fs::read(path)?;
    let bytes = zstd::decode_all(bytes.as_slice()).unwrap_or(bytes);
    let mut traces: BTreeMap<String, Vec<Span>> = BTreeMap::new();
    for request in serde_json::Deserializer::from_slice(&bytes).into_iter::<Value>() {
        for of_resource in items(&request?["resourceSpans"]) {
            for span in items(&of_resource["scopeSpans"]).flat_map(|of_scope| items(&of_scope["spans"])) {
                traces.entry(text(&span["traceId"])).or_default().push(read_span(span, &of_resource["resource"])?);
            }
        }
    }
    Ok(traces.into_values().collect())
}

fn read_span(span: &Value, resource: &Value) -> anyhow::Result<Span> {
    let id = |name: &str| u64::from_str_radix(&text(&span[name]), 16);
    let start_ns: u64 = text(&span["startTimeUnixNano"]).parse()?;
    let end_ns: u64 = text(&span["endTimeUnixNano"]).parse()?;
    Ok(Span {
        id: id("spanId")?,
        parent: id("parentSpanId").unwrap_or(0),
        name: text(&span["name"]),
        start_ns,
        duration_ns: end_ns.saturating_sub(start_ns),
        resource: attributes(resource),
        attributes: attributes(span),
        ..Span::default()
    })
}

fn attributes(owner: &Value) -> Vec<(String, String)> {
    let pair = |it: &Value| Some((text(&it["key"]), text(it["value"].as_object()?.values().next()?)));
    items(&owner["attributes"]).filter_map(pair).collect()
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

fn text(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}
