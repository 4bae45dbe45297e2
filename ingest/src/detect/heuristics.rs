//! Heuristics that detect a format from the first lines.
//!
//! A line counts for a format if its parser accepts it. Permissive parsers need more: a syslog message without a
//! priority needs a host and a program, and GELF needs its required members. Continuation lines, such as those of a
//! stack trace, are not counted separately.
//!
//! Once a format is detected, a line in a different format is parsed on its own. Archives and binary data are refused
//! whole and count as one reject; the format `text` stores them anyway. Only `vigil ingest` recognises a tar archive of
//! text files. Terminal colours are removed, except in `text`.

use vigil_model::{Timestamp, Value};

use super::Decision;
use crate::draft::Draft;
use crate::fields::Fields;
use crate::formats::defined::Defined;
use crate::formats::log::Learned;
use crate::formats::mixed::{Mixed, is_object};
use crate::formats::{self, LineParser, table};
use crate::join::Joiner;
use crate::limits::DETECT_BYTES_MAX;
use crate::multiline::Multiline;
use crate::time::SourceZone;
use crate::time::civil;
use crate::{DecoderConfig, Format, Layout, Severity};

/// The magic bytes of a Windows event log file.
const EVTX_MAGIC: &[u8] = b"ElfFile\0";

/// How to recognize a line format.
struct Heuristic {
    format: Format,
    /// Cheap test of whether a line may have this format. If no line passes, the parser is not run.
    may: fn(&str) -> bool,
    /// Whether a parsed line is conclusive, given its fields and all sampled lines.
    is: fn(&str, &Fields, &[String]) -> bool,
}

/// Text formats, most specific first.
const TEXT: [Heuristic; 7] = [
    Heuristic { format: Format::Cef, may: |line| line.contains("CEF:") || formats::is_unmarked_cef(line), is: any },
    Heuristic { format: Format::Leef, may: |line| line.contains("LEEF:"), is: any },
    Heuristic { format: Format::Syslog, may: may_be_syslog, is: is_syslog },
    Heuristic { format: Format::Access, may: |line| line.contains("] \""), is: any },
    Heuristic { format: Format::ErrorLog, may: |line| line.contains('['), is: any },
    Heuristic {
        format: Format::W3c,
        may: |line| line.starts_with("#Fields:") || line.starts_with("#fields\t"),
        is: any,
    },
    Heuristic { format: Format::Cri, may: |line| line.contains(" stdout ") || line.contains(" stderr "), is: any },
];

/// Tried after the defined formats, some of which also have key-value pairs.
const LOGFMT: Heuristic = Heuristic {
    format: Format::Logfmt,
    may: |line| line.contains(['=', '\t']),
    is: |line, _, _| formats::is_logfmt(line),
};

/// Formats with one JSON object per line.
const JSON: [Heuristic; 2] = [
    Heuristic { format: Format::Docker, may: is_docker, is: |line, _, _| is_docker(line) },
    Heuristic { format: Format::Gelf, may: is_gelf, is: |line, _, _| is_gelf(line) },
];

fn any(_: &str, _: &Fields, _: &[String]) -> bool {
    true
}

