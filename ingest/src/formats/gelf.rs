//! Parses the Graylog Extended Log Format (GELF).
//!
//! `short_message` becomes `message`, `host` becomes `host.name`, and `timestamp` the event time. `level`, a syslog
//! severity, becomes a level name; the original stays as `gelf.level`. `full_message` and other fields keep their
//! names. Additional fields lose their leading underscore unless the name is taken: `_user` becomes `user`, but
//! `_level` stays. `version` is dropped.
//!
//! Objects end with NUL or a line break, or have a length prefix if the source sets `octets`.

use vigil_model::Value;

use super::LineParser;
use crate::draft::{Draft, Mismatch};
use crate::fields::Fields;
use crate::{Refusal, Severity, json, time};

const LEVEL: &str = "gelf.level";
const VERSION: &str = "version";
const TIME: &str = "timestamp";
/// Names that an additional field cannot take.
const TAKEN: [&str; 8] = ["message", "level", "host.name", LEVEL, VERSION, TIME, "full_message", ""];

/// Parser for single GELF objects.
pub(super) struct Gelf;

impl LineParser for Gelf {
    fn parse(&mut self, line: &str, draft: &mut Draft<'_>) -> Result<(), Mismatch> {
        let watch = &mut draft.fields.watch;
        let level = watch.add(LEVEL);
        let version = watch.add(VERSION);
        let time = watch.add(TIME);
        json::read_renamed(&json::repaired(line), draft.fields, rename).map_err(unlike)?;
        let watch = &mut draft.fields.watch;
        let severity = watch.value(level).and_then(severity);
        if matches!(watch.value(version), Some(Value::Str("1.0" | "1.1"))) {
            watch.release(version);
        }
        if let Some(read) = watch.value(time).and_then(|value| time::read(value, true, draft.zone)) {
            draft.time = Some(read);
            watch.release(time);
        }
        match severity {
            Some(severity) => Ok(draft.text("level", severity.name())?),
            None => Ok(()),
        }
    }
}

fn unlike(refusal: Refusal) -> Mismatch {
    match refusal {
        Refusal::NotJson { .. } => Mismatch::Form(refusal.to_string()),
        refusal => Mismatch::Refused(refusal),
    }
}

/// Appends a field's mapped name to the path.
fn rename(name: &str, fields: &mut Fields) {
    let new = match name {
        "short_message" => "message",
        "host" => "host.name",
        "level" => LEVEL,
        _ => match name.strip_prefix('_') {
            Some(own) if !TAKEN.contains(&own) && name != "_id" && !fields.has(own) => own,
            _ => name,
        },
    };
    fields.path.push_str(new);
    // Do not overwrite an earlier field with this name.
    if fields.has(new) {
        fields.path.push('_');
    }
}

fn severity(value: Value<'_>) -> Option<Severity> {
    match value {
        Value::Int(code) => Severity::of_syslog(code),
        Value::Str(word) => word.parse().ok().and_then(Severity::of_syslog).or_else(|| Severity::of_word(word)),
        _ => None,
    }
}
