//! What the benchmark needs from a system under test, and the measurements that are the same for each.

use std::time::{Duration, Instant};

use serde::Serialize;
use serde_json::Value;
use vigil_tests::{Answer, Client, Usage};

use super::data::Data;
use super::queries::{self, Question};
use crate::ingest::round;

/// Runs of each question after the first, which is reported as cold. The median counts.
const RUNS: usize = 7;

/// A running log store.
pub(super) trait System: Sync {
    fn client(&self) -> &Client;

    /// Ingests NDJSON.
    fn send(&self, events: &str) -> anyhow::Result<()>;

    /// Waits until what was sent has been processed, apart from merging.
    fn wait_ingested(&self) -> anyhow::Result<()>;

    /// Returns the ways to ask a question, of which the fastest counts. There are none if it cannot be asked.
    fn requests(&self, question: &Question) -> Vec<Request>;

    /// Returns the rows of a successful response.
    fn rows(&self, answer: &Answer) -> anyhow::Result<Vec<Value>>;
}

/// A GET request.
#[derive(Debug)]
pub(super) struct Request {
    pub(super) path: String,
    pub(super) parameters: Vec<(&'static str, String)>,
}

impl Request {
    /// Returns the response and the time until its last byte.
    pub(super) fn send(&self, client: &Client) -> anyhow::Result<(Answer, Duration)> {
        let parameters: Vec<_> = self.parameters.iter().map(|(name, value)| (*name, value.as_str())).collect();
        let begun = Instant::now();
        let answer = client.get(&self.path, &parameters)?;
        let took = begun.elapsed();
        anyhow::ensure!(answer.status == 200, "{self:?}: HTTP {}: {}", answer.status, answer.text);
        Ok((answer, took))
    }
}

/// What a system was given.
#[derive(Default)]
pub(super) struct Loaded {
    pub(super) events: u64,
    pub(super) bytes: u64,
    /// Trace ids of events from different portions.
    traces: Vec<String>,
}

/// Sends all of the data and waits until it is ingested.
pub(super) fn load(system: &dyn System, data: &Data) -> anyhow::Result<Loaded> {
    let mut loaded = Loaded::default();
    data.portions(0..data.events, |portion| {
        let first: Value = serde_json::from_str(portion.lines().next().unwrap_or_default())?;
        loaded.traces.extend(first["trace_id"].as_str().map(str::to_owned));
        loaded.events += portion.lines().count() as u64;
        loaded.bytes += portion.len() as u64;
        system.send(&portion)
    })?;
    anyhow::ensure!(loaded.events > 0, "there are no events");
    system.wait_ingested()?;
    Ok(loaded)
}

/// The resources that one run of a process used, and the data on disk after it stopped.
pub(super) struct Phase {
    pub(super) usage: Usage,
    pub(super) disk_bytes: u64,
}

/// The cost of storing the data.
#[derive(Serialize)]
pub(super) struct Storing {
    events_per_cpu_s: u64,
    unmerged_events_per_cpu_s: u64,
    disk_percent_of_raw: f64,
    unmerged_disk_percent_of_raw: f64,
    rss_peak_mib: f64,
}

impl Storing {
    pub(super) fn new(loaded: &Loaded, loading: &Phase, merging: &Phase) -> Storing {
        let rate = |cpu_s: f64| (loaded.events as f64 / cpu_s) as u64;
        let percent = |phase: &Phase| round(100.0 * phase.disk_bytes as f64 / loaded.bytes as f64);
        Storing {
            events_per_cpu_s: rate(loading.usage.cpu_s + merging.usage.cpu_s),
            unmerged_events_per_cpu_s: rate(loading.usage.cpu_s),
            disk_percent_of_raw: percent(merging),
            unmerged_disk_percent_of_raw: percent(loading),
            rss_peak_mib: round(loading.usage.rss_peak_mib.max(merging.usage.rss_peak_mib)),
        }
    }
}

/// The result for one question.
#[derive(Serialize)]
pub(super) struct Timed {
    question: &'static str,
    warm_ms: f64,
    cold_ms: f64,
    rows: usize,
    /// The sum of the rows' counts, if they have any.
    count: Option<u64>,
}

/// Times every question that the system can answer.
pub(super) fn ask_all(system: &dyn System, loaded: &Loaded) -> anyhow::Result<Vec<Timed>> {
    // Each run looks for another event, so that it is not served from a cache.
    let mut traces = loaded.traces.iter().cycle();
    let runs: Vec<_> = (0..=RUNS).map(|_| queries::all(traces.next().map(String::as_str))).collect();
    let mut all = Vec::new();
    for (n, question) in runs[0].iter().enumerate() {
        let requests: Vec<_> = runs.iter().map(|questions| system.requests(&questions[n])).collect();
        let timed = |way: usize| time(system, question.name, requests.iter().map(|ways| &ways[way]));
        let ways = (0..requests[0].len()).map(timed).collect::<anyhow::Result<Vec<_>>>()?;
        all.extend(ways.into_iter().min_by(|a, b| a.warm_ms.total_cmp(&b.warm_ms)));
    }
    Ok(all)
}

fn time<'a>(
    system: &dyn System,
    question: &'static str,
    runs: impl Iterator<Item = &'a Request>,
) -> anyhow::Result<Timed> {
    let mut ms = Vec::new();
    let mut rows = Vec::new();
    for request in runs {
        let (answer, took) = request.send(system.client())?;
        ms.push(round(took.as_secs_f64() * 1000.0));
        rows = system.rows(&answer)?;
    }
    let cold_ms = ms.remove(0);
    ms.sort_by(f64::total_cmp);
    // VictoriaLogs returns numbers as text.
    let count = |row: &Value| row["n"].as_u64().or_else(|| row["n"].as_str()?.parse().ok());
    Ok(Timed { question, warm_ms: ms[RUNS / 2], cold_ms, rows: rows.len(), count: rows.iter().map(count).sum() })
}