/// Detects the format from the first lines of a body. `head` is its first bytes.
pub(super) fn judge(
    head: &[u8],
    lines: &[String],
    otherwise: Format,
    decoder_config: &DecoderConfig,
    now: Timestamp,
) -> Decision {
    if otherwise == Format::Log {
        return Decision { layout: Layout::configured(lines, now), ..Decision::new(Format::Log, String::new()) };
    }
    if let Some(decision) = by_beginning(head, lines) {
        return decision;
    }
    if let Some((_, what)) = SIGNATURES.iter().find(|(signature, _)| head.starts_with(signature)) {
        return refused(what);
    }
    let allowed = |decision: &Decision| decoder_config.except != Some(decision.format);
    let by_heuristics = |heuristics: &[Heuristic]| {
        heuristics.iter().find_map(|heuristic| heuristic.counted(lines, decoder_config, now, least))
    };
    let found = match otherwise {
        Format::Ndjson if lines.iter().any(|line| line.trim_ascii() == "{") => {
            Some(Decision::new(Format::JsonObjects, "objects on one line and over several".to_owned()))
        }
        // Non-object lines are rejected to the sender. If there is none to report to, they are parsed as well.
        Format::Ndjson if decoder_config.lenient && !lines.iter().all(|line| line.trim_start().starts_with('{')) => {
            mixed(lines, now, 1)
        }
        Format::Ndjson => by_heuristics(&JSON),
        _ => own(lines, decoder_config, now)
            .or_else(|| by_heuristics(&TEXT))
            .or_else(|| Defined::all().find_map(|format| counted_as(format, lines, decoder_config, now)))
            .or_else(|| by_heuristics(&[LOGFMT]))
            .or_else(|| table(lines, now))
            .filter(allowed)
            .or_else(|| {
                if lines.len() <= 2 {
                    return None;
                }
                TEXT.iter().find_map(|heuristic| heuristic.counted(lines, decoder_config, now, most))
            })
            .or_else(|| mixed(lines, now, most(lines.len())).filter(allowed))
            .or_else(|| log(Layout::of(lines, now)?, lines).filter(allowed))
            // Programs often print plain text first and JSON objects afterwards.
            .or_else(|| mixed(lines, now, lines.len() / 8).filter(allowed))
            .or_else(|| log(Layout::among_text(lines, now)?, lines).filter(allowed)),
    };
    if found.is_none() && otherwise == Format::Lines && is_noise(lines) {
        return refused("binary data");
    }
    found.unwrap_or_else(|| Decision {
        binary: otherwise == Format::Lines && is_binary(head),
        ..Decision::new(otherwise, unlike(otherwise, lines.len()))
    })
}

/// Whether a line on its own clearly has the format of this config.
pub(crate) fn has_format(line: &str, decoder_config: &DecoderConfig, now: Timestamp) -> bool {
    match decoder_config.format {
        Format::Lines => true,
        Format::Ndjson => is_object(line.trim()),
        Format::Log => !is_object(line.trim()) && decoder_config.layout.begins(line),
        format => {
            let parses = Heuristic { format, may: |_| true, is: any };
            let heuristic = TEXT.iter().chain([&LOGFMT]).find(|it| it.format == format).unwrap_or(&parses);
            heuristic.counted(&[line.to_owned()], decoder_config, now, least).is_some()
        }
    }
}

/// Magic bytes of binary files that may contain text.
const SIGNATURES: [(&[u8], &str); 9] = [
    (b"PK\x03\x04", "a zip archive"),
    (b"7z\xbc\xaf", "a 7z archive"),
    (b"Rar!\x1a", "a rar archive"),
    (b"\x1f\x8b\x08", "compressed with gzip"),
    (b"\x28\xb5\x2f\xfd", "compressed with zstd"),
    (b"\xfd7zXZ", "compressed with xz"),
    (b"BZh91AY", "compressed with bzip2"),
    (b"\x7fELF", "an executable"),
    (b"%PDF-", "a PDF document"),
];
/// Fewer distinct control characters are treated as corruption in a text.
const NOISE_CONTROLS_MIN: usize = 8;

fn refused(what: &'static str) -> Decision {
    Decision { binary: true, refused: Some(what), ..Decision::new(Format::Lines, format!("it is {what}")) }
}

/// Whether the lines have many control characters of many kinds. Text may use one or two as separators.
fn is_noise(lines: &[String]) -> bool {
    let letters = || lines.iter().flat_map(|line| line.chars());
    let controls = || letters().filter(|letter| *letter < ' ' && !"\t\n\r\x0c\x1b".contains(*letter));
    let kinds = controls().fold(0_u32, |kinds, letter| kinds | 1 << u32::from(letter));
    kinds.count_ones() as usize >= NOISE_CONTROLS_MIN && 20 * controls().count() > letters().count()
}

/// Number of bytes inspected for control characters.
const BINARY_SAMPLE_BYTES: usize = 4_096;

/// Whether the bytes look binary: they contain a NUL or many control characters.
fn is_binary(head: &[u8]) -> bool {
    let head = &head[..head.len().min(BINARY_SAMPLE_BYTES)];
    let controls = head.iter().filter(|byte| **byte < b' ' && !b"\t\n\r\x0c\x1b".contains(byte)).count();
    head.contains(&0) || 16 * controls > head.len()
}

/// Tries the formats defined in the settings.
fn own(lines: &[String], decoder_config: &DecoderConfig, now: Timestamp) -> Option<Decision> {
    decoder_config.formats.iter().zip(0..).find_map(|(own, n)| {
        Heuristic { format: Format::Own(n, own.name), may: |_| true, is: any }.counted(
            lines,
            decoder_config,
            now,
            least,
        )
    })
}

