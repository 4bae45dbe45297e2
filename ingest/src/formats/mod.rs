//! The log formats, one file each. To add one, add a file, a variant and a line here.
//!
//! A [`Framing`] splits bytes into pieces. Most formats have one event per line: they share the line framing and
//! implement [`LineParser`].

mod access;
pub(crate) mod adaptive;
mod cef;
pub(crate) mod containers;
mod custom;
mod cut;
pub(crate) mod defined;
mod delimited;
mod error_log;
mod gelf;
mod journal;
mod leef;
mod lines;
pub(crate) mod log;
pub(crate) mod logfmt;
mod mapping;
pub(crate) mod mixed;
mod names;
mod ndjson;
mod objects;
mod syslog;
mod syslog_prefix;
pub(crate) mod table;
mod w3c;
pub(crate) mod windows;

pub(crate) use cef::lacks_mark as is_unmarked_cef;
pub(crate) use logfmt::is_certain as is_logfmt;
use vigil_model::Timestamp;
use vigil_model::limits::NESTING_MAX;

use crate::draft::{Draft, Mismatch};
use crate::event::EventWriter;
use crate::limits::PARSED_LINE_BYTES_MAX;
use crate::partial_input::Overlong;
use crate::{Batch, DecoderConfig, Format, Refusal, numbers, wrapped};

