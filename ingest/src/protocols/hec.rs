//! Decodes the bodies of Splunk's HTTP Event Collector: JSON objects, concatenated or in an array.
//!
//! If `event` is an object, its members become fields; anything else becomes the `message`, which is read as a
//! [pushed line](crate::pushed). Docker's `line` is the message of an object without one. The members of `fields`
//! become fields and `host` becomes `host.name`; the event's own fields with these names become `NAME_extracted`.
//! `source`, `sourcetype` and `index` keep their names, or get the prefix `splunk.` if the event has such a field.
//! `time` is in seconds, or in milliseconds from 10¹² on.
//!
//! An unreadable event does not affect the others, and is stored as text with a `parse_error`. A body is rejected only
//! if it has no readable event.

mod objects;

use std::borrow::Cow;

use serde::Deserialize;
use serde_json::value::RawValue;
use vigil_model::Cause;
use vigil_model::{Timestamp, Value};

use self::objects::{Objects, Piece};
use crate::draft::Draft;
use crate::event::{MESSAGE, PARSE_ERROR};
use crate::limits::LINE_BYTES_MAX;
use crate::pushed::Sender;
use crate::text::INVALID_UTF8;
use crate::{Batch, Refusal, WriteOutcome, Writer, json, time};

/// Why a whole body is rejected: it has no event, or no readable one, in which case this describes the first.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Fault {
    /// The body has no event.
    #[error("No data")]
    NoData,
    /// The event at this index, from 0, is malformed.
    #[error("Invalid data format")]
    Invalid(u64, #[source] Cause),
    /// It has no `event`.
    #[error("Event field is required")]
    Missing(u64),
    /// Its `event` is an empty string.
    #[error("Event field cannot be blank")]
    Blank(u64),
}

/// One element of a body.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Envelope<'b> {
    #[serde(borrow)]
    time: Option<&'b RawValue>,
    #[serde(borrow)]
    host: Option<&'b RawValue>,
    #[serde(borrow)]
    source: Option<&'b RawValue>,
    #[serde(borrow)]
    sourcetype: Option<&'b RawValue>,
    #[serde(borrow)]
    index: Option<&'b RawValue>,
    #[serde(borrow)]
    event: Option<&'b RawValue>,
    #[serde(borrow)]
    fields: Option<&'b RawValue>,
    #[serde(borrow)]
    channel: Option<&'b RawValue>,
}

/// Decodes a body event by event.
pub struct Events<'b> {
    objects: Objects<'b>,
    /// Events so far.
    count: u64,
    /// The last channel named by an event.
    channel: Option<String>,
    /// Whether any event was readable.
    any_read: bool,
    /// The error of the first unreadable event.
    fault: Option<Fault>,
    /// Whether an event without `time` gets it from its text.
    finds_time: bool,
}

impl<'b> Events<'b> {
    /// Creates a decoder for a whole body.
    pub fn new(body: &'b [u8]) -> Events<'b> {
        Events { objects: Objects::new(body), count: 0, channel: None, any_read: false, fault: None, finds_time: false }
    }

    /// Sets whether an event without a time gets the one that its text starts with (`auto_extract_timestamp`).
    #[must_use]
    pub fn finding_time(self, finds_time: bool) -> Events<'b> {
        Events { finds_time, ..self }
    }

    /// Returns the channel named by an event. Some clients send it there.
    pub fn channel(&self) -> Option<&str> {
        self.channel.as_deref()
    }

    /// Writes the next event, as text if it is unreadable. Returns `Ok(None)` at the end. An error also comes at the
    /// end, and the caller should then discard the whole body.
    pub fn next(
        &mut self,
        writer: &mut Writer,
        now: Timestamp,
        batch: &mut Batch,
    ) -> Result<Option<WriteOutcome>, Fault> {
        match self.objects.next() {
            Some(Piece::Object(object)) => Ok(Some(self.read(object, writer, now, batch))),
            Some(Piece::Broken(piece, why)) => {
                let fault = Fault::Invalid(self.count, why);
                if piece.is_empty() {
                    self.fault.get_or_insert(fault);
                    return self.next(writer, now, batch);
                }
                Ok(Some(self.unread(fault, &String::from_utf8_lossy(piece), writer, now, batch)))
            }
            None if self.any_read => {
                writer.finish(now, batch);
                Ok(None)
            }
            None => Err(self.fault.take().unwrap_or(Fault::NoData)),
        }
    }