/// Tries a built-in format that is defined by data.
fn counted_as(format: Defined, lines: &[String], decoder_config: &DecoderConfig, now: Timestamp) -> Option<Decision> {
    if !lines.iter().any(|line| format.may_have(line)) {
        return None;
    }
    // A line that starts with a timestamp is an event, not a continuation.
    let is_other =
        |line: &&String| !format.begins().is_some_and(|begins| begins.is_match(line)) && Layout::stamps(line);
    let others = || lines.iter().filter(is_other).count();
    if (format.begins().is_some() || format.is_of_messages()) && others() > lines.len() - least(lines.len()) {
        return None;
    }
    let heuristic = Heuristic { format: Format::Defined(format), may: |_| true, is: any };
    // The generic log format extracts the fields of such messages too, plus their time.
    let is_in_log = || format.definition().own_file && Layout::of(lines, now).is_some();
    let found = heuristic.counted(lines, decoder_config, now, least)?;
    if is_in_log() { None } else { Some(found) }
}

/// Tries a mix of formats, each recognizable from a single line.
fn mixed(lines: &[String], now: Timestamp, enough: usize) -> Option<Decision> {
    let mut parser = Mixed::default();
    let mut fields = Fields::default();
    let mut is_certain = |line: &&String| parser.certain(line, &mut Draft::new(&mut fields, now, &SourceZone::utc()));
    let read = lines.iter().filter(&mut is_certain).count();
    let why = || format!("{read} of {} lines, of several formats", lines.len());
    (read > 0 && read >= enough).then(|| Decision::new(Format::Mixed, why()))
}

/// Tries to read the lines as a table.
fn table(lines: &[String], now: Timestamp) -> Option<Decision> {
    let rows: Vec<&str> = lines.iter().map(String::as_str).collect();
    let why = "a row of names, and rows of as many cells below it".to_owned();
    table::Layout::is_certain(&rows, now).then(|| Decision::new(Format::Csv, why))
}

/// Builds the decision for a generic log that no other format parses.
fn log(learned: Learned, lines: &[String]) -> Option<Decision> {
    let order = if learned.certain { "" } else { super::dates::UNCERTAIN };
    let why = format!("events begin in {} of {} lines{order}", learned.heads, lines.len());
    Some(Decision { layout: learned.layout, ..Decision::new(Format::Log, why) })
}

fn unlike(otherwise: Format, lines: usize) -> String {
    match (otherwise, lines) {
        (Format::Ndjson, _) => "one object a line".to_owned(),
        (_, 0) => "no line to tell by".to_owned(),
        (_, lines) => format!("no other format reads {} of {lines} lines", least(lines)),
    }
}

/// Detects formats whose events are not single lines, by how they start.
fn by_beginning(head: &[u8], lines: &[String]) -> Option<Decision> {
    let by_prefix = |format, what: &str| Some(Decision::new(format, format!("it begins as {what}")));
    if head.starts_with(EVTX_MAGIC) {
        return by_prefix(Format::Evtx, "a file of the Windows event log does");
    }
    let first = lines.first()?;
    if first.starts_with("__CURSOR=") && lines.iter().any(|line| line.starts_with("__REALTIME_TIMESTAMP=")) {
        return by_prefix(Format::Journal, "an export of the journal does");
    }
    // Its preamble is longer than the sample.
    if first.contains("DHCP Service Activity Log") {
        return by_prefix(Format::Csv, "a log of Windows' DHCP server does");
    }
    let head = String::from_utf8_lossy(&head[..head.len().min(DETECT_BYTES_MAX)]);
    let xml = ["<Event ", "<Event>", "<Events", "<?xml"].iter().any(|start| first.trim_start().starts_with(start));
    if xml && head.contains("<Event") && head.contains("<System>") {
        return by_prefix(Format::WindowsXml, "events of Windows do");
    }
    None
}

/// Returns how many lines must match a format: four fifths, or all but one in a short sample.
fn least(lines: usize) -> usize {
    lines - (lines / 5).max(usize::from(lines > 2))
}

/// Returns a majority of the lines. It suffices if no format reaches [`least`], because the other lines are parsed
/// individually.
fn most(lines: usize) -> usize {
    lines / 2 + 1
}

