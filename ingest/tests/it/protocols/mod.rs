//! Tests that messages of third-party protocols map one to one to the expected events.

mod alertmanager;
mod bulk;
mod datadog;
mod loki;
mod request_options;

use vigil_ingest::protocols::tally::Tally;
use vigil_ingest::{Batch, DecoderConfig, Writer};
use vigil_model::Class;

use crate::{Outcome, check};

/// Runs a decoder and returns its output and return value.
pub(crate) fn decoded<T>(
    decoder_config: DecoderConfig,
    decode: impl FnOnce(&mut Writer, &mut Batch) -> T,
) -> (Outcome, T) {
    let mut batch = Batch::new(Class::Logs);
    let answer = decode(&mut Writer::new(decoder_config), &mut batch);
    let outcome = Outcome {
        chunks: batch.take_rest(),
        rejects: batch.rejects().clone(),
        accepted: batch.accepted(),
        time_assumed: batch.time_assumed(),
    };
    check(&outcome);
    (outcome, answer)
}

/// Formats the events, one per line, then the rejects.
pub(crate) fn shown(outcome: &Outcome) -> String {
    let events = outcome.records().into_iter().map(|record| {
        let assumed = if record.time_assumed() { "arrived " } else { "" };
        format!("{assumed}{record:?}\n")
    });
    let rejects = outcome.rejects.named().iter().map(|reject| format!("item {}: {}\n", reject.line, reject.reason));
    events.chain(rejects).collect()
}

/// Asserts that the tally matches the decoded output.
pub(crate) fn agree(outcome: &Outcome, tally: Tally) {
    assert_eq!(tally.kept, outcome.accepted);
    assert_eq!(tally.rejected, outcome.rejects.count());
}
