//! Encodes a finding as a record, and parses it from an untrusted one.
//!
//! Findings and cursors are ordinary records (`docs/internals/formats/record.md`) of class `findings`, distinguished by
//! `event.action`. Unknown or malformed records are skipped, and unknown fields are ignored. Event and log ids have
//! their usual text form.
//!
//! A finding has `event.action` = `rule.match`. The record's time is the event's time, to the nanosecond, or its ingest
//! time if that is earlier.
//!
//! - `event.kind` (text): `alert`
//! - `message` (text): the rule's title
//! - `level` (text): `informational`, `low`, `medium`, `high`, `critical`
//! - `rule.id` (text): the rule
//! - `rule.version` (8 bytes): hash of everything that determines what the rule matches
//! - `finding.event` (text): the event, `node.epoch.seq.class.offset`
//! - `finding.id` (16 bytes): the finding's id; see below
//! - `finding.delay_s` (integer): seconds from the event's time until the node received it; absent in release 0.2
//! - `finding.host` (16 bytes): hash of the event's host
//! - `finding.facts` (bytes): data for correlations
//!
//! `finding.id` is a prefix of the hash of `version ‖ event ‖ " " ‖ rule` under the domain `vigil finding v1`; any
//! other value makes the record malformed. Two nodes that match the same event with the same rule thus produce the same
//! finding.
//!
//! # Facts
//!
//! Facts are concatenated, ascending by aspect, without duplicates, at most 256:
//!
//! ```text
//! bytes  what
//!     8  aspect: which fields were read
//!    16  group: hash of the values of the fields that must agree
//!     1  0 = nothing, 1 = value, 2 = number
//!     …  value: 16, hash of the values that are counted as distinct; number: 8, the bits of a finite IEEE 754 double
//! ```
//!
//! An **aspect** identifies the fields that a correlation reads. It is a prefix of the hash of `names of the group's
//! fields, hashed ‖ names of the measured fields, hashed ‖ kind` under `vigil aspect v1`, with the kind as above.
//! Correlations that read the same fields share an aspect, and an edit that keeps the fields keeps using earlier
//! findings. A list of texts is hashed like a group: concatenated `length u64 ‖ text`, the first 16 bytes under
//! `vigil group v1`. An event with none of the group's fields has no fact for that aspect.
//!
//! A finding contains no text from the event. However, the hash of a guessable value such as a name can be confirmed,
//! and numbers that are aggregated are stored in the clear. Findings of an erased event are left out of incidents, but
//! stay in the log until the findings class is retired.

use std::collections::BTreeMap;

use vigil_model::{EventId, GroupKey, Reader, Record, RecordBuilder, Value};

use super::{AspectKey, Facts, Finding, Measure};
use crate::limits::FINDING_ASPECTS_MAX;

/// The field that gives the type of a record of class findings.
pub(super) const ACTION: &str = "event.action";
const MATCH: &str = "rule.match";

const NOTHING: u8 = 0;
const VALUE: u8 = 1;
const NUMBER: u8 = 2;

impl Finding {
    /// Writes the finding's fields. The record's time is [`Finding::time`].
    pub fn write(&self, builder: &mut RecordBuilder) {
        builder.push("event.kind", Value::Str("alert"));
        builder.push(ACTION, Value::Str(MATCH));
        builder.push("message", Value::Str(&self.title));
        builder.push("level", Value::Str(self.severity.name()));
        builder.push("rule.id", Value::Str(&self.rule));
        builder.push("rule.version", Value::Bytes(&self.version));
        builder.push("finding.id", Value::Bytes(&self.id()));
        builder.push("finding.event", Value::Str(&self.event.to_string()));
        if let Some(delay_s) = self.delay_s {
            builder.push("finding.delay_s", Value::Int(delay_s.into()));
        }
        builder.push("finding.host", Value::Bytes(&self.host.0));
        builder.push("finding.facts", Value::Bytes(&encode(&self.facts)));
    }

    /// Parses a finding from a record of class findings. Returns `None` for other or malformed records.
    pub fn read(record: &Record<'_>) -> Option<Finding> {
        if text(record, ACTION)? != MATCH {
            return None;
        }
        let event: EventId = text(record, "finding.event")?.parse().ok()?;
        let finding = Finding {
            rule: text(record, "rule.id")?.to_owned(),
            version: array(record, "rule.version")?,
            title: text(record, "message")?.to_owned(),
            severity: text(record, "level")?.parse().ok()?,
            event,
            time: record.time(),
            delay_s: seconds(record, "finding.delay_s"),
            host: GroupKey(array(record, "finding.host")?),
            facts: decode(bytes(record, "finding.facts")?)?,
        };
        (finding.id() == array(record, "finding.id")?).then_some(finding)
    }
}

pub(crate) fn text<'a>(record: &Record<'a>, name: &str) -> Option<&'a str> {
    record.get(name)?.as_str()
}

pub(crate) fn bytes<'a>(record: &Record<'a>, name: &str) -> Option<&'a [u8]> {
    match record.get(name)? {
        Value::Bytes(bytes) => Some(bytes),
        _ => None,
    }
}

pub(crate) fn seconds(record: &Record<'_>, name: &str) -> Option<u32> {
    match record.get(name)? {
        Value::Int(seconds) => seconds.try_into().ok(),
        _ => None,
    }
}

pub(crate) fn array<const N: usize>(record: &Record<'_>, name: &str) -> Option<[u8; N]> {
    bytes(record, name)?.try_into().ok()
}

fn encode(facts: &BTreeMap<AspectKey, Facts>) -> Vec<u8> {
    let mut out = Vec::with_capacity(facts.len() * 41);
    for (key, Facts { group, measure }) in facts {
        out.extend_from_slice(&key.0);
        out.extend_from_slice(&group.0);
        match measure {
            Measure::Nothing => out.push(NOTHING),
            Measure::Value(hash) => {
                out.push(VALUE);
                out.extend_from_slice(hash);
            }
            Measure::Number(number) => {
                out.push(NUMBER);
                out.extend_from_slice(&number.to_bits().to_le_bytes());
            }
        }
    }
    out
}

fn decode(bytes: &[u8]) -> Option<BTreeMap<AspectKey, Facts>> {
    let mut reader = Reader(bytes);
    let mut facts = BTreeMap::new();
    while !reader.is_empty() {
        let key = AspectKey(reader.array()?);
        let rises = facts.last_key_value().is_none_or(|(last, _)| *last < key);
        if !rises || facts.len() == FINDING_ASPECTS_MAX {
            return None;
        }
        let group = GroupKey(reader.array()?);
        facts.insert(key, Facts { group, measure: measure(&mut reader)? });
    }
    Some(facts)
}

fn measure(reader: &mut Reader<'_>) -> Option<Measure> {
    Some(match reader.u8()? {
        NOTHING => Measure::Nothing,
        VALUE => Measure::Value(reader.array()?),
        NUMBER => Measure::number(f64::from_bits(reader.u64()?))?,
        _ => return None,
    })
}
