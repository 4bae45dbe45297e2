//! Encodes a partial as a record, and parses it from an untrusted one.
//!
//! A partial is an ordinary record (`docs/internals/formats/record.md`) of class `findings`, timed at the start of the
//! window.
//!
//! - `event.kind` (text): `state`
//! - `event.action` (text): `rule.window`
//! - `message` (text): a readable description
//! - `rule.id` (text): the rule
//! - `window.counted` (8 bytes): hash of what is counted: query, groups, window length, aggregate; unchanged by editing
//!   a threshold
//! - `window.group` (16 bytes): hash of the values of the group's fields
//! - `window.count` (integer): number of events, at least 1
//! - `window.tally` (bytes): see below
//! - `window.timeline` (bytes): only for a sliding rule; see below
//! - `window.delay_s` (integer): the most seconds from an event's time until the node received it; absent in release 0.2
//! - `window.received` (time): when the node received the last event; also absent there
//! - `window.examples` (bytes): for some events, the hash of the host 16 ‖ varint seq ‖ varint offset; also absent there
//!
//! It contains no event values. Hashes are those of `GroupKey` (BLAKE3 under `vigil group v1`), so a guessed value can
//! be confirmed.
//!
//! # Tally
//!
//! Numbers are little-endian; `varint` is as in `docs/internals/formats/record.md`.
//!
//! ```text
//! 16      epoch of the log that was counted; its node is the author of the record
//! varint  from: the first block covered
//! varint  upto: the first block not covered; greater than from
//! 8       event time of the first event
//! 8       event time of the last event
//! varint  how many events are named, 1 to 8
//! …       the first ones by (time, id), rising: each an event reference
//! 1       kind of what follows
//! …       its bytes
//! ```
//!
//! An event reference is event time 8 ‖ varint seq ‖ class 1 ‖ varint offset.
//!
//! - Kind 0, for `count`: none
//! - Kind 1, for `sum`, `avg`, `min`, `max`: varint count of numbers ‖ their sum in steps of 2^-32, i128 ‖ minimum f64
//!   ‖ maximum f64
//! - Kind 2, for quantiles: varint count of buckets ‖ each: bucket i16, ascending ‖ varint count of numbers
//! - Kind 3, for `share`: varint count that match the second filter
//! - Kind 4, for `different`, `new`, `rarest`: varint count of values, at most 256 ‖ each: hash 8, ascending ‖ varint
//!   occurrences ‖ event reference of the first
//!
//! A **bucket** is a number's power of two (from 2^-32 to 2^62) and its next five binary digits:
//! `32 × (power + 32) + digits + 1`, negated for negative numbers. Bucket 0 holds zero and smaller magnitudes. With
//! more than 256 values, those with the lowest hashes are kept, so the data for every kept value is exact.
//!
//! # Timeline
//!
//! One byte holds the binary logarithm of a slice's length in milliseconds. Up to 256 marks follow, ascending by key,
//! each of four varints: the key (the number of a slice, or the hash of a value) ‖ milliseconds from the start of the
//! window to its first event ‖ milliseconds from there to its last ‖ its count or sum, an f64 with its bytes reversed.

use vigil_lifecycle::Arrival;
use vigil_model::{
    Class, Epoch, EventId, GroupKey, LogId, NodeId, Reader, Record, RecordBuilder, Records, Timestamp, Value,
    put_varint,
};

use super::numbers::{Histogram, Numbers, PLACE_MAX};
use super::tally::{Gathered, Tally, TimedEvent};
use super::values::ValueSketch;
use super::{Partial, Timeline, WindowError};
use crate::Example;
use crate::finding::{array, bytes, seconds, text};
use crate::limits::{EXAMPLES_MAX, WINDOW_EVIDENCE_MAX, WINDOW_VALUES_MAX};

const ACTION: &str = "rule.window";

