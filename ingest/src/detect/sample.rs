//! Samples the first lines of a body for format detection.

use vigil_model::Timestamp;

use super::{Decision, heuristics};
use crate::formats::table;
use crate::limits::{DETECT_BYTES_MAX, DETECT_LINES_MAX};
use crate::octets::Frames;
use crate::text::plain;
use crate::{DecoderConfig, Format};

/// Lines to sample if the first [`DETECT_LINES_MAX`] are plain text, since programs often print before they log.
const LINES_MAX: usize = 8 * DETECT_LINES_MAX;

/// Collects at most [`LINES_MAX`] lines within [`DETECT_BYTES_MAX`] bytes.
pub(super) struct Sample {
    /// The fallback format: plain lines or NDJSON.
    otherwise: Format,
    /// NUL also ends a line, as in GELF.
    frames: Frames,
    /// Bytes consumed so far.
    taken: usize,
    lines: Vec<String>,
    /// Whether the first lines were found to be plain text.
    begins_as_text: bool,
}

impl Sample {
    /// Creates an empty sample. With `octets`, lines may have a length prefix.
    pub(super) fn new(otherwise: Format, octets: bool) -> Sample {
        Sample { otherwise, frames: Frames::new(octets), taken: 0, lines: Vec::new(), begins_as_text: false }
    }

    /// Feeds more bytes, up to the limit.
    pub(super) fn feed(&mut self, bytes: &[u8]) {
        let bytes = &bytes[..bytes.len().min(DETECT_BYTES_MAX - self.taken)];
        self.taken += bytes.len();
        let lines = &mut self.lines;
        self.frames.feed(bytes, |_, line| keep(lines, line.unwrap_or_default()));
    }

    /// Ends the body. The last line needs no terminator.
    pub(super) fn finish(&mut self) {
        let lines = &mut self.lines;
        self.frames.finish(|_, line| keep(lines, line.unwrap_or_default()));
    }

    /// Returns the decision once more bytes cannot change it.
    pub(super) fn settled(&mut self, head: &[u8], decoder_config: &DecoderConfig, now: Timestamp) -> Option<Decision> {
        if self.taken == DETECT_BYTES_MAX || self.lines.len() == LINES_MAX {
            return Some(self.judge(head, decoder_config, now));
        }
        if self.lines.len() < DETECT_LINES_MAX || self.begins_as_text {
            return None;
        }
        let first = self.judge_first(head, decoder_config, now);
        self.begins_as_text = first.is_none();
        first
    }

    /// Whether there is a complete line, other than the header of a table whose rows are still to come.
    pub(super) fn can_be_judged(&self) -> bool {
        match self.lines.as_slice() {
            [] => false,
            [only] => !table::Layout::is_header(only),
            _ => true,
        }
    }

    /// Decides from the sampled lines. `head` is all bytes received so far.
    pub(super) fn judge(&self, head: &[u8], decoder_config: &DecoderConfig, now: Timestamp) -> Decision {
        let first = self.judge_first(head, decoder_config, now);
        first.unwrap_or_else(|| heuristics::judge(head, &self.lines, self.otherwise, decoder_config, now))
    }

    /// Decides from the first lines. Returns `None` if they are plain text.
    fn judge_first(&self, head: &[u8], decoder_config: &DecoderConfig, now: Timestamp) -> Option<Decision> {
        let first = &self.lines[..self.lines.len().min(DETECT_LINES_MAX)];
        let decision = heuristics::judge(head, first, self.otherwise, decoder_config, now);
        (decision.format != Format::Lines || decision.binary).then_some(decision)
    }
}

fn keep(lines: &mut Vec<String>, line: &[u8]) {
    if lines.len() < LINES_MAX {
        lines.push(plain(line).into_owned());
    }
}
