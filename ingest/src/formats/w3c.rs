//! Parses the W3C extended log format of IIS, Exchange and CloudFront.
//!
//! - `#Fields:` declares the columns, and may be repeated with different ones. Directives are state, not events. A line
//!   before the first `#Fields:`, or with the wrong number of values, is stored as plain text.
//! - Every column keeps its name and text (`cs-uri-stem`, `sc-status`). A column with an ECS name ([`RULES`]) is also
//!   stored under that name, with the `+` that IIS writes in headers and user names decoded to spaces.
//! - `-` is a missing value. `date` and `time` become the event time and are removed; without `date`, the day comes
//!   from `#Date:`. They are UTC, as specified, unless the source sets a zone.

use vigil_model::limits::RECORD_FIELDS_MAX;
use vigil_model::{Timestamp, Value, quoted};

use super::mapping::Kind::{self, Hash, Number, Text};
use super::mapping::{Mapping, Rule};
use super::names::Names;
use super::{LineParser, check_length};
use crate::draft::{Draft, Mismatch};
use crate::event::{MESSAGE, SOURCE, SOURCE_EXTRACTED};
use crate::{Refusal, time};

/// Columns with an ECS name. The original columns are kept, because IIS rules use them.
const RULES: [Rule; 20] = [
    ("c-ip", "source.ip", Text),
    ("c-port", "source.port", Number),
    ("s-ip", "destination.ip", Text),
    ("s-port", "destination.port", Number),
    ("s-computername", "host.name", Text),
    ("cs-username", "user.name", Text),
    ("cs-method", "http.request.method", Text),
    ("cs-uri", "url.original", Text),
    ("cs-uri-stem", "url.path", Text),
    ("cs-uri-query", "url.query", Text),
    ("cs-host", "url.domain", Text),
    ("cs(Host)", "url.domain", Text),
    ("cs(User-Agent)", "user_agent.original", Text),
    ("cs(Referer)", "http.request.referrer", Text),
    ("cs-version", "http.version", Text),
    ("sc-status", "http.response.status_code", Number),
    ("sc-bytes", "http.response.body.bytes", Number),
    ("cs-bytes", "http.request.body.bytes", Number),
    ("x-edge-request-id", "http.request.id", Text),
    ("s-sitename", "service.name", Text),
];

/// Parser for W3C lines. Keeps the state set by directives.
pub(crate) struct W3c {
    mapping: Mapping,
    columns: Vec<Column>,
    /// The day of `#Date:`.
    date: String,
    names: Names,
    /// Whether values are comma-separated, as in Exchange logs.
    commas: bool,
}

struct Column {
    name: String,
    rule: Option<(&'static str, Kind)>,
}

impl Default for W3c {
    fn default() -> W3c {
        W3c {
            mapping: Mapping::new(&RULES),
            columns: Vec::new(),
            date: String::new(),
            names: Names::default(),
            commas: false,
        }
    }
}

impl LineParser for W3c {
    fn parse(&mut self, line: &str, draft: &mut Draft<'_>) -> Result<(), Mismatch> {
        if let Some((name, value)) = line.strip_prefix('#').and_then(directive) {
            return self.directive(name, value.trim_ascii(), draft);
        }
        check_length(line.len())?;
        if self.columns.is_empty() {
            return Err("no `#Fields:` came before".into());
        }
        let expected = self.columns.len();
        let line = Line::of(line, self.commas);
        let count = line.values().take(expected + 1).count();
        if count != expected {
            let more = if count > expected { "more than " } else { "" };
            let found = count.min(expected);
            return Err(Mismatch::Form(format!("{more}{found} values for {expected} columns")));
        }
        // If the fields do not fit in a record, fall back to the plain line.
        self.event(line, draft).map_err(|refusal| Mismatch::Form(refusal.to_string()))
    }
}

/// Parses a directive into name and value. Zeek writes `#fields` and tabs.
fn directive(line: &str) -> Option<(&str, &str)> {
    const ZEEK: [&str; 8] =
        ["separator", "set_separator", "empty_field", "unset_field", "path", "open", "types", "close"];
    let (name, value) = line.split_once(['\t', ' ']).unwrap_or((line, ""));
    match name {
        "fields" => Some(("Fields", value)),
        _ if ZEEK.contains(&name) => Some((name, value)),
        _ => line.split_once(':'),
    }
}

impl W3c {
    fn directive(&mut self, name: &str, value: &str, draft: &mut Draft<'_>) -> Result<(), Mismatch> {
        match name {
            "Fields" => {
                self.commas = value.contains(',');
                let names = value.split([' ', '\t', ',']).filter(|name| !name.is_empty());
                if names.clone().take(RECORD_FIELDS_MAX + 1).count() > RECORD_FIELDS_MAX {
                    return Err(Mismatch::Form(format!("more than {RECORD_FIELDS_MAX} columns")));
                }
                // Exchange has a `source` column, which would overwrite the source's name.
                let kept = |name: &str| if name == SOURCE { SOURCE_EXTRACTED } else { name }.to_owned();
                let column = |name: &str| Column { name: kept(name), rule: self.mapping.of(name) };
                self.columns = names.map(column).collect();
            }
            "Date" | "Start-Date" => self.date = value.chars().take_while(|letter| *letter != ' ').take(10).collect(),
            _ if name.bytes().all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_' | b' '))
                && !name.is_empty() => {}
            _ => return Err("neither values nor a directive".into()),
        }
        draft.skip();
        Ok(())
    }

