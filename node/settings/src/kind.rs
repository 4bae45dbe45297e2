//! The types of setting values, and how they are parsed.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use vigil_backend::PublicUrl;
use vigil_model::tree::parse_flag;
use vigil_model::units::{duration_text, is_ambiguous_duration, parse_duration, parse_size, size_text};
use vigil_net::Network;

use super::list_value;
use super::value_error::ValueError;

/// The type and bounds of a setting.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Kind {
    /// Text of at most this many bytes.
    Text(usize),
    /// A path; a leading `~/` is the home directory.
    Path,
    /// A path, or `none`.
    PathOrNone,
    /// `HOST:PORT`.
    Address,
    /// `HOST:PORT`, or `none`.
    AddressOrNone,
    /// A keyword, or up to this many `HOST:PORT` addresses. Host names are not resolved.
    Addresses(&'static str, usize),
    /// Up to this many HTTP addresses of nodes, or `none`.
    Urls(usize),
    /// A keyword, or up to this many names.
    Names(&'static str, usize),
    /// One keyword from the first list, or any words from the second.
    Words(&'static [&'static str], &'static [&'static str]),
    /// The address of a web site, or `none`.
    PublicUrl,
    /// Up to this many addresses or networks, or `none`.
    Networks(usize),
    /// Like `Networks`, but one may hold all addresses.
    Ranges(usize),
    /// `true` or `false`.
    Flag,
    /// One of these words.
    Word(&'static [&'static str]),
    /// A size in bytes, with its minimum and maximum.
    Size(u64, u64),
    /// A size, or `none`.
    SizeOrNone(u64, u64),
    /// A size, or `auto`.
    SizeOrAuto(u64, u64),
    /// A duration in milliseconds, with its minimum and maximum.
    Duration(u64, u64),
    /// A duration after which data is deleted.
    Age(u64, u64),
    /// An age, or `none`.
    AgeOrNone(u64, u64),
    /// An integer, with its minimum and maximum.
    Count(u64, u64),
}

/// A parsed value.
#[derive(Debug, Clone, PartialEq)]
pub enum Value {
    /// Value of a `Text` or `Word` setting.
    Text(String),
    Path(PathBuf),
    Address(SocketAddr),
    /// Value of an `Addresses`, `Names` or `Words` setting. A lone keyword is `Text` instead.
    List(Vec<String>),
    Flag(bool),
    /// Value of a `Size` setting, or of a `SizeOrNone` setting that is not `none`.
    Size(u64),
    /// `none`.
    None,
    Duration(Duration),
    /// The text of an `Age` that [deletes nothing](crate::AmbiguousAge).
    AmbiguousAge(String),
    /// A `Duration` whose text has the unit `M`, which counts as minutes.
    AmbiguousDuration(String, Duration),
    Count(u64),
}

impl Kind {
    /// Describes the expected value, for error messages.
    pub(crate) fn expected(&self) -> String {
        match self {
            Kind::Text(max) => format!("a text of at most {max} bytes"),
            Kind::Path => "a path".into(),
            Kind::PathOrNone => "a path, or none".into(),
            Kind::Addresses(usual, most) => format!("{usual}, or at most {most} addresses such as 10.0.0.5:7701"),
            Kind::Urls(most) => format!("none, or at most {most} addresses such as http://site-a:8080"),
            Kind::Names(usual, most) => format!("{usual}, or at most {most} names"),
            Kind::Words(alone, words) => format!("{}, or some of: {}", alone.join(", "), words.join(", ")),
            Kind::Address => "an address such as 127.0.0.1:8080".into(),
            Kind::AddressOrNone => "an address such as 0.0.0.0:8081, or none".into(),
            Kind::PublicUrl => "an address such as https://logs.example.com, or none".into(),
            Kind::Networks(most) | Kind::Ranges(most) => format!("none, or at most {most} networks such as 10.0.0.0/8"),
            Kind::Flag => "true or false".into(),
            Kind::Word(words) => format!("one of: {}", words.join(", ")),
            Kind::Size(..) => "a size such as 64MiB".into(),
            Kind::SizeOrNone(..) => "a size such as 10GiB, or none".into(),
            Kind::SizeOrAuto(..) => "a size such as 2GiB, or auto".into(),
            Kind::Duration(..) | Kind::Age(..) => "a duration such as 500ms or 1s".into(),
            Kind::AgeOrNone(..) => "a duration such as 7d, or none".into(),
            Kind::Count(least, most) => format!("a whole number from {least} to {most}"),
        }
    }

    /// Returns whether the value may be written as a list.
    pub(crate) fn is_list(&self) -> bool {
        matches!(self, Kind::Addresses(..) | Kind::Urls(_) | Kind::Names(..) | Kind::Networks(_) | Kind::Words(..))
            || matches!(self, Kind::Ranges(_))
    }

