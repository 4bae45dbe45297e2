//! Formats defined by data: one [`Definition`] each, in the [`table`].
//!
//! A definition is a pattern in the syntax that operators use (see [`pattern`](crate::pattern)), plus options. Named
//! captures become fields, and its two samples are its test. Some names are special:
//!
//! | part | meaning |
//! |---|---|
//! | `timestamp`, `time`, … | the time of the event |
//! | `timestamp.date`, `timestamp.time`, `timestamp.bias` | the time in parts; the bias is the minutes to add to get UTC |
//! | `timestamp.columns` | further columns; one with a time and its offset replaces a local `timestamp` |
//! | `level` | is normalized to a standard level |
//! | `pairs` | each `key=value` is a field |
//! | `line` | what another program wrote: JSON, or a line with a timestamp or a level |

mod table;
mod user_defined;

use std::sync::{Arc, OnceLock};

use regex::Regex;
use vigil_model::common::CommonField;
use vigil_model::limits::FIELD_NAME_BYTES_MAX;
use vigil_model::{Timestamp, Value, roles};

use self::table::{ALL, LINES};
pub use self::user_defined::{UserFormat, read_formats};
use super::access::Access;
use super::log::put_level;
use super::mixed::{Mixed, is_object};
use super::names::Names;
use super::{LineParser, custom, logfmt};
use crate::draft::{Draft, Mismatch};
use crate::event::{MESSAGE, RARER_LEVELS, SOURCE, SOURCE_EXTRACTED};
use crate::fields::Fields;
use crate::time::SourceZone;
use crate::{Pattern, Severity, json, time};

/// How one format is detected and parsed.
pub(crate) struct Definition {
    /// Its name for `--format` and in the settings.
    pub(crate) name: &'static str,
    /// A substring of every event, used as a cheap prefilter.
    has: &'static str,
    /// Space-separated names of the programs whose syslog messages have this format.
    program: &'static str,
    /// Whether the program also writes these messages to its own log file, after a timestamp.
    pub(crate) own_file: bool,
    patterns: &'static [&'static str],
    /// A pattern for the start of an event. If empty, indented lines and stack traces continue the previous event.
    begins: &'static str,
    /// The prefix of a heading line that precedes some events.
    pub(crate) heading: &'static str,
    /// Non-standard level names.
    levels: &'static [(&'static str, Severity)],
    /// Fields that state its log source for rules, if its other fields do not identify it.
    logsource: &'static [(&'static str, &'static str)],
    #[cfg_attr(not(test), expect(dead_code, reason = "the tests read them"))]
    samples: [&'static str; 2],
}

/// A format in the [`table`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Defined(u8);

/// Compiled lazily, since patterns are slow to compile.
struct Compiled {
    pattern: OnceLock<Arc<Pattern>>,
    begins: OnceLock<Regex>,
}

static COMPILED: [Compiled; ALL] = [const { Compiled { pattern: OnceLock::new(), begins: OnceLock::new() } }; ALL];

impl Defined {
    /// Returns all formats, including those of syslog messages, which may also be in files of their own.
    pub(crate) fn all() -> impl Iterator<Item = Defined> {
        (0..ALL).map(|n| Defined(n as u8))
    }

    /// Returns the format of a syslog message body, if any.
    fn of_body(program: &str, message: &str) -> Option<Defined> {
        // Strip a component or instance suffix, as in `postfix/smtpd` or `ovpn-office`.
        let program = program.split(['/', '-']).next().unwrap_or_default();
        let fits = |format: &Defined| {
            let definition = format.definition();
            let is_named = |name: &[u8]| name == program.as_bytes();
            (definition.program.is_empty() || definition.program.as_bytes().split(|byte| *byte == b' ').any(is_named))
                && message.contains(definition.has)
                && format.begins().is_none_or(|begins| begins.is_match(message))
        };
        (LINES..ALL).map(|n| Defined(n as u8)).find(fits)
    }

