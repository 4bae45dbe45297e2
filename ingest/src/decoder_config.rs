//! The decoder config from the sender or the source's settings: format, source, time and message fields, and stages.

use std::sync::Arc;

use encoding_rs::Encoding;
use jiff::tz::TimeZone;
use vigil_model::Timestamp;

use crate::attempt::Attempt;
use crate::counts::Counts;
use crate::formats::defined::{Defined, UserFormat};
use crate::formats::log::Layout;
use crate::multiline::Multiline;
use crate::pattern::Pattern;
use crate::pipeline::Pipeline;
use crate::request_options::Asked;
use crate::time::date_memory::Dates;
use crate::write_filter::WriteFilter;

/// How a body is split into events, and how each is parsed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Format {
    /// Detected from content: JSON objects, an array of them, a line format that the first lines match, or else plain
    /// lines.
    #[default]
    Detect,
    /// JSON, with the kind detected from content: an array, one object per line, or multi-line objects.
    Json,
    /// One JSON object per line.
    Ndjson,
    /// One JSON array of objects.
    JsonArray,
    /// Concatenated JSON objects, each of any number of lines.
    JsonObjects,
    /// One event per line, with the line as its message.
    Lines,
    /// `key=value key="a value"`.
    Logfmt,
    /// RFC 5424, RFC 3164 and their variants, including embedded CEF and LEEF.
    Syslog,
    /// ArcSight's Common Event Format, with or without a syslog header.
    Cef,
    /// QRadar's Log Event Extended Format 1.0 and 2.0, with or without a syslog header.
    Leef,
    /// Access logs of Apache and nginx: common or combined, optionally with a leading virtual host.
    Access,
    /// Error logs of Apache and nginx.
    ErrorLog,
    /// W3C extended log format, as IIS writes it, with columns declared by `#Fields:`.
    W3c,
    /// Docker's `json-file`: `{"log":…,"stream":…,"time":…}`, with partial lines joined.
    Docker,
    /// Kubernetes' CRI: `time stream F message`, with partial lines joined.
    Cri,
    /// systemd's journal export format.
    Journal,
    /// Graylog Extended Log Format: JSON objects separated by line breaks or NUL bytes.
    Gelf,
    /// Windows events as XML.
    WindowsXml,
    /// Windows event log files.
    Evtx,
    /// A generic application log: lines with a timestamp or level near the start.
    Log,
    /// Lines of several formats, each parsed separately.
    Mixed,
    /// A table whose cells are separated by commas, semicolons, tabs or `|`.
    Csv,
    /// A built-in format that is defined by data.
    Defined(Defined),
    /// A format defined in the settings, by its index and name.
    Own(u8, &'static str),
    /// A custom pattern.
    Custom,
}

/// The format names used in settings and commands.
const NAMES: [(&str, Format); 23] = [
    ("auto", Format::Detect),
    ("json", Format::Json),
    ("ndjson", Format::Ndjson),
    ("json-array", Format::JsonArray),
    ("json-objects", Format::JsonObjects),
    ("text", Format::Lines),
    ("log", Format::Log),
    ("mixed", Format::Mixed),
    ("csv", Format::Csv),
    ("logfmt", Format::Logfmt),
    ("syslog", Format::Syslog),
    ("cef", Format::Cef),
    ("leef", Format::Leef),
    ("access", Format::Access),
    ("error-log", Format::ErrorLog),
    ("w3c", Format::W3c),
    ("docker", Format::Docker),
    ("cri", Format::Cri),
    ("journal", Format::Journal),
    ("gelf", Format::Gelf),
    ("windows-xml", Format::WindowsXml),
    ("evtx", Format::Evtx),
    ("custom", Format::Custom),
];

