//! Turns one line or JSON object into a record, finding its time, message and source.

mod labels;
mod merge;
mod options;
mod roles;
mod text;
pub(crate) mod time_names;
mod time_search;
mod timing;

use std::borrow::Cow;

use vigil_model::{Class, RecordBuilder, Timestamp, Value};
use vigil_query::decolorize;

use crate::limits::SAMPLE_BYTES_MAX;
pub(crate) use vigil_query::stream::SOURCE;

pub(crate) use self::roles::RARER_LEVELS;
use self::roles::Roles;
use self::time_search::TimeSearch;
use crate::assumptions::Guesses;
use crate::draft::{Draft, Mismatch};
use crate::fields::{Assumed, Fields};
use crate::formats::mixed::Mixed;
use crate::formats::{self, LineParser};
use crate::front::front;
use crate::pushed::{Part, Pushed};
use crate::stage::{Event, StageOutcome};
use crate::stages::scrub::Harmless;
use crate::text::text_of;
use crate::time::SourceZone;
use crate::traces::is_trace;
use crate::watch::Slot;
use crate::wrapped::is_event_time;
use crate::writer::WriteOutcome;
use crate::{Batch, DecoderConfig, Format, Layout, Refusal, json};

/// Default time fields, used if none is configured. The first that parses as a time wins.
pub const TIME_NAMES: [&str; 12] = [
    "_time",
    "time",
    "timestamp",
    "@timestamp",
    "ts",
    "eventTime",
    "EventTime",
    "datetime",
    "date",
    "Timestamp",
    "TimeCreated",
    JOURNAL_TIME,
];
/// The time field of a systemd journal event, in microseconds as text. Only such events have it.
const JOURNAL_TIME: &str = "__REALTIME_TIMESTAMP";
/// The message field of a systemd journal event.
const JOURNAL_MESSAGE: &str = "MESSAGE";
/// The field for the human-readable message.
pub(crate) const MESSAGE: &str = "message";
/// The field for the sender's own `source`, where the name of a configured source takes its place.
pub(crate) const SOURCE_EXTRACTED: &str = "source_extracted";
/// The field for the original line.
const ORIGINAL: &str = "event.original";
/// The field that says why an event did not match its format.
pub(crate) const PARSE_ERROR: &str = "parse_error";

/// Writes events with one decoder config, reusing its buffers.
pub(crate) struct EventWriter {
    fields: Fields,
    decoder_config: DecoderConfig,
    pub(crate) zone: SourceZone,
    /// The parser, for a line format.
    parser: Option<Box<dyn LineParser>>,
    /// Parses lines that do not match the detected format.
    others: Option<Box<Mixed>>,
    times: Vec<Slot>,
    zones: [Slot; 2],
    epoch: Slot,
    /// Finds the time under other names, for formats whose senders choose them.
    time_search: Option<TimeSearch>,
    /// The other members of the documents whose lists are being read, the outermost first.
    pub(crate) envelopes: Vec<RecordBuilder>,
    /// Slots of the configured message field and of the event's own `message`.
    message: Option<(Slot, Slot)>,
    /// Slots of the time and message of a systemd journal event.
    journal: (Slot, Slot),
    source: Option<Slot>,
    labels: Vec<Slot>,
    /// Finds message and level under other names, for formats that need it.
    roles: Option<Roles>,
    explain: Option<Explain>,
    harmless: Vec<Harmless>,
    /// The number of the current line or element.
    pub(crate) number: u64,
    /// See [`Part::further_lines`].
    pub(crate) further_lines: Vec<u64>,
    pub(crate) guesses: Guesses,
    /// Set when a line does not have the detected format.
    pub(crate) mismatched: bool,
    /// The time of the last event that had one, and when that was written.
    previous: Option<(Timestamp, Timestamp)>,
    /// Set if the messages of events are lines that have yet to be read.
    pushed: Option<Box<Pushed>>,
    /// The fields that the current event has from its line, if its client is not to get them back.
    gains: RecordBuilder,
    /// What became of the events that had to wait.
    outcomes: Vec<Result<WriteOutcome, Refusal>>,
    /// Set if its events are parts of others, and are not stored.
    collected: Option<Vec<Part>>,
}