    /// Returns a format that parses some of these messages of a log, if any.
    pub(super) fn of_messages(messages: &[&str], now: Timestamp) -> Option<Defined> {
        let mut fields = Fields::default();
        let zone = SourceZone::utc();
        Defined::all().filter(|format| format.definition().own_file).find(|format| {
            let mut parser = None;
            messages.iter().filter(|message| format.may_have(message)).any(|message| {
                fields.clear();
                let parser = parser.get_or_insert_with(|| format.parser());
                parser.parse(message, &mut Draft::new(&mut fields, now, &zone)).is_ok()
            })
        })
    }

    pub(crate) fn definition(self) -> &'static Definition {
        table::definition(usize::from(self.0))
    }

    /// Whether it is a format of message bodies, which follow a syslog timestamp or have none.
    pub(crate) fn is_of_messages(self) -> bool {
        usize::from(self.0) >= LINES
    }

    /// Whether a line may have this format.
    pub(crate) fn may_have(self, line: &str) -> bool {
        line.contains(self.definition().has)
    }

    /// Returns the pattern for the start of an event, if the format has one.
    pub(crate) fn begins(self) -> Option<&'static Regex> {
        let begins = self.definition().begins;
        let compile = || Regex::new(begins).expect("the tests compile every definition");
        (!begins.is_empty()).then(|| COMPILED[usize::from(self.0)].begins.get_or_init(compile))
    }

    fn pattern(self) -> &'static Arc<Pattern> {
        let compile = || {
            let pattern = Pattern::new(self.definition().patterns, &[], None);
            Arc::new(pattern.expect("the tests compile every definition"))
        };
        COMPILED[usize::from(self.0)].pattern.get_or_init(compile)
    }

    /// Creates a parser for this format.
    pub(crate) fn parser(self) -> Box<dyn LineParser> {
        let levels = self.definition().levels.iter().map(|(word, level)| ((*word).to_owned(), *level));
        let labels = self.definition().logsource.iter().map(|(name, word)| ((*name).to_owned(), (*word).to_owned()));
        Box::new(Parser { labels: labels.collect(), ..Parser::new(self.pattern(), levels.collect()) })
    }
}

/// Parses an event according to its definition.
struct Parser {
    /// Non-standard level names.
    levels: Vec<(String, Severity)>,
    /// Constant fields added to every event.
    labels: Vec<(String, String)>,
    /// Field aliases, each with the original name.
    aliases: Vec<(String, String)>,
    inner: Box<dyn LineParser>,
    names: Names,
    /// Parses embedded lines of other programs.
    mixed: Mixed,
    fields: Fields,
}

impl Parser {
    fn new(pattern: &Arc<Pattern>, levels: Vec<(String, Severity)>) -> Parser {
        Parser {
            levels,
            labels: Vec::new(),
            aliases: Vec::new(),
            inner: custom::parser(pattern, None),
            names: Names::default(),
            mixed: Mixed::default(),
            fields: Fields::default(),
        }
    }

    fn line(&mut self, line: &str, draft: &mut Draft<'_>) -> Result<(), Mismatch> {
        draft.fields.forget(MESSAGE);
        self.fields.clear();
        let mut inner = Draft::new(&mut self.fields, draft.now, draft.zone);
        if !self.mixed.any(line, &mut inner) {
            return Ok(draft.text(MESSAGE, line)?);
        }
        draft.time = draft.time.or(inner.time);
        merge(&mut self.fields, draft, |_| true)
    }
}

/// Formats minutes as `HH:MM`.
fn hours(minutes: u64) -> String {
    format!("{:02}:{:02}", minutes / 60, minutes % 60)
}

