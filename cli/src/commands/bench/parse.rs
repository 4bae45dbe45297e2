//! Benchmarks parsing on one thread: each format, and the stages individually and combined.

use std::sync::Arc;
use std::time::Duration;

use serde_json::{Value as Json, json};
use vigil_ingest::{Batch, Decoder, DecoderConfig, Files, Format, Pipeline, StageContext};
use vigil_model::tree::{Content, Entry, Node, Place};
use vigil_model::{Class, Timestamp};
use vigil_runtime::cpu_of_this_thread;

use super::samples::{self, Lines};

/// Arrival time of the generated events.
const NOW: Timestamp = Timestamp(1_780_272_000_000_000_000);
/// Bytes decoded per call, as in HTTP ingest.
const PIECE_BYTES: usize = 64 * 1024;
/// Bytes of input generated per format.
const BODY_BYTES: usize = 16 << 20;
/// Number of events that are timed individually.
const SINGLE_EVENTS: usize = 50_000;

/// Benchmarked formats and their line generators.
const FORMATS: [(Format, Lines); 9] = [
    (Format::Ndjson, samples::json),
    (Format::Lines, samples::plain),
    (Format::Log, samples::log),
    (Format::Syslog, samples::syslog),
    (Format::Cef, samples::cef),
    (Format::Leef, samples::leef),
    (Format::Logfmt, samples::logfmt),
    (Format::Access, samples::access),
    (Format::Detect, samples::json),
];

/// Runs the benchmark. `given` is a file of lines in one format to use instead of generated input.
pub(super) fn figures(given: Option<(Format, Vec<u8>)>) -> Json {
    if let Some((format, body)) = given {
        return json!({"format": format.name(), "parse": parsing(format, &body, Pipeline::none()),
            "usual": parsing(format, &body, Pipeline::usual())});
    }
    let mut formats = serde_json::Map::new();
    let defined = Format::of_name("postgresql").map(|format| (format, samples::postgresql as Lines));
    for (format, lines) in FORMATS.into_iter().chain(defined) {
        let body = samples::body(lines, BODY_BYTES);
        let mut figures = parsing(format, &body, Pipeline::none());
        figures["scrubbed_events_per_cpu_s"] = parsing(format, &body, Pipeline::usual())["events_per_cpu_s"].take();
        formats.insert(format.name().to_owned(), figures);
    }
    let text = samples::body(samples::plain, BODY_BYTES);
    let json_lines = samples::body(samples::json, BODY_BYTES);
    json!({
        "formats": formats,
        "scrub": scrubbing(&text),
        "usual": parsing(Format::Ndjson, &json_lines, Pipeline::usual()),
        "whole": parsing(Format::Ndjson, &json_lines, whole()),
        "whole_single": singles(&json_lines, whole()),
    })
}

/// Measures events and bytes per CPU second.
fn parsing(format: Format, body: &[u8], pipeline: Arc<Pipeline>) -> Json {
    let (events, unparsed, cpu) = decode(format, body, pipeline);
    json!({
        "events": events,
        "parse_errors": unparsed,
        "bytes_per_event": body.len() as u64 / events.max(1),
        "events_per_cpu_s": (events as f64 / cpu.as_secs_f64()) as u64,
        "mb_per_cpu_s": (body.len() as f64 / 1e6 / cpu.as_secs_f64()) as u64,
    })
}

fn decode(format: Format, body: &[u8], pipeline: Arc<Pipeline>) -> (u64, u64, Duration) {
    let counts = Arc::new(vigil_ingest::Counts::default());
    let decoder_config =
        DecoderConfig { format, pipeline, counts: Some(Arc::clone(&counts)), ..DecoderConfig::default() };
    let mut decoder = Decoder::new(decoder_config);
    let mut batch = Batch::new(Class::Logs);
    let before = cpu_of_this_thread();
    for piece in body.chunks(PIECE_BYTES) {
        decoder.feed(piece, NOW, &mut batch);
        drop(batch.take_full());
    }
    decoder.finish(NOW, &mut batch);
    let cpu = cpu_of_this_thread() - before;
    let counted = counts.counted();
    (batch.accepted() + counted.dropped, counted.parse_errors, cpu)
}

/// Measures the throughput of the scrubber alone, in megabytes per CPU second.
fn scrubbing(text: &[u8]) -> Json {
    let scrubbed = Pipeline::read(&list(vec![scalar("scrub")]), &mut StageContext::bare());
    let (_, _, with) = decode(Format::Lines, text, Arc::new(scrubbed));
    let (_, _, without) = decode(Format::Lines, text, Pipeline::none());
    let cost = with.saturating_sub(without).max(Duration::from_micros(1));
    json!({"mb_per_cpu_s": (text.len() as f64 / 1e6 / cost.as_secs_f64()) as u64})
}

/// Measures percentiles of the CPU time per event, in microseconds.
fn singles(body: &[u8], pipeline: Arc<Pipeline>) -> Json {
    let mut decoder = Decoder::new(DecoderConfig { format: Format::Ndjson, pipeline, ..DecoderConfig::default() });
    let mut batch = Batch::new(Class::Logs);
    let mut took = Vec::with_capacity(SINGLE_EVENTS);
    for line in body.split_inclusive(|byte| *byte == b'\n').take(SINGLE_EVENTS) {
        let before = cpu_of_this_thread();
        decoder.feed(line, NOW, &mut batch);
        took.push((cpu_of_this_thread() - before).as_nanos() as u64);
        drop(batch.take_full());
    }
    took.sort_unstable();
    let at = |share: f64| took[((took.len() - 1) as f64 * share) as usize] as f64 / 1e3;
    json!({"p50_us": at(0.5), "p99_us": at(0.99), "p999_us": at(0.999)})
}

/// Builds a pipeline with the default stages, a static lookup table and a filter.
fn whole() -> Arc<Pipeline> {
    let lookup = [("file", "services.csv"), ("key", "service"), ("column", "service")];
    let mut options: Vec<Entry> = lookup.map(|(key, value)| entry(key, scalar(value))).into();
    options.push(entry("add", map(vec![entry("team", scalar("team"))])));
    let stages = vec![
        scalar("normalise"),
        scalar("scrub"),
        map(vec![entry("lookup", map(options))]),
        map(vec![entry("drop", scalar("level:debug AND service:chatty"))]),
    ];
    let mut making = StageContext { files: &Tables, ..StageContext::bare() };
    let pipeline = Pipeline::read(&list(stages), &mut making);
    assert!(making.faults.is_empty(), "the stages of the bench are sound: {:?}", making.faults);
    Arc::new(pipeline)
}

/// Provides the benchmark's only lookup table.
struct Tables;

impl Files for Tables {
    fn read(&self, _: &str) -> Result<Arc<Vec<u8>>, vigil_model::Cause> {
        Ok(Arc::new(samples::table()))
    }
}

fn scalar(text: &str) -> Node {
    node(Content::Scalar(text.to_owned()))
}

fn list(items: Vec<Node>) -> Node {
    node(Content::List(items))
}

fn map(entries: Vec<Entry>) -> Node {
    node(Content::Map(entries))
}

fn node(content: Content) -> Node {
    Node { at: Place::default(), content }
}

fn entry(key: &str, value: Node) -> Entry {
    Entry { key: key.to_owned(), at: Place::default(), value }
}
