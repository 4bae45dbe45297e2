//! Writes events one at a time, for protocols whose messages are not a plain stream of lines.
//!
//! A decoder in [`crate::protocols`] parses a message and calls [`Writer`] for each event in it. Events from all inputs
//! go through the same labels, stages and counters.
//!
//! If an event's field collides with the sender's metadata (Loki labels, OpenTelemetry resource attributes, Splunk's
//! `fields` and `host`), the event's value becomes `NAME_extracted`, or `NAME_extracted_extracted` if that is taken
//! too. `message` is always the event's own; the other value becomes `message_`.

use vigil_model::Timestamp;

use crate::draft::Draft;
use crate::event::EventWriter;
use crate::pushed::{Input, Sender};
use crate::{Batch, DecoderConfig, Refusal};

/// The outcome of writing an event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WriteOutcome {
    /// The event was added to the batch.
    Kept,
    /// One of the source's stages dropped the event, or the item only describes how to parse other events.
    Dropped,
    /// The item waits for the rest of its request. [`Writer::finish`] returns its outcome.
    Waiting,
    /// The item's line has become a part of the event of the item with this number.
    Joined(u64),
}

/// Writes events according to one decoder config.
pub struct Writer {
    inner: EventWriter,
    has_begun: bool,
}

impl Writer {
    /// Creates a writer for one request body or connection.
    pub fn new(decoder_config: DecoderConfig) -> Writer {
        let mut inner = EventWriter::new(decoder_config);
        inner.read_enclosed_lines(Sender::Syslog);
        Writer { inner, has_begun: false }
    }

    /// Adds received bytes, after decompression, to the source's counter.
    pub fn count_bytes(&self, bytes: usize) {
        self.inner.count_bytes(bytes);
    }

    /// Adds this field, such as the sender, to all later events that lack it.
    pub fn stamp(&mut self, name: &str, text: &str) {
        self.inner.stamp(name, text);
    }

    /// Writes one line or text message, parsed in the configured format, or as plain text if that format is not
    /// line-based.
    pub fn line(&mut self, line: &[u8], now: Timestamp, out: &mut Batch) -> Result<WriteOutcome, Refusal> {
        self.inner.line(line, now, out)
    }

    /// Writes an event in which the input reports on itself, whatever the configured format.
    pub fn report(&mut self, fields: &[(&str, vigil_model::Value<'_>)], now: Timestamp, out: &mut Batch) {
        // A refused event is already counted.
        let _ = self.event(now, out, |draft| {
            draft.time = Some(now);
            fields.iter().try_for_each(|(name, value)| draft.put(name, *value))
        });
    }

    /// Announces the item `number` (1-based) of an agent, whose message is a line of a log. The source may
    /// [read such lines](crate::pushed), so the request must end with [`Writer::finish`].
    pub(crate) fn begin_pushed(&mut self, number: u64, sender: Sender) {
        self.inner.number = number;
        if !std::mem::replace(&mut self.has_begun, true) {
            self.inner.read_pushed_lines(None, sender);
        }
    }

    /// Whether the message of an event may differ from the line that was pushed.
    pub(crate) fn replaces_pushed_lines(&self) -> bool {
        self.inner.replaces_pushed_lines()
    }

    /// Ends a request. Writes the items that were [waiting](WriteOutcome::Waiting), and returns their outcomes in order.
    /// The batch lists the rejects among them already.
    pub fn finish(&mut self, now: Timestamp, out: &mut Batch) -> Vec<Result<WriteOutcome, Refusal>> {
        self.inner.finish_request(Input::Ended, now, out)
    }

    /// Looks for the time, message and level of objects under unusual names, too.
    pub(crate) fn find_roles(&mut self) {
        self.inner.find_roles();
    }

    /// Stores unparsable input as text, with the reason in `parse_error`.
    pub(crate) fn unparsed(
        &mut self,
        text: &str,
        why: &str,
        now: Timestamp,
        out: &mut Batch,
    ) -> Result<WriteOutcome, Refusal> {
        self.inner.unparsed(text, why, now, out)
    }

    /// Writes an event from a JSON object. `then` adds further fields and may set the timestamp.
    pub(crate) fn object(
        &mut self,
        object: &[u8],
        now: Timestamp,
        out: &mut Batch,
        then: impl FnOnce(&mut Draft<'_>) -> Result<(), Refusal>,
    ) -> Result<WriteOutcome, Refusal> {
        self.inner.object(object, now, out, then)
    }

    /// Rejects item `number` (1-based), which cannot become an event or is not a valid protocol message. Counts it for
    /// the source with the start of `item` as a sample, and records it in the batch.
    pub fn reject(&self, number: u64, refusal: Refusal, item: &[u8], now: Timestamp, out: &mut Batch) {
        out.reject(number, &self.inner.refused(refusal, item, now));
    }

    /// Writes an event whose fields `fill` adds.
    pub(crate) fn event(
        &mut self,
        now: Timestamp,
        out: &mut Batch,
        fill: impl FnOnce(&mut Draft<'_>) -> Result<(), Refusal>,
    ) -> Result<WriteOutcome, Refusal> {
        self.inner.filled(now, out, fill)
    }

    /// Writes a span. `fill` adds its fields and returns its start.
    pub(crate) fn span(
        &mut self,
        now: Timestamp,
        out: &mut Batch,
        fill: impl FnOnce(&mut Draft<'_>) -> Result<Timestamp, Refusal>,
    ) -> Result<WriteOutcome, Refusal> {
        self.inner.span(now, out, fill)
    }

    /// Like [`Writer::event`], but if the fields make no valid event, calls `fill` again with the reason so that it can
    /// store text instead.
    pub(crate) fn event_or_text(
        &mut self,
        now: Timestamp,
        out: &mut Batch,
        fill: impl Fn(&mut Draft<'_>, Option<&Refusal>) -> Result<(), Refusal>,
    ) -> Result<WriteOutcome, Refusal> {
        self.inner.filled_or_text(now, out, fill)
    }
}