    fn read(&mut self, element: &[u8], writer: &mut Writer, now: Timestamp, batch: &mut Batch) -> WriteOutcome {
        let text = String::from_utf8_lossy(element);
        let envelope = match self.envelope(&text) {
            Ok(envelope) => envelope,
            Err(fault) => {
                return match crate::numbers::quote_non_finite(&text) {
                    Cow::Owned(quoted) => self.read(quoted.as_bytes(), writer, now, batch),
                    Cow::Borrowed(_) => self.unread(fault, &text, writer, now, batch),
                };
            }
        };
        self.any_read = true;
        self.count += 1;
        let damaged = matches!(text, Cow::Owned(_));
        let finds_time = self.finds_time;
        writer.begin_pushed(self.count, Sender::Client);
        let outcome = writer.event_or_text(now, batch, |draft, why| {
            fill(draft, &envelope, damaged, why)?;
            if finds_time
                && draft.time.is_none()
                && let Some(event) = envelope.event
            {
                draft.assume_time(leading_time(&plain(event), draft));
            }
            Ok(())
        });
        self.noting_reject(outcome, batch)
    }

    /// Stores an unreadable event as text.
    fn unread(
        &mut self,
        fault: Fault,
        text: &str,
        writer: &mut Writer,
        now: Timestamp,
        batch: &mut Batch,
    ) -> WriteOutcome {
        let why = match &fault {
            Fault::Invalid(_, why) => format!("{fault}: {why}"),
            fault => fault.to_string(),
        };
        self.fault.get_or_insert(fault);
        self.count += 1;
        let outcome = writer.unparsed(text, &why, now, batch);
        self.noting_reject(outcome, batch)
    }

    fn noting_reject(&self, outcome: Result<WriteOutcome, Refusal>, batch: &mut Batch) -> WriteOutcome {
        outcome.unwrap_or_else(|refusal| {
            batch.reject(self.count, &refusal);
            WriteOutcome::Dropped
        })
    }

    fn envelope<'t>(&mut self, text: &'t str) -> Result<Envelope<'t>, Fault> {
        if text.len() > LINE_BYTES_MAX {
            self.any_read = true;
            return Err(Fault::Invalid(self.count, Cause::new(Refusal::TooLong)));
        }
        let envelope: Envelope<'t> =
            serde_json::from_str(text).map_err(|error| Fault::Invalid(self.count, Cause::new(error)))?;
        let Some(event) = envelope.event else { return Err(Fault::Missing(self.count)) };
        if event.get() == "\"\"" {
            return Err(Fault::Blank(self.count));
        }
        if let Some(channel) = envelope.channel {
            self.channel = Some(plain(channel));
        }
        Ok(envelope)
    }
}

/// Fills the event. If `why` says that its members cannot be stored as fields, they are stored as text.
fn fill(draft: &mut Draft<'_>, envelope: &Envelope<'_>, damaged: bool, why: Option<&Refusal>) -> Result<(), Refusal> {
    let event = envelope.event.expect("an event without was refused").get();
    match why {
        None if event.starts_with('{') => {
            draft.object(event)?;
            docker_line(draft)?;
        }
        None => draft.message(&text_of(event))?,
        Some(why) => {
            draft.text(MESSAGE, &text_of(event))?;
            draft.text(PARSE_ERROR, &why.to_string())?;
        }
    }
    if damaged {
        draft.text(PARSE_ERROR, INVALID_UTF8)?;
    }
    match envelope.fields {
        Some(fields) if why.is_none() => draft.outer_object(fields.get())?,
        Some(fields) => draft.text("fields", fields.get())?,
        None => {}
    }
    if let Some(host) = envelope.host {
        draft.outer("host.name", Value::Str(&plain(host)))?;
    }
    let others = [("source", envelope.source), ("sourcetype", envelope.sourcetype), ("index", envelope.index)];
    for (name, value) in others {
        let Some(value) = value else { continue };
        match draft.has(name) {
            true => draft.text(&format!("splunk.{name}"), &plain(value))?,
            false => draft.text(name, &plain(value))?,
        }
    }
    if let Some(time) = envelope.time {
        let text = plain(time);
        match time::read_number(&text) {
            // Clients send 0 for an unknown time.
            Some(Timestamp(0)) => {}
            Some(time) => draft.time = Some(time),
            // It may be a date; if not, it stays a field.
            None => draft.outer("time", Value::Str(&text))?,
        }
    }
    Ok(())
}