impl Format {
    /// Returns its name in settings and commands.
    pub fn name(self) -> &'static str {
        match self {
            Format::Defined(format) => format.definition().name,
            Format::Own(_, name) => name,
            _ => NAMES.iter().find(|(_, format)| *format == self).expect("every format has a name").0,
        }
    }

    /// Looks up a format by name.
    pub fn of_name(name: &str) -> Option<Format> {
        let named = NAMES.iter().find(|(known, _)| *known == name).map(|(_, format)| *format);
        named.or_else(|| Defined::all().find(|format| format.definition().name == name).map(Format::Defined))
    }

    /// Returns all built-in format names.
    pub fn names() -> impl Iterator<Item = &'static str> {
        NAMES.iter().map(|(name, _)| *name).chain(Defined::all().map(|format| format.definition().name))
    }

    /// Whether multiline joining applies. Other formats delimit events themselves.
    pub fn joins_lines(self) -> bool {
        use Format::{
            Access, Cef, Cri, Custom, Defined, Detect, Docker, ErrorLog, Leef, Lines, Log, Logfmt, Mixed, Own, Syslog,
        };
        matches!(
            self,
            Defined(_)
                | Own(..)
                | Log
                | Mixed
                | Detect
                | Lines
                | Logfmt
                | Syslog
                | Cef
                | Leef
                | Access
                | ErrorLog
                | Docker
                | Cri
                | Custom
        )
    }

    /// Whether each line is parsed independently, so that input can be split after any line.
    pub fn is_of_lines(self) -> bool {
        use Format::{Csv, Detect, Evtx, Journal, Json, JsonArray, JsonObjects, Ndjson, WindowsXml};
        !matches!(self, Csv | Detect | Json | Ndjson | JsonArray | JsonObjects | Journal | WindowsXml | Evtx)
    }

    /// Returns the format for a `Content-Type` header, or `None` if the type is unsupported.
    ///
    /// An empty type, `application/octet-stream` and the default of `curl -d` say nothing about the content, so the
    /// format is detected.
    pub fn from_content_type(header: &str) -> Option<Format> {
        let essence = header.split(';').next().unwrap_or_default().trim().to_ascii_lowercase();
        Some(match essence.as_str() {
            "" | "*/*" | "application/octet-stream" | "application/x-www-form-urlencoded" => Format::Detect,
            "application/json" | "text/json" => Format::Json,
            "application/x-ndjson"
            | "application/ndjson"
            | "application/jsonl"
            | "application/x-jsonlines"
            | "application/stream+json" => Format::Ndjson,
            "text/csv" | "text/tab-separated-values" => Format::Csv,
            "text/plain" => Format::Lines,
            _ => return None,
        })
    }

    /// Returns the charset of a `Content-Type` header unless it is UTF-8 or a subset. Vigil would lose characters of
    /// such text.
    pub fn foreign_charset(header: &str) -> Option<String> {
        let mut parameters = header.split(';').skip(1).filter_map(|parameter| parameter.split_once('='));
        let (_, charset) = parameters.find(|(name, _)| name.trim().eq_ignore_ascii_case("charset"))?;
        let charset = charset.trim().trim_matches('"').to_ascii_lowercase();
        let known = ["", "utf-8", "utf8", "us-ascii", "ascii"].contains(&charset.as_str());
        (!known).then_some(charset)
    }
}

