//! Reads the lines that agents send inside their documents, as if they came from a file.
//!
//! ```text
//! item ─► sender's fields ───────────────────────────┐
//!      └► line ─► stream ─► detect ─► join ─► parse ─┴► merge ─► stages
//! ```
//! Items with the same fields come from one file or container, and form a *stream*. An item waits for the end of its
//! request, because the format of a stream shows only in several lines, and a later line may continue it. Events are then
//! written in the order of their items.

mod stream;

use std::collections::BTreeMap;

use vigil_model::common::CommonField;
use vigil_model::limits::RECORD_BYTES_MAX;
use vigil_model::{RecordBuilder, Timestamp, Value, roles};
use vigil_query::logql::DETECTED_LEVEL;

use self::stream::{Joining, Stream, unfinished_event};
use crate::fields::Assumed;
use crate::formats::adaptive::may_have_structure;
use crate::formats::mixed::is_object;
use crate::formats::{self, logfmt};
use crate::limits::{PUSHED_BYTES_MAX, PUSHED_BYTES_USUAL, PUSHED_STREAM_BYTES_KEPT_MAX, PUSHED_STREAMS_KEPT_MAX};
use crate::traces::is_trace;
use crate::{DecoderConfig, Format, Layout, TIME_NAMES};

/// The fields, besides times, in which agents describe a single line. An event of several lines has those of its first.
///
/// The `_id` of a document is not among them. A retry is recognised by it and the content, so that must not depend on
/// the other documents of the request.
const OF_ONE_LINE: [&str; 11] = [
    DETECTED_LEVEL,
    "event.created",
    "event.ingested",
    "event.original",
    "line_number",
    "log.file.record_number",
    "log.file.record_offset",
    "log.offset",
    "log.record.original",
    "log.record.uid",
    "offset",
];

/// How far into a syslog message a level is looked for.
const HEADER_BYTES_MAX: usize = 48;

/// The parts of an event before its stages: what a sender has said, or what was read from a line.
pub(crate) struct Part {
    /// The number of the item in its request, or of the first line in its stream.
    pub(crate) number: u64,
    /// The numbers of the other lines of a container's log that it was made from.
    pub(crate) further_lines: Vec<u64>,
    pub(crate) fields: RecordBuilder,
    /// See [`Fields::duplicates`](crate::fields::Fields::duplicates).
    pub(crate) duplicates: Vec<(String, String)>,
    pub(crate) left_out: u64,
    pub(crate) time: Option<Timestamp>,
    pub(crate) assumed: Assumed,
    /// The format that it was read in.
    pub(crate) format: Format,
}

impl Part {
    /// Whether a record has room for its names. Values that are too long can be cut.
    pub(crate) fn has_storable_names(&self) -> bool {
        self.fields.names().map(<[u8]>::len).sum::<usize>() <= RECORD_BYTES_MAX / 4
    }

    /// Returns the field that provides a common one, and the value.
    pub(crate) fn common(&self, field: CommonField) -> Option<(&'static str, Value<'_>)> {
        field.find(|name| self.fields.get(name))
    }

    /// Whether its sender has said what the level of the event is.
    pub(crate) fn states_level(&self) -> bool {
        states_level(|name| self.fields.contains(name), self.assumed)
    }
}

/// The text of an item that is to be read.
pub(crate) struct Line {
    /// The field that it came in.
    pub(crate) field: &'static str,
    pub(crate) text: String,
}

/// An item of a request, with what became of its line.
pub(crate) struct Item {
    /// It lacks the line.
    pub(crate) sender: Part,
    pub(crate) line: Option<Line>,
    pub(crate) reading: Reading,
}

impl Item {
    fn text(&self) -> &str {
        self.line.as_ref().map_or("", |line| line.text.trim_end_matches(['\r', '\n']))
    }
}

pub(crate) enum Reading {
    /// The line is stored as it is.
    Verbatim,
    /// The line begins this event.
    Event(Box<Part>),
    /// The line belongs to the event of the item with this number.
    Continues(u64),
    /// The line only says how to read others.
    Directive,
}

/// What a sender expects to find as the message.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Message {
    /// What a file source would store.
    Parsed,
    /// The line as it was sent, because its clients parse it in their queries. It only gains fields.
    Line,
}

/// The kind of sender that a protocol has.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Sender {
    /// It states the time of the event.
    Client,
    /// It states when it has read the line, which gives way to the header of a format that the source names.
    Shipper,
    /// A shipper that names the labels of a stream, and expects its lines back.
    OfStream,
    /// A container runtime. Its file has no requests, so the last event may go on in later bytes.
    Runtime,
    /// A syslog client. Each message is an event, whose priority gives way to the level in its line.
    Syslog,
}

/// Whether lines that are yet to come may continue those that are waiting.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Input {
    Ended,
    GoesOn,
}

