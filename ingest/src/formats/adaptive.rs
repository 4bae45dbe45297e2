//! Framing for a live input whose line format may change: a program prints a banner before it logs, or is switched to
//! JSON.
//!
//! Lines that do not look like the current format are set aside until one does, or until the received bytes end. In
//! the latter case, detection runs on them. Nothing waits for later bytes, so no event is delayed.

use vigil_model::Timestamp;

use super::{Framing, Sink};
use crate::detect::{Decision, has_format};
use crate::join::Joiner;
use crate::limits::{DETECT_BYTES_MAX, DETECT_LINES_MAX};
use crate::split::{Line, Lines};
use crate::text::plain;
use crate::{DecoderConfig, Format, Layout, Multiline, Rule};

/// So many lines establish a format. Fewer may be part of a multiline message.
pub(crate) const CONVINCING_LINES: usize = 3;
/// Detections and trial parses per second. They bound the cost of an input that never has one format.
const DETECTIONS_MAX: u32 = 8;
const TRIALS_MAX: u32 = 64;
/// An input that changes so often between JSON and a generic log has both, and would use up its detections.
const TURNS_MAX: u8 = 3;
const SECOND: u64 = 1_000_000_000;

/// Splits lines, and reads each in the format that was detected last.
pub(crate) struct Adaptive {
    lines: Lines,
    reader: Reader,
}

/// Joins and parses whole lines.
pub(crate) struct Reader {
    format: Format,
    /// Whether the format may change.
    detects: bool,
    joiner: Option<Joiner>,
    /// How many lines were seen to have the format.
    confirmations: usize,
    /// Whether the next line is parsed on trial.
    in_doubt: bool,
    /// How the last line that had the format began.
    opening: Option<Opening>,
    /// Lines that are set aside, with their numbers.
    aside: Vec<(u64, Vec<u8>)>,
    /// The latest lines since one had the format, including those already written.
    sample: Vec<String>,
    /// The layout of the input when it last was a generic log. A few lines might not show its date order again.
    earlier_layout: Option<Layout>,
    /// How often it has changed between JSON and a generic log.
    turns: u8,
    budget: Budget,
}

/// The traits of the start of a line that tell notations of time apart, and cost little to find.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Opening {
    Text,
    /// A date and a `T`.
    IsoTime,
    /// Other digits, and the byte after them.
    Digits(Option<u8>),
}

impl Opening {
    fn of(line: &[u8]) -> Opening {
        match line.iter().take_while(|byte| byte.is_ascii_digit()).count() {
            0 => Opening::Text,
            4 if line.get("2026-08-01".len()) == Some(&b'T') => Opening::IsoTime,
            digits => Opening::Digits(line.get(digits).copied()),
        }
    }
}

/// What is left of the current second's detections and trial parses.
#[derive(Default)]
struct Budget {
    since: Option<Timestamp>,
    detections: u32,
    trials: u32,
}

impl Adaptive {
    /// Whether an input can change from and to this format.
    pub(crate) fn reads(format: Format) -> bool {
        let has_own_framing = matches!(format, Format::Docker | Format::Cri | Format::Gelf);
        format == Format::Ndjson || format.is_of_lines() && !has_own_framing
    }

    /// Starts with the format that was detected from the first lines.
    pub(crate) fn new(decoder_config: &DecoderConfig) -> Adaptive {
        Adaptive { lines: Lines::default(), reader: Reader::new(decoder_config) }
    }
}

/// Joins cautiously in a log whose layout is not certain yet. One `ERROR: …` among plain lines must not swallow the rest.
pub(crate) fn join_only_indented_lines(config: &mut DecoderConfig) {
    config.multiline.get_or_insert(Multiline::usual(Rule::Indent, Format::Log));
}

fn joiner(decoder_config: &DecoderConfig) -> Option<Joiner> {
    if decoder_config.format == Format::Ndjson { None } else { Multiline::detected(decoder_config).map(Joiner::new) }
}

impl Framing for Adaptive {
    fn feed(&mut self, bytes: &[u8], sink: &mut Sink<'_>) {
        self.reader.renew_budget(sink.now);
        self.lines.feed(bytes, |number, line| self.reader.take(number, line, sink));
        self.reader.review(sink);
    }

    fn finish(&mut self, sink: &mut Sink<'_>) {
        self.lines.finish(|number, line| self.reader.take(number, line, sink));
        self.reader.end_event(sink);
    }

    fn idle(&mut self, sink: &mut Sink<'_>) {
        self.reader.flush(sink);
    }

    fn held(&self, lines: &mut Vec<u64>) {
        lines.extend(self.reader.joiner.iter().flat_map(Joiner::held));
    }
}

