//! Reads the lines of one sender with the reader of followed files.

use vigil_model::limits::{FIELD_NAME_BYTES_MAX, RECORD_FIELDS_MAX};
use vigil_model::{Class, Timestamp, Value};

use super::{Item, Part, Reading, is_prose};
use crate::detect::Decision;
use crate::event::{EventWriter, MESSAGE};
use crate::formats::Sink;
use crate::formats::adaptive::{Adaptive, CONVINCING_LINES, Reader, join_only_indented_lines};
use crate::formats::containers::CONTINUED_WITHIN;
use crate::formats::mixed::is_object;
use crate::limits::{DETECT_BYTES_MAX, DETECT_LINES_MAX};
use crate::text::plain;
use crate::traces::{Traces, is_trace};
use crate::{Batch, DecoderConfig, Format, Layout};

/// A program writes the lines of one event at once, but an agent may take a while to read them.
const JOINED_WITHIN_MS: u64 = 5_000;
/// Room for the fields that stages add, and for the suffixes that make a name unique.
const FIELDS_RESERVED: usize = 32;
const NAME_BYTES_RESERVED: usize = 64;

/// The lines of one file or container.
#[derive(Default)]
pub(super) struct Stream {
    /// The indexes of its waiting items.
    places: Vec<usize>,
    /// It is made once there are lines to detect the format from.
    parser: Option<Box<Parser>>,
}

struct Parser {
    reader: Reader,
    writer: EventWriter,
}

/// A line, and when its sender has stamped it.
struct Stamped<'l> {
    text: &'l str,
    time: Option<Timestamp>,
}

impl Stamped<'_> {
    /// Whether the sender has joined this event itself, or has seen the next line much later.
    fn is_apart_from(&self, next: &Stamped<'_>, joining: Joining) -> bool {
        let gap = self.time.zip(next.time).map_or(0, |(own, next)| own.millis().abs_diff(next.millis()));
        joining != Joining::InContainer && self.text.contains('\n') || gap > JOINED_WITHIN_MS
    }
}

/// Which lines of a stream may continue the line above them.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Joining {
    /// None, because the sender has made events of them.
    Never,
    /// The sender names no file, so the lines may be those of many. In a generic log, only a stack trace is joined.
    Traces,
    AsInFile,
    /// As in a file, although stack traces have been joined already.
    InContainer,
}

impl Joining {
    fn of(sender: &Part, config: &DecoderConfig) -> Joining {
        let names_file = |(name, value): (&str, Value<'_>)| {
            let is_path = |text: &str| text.ends_with(".log") || name == "source" && text.starts_with('/');
            name.contains("file") || name.ends_with("path") || value.as_str().is_some_and(is_path)
        };
        if sender.states_level() {
            Joining::Never
        } else if config.multiline.is_some() || sender.fields.iter().any(names_file) {
            Joining::AsInFile
        } else {
            Joining::Traces
        }
    }
}

impl Stream {
    pub(super) fn add(&mut self, place: usize) {
        self.places.push(place);
    }

    pub(super) fn take_places(&mut self) -> Vec<usize> {
        std::mem::take(&mut self.places)
    }

    /// Sets the reading of the items at these places.
    pub(super) fn read(
        &mut self,
        places: &[usize],
        items: &mut [Item],
        joining: Option<Joining>,
        config: &DecoderConfig,
        now: Timestamp,
    ) {
        let lines = Vec::from_iter(places.iter().map(|place| {
            let item = &items[*place];
            Stamped { text: item.text(), time: item.sender.time }
        }));
        let is_guessed = config.format == Format::Detect && config.multiline.is_none();
        if lines.iter().all(|line| is_blank(line.text) || is_guessed && is_prose(line.text)) {
            return;
        }
        let first = &items[places[0]].sender;
        let joining = joining.unwrap_or_else(|| Joining::of(first, config));
        let parser = self.parser.get_or_insert_with(|| Box::new(Parser::new(&lines, first, config, now)));
        if let Some(events) = parser.read(&lines, joining, now) {
            assign(events, places, joining, config, items);
        }
    }
}

/// Returns those of a stream's places that belong to its last event, if a later line may continue that.
pub(super) fn unfinished_event<'p>(places: &'p [usize], items: &[Item]) -> &'p [usize] {
    let begins = |place: &usize| !matches!(items[*place].reading, Reading::Continues(_));
    let event = &places[places.iter().rposition(begins).unwrap_or(0)..];
    let (Some(last), Some(newest)) = (event.last().map(|place| &items[*place]), items.last()) else { return &[] };
    // A busy stream keeps the file from ever being idle, and must not hold back the last event of a quiet one.
    let is_quiet = last.sender.time.zip(newest.sender.time).is_some_and(|(own, now)| own.plus(CONTINUED_WITHIN) < now);
    if is_quiet || is_object(last.text().trim()) { &[] } else { event }
}

/// What becomes of a line at which no event begins.
#[derive(Clone, Copy)]
enum Below {
    Directive,
    Continues(u64),
    Verbatim,
}

/// Gives each item the event that begins at its line, or else the item whose event its line belongs to.
fn assign(events: Vec<Part>, places: &[usize], joining: Joining, config: &DecoderConfig, items: &mut [Item]) {
    let mut events = events.into_iter().peekable();
    let mut below = Below::Directive;
    for (number, place) in (1..).zip(places) {
        let item = &mut items[*place];
        let mut own = Vec::from_iter(std::iter::from_fn(|| events.next_if(|event| event.number == number)));
        item.reading = match (own.pop(), below) {
            (Some(event), _) if own.is_empty() && may_replace_line(&event, item, config) => {
                below = Below::Continues(item.sender.number);
                if is_unchanged(&event, item.text()) { Reading::Verbatim } else { Reading::Event(Box::new(event)) }
            }
            // A sender expects one event for an item, so a document that wraps several stays whole too.
            (Some(_), _) => {
                below = Below::Verbatim;
                Reading::Verbatim
            }
            (None, Below::Verbatim) => Reading::Verbatim,
            (None, _) if joining == Joining::Never && is_blank(item.text()) => Reading::Verbatim,
            (None, Below::Continues(first)) => Reading::Continues(first),
            (None, Below::Directive) => Reading::Directive,
        };
    }
    assert!(events.next().is_none(), "events come in the order of their lines");
}

