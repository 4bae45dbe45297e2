//! The `parse` stage: parses a field's text, such as a JSON or logfmt message, into separate fields.
//!
//! Parsed fields are added to the existing ones. A name that is taken gets a trailing underscore, except that `source`
//! becomes `source_extracted`, and a field named like the parsed one replaces it. Text that fails to parse is left
//! unchanged and the reason goes in `parse_error`. For JSON this is reported only if the text starts with a brace,
//! because logs with only some JSON lines are common.

use std::sync::Mutex;

use vigil_model::limits::{FIELD_NAME_BYTES_MAX, RECORD_BYTES_MAX, RECORD_FIELDS_MAX};
use vigil_model::tree::Node;
use vigil_model::{RecordBuilder, Timestamp, Value};

use super::{key, read};
use crate::draft::{Draft, Mismatch, extracted_name};
use crate::event::{MESSAGE, PARSE_ERROR, SOURCE};
use crate::fields::Fields;
use crate::formats::{self, LineParser};
use crate::stage::{Event, Kind, Stage, StageContext, StageOutcome};
use crate::time::SourceZone;
use crate::{DecoderConfig, Format, json};
use vigil_model::tree::Options;

pub(crate) const KIND: Kind = Kind { name: "parse", make };

/// Formats whose lines can be parsed independently. (The others have multi-part records or a header.)
const FORMATS: [Format; 8] = [
    Format::Json,
    Format::Logfmt,
    Format::Syslog,
    Format::Cef,
    Format::Leef,
    Format::Access,
    Format::ErrorLog,
    Format::WindowsXml,
];

/// Bytes reserved for the suffix that makes a name unique.
const NAME_ROOM: usize = 16;

fn make(node: &Node, making: &mut StageContext<'_>) -> Option<Box<dyn Stage>> {
    let faults = making.faults.len();
    let mut options = Options::of(node, KIND.name, &mut making.faults);
    let field = options.text("field").map_or(MESSAGE, |(_, field)| field).to_owned();
    let prefix = options.text("prefix");
    if let Some((at, prefix)) = prefix {
        read::makes(at, prefix, &mut options);
    }
    let format = options.required("format").and_then(|(at, name)| {
        let format = parser(name);
        if format.is_none() {
            let known: Vec<&str> = names().collect();
            options.fault(
                at,
                format_args!("`format`: `{name}` is not read within an event; there are: {}", known.join(", ")),
            );
        }
        format
    });
    let remove = options.flag("remove", false);
    options.finish();
    let (format, parser) = format?;
    if making.faults.len() != faults {
        return None;
    }
    let prefix = prefix.map(|(_, prefix)| prefix.to_owned()).unwrap_or_default();
    let mut fields = Fields::default();
    // A line parser keeps one value for each name. Those of plain JSON all reach `put`, which finds them free names.
    fields.duplicates = parser.is_some().then(Vec::new);
    let inner = Mutex::new(Inner { parser, fields });
    Some(Box::new(Parse { field, prefix, format, remove, inner }))
}

/// Returns the named format and its line parser. JSON has none and is parsed by [`json`].
fn parser(name: &str) -> Option<(Format, Option<Box<dyn LineParser>>)> {
    let format = Format::of_name(name).filter(|format| FORMATS.contains(format))?;
    let parser = formats::parser(&DecoderConfig { format, ..DecoderConfig::default() });
    (format == Format::Json || parser.is_some()).then_some((format, parser))
}

fn names() -> impl Iterator<Item = &'static str> {
    FORMATS.iter().map(|format| format.name()).filter(|name| parser(name).is_some())
}

struct Parse {
    field: String,
    /// Prepended to every parsed field name.
    prefix: String,
    format: Format,
    /// Whether to remove the source field after parsing.
    remove: bool,
    inner: Mutex<Inner>,
}

/// Parser state, used by one thread at a time.
struct Inner {
    parser: Option<Box<dyn LineParser>>,
    fields: Fields,
}

impl Inner {
    /// Parses `text` into `fields` and returns its timestamp if the parser found one.
    fn read(&mut self, text: &str, now: Timestamp) -> Result<Option<Timestamp>, Mismatch> {
        let Some(parser) = &mut self.parser else {
            return Ok(json::read_exact(text, &mut self.fields).map(|()| None)?);
        };
        self.fields.clear();
        let zone = &SourceZone::utc();
        let mut draft = Draft::new(&mut self.fields, now, zone);
        parser.parse(text, &mut draft)?;
        let time = draft.time;
        self.fields.builder.settle();
        Ok(time)
    }
}

impl Stage for Parse {
    fn applies_to_spans(&self) -> bool {
        false
    }

    fn apply(&self, event: &mut Event<'_>) -> StageOutcome {
        let Some(text) = event.text(&self.field).map(str::to_owned) else { return StageOutcome::Keep };
        if self.format == Format::Json && !text.trim_ascii_start().starts_with('{') {
            return StageOutcome::Keep;
        }
        let mut inner = key::locked(&self.inner);
        match inner.read(&text, event.now) {
            Ok(_) if !self.fits(&inner.fields.builder, event) => self.set_error("the event would be too large", event),
            Ok(time) => {
                self.put(&inner.fields.builder, event);
                if let Some(time) = time
                    && event.time_assumed
                {
                    event.time = time;
                    event.time_assumed = false;
                }
            }
            Err(Mismatch::Form(why)) => self.set_error(&why, event),
            Err(Mismatch::Refused(refusal)) => self.set_error(&refusal.to_string(), event),
        }
        StageOutcome::Keep
    }