/// Maximum number of words in a time, with its date and zone.
const TIME_WORDS: usize = 6;

/// Parses a leading time in any known format.
fn leading_time(text: &str, draft: &Draft<'_>) -> Option<Timestamp> {
    let spaces = text.char_indices().filter(|(_, c)| c.is_whitespace()).map(|(at, _)| at);
    let ends: Vec<usize> = spaces.chain([text.len()]).take(TIME_WORDS).collect();
    // Try the longest first, which includes the zone.
    ends.into_iter().rev().find_map(|end| {
        let words = text[..end].trim_matches(|c: char| c.is_whitespace() || "[]():,;".contains(c));
        time::any(words, draft.now, draft.zone)
    })
}

/// Parses a numeric time as seconds, milliseconds or finer, by its magnitude.
pub fn time(number: &str) -> Option<Timestamp> {
    time::read_number(number)
}

/// Docker's log driver sends the container's line as a member of the event.
fn docker_line(draft: &mut Draft<'_>) -> Result<(), Refusal> {
    if draft.has(MESSAGE) {
        return Ok(());
    }
    let Some(Value::Str(line)) = draft.fields.builder.get("line") else { return Ok(()) };
    let line = line.to_owned();
    draft.fields.builder.remove("line");
    draft.message(&line)
}

/// Returns a JSON string's content, or any other JSON value as written.
fn text_of(json: &str) -> String {
    json::value(json).unwrap_or_else(|_| json.to_owned())
}

fn plain(raw: &RawValue) -> String {
    text_of(raw.get())
}

#[cfg(test)]
mod tests {
    use vigil_model::Class;

    use expect_test::expect;
    use proptest::prelude::*;

    use super::*;
    use crate::{DecoderConfig, Pipeline};

    fn decode(body: &[u8]) -> Result<String, Fault> {
        let decoder_config =
            DecoderConfig { source: Some("hec".to_owned()), pipeline: Pipeline::none(), ..DecoderConfig::default() };
        let mut writer = Writer::new(decoder_config);
        let mut batch = Batch::new(Class::Logs);
        let mut events = Events::new(body);
        while events.next(&mut writer, Timestamp(1_000_000_000), &mut batch)?.is_some() {}
        let chunks = batch.take_rest();
        let records = chunks.iter().flat_map(|records| records.iter()).flatten();
        Ok(records.map(|record| format!("{record:?}\n")).collect())
    }