/// Appends the record of a partial, for class `findings` in the counting node's log. Appends nothing on error.
pub fn write_partial(partial: &Partial, out: &mut Records) -> Result<(), WindowError> {
    let Tally { count, .. } = partial.tally;
    let mut fields = RecordBuilder::new();
    fields.push("event.kind", Value::Str("state"));
    fields.push("event.action", Value::Str(ACTION));
    fields.push("message", Value::Str(&format!("{count} in a window of the rule {}", partial.rule)));
    fields.push("rule.id", Value::Str(&partial.rule));
    fields.push("window.counted", Value::Bytes(&partial.counted));
    fields.push("window.group", Value::Bytes(&partial.group.0));
    fields.push("window.count", Value::Int(i64::try_from(count).unwrap_or(i64::MAX)));
    fields.push("window.tally", Value::Bytes(&pack(partial)));
    if !partial.timeline.is_empty() {
        fields.push("window.timeline", Value::Bytes(&partial.timeline.encode()));
    }
    if let Some(Arrival { by, delay_s }) = partial.arrival {
        fields.push("window.received", Value::Time(by));
        fields.push("window.delay_s", Value::Int(delay_s.into()));
    }
    if !partial.examples.is_empty() {
        fields.push("window.examples", Value::Bytes(&pack_examples(&partial.examples)));
    }
    out.push(&mut fields, partial.start, false).map_err(|_| WindowError::TooLarge)
}

/// Parses a record of class `findings` from a log of `author`. Returns `None` if it is not a partial.
pub fn read_partial(record: &Record<'_>, author: NodeId) -> Option<Result<Partial, WindowError>> {
    (text(record, "event.action") == Some(ACTION)).then(|| read(record, author).map_err(WindowError::Malformed))
}

