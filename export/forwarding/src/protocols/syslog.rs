//! Syslog messages as in RFC 5424, and their frames for TCP and RELP.

use vigil_index::OwnedValue;
use vigil_ingest::protocols::relp::Frame;
use vigil_model::common::CommonField;
use vigil_model::{Level, Timestamp};

use super::reason;
use crate::{Event, Verdict};

const FACILITY_USER: i64 = 1;
/// The data of the command that begins a RELP session.
pub const RELP_OFFER: &[u8] = b"relp_version=0\nrelp_software=vigil\ncommands=syslog";

/// What follows the header.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    /// The whole event.
    Json,
    /// Its message, or the whole event if it has none.
    Message,
}

pub fn encode(event: &Event<'_>, format: Format) -> Vec<u8> {
    let stored = |name| event.row.get(name).map(OwnedValue::to_string);
    // The RFC allows six decimals.
    let time = Timestamp(event.time.0 / 1_000 * 1_000);
    let host = header_field(event.text(CommonField::Host), 255);
    let program = header_field(stored("process.name").as_deref().or(event.text(CommonField::Service)), 48);
    let process = header_field(stored("process.pid").as_deref(), 128);
    let kind = header_field(stored("log.syslog.msgid").as_deref(), 32);
    let id = event.id.as_ref().map(|id| parameter("id", id)).unwrap_or_default();
    let via = parameter("via", &event.via);
    let header = format!("<{}>1 {time} {host} {program} {process} {kind} [vigil@32473{id}{via}] ", priority(event));
    match (format, event.text(CommonField::Message)) {
        (Format::Message, Some(message)) => (header + message).into_bytes(),
        _ => [header.into_bytes(), event.json()].concat(),
    }
}

fn priority(event: &Event<'_>) -> i64 {
    if let Some(OwnedValue::Int(original @ 0..192)) = event.row.get("log.syslog.priority") {
        return *original;
    }
    let severity = match event.level() {
        Some(Level::Fatal) => 2,
        Some(Level::Error) => 3,
        Some(Level::Warn) => 4,
        Some(Level::Info) | None => 6,
        Some(Level::Debug | Level::Trace) => 7,
    };
    8 * FACILITY_USER + severity
}

fn header_field(text: Option<&str>, length_max: usize) -> String {
    let text = text.filter(|text| !text.is_empty()).unwrap_or("-");
    text.chars().take(length_max).map(|c| if c.is_ascii_graphic() { c } else { '_' }).collect()
}

fn parameter(name: &str, value: &OwnedValue) -> String {
    let escaped = value.to_string().replace('\\', "\\\\").replace('"', "\\\"").replace(']', "\\]");
    format!(" {name}=\"{escaped}\"")
}

/// Appends a message with its length in front (RFC 6587), so that a line break in it starts no other message.
pub fn write_counted(message: &[u8], out: &mut Vec<u8>) {
    out.extend_from_slice(format!("{} ", message.len()).as_bytes());
    out.extend_from_slice(message);
}

pub fn write_relp(number: usize, command: &str, data: &[u8], out: &mut Vec<u8>) {
    out.extend_from_slice(format!("{number} {command} ").as_bytes());
    if data.is_empty() {
        out.push(b'0');
    } else {
        write_counted(data, out);
    }
    out.push(b'\n');
}

/// RELP has one code for all errors, so none proves that a message is at fault.
pub fn relp_verdict(response: &Frame<'_>) -> Verdict {
    if response.data.starts_with(b"200") {
        Verdict::Accepted
    } else {
        Verdict::Later(reason(&String::from_utf8_lossy(response.data)))
    }
}