/// A callback that sees an event after parsing and after each stage.
pub type Explain = Box<dyn FnMut(Shown<'_>, &Event<'_>) + Send>;

/// The point in the pipeline at which an event is shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Shown<'a> {
    /// After parsing.
    Parsed {
        /// The format that parsed it.
        format: &'a str,
        /// The number of its last line in the body, or of its array element.
        line: u64,
    },
    /// After this stage, which kept or dropped it.
    Stage(&'static str, StageOutcome),
}

impl EventWriter {
    pub(crate) fn new(decoder_config: DecoderConfig) -> EventWriter {
        let mut fields = Fields::default();
        fields.duplicates = Some(Vec::new());
        let watch = &mut fields.watch;
        let times = match &decoder_config.time_field {
            Some(name) => vec![watch.add(name)],
            None => TIME_NAMES.iter().map(|name| watch.add(name)).collect(),
        };
        let message = decoder_config.message_field.as_ref().filter(|name| *name != MESSAGE);
        let message = message.map(|name| (watch.add(name), watch.add(MESSAGE)));
        let journal = (watch.add(JOURNAL_TIME), watch.add(JOURNAL_MESSAGE));
        let zones = timing::ZONE_NAMES.map(|name| watch.add(name));
        let epoch = watch.add(timing::EPOCH_NAME);
        let source = decoder_config.source.as_ref().map(|_| watch.add(SOURCE));
        let labels = decoder_config.labels.iter().map(|(name, _)| watch.add(name)).collect();
        let parser = formats::parser(&decoder_config);
        let roles = Roles::of(&decoder_config);
        EventWriter {
            fields,
            zone: SourceZone::of_input(&decoder_config),
            zones,
            epoch,
            time_search: time_search(&decoder_config),
            envelopes: Vec::new(),
            decoder_config,
            parser,
            others: None,
            times,
            message,
            journal,
            source,
            labels,
            roles,
            explain: None,
            harmless: Vec::new(),
            number: 0,
            further_lines: Vec::new(),
            guesses: Guesses::default(),
            mismatched: false,
            previous: None,
            pushed: None,
            gains: RecordBuilder::new(),
            outcomes: Vec::new(),
            collected: None,
        }
    }

    /// Sets a callback that sees every event at each step.
    pub(crate) fn explain(&mut self, explain: Explain) {
        self.explain = Some(explain);
    }

    /// Looks for time and level under unusual names, whatever the format. The fields keep those names.
    pub(crate) fn find_roles(&mut self) {
        self.roles.get_or_insert_with(|| Roles::keeping_fields(&self.decoder_config));
        self.time_search.get_or_insert_with(TimeSearch::keeping_fields);
    }

    /// Applies the detected format.
    pub(crate) fn decide(&mut self, format: Format, layout: Layout) {
        self.decoder_config.format = format;
        self.lay_out(layout);
        self.time_search = time_search(&self.decoder_config);
        self.roles = Roles::of(&self.decoder_config);
        self.others = Some(Box::default());
    }

    /// Applies the detected layout of a source configured as `log`.
    pub(crate) fn lay_out(&mut self, layout: Layout) {
        if layout.is_order_proven {
            self.zone.prove_order(layout.order);
        }
        self.decoder_config.layout = layout;
        self.parser = formats::parser(&self.decoder_config);
    }

    /// Switches to another config, keeping the detected format and its parser's state.
    pub(crate) fn follow(&mut self, decoder_config: DecoderConfig) {
        let format = self.decoder_config.format;
        let layout = self.decoder_config.layout;
        let parser = self.parser.take();
        let others = self.others.take();
        let envelopes = std::mem::take(&mut self.envelopes);
        let pushed = self.pushed.take().map(|pushed| Box::new(pushed.follow(&decoder_config)));
        let mut next = EventWriter::new(DecoderConfig { format, layout, ..decoder_config });
        next.zone.inherit_dates(&mut self.zone);
        *self = EventWriter { others, envelopes, pushed, ..next };
        if format != Format::Custom {
            self.parser = parser;
        }
    }