    fn event(&mut self, line: Line<'_>, draft: &mut Draft<'_>) -> Result<(), Refusal> {
        let W3c { columns, date, names, .. } = self;
        names.clear();
        draft.time = event_time(columns, date, line, draft);
        let has_time = draft.time.is_some();
        for (column, value) in columns.iter().zip(line.values()) {
            let name = column.name.as_str();
            if value == "-" || value.is_empty() || (has_time && matches!(name, "date" | "time" | "date-time")) {
                continue;
            }
            if let Some((ours, kind)) = column.rule
                && !names.take(draft, ours)
            {
                put_mapped(name, ours, kind, value, draft)?;
            }
            names.put(draft, name, Value::Str(value))?;
        }
        draft.text(MESSAGE, &message(columns, line))
    }
}

fn put_mapped(name: &str, ours: &str, kind: Kind, value: &str, draft: &mut Draft<'_>) -> Result<(), Refusal> {
    match (kind, value.parse()) {
        (Number, Ok(number)) => draft.number(ours, number),
        (Number | Hash, _) => Ok(()),
        // In a path or query, a `+` may be literal.
        (Text, _) if value.contains('+') && (name.starts_with("cs(") || name == "cs-username") => {
            draft.text(ours, &value.replace('+', " "))
        }
        (Text, _) => draft.text(ours, value),
    }
}

/// A line of values, with its separator.
#[derive(Clone, Copy)]
struct Line<'t> {
    text: &'t str,
    separator: char,
}

impl<'t> Line<'t> {
    /// Splits at commas if the column list does, else at tabs if the line has one, else at spaces.
    fn of(text: &'t str, commas: bool) -> Line<'t> {
        let separator = match commas {
            true => ',',
            false if text.contains('\t') => '\t',
            false => ' ',
        };
        Line { text: text.trim_end_matches([' ', '\r']), separator }
    }

    /// Returns the values. A quoted one may contain the separator.
    fn values(self) -> impl Iterator<Item = &'t str> {
        let mut rest = Some(self.text);
        std::iter::from_fn(move || {
            let text = rest?;
            let (value, after) = match self.separator {
                '\t' => until(text, '\t'),
                separator => maybe_quoted(text, separator),
            };
            rest = after;
            Some(value)
        })
    }
}

fn until(text: &str, separator: char) -> (&str, Option<&str>) {
    match text.split_once(separator) {
        Some((value, after)) => (value, Some(after)),
        None => (text, None),
    }
}

fn maybe_quoted(text: &str, separator: char) -> (&str, Option<&str>) {
    let text = text.trim_start_matches(' ');
    match quoted::split(text) {
        Some((value, "")) => (value, None),
        Some((value, after)) if after.starts_with(separator) => (value, Some(&after[1..])),
        _ => until(text, separator),
    }
}

fn column<'t>(columns: &[Column], line: Line<'t>, name: &str) -> Option<&'t str> {
    let place = columns.iter().position(|column| column.name == name)?;
    line.values().nth(place).filter(|value| *value != "-")
}

fn event_time(columns: &[Column], date: &str, line: Line<'_>, draft: &Draft<'_>) -> Option<Timestamp> {
    let Some(clock) = column(columns, line, "time") else {
        return time::any(column(columns, line, "date-time")?, draft.now, draft.zone);
    };
    let day = column(columns, line, "date").unwrap_or(date);
    let mut text = [0; 40];
    let length = day.len() + 1 + clock.len();
    let place = text.get_mut(..length)?;
    place[..day.len()].copy_from_slice(day.as_bytes());
    place[day.len()] = b' ';
    place[day.len() + 1..].copy_from_slice(clock.as_bytes());
    time::year_first::read(std::str::from_utf8(place).ok()?, draft.zone)
}

/// Returns `GET /path 200`, or the whole line if it is not a request.
fn message<'t>(columns: &[Column], line: Line<'t>) -> std::borrow::Cow<'t, str> {
    let get = |name| column(columns, line, name);
    match (get("cs-method"), get("cs-uri-stem").or_else(|| get("cs-uri"))) {
        (Some(method), Some(path)) => format!("{method} {path} {}", get("sc-status").unwrap_or("-")).into(),
        _ => line.text.into(),
    }
}
