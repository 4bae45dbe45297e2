//! Decodes Loki's JSON push, in the current format and in that of `/api/prom/push`.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt;

use serde::de::{Error, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};
use serde_json::value::RawValue;
use vigil_model::{Timestamp, Value};

use super::{Entry, Pairs, Push, Stream, Undecodable};
use crate::limits::LINE_BYTES_MAX;
use crate::protocols::elements::each;
use crate::protocols::tally::Tally;
use crate::time::SourceZone;
use crate::writer::Writer;
use crate::{Batch, Refusal, surrogates, time};

#[derive(Deserialize)]
struct Body<'a> {
    #[serde(borrow, default)]
    streams: Option<&'a RawValue>,
}

#[derive(Deserialize)]
struct JsonStream<'a> {
    #[serde(borrow, default)]
    stream: Option<&'a RawValue>,
    #[serde(borrow, default)]
    values: Option<&'a RawValue>,
    /// Labels as text, in the legacy format.
    #[serde(borrow, default)]
    labels: Option<Cow<'a, str>>,
    /// Lines, in the legacy format.
    #[serde(borrow, default)]
    entries: Option<&'a RawValue>,
}

/// `["<nanoseconds>", "line", {"name": "value"}]`
struct JsonEntry<'a> {
    time: Cow<'a, str>,
    line: Cow<'a, str>,
    metadata: BTreeMap<String, Label>,
}

#[derive(Deserialize)]
struct OldEntry<'a> {
    #[serde(borrow, alias = "timestamp")]
    ts: Cow<'a, str>,
    #[serde(borrow)]
    line: Cow<'a, str>,
}

#[derive(Deserialize)]
struct Text<'a>(#[serde(borrow)] Cow<'a, str>);

/// Writes an event for every line. A body that is not JSON or has no list of streams is rejected as a whole; a
/// malformed stream or line is rejected on its own.
pub fn json(body: &[u8], writer: &mut Writer, now: Timestamp, out: &mut Batch) -> Result<Tally, Undecodable> {
    let text = String::from_utf8_lossy(body);
    let text = surrogates::replaced(&text);
    let text = crate::numbers::quote_non_finite(&text);
    let Body { streams } = serde_json::from_str(&text)?;
    writer.count_bytes(body.len());
    let mut push = Push::new(writer, now, out);
    let mut count = 0_u64;
    each(streams.map_or("[]", RawValue::get), |stream| {
        count += 1;
        read_stream(stream, &mut push);
    })?;
    push.end(count)
}

fn read_stream(text: &str, push: &mut Push<'_>) {
    let read = serde_json::from_str::<JsonStream<'_>>(text);
    let result = read.map_err(|error| refusal(&error)).and_then(|read| {
        if read.values.is_none() && read.entries.is_none() {
            return Err(Refusal::Item("a stream without `values`, the list of its lines".to_owned()));
        }
        let stream = match (&read.stream, &read.labels) {
            (Some(labels), _) => Stream::new(labels_of(labels.get())?),
            (None, labels) => Stream::of_text(labels.as_deref().unwrap_or("{}"))?,
        };
        let lines = |list: Option<&RawValue>, read: fn(&str, &Stream<'_>, &mut Push<'_>), push: &mut Push<'_>| {
            list.map_or(Ok(()), |list| each(list.get(), |line| read(line, &stream, push)))
        };
        lines(read.values, read_entry, push).map_err(|error| refusal(&error))?;
        lines(read.entries, read_old_entry, push).map_err(|error| refusal(&error))
    });
    if let Err(refusal) = result {
        push.reject(refusal, text.as_bytes());
    }
}

fn labels_of(text: &str) -> Result<Pairs<'static>, Refusal> {
    if text.len() > LINE_BYTES_MAX {
        return Err(Refusal::TooLong);
    }
    let labels: BTreeMap<String, Label> = serde_json::from_str(text).map_err(|error| refusal(&error))?;
    Ok(pairs(labels))
}

/// A label value. Non-strings, such as the numbers and booleans that some senders write, become their JSON text.
struct Label(String);

impl<'de> Deserialize<'de> for Label {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Label, D::Error> {
        Ok(Label(match serde_json::Value::deserialize(deserializer)? {
            serde_json::Value::String(text) => text,
            value => value.to_string(),
        }))
    }
}

fn pairs(map: BTreeMap<String, Label>) -> Pairs<'static> {
    map.into_iter().map(|(name, Label(value))| (Cow::Owned(name), Cow::Owned(value))).collect()
}

fn read_entry(text: &str, stream: &Stream<'_>, push: &mut Push<'_>) {
    let read = serde_json::from_str(text).map_err(|error| refusal(&error)).and_then(|entry: JsonEntry<'_>| {
        let nanos = entry.time.parse().map_err(|_| no_time(&entry.time))?;
        Ok((Timestamp(nanos), entry.line, pairs(entry.metadata)))
    });
    put(read, text, stream, push);
}

fn read_old_entry(text: &str, stream: &Stream<'_>, push: &mut Push<'_>) {
    let read = serde_json::from_str(text).map_err(|error| refusal(&error)).and_then(|entry: OldEntry<'_>| {
        let time = time::read(Value::Str(&entry.ts), true, &SourceZone::utc()).ok_or_else(|| no_time(&entry.ts))?;
        Ok((time, entry.line, Vec::new()))
    });
    put(read, text, stream, push);
}

fn put(
    read: Result<(Timestamp, Cow<'_, str>, Pairs<'_>), Refusal>,
    text: &str,
    stream: &Stream<'_>,
    push: &mut Push<'_>,
) {
    match read {
        Ok((time, line, metadata)) => push.entry(stream, &Entry { time, line: line.as_bytes(), metadata }),
        Err(refusal) => push.reject(refusal, text.as_bytes()),
    }
}

fn refusal(error: &serde_json::Error) -> Refusal {
    Refusal::Item(format!("not as Loki has it: {error}"))
}

fn no_time(text: &str) -> Refusal {
    let start: String = text.chars().take(40).collect();
    Refusal::Item(format!("`{start}` is not a time in nanoseconds"))
}

impl<'de: 'a, 'a> Deserialize<'de> for JsonEntry<'a> {
    fn deserialize<D: Deserializer<'de>>(json: D) -> Result<JsonEntry<'a>, D::Error> {
        json.deserialize_seq(EntryVisitor)
    }
}

struct EntryVisitor;

impl<'de> Visitor<'de> for EntryVisitor {
    type Value = JsonEntry<'de>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("[\"<nanoseconds>\", \"line\"]")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<JsonEntry<'de>, A::Error> {
        let Text(time) = list.next_element()?.ok_or_else(|| A::Error::invalid_length(0, &self))?;
        let Text(line) = list.next_element()?.ok_or_else(|| A::Error::invalid_length(1, &self))?;
        let metadata = list.next_element::<Option<BTreeMap<String, Label>>>()?.flatten().unwrap_or_default();
        Ok(JsonEntry { time, line, metadata })
    }
}