/// Splits bytes into events and passes each to the sink.
pub(crate) trait Framing: Send {
    /// Feeds the next bytes of the body.
    fn feed(&mut self, bytes: &[u8], sink: &mut Sink<'_>);
    /// Ends the body.
    fn finish(&mut self, sink: &mut Sink<'_>);
    /// Called when the input is idle. Flushes events that wait for a continuation line.
    fn idle(&mut self, _sink: &mut Sink<'_>) {}
    /// Appends the line numbers of events that wait for more lines.
    fn held(&self, _lines: &mut Vec<u64>) {}
    /// Whether a line marked as partial is waiting for its end.
    fn awaits_part(&self) -> bool {
        false
    }
}

/// Parses one line.
pub(crate) trait LineParser: Send {
    /// Parses the line into the draft. On a mismatch the draft is discarded and the line is stored as plain text.
    fn parse(&mut self, line: &str, draft: &mut Draft<'_>) -> Result<(), Mismatch>;
}

/// Creates the framing for a format that needs no further detection.
pub(crate) fn open(decoder_config: &DecoderConfig) -> Box<dyn Framing> {
    match decoder_config.format {
        Format::Ndjson => Box::new(ndjson::Ndjson::new(decoder_config)),
        Format::JsonArray => Box::new(objects::Objects::array(decoder_config.lenient)),
        Format::JsonObjects => Box::new(objects::Objects::bare(decoder_config.lenient)),
        Format::Detect | Format::Json => unreachable!("content decided before a framing was opened"),
        Format::Docker | Format::Cri => Box::new(containers::Containers::new(decoder_config)),
        Format::Csv => Box::new(table::Table::new(decoder_config)),
        Format::Journal => Box::new(journal::Journal::default()),
        Format::Evtx => Box::new(windows::evtx::Evtx::default()),
        Format::WindowsXml => Box::new(windows::xml::Events::default()),
        Format::Gelf => Box::new(lines::PlainLines::with_nul(decoder_config)),
        // All other formats are line-based.
        _ => Box::new(lines::PlainLines::new(decoder_config)),
    }
}

/// Creates the line parser for the configured format. `None` if a line is just its message.
pub(crate) fn parser(decoder_config: &DecoderConfig) -> Option<Box<dyn LineParser>> {
    match decoder_config.format {
        Format::Docker | Format::Cri => Some(Box::new(containers::ContainerLine::new(decoder_config.format))),
        Format::Gelf => Some(Box::new(gelf::Gelf)),
        Format::Syslog => Some(Box::new(syslog::Syslog::default())),
        Format::Access => Some(Box::new(access::Access)),
        Format::Cef => Some(Box::new(cef::Cef::default())),
        Format::Custom => {
            decoder_config.pattern.as_ref().map(|pattern| custom::parser(pattern, decoder_config.time_field.as_deref()))
        }
        Format::ErrorLog => Some(Box::new(error_log::ErrorLog)),
        Format::Leef => Some(Box::new(leef::Leef::default())),
        Format::Logfmt => Some(Box::new(logfmt::Logfmt::default())),
        Format::Mixed => Some(Box::new(mixed::Mixed::default())),
        Format::Log => Some(Box::new(log::Log::new(decoder_config.layout))),
        Format::Defined(format) => Some(format.parser()),
        Format::Own(n, _) => decoder_config.formats.get(usize::from(n)).map(defined::UserFormat::parser),
        Format::W3c => Some(Box::new(w3c::W3c::default())),
        Format::WindowsXml => Some(Box::new(windows::xml::WindowsXml::default())),
        _ => None,
    }
}

/// Fails if a line, or its extracted parts, might not fit in a record. The line is then stored once, as plain text.
fn check_length(length: usize) -> Result<(), Mismatch> {
    if length <= PARSED_LINE_BYTES_MAX {
        return Ok(());
    }
    Err(Mismatch::Form(format!("longer than {PARSED_LINE_BYTES_MAX} bytes")))
}

/// Receives events and rejects.
pub(crate) struct Sink<'a> {
    pub(crate) writer: &'a mut EventWriter,
    pub(crate) batch: &'a mut Batch,
    pub(crate) now: Timestamp,
}

impl Sink<'_> {
    /// Writes one JSON event, or each event of a document that wraps a list of them.
    pub(crate) fn json(&mut self, number: u64, bytes: &[u8]) {
        if wrapped::may_wrap(bytes)
            && let Ok(document) = std::str::from_utf8(bytes)
            && self.writer.envelopes.len() < NESTING_MAX
            && let Some(wrapped) = wrapped::open(numbers::quote_non_finite(document).as_bytes())
        {
            self.enter_envelope(number, wrapped.envelope.as_bytes(), bytes.len() / wrapped.events.len());
            wrapped.events.into_iter().for_each(|event| self.json(number, event.get().as_bytes()));
            return self.leave_envelope();
        }
        self.object(number, bytes);
    }

    /// Has the following events share the members of a JSON object. If that would multiply their size, which is about
    /// `event_bytes`, or lose the value of a repeated key, the object becomes an event of its own.
    fn enter_envelope(&mut self, number: u64, envelope: &[u8], event_bytes: usize) {
        let shared = wrapped::shared_fields(envelope, event_bytes);
        if shared.is_none() {
            self.object(number, envelope);
        }
        self.writer.envelopes.push(shared.unwrap_or_default());
    }

    fn leave_envelope(&mut self) {
        self.writer.envelopes.pop();
    }

    fn object(&mut self, number: u64, bytes: &[u8]) {
        self.writer.number = number;
        if let Err(refusal) = self.writer.json(bytes, self.now, self.batch) {
            self.batch.reject(number, &refusal);
        }
    }

    /// Handles a line or element that is too long to parse.
    pub(crate) fn overlong(&mut self, number: u64, piece: &Overlong<'_>) {
        self.writer.number = number;
        if let Err(refusal) = self.writer.overlong(piece, self.now, self.batch) {
            self.batch.reject(number, &refusal);
        }
    }

    /// Writes one line in the configured format.
    pub(crate) fn line(&mut self, number: u64, bytes: &[u8]) {
        self.writer.number = number;
        if let Err(refusal) = self.writer.line(bytes, self.now, self.batch) {
            self.batch.reject(number, &refusal);
        }
    }

    /// Writes one event whose fields `fill` provides.
    pub(crate) fn event(&mut self, number: u64, fill: impl FnOnce(&mut Draft<'_>) -> Result<(), Refusal>) {
        self.writer.number = number;
        if let Err(refusal) = self.writer.filled(self.now, self.batch, fill) {
            self.batch.reject(number, &refusal);
        }
    }

    /// Like [`Sink::event`]. On failure, calls `fill` again with the reason, so that it can store text.
    pub(crate) fn event_or_text(
        &mut self,
        number: u64,
        fill: impl Fn(&mut Draft<'_>, Option<&Refusal>) -> Result<(), Refusal>,
    ) {
        self.writer.number = number;
        if let Err(refusal) = self.writer.filled_or_text(self.now, self.batch, fill) {
            self.batch.reject(number, &refusal);
        }
    }

    /// Records a reject.
    pub(crate) fn reject(&mut self, number: u64, refusal: &Refusal) {
        self.writer.refused(refusal.clone(), b"", self.now);
        self.batch.reject(number, refusal);
    }
}