impl Reader {
    /// Starts with the format that was detected from the first lines.
    pub(crate) fn new(decoder_config: &DecoderConfig) -> Reader {
        Reader { detects: true, joiner: joiner(decoder_config), ..Reader::fixed(decoder_config) }
    }

    /// Creates a reader that keeps to one format.
    pub(crate) fn fixed(decoder_config: &DecoderConfig) -> Reader {
        Reader {
            format: decoder_config.format,
            detects: false,
            joiner: Multiline::of(decoder_config).map(Joiner::new),
            confirmations: 0,
            in_doubt: false,
            opening: None,
            aside: Vec::new(),
            sample: Vec::new(),
            earlier_layout: None,
            turns: 0,
            budget: Budget::default(),
        }
    }

    /// Writes all lines so far, so that the next one begins an event.
    pub(crate) fn end_event(&mut self, sink: &mut Sink<'_>) {
        self.review(sink);
        self.flush(sink);
    }

    pub(crate) fn renew_budget(&mut self, now: Timestamp) {
        if self.detects && self.budget.since.is_none_or(|since| now.0.abs_diff(since.0) >= SECOND) {
            self.budget = Budget { since: Some(now), detections: DETECTIONS_MAX, trials: TRIALS_MAX };
            // A permissive parser does not fail on lines of another format.
            self.in_doubt = true;
        }
    }

    pub(crate) fn take(&mut self, number: u64, line: Line<'_>, sink: &mut Sink<'_>) {
        let line = match line {
            Ok(line) => line,
            Err(overlong) => {
                self.end_event(sink);
                return sink.overlong(number, &overlong);
            }
        };
        self.in_doubt |= std::mem::take(&mut sink.writer.mismatched);
        if self.aside.is_empty() {
            // An indented line says nothing about the format.
            if self.budget.detections == 0 || matches!(line, [b' ' | b'\t', ..]) {
                return self.write(number, line, sink);
            }
            if self.is_joined_by_setting(line, sink) {
                return self.write(number, line, sink);
            }
            // The common case in a log, with only one look at the start of the line.
            if !self.in_doubt
                && !self.begins_differently(line)
                && let Some(joiner) = &mut self.joiner
                && joiner.knows_starts()
                && joiner.start_event(number, line, |number, text| sink.line(number, text))
            {
                return self.confirm(line);
            }
        }
        if self.fits(line, sink) {
            if self.format == Format::Ndjson && self.aside.iter().any(|(_, line)| Layout::stamps(&plain(line))) {
                // Events of a generic log lie between the objects.
                self.switch(DecoderConfig { format: Format::Mixed, ..sink.writer.decoder_config().clone() }, 0, sink);
            }
            self.confirm(line);
            self.write_aside(sink);
            return self.write(number, line, sink);
        }
        self.in_doubt = true;
        self.aside.push((number, line.to_vec()));
        if self.aside.len() == DETECT_LINES_MAX {
            self.review(sink);
        }
    }

    /// Whether the source's `multiline` makes the line a part of the pending event, whatever it looks like.
    fn is_joined_by_setting(&mut self, line: &[u8], sink: &Sink<'_>) -> bool {
        sink.writer.decoder_config().multiline.is_some()
            && self.joiner.as_mut().is_some_and(|joiner| joiner.continues_by_pattern(line))
    }

    /// Whether the line looks like the current format.
    fn fits(&mut self, line: &[u8], sink: &Sink<'_>) -> bool {
        if self.begins_differently(line) {
            return false;
        }
        match (self.format, &mut self.joiner) {
            // The first reads any line, and the second would lose its columns.
            (Format::Mixed | Format::W3c, _) => true,
            (Format::Ndjson, _) => line.starts_with(b"{"),
            (Format::Lines, _) => self.aside.is_empty() && !may_have_structure(line),
            (_, Some(joiner)) if joiner.knows_starts() => joiner.is_start(line),
            _ if !self.in_doubt || self.budget.trials == 0 => true,
            _ => {
                self.budget.trials -= 1;
                has_format(&plain(line), sink.writer.decoder_config(), sink.now)
            }
        }
    }

    /// A generic log takes any timestamp, and objects too, so only the first bytes hint at another format.
    fn begins_differently(&self, line: &[u8]) -> bool {
        let (Format::Log, Some(first)) = (self.format, line.first()) else { return false };
        *first == b'{' || self.opening.is_some_and(|opening| opening != Opening::of(line))
    }

    fn confirm(&mut self, line: &[u8]) {
        self.opening = Some(Opening::of(line));
        self.confirmations += 1;
        self.in_doubt = self.confirmations < CONVINCING_LINES;
        self.sample.clear();
    }

