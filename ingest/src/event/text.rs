//! Stores an event as plain text if it does not match its format or is too long.

use std::time::Duration;

use vigil_model::{Timestamp, Value};

use super::{EventWriter, MESSAGE, PARSE_ERROR};
use crate::draft::Draft;
use crate::front::front;
use crate::limits::{LINE_BYTES_MAX, SAMPLE_BYTES_MAX};
use crate::partial_input::{Overlong, whole_characters};
use crate::text::text_of;
use crate::writer::WriteOutcome;
use crate::{Batch, Format, Refusal, Severity};

/// Longer than a multiline event waits for its continuation.
const TOGETHER_WITHIN: Duration = Duration::from_secs(5);

impl EventWriter {
    /// Handles a line or element that is too long to parse by storing its start as plain text.
    pub(crate) fn overlong(
        &mut self,
        piece: &Overlong<'_>,
        now: Timestamp,
        out: &mut Batch,
    ) -> Result<WriteOutcome, Refusal> {
        let is_json = matches!(self.decoder_config.format, Format::Ndjson | Format::JsonArray | Format::JsonObjects);
        if is_json && !self.decoder_config.lenient {
            return Err(self.refused(Refusal::TooLong, piece.start, now));
        }
        let why = (is_json || self.parser.is_some()).then(|| self.reason(&Refusal::TooLong.to_string()));
        let start = whole_characters(piece.start);
        let left_out = piece.left_out + (piece.start.len() - start.len()) as u64;
        self.text(&text_of(start).0, why.as_deref(), left_out, now, out)
    }

    /// Writes one plain line.
    pub(crate) fn plain(&mut self, line: &[u8], now: Timestamp, out: &mut Batch) -> Result<WriteOutcome, Refusal> {
        let (text, why) = text_of(line);
        self.text(&text, why, 0, now, out)
    }

    /// Writes a stack trace that has no header. If it arrived together with the previous event, as in an old file, that
    /// event's time is nearer to the truth than the arrival.
    pub(super) fn stack_trace(
        &mut self,
        text: &str,
        problem: Option<&str>,
        now: Timestamp,
        out: &mut Batch,
    ) -> Result<WriteOutcome, Refusal> {
        self.fields.clear();
        self.fields.builder.push(MESSAGE, Value::Str(text));
        self.fields.builder.push("level", Value::Str(Severity::Error.name()));
        if let Some(problem) = problem {
            self.fields.builder.push(PARSE_ERROR, Value::Str(problem));
        }
        match self.previous {
            Some((time, written)) if now <= written.plus(TOGETHER_WITHIN) => self.finish_at(time, true, now, out),
            _ => self.finish(None, now, out),
        }
    }

    /// Writes an event with only a message. `why` is the parse error, and `left_out` the number of bytes discarded.
    fn text(
        &mut self,
        text: &str,
        why: Option<&str>,
        left_out: u64,
        now: Timestamp,
        out: &mut Batch,
    ) -> Result<WriteOutcome, Refusal> {
        self.fields.clear();
        self.fields.left_out = left_out;
        if let Some(why) = why {
            self.fields.builder.push(PARSE_ERROR, Value::Str(why));
        }
        self.fields.builder.push(MESSAGE, Value::Str(text));
        self.finish(None, now, out)
    }

    /// Writes one event whose fields `fill` provides. On failure, calls `fill` again with the reason, so that it can
    /// store its input as text.
    pub(crate) fn filled_or_text(
        &mut self,
        now: Timestamp,
        out: &mut Batch,
        fill: impl Fn(&mut Draft<'_>, Option<&Refusal>) -> Result<(), Refusal>,
    ) -> Result<WriteOutcome, Refusal> {
        match self.attempt(now, out, |draft| fill(draft, None)) {
            Ok(Ok(outcome)) => Ok(outcome),
            Ok(Err(refusal @ Refusal::OutsideFilter(_))) => Err(refusal),
            Ok(Err(refusal)) | Err(refusal) => {
                if let Some(counts) = &self.decoder_config.counts {
                    counts.parse_error(&refusal.to_string(), "", now);
                }
                self.filled(now, out, |draft| fill(draft, Some(&refusal)))
            }
        }
    }

    /// Handles invalid JSON or an event that no record can hold: stores it as plain text if the config is lenient,
    /// otherwise rejects it.
    pub(super) fn kept_or_refused(
        &mut self,
        refusal: Refusal,
        bytes: &[u8],
        now: Timestamp,
        out: &mut Batch,
    ) -> Result<WriteOutcome, Refusal> {
        match self.decoder_config.lenient {
            true => self.unparsed(&text_of(bytes).0, &refusal.to_string(), now, out),
            false => Err(self.refused(refusal, bytes, now)),
        }
    }

    /// Stores a line that does not match its format as plain text.
    pub(crate) fn unparsed(
        &mut self,
        text: &str,
        why: &str,
        now: Timestamp,
        out: &mut Batch,
    ) -> Result<WriteOutcome, Refusal> {
        let why = self.reason(why);
        if let Some(counts) = &self.decoder_config.counts {
            let start = text.char_indices().nth(SAMPLE_BYTES_MAX).map_or(text.len(), |(at, _)| at);
            counts.parse_error(&why, &self.scrubbed(&text[..start], now), now);
        }
        let start = front(text, LINE_BYTES_MAX);
        self.text(start, Some(&why), (text.len() - start.len()) as u64, now, out)
    }

    /// Formats the value of `parse_error`.
    fn reason(&self, why: &str) -> String {
        format!("{}: {why}", self.decoder_config.format.name())
    }
}