    /// Sets a default field for all following events.
    pub(crate) fn stamp(&mut self, name: &str, text: &str) {
        if let Some((_, value)) = self.decoder_config.labels.iter_mut().find(|(label, _)| label == name) {
            value.clear();
            value.push_str(text);
            return;
        }
        self.labels.push(self.fields.watch.add(name));
        self.decoder_config.labels.push((name.to_owned(), text.to_owned()));
    }

    /// Returns the decoder config.
    pub(crate) fn decoder_config(&self) -> &DecoderConfig {
        &self.decoder_config
    }

    /// Counts received bytes, after decompression.
    pub(crate) fn count_bytes(&self, bytes: usize) {
        self.decoder_config.count_bytes(bytes);
    }

    /// Writes one JSON object. With a lenient config, anything else is stored as plain text.
    pub(crate) fn json(&mut self, bytes: &[u8], now: Timestamp, out: &mut Batch) -> Result<WriteOutcome, Refusal> {
        let read = simdutf8::compat::from_utf8(bytes).map_err(|error| Refusal::InvalidUtf8(error.valid_up_to()));
        match read.and_then(|text| self.read(text).and_then(|()| self.add_envelopes()).map(|()| text)) {
            Ok(text) => {
                self.keep_original(text);
                self.complete_object(now, out)
            }
            Err(refusal) => self.kept_or_refused(refusal, bytes, now, out),
        }
    }

