//! Fills a record from a span and its resource and scope, in the layout of [`vigil_traces::fields`].

mod lists;
mod messages;

use data_encoding::HEXLOWER;
use vigil_model::{Timestamp, Value};
use vigil_traces::fields::{self, Owner};
use vigil_traces::{Kind, Status};

use self::lists::ParallelLists;
use self::messages::Span;
use super::Encoding;
use super::messages::decode;
use super::record::{Origin, is_id, readable};
use super::value::{Flattener, text};
use crate::Refusal;
use crate::draft::Draft;
use crate::event::PARSE_ERROR;

const TRACE_ID_BYTES: usize = 16;
const SPAN_ID_BYTES: usize = 8;
/// Hexadecimal digits of a sampling threshold, whose trailing zeros may be left out.
const THRESHOLD_DIGITS_MAX: usize = 14;

/// Decodes a span into the draft, and returns its start.
pub(super) fn fill(
    draft: &mut Draft<'_>,
    origin: &Origin,
    encoding: Encoding,
    bytes: &[u8],
) -> Result<Timestamp, Refusal> {
    let span: Span = decode(encoding, bytes, "span")?;
    let mut flattener = Flattener::default();
    ids(draft, &span)?;
    let start = times(draft, &span)?;
    resource_and_scope(draft, origin, &mut flattener)?;
    description(draft, &span, &mut flattener.wrong_utf8)?;
    flattener.all(fields::SPAN_PREFIX, &span.attributes, &mut |name, value| draft.put(name, value))?;
    events(&span, start, &mut flattener)?.add_to(draft)?;
    links(&span, &mut flattener)?.add_to(draft)?;
    if flattener.wrong_utf8 {
        draft.text(PARSE_ERROR, "invalid utf-8")?;
    }
    Ok(start)
}

fn ids(draft: &mut Draft<'_>, span: &Span) -> Result<(), Refusal> {
    draft.text(fields::TRACE_ID, &id_text("trace id", &span.trace_id, TRACE_ID_BYTES)?)?;
    draft.text(fields::SPAN_ID, &id_text("span id", &span.span_id, SPAN_ID_BYTES)?)?;
    if is_id(&span.parent_span_id) {
        draft.text(fields::PARENT_SPAN_ID, &id_text("parent span id", &span.parent_span_id, SPAN_ID_BYTES)?)?;
    }
    Ok(())
}

fn id_text(what: &str, id: &[u8], bytes: usize) -> Result<String, Refusal> {
    if !is_id(id) {
        return Err(Refusal::Item(format!("the {what} is missing or zero")));
    }
    if id.len() != bytes {
        return Err(Refusal::Item(format!("the {what} has {} bytes instead of {bytes}", id.len())));
    }
    Ok(HEXLOWER.encode(id))
}

/// Adds the duration and returns the start. A span that ends before it starts, as when the clock is set, lasts no time.
fn times(draft: &mut Draft<'_>, span: &Span) -> Result<Timestamp, Refusal> {
    let no_start = || Refusal::Item("the start time is missing, or beyond the year 2262".to_owned());
    let start = readable(span.start_time_unix_nano).ok_or_else(no_start)?;
    let end = readable(span.end_time_unix_nano).filter(|end| *end >= start);
    if end.is_none() {
        draft.text(PARSE_ERROR, "otlp: the span has no valid end time after its start")?;
    }
    draft.number(fields::DURATION, end.map_or(0, |end| end.0 - start.0))?;
    Ok(start)
}

fn resource_and_scope(draft: &mut Draft<'_>, origin: &Origin, flattener: &mut Flattener) -> Result<(), Refusal> {
    let mut service = String::new();
    flattener.all("", &origin.resource.attributes, &mut |key, value| {
        if key == fields::SERVICE {
            service = value.to_string();
            return Ok(());
        }
        draft.put(&Owner::Resource.field(key), value)
    })?;
    draft.text(fields::SERVICE, if service.is_empty() { fields::UNKNOWN_SERVICE } else { &service })?;
    super::record::scope(draft, &origin.scope, flattener)
}