    /// Parses a value. The error says what is wrong and what was expected.
    pub(crate) fn read(&self, text: &str) -> Result<Value, ValueError> {
        let text = text.trim();
        match *self {
            Kind::Text(max) => read_text(text, max),
            Kind::PathOrNone if is_none(text) => Ok(Value::None),
            Kind::Path | Kind::PathOrNone => read_path(text),
            Kind::Addresses(usual, most) => list_value::read(text, &[usual], most, list_value::address),
            Kind::Urls(most) => list_value::read(text, &["none"], most, list_value::url),
            Kind::Names(usual, most) => list_value::read(text, &[usual], most, list_value::name),
            Kind::Words(alone, words) => list_value::read(text, alone, words.len(), |word| {
                list_value::word(word, words).ok_or_else(|| self.mismatch(word))
            }),
            Kind::AddressOrNone if is_none(text) => Ok(Value::None),
            Kind::Address | Kind::AddressOrNone => Ok(Value::Address(super::address::read(text)?)),
            Kind::PublicUrl if is_none(text) => Ok(Value::None),
            Kind::PublicUrl => {
                text.parse::<PublicUrl>().map(|url| Value::Text(url.to_string())).map_err(ValueError::unparsable)
            }
            Kind::Networks(most) => list_value::read(text, &["none"], most, |item| {
                Network::parse_exception(item).map(|_| item.into()).map_err(ValueError::unparsable)
            }),
            Kind::Ranges(most) => list_value::read(text, &["none"], most, |item| {
                vigil_uptime::parse_network(item).map(|_| item.into()).map_err(ValueError::unparsable)
            }),
            Kind::Flag => parse_flag(text).map(Value::Flag).ok_or_else(|| self.mismatch(text)),
            Kind::Word(words) if words.contains(&text) => Ok(Value::Text(text.into())),
            Kind::Word(words) => {
                Err(ValueError::UnknownWord { text: text.to_owned(), expected: self.expected(), words })
            }
            Kind::SizeOrNone(..) | Kind::AgeOrNone(..) if is_none(text) => Ok(Value::None),
            Kind::SizeOrAuto(..) if text == "auto" => Ok(Value::Text(text.into())),
            Kind::Size(least, most) | Kind::SizeOrNone(least, most) | Kind::SizeOrAuto(least, most) => {
                bounded(parse_size(text).map_err(ValueError::unparsable)?, least, most, size_text).map(Value::Size)
            }
            Kind::Age(..) | Kind::AgeOrNone(..) if is_ambiguous_duration(text) => Ok(Value::AmbiguousAge(text.into())),
            Kind::Duration(least, most) if is_ambiguous_duration(text) => {
                read_duration(text, least, most).map(|duration| Value::AmbiguousDuration(text.into(), duration))
            }
            Kind::Duration(least, most) | Kind::Age(least, most) | Kind::AgeOrNone(least, most) => {
                read_duration(text, least, most).map(Value::Duration)
            }
            Kind::Count(least, most) => {
                let n = text.replace('_', "").parse().map_err(|_| self.mismatch(text))?;
                bounded(n, least, most, |n| n.to_string()).map(Value::Count)
            }
        }
    }

    fn mismatch(&self, text: &str) -> ValueError {
        ValueError::mismatch(text, self.expected())
    }
}

impl std::fmt::Display for Value {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Value::Text(text) if text.is_empty() => f.write_str("\"\""),
            Value::Text(text) | Value::AmbiguousAge(text) | Value::AmbiguousDuration(text, _) => f.write_str(text),
            Value::Path(path) => write!(f, "{}", path.display()),
            Value::Address(address) => write!(f, "{address}"),
            Value::List(items) => f.write_str(&items.join(", ")),
            Value::Flag(flag) => write!(f, "{flag}"),
            Value::Size(bytes) => f.write_str(&size_text(*bytes)),
            Value::None => f.write_str("none"),
            Value::Duration(span) => f.write_str(&duration_text(*span)),
            Value::Count(n) => write!(f, "{n}"),
        }
    }
}

fn is_none(text: &str) -> bool {
    matches!(text, "none" | "null" | "~")
}

fn read_text(text: &str, max: usize) -> Result<Value, ValueError> {
    if text.chars().any(char::is_control) {
        return Err(ValueError::ControlCharacters);
    }
    if text.len() > max {
        return Err(ValueError::TooLong { bytes: text.len(), max });
    }
    Ok(Value::Text(text.into()))
}

fn read_path(text: &str) -> Result<Value, ValueError> {
    if text.is_empty() {
        return Err(ValueError::NoPath);
    }
    let home = text.strip_prefix("~/").and_then(|rest| Some(PathBuf::from(std::env::var_os("HOME")?).join(rest)));
    Ok(Value::Path(home.unwrap_or_else(|| text.into())))
}

fn read_duration(text: &str, least: u64, most: u64) -> Result<Duration, ValueError> {
    let ms = u64::try_from(parse_duration(text).map_err(ValueError::unparsable)?.as_millis()).unwrap_or(u64::MAX);
    let name = |ms| duration_text(Duration::from_millis(ms));
    bounded(ms, least, most, name).map(Duration::from_millis)
}

fn bounded(n: u64, least: u64, most: u64, name: impl Fn(u64) -> String) -> Result<u64, ValueError> {
    if n < least {
        return Err(ValueError::BelowMinimum { value: name(n), min: name(least) });
    }
    if n > most {
        return Err(ValueError::AboveMaximum { value: name(n), max: name(most) });
    }
    Ok(n)
}
