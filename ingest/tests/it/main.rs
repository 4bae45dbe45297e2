//! Tests that input bytes decode to the expected events, however they are split.

mod ambiguous;
mod attempts;
mod chunks;
mod containers;
mod datagrams;
mod doors;
mod encodings;
mod envelopes;
mod event_times;
mod events;
mod evtx;
mod files;
mod foreign_lines;
mod framings;
mod gelf;
mod journal;
mod kept;
mod line_formats;
mod live;
mod multiline;
mod openstack;
mod ordinary;
mod protocols;
mod rejects;
mod round_trip;
mod scrub;
mod settings;
mod syslog;
mod tables;
mod traits;
mod windows_xml;

use vigil_ingest::{Batch, Decoder, DecoderConfig, Format, Pipeline};
use vigil_model::limits::{BODY_BYTES_MAX, SUBMISSION_RECORDS_MAX};
use vigil_model::{Class, Record, Records, Timestamp};

/// Arrival time in all tests.
const NOW: Timestamp = Timestamp(1_000_000_000);

/// The result of decoding a body.
#[derive(Debug, PartialEq)]
struct Outcome {
    chunks: Vec<Records>,
    rejects: vigil_ingest::Rejects,
    accepted: u64,
    time_assumed: u64,
}

impl Outcome {
    fn records(&self) -> Vec<Record<'_>> {
        self.chunks.iter().flat_map(Records::iter).map(|record| record.expect("a record")).collect()
    }
}

fn decode(decoder_config: &DecoderConfig, chunks: &[&[u8]]) -> Outcome {
    decode_at(decoder_config, chunks, NOW)
}

fn decode_at(decoder_config: &DecoderConfig, chunks: &[&[u8]], now: Timestamp) -> Outcome {
    let mut decoder = Decoder::new(decoder_config.clone());
    let mut batch = Batch::new(Class::Logs);
    let mut taken = Vec::new();
    for chunk in chunks {
        decoder.feed(chunk, now, &mut batch);
        taken.extend(batch.take_full());
    }
    decoder.finish(now, &mut batch);
    taken.extend(batch.take_rest());
    let outcome = Outcome {
        chunks: taken,
        rejects: batch.rejects().clone(),
        accepted: batch.accepted(),
        time_assumed: batch.time_assumed(),
    };
    check(&outcome);
    outcome
}

/// Checks the invariants for any input: records are canonical, chunks stay within their limits, counts add up.
fn check(outcome: &Outcome) {
    for chunk in &outcome.chunks {
        assert!(!chunk.is_empty() && chunk.len() <= SUBMISSION_RECORDS_MAX && chunk.bytes().len() <= BODY_BYTES_MAX);
        for raw in chunk.iter_raw() {
            Record::validate(raw).expect("canonical");
        }
    }
    let records = outcome.records();
    assert_eq!(records.len() as u64, outcome.accepted);
    let assumed = records.iter().filter(|record| record.time_assumed()).count();
    assert_eq!(assumed as u64, outcome.time_assumed);
    assert!(outcome.rejects.named().len() as u64 <= outcome.rejects.count());
}

/// Returns a decoder config without stages, which have their own tests.
fn decoder_config(format: Format) -> DecoderConfig {
    DecoderConfig { format, pipeline: Pipeline::none(), ..DecoderConfig::default() }
}

#[test]
fn a_decoder_moves_between_threads() {
    fn is_send<T: Send>() {}
    is_send::<Decoder>();
    is_send::<Batch>();
}

/// Formats the events, one per line, then the rejects.
fn show(decoder_config: &DecoderConfig, body: impl AsRef<[u8]>) -> String {
    let outcome = decode(decoder_config, &[body.as_ref()]);
    let events = outcome.records().into_iter().map(|record| {
        let assumed = if record.time_assumed() { "arrived " } else { "" };
        format!("{assumed}{record:?}\n")
    });
    let rejects = outcome.rejects.named().iter().map(|reject| format!("line {}: {}\n", reject.line, reject.reason));
    events.chain(rejects).collect()
}