    /// Adds the fields of the documents around the event. One whose name is taken gets the prefix `envelope.`, and so
    /// does a time if the event has its own.
    fn add_envelopes(&mut self) -> Result<(), Refusal> {
        let shared = || self.envelopes.iter().rev().flat_map(RecordBuilder::iter);
        let is_time = |(name, value): (&str, Value<'_>)| is_event_time(name, value);
        let times_compete =
            shared().any(is_time) && self.fields.builder.iter().chain(self.fields.watch.held()).any(is_time);
        for (name, value) in shared() {
            let is_rival = times_compete && is_event_time(name, value);
            let mut name = if is_rival { Cow::Owned(format!("envelope.{name}")) } else { Cow::Borrowed(name) };
            while self.fields.value(&name).is_some_and(|own| own != value) {
                name = Cow::Owned(format!("envelope.{name}"));
            }
            self.fields.add(&name, value)?;
        }
        Ok(())
    }

    /// Writes one line in the configured format, or as plain text if there is none or it does not parse.
    pub(crate) fn line(&mut self, line: &[u8], now: Timestamp, out: &mut Batch) -> Result<WriteOutcome, Refusal> {
        let decoded = self.decoder_config.encoding.map(|encoding| encoding.decode(line).0);
        let line = decoded.as_deref().map_or(line, str::as_bytes);
        let Some(mut parser) = self.parser.take() else { return self.plain(line, now, out) };
        let (exact, problem) = text_of(line);
        let colourless = decolorize(&exact);
        let text = colourless.as_deref().unwrap_or(&exact);
        self.fields.clear();
        let zone = &self.zone;
        let mut draft = Draft::new(&mut self.fields, self.decoder_config.reference_time(now), zone);
        let mut parsed = parser.parse(text, &mut draft);
        if let Err(Mismatch::Form(_)) = &parsed
            && let Some(others) = &mut self.others
        {
            self.mismatched = true;
            draft.fields.clear();
            draft.time = None;
            if others.any(text, &mut draft) {
                parsed = Ok(());
            }
        }
        let parsed = parsed.map(|()| (draft.time, draft.skipped));
        self.parser = Some(parser);
        let has_no_header = match parsed {
            Ok((time, _)) => time.is_none() && matches!(self.decoder_config.format, Format::Log | Format::Syslog),
            Err(_) => true,
        };
        if has_no_header && is_trace(text) {
            return self.stack_trace(text, problem, now, out);
        }
        match parsed {
            Ok((_, true)) => Ok(WriteOutcome::Dropped),
            Ok((time, false)) => {
                if let Some(problem) = problem {
                    self.fields.builder.push(PARSE_ERROR, Value::Str(problem));
                }
                self.keep_original(&exact);
                let time = self.apply_request_options(time, now)?;
                self.complete(time, now, out)
            }
            Err(Mismatch::Refused(refusal)) => self.kept_or_refused(refusal, line, now, out),
            Err(Mismatch::Form(why)) => self.unparsed(text, &why, now, out),
        }
    }

    /// Adds the original line if the source wants it and the parser did not add it.
    fn keep_original(&mut self, line: &str) {
        if self.decoder_config.original && !self.fields.builder.contains(ORIGINAL) {
            self.fields.builder.push(ORIGINAL, Value::Str(line));
        }
    }

    /// Writes one event whose fields `fill` provides.
    pub(crate) fn filled(
        &mut self,
        now: Timestamp,
        out: &mut Batch,
        fill: impl FnOnce(&mut Draft<'_>) -> Result<(), Refusal>,
    ) -> Result<WriteOutcome, Refusal> {
        self.attempt(now, out, fill).unwrap_or_else(|refusal| Err(self.refused(refusal, b"", now)))
    }

    /// Writes a span, to which the source's format and its fields for time and message do not apply.
    pub(crate) fn span(
        &mut self,
        now: Timestamp,
        out: &mut Batch,
        fill: impl FnOnce(&mut Draft<'_>) -> Result<Timestamp, Refusal>,
    ) -> Result<WriteOutcome, Refusal> {
        self.fields.clear();
        let filled = fill(&mut Draft::new(&mut self.fields, now, &self.zone));
        let start = filled.map_err(|refusal| self.refused(refusal, b"", now))?;
        self.finish(Some(start), now, out)
    }

    /// Like [`EventWriter::filled`], but returns an error from `fill` as the outer error, without counting it.
    fn attempt(
        &mut self,
        now: Timestamp,
        out: &mut Batch,
        fill: impl FnOnce(&mut Draft<'_>) -> Result<(), Refusal>,
    ) -> Result<Result<WriteOutcome, Refusal>, Refusal> {
        self.fields.clear();
        let mut draft = Draft::new(&mut self.fields, self.decoder_config.reference_time(now), &self.zone);
        fill(&mut draft)?;
        let Draft { time, skipped, .. } = draft;
        if skipped {
            return Ok(Ok(WriteOutcome::Dropped));
        }
        Ok(self.apply_request_options(time, now).and_then(|time| self.complete(time, now, out)))
    }

    /// Counts a reject and returns its reason.
    pub(crate) fn refused(&self, refusal: Refusal, bytes: &[u8], now: Timestamp) -> Refusal {
        if let Some(counts) = &self.decoder_config.counts {
            let sample = self.scrubbed(&String::from_utf8_lossy(&bytes[..bytes.len().min(SAMPLE_BYTES_MAX)]), now);
            let reason = refusal.to_string();
            counts.reject(&self.scrubbed(front(&reason, SAMPLE_BYTES_MAX), now), &sample, now);
        }
        refusal
    }

    /// Scrubs a text as it would be scrubbed in an event of this source.
    fn scrubbed(&self, text: &str, now: Timestamp) -> String {
        self.decoder_config.pipeline.scrubbed_text(text, now)
    }

    /// Finds the time and message unless the parser did, and writes the event.
    fn complete(&mut self, time: Option<Timestamp>, now: Timestamp, out: &mut Batch) -> Result<WriteOutcome, Refusal> {
        let journal = self.fields.watch.value(self.journal.0).is_some();
        let own = self.is_own_event();
        let time = self.event_time(time, now);
        self.move_message();
        if journal {
            self.move_journal_message();
        }
        if !own && let Some(roles) = self.roles.as_mut() {
            let found = roles.find(&mut Draft::new(&mut self.fields, now, &self.zone));
            found.map_err(|refusal| self.refused(refusal, b"", now))?;
        }
        self.finish_or_wait(time, now, out)
    }

    fn read(&mut self, text: &str) -> Result<(), Refusal> {
        json::read_exact(text, &mut self.fields)
    }

    /// Renames the configured message field to `message`. An existing `message` becomes `message_`.
    fn move_message(&mut self) {
        let Some((from, own)) = self.message else { return };
        let Fields { builder, watch, .. } = &mut self.fields;
        let Some(message @ Value::Str(_)) = watch.value(from) else { return };
        builder.push(MESSAGE, message);
        if let Some(value) = watch.value(own) {
            builder.push("message_", value);
        }
        watch.release(from);
        watch.release(own);
    }

    /// Renames the journal's `MESSAGE` to `message`, unless the event already has one.
    fn move_journal_message(&mut self) {
        let Fields { builder, watch, .. } = &mut self.fields;
        let held = self.message.is_some_and(|(_, own)| watch.value(own).is_some());
        if held || builder.contains(MESSAGE) {
            return;
        }
        if let Some(message @ Value::Str(_)) = watch.value(self.journal.1) {
            builder.push(MESSAGE, message);
            watch.release(self.journal.1);
        }
    }

    fn finish(&mut self, time: Option<Timestamp>, now: Timestamp, out: &mut Batch) -> Result<WriteOutcome, Refusal> {
        let Some(time) = time else { return self.finish_at(self.decoder_config.reference_time(now), true, now, out) };
        let time = self.zone.settle(time, now);
        self.previous = Some((time, now));
        self.finish_at(time, false, now, out)
    }

    fn finish_at(
        &mut self,
        time: Timestamp,
        time_assumed: bool,
        now: Timestamp,
        out: &mut Batch,
    ) -> Result<WriteOutcome, Refusal> {
        if self.collected.is_some() {
            let part = self.take_part((!time_assumed).then_some(time), Assumed::default());
            self.collected.get_or_insert_default().push(part);
            return Ok(WriteOutcome::Kept);
        }
        self.label();
        self.fields.put_held();
        self.fields.builder.settle();
        let originals = json::duplicates::Originals::of(&self.fields);
        let mut event = Event { fields: &mut self.fields.builder, time, time_assumed, now };
        let outcome = match &mut self.explain {
            None if out.class() == Class::Traces => self.decoder_config.pipeline.run_span(&mut event),
            None => {
                self.decoder_config.pipeline.run(&mut event, &self.decoder_config, &mut self.gains, &mut self.harmless)
            }
            Some(explain) => {
                explain(Shown::Parsed { format: self.decoder_config.format.name(), line: self.number }, &event);
                let mut shown = |stage, event: &Event<'_>, outcome| explain(Shown::Stage(stage, outcome), event);
                self.decoder_config.pipeline.run_shown(&mut event, &self.decoder_config, &mut shown)
            }
        };
        let time = event.time;
        let assumed = event.time_assumed;
        let outcome = match &self.decoder_config.write_filter {
            Some(filter) if outcome == StageOutcome::Keep && !filter.admits(&event, now) => {
                Err(self.refused(Refusal::OutsideFilter(filter.text()), b"", now))
            }
            _ => {
                if let Some(originals) = originals {
                    originals.follow_stages(&mut self.fields);
                }
                if !self.gains.is_empty() {
                    labels::hide_gains(&mut self.fields.builder, &self.gains);
                }
                self.put(outcome, time, assumed, now, out)
            }
        };
        self.fields.release_memory();
        outcome
    }

    fn put(
        &mut self,
        outcome: StageOutcome,
        time: Timestamp,
        assumed: bool,
        now: Timestamp,
        out: &mut Batch,
    ) -> Result<WriteOutcome, Refusal> {
        let counts = self.decoder_config.counts.as_ref();
        if outcome == StageOutcome::Drop {
            counts.into_iter().for_each(|counts| counts.drop_event());
            out.drop_event();
            return Ok(WriteOutcome::Dropped);
        }
        out.transforms = crate::Transforms::of(&self.decoder_config, out.class());
        match out.push(&mut self.fields.builder, time, assumed, self.fields.left_out) {
            Ok(()) => {
                counts.into_iter().for_each(|counts| counts.event(time, now));
                Ok(WriteOutcome::Kept)
            }
            Err(error) => Err(self.refused(error.into(), b"", now)),
        }
    }
}

fn time_search(decoder_config: &DecoderConfig) -> Option<TimeSearch> {
    match decoder_config.format {
        Format::Cef | Format::Leef | Format::Syslog => Some(TimeSearch::keeping_fields()),
        _ => Roles::of(decoder_config).map(|_| TimeSearch::default()),
    }
}

/// Whether a value is a date without a time of day.
fn is_date(value: &Value<'_>) -> bool {
    matches!(value, Value::Str(text) if text.len() <= 10 && text.contains(['-', '/', '.']) && !text.contains(':'))
}
