//! Framing for one event per line, with optional multiline joining.

use vigil_model::Timestamp;

use super::cut::Cutter;
use super::{Framing, Sink};
use crate::join::Joiner;
use crate::multiline::Multiline;
use crate::split::Line;
use crate::{DecoderConfig, Format};

/// How long whole lines wait for a NUL that would make them one message, if the sender never pauses.
const NUL_WAIT_NANOS: u64 = 2_000_000_000;

pub(super) struct PlainLines {
    cutter: Cutter,
    joiner: Option<Joiner>,
    /// Whether whitespace-only lines are kept.
    exact: bool,
    /// The number of the last message that waited for its NUL, and since when.
    awaiting_nul: Option<(u64, Timestamp)>,
}

impl PlainLines {
    pub(super) fn new(decoder_config: &DecoderConfig) -> PlainLines {
        PlainLines {
            cutter: Cutter::new(decoder_config),
            joiner: Multiline::of(decoder_config).map(Joiner::new),
            exact: decoder_config.format == Format::Lines,
            awaiting_nul: None,
        }
    }

    /// Creates a framing in which NUL also ends a line and lines are never joined.
    pub(super) fn with_nul(decoder_config: &DecoderConfig) -> PlainLines {
        PlainLines { cutter: Cutter::with_nul(decoder_config), joiner: None, exact: true, awaiting_nul: None }
    }

    fn is_nul_overdue(&mut self, now: Timestamp) -> bool {
        let Cutter::Frames(frames) = &self.cutter else { return false };
        let Some(number) = frames.awaiting_nul() else { return false };
        self.awaiting_nul.take_if(|(earlier, _)| *earlier != number);
        let (_, since) = self.awaiting_nul.get_or_insert((number, now));
        now.0.abs_diff(since.0) >= NUL_WAIT_NANOS
    }

    fn release_frames(&mut self, sink: &mut Sink<'_>) {
        if let Cutter::Frames(frames) = &mut self.cutter {
            frames.release(|number, line| take(&mut self.joiner, sink, number, line, self.exact));
        }
    }
}

fn take(joiner: &mut Option<Joiner>, sink: &mut Sink<'_>, number: u64, line: Line<'_>, exact: bool) {
    match (line, joiner) {
        // A whitespace-only line is not an event.
        (Ok(line), _) if line.trim_ascii().is_empty() && !exact => {}
        (Ok(line), None) => sink.line(number, line),
        (Ok(line), Some(joiner)) => joiner.line(number, line, |number, text| sink.line(number, text)),
        (Err(overlong), joiner) => {
            flush(joiner, sink);
            sink.overlong(number, &overlong);
        }
    }
}

fn flush(joiner: &mut Option<Joiner>, sink: &mut Sink<'_>) {
    joiner.iter_mut().for_each(|joiner| joiner.flush(|number, text| sink.line(number, text)));
}

impl Framing for PlainLines {
    fn feed(&mut self, bytes: &[u8], sink: &mut Sink<'_>) {
        let PlainLines { cutter, joiner, exact, .. } = self;
        cutter.feed(bytes, |number, line| take(joiner, sink, number, line, *exact));
        if self.is_nul_overdue(sink.now) {
            self.release_frames(sink);
        }
    }

    fn finish(&mut self, sink: &mut Sink<'_>) {
        let PlainLines { cutter, joiner, exact, .. } = self;
        cutter.finish(|number, line| take(joiner, sink, number, line, *exact));
        flush(joiner, sink);
    }

    fn idle(&mut self, sink: &mut Sink<'_>) {
        self.release_frames(sink);
        flush(&mut self.joiner, sink);
    }

    fn held(&self, lines: &mut Vec<u64>) {
        lines.extend(self.joiner.iter().flat_map(Joiner::held));
    }
}
