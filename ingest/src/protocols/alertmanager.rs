//! Decodes the alerts that Prometheus sends to an Alertmanager: a list of objects with `labels` and `annotations`.
//!
//! Each transmission of an alert is an event with its arrival time, so an alert lasts as long as Prometheus repeats it.
//! Labels become `labels.NAME`, `status` is `firing` or `resolved`, and the message is the summary.
//!
//! Without a summary, the message is the annotation `description`, or else the alert's name. `generatorURL`, `startsAt`
//! and `endsAt` are stored as received, and `labels.severity` sets `level` if it is one.

use vigil_model::{Timestamp, Value};

use super::elements::{Undecodable, each_into, whole};
use super::tally::Tally;
use crate::Severity;
use crate::draft::Draft;
use crate::event::MESSAGE;
use crate::limits::LINE_BYTES_MAX;
use crate::writer::Writer;
use crate::{Batch, Refusal};

/// Candidate fields for the message, best first.
const SENTENCES: [&str; 4] =
    ["annotations.summary", "annotations.description", "annotations.message", "labels.alertname"];

/// Writes an event for every alert.
pub fn alertmanager(body: &[u8], writer: &mut Writer, now: Timestamp, out: &mut Batch) -> Result<Tally, Undecodable> {
    let text = String::from_utf8_lossy(body);
    let list = whole(&text)?;
    writer.count_bytes(body.len());
    let mut tally = Tally::default();
    each_into(list, out, |alert, out| {
        if alert.len() > LINE_BYTES_MAX {
            return tally.reject(Refusal::TooLong, writer, alert.as_bytes(), now, out);
        }
        let outcome = writer.object(alert.as_bytes(), now, out, name);
        tally.note(outcome, out);
    })?;
    Ok(tally)
}

/// Sets the standard fields of an alert: time, status, message and level.
fn name(draft: &mut Draft<'_>) -> Result<(), Refusal> {
    draft.time = Some(draft.now);
    // A firing alert's end is missing, in the future, or the zero time (year 1).
    let end = text(draft, "endsAt").and_then(|end| end.parse::<Timestamp>().ok());
    let is_over = end.is_some_and(|end| end <= draft.now && end > Timestamp(0));
    draft.text("status", if is_over { "resolved" } else { "firing" })?;
    if let Some(sentence) = SENTENCES.iter().find_map(|name| text(draft, name)) {
        draft.text(MESSAGE, &sentence)?;
    }
    match text(draft, "labels.severity").and_then(|word| Severity::of_word(&word)) {
        Some(level) => draft.text("level", level.name()),
        None => Ok(()),
    }
}

fn text(draft: &Draft<'_>, name: &str) -> Option<String> {
    match draft.fields.value(name) {
        Some(Value::Str(text)) if !text.is_empty() => Some(text.to_owned()),
        _ => None,
    }
}
