//! The common fields: `level`, `host`, `service`, `message` and `trace_id`.
//!
//! Senders store them under many names, and spell levels in many ways. A common field is derived whenever an event is
//! read, so the definition also holds for events of earlier releases. It is a list of [`Candidate`]s, of which the first
//! that yields a value wins.

use std::sync::LazyLock;

use crate::colours::decolorize;
use crate::{Level, Value, roles};

/// A field that means the same for all senders.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum CommonField {
    Level,
    Host,
    Service,
    Message,
    TraceId,
}

/// A stored field that may provide a common field.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Candidate {
    pub name: &'static str,
    pub reading: Reading,
}

/// Which values of a candidate count, and what they yield.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reading {
    /// A level on this scale, which yields the level's name.
    Level(Scale),
    /// Any value that is not empty.
    NotEmpty,
    /// Any value. This keeps an empty field distinct from a missing one.
    Any,
}

/// A way to write levels.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Scale {
    Words,
    /// The numbers of Bunyan and Pino.
    Bunyan,
    Syslog,
    OpenTelemetry,
    /// A whole line of Bunyan or Pino, which Loki's push stores unparsed.
    Line,
}

/// The field that holds a [`Scale::Line`].
pub const LINE_FIELD: &str = roles::MESSAGE[0];
/// What precedes the number in a [`Scale::Line`].
pub const LINE_KEY: &str = "\"level\":";
/// A line with this key is from Python, whose numbers mean other levels.
pub const PYTHON_KEY: &str = "\"levelname\"";

/// Where levels are recognised, best first.
const LEVELS: [(&str, Scale); 19] = [
    ("level", Scale::Words),
    // These name the number in `level`: 40 is an error in Python and a warning in Pino.
    ("levelname", Scale::Words),
    ("level_name", Scale::Words),
    ("level", Scale::Bunyan),
    ("severity", Scale::Words),
    ("severity_text", Scale::Words),
    ("log.level", Scale::Words),
    ("lvl", Scale::Words),
    ("loglevel", Scale::Words),
    ("SeverityText", Scale::Words),
    ("log_level", Scale::Words),
    ("Level", Scale::Words),
    ("priority", Scale::Words),
    ("PRIORITY", Scale::Words),
    ("PRIORITY", Scale::Syslog),
    ("severity_number", Scale::OpenTelemetry),
    // Small numbers are ambiguous, and Loki's level is a guess from the line, so these come last.
    ("level", Scale::Syslog),
    // Release `d8d5714` guessed the level of such a line from its words.
    (LINE_FIELD, Scale::Line),
    ("detected_level", Scale::Words),
];

/// No scale has a higher number.
const LEVEL_NUMBER_MAX: i64 = 60;

static CANDIDATES: LazyLock<[Vec<Candidate>; 5]> = LazyLock::new(|| CommonField::ALL.map(CommonField::list_candidates));

impl CommonField {
    pub const ALL: [CommonField; 5] =
        [CommonField::Level, CommonField::Host, CommonField::Service, CommonField::Message, CommonField::TraceId];

    /// Returns the common field that users call `name`.
    pub fn named(name: &str) -> Option<CommonField> {
        CommonField::ALL.into_iter().find(|field| field.name() == name)
    }