/// The decoder config: how one body, connection or file is parsed, and how its events are processed.
#[derive(Clone, Debug)]
pub struct DecoderConfig {
    /// How the input is split into events, and how each is parsed.
    pub format: Format,
    /// Whether [`Format::Detect`] also applies to the lines that agents send inside their documents.
    pub detects_pushed_lines: bool,
    /// The `source` field of every event that has none.
    pub source: Option<String>,
    /// Whether `source` names a source in the settings. It then also replaces an event's own value, which becomes
    /// `source_extracted`, so that a sender cannot take its events out of the reach of rules about that source.
    pub source_is_configured: bool,
    /// The field that holds the event time, dotted if nested. JSON only.
    ///
    /// An event without it, or with an invalid value, gets the arrival time and a `parse_error`.
    pub time_field: Option<String>,
    /// The field that becomes `message` if it is a string, dotted if nested. JSON only.
    pub message_field: Option<String>,
    /// Default fields for every event that lacks them.
    pub labels: Vec<(String, String)>,
    /// Fields of what surrounds every event, such as its pod. An event's own value for one becomes `NAME_extracted`.
    pub outer_fields: Vec<(String, String)>,
    /// Prefixes of names that only outer fields may have. An event's own field with such a name is renamed likewise.
    pub reserved_prefixes: &'static [&'static str],
    /// The zone for times without one.
    pub zone: TimeZone,
    pub dates: Dates,
    /// The encoding of input without a byte order mark, if it is not UTF-8.
    pub encoding: Option<&'static Encoding>,
    /// How lines are joined into events. Without it, each line is an event.
    pub multiline: Option<Multiline>,
    /// The layout for [`Format::Log`], as learned from the first lines.
    pub layout: Layout,
    /// The pattern for [`Format::Custom`].
    pub pattern: Option<Arc<Pattern>>,
    /// The formats defined in the settings.
    pub formats: Arc<[UserFormat]>,
    /// A format to exclude from detection, to find the next best.
    pub except: Option<Format>,
    /// The time that the sender gives events without one. It never stands in for the node's clock, by which stages and
    /// the write filter judge.
    pub default_time: Option<Timestamp>,
    /// The strftime format of `time_field`.
    pub time_form: Option<Arc<str>>,
    /// Whether events keep their original line as `event.original`.
    pub original: bool,
    /// Whether lines may have a length prefix (RFC 6587).
    pub octets: bool,
    /// Whether invalid JSON is stored as plain text with a `parse_error`. Otherwise it is rejected, since the sender
    /// receives the error.
    pub lenient: bool,
    /// Set if a retry of the request must keep the same events, and the pipeline would not do so by itself.
    pub attempt: Option<Arc<Attempt>>,
    /// The stages that each event passes before it is stored.
    pub pipeline: Arc<Pipeline>,
    /// The source's counters.
    pub counts: Option<Arc<Counts>>,
    /// The options of this request.
    pub request_options: Option<Arc<Asked>>,
    /// The filter of the sender's token. Events that do not match it after the stages are rejected.
    pub write_filter: Option<Arc<WriteFilter>>,
}

impl Default for DecoderConfig {
    fn default() -> DecoderConfig {
        DecoderConfig {
            format: Format::Detect,
            detects_pushed_lines: false,
            source: None,
            source_is_configured: false,
            time_field: None,
            message_field: None,
            labels: Vec::new(),
            outer_fields: Vec::new(),
            reserved_prefixes: &[],
            zone: TimeZone::UTC,
            dates: Dates::Guessed,
            encoding: None,
            multiline: None,
            layout: Layout::default(),
            pattern: None,
            formats: Arc::default(),
            except: None,
            default_time: None,
            time_form: None,
            original: false,
            octets: false,
            lenient: false,
            attempt: None,
            pipeline: Pipeline::usual(),
            counts: None,
            request_options: None,
            write_filter: None,
        }
    }
}

impl DecoderConfig {
    /// Returns the time of events that have none, which also completes dates without a year.
    pub(crate) fn reference_time(&self, now: Timestamp) -> Timestamp {
        self.default_time.unwrap_or(now)
    }

    /// Returns a key that identifies how a body is decoded: equal keys and bodies yield the same events. The source's
    /// settings count only by its name, since they do not change between a request and its retry.
    pub fn identity(&self) -> String {
        let DecoderConfig { format, source, time_field, message_field, request_options, .. } = self;
        let options = request_options.as_ref().map_or_else(String::new, |options| format!(" {options:?}"));
        format!("{format:?} {source:?} {time_field:?} {message_field:?}{options}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn charsets_other_than_utf_8_are_foreign() {
        for header in ["text/plain", "text/plain; charset=UTF-8", "text/plain;charset=\"us-ascii\"; x=y", "a/b; q"] {
            assert_eq!(Format::foreign_charset(header), None, "{header}");
        }
        let foreign = Format::foreign_charset("text/plain; format=flowed; Charset=ISO-8859-1");
        assert_eq!(foreign.as_deref(), Some("iso-8859-1"));
    }

    #[test]
    fn content_types_name_formats() {
        let table = [
            ("", Some(Format::Detect)),
            ("application/x-www-form-urlencoded", Some(Format::Detect)),
            ("Application/JSON; charset=utf-8", Some(Format::Json)),
            ("application/x-ndjson", Some(Format::Ndjson)),
            ("application/stream+json", Some(Format::Ndjson)),
            ("text/plain; charset=utf-8", Some(Format::Lines)),
            ("image/png", None),
        ];
        for (header, format) in table {
            assert_eq!(Format::from_content_type(header), format, "{header}");
        }
    }
}
