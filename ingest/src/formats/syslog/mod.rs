//! Parses syslog: RFC 5424, RFC 3164, and the variants that devices send.
//!
//! | field | from |
//! |---|---|
//! | `log.syslog.priority`, `.facility.name`, `.severity.name` | the number in brackets; if out of range, only the number, with a `parse_error` |
//! | `level` | the severity; from Cisco's `%ASA-6-…` if there is no priority |
//! | `host.name`, `process.name`, `process.pid`, `log.syslog.msgid` | the header; `-` or a missing value yields no field |
//! | `log.syslog.structured_data.<id>.<parameter>` | structured data; a list if a parameter is repeated |
//! | `event.code`, `cisco.facility`, `cisco.message_count`, `event.sequence`, `event.timezone`, `cisco.header` | Cisco's header; the message keeps `%…` |
//! | `message` | the rest, verbatim; if it consists of `key=value` pairs, each pair is a field instead |
//!
//! Messages of programs and devices with their own format also get the fields of its [definition](super::defined).
//!
//! Any part of the header may be missing: the priority, the time, its year and zone (see [`stamp`]), the host, the
//! program or its process id. After a priority, anything is accepted as a message. A text with no priority, time or
//! other sign of syslog is stored whole with a `parse_error`.
//!
//! The crate `syslog_loose` 0.23 was evaluated first. It failed on nine of 18 real device messages (a priority out of
//! range, `*Mar  1`, `%ASA-6-302013:` without a time, a tag or text without a time, Meraki's epoch, a truncated header,
//! unclosed structured data, 29 February in another year), and then loses even the priority. It also takes `%ASA-…` for
//! a host, leaves escapes and byte order marks undecoded, and needs a `chrono` time zone.

mod cisco;
mod priority;
mod stamp;
mod structured;
mod tag;

use vigil_model::Timestamp;

use self::cisco::Mnemonic;
pub(super) use self::priority::{Priority, read as priority};
use self::stamp::Clock;
use self::tag::Origin;
use super::LineParser;
use super::cef::{self, Cef};
use super::defined::Bodies;
use super::leef::{self, Leef};
use super::log;
use crate::draft::{Draft, Mismatch};
use crate::event::{MESSAGE, PARSE_ERROR};
use crate::{Refusal, Severity};

/// Parser for syslog messages, including embedded CEF and LEEF events.
#[derive(Default)]
pub(super) struct Syslog {
    cef: Cef,
    leef: Leef,
    bodies: Bodies,
}

/// An RFC 5424 header.
struct Rfc5424Header<'a> {
    origin: Origin<'a>,
    msgid: Option<&'a str>,
    /// Structured data and message.
    rest: &'a str,
}

impl Rfc5424Header<'_> {
    /// Whether a header without a version is RFC 5424 rather than prose: it has nil values or structured data, and its
    /// process id is numeric.
    fn is_sure(&self) -> bool {
        let Origin { host, program, pid, .. } = self.origin;
        let numbered = pid.is_none_or(|pid| pid.bytes().all(|byte| byte.is_ascii_digit()));
        let missing = self.msgid.is_none() && (self.rest.starts_with('-') || self.rest.starts_with('['));
        let structured = self.rest.starts_with('[') && self.rest.split(' ').next().is_some_and(|id| id.contains('@'));
        host.is_some() && program.is_some_and(|program| !program.ends_with(':')) && numbered && (missing || structured)
    }
}

impl LineParser for Syslog {
    fn parse(&mut self, line: &str, draft: &mut Draft<'_>) -> Result<(), Mismatch> {
        let inner = match () {
            () if cef::begins(line).is_some() => self.cef.parse(line, draft),
            () if leef::begins(line).is_some() => self.leef.parse(line, draft),
            () => {
                read(line, draft)?;
                return self.bodies.read(draft);
            }
        };
        // A message that only mentions CEF or LEEF is parsed as plain syslog.
        inner.or_else(|_| {
            draft.fields.clear();
            draft.time = None;
            read(line, draft)
        })
    }
}

/// Parses one message.
fn read(line: &str, draft: &mut Draft<'_>) -> Result<(), Mismatch> {
    let line = line.strip_prefix('\u{feff}').unwrap_or(line).trim_end_matches(['\n', '\r', '\0']);
    let (priority, rest) = priority::read(line);
    let clock = Clock { now: draft.now, zone: draft.zone };
    match version(rest).and_then(|rest| timed(clock, rest)) {
        Some((time, rest)) => {
            draft.time = time;
            put_priority(priority, draft)?;
            match modern(rest) {
                Some(header) => put_modern(&header, draft),
                // Meraki sends an epoch time followed by an RFC 3164 header.
                None => put_origin_and_message(tag::after_time(rest), priority, draft),
            }
        }
        None => parse_old(clock, priority, rest, draft),
    }
}