/// Which lines of a source are read.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Selection {
    /// The format is detected. Most messages are prose, which needs no reading.
    Structured,
    Objects,
    /// Those that begin with a time or a level, as in a log file.
    Headed,
    All,
}

/// The items that wait for their lines to be read.
pub(crate) struct Pushed {
    config: DecoderConfig,
    pub(crate) sender: Sender,
    /// Set if it does not depend on the fields of a stream.
    joining: Option<Joining>,
    pub(crate) message: Message,
    prefers_time_of_line: bool,
    selection: Selection,
    items: Vec<Item>,
    bytes: usize,
    /// By the fields that their items share.
    streams: BTreeMap<Vec<u8>, Stream>,
    key: Vec<u8>,
}

impl Pushed {
    /// Returns `None` if the source stores lines as they are.
    pub(crate) fn of(config: &DecoderConfig, sender: Sender) -> Option<Pushed> {
        let selection = match config.format {
            _ if sender == Sender::Runtime => Selection::All,
            _ if sender == Sender::Syslog => Selection::Headed,
            Format::Detect if config.multiline.is_some() => Selection::All,
            Format::Detect if config.detects_pushed_lines => Selection::Structured,
            Format::Json | Format::Ndjson | Format::JsonArray | Format::JsonObjects => Selection::Objects,
            _ if config.multiline.is_some() || formats::parser(config).is_some() => Selection::All,
            _ => return None,
        };
        // Whoever names a line format or joins lines has asked for other messages.
        let names_labels = config.request_options.as_ref().is_some_and(|options| !options.stream.is_empty());
        let expects_lines = (sender == Sender::OfStream || names_labels) && selection != Selection::All;
        let message = if expects_lines { Message::Line } else { Message::Parsed };
        let joining = match sender {
            Sender::Runtime if config.multiline.is_none() => Some(Joining::InContainer),
            Sender::Runtime | Sender::Syslog => Some(Joining::Never),
            Sender::Client | Sender::Shipper | Sender::OfStream => None,
        };
        let config = match joining {
            // Format and joining describe the envelope.
            Some(_) => DecoderConfig { format: Format::Detect, multiline: None, original: false, ..config.clone() },
            None => config.clone(),
        };
        let has_header = !matches!(config.format, Format::Detect | Format::Mixed | Format::Logfmt);
        let prefers_time_of_line = sender != Sender::Client && selection == Selection::All && has_header;
        Some(Pushed {
            config,
            sender,
            joining,
            message,
            prefers_time_of_line,
            selection,
            items: Vec::new(),
            bytes: 0,
            streams: BTreeMap::new(),
            key: Vec::new(),
        })
    }

    /// Lets the waiting items be read with other settings.
    pub(crate) fn follow(self, source: &DecoderConfig) -> Pushed {
        let source = DecoderConfig { detects_pushed_lines: true, ..source.clone() };
        let Some(mut next) = Pushed::of(&source, self.sender) else { return self };
        self.items.into_iter().for_each(|item| next.add(item.sender, item.line));
        next
    }

    /// Returns the numbers of the lines that are waiting.
    pub(crate) fn held(&self) -> impl Iterator<Item = u64> {
        self.items.iter().flat_map(|item| item.sender.further_lines.iter().copied().chain([item.sender.number]))
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.items.is_empty()
    }

    /// Whether a line is to be read. `has_level` tells whether its sender has given it a level.
    pub(crate) fn selects(&self, line: &str, has_level: impl FnOnce() -> bool) -> bool {
        match self.selection {
            Selection::All => true,
            Selection::Objects => is_object(line.trim()),
            Selection::Headed => is_stamped(line) || shows_severity(line) && !has_level(),
            // Prose may continue an event that is waiting.
            Selection::Structured if self.is_empty() && is_prose(line) => false,
            // Whoever knows the level has the event already. Its message may well begin with a time of day.
            Selection::Structured if has_level() => {
                let begins_with_pair = || line.trim_start().split(' ').next().is_some_and(|word| word.contains('='));
                is_object(line.trim()) || begins_with_pair() && logfmt::is_certain(line)
            }
            Selection::Structured => true,
        }
    }

    /// Whether the waiting items should be written before this line is added. If possible, that splits no stack trace.
    pub(crate) fn is_full_before(&self, line: &str) -> bool {
        let may_continue = || line.starts_with([' ', '\t']) || line.starts_with("Caused by") || is_trace(line);
        self.bytes >= PUSHED_BYTES_MAX || self.bytes >= PUSHED_BYTES_USUAL && !may_continue()
    }