/// Whether reading has found nothing in a line.
fn is_unchanged(read: &Part, line: &str) -> bool {
    read.time.is_none() && read.fields.len() == 1 && read.fields.get(MESSAGE) == Some(Value::Str(line))
}

/// Whether one record can hold the fields of a line beside its sender's, and they reveal nothing that it would not.
fn may_replace_line(read: &Part, item: &Item, config: &DecoderConfig) -> bool {
    let of_source = config.outer_fields.len() + config.labels.len() + FIELDS_RESERVED;
    item.sender.fields.len() + read.fields.len() + of_source <= RECORD_FIELDS_MAX
        && !config.pipeline.masks_only_line(item.text(), &read.fields)
        && read.has_storable_names()
        && read.fields.names().all(|name| name.len() + NAME_BYTES_RESERVED <= FIELD_NAME_BYTES_MAX)
}

fn is_blank(line: &str) -> bool {
    line.trim_ascii().is_empty()
}

impl Parser {
    fn new(lines: &[Stamped<'_>], sender: &Part, source: &DecoderConfig, now: Timestamp) -> Parser {
        let mut config = config_for_lines(source, sender);
        let sample =
            lines.iter().map(|line| line.text).filter(|line| !is_blank(line) && line.len() <= DETECT_BYTES_MAX);
        let sample = || Vec::from_iter(sample.take(DETECT_LINES_MAX).map(|line| plain(line.as_bytes()).into_owned()));
        match config.format {
            Format::Detect if config.detects_pushed_lines => return Parser::detecting(&sample(), config, now),
            // Only `multiline` is set.
            Format::Detect => config.format = Format::Lines,
            Format::Json | Format::JsonArray | Format::JsonObjects => config.format = Format::Ndjson,
            Format::Log => config.layout = Layout::configured(&sample(), now),
            _ => {}
        }
        Parser { reader: Reader::fixed(&config), writer: EventWriter::collecting(config) }
    }

    fn detecting(sample: &[String], config: DecoderConfig, now: Timestamp) -> Parser {
        let detected = detect(sample, &config, now);
        let reader = if Adaptive::reads(detected.format) { Reader::new(&detected) } else { Reader::fixed(&detected) };
        let mut writer = EventWriter::collecting(config);
        writer.decide(detected.format, detected.layout);
        Parser { reader, writer }
    }

    /// Returns the events of these lines, which are numbered from 1, or `None` if some line would be lost.
    fn read(&mut self, lines: &[Stamped<'_>], joining: Joining, now: Timestamp) -> Option<Vec<Part>> {
        let Parser { reader, writer } = self;
        let mut rejects = Batch::new(Class::Logs);
        let sink = &mut Sink { writer, batch: &mut rejects, now };
        reader.renew_budget(now);
        let mut traces = Traces::default();
        let mut previous: Option<&Stamped<'_>> = None;
        for (number, line) in (1..).zip(lines).filter(|(_, line)| !is_blank(line.text)) {
            let may_continue = match joining {
                Joining::Never => false,
                Joining::Traces => traces.follow(line.text) || sink.writer.decoder_config().format != Format::Log,
                Joining::AsInFile | Joining::InContainer => true,
            };
            if !may_continue || previous.is_some_and(|previous| previous.is_apart_from(line, joining)) {
                reader.end_event(sink);
            }
            reader.take(number, Ok(line.text.as_bytes()), sink);
            previous = Some(line);
        }
        reader.end_event(sink);
        let events = writer.take_collected();
        (rejects.rejects().count() == 0).then_some(events)
    }
}

/// Returns the part of a source's settings that concerns parsing. The rest applies to the merged event.
fn config_for_lines(source: &DecoderConfig, sender: &Part) -> DecoderConfig {
    let has_time = sender.time.is_some() && !sender.assumed.time;
    let time_field = if has_time && source.format != Format::Custom { None } else { source.time_field.clone() };
    DecoderConfig {
        source: None,
        labels: Vec::new(),
        outer_fields: Vec::new(),
        reserved_prefixes: &[],
        time_field,
        // Later requests would lack its `#Fields`.
        except: Some(Format::W3c),
        encoding: None,
        octets: false,
        lenient: true,
        request_options: None,
        write_filter: None,
        ..source.clone()
    }
}

/// Returns the config with the format of these lines. A request is a piece from the middle of a file, and may be short.
fn detect(sample: &[String], config: &DecoderConfig, now: Timestamp) -> DecoderConfig {
    let Decision { format, layout, .. } = Decision::of_lines(sample, config, now);
    let format = match format {
        // The header of the trace was in the previous request.
        Format::Lines if sample.iter().any(|line| is_trace(line)) => Format::Log,
        Format::Ndjson => Format::Ndjson,
        format if format.is_of_lines() => format,
        // Later requests would lack the header of a table.
        _ => Format::Lines,
    };
    let mut detected = DecoderConfig { format, layout, ..config.clone() };
    if format == Format::Log {
        let heads = Vec::from_iter(sample.iter().filter(|line| layout.begins(line)));
        if heads.len() < CONVINCING_LINES && !heads.iter().any(|line| Layout::stamps(line)) {
            join_only_indented_lines(&mut detected);
        }
    }
    detected
}