impl Heuristic {
    /// Returns a decision for this format if it parses enough of the lines.
    fn counted(
        &self,
        lines: &[String],
        decoder_config: &DecoderConfig,
        now: Timestamp,
        enough: fn(usize) -> usize,
    ) -> Option<Decision> {
        if decoder_config.except == Some(self.format) || !lines.iter().any(|line| (self.may)(line)) {
            return None;
        }
        let decoder_config = &DecoderConfig { format: self.format, ..decoder_config.clone() };
        let mut parser = formats::parser(decoder_config)?;
        let lines = &joined(lines, decoder_config);
        let mut fields = Fields::default();
        let mut misses = 0;
        for line in lines {
            let read = self.reads(line, parser.as_mut(), &mut fields, decoder_config, now);
            misses += usize::from(!(read && (self.is)(line, &fields, lines)));
            if misses > lines.len() - enough(lines.len()) {
                return None;
            }
        }
        let read = lines.len() - misses;
        let all = lines.len();
        Some(Decision::new(self.format, format!("{read} of {all} line{}", if all == 1 { "" } else { "s" })))
    }

    fn reads(
        &self,
        line: &str,
        parser: &mut dyn LineParser,
        fields: &mut Fields,
        decoder_config: &DecoderConfig,
        now: Timestamp,
    ) -> bool {
        fields.clear();
        parser.parse(line, &mut Draft::new(fields, now, &SourceZone::new(decoder_config.zone.clone()))).is_ok()
    }
}

/// Joins multiline events.
fn joined(lines: &[String], decoder_config: &DecoderConfig) -> Vec<String> {
    let Some(multiline) = Multiline::detected(decoder_config) else { return lines.to_vec() };
    let mut joiner = Joiner::new(multiline);
    let mut events = Vec::new();
    let mut each = |_, event: &[u8]| events.push(String::from_utf8_lossy(event).into_owned());
    for (line, number) in lines.iter().zip(1..) {
        joiner.line(number, line.as_bytes(), &mut each);
    }
    joiner.flush(&mut each);
    events
}

/// Whether the line starts like a priority, time, host or Cisco mnemonic.
fn may_be_syslog(line: &str) -> bool {
    line.starts_with(|first: char| first == '<' || first == '%' || first == '*' || first.is_ascii_alphanumeric())
}

/// A priority or mnemonic is conclusive. Otherwise the line needs a program or a host shared by all lines, and an ISO
/// time must be followed by a host, so that `2026-08-01T12:00:00Z INFO main: started` is not syslog.
fn is_syslog(line: &str, fields: &Fields, lines: &[String]) -> bool {
    if fields.has("log.syslog.priority") || fields.has("event.code") {
        return true;
    }
    let text = |name| match fields.value(name) {
        Some(Value::Str(text)) => Some(text.to_owned()),
        _ => None,
    };
    let program = text("process.name");
    let host = text("host.name");
    let level = |word: &str| Severity::of_word(word).is_some();
    let old = line.chars().take(3).all(char::is_alphabetic);
    let is_host = |host: &str| host.bytes().all(|byte| byte.is_ascii_alphanumeric() || b".-_:".contains(&byte));
    let Some(program) = program else {
        let shared = |host: String| lines.iter().all(|line| line.contains(&format!(" {host} ")));
        let dated = civil::month(line.as_bytes()).is_some() && lines.len() > 1;
        // The message looks like a firewall's.
        let known = fields.has("source.ip") || fields.has("mikrotik.topics");
        let sure = fields.has("mikrotik.topics") || dated && known;
        return (dated || known) && host.is_some_and(|host| is_host(&host) && !level(&host) && (sure || shared(host)));
    };
    let named = host.as_deref().is_some_and(is_host);
    // `2026-08-01T12:00:00Z: Failed login: …`
    let sentence = line.split(' ').next().is_some_and(|word| word.ends_with(':'));
    let modern =
        line.as_bytes().get(10) == Some(&b'T') && !sentence || line.starts_with("1 2") || fields.has("process.pid");
    (named && (old || modern) || host.is_none() && old) && !level(&program) && !host.is_some_and(|host| level(&host))
}

/// Whether the line has all members that Docker writes.
fn is_docker(line: &str) -> bool {
    ["\"log\":", "\"stream\":", "\"time\":"].iter().all(|member| line.contains(member))
}

/// Whether the line has the members that GELF requires.
fn is_gelf(line: &str) -> bool {
    ["\"version\":", "\"short_message\":", "\"host\":"].iter().all(|member| line.contains(member))
}