    /// Adds an item. One without a line to read only waits for its turn.
    pub(crate) fn add(&mut self, mut sender: Part, line: Option<Line>) {
        sender.assumed.time |= self.prefers_time_of_line;
        sender.assumed.level |= self.sender == Sender::Syslog;
        self.bytes += size_of::<Item>() + sender.fields.bytes_bound() + line.as_ref().map_or(0, |line| line.text.len());
        if line.is_some() {
            let place = self.items.len();
            self.stream_of(&sender).add(place);
        }
        self.items.push(Item { sender, line, reading: Reading::Verbatim });
    }

    fn stream_of(&mut self, sender: &Part) -> &mut Stream {
        self.key.clear();
        self.key.extend([sender.time.is_some(), sender.assumed.time, sender.assumed.level].map(u8::from));
        for field in sender.fields.raw_fields() {
            let is_shared = match self.sender {
                // A program logs alike on every host.
                Sender::Syslog => field.name() == b"process.name",
                _ => !OF_ONE_LINE.iter().chain(&TIME_NAMES).any(|name| name.as_bytes() == field.name()),
            };
            if is_shared {
                self.key.extend(field.name_len.to_le_bytes());
                self.key.extend_from_slice(field.bytes);
            }
        }
        if !self.streams.contains_key(&self.key) {
            self.bytes += self.key.len();
            self.streams.insert(self.key.clone(), Stream::default());
        }
        self.streams.get_mut(&self.key).expect("the stream has just been added")
    }

    /// Reads the lines of the waiting items, and returns the items in their order. Those of an event that may go on
    /// keep waiting.
    pub(crate) fn read(&mut self, input: Input, now: Timestamp) -> Vec<Item> {
        let mut items = std::mem::take(&mut self.items);
        self.bytes = 0;
        let may_go_on = input == Input::GoesOn && self.joining == Some(Joining::InContainer);
        let mut unfinished = Vec::new();
        // A connection may send each line in a message of its own, and detection costs far more than parsing.
        let keeps_streams = self.streams.len() <= PUSHED_STREAMS_KEPT_MAX;
        self.streams.retain(|key, stream| {
            let places = stream.take_places();
            let unfinished_of = |items: &[Item]| if may_go_on { unfinished_event(&places, items) } else { &[] };
            // A single line that will wait anyway is too little to detect a format from.
            if unfinished_of(&items) != places {
                stream.read(&places, &mut items, self.joining, &self.config, now);
            }
            unfinished.extend_from_slice(unfinished_of(&items));
            keeps_streams && key.len() <= PUSHED_STREAM_BYTES_KEPT_MAX
        });
        unfinished.sort_unstable();
        let unfinished = Vec::from_iter(unfinished.into_iter().rev().map(|place| items.remove(place)));
        unfinished.into_iter().rev().for_each(|item| self.add(item.sender, item.line));
        items
    }
}

/// Whether a line shows at a glance that it has no format, and is no part of a stack trace.
fn is_prose(line: &str) -> bool {
    let line = line.trim_end_matches(['\r', '\n']);
    let may_begin_with_level = matches!(line.as_bytes(), [b'A'..=b'Z', b'A'..=b'Z', ..]);
    let may_be_header = may_have_structure(line.as_bytes()) || may_begin_with_level || line.contains('\t');
    !(may_be_header || line.starts_with(' ') || is_trace(line))
}

/// Whether a line begins with a time, or with klog's level and date.
pub(crate) fn is_stamped(line: &str) -> bool {
    match line.as_bytes() {
        [b'I' | b'W' | b'E' | b'F', b'0' | b'1', b'0'..=b'9', b'0'..=b'3', b'0'..=b'9', b' ', ..] => true,
        [b'0'..=b'2', b'0'..=b'9', b':', b'0'..=b'5', b'0'..=b'9', b':', ..] => shows_severity(line),
        [b'0'..=b'9' | b'[', ..] | [b'A'..=b'S', b'a'..=b'u', b'b'..=b'y', b' ', b' ' | b'0'..=b'9', ..] => {
            Layout::stamps(line)
        }
        _ => false,
    }
}

/// Whether a line begins like a logger's pairs, or has a level other than `INFO` near its start.
fn shows_severity(line: &str) -> bool {
    let start = &line.as_bytes()[..line.len().min(HEADER_BYTES_MAX)];
    let mut words = start.split(|byte| !byte.is_ascii_alphabetic());
    let is_level = |word: &[u8]| matches!(word, b"DEBUG" | b"WARN" | b"WARNING" | b"ERROR" | b"CRITICAL" | b"FATAL");
    ["level=", "time=", "ts="].iter().any(|pair| line.starts_with(pair)) || words.any(is_level)
}

/// Whether a sender has said what the level of an event is.
pub(crate) fn states_level(has_field: impl Fn(&str) -> bool, assumed: Assumed) -> bool {
    !assumed.level && roles::LEVEL.into_iter().any(has_field)
}