fn description(draft: &mut Draft<'_>, span: &Span, wrong_utf8: &mut bool) -> Result<(), Refusal> {
    let (code, message) = span.status.as_ref().map_or((0, &[][..]), |status| (status.code, &status.message[..]));
    draft.text(fields::NAME, &text(&span.name, wrong_utf8))?;
    draft.text(fields::KIND, numbered(&Kind::ALL, span.kind).name())?;
    draft.text(fields::STATUS, numbered(&Status::ALL, code).name())?;
    if !message.is_empty() {
        draft.text(fields::STATUS_MESSAGE, &text(message, wrong_utf8))?;
    }
    if !span.trace_state.is_empty() {
        let state = text(&span.trace_state, wrong_utf8);
        draft.text(fields::TRACE_STATE, &state)?;
        if let Some(rate) = sample_rate(&state) {
            draft.put(fields::SAMPLE_RATE, Value::Float(rate))?;
        }
    }
    let numbers = [
        (fields::FLAGS, span.flags),
        (fields::DROPPED_ATTRIBUTES, span.dropped_attributes_count),
        (fields::DROPPED_EVENTS, span.dropped_events_count),
        (fields::DROPPED_LINKS, span.dropped_links_count),
    ];
    for (field, number) in numbers.into_iter().filter(|(_, number)| *number != 0) {
        draft.number(field, number.into())?;
    }
    Ok(())
}

/// Returns the value with this number, or the default for one that a later version of OTLP defines.
fn numbered<T: Copy + Default>(all: &[T], number: i32) -> T {
    usize::try_from(number).ok().and_then(|index| all.get(index).copied()).unwrap_or_default()
}

/// Reads `ot=th:…`, the share of traces that the sender's sampler rejects, as a hexadecimal fraction.
fn sample_rate(trace_state: &str) -> Option<f64> {
    let own = trace_state.split(',').find_map(|member| member.trim().strip_prefix("ot="))?;
    let digits = own.split(';').find_map(|entry| entry.strip_prefix("th:"))?;
    let rejected = u64::from_str_radix(digits, 16).ok().filter(|_| digits.len() <= THRESHOLD_DIGITS_MAX)?;
    let all = 1_u64 << (4 * digits.len());
    (rejected > 0).then(|| all as f64 / (all - rejected) as f64)
}

fn events(span: &Span, start: Timestamp, flattener: &mut Flattener) -> Result<ParallelLists, Refusal> {
    let mut lists = ParallelLists::default();
    for (position, event) in span.events.iter().enumerate() {
        lists.set(fields::EVENT_TIMES, position, Value::Time(readable(event.time_unix_nano).unwrap_or(start)))?;
        lists.set(fields::EVENT_NAMES, position, Value::Str(&text(&event.name, &mut flattener.wrong_utf8)))?;
        flattener.all(fields::EVENT_PREFIX, &event.attributes, &mut |name, value| lists.set(name, position, value))?;
    }
    Ok(lists)
}

fn links(span: &Span, flattener: &mut Flattener) -> Result<ParallelLists, Refusal> {
    let mut lists = ParallelLists::default();
    for (position, link) in span.links.iter().enumerate() {
        lists.set(fields::LINK_TRACE_IDS, position, Value::Str(&HEXLOWER.encode(&link.trace_id)))?;
        lists.set(fields::LINK_SPAN_IDS, position, Value::Str(&HEXLOWER.encode(&link.span_id)))?;
        if !link.trace_state.is_empty() {
            let state = text(&link.trace_state, &mut flattener.wrong_utf8);
            lists.set(fields::LINK_TRACE_STATES, position, Value::Str(&state))?;
        }
        flattener.all(fields::LINK_PREFIX, &link.attributes, &mut |name, value| lists.set(name, position, value))?;
    }
    Ok(lists)
}