fn read(record: &Record<'_>, author: NodeId) -> Result<Partial, &'static str> {
    let count = match record.get("window.count") {
        Some(Value::Int(count @ 1..)) => count as u64,
        _ => return Err("there is no count"),
    };
    let mut reader = Reader(bytes(record, "window.tally").ok_or("there is no tally")?);
    let log = LogId { node: author, epoch: Epoch(reader.array().ok_or("the tally is cut off")?) };
    let (from, upto) = reader.varint().zip(reader.varint()).ok_or("the tally is cut off")?;
    let tally = tally(&mut reader, log, count).ok_or("the tally is not in its form")?;
    if from >= upto || !reader.is_empty() {
        return Err("the tally is not in its form");
    }
    let timeline = match bytes(record, "window.timeline") {
        Some(encoded) => Timeline::decode(encoded).ok_or("the timeline is malformed")?,
        None => Timeline::default(),
    };
    let examples = examples(bytes(record, "window.examples").unwrap_or_default(), log);
    Ok(Partial {
        rule: text(record, "rule.id").ok_or("there is no rule")?.to_owned(),
        counted: array(record, "window.counted").ok_or("it does not say what was counted")?,
        group: GroupKey(array(record, "window.group").ok_or("there is no group")?),
        start: record.time(),
        log,
        from,
        upto,
        tally,
        timeline,
        arrival: arrival(record),
        examples: examples.ok_or("the examples are malformed")?,
    })
}

fn arrival(record: &Record<'_>) -> Option<Arrival> {
    let Value::Time(by) = record.get("window.received")? else { return None };
    Some(Arrival { by, delay_s: seconds(record, "window.delay_s")? })
}

fn pack_examples(examples: &[Example]) -> Vec<u8> {
    let mut out = Vec::new();
    for Example { host, event } in examples {
        out.extend_from_slice(&host.0);
        put_varint(&mut out, event.seq);
        put_varint(&mut out, event.offset.into());
    }
    out
}

fn examples(bytes: &[u8], log: LogId) -> Option<Vec<Example>> {
    let mut reader = Reader(bytes);
    let mut examples = Vec::new();
    while !reader.is_empty() && examples.len() <= EXAMPLES_MAX + 1 {
        let host = GroupKey(reader.array()?);
        let seq = reader.varint()?;
        let offset = u32::try_from(reader.varint()?).ok()?;
        examples.push(Example { host, event: EventId { log, seq, class: Class::Logs, offset } });
    }
    reader.is_empty().then_some(examples)
}

fn pack(partial: &Partial) -> Vec<u8> {
    let mut out = partial.log.epoch.0.to_vec();
    put_varint(&mut out, partial.from);
    put_varint(&mut out, partial.upto);
    put_tally(&mut out, &partial.tally);
    out
}

/// Writes all of a tally but its count.
pub(super) fn put_tally(out: &mut Vec<u8>, tally: &Tally) {
    let Tally { times, evidence, gathered, .. } = tally;
    out.extend_from_slice(&times.0.0.to_le_bytes());
    out.extend_from_slice(&times.1.0.to_le_bytes());
    put_varint(out, evidence.len() as u64);
    evidence.iter().for_each(|timed_event| put_timed_event(out, timed_event));
    put_gathered(out, gathered);
}

pub(super) fn tally(reader: &mut Reader<'_>, log: LogId, count: u64) -> Option<Tally> {
    let times = (Timestamp(reader.i64()?), Timestamp(reader.i64()?));
    let evidence = list(reader, WINDOW_EVIDENCE_MAX, |reader| timed_event(reader, log))?;
    let gathered = gathered(reader, log)?;
    let in_order = times.0 <= times.1 && !evidence.is_empty() && evidence.is_sorted_by(|a, b| a < b);
    in_order.then_some(Tally { count, times, evidence, gathered })
}

fn put_timed_event(out: &mut Vec<u8>, timed_event: &TimedEvent) {
    out.extend_from_slice(&timed_event.time.0.to_le_bytes());
    put_varint(out, timed_event.event.seq);
    out.push(timed_event.event.class.number());
    put_varint(out, u64::from(timed_event.event.offset));
}

fn timed_event(reader: &mut Reader<'_>, log: LogId) -> Option<TimedEvent> {
    let time = Timestamp(reader.i64()?);
    let seq = reader.varint()?;
    let class = Class::from_number(reader.u8()?)?;
    let offset = u32::try_from(reader.varint()?).ok()?;
    Some(TimedEvent { time, event: EventId { log, seq, class, offset } })
}

fn put_gathered(out: &mut Vec<u8>, gathered: &Gathered) {
    match gathered {
        Gathered::Nothing => out.push(0),
        Gathered::Numbers(numbers) => {
            out.push(1);
            put_varint(out, numbers.count);
            out.extend_from_slice(&numbers.sum.to_le_bytes());
            out.extend_from_slice(&numbers.ends.0.to_le_bytes());
            out.extend_from_slice(&numbers.ends.1.to_le_bytes());
        }
        Gathered::Spread(Histogram(places)) => {
            out.push(2);
            put_varint(out, places.len() as u64);
            for (place, count) in places {
                out.extend_from_slice(&place.to_le_bytes());
                put_varint(out, *count);
            }
        }
        Gathered::Passing(passing) => {
            out.push(3);
            put_varint(out, *passing);
        }
        Gathered::Seen(seen) => {
            out.push(4);
            put_varint(out, seen.values.len() as u64);
            for (hash, (times, at)) in &seen.values {
                out.extend_from_slice(&hash.to_le_bytes());
                put_varint(out, *times);
                put_timed_event(out, at);
            }
        }
    }
}

fn gathered(reader: &mut Reader<'_>, log: LogId) -> Option<Gathered> {
    Some(match reader.u8()? {
        0 => Gathered::Nothing,
        1 => Gathered::Numbers(numbers(reader)?),
        2 => {
            let place = |reader: &mut Reader<'_>| Some((i16::from_le_bytes(reader.array()?), reader.varint()?));
            let places = list(reader, 2 * PLACE_MAX as usize + 1, place)?;
            let sound = places.is_sorted_by(|a, b| a.0 < b.0)
                && places.iter().all(|(at, _)| at.unsigned_abs() <= PLACE_MAX.unsigned_abs());
            Gathered::Spread(Histogram(places.into_iter().collect())).filter(sound)?
        }
        3 => Gathered::Passing(reader.varint()?),
        4 => {
            let value = |reader: &mut Reader<'_>| Some((reader.u64()?, (reader.varint()?, timed_event(reader, log)?)));
            let values = list(reader, WINDOW_VALUES_MAX, value)?;
            let sound = values.is_sorted_by(|a, b| a.0 < b.0);
            Gathered::Seen(ValueSketch { values: values.into_iter().collect() }).filter(sound)?
        }
        _ => return None,
    })
}

impl Gathered {
    fn filter(self, sound: bool) -> Option<Gathered> {
        sound.then_some(self)
    }
}

fn numbers(reader: &mut Reader<'_>) -> Option<Numbers> {
    let count = reader.varint()?;
    let sum = i128::from_le_bytes(reader.array()?);
    let ends = (f64::from_le_bytes(reader.array()?), f64::from_le_bytes(reader.array()?));
    let sound = ends.0.is_finite() && ends.1.is_finite() && ends.0 <= ends.1;
    sound.then_some(Numbers { count, sum, ends })
}

/// Reads a count-prefixed list. Returns `None` if it has more than `max` items.
fn list<'a, T>(
    reader: &mut Reader<'a>,
    max: usize,
    mut item: impl FnMut(&mut Reader<'a>) -> Option<T>,
) -> Option<Vec<T>> {
    let count = usize::try_from(reader.varint()?).ok().filter(|count| *count <= max)?;
    (0..count).map(|_| item(reader)).collect()
}
