//! Measures spans: input, disk, the lookup of a trace, and the service map.
//!
//! `VIGIL_BENCH_EVENTS` is the number of spans, and `VIGIL_BENCH_DATA` a file of traces to repeat.

mod workload;

use std::time::{Duration, Instant};

use anyhow::{Context, ensure};
use serde_json::{Value, json};
use vigil_model::Timestamp;
use vigil_tests::spans::Span;
use vigil_tests::{Client, NodeOptions, NodeProcess, data_size, dir_size};

use self::workload::{SPANS_PER_SECOND, START, Workload};

const SPANS_DEFAULT: u64 = 10_000_000;
const SPANS_IN_MAP: u64 = 1_000_000;
/// The default batch of OpenTelemetry's collector.
const SPANS_PER_REQUEST: usize = 8_192;
const LOOKUPS: usize = 200;

pub(crate) fn all() -> anyhow::Result<Value> {
    let wanted = std::env::var("VIGIL_BENCH_EVENTS").map_or(Ok(SPANS_DEFAULT), |text| text.parse());
    let wanted = wanted.ok().filter(|spans| *spans > 0).context("--events must be a positive number")?;
    let mut workload = Workload::from_environment()?;
    let place = tempfile::tempdir()?;
    let dir = &place.path().join("data");

    let node = NodeProcess::start(dir);
    let traces = send(&node.client(), &mut workload, wanted)?;
    node.wait_indexed();
    let input_cpu_s = node.usage().cpu_s;
    node.stop();
    let node = NodeProcess::start_with(dir, &NodeOptions::merging());
    node.wait_merged();
    let merge_cpu_s = node.usage().cpu_s;
    node.stop();

    let node = NodeProcess::start(dir);
    node.wait_indexed();
    let spans = workload.spans as f64;
    Ok(json!({
        "spans": workload.spans,
        "spans_per_cpu_second": (spans / (input_cpu_s + merge_cpu_s)).round(),
        "cpu_s": {"input_and_index": input_cpu_s, "final_merge": merge_cpu_s},
        "bytes_per_span": data_size(dir) as f64 / spans,
        "index_bytes_per_span": dir_size(&dir.join("index")) as f64 / spans,
        "lookup": look_up(&node.client(), &traces)?,
        "service_map": service_map(&node.client())?,
        "rule": rule(&node.client(), &mut workload),
    }))
}

/// Sends at least `wanted` spans, and returns the id and the number of spans of each trace.
fn send(client: &Client, workload: &mut Workload, wanted: u64) -> anyhow::Result<Vec<(u128, usize)>> {
    let mut traces = Vec::new();
    let mut batch: Vec<Span> = Vec::new();
    while workload.spans < wanted {
        let trace = workload.next_trace();
        traces.push((trace[0].trace, trace.len()));
        batch.extend(trace);
        if batch.len() >= SPANS_PER_REQUEST || workload.spans >= wanted {
            let mut answer = client.try_export_spans(&batch);
            while answer.status == 429 {
                std::thread::sleep(Duration::from_secs(1));
                answer = client.try_export_spans(&batch);
            }
            ensure!(answer.status == 200 && answer.text.is_empty(), "spans were refused: {}", answer.text);
            batch.clear();
        }
    }
    Ok(traces)
}

/// Returns the result of `work` and its milliseconds.
fn timed<T>(work: impl FnOnce() -> T) -> (T, f64) {
    let begun = Instant::now();
    let result = work();
    (result, begun.elapsed().as_micros() as f64 / 1e3)
}

/// Looks up traces of all ages, each for the first time.
fn look_up(client: &Client, traces: &[(u128, usize)]) -> anyhow::Result<Value> {
    let mut times = Vec::new();
    for (id, spans) in traces.iter().step_by(traces.len().div_ceil(LOOKUPS)) {
        let (answer, took_ms) = timed(|| client.get(&format!("/v1/traces/{id:032x}"), &[]));
        ensure!(answer?.json()["span_count"] == *spans, "trace {id:032x} is not whole");
        times.push(took_ms);
    }
    times.sort_by(f64::total_cmp);
    Ok(json!({"median_ms": times[times.len() / 2], "p95_ms": times[times.len() * 95 / 100]}))
}

fn service_map(client: &Client) -> anyhow::Result<Value> {
    let end = START.plus(Duration::from_secs(SPANS_IN_MAP / SPANS_PER_SECOND));
    let fetch = || client.get("/v1/traces/services", &[("from", &START.to_string()), ("to", &end.to_string())]);
    let (answer, first_ms) = timed(fetch);
    let map = answer?.json();
    let services = map["services"].as_array().with_context(|| format!("there is no map: {map}"))?;
    let spans: u64 = services.iter().filter_map(|service| service["spans"].as_u64()).sum();
    Ok(json!({"spans": spans, "first_ms": first_ms, "cached_ms": timed(fetch).1}))
}

/// Evaluates a typical rule for the first time, and again after new spans have arrived.
fn rule(client: &Client, workload: &mut Workload) -> Value {
    let query = "histogram_quantile(0.95, sum by (service, le) (rate(traces_spanmetrics_latency_bucket[5m])))";
    let evaluate = |time: Timestamp| timed(|| client.promql_at(query, time.millis())).1;
    let first_ms = evaluate(workload.time());
    client.export_spans(&workload.next_trace());
    json!({"first_ms": first_ms, "next_ms": evaluate(workload.time())})
}