impl LineParser for Parser {
    fn parse(&mut self, text: &str, draft: &mut Draft<'_>) -> Result<(), Mismatch> {
        self.inner.parse(text, draft)?;
        if let Some(word) = taken(draft, "level") {
            let own = self.levels.iter().find(|(known, _)| *known == word).map(|(_, level)| *level);
            put_level(&word, own.or_else(|| Severity::of_word(&word)), draft)?;
        }
        if let (Some(date), Some(clock)) = (taken(draft, "timestamp.date"), taken(draft, "timestamp.time")) {
            let bias = taken(draft, "timestamp.bias").and_then(|bias| bias.parse::<i64>().ok());
            let zone = bias.map(|bias| if bias > 0 { "-" } else { "+" }.to_owned() + &hours(bias.unsigned_abs()));
            let written = format!("{date} {}{}", with_colons(clock), zone.unwrap_or_default());
            draft.time = time::any(&written, draft.now, draft.zone);
        }
        if let Some(columns) = taken(draft, "timestamp.columns") {
            let zoned = columns.rsplit(',').filter(|cell| cell.starts_with("20") && cell.contains('T'));
            let is_same_day = |time: &Timestamp| {
                draft.time.is_none_or(|local| local.0.abs_diff(time.0) < Timestamp::DAY.unsigned_abs())
            };
            draft.time = zoned.filter_map(|cell| cell.parse().ok()).find(is_same_day).or(draft.time);
        }
        if let Some(line) = taken(draft, "line") {
            self.line(&line, draft)?;
        }
        if let Some(pairs) = taken(draft, "pairs") {
            self.names.clear();
            for (key, value) in logfmt::pairs(&pairs) {
                self.names.put(draft, key, Value::Str(value))?;
            }
        }
        for (alias, name) in &self.aliases {
            let text = draft.fields.value(name).map(|value| value.to_string());
            text.map_or(Ok(()), |text| draft.text(alias, &text))?;
        }
        Ok(self.labels.iter().try_for_each(|(name, text)| draft.text(name, text))?)
    }
}

/// Removes a string field and returns its value.
fn taken(draft: &mut Draft<'_>, name: &str) -> Option<String> {
    let text = match draft.fields.value(name) {
        Some(Value::Str(text)) => text.to_owned(),
        _ => return None,
    };
    draft.fields.forget(name);
    Some(text)
}

/// Parses syslog message bodies that have a format of their own.
#[derive(Default)]
pub(super) struct Bodies {
    /// A parser for each format seen so far.
    parsers: Vec<(Defined, Box<dyn LineParser>)>,
    logfmt: logfmt::Logfmt,
    access: Access,
    /// Scratch fields for parsing a body, since the draft already has the header's.
    inner: Fields,
}

/// Turns a time of day such as `120000.5` into `12:00:00.5`.
fn with_colons(mut clock: String) -> String {
    if clock.bytes().take_while(u8::is_ascii_digit).count() == "HHMMSS".len() {
        clock.insert("HHMM".len(), ':');
        clock.insert("HH".len(), ':');
    }
    clock
}

