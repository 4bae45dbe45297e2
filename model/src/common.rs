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
}

/// Where levels are recognised, after the words in `level` itself, its Bunyan numbers, and the rest of [`roles::LEVEL`].
const RARER_LEVELS: [(&str, Scale); 9] = [
    ("level_name", Scale::Words),
    ("log_level", Scale::Words),
    ("Level", Scale::Words),
    ("priority", Scale::Words),
    ("PRIORITY", Scale::Words),
    ("PRIORITY", Scale::Syslog),
    ("severity_number", Scale::OpenTelemetry),
    // Small numbers are ambiguous, and Loki's level is a guess from the line, so these come last.
    ("level", Scale::Syslog),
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
            let mut scales = roles::LEVEL.map(|name| (name, Scale::Words)).to_vec();
            scales.insert(1, (self.name(), Scale::Bunyan));
            scales.extend(RARER_LEVELS);
            candidates
                .extend(scales.into_iter().map(|(name, scale)| Candidate { name, reading: Reading::Level(scale) }));
        }
        candidates.extend(self.stored_names().iter().map(|name| Candidate { name, reading: Reading::NotEmpty }));
        candidates.push(Candidate { name: self.name(), reading: Reading::Any });
        candidates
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
            Value::Int(number) => self.of_number(number),
            Value::Float(_) | Value::Bytes(_) => self.of_text(&value.to_string()),
            Value::Null | Value::Bool(_) | Value::Time(_) | Value::List(_) => None,
        }
    }

    /// Returns the texts that denote a level, in lower case.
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
            (_, [b'0'..=b'9'] | [b'1'..=b'9', b'0'..=b'9']) => self.of_number(text.parse().ok()?),
            _ => None,
        }
    }

    fn of_number(self, number: i64) -> Option<Level> {
        match self {
            Scale::Words => None,
            Scale::Bunyan => Level::of_bunyan(number),
            Scale::Syslog => Level::of_syslog(number),
            Scale::OpenTelemetry => Level::of_otel(number),
        }
    }
}

fn is_empty(value: Value<'_>) -> bool {
    match value {
        Value::Null | Value::Str("") | Value::Bytes([]) => true,
        Value::List(items) => items.iter().all(is_empty),
        _ => false,
    }
}
