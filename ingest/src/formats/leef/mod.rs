//! Parses QRadar's Log Event Extended Format: `LEEF:1.0|vendor|product|version|event id|attributes`. Version 2.0 adds a
//! field with the attribute separator: a character (`^`) or its code (`0x5e`, `x5E`).
//!
//! - Attributes are `key=value`, split at the first `=`. A piece without a key belongs to the previous value; before
//!   the first key it becomes `leef.text`.
//! - If the separator does not occur, the fallbacks are a tab, then `|` (as Palo Alto sends), then a space before
//!   something that looks like a key.
//! - The first value of a key wins, later ones become `key_2`, `key_3` …, and `leef.repeated` lists such keys.
//!   `event.original` is always the raw line.
//! - A key with an ECS name ([`keys::RULES`]) is stored under that name only, as are the header fields.
//! - The event time is `devTime`, parsed with `devTimeFormat` if present.

mod keys;

use std::borrow::Cow;

use vigil_model::{List, Timestamp, Value};

use super::cef::{Pair, is_repeated, pairs, put_severity};
use super::mapping::Mapping;
use super::names::Names;
use super::{LineParser, check_length, syslog_prefix};
use crate::draft::{Draft, Mismatch};
use crate::{Refusal, time};

/// The marker at which LEEF starts in a line.
const MARK: &str = "LEEF:";
/// Field names that are set before the attributes are parsed.
const RESERVED: [&str; 9] = [
    "event.original",
    "host.name",
    "log.syslog.priority",
    "leef.version",
    "observer.vendor",
    "observer.product",
    "observer.version",
    "event.code",
    "leef.text",
];

/// Parser for LEEF lines. Also used for LEEF after a syslog header.
pub(crate) struct Leef {
    mapping: Mapping,
    names: Names,
    /// The raw keys and values of the line.
    pairs: Vec<Pair>,
}

impl Default for Leef {
    fn default() -> Leef {
        Leef { mapping: Mapping::new(&keys::RULES), names: Names::default(), pairs: Vec::new() }
    }
}

/// Returns the offset of `LEEF:` followed by a version.
pub(crate) fn begins(line: &str) -> Option<usize> {
    let is_version =
        |at: &usize| line[at + MARK.len()..].trim_ascii_start().starts_with(|first: char| first.is_ascii_digit());
    memchr::memmem::find_iter(line.as_bytes(), MARK).find(is_version)
}

struct Parts<'t> {
    /// LEEF version, vendor, product, product version and event id.
    header: [&'t str; 5],
    separator: Option<char>,
    attributes: &'t str,
}

impl LineParser for Leef {
    fn parse(&mut self, line: &str, draft: &mut Draft<'_>) -> Result<(), Mismatch> {
        check_length(line.len())?;
        let start = begins(line).ok_or("no `LEEF:` with a version")?;
        let event = with_tabs(line[start + MARK.len()..].trim_ascii_start());
        let parts = split(&event)?;
        // If the fields do not fit in a record, fall back to the plain line.
        self.fill(line, &line[..start], &parts, draft).map_err(|refusal| Mismatch::Form(refusal.to_string()))
    }
}

/// Restores the tabs that rsyslog has written as `#011`. Beside a real tab, that is part of a value.
fn with_tabs(text: &str) -> Cow<'_, str> {
    let has_tabs = || split(text).is_ok_and(|parts| parts.separator.is_none_or(|separator| separator == '\t'));
    let is_escaped = !text.contains('\t') && text.contains("#011") && has_tabs();
    if is_escaped { Cow::Owned(text.replace("#011", "\t")) } else { Cow::Borrowed(text) }
}

fn split(text: &str) -> Result<Parts<'_>, Mismatch> {
    let mut fields = text.splitn(6, '|');
    let mut header = [""; 5];
    for (n, place) in header.iter_mut().enumerate() {
        *place = fields.next().ok_or_else(|| Mismatch::Form(format!("{n} of 5 fields in the header")))?;
    }
    let rest = fields.next().unwrap_or_default();
    let named = if header[0].starts_with('1') { None } else { named_separator(rest) };
    let (separator, attributes) = named.unwrap_or((None, rest));
    Ok(Parts { header, separator, attributes })
}

/// Splits off the separator field of LEEF 2.0. Returns `None` if it is missing.
fn named_separator(rest: &str) -> Option<(Option<char>, &str)> {
    // `|` itself may be the separator: `||`.
    if let Some(attributes) = rest.strip_prefix("||") {
        return Some((Some('|'), attributes));
    }
    let (field, attributes) = rest.split_once('|')?;
    let number =
        field.strip_prefix("0x").or_else(|| field.strip_prefix("0X")).or_else(|| field.strip_prefix(['x', 'X']));
    let mut characters = field.chars();
    match (number, characters.next(), characters.next()) {
        (_, None, _) => Some((None, attributes)),
        (_, Some(only), None) => Some((Some(only), attributes)),
        (Some(digits), ..) if digits.len() <= 6 => {
            Some((Some(char::from_u32(u32::from_str_radix(digits, 16).ok()?)?), attributes))
        }
        _ if field.trim_ascii().is_empty() => Some((None, attributes)),
        _ if field == "\\t" => Some((Some('\t'), attributes)),
        _ => None,
    }
}