impl Bodies {
    /// Parses the draft's message into fields.
    pub(super) fn read(&mut self, draft: &mut Draft<'_>) -> Result<(), Mismatch> {
        let Some(Value::Str(message)) = draft.fields.value(MESSAGE) else {
            return Ok(());
        };
        let program = draft.fields.value("process.name");
        let program = if let Some(Value::Str(program)) = program { program } else { "" };
        let format = Defined::of_body(program, message);
        let object = message.strip_prefix("@cee:").unwrap_or(message).trim();
        if format.is_none() && is_object(object) {
            let object = object.to_owned();
            let message = message.to_owned();
            return self.object(&object, &message, draft);
        }
        if format.is_none() && memchr::memchr(b'"', message.as_bytes()).is_some() && message.contains("] \"") {
            let message = message.to_owned();
            return self.access(&message, draft);
        }
        if format.is_none() && !logfmt::is_throughout(message) {
            let paired = logfmt::trailing_pairs(message).nth(TRAILING_PAIRS_MIN - 1).map(|_| message.to_owned());
            return paired.map_or(Ok(()), |message| put_trailing_pairs(&message, draft));
        }
        let message = message.to_owned();
        draft.fields.forget(MESSAGE);
        let parser = match format {
            None => &mut self.logfmt as &mut dyn LineParser,
            Some(format) => {
                let known = self.parsers.iter().position(|(known, _)| *known == format);
                let place = known.unwrap_or_else(|| {
                    self.parsers.push((format, format.parser()));
                    self.parsers.len() - 1
                });
                self.parsers[place].1.as_mut()
            }
        };
        let time = draft.time;
        let header_fields = draft.fields.builder.len();
        let read = parser.parse(&message, draft);
        if read.is_ok() && format.is_none() {
            prefer_level_of_body(header_fields, draft)?;
            prefer_host_of_header(draft)?;
        }
        draft.time = time.or(draft.time);
        draft.fields.forget("timestamp");
        // The `msg` of an audit record is its time and number, and `normalise` needs the record as it was written.
        let is_audit = matches!(draft.fields.value("msg"), Some(Value::Str(msg)) if msg.starts_with("audit("));
        let has_message = !is_audit && [MESSAGE, "msg"].iter().any(|name| draft.has(name));
        match read {
            Ok(()) if has_message => Ok(()),
            Ok(()) | Err(Mismatch::Form(_)) => Ok(draft.text(MESSAGE, &message)?),
            Err(refused) => Err(refused),
        }
    }
}

impl Bodies {
    /// Parses a JSON object body. Its members become fields and override the header's, except for `host`.
    fn object(&mut self, object: &str, message: &str, draft: &mut Draft<'_>) -> Result<(), Mismatch> {
        self.inner.begin_part_of(draft.fields);
        if json::read_repaired(object, &mut self.inner, |_| ()).is_err() {
            return Ok(());
        }
        let has_message = roles::MESSAGE.iter().any(|name| self.inner.has(name));
        draft.fields.forget(MESSAGE);
        let header_fields = draft.fields.builder.len();
        merge(&mut self.inner, draft, |_| true)?;
        draft.fields.adopt_duplicates(&mut self.inner);
        prefer_level_of_body(header_fields, draft)?;
        prefer_host_of_header(draft)?;
        if has_message { Ok(()) } else { Ok(draft.text(MESSAGE, message)?) }
    }

    /// Parses an access log body, keeping the message whole.
    fn access(&mut self, message: &str, draft: &mut Draft<'_>) -> Result<(), Mismatch> {
        self.inner.clear();
        let read = self.access.parse(message, &mut Draft::new(&mut self.inner, draft.now, draft.zone));
        if read.is_ok() { merge(&mut self.inner, draft, |name| name != MESSAGE) } else { Ok(()) }
    }
}

/// Lets the body's level replace the header's under any of its names. The first `header_fields` are not the body's.
fn prefer_level_of_body(header_fields: usize, draft: &mut Draft<'_>) -> Result<(), Mismatch> {
    let fields = &draft.fields.builder;
    let is_of_body = |name: &&str| fields.iter().skip(header_fields).any(|(other, _)| other == *name);
    let candidates = CommonField::Level.candidates().iter().filter(|candidate| !candidate.is_line());
    // A ticket has a priority too, and Loki's level is only a guess.
    let is_certain = |name: &&str| !["level", "priority", "PRIORITY", "pri", "s", "detected_level"].contains(name);
    let rare_names = candidates.map(|candidate| candidate.name).chain(RARER_LEVELS);
    let rare_names = rare_names.filter(is_certain).filter(is_of_body);
    let mut names = roles::LEVEL[1..].iter().copied().chain(rare_names);
    let Some(level) = names.find_map(|name| Severity::of_word(fields.get(name)?.as_str()?)) else { return Ok(()) };
    let is_replaced = draft.fields.builder.iter().skip(header_fields).any(|(name, _)| name == "level");
    if !is_replaced && draft.has("level") {
        draft.text("level", level.name())?;
    }
    Ok(())
}