/// Returns the text after the RFC 5424 version.
fn version(text: &str) -> Option<&str> {
    let (version, rest) = text.split_at_checked(text.bytes().take(4).position(|byte| byte == b' ')?)?;
    let digits = matches!(version.as_bytes(), [b'1'..=b'9', rest @ ..] if rest.iter().all(u8::is_ascii_digit));
    digits.then(|| &rest[1..])
}

/// Splits off the RFC 5424 time, which may be `-`.
fn timed<'a>(clock: Clock<'_>, text: &'a str) -> Option<(Option<Timestamp>, &'a str)> {
    match text.strip_prefix("- ") {
        Some(rest) => Some((None, rest)),
        None => clock.modern(text).map(|(time, rest)| (Some(time), rest)),
    }
}

/// Parses the RFC 5424 header after the time. Returns `None` unless it has all four words and anything that follows is
/// structured data.
fn modern(text: &str) -> Option<Rfc5424Header<'_>> {
    let (host, rest) = word(text)?;
    let (program, rest) = word(rest)?;
    let (pid, rest) = word(rest)?;
    let (msgid, rest) = word(rest)?;
    let nil = rest == "-" || rest.starts_with("- ");
    let fits = rest.is_empty() || nil || rest.starts_with('[');
    fits.then_some(Rfc5424Header { origin: Origin { host, program, pid, remark: None }, msgid, rest })
}

/// Splits off the next word, mapping `-` to `None`.
fn word(text: &str) -> Option<(Option<&str>, &str)> {
    let text = text.trim_start_matches(' ');
    let (word, rest) = text.split_once(' ').unwrap_or((text, ""));
    (!word.is_empty()).then(|| (Some(word).filter(|word| *word != "-"), rest))
}

fn put_modern(header: &Rfc5424Header<'_>, draft: &mut Draft<'_>) -> Result<(), Mismatch> {
    put_origin(header.origin, draft)?;
    if let Some(msgid) = header.msgid {
        draft.text("log.syslog.msgid", msgid)?;
    }
    let message = match header.rest.strip_prefix('-') {
        Some(message) => message,
        None => {
            let (params, message) = structured::read(header.rest);
            structured::put(params, draft)?;
            message
        }
    };
    let message = message.strip_prefix(' ').unwrap_or(message);
    put_message(message.strip_prefix('\u{feff}').unwrap_or(message), draft)
}

/// Parses as much of an RFC 3164 header as is present.
fn parse_old(clock: Clock<'_>, priority: Option<Priority>, text: &str, draft: &mut Draft<'_>) -> Result<(), Mismatch> {
    let (counters, rest) = cisco::counters(text.trim_start_matches(' '));
    let (counters, device, rest) = cisco::origin(counters, rest);
    let (host, timed) = match clock.read(rest) {
        Some(timed) => (None, Some(timed)),
        None => named_then_timed(clock, rest),
    };
    if let Some((time, rest)) = timed
        && text.starts_with(|first: char| first.is_ascii_digit())
        && let Some(header) = modern(rest).filter(Rfc5424Header::is_sure)
    {
        // RFC 5424 without priority and version, as rsyslog writes it to files.
        draft.time = Some(time);
        put_priority(priority, draft)?;
        return put_modern(&header, draft);
    }
    let (priority, parts) = match timed {
        Some((time, mut after_time)) => {
            draft.time = Some(time);
            let stamp = &rest[..rest.len() - after_time.len()];
            if let Some((zone, after_zone)) = cisco::zone(counters, stamp, after_time) {
                draft.text("event.timezone", zone)?;
                after_time = after_zone;
            }
            let (written, named, rest) = named_priority(after_time);
            let (origin, message) = match relayed(rest, draft)?.unwrap_or_else(|| tag::after_time(rest)) {
                (origin, _) if priority.or(written).is_none() && origin.is_word_of_message() => {
                    (Origin::default(), rest)
                }
                parts => parts,
            };
            (priority.or(written), (Origin { host: host.or(named).or(origin.host), ..origin }, message))
        }
        None if Mnemonic::of(rest).is_some() => (priority, (Origin::default(), rest)),
        None => (priority, relayed(rest, draft)?.unwrap_or_else(|| tag::program(rest))),
    };
    let parts = (Origin { host: device.or(parts.0.host), ..parts.0 }, parts.1);
    // Without priority and time, require something specific to syslog.
    let known = parts.0.pid.is_some() || Mnemonic::of(parts.1).is_some();
    if priority.is_none() && timed.is_none() && !known {
        return Err("neither a priority nor a time in front".into());
    }
    put_priority(priority, draft)?;
    counters.put(draft)?;
    put_origin_and_message(parts, priority, draft)
}

