//! Runs a plugin on sample events without a node, for `vigil plugin test`. Nothing is retried, and no file is written.

use serde_json::value::RawValue;
use vigil_ingest::{Batch, Decoder, DecoderConfig, Format, Transforms};
use vigil_model::{Class, Timestamp};

use crate::events::{Events, Part};
use crate::process::{Process, Program};
use crate::protocol::Request;
use crate::{Definition, Kind, PluginError, Pulled};

/// What a plugin that kept to the protocol has done.
#[derive(Debug, Default)]
pub struct Trial {
    /// The number of events that it got.
    pub sent: usize,
    /// The JSON of the events that it returned, as a node would store them.
    pub returned: Vec<String>,
    /// The errors that it reported for single events, each with the number of its event, counted from 1.
    pub rejected: Vec<(usize, PluginError)>,
    /// The cursor that an input returned.
    pub cursor: Option<Box<RawValue>>,
    pub resident_bytes: u64,
    /// Whether it ended by itself at the end of its stdin.
    pub has_ended: bool,
}

/// Sends `samples`, in any format that a node detects, to a transform or an output. An input is asked only once, at
/// `cursor`, because a second request would acknowledge events that nobody has stored.
pub fn try_plugin(
    definition: &Definition,
    samples: &[u8],
    cursor: &RawValue,
    now: Timestamp,
    show_stderr: fn(&str),
) -> Result<Trial, PluginError> {
    let program = Program::new(definition.clone(), show_stderr);
    let mut process = Process::start(&program, None)?;
    let mut trial = Trial::default();
    if definition.kind == Kind::Input {
        let pulled = process.ask(Request::After(cursor), |answer| Pulled::read(answer, cursor, definition.interval))?;
        let batches = decode(pulled.events.join("\n").as_bytes(), Format::Ndjson, now);
        trial.returned = batches.iter().flat_map(Events::json).collect();
        trial.cursor = pulled.cursor;
    } else {
        for events in decode(samples, Format::Detect, now) {
            let parts = process.ask(Request::Events(&events.json()), |answer| match definition.kind {
                Kind::Transform => events.answered(answer, &Transforms::default(), &program.diagnostics, now),
                _ => Ok(Vec::new()),
            })?;
            for part in parts {
                match part {
                    Part::Transformed(returned) => trial.returned.extend(returned.json()),
                    Part::Failed(event, error) => trial.rejected.push((trial.sent + event.origins[0] + 1, error)),
                }
            }
            trial.sent += events.records.len();
        }
    }
    process.measure()?;
    trial.resident_bytes = process.resident_bytes;
    trial.has_ended = process.finish();
    Ok(trial)
}

fn decode(bytes: &[u8], format: Format, now: Timestamp) -> Vec<Events> {
    let mut batch = Batch::new(Class::Logs);
    let mut decoder = Decoder::new(DecoderConfig { format, lenient: true, ..DecoderConfig::default() });
    decoder.feed(bytes, now, &mut batch);
    decoder.finish(now, &mut batch);
    batch.take_rest().into_iter().map(Events::new).collect()
}