    /// Detects the format of the lines that were set aside, and writes them.
    fn review(&mut self, sink: &mut Sink<'_>) {
        if self.aside.is_empty() {
            return;
        }
        self.budget.detections -= 1;
        // Earlier lines count only where one line is not enough, and would otherwise dilute the sample.
        let earlier = self.lines_needed().saturating_sub(self.aside.len());
        self.sample.drain(..self.sample.len().saturating_sub(earlier));
        let lines = self.aside.iter().map(|(_, line)| line).filter(|line| line.len() <= DETECT_BYTES_MAX);
        self.sample.extend(lines.map(|line| plain(line).into_owned()));
        if !self.sample.is_empty() {
            self.detect(sink);
        }
        self.write_aside(sink);
    }

    /// Returns how many lines of another format end the current one.
    fn lines_needed(&self) -> usize {
        let may_continue_event = self.joiner.as_ref().is_some_and(|joiner| !joiner.is_empty());
        if may_continue_event && self.format != Format::Lines { CONVINCING_LINES } else { 1 }
    }

    fn detect(&mut self, sink: &mut Sink<'_>) {
        let current = sink.writer.decoder_config();
        let Decision { format, layout, .. } = Decision::of_lines(&self.sample, current, sink.now);
        let layout = match self.earlier_layout {
            Some(earlier) if format == Format::Log && earlier.begins(&self.sample[0]) => earlier,
            _ => layout,
        };
        let is_established = self.confirmations >= CONVINCING_LINES;
        let is_better = match format {
            // These may be the stack trace of the pending event.
            Format::Lines if self.lines_needed() > 1 => false,
            // Stray text is reported as unparsed, and does not end a format.
            Format::Lines => !is_established && self.format != Format::Log,
            Format::Mixed => self.format == Format::Lines,
            Format::Log if self.format == Format::Log => !current.layout.begins(&self.sample[0]),
            _ => Adaptive::reads(format),
        };
        if format == Format::Log && !is_better {
            // The layout reads these lines too, so more of them are no reason to detect again.
            self.opening = None;
        }
        if !is_better || (format, layout) == (current.format, current.layout) {
            return;
        }
        let next = DecoderConfig { format, layout, ..current.clone() };
        let confirmations = self.sample.iter().filter(|line| has_format(line, &next, sink.now)).count();
        let needs_several_lines = format == Format::W3c;
        if confirmations >= self.lines_needed() || needs_several_lines {
            self.switch(next, confirmations, sink);
        }
    }

    fn switch(&mut self, mut next: DecoderConfig, confirmations: usize, sink: &mut Sink<'_>) {
        self.flush(sink);
        if matches!((self.format, next.format), (Format::Log, Format::Ndjson) | (Format::Ndjson, Format::Log)) {
            self.turns += 1;
            if self.turns == TURNS_MAX {
                next.format = Format::Mixed;
            }
        }
        if self.format == Format::Log && self.confirmations >= CONVINCING_LINES {
            self.earlier_layout = Some(sink.writer.decoder_config().layout);
        }
        let is_known = self.earlier_layout == Some(next.layout);
        if next.format == Format::Log && confirmations < CONVINCING_LINES && !is_known {
            join_only_indented_lines(&mut next);
        }
        sink.writer.decide(next.format, next.layout);
        self.format = next.format;
        self.opening = None;
        self.joiner = joiner(&next);
        self.confirmations = confirmations;
        self.sample.clear();
    }

    fn write_aside(&mut self, sink: &mut Sink<'_>) {
        for (number, line) in std::mem::take(&mut self.aside) {
            self.write(number, &line, sink);
        }
    }

    fn write(&mut self, number: u64, line: &[u8], sink: &mut Sink<'_>) {
        if self.format != Format::Lines && line.trim_ascii().is_empty() {
            return;
        }
        match &mut self.joiner {
            Some(joiner) => joiner.line(number, line, |number, text| sink.line(number, text)),
            None if self.format == Format::Ndjson => sink.json(number, line),
            None => sink.line(number, line),
        }
    }

    fn flush(&mut self, sink: &mut Sink<'_>) {
        if let Some(joiner) = &mut self.joiner {
            joiner.flush(|number, text| sink.line(number, text));
        }
    }
}

/// Whether a line has the marks of a time, a pair, an object, a priority or a level.
pub(crate) fn may_have_structure(line: &[u8]) -> bool {
    matches!(line, [b'<' | b'[' | b'0'..=b'9', ..]) || memchr::memchr2(b':', b'=', line).is_some()
}