/// Keeps the sender as the common host if the body mentions another under a name that would take precedence.
fn prefer_host_of_header(draft: &mut Draft<'_>) -> Result<(), Mismatch> {
    let mut stronger_names = roles::HOST.iter().take_while(|name| **name != "host.name");
    if let Some(mentioned) = stronger_names.find_map(|name| draft.fields.value(name))
        && let Some(Value::Str(sender)) = draft.fields.value("host.name")
        && mentioned != Value::Str(sender)
    {
        let sender = sender.to_owned();
        draft.outer("host", Value::Str(&sender))?;
    }
    Ok(())
}

/// Minimum trailing `key=value` pairs in a syslog message. Fewer are treated as prose.
const TRAILING_PAIRS_MIN: usize = 3;
/// Maximum trailing pairs extracted. The rest stay only in the message.
const TRAILING_PAIRS_MAX: usize = 128;

/// Adds a message's trailing pairs, without overriding fields from the header or source.
fn put_trailing_pairs(message: &str, draft: &mut Draft<'_>) -> Result<(), Mismatch> {
    for (key, value) in logfmt::trailing_pairs(message).take(TRAILING_PAIRS_MAX) {
        let key = if key == SOURCE { SOURCE_EXTRACTED } else { key };
        if key.len() <= FIELD_NAME_BYTES_MAX && !roles::HOST.contains(&key) && !draft.has(key) {
            draft.text(key, value)?;
        }
    }
    Ok(())
}

/// Extracts fields from the messages of a log, if they have a format of their own.
pub(super) struct Details {
    format: Defined,
    parser: Box<dyn LineParser>,
    inner: Fields,
}

impl Details {
    pub(super) fn new(format: Defined) -> Details {
        Details { format, parser: format.parser(), inner: Fields::default() }
    }

    /// Adds the message's fields. A message of another format adds nothing.
    pub(super) fn put(&mut self, message: &str, draft: &mut Draft<'_>) -> Result<(), Mismatch> {
        self.inner.clear();
        let mut inner = Draft::new(&mut self.inner, draft.now, draft.zone);
        if !self.format.may_have(message) || self.parser.parse(message, &mut inner).is_err() {
            return Ok(());
        }
        merge(&mut self.inner, draft, |name| name != MESSAGE)
    }
}

/// Copies the fields that satisfy `wanted` into the draft.
fn merge(inner: &mut Fields, draft: &mut Draft<'_>, wanted: fn(&str) -> bool) -> Result<(), Mismatch> {
    inner.builder.settle();
    let mut fields = inner.builder.iter().filter(|(name, _)| wanted(name));
    Ok(fields.try_for_each(|(name, value)| draft.put(name, value))?)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::TIME_NAMES;

    #[test]
    fn every_definition_reads_its_samples() {
        let now = "2026-11-21T12:00:00Z".parse().expect("a time");
        let zone = SourceZone::utc();
        for n in 0..ALL {
            let format = Defined(n as u8);
            let definition = format.definition();
            assert!(
                format.begins().is_none_or(|begins| definition.samples.iter().all(|sample| begins.is_match(sample)))
            );
            for sample in definition.samples {
                let mut fields = Fields::default();
                let mut draft = Draft::new(&mut fields, now, &zone);
                assert!(sample.contains(definition.has), "{}: {sample}", definition.name);
                assert_eq!(format.parser().parse(sample, &mut draft), Ok(()), "{}: {sample}", definition.name);
                let timed = draft.time.is_some() || TIME_NAMES.iter().any(|name| draft.has(name));
                // Some formats give times relative to the program's start.
                let expected = definition.patterns.iter().all(|pattern| pattern.contains("<timestamp"));
                assert!(timed || !expected || n >= LINES, "{}: no time in {sample}", definition.name);
            }
        }
    }

    #[test]
    fn names_are_unique() {
        let names: Vec<&str> = Defined::all().map(|format| format.definition().name).collect();
        for (n, name) in names.iter().enumerate() {
            assert!(!names[n + 1..].contains(name), "{name}");
        }
    }
}