/// Parses a named priority before or after the host. Returns it, a preceding host, and the rest.
fn named_priority(text: &str) -> (Option<Priority>, Option<&str>, &str) {
    if let Some((priority, rest)) = priority::named(text) {
        return (Some(priority), None, rest);
    }
    let after = text.split_once(' ').and_then(|(host, rest)| Some((host, priority::named(rest)?)));
    match after.filter(|(host, _)| !host.ends_with(':')) {
        Some((host, (priority, rest))) => (Some(priority), Some(host), rest),
        None => (None, None, text),
    }
}

/// Returns the origin and message if a Cisco device inserted its own header between them, which becomes a field.
fn relayed<'t>(text: &'t str, draft: &mut Draft<'_>) -> Result<Option<(Origin<'t>, &'t str)>, Refusal> {
    let Some((host, header, message)) = cisco::relayed(text) else { return Ok(None) };
    draft.text("cisco.header", header)?;
    Ok(Some((Origin { host, ..Origin::default() }, message)))
}

/// Parses `host: time`, as written by Cisco's `logging origin-id`.
fn named_then_timed<'a>(clock: Clock<'_>, text: &'a str) -> (Option<&'a str>, Option<(Timestamp, &'a str)>) {
    let found = text.split_once(": ").filter(|(host, _)| !host.contains(' '));
    match found.and_then(|(host, rest)| Some((host, clock.read(rest)?))) {
        Some((host, timed)) => (Some(host), Some(timed)),
        None => (None, None),
    }
}

fn put_origin_and_message(
    (origin, message): (Origin<'_>, &str),
    priority: Option<Priority>,
    draft: &mut Draft<'_>,
) -> Result<(), Mismatch> {
    put_origin(origin, draft)?;
    if let Some(mnemonic) = Mnemonic::of(message) {
        mnemonic.put(draft)?;
        if priority.and_then(Priority::severity).is_none() {
            put_level(mnemonic.severity, draft)?;
        }
    }
    let remarked = origin.remark.and_then(Severity::of_word);
    if let Some(remark) = origin.remark {
        draft.text(if remarked.is_some() { "log.level" } else { "tags" }, remark)?;
    }
    // Without a tag, the program has a header of its own. Solaris adds one: `[ID 800047 auth.error]`.
    let has_own_header = origin.program.is_none() || message.starts_with("[ID ");
    let in_own_header = || if has_own_header { log::level_among_first_words(message) } else { None };
    // `Info: Login`, as daemons write to their own files, or a whole log line.
    let level = || message.split_once(": ").and_then(|(word, _)| Severity::of_word(word));
    if priority.is_none()
        && let Some(level) =
            remarked.or_else(level).or_else(|| log::level_near_start(message, draft)).or_else(in_own_header)
    {
        draft.text("level", level.name())?;
    }
    put_message(message.strip_prefix('\u{feff}').unwrap_or(message), draft)
}

/// Adds the fields derived from the priority.
pub(super) fn put_priority(priority: Option<Priority>, draft: &mut Draft<'_>) -> Result<(), Refusal> {
    let Some(priority) = priority else { return Ok(()) };
    draft.number("log.syslog.priority", i64::from(priority.0))?;
    let Some((facility, severity)) = priority.facility().zip(priority.severity()) else {
        let problem = format!("syslog: a priority of {} is out of range", priority.0);
        return draft.text(PARSE_ERROR, &problem);
    };
    draft.text("log.syslog.facility.name", facility)?;
    draft.text("log.syslog.severity.name", priority::severity_name(severity))?;
    put_level(severity, draft)
}

fn put_level(severity: u8, draft: &mut Draft<'_>) -> Result<(), Refusal> {
    let level = Severity::of_syslog(i64::from(severity)).expect("0 to 7 are severities");
    draft.text("level", level.name())
}

fn put_origin(origin: Origin<'_>, draft: &mut Draft<'_>) -> Result<(), Mismatch> {
    let Origin { host, program, pid, .. } = origin;
    if let Some(host) = host {
        draft.text("host.name", host)?;
    }
    if let Some(program) = program {
        draft.text("process.name", program)?;
    }
    match pid.map(|pid| (pid, number(pid))) {
        Some((_, Some(number))) => draft.number("process.pid", number)?,
        Some((text, None)) => draft.text("process.pid", text)?,
        None => {}
    }
    Ok(())
}

/// Parses an integer if it formats back to the same text.
fn number(text: &str) -> Option<i64> {
    let digits = text.bytes().all(|byte| byte.is_ascii_digit()) && (text.len() == 1 || !text.starts_with('0'));
    digits.then(|| text.parse().ok()).flatten()
}

fn put_message(message: &str, draft: &mut Draft<'_>) -> Result<(), Mismatch> {
    Ok(draft.text(MESSAGE, message)?)
}