    #[test]
    fn the_time_in_the_text_counts_where_that_is_asked_for() {
        let time_of = |event: &str, finds: bool| {
            let decoder_config = DecoderConfig { pipeline: Pipeline::none(), ..DecoderConfig::default() };
            let mut writer = Writer::new(decoder_config);
            let mut batch = Batch::new(Class::Logs);
            let mut events = Events::new(event.as_bytes()).finding_time(finds);
            while events.next(&mut writer, Timestamp(1_769_860_900_000_000_000), &mut batch).expect("good").is_some() {}
            let records = batch.take_rest();
            let time = records[0].iter().flatten().next().expect("one event").time();
            time.to_string()
        };
        for text in [
            "2026-01-31T12:00:00Z disk full",
            "2026-01-31 12:00:00,000 WARN disk full",
            "[31/Jan/2026:13:00:00 +0100] disk full",
            "Jan 31 12:00:00 web-1 disk full",
        ] {
            assert_eq!(time_of(&format!(r#"{{"event":"{text}"}}"#), true), "2026-01-31T12:00:00Z", "{text}");
            assert_eq!(time_of(&format!(r#"{{"event":"{text}"}}"#), false), "2026-01-31T12:01:40Z", "{text}");
        }
        let named = r#"{"time":1769860801,"event":"2026-01-31T12:00:00Z x"}"#;
        assert_eq!(time_of(named, true), "2026-01-31T12:00:01Z", "what the client says counts first");
        assert_eq!(time_of(r#"{"time":0,"event":"404 not found"}"#, true), "2026-01-31T12:01:40Z");
    }

    #[test]
    fn events_of_every_kind() {
        let body = concat!(
            r#"{"time":1447828325.123456789,"host":"web-1","source":"/var/log/x","sourcetype":"st","index":"main","event":"hello","fields":{"device":"mac","n":1}}"#,
            r#"{"time":"1447828325","event":{"a":{"b":1},"source":"mine","message":"said"},"source":"theirs"},"#,
            "\n\n",
            r#"{"time":1447828325123,"event":{"line":"of docker","tag":"t"}} {"event":5}{"event":["x"],"time":"2026-01-31T10:00:00Z"}"#,
            r#"{"event":"e","time":"soon","host":7,"other":1}"#,
        );
        expect![[r#"
            2015-11-18T06:32:05.123456789Z {"device": Str("mac"), "host.name": Str("web-1"), "index": Str("main"), "message": Str("hello"), "n": Int(1), "source": Str("/var/log/x"), "sourcetype": Str("st")}
            2015-11-18T06:32:05Z {"a.b": Int(1), "message": Str("said"), "source": Str("mine"), "splunk.source": Str("theirs")}
            2015-11-18T06:32:05.123Z {"message": Str("of docker"), "source": Str("hec"), "tag": Str("t")}
            1970-01-01T00:00:01Z {"message": Str("5"), "source": Str("hec")}
            2026-01-31T10:00:00Z {"message": Str("[\"x\"]"), "source": Str("hec")}
            1970-01-01T00:00:01Z {"host.name": Str("7"), "message": Str("e"), "source": Str("hec"), "time": Str("soon")}
        "#]].assert_eq(&decode(body.as_bytes()).expect("events"));
        let array = format!("\u{feff} [{}]\n", r#"{"event":"a"} , {"event":"b"}"#);
        assert_eq!(decode(array.as_bytes()).expect("events").lines().count(), 2);
    }

    #[test]
    fn a_body_without_any_event_is_refused_by_its_first() {
        let fault = |body: &str| decode(body.as_bytes()).expect_err(body);
        for body in ["", "  \n", "[]", "[ ]"] {
            assert_eq!(fault(body), Fault::NoData, "{body}");
        }
        assert_eq!(fault(r#"{"host":"b"}{"event":""}"#), Fault::Missing(0));
        assert_eq!(fault(r#"{"event":null}"#), Fault::Missing(0));
        assert_eq!(fault(r#"[{"event":""}]"#), Fault::Blank(0));
        for body in ["oops", r#"{"event":"#, "[", "[5]", r#"{"event":a}"#] {
            assert!(matches!(fault(body), Fault::Invalid(0, _)), "{body}");
        }
    }

    #[test]
    fn unreadable_events_are_kept_as_text() {
        let lists = format!("{}1{}", "[".repeat(40), "]".repeat(40));
        let bad = r#"{"event":"a"}{"host":"b"}{"event":""}{"event":x}{"event":"c","fields":5}"#;
        let body = format!(r#"{bad}{{"event":{{"a":{lists}}},"host":"h","fields":{{"b":1}}}}oops"#);
        expect![[r#"
            1970-01-01T00:00:01Z {"message": Str("a"), "source": Str("hec")}
            1970-01-01T00:00:01Z {"message": Str("{\"host\":\"b\"}"), "parse_error": Str("auto: Event field is required"), "source": Str("hec")}
            1970-01-01T00:00:01Z {"message": Str("{\"event\":\"\"}"), "parse_error": Str("auto: Event field cannot be blank"), "source": Str("hec")}
            1970-01-01T00:00:01Z {"message": Str("{\"event\":x}"), "parse_error": Str("auto: Invalid data format: expected value at line 1 column 10"), "source": Str("hec")}
            1970-01-01T00:00:01Z {"fields": Str("5"), "message": Str("c"), "parse_error": Str("not a JSON object: invalid type: integer `5`, expected a JSON object at line 1 column 1"), "source": Str("hec")}
            1970-01-01T00:00:01Z {"fields": Str("{\"b\":1}"), "host.name": Str("h"), "message": Str("{\"a\":DEEP}"), "parse_error": Str("objects and lists nest deeper than 32"), "source": Str("hec")}
            1970-01-01T00:00:01Z {"message": Str("oops"), "parse_error": Str("auto: Invalid data format: an object is expected"), "source": Str("hec")}
        "#]].assert_eq(&decode(body.as_bytes()).expect("events").replace(&lists, "DEEP"));
        let half = r#"{"event":"cut \ud83d","fields":{"a":"\ude00"}}{"event":{"line":"\ud83d"},"host":"\ud83d"}"#;
        expect![[r#"
            1970-01-01T00:00:01Z {"a": Str("�"), "message": Str("cut �"), "source": Str("hec")}
            1970-01-01T00:00:01Z {"host.name": Str("�"), "message": Str("�"), "source": Str("hec")}
        "#]]
        .assert_eq(&decode(half.as_bytes()).expect("events"));
    }

    #[test]
    fn an_unescaped_quote_affects_only_its_event() {
        let events: Vec<String> =
            (0..4_000).map(|n| format!(r#"{{"event":"event {n} {}"}}"#, "x".repeat(150))).collect();
        for between in ["", "\n"] {
            let mut events = events.clone();
            events[1] = r#"{"event":"a 5" disk"}"#.to_owned();
            let found = decode(events.join(between).as_bytes()).expect("events");
            assert_eq!((found.lines().count(), found.matches("parse_error").count()), (4_000, 1));
        }
    }

    #[test]
    fn numbers_that_json_lacks_are_kept() {
        let quoted = decode(br#"{"event":{"a":"NaN"}}{"event":{"a":"-Infinity"}}"#).expect("events");
        assert_eq!(decode(br#"{"event":{"a":NaN}}{"event":{"a":-Infinity}}"#).expect("events"), quoted);
    }

    #[test]
    fn the_envelope_keeps_its_names() {
        let body = r#"{"event":{"level":"event","host":{"name":"a"},"message":"m","time":"t"},"fields":{"level":"fields","message":"n"},"host":"h","time":"never"}"#;
        expect![[r#"
            1970-01-01T00:00:01Z {"host.name": Str("h"), "host.name_extracted": Str("a"), "level": Str("fields"), "level_extracted": Str("event"), "message": Str("m"), "message_": Str("n"), "source": Str("hec"), "time": Str("never"), "time_extracted": Str("t")}
        "#]].assert_eq(&decode(body.as_bytes()).expect("events"));
    }

    const PIECES: [&str; 9] =
        [r#"{"event":"a"}"#, r#"{"event":{"x":[1]},"time":"x"}"#, "[", "]", ",", "{", "\"", "\n", r#"{"host":"}"}"#];

    proptest! {
        #[test]
        fn no_bytes_cause_a_panic(body in prop::collection::vec(any::<u8>(), 0..100)) {
            let _ = decode(&body);
        }

        #[test]
        fn no_mixture_causes_a_panic(pieces in prop::collection::vec(prop::sample::select(&PIECES[..]), 0..8)) {
            let _ = decode(pieces.concat().as_bytes());
        }

        #[test]
        fn separators_do_not_matter(count in 1..6_usize, between in "[ \n,]{0,3}") {
            let body = vec![PIECES[0]; count].join(&between);
            prop_assert_eq!(decode(body.as_bytes()).expect("events").lines().count(), count);
        }
    }
}
