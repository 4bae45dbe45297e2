//! The `normalise` stage: adds fields with standard names and formats alongside the sender's own.
//!
//! It only adds fields and never changes or removes any:
//!
//! - `level`, one of trace debug info warn error fatal, if no field has a textual level
//!   ([`vigil_model::roles::LEVEL`]): from `PRIORITY` (0–7, systemd), from `severity` (0–7) if other syslog fields are
//!   present, from `severityNumber`, `severity_number` and `SeverityNumber` (1–24, OpenTelemetry), or from `Level`
//!   (0–5) of a Windows event.
//! - `log.level`, the name of a numeric Bunyan or Pino `level` (10 to 60).
//! - For [`windows`] events and Linux [`audit`] records, the same fields regardless of the agent. Windows field names
//!   with spaces also get an alias without them (`Threat Name`: `ThreatName`), because rules use that form.
//! - `clock_skew_ms`, how far the event time is ahead of its arrival time, if by more than ten minutes.
//!
//! The event time is taken from an embedded Windows or audit record, and from fields such as `published` or
//! `CreationTime` (Okta, Microsoft 365, Kubernetes, FortiGate, Bitbucket) if the event has no other. A time from the
//! source's `time_field` stays. A field that a later stage removes, replaces or masks by name is not unpacked.

mod audit;
mod markers;
#[cfg(test)]
mod tests;
mod windows;

use std::ops::Range;
use std::sync::Arc;

use vigil_model::tree::Node;
use vigil_model::{RecordBuilder, Timestamp, Value};
use vigil_query::stream::STREAM_FIELDS;

use self::markers::{FieldMarkers, Inner};
use crate::stage::{Event, Kind, Stage, StageContext, StageOutcome};
use crate::time::SourceZone;
use crate::{Severity, time};
use vigil_model::tree::Options;

pub(crate) const KIND: Kind = Kind { name: "normalise", make };

/// Sender clocks that are ahead by less than this are considered normal.
const SKEW_NANOS: i64 = 10 * 60 * 1_000_000_000;
/// Maximum number of fields added from an embedded record. Each is compared with all the others.
const ADDED_MAX: usize = 256;
/// The years 2000 to 2099. A host without a clock counts from 1970; its records keep their envelope's timestamp.
const PLAUSIBLE_NANOS: Range<i64> = 946_684_800_000_000_000..4_102_444_800_000_000_000;
/// For each product, the timestamp field and another field that identifies its events.
const TIMED: [(&str, &str); 7] = [
    ("published", "eventType"),                    // Okta
    ("CreationTime", "Operation"),                 // Microsoft 365
    ("requestReceivedTimestamp", "verb"),          // Kubernetes
    ("eventtime", "logid"),                        // FortiGate
    ("timestamp.epochSecond", "auditType.action"), // Bitbucket
    ("TimeGenerated", "Type"),                     // Azure's Log Analytics
    ("utc_time", "logtype"),                       // OpenCanary
];

fn make(node: &Node, making: &mut StageContext<'_>) -> Option<Box<dyn Stage>> {
    Options::of(node, KIND.name, &mut making.faults).finish();
    Some(Box::new(Normalise { later: Vec::new() }))
}

pub(crate) struct Normalise {
    /// The following stages. Fields that they remove or mask by name must not survive as copies.
    pub(crate) later: Vec<Arc<dyn Stage>>,
}

impl Normalise {
    fn add_fields_and_time(&self, event: &mut Event<'_>) {
        let markers = FieldMarkers::of(event.fields);
        if let Some((name, severity)) = severity(&markers, event.fields) {
            event.add(name, Value::Str(severity.name()));
        }
        if markers.windows_agent || markers.audit_beat || markers.inner(event.fields).is_some() {
            self.unpack_kept(&markers, event);
        }
        if markers.is_windows() {
            windows::flat(event);
        }
        if markers.product_time && event.time_assumed {
            take_time(event, product_time(event.fields));
        }
    }

    fn is_kept(&self, name: &str) -> bool {
        self.later.iter().try_fold(name, |name, stage| stage.passes_on(name)).is_some()
    }