    /// Parsing separates values from the surrounding text that patterns rely on.
    fn removes_names(&self) -> bool {
        true
    }

    fn passes_on<'a>(&'a self, name: &'a str) -> Option<&'a str> {
        (!self.remove || self.field != name).then_some(name)
    }

    fn writes_text(&self) -> bool {
        true
    }
}

impl Parse {
    fn put(&self, read: &RecordBuilder, event: &mut Event<'_>) {
        if self.remove || (self.prefix.is_empty() && read.contains(&self.field)) {
            event.fields.remove(&self.field);
        }
        for (name, value) in read.iter() {
            let wanted = format!("{}{name}", self.prefix);
            let free = match wanted == SOURCE && event.fields.contains(SOURCE) {
                true => extracted_name(SOURCE, |name| event.fields.contains(name)),
                false => event.free_name(&wanted),
            };
            event.fields.push(&free, value);
        }
    }

    /// Returns whether the event still fits in a record with the parsed fields added.
    fn fits(&self, read: &RecordBuilder, event: &Event<'_>) -> bool {
        let more = self.prefix.len() + NAME_ROOM;
        read.len() + event.fields.len() <= RECORD_FIELDS_MAX
            && read.bytes_bound() + read.len() * more + event.fields.bytes_bound() <= RECORD_BYTES_MAX
            && read.names().all(|name| name.len() + more <= FIELD_NAME_BYTES_MAX)
    }

    fn set_error(&self, why: &str, event: &mut Event<'_>) {
        let output = format!("{}: {}: {why}", self.field, self.format.name());
        event.add(PARSE_ERROR, Value::Str(&output));
    }
}

#[cfg(test)]
mod tests {
    use expect_test::expect;
    use proptest::prelude::*;

    use crate::stages::testing::{all, applied, faults, stage};

    #[test]
    fn json_in_a_message_becomes_fields() {
        let events = [
            r#"{"message":" {\"message\":\"hi\",\"level\":\"info\",\"a\":{\"b\":18446744073709551616}}","level":"x"}"#,
            r#"{"message":"{\"a\":1}"}"#,
            r#"{"message":"no json"}"#,
            r#"{"message":"{no json"}"#,
            r#"{"message":7}"#,
        ];
        expect![[r#"
            a.b="18446744073709551616" level="x" level_="info" message="hi"
            a=1 message="{\"a\":1}"
            message="no json"
            message="{no json" parse_error="message: json: not a JSON object: key must be a string at line 1 column 2"
            message=7
        "#]]
        .assert_eq(&all(&*stage("parse", "{format: json}"), &events));
        let other = stage("parse", "{format: json, field: log, prefix: app., remove: true}");
        expect![[r#"
            app._id_=2 app.log="hi"
            log="x"
        "#]]
        .assert_eq(&all(&*other, &[r#"{"log":"{\"log\":\"hi\",\"_id\":2}"}"#, r#"{"log":"x"}"#]));
    }

    #[test]
    fn every_value_of_a_repeated_key_becomes_a_field() {
        let object = r#"{"message":"m","user":"al","user":"bo"}"#;
        for (format, header) in [("json", ""), ("syslog", "<14>Aug  1 12:00:00 web app[1]: ")] {
            let event = serde_json::json!({ "message": format!("{header}{object}") }).to_string();
            let output = applied(&*stage("parse", &format!("{{format: {format}, remove: true}}")), &event);
            assert!(output.contains("=\"al\"") && output.contains("=\"bo\""), "{output}");
        }
    }

    #[test]
    fn invalid_settings_are_reported() {
        let output = ["", "{format: docker}", "{format: json, feild: x}", "{format: json, prefix: '', remove: maybe}"];
        let output: String = output.map(|options| faults("parse", options)).concat();
        assert!(output.contains("`docker` is not read within an event; there are: json"), "{output}");
        let output: String =
            output.lines().filter(|line| !line.contains("docker")).map(|line| format!("{line}\n")).collect();
        expect![[r#"
            1:1: parse: `format` is missing
            1:16: parse: unknown key `feild`; did you mean `field`?
            1:36: parse: `remove`: `maybe` is not true or false
        "#]]
        .assert_eq(&output);
    }

    #[test]
    fn unparsable_text_is_unchanged() {
        let name = "n".repeat(510);
        let output = all(
            &*stage("parse", "{format: json, remove: true}"),
            &[&serde_json::json!({"message": format!("{{\"{name}\":1}}")}).to_string()],
        );
        assert!(output.contains("message: json: the event would be too large") && output.contains(&name), "{output}");
    }

    proptest! {
        #[test]
        fn no_text_causes_a_panic_or_is_lost(text in "\\PC{0,30}|\\{[\"a:1,{}\\[\\] ]{0,20}") {
            let event = serde_json::json!({ "message": text, "a": "own" }).to_string();
            let output = applied(&*stage("parse", "{format: json}"), &event);
            prop_assert!(output.contains("a=\"own\""), "{}", output);
        }
    }
}