impl Leef {
    fn fill(&mut self, line: &str, before: &str, parts: &Parts<'_>, draft: &mut Draft<'_>) -> Result<(), Refusal> {
        self.names.clear();
        self.names.reserve(&RESERVED);
        draft.text("event.original", line)?;
        syslog_prefix::read(before, draft)?;
        header(&parts.header, draft)?;
        let whole = parts.attributes;
        let mut found = std::mem::take(&mut self.pairs);
        let text = attributes(whole, parts.separator, &mut found);
        let filled = self.attributes(whole, text, &found, draft);
        self.pairs = found;
        filled
    }

    fn attributes(&mut self, whole: &str, text: &str, found: &[Pair], draft: &mut Draft<'_>) -> Result<(), Refusal> {
        if !text.is_empty() {
            draft.text("leef.text", text)?;
        }
        let value_of = |key: &str| found.iter().find(|pair| pair.key(whole) == key).map(|pair| pair.value(whole));
        let form = value_of("devTimeFormat");
        let time = value_of("devTime").and_then(|text| device_time(text, form, draft));
        draft.time = time.or(draft.time);
        let severity = value_of("sev");
        if let Some(severity) = severity.filter(|severity| !severity.is_empty()) {
            self.names.reserve(&["event.severity", "level"]);
            put_severity(severity, draft)?;
        }
        // Skip the first occurrence of each key that was already used for the time or severity. Later ones are kept.
        let mut consumed =
            [("devTime", time.is_some()), ("devTimeFormat", time.is_some()), ("sev", severity.is_some())];
        for (n, pair) in found.iter().enumerate() {
            let key = pair.key(whole);
            let value = pair.value(whole);
            match consumed.iter_mut().find(|(name, consumed)| *consumed && *name == key) {
                Some((_, consumed)) => *consumed = false,
                None => {
                    let rule = self.mapping.of(key);
                    self.names.put_mapped(draft, key, value, rule, || is_repeated(whole, found, n))?;
                }
            }
        }
        self.flag_repeated(draft)
    }

    fn flag_repeated(&self, draft: &mut Draft<'_>) -> Result<(), Refusal> {
        let mut items = Vec::new();
        self.names.repeated().for_each(|name| Value::Str(name).encode(&mut items));
        if items.is_empty() { Ok(()) } else { draft.put("leef.repeated", Value::List(List::from_encoded(&items))) }
    }
}

fn header(header: &[&str; 5], draft: &mut Draft<'_>) -> Result<(), Refusal> {
    let names = ["leef.version", "observer.vendor", "observer.product", "observer.version", "event.code"];
    for (name, text) in names.iter().zip(header) {
        let text = text.trim_ascii();
        if !text.is_empty() {
            draft.text(name, text)?;
        }
    }
    Ok(())
}

/// Finds all attributes, and returns the text before the first.
fn attributes<'t>(whole: &'t str, separator: Option<char>, found: &mut Vec<Pair>) -> &'t str {
    let declared = [separator, Some('\t')].into_iter().flatten().find(|separator| whole.contains(*separator));
    match declared {
        Some(separator) => separated(whole, separator, found),
        // A single attribute needs no separator, and its value may look like another attribute.
        None if separator.is_some() => separated(whole, '\t', found),
        None if are_piped(whole) => separated(whole, '|', found),
        None => pairs(whole, found),
    }
}

/// Whether every `|`-separated piece is an attribute, so that no `|` is part of a value.
fn are_piped(whole: &str) -> bool {
    let mut pieces = whole.split('|').filter(|piece| !piece.trim_ascii().is_empty());
    whole.contains('|') && pieces.all(|piece| piece.contains('='))
}

fn separated<'t>(whole: &'t str, separator: char, found: &mut Vec<Pair>) -> &'t str {
    found.clear();
    let mut front = 0;
    let mut start = 0;
    for piece in whole.split(separator) {
        let piece_start = start;
        let piece_end = start + piece.len();
        start = piece_end + separator.len_utf8();
        match (piece.split_once('=').map(|(key, _)| key).filter(|key| !key.trim_ascii().is_empty()), found.last_mut()) {
            (Some(key), _) => found.push(Pair::of(whole, piece_start, piece_start + key.len(), piece_end)),
            // Ignore a trailing separator.
            (None, _) if piece.trim_ascii().is_empty() => {}
            (None, Some(last)) => last.reach(piece_end),
            (None, None) => front = piece_end,
        }
    }
    whole[..front].trim_ascii()
}

/// Parses `devTime` with its format, or else as milliseconds or in any known format.
fn device_time(text: &str, form: Option<&str>, draft: &Draft<'_>) -> Option<Timestamp> {
    let by_form = form.and_then(|form| time::java::read(form, text, draft.now, draft.zone));
    by_form.or_else(|| time::any(text, draft.now, draft.zone))
}