    /// Unpacks an embedded record, using only the fields that will be stored.
    #[cold]
    fn unpack_kept(&self, markers: &FieldMarkers, event: &mut Event<'_>) {
        if event.fields.names().all(|name| std::str::from_utf8(name).is_ok_and(|name| self.is_kept(name))) {
            return unpack(markers, event);
        }
        let mut kept = RecordBuilder::new();
        event.fields.iter().filter(|(name, _)| self.is_kept(name)).for_each(|(name, value)| kept.push(name, value));
        let markers = FieldMarkers::of(&kept);
        let mut copy = Event { fields: &mut kept, time: event.time, time_assumed: event.time_assumed, now: event.now };
        unpack(&markers, &mut copy);
        event.time = copy.time;
        event.time_assumed = copy.time_assumed;
        for (name, value) in kept.iter() {
            // Unpacking may have decoded a field that the event had.
            if self.is_kept(name) && event.fields.get(name).is_some_and(|sent| sent != value) {
                event.fields.remove(name);
            }
            event.add(name, value);
        }
    }
}

/// Adds the fields of a Windows event or an audit record.
fn unpack(markers: &FieldMarkers, event: &mut Event<'_>) {
    match markers.inner(event.fields) {
        Some(Inner::WindowsXml(n)) => windows::from_xml(event, n),
        Some(Inner::WindowsLine(n)) if !markers.is_windows() => windows::from_line(event, n),
        Some(Inner::Audit(n)) => audit::from_text(event, n),
        _ if markers.windows_agent => windows::from_agent(event),
        _ if markers.audit_beat => audit::from_beat(event),
        _ => {}
    }
}

impl Stage for Normalise {
    fn applies_to_spans(&self) -> bool {
        false
    }

    fn apply(&self, event: &mut Event<'_>) -> StageOutcome {
        self.add_fields_and_time(event);
        note_skew(event);
        StageOutcome::Keep
    }

    fn apply_without_guessing_time(&self, event: &mut Event<'_>) -> StageOutcome {
        let time = event.time;
        self.add_fields_and_time(event);
        event.time = time;
        note_skew(event);
        StageOutcome::Keep
    }
}

fn note_skew(event: &mut Event<'_>) {
    let ahead = event.time.0.saturating_sub(event.now.0);
    if ahead > SKEW_NANOS {
        event.add("clock_skew_ms", Value::Int(ahead / 1_000_000));
    }
}

/// Returns the field to add and the event's severity, or `None` if the event already has a textual level or gives no
/// indication.
fn severity(markers: &FieldMarkers, fields: &RecordBuilder) -> Option<(&'static str, Severity)> {
    let number = |place: Option<usize>| whole(fields.nth(place?)?);
    if markers.level_word {
        return None;
    }
    if let Some(place) = markers.level {
        let counted = fields.nth(place).filter(|value| matches!(value, Value::Int(_))).and_then(whole);
        return counted.and_then(Severity::of_bunyan).map(|severity| ("log.level", severity));
    }
    if let Some(place) = markers.severity {
        let code = if markers.syslog || markers.priority.is_some() { number(Some(place)) } else { None };
        return code.and_then(Severity::of_syslog).map(|severity| ("level", severity));
    }
    let syslog = || number(markers.priority).and_then(Severity::of_syslog);
    let otel = || number(markers.severity_number).and_then(Severity::of_otel);
    let windows =
        || if markers.is_windows() { number(markers.windows_level).and_then(Severity::of_windows) } else { None };
    syslog().or_else(otel).or_else(windows).map(|severity| ("level", severity))
}

/// Returns the value as an integer, whether it is a number or a string.
fn whole(value: Value<'_>) -> Option<i64> {
    match value {
        Value::Int(number) => Some(number),
        Value::Str(text) if text.len() <= 3 && text.bytes().all(|byte| byte.is_ascii_digit()) => text.parse().ok(),
        _ => None,
    }
}

/// Adds the fields that the event lacks. Embedded text cannot set the event's log source or stream.
fn add_all(event: &mut Event<'_>, found: &RecordBuilder) {
    let is_reserved = |name: &str| name.starts_with('_') || name.starts_with("logsource.");
    for (name, value) in found.iter().filter(|(name, _)| !is_reserved(name)).take(ADDED_MAX) {
        event.add(name, value);
    }
}

/// Prefers the record's own timestamp to its envelope's. A Loki stream entry keeps the timestamp it was pushed with,
/// because its sender queries by that.
fn take_time(event: &mut Event<'_>, time: Option<Timestamp>) {
    if let Some(time) = time.filter(|time| PLAUSIBLE_NANOS.contains(&time.0) && !event.fields.contains(STREAM_FIELDS)) {
        event.time = time;
        event.time_assumed = false;
    }
}

/// Returns the timestamp of an event from one of the [`TIMED`] products, regardless of the protocol.
#[cold]
fn product_time(fields: &RecordBuilder) -> Option<Timestamp> {
    let mut known = TIMED.iter().filter(|(_, mark)| fields.contains(mark));
    known.find_map(|(name, _)| time::read(fields.get(name)?, false, &SourceZone::utc()))
}