    pub fn name(self) -> &'static str {
        self.stored_names()[0]
    }

    /// Returns the candidates, best first.
    pub fn candidates(self) -> &'static [Candidate] {
        &CANDIDATES[self as usize]
    }

    /// Returns the stored field that provides this one, and the value. `stored` looks up the fields of the event.
    #[inline]
    pub fn find<'v>(self, stored: impl Fn(&str) -> Option<Value<'v>>) -> Option<(&'static str, Value<'v>)> {
        let read = |candidate: &Candidate| Some((candidate.name, candidate.reading.read(stored(candidate.name)?)?));
        self.candidates().iter().find_map(read)
    }

    fn stored_names(self) -> &'static [&'static str] {
        match self {
            CommonField::Level => &roles::LEVEL,
            CommonField::Host => &roles::HOST,
            CommonField::Service => &roles::SERVICE,
            CommonField::Message => &roles::MESSAGE,
            CommonField::TraceId => &roles::TRACE_ID,
        }
    }

    fn list_candidates(self) -> Vec<Candidate> {
        let mut candidates = Vec::new();
        if self == CommonField::Level {
            candidates.extend(LEVELS.map(|(name, scale)| Candidate { name, reading: Reading::Level(scale) }));
        }
        candidates.extend(self.stored_names().iter().map(|name| Candidate { name, reading: Reading::NotEmpty }));
        if self == CommonField::Message {
            candidates.extend(roles::RARER_MESSAGES.map(|name| Candidate { name, reading: Reading::NotEmpty }));
        }
        candidates.push(Candidate { name: self.name(), reading: Reading::Any });
        candidates
    }
}

impl Candidate {
    /// Whether the field is a whole line, of which the common field is only a part.
    pub fn is_line(&self) -> bool {
        self.reading == Reading::Level(Scale::Line)
    }
}

impl Reading {
    /// Returns what a stored value yields, or `None` if the next candidate decides.
    #[inline]
    pub fn read(self, value: Value<'_>) -> Option<Value<'_>> {
        match self {
            Reading::Level(scale) => scale.level(value).map(|level| Value::Str(level.name())),
            Reading::NotEmpty => (!is_empty(value)).then_some(value),
            Reading::Any => Some(value),
        }
    }
}

impl Scale {
    /// Returns the level that a value denotes. Only its text matters, so `"50"` is the same as 50.
    pub fn level(self, value: Value<'_>) -> Option<Level> {
        match value {
            Value::Str(text) => self.of_text(text).or_else(|| self.of_text(&decolorize(text)?)),
            Value::Int(_) if self == Scale::Line => None,
            Value::Int(number) => self.of_number(number),
            Value::Float(_) | Value::Bytes(_) => self.of_text(&value.to_string()),
            Value::Null | Value::Bool(_) | Value::Time(_) | Value::List(_) => None,
        }
    }

    /// Returns the texts that denote a level, in lower case. In a line they follow [`LINE_KEY`].
    pub fn spellings(self, level: Level) -> Vec<String> {
        if self == Scale::Words {
            return level.spellings().iter().map(|word| (*word).to_owned()).collect();
        }
        let numbers = (0..=LEVEL_NUMBER_MAX).filter(|number| self.of_number(*number) == Some(level));
        numbers.map(|number| number.to_string()).collect()
    }

    fn of_text(self, text: &str) -> Option<Level> {
        match (self, text.as_bytes()) {
            (Scale::Words, _) => Level::of_word(text),
            (Scale::Line, _) => level_of_line(text),
            (_, [b'0'..=b'9'] | [b'1'..=b'9', b'0'..=b'9']) => self.of_number(text.parse().ok()?),
            _ => None,
        }
    }

    fn of_number(self, number: i64) -> Option<Level> {
        match self {
            Scale::Words => None,
            Scale::Bunyan | Scale::Line => Level::of_bunyan(number),
            Scale::Syslog => Level::of_syslog(number),
            Scale::OpenTelemetry => Level::of_otel(number),
        }
    }
}

/// Reads `"level":30` among the members of a JSON object that precede any nested one.
fn level_of_line(line: &str) -> Option<Level> {
    let members = line.strip_prefix('{')?.split('{').next()?;
    let level = members.split_inclusive(',').find_map(|member| {
        let (number, rest) = member.strip_prefix(LINE_KEY)?.split_at_checked(2)?;
        if rest.starts_with([',', '}']) { Scale::Bunyan.of_text(number) } else { None }
    })?;
    (!line.contains(PYTHON_KEY)).then_some(level)
}

fn is_empty(value: Value<'_>) -> bool {
    match value {
        Value::Null | Value::Str("") | Value::Bytes([]) => true,
        Value::List(items) => items.iter().all(is_empty),
        _ => false,
    }
}
